// The commands that delete queues name them, and a replaced node gets its replicas back with one command.
import { readFileSync } from 'node:fs'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { type LocalNode, queueFacts } from '@warren/testkit/nodes'
import { afterEach, expect, test } from 'vitest'

let cluster: ApiCluster
afterEach(() => cluster?.close())

const deletions = (node: LocalNode): string =>
  readFileSync(node.logFile, 'utf8')
    .split('\n')
    .filter((line) => line.includes('queues deleted'))
    .join('\n')

async function declare(via: number, name: string, table = {}, vhost = '%2F'): Promise<void> {
  const { status } = await cluster.ask(via, `/queues/${vhost}/${name}`, 'PUT', { durable: true, arguments: table })
  expect(status).toBe(201)
}

test('rebalance --repair restores every kind of replica after a node was replaced', async () => {
  cluster = await startApiCluster(3)
  const [one, three] = [cluster.node(1), cluster.node(3)]
  await one.mustCtl('set_policy', 'all', '^all$', '{"ha-mode":"all"}')
  await one.mustCtl('set_policy', 'three', '^three$', '{"ha-mode":"exactly","ha-params":3}')
  const delayed = { type: 'x-delayed-message', durable: true, arguments: { 'x-delayed-type': 'direct' } }
  await cluster.ask(1, '/exchanges/%2F/later', 'PUT', delayed)
  const tables = {
    all: {},
    three: {},
    quorum: { 'x-queue-type': 'quorum' },
    stream: { 'x-queue-type': 'stream' },
    grown: { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 1 },
    single: { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 1 },
  }
  for (const [name, table] of Object.entries(tables)) {
    await declare(1, name, table)
    const message = { properties: { delivery_mode: 2 }, routing_key: name, payload: 'm', payload_encoding: 'string' }
    await cluster.ask(1, '/exchanges/%2F/amq.default/publish', 'POST', message)
  }
  for (const number of [2, 3]) await one.mustCtl('add_member', 'grown', cluster.node(number).name)
  await declare(3, 'overlooked')

  await three.mustCtl('stop_app')
  expect(await one.ctl('rebalance', 'all', '--repair')).toMatchObject({
    exitCode: 69,
    stderr: expect.stringContaining(
      `queue 'quorum' in vhost '/' has 2 of 3 replicas in sync: node ${three.name} is down`,
    ),
  })
  expect(await one.ctl('forget_cluster_node', three.name)).toEqual({
    exitCode: 0,
    stdout: `Removing node ${three.name} from the cluster\n`,
    stderr:
      `Warning: deleted queue 'overlooked' in vhost '/': it existed only on node ${three.name}\n` +
      `Warning: if ${three.name} still serves clients behind a network partition, stop it now, or the cluster can split permanently\n`,
  })
  for (const number of [1, 2]) await expect.poll(() => deletions(cluster.node(number))).toContain('overlooked')

  expect(await one.ctl('rebalance', 'all', '--repair')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('because the cluster has only 2 of the 3 nodes that they need'),
  })

  await three.mustCtl('force_reset')
  await three.join(one)
  expect(await one.ctl('rebalance', 'quorum')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining("'quorum' in vhost '/' has 2 of 3 replicas in sync: run the command with --repair"),
  })
  await one.mustCtl('rebalance', 'all', '--repair')
  for (const name of [...Object.keys(tables), 'amq.delayed.later']) {
    expect((await queueFacts(one, name, 'sync_set'))?.sync_set, name).toHaveLength(name === 'single' ? 1 : 3)
  }

  await one.mustCtl('delete_member', 'quorum', three.name)
  expect((await cluster.ask(1, '/rebalance/queues?repair=true', 'POST')).status).toBe(204)
  await expect.poll(async () => (await queueFacts(one, 'quorum', 'sync_set'))?.sync_set).toHaveLength(3)
})

test('rebalance --repair gives a new node its share of the leaders', async () => {
  cluster = await startApiCluster(3)
  const [one, three] = [cluster.node(1), cluster.node(3)]
  await three.mustCtl('stop_app')
  await three.mustCtl('reset')
  await one.mustCtl('set_policy', 'two', '^two', '{"ha-mode":"exactly","ha-params":2}')
  const names = Array.from({ length: 6 }, (_, index) => `two-${index}`)
  for (const name of names) {
    await declare(1, name)
    const message = { properties: { delivery_mode: 2 }, routing_key: name, payload: 'm', payload_encoding: 'string' }
    await cluster.ask(1, '/exchanges/%2F/amq.default/publish', 'POST', message)
  }
  await three.join(one)

  await one.mustCtl('rebalance', 'all', '--repair')
  const queues = await Promise.all(names.map((name) => queueFacts(one, name, 'leader', 'sync_set', 'messages')))
  const leaders = [1, 1, 2, 2, 3, 3].map((number) => cluster.node(number).name)
  expect(queues.map(({ leader }) => leader).sort()).toEqual(leaders.sort())
  for (const queue of queues) expect(queue).toMatchObject({ messages: 1, sync_set: { length: 2 } })
})

test('resets, a change of the node type and an offline removal name the queues that they delete', async () => {
  cluster = await startApiCluster(2)
  const [one, two] = [cluster.node(1), cluster.node(2)]
  await declare(1, 'stays')
  for (const command of [['change_cluster_node_type', 'ram'], ['reset']]) {
    const name = `lost-by-${command[0]}`
    await declare(2, name)
    await two.mustCtl('stop_app')
    expect((await two.ctl(...command)).stderr).toBe(
      `Warning: deleted queue '${name}' in vhost '/': it existed only on node ${two.name}\n`,
    )
    for (const node of [one, two]) await expect.poll(() => deletions(node)).toContain(name)
    await two.mustCtl('start_app')
  }
  await declare(2, 'lost-by-joining')
  await two.mustCtl('stop_app')
  expect((await two.ctl('join_cluster', one.name)).stderr).toContain("deleted queue 'lost-by-joining'")
  await two.mustCtl('start_app')

  await declare(2, 'lost-offline')
  for (const node of [two, one]) await node.mustCtl('stop_app')
  expect((await one.ctl('forget_cluster_node', '--offline', two.name)).stderr).toContain("queue 'lost-offline'")
  await one.mustCtl('start_app')
  await expect.poll(() => deletions(one)).toContain('lost-offline')

  // A start applies the old changes again, and must not report them again.
  const logged = deletions(one)
  await one.mustCtl('stop_app')
  await one.mustCtl('start_app')
  expect(deletions(one)).toBe(logged)
  await one.mustCtl('stop_app')
  expect((await one.ctl('force_reset')).stderr).toContain("deleted queue 'stays'")
})

test('deleting a vhost, a super stream or a delayed exchange names its queues', async () => {
  cluster = await startApiCluster(1)
  const node = cluster.node(1)
  for (const vhost of ['a', 'b']) {
    await cluster.ask(1, `/vhosts/${vhost}`, 'PUT')
    await declare(1, `in-${vhost}`, {}, vhost)
  }
  expect(await node.ctl('delete_vhost', 'a')).toEqual({
    exitCode: 0,
    stdout: 'Deleting vhost "a" ...\n',
    stderr: "deleted queue 'in-a' in vhost 'a'\n",
  })
  const deleted = await cluster.fetch(1, '/vhosts/b', { method: 'DELETE' })
  expect([deleted.status, deleted.headers.get('x-warren-warning')]).toEqual([204, "deleted queue 'in-b' in vhost 'b'"])

  for (const name of ['s', 't']) await node.mustCtl('add_super_stream', name, '--partitions', '2')
  expect((await node.ctl('delete_super_stream', 's')).stderr).toContain("deleted queue 's-1'")
  const { headers } = await cluster.fetch(1, '/stream/super-streams/%2F/t', { method: 'DELETE' })
  expect(headers.get('x-warren-warning')).toContain("deleted queue 't-1'")

  await cluster.ask(1, '/exchanges/%2F/x', 'PUT', {
    type: 'x-delayed-message',
    arguments: { 'x-delayed-type': 'direct' },
  })
  await cluster.ask(1, '/exchanges/%2F/x', 'DELETE')
  for (const name of ['in-a', 'in-b', 's-0', 't-0', 'amq.delayed.x'])
    await expect.poll(() => deletions(node)).toContain(name)
})
