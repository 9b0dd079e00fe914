// A cluster gets zones after its queues were placed. Node 2 is a ram node in the zone of node 1. The tests run in order.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { withChannel } from '@warren/testkit/embedded'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { freePort, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const ZONES = ['a', 'a', 'b', 'c']
const MESSAGES = 200
const QUEUES = {
  quorum: { 'x-queue-type': 'quorum' },
  stream: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 3 },
  mirrored: {},
}
const POLICY = { 'ha-mode': 'exactly', 'ha-params': 2, 'ha-sync-mode': 'automatic' }
const WAIT_MS = 60_000

let cluster: ApiCluster
let metricsPort: number
const get = async (path) => (await cluster.ask(1, path)).value
const names = (...numbers) => numbers.map((number) => cluster.node(number).name)
const codes = async () => (await get('/attention')).map(({ code, object }) => `${code} ${object.name}`)
const replicasOf = async (name) => (await get(`/queues/%2F/${name}`)).members.toSorted()
const inSync = () =>
  until('all replicas are in sync', async () => !/lacks|not_served|node_down/.test((await codes()).join()), WAIT_MS)

async function restart(number, ...flags) {
  const node = cluster.node(number)
  const file = join(cluster.folder, `${number}.conf`)
  writeFileSync(file, `node.zone = ${ZONES[number - 1]}\nnode.machine = m${number}\n${flags.join('\n')}`)
  await node.stop()
  if (!node.options.flags.includes(file)) node.options.flags.push('--config', file)
  node.start()
  await node.ready()
}

async function expectAllMessages(via) {
  await withChannel({ url: cluster.node(via).uri }, async (channel) => {
    for (const name of Object.keys(QUEUES)) {
      const bodies = []
      await channel.prefetch(MESSAGES)
      const options = name === 'stream' ? { arguments: { 'x-stream-offset': 'first' } } : {}
      await channel.consume(name, (message) => bodies.push(Number(message?.content)), options)
      await until(`${name} delivers`, () => bodies.length === MESSAGES, WAIT_MS)
      expect(bodies).toEqual([...Array(MESSAGES).keys()])
    }
  })
}

beforeAll(async () => {
  cluster = await startApiCluster(4)
  metricsPort = await freePort()
  cluster.node(1).options.flags.push('--metrics-host', '127.0.0.1', '--metrics-port', String(metricsPort))
  for (const [command, ...args] of [['stop_app'], ['change_cluster_node_type', 'ram'], ['start_app']]) {
    expect(await cluster.node(2).control(command, args, WAIT_MS)).toBeDefined()
  }
  await withChannel({ url: cluster.node(1).uri }, async (channel) => {
    for (const [name, declared] of Object.entries(QUEUES)) {
      await channel.assertQueue(name, { durable: true, arguments: declared })
      for (let i = 0; i < MESSAGES; i += 1) channel.sendToQueue(name, Buffer.from(String(i)), { persistent: true })
    }
    await channel.waitForConfirms()
  })
}, 240_000)
afterAll(() => cluster?.close())

test('a cluster without labels reports nothing new', async () => {
  expect(await get('/cluster')).not.toHaveProperty('failure_domains')
  expect((await cluster.node(1).control('cluster_status', [])).value).not.toHaveProperty('failure_domains')
  expect((await cluster.ask(1, '/health/checks/zone-is-critical')).status).toBe(200)
})

test('labels take effect at a restart, and every report names the critical zone', async () => {
  for (const number of [1, 2, 3, 4]) {
    await restart(number)
    await inSync()
    if (number === 3) expect(await codes()).toContain(`no_zone ${cluster.node(4).name}`)
  }
  const { domains } = (await get('/cluster')).failure_domains
  expect(domains.map(({ name, critical }) => `${name} ${critical}`).join()).toBe(
    'a true,b false,c false,m1 false,m2 false,m3 false,m4 false',
  )
  expect(domains[0]).toMatchObject({ nodes: names(1, 2), disc_nodes_left: 2, disc_nodes_needed: 2 })
  expect(domains[0].queues_not_confirming).toBe(2)
  expect(await cluster.node(3).mustCtl('cluster_status')).toContain(
    `Zone: a, status: critical, nodes: ${names(1, 2).join(', ')}\n  If lost: metadata quorum kept`,
  )
  const reason = 'the loss of zone a would stop 2 of the replicated queues from confirming'
  const check = await cluster.node(3).ctl('check_if_any_zone_is_critical')
  expect(check).toMatchObject({ exitCode: 69, stderr: expect.stringContaining(reason) })
  expect(await cluster.ask(1, '/health/checks/zone-is-critical')).toMatchObject({ status: 503, value: { reason } })
  const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
  expect(metrics).toContain('rabbitmq_failure_domain_queues_at_risk{kind="zone",zone="a",machine=""} 2\n')
  expect(await codes()).toContain('zone_critical a')
  await cluster.ask(1, '/findings/mute', 'PUT', { code: 'zone_critical', name: 'a', muted: true })
  expect(await codes()).not.toContain('zone_critical a')
}, 240_000)

test('a monitor sees the names of affected queues only in its own vhosts', async () => {
  const zoneA = async () =>
    (await (await cluster.fetch(1, '/cluster', { user: 'monitor' })).json()).failure_domains.domains[0]
  await cluster.ask(1, '/users/monitor', 'PUT', { password: 'monitor', tags: 'monitoring' })
  expect(await zoneA()).toMatchObject({ critical: true, examples: [] })
  await cluster.ask(1, '/permissions/%2F/monitor', 'PUT', { configure: '', write: '', read: '' })
  expect((await zoneA()).examples).toContainEqual({ vhost: '/', name: 'quorum' })
})

test('rebalance spreads the replicas with their messages', async () => {
  await cluster.node(1).control('set_policy', ['ha', '^mirrored', JSON.stringify(POLICY)])
  await cluster.node(4).mustCtl('rebalance', 'all')
  for (const name of ['quorum', 'stream']) expect((await replicasOf(name)).slice(1)).toEqual(names(3, 4))
  await until(
    'no zone is critical',
    async () => (await get('/health/checks/zone-is-critical')).status === 'ok',
    WAIT_MS,
  )
  await expectAllMessages(3)
}, 240_000)

test('replicas are rebuilt when their node stays down, and its return changes nothing', async () => {
  for (const number of [1, 3]) {
    await restart(number, 'replicas.rebuild_after = 2')
    await inSync()
  }
  await cluster.node(4).kill()
  const areRebuilt = async () =>
    `${await replicasOf('quorum')} ${await replicasOf('stream')}` === `${names(1, 2, 3)} ${names(1, 2, 3)}`
  await until('the replicas are rebuilt', areRebuilt, WAIT_MS)
  const { domains } = (await get('/cluster')).failure_domains
  expect(domains[1]).toMatchObject({ name: 'b', critical: true, disc_nodes_left: 1 })
  cluster.node(4).start()
  await cluster.node(4).ready()
  await expectAllMessages(4)
  expect(await areRebuilt()).toBe(true)
}, 240_000)

test('a quorum queue or stream that is short of a replica is reported', async () => {
  await inSync()
  expect((await codes()).join()).not.toContain('under_replicated')
  await cluster.node(1).control('shrink', names(2))
  expect(await codes()).toEqual(expect.arrayContaining(['under_replicated quorum', 'under_replicated stream']))
})
