// A cluster made from its configuration alone, by real processes that boot at once.
import { appendFileSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clusterStatus, type LocalNode, localNodes, nodeNumber, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterEach, expect, test } from 'vitest'

let folder = ''
let nodes: readonly LocalNode[] = []
afterEach(async () => {
  await Promise.all(nodes.map((node) => node.kill()))
  rmSync(folder, { recursive: true, force: true })
})

/** `count` blank nodes with one list, which names the ports: other tests of this machine may have nodes of these names. */
async function listedNodes(count: number, ...lines: readonly string[]): Promise<readonly LocalNode[]> {
  folder = mkdtempSync(join(tmpdir(), 'warren-test-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const file = join(folder, 'warren.conf')
  nodes = await localNodes(count, folder, ['--config', file])
  const list = nodes.map(({ name, options }, at) => {
    return `cluster_formation.classic_config.nodes.${at + 1} = ${name}:${options.clusterPort}`
  })
  writeFileSync(file, [...list, ...lines, ''].join('\n'))
  return nodes
}

function node(number: number): LocalNode {
  return nodeNumber(nodes, number)
}
const logOf = ({ logFile }: LocalNode): string => readFileSync(logFile, 'utf8')

test.each([[[1, 2, 3, 4, 5]], [[5, 4, 3, 2, 1]], [[3, 5, 1, 4, 2]]])(
  'five blank nodes that boot at once in the order %j are one cluster of five',
  async (order) => {
    const all = await listedNodes(5)
    for (const number of order) node(number).start()
    await Promise.all(all.map((each) => each.ready()))
    const names = all.map(({ name }) => name)
    expect(await clusterStatus(node(5))).toEqual({ disc: names, ram: [], running: names })
    const founders = all.filter((each) => logOf(each).includes('forming a new cluster'))
    expect(founders).toEqual([node(1)])
  },
)

test('a node waits for the first of the list, answers meanwhile, stops when told, and joins as what it is told', async () => {
  const [first, second] = await listedNodes(2, 'cluster_formation.node_type = ram')
  if (first === undefined || second === undefined) throw new Error('two nodes')
  second.start()
  await until('it says what it waits for', () => logOf(second).includes('cluster formation is waiting'))
  await expect.poll(() => logOf(second)).toContain('rabbit1@localhost, the first configured peer, to form the cluster')
  expect((await second.control('is_booting', []))?.value).toBeDefined()
  expect(await second.stop()).toBe(0)
  second.start()
  first.start()
  await second.ready()
  expect(await clusterStatus(first)).toMatchObject({ disc: [first.name], ram: [second.name] })
})

async function declareQueue({ options }: LocalNode): Promise<void> {
  const connection = await connect(`amqp://127.0.0.1:${options.amqpPort}`)
  await (await connection.createChannel()).assertQueue('local')
  await connection.close()
}

async function restartWiped(wiped: LocalNode): Promise<void> {
  await wiped.kill()
  rmSync(wiped.options.folder, { recursive: true })
  wiped.start()
}

async function withChannel({ options }: LocalNode, use) {
  const connection = await connect(`amqp://127.0.0.1:${options.amqpPort}`)
  try {
    connection.on('error', () => {})
    return await use((await connection.createConfirmChannel()).on('error', () => {}))
  } finally {
    await connection.close()
  }
}

/** Publishes through a binding of the queue `local`. */
function publish(through: LocalNode): Promise<void> {
  return withChannel(through, (channel) => {
    channel.publish('amq.fanout', '', Buffer.from('m'), { persistent: true })
    return channel.waitForConfirms()
  })
}

const count = (through: LocalNode) =>
  withChannel(through, async (channel) => (await channel.checkQueue('local')).messageCount)

async function startWithMessage(policy?: object): Promise<void> {
  for (const each of nodes) each.start()
  await Promise.all(nodes.map((each) => each.ready()))
  if (policy) await node(1).mustCtl('set_policy', 'ha', '', JSON.stringify(policy))
  await declareQueue(node(1))
  await withChannel(node(1), (channel) => channel.bindQueue('local', 'amq.fanout', ''))
  await publish(node(1))
}

/** Starts a stopped node without its data, and returns the function that restarts it with that data. */
async function startUnmounted(unmounted: LocalNode): Promise<() => Promise<void>> {
  const { folder: data } = unmounted.options
  renameSync(data, `${data}.unmounted`)
  unmounted.start()
  await unmounted.ready()
  return async () => {
    await unmounted.stop()
    rmSync(data, { recursive: true })
    renameSync(`${data}.unmounted`, data)
    unmounted.start()
    await unmounted.ready()
  }
}

test.each([3, 2])(
  'one of %i nodes rejoins without its disk, whose return restores an unreplicated queue (WIPED-5)',
  async (size) => {
    const [first, second] = await listedNodes(size)
    await startWithMessage()
    await first.kill()
    await until('it is down', async () => !(await clusterStatus(second)).running.includes(first.name))
    const remount = await startUnmounted(first)
    await publish(first)
    expect(await count(second)).toBe(1)

    await remount()
    await until('the message is republished', async () => (await count(second)) === 2)
    expect((await clusterStatus(first)).running).toEqual(nodes.map(({ name }) => name))
  },
)

test('an old disk restores the backlog of a pair that has promoted an empty mirror (WIPED-5)', async () => {
  const [first, second] = await listedNodes(2)
  await startWithMessage({ 'ha-mode': 'all', 'ha-sync-mode': 'manual', 'ha-promote-on-shutdown': 'always' })
  await first.stop()
  const remount = await startUnmounted(first)
  await second.stop()
  await startUnmounted(second)
  expect(await count(second)).toBe(0)

  await remount()
  await until('the message is republished', async () => (await count(second)) === 1)
})

test('a first node that lost its disk while all were down refuses clients, and then rejoins (SEPARATE-4)', async () => {
  const [first, second, third] = await listedNodes(3, 'cluster_formation.discovery_retry_limit = 1')
  for (const each of nodes) each.start()
  await Promise.all(nodes.map((each) => each.ready()))
  await first.stop()
  await Promise.all([second.kill(), third.kill()])
  await restartWiped(first)
  await first.ready()
  await first.mustCtl('check_port_connectivity')
  await expect(declareQueue(first)).rejects.toThrow()

  for (const each of [second, third]) each.start()
  await until('it has joined', () => logOf(first).includes('node joined a cluster'))
  await Promise.all(nodes.map((each) => each.ready()))
  await declareQueue(first)
  expect((await clusterStatus(first)).running).toEqual(nodes.map(({ name }) => name))
})

test('a second cluster with data of its own stops serving, and waits for an operator (SEPARATE-2, SEPARATE-5)', async () => {
  const [first, second] = await listedNodes(2, 'cluster_formation.discovery_retry_limit = 1')
  for (const each of nodes) each.start()
  await Promise.all(nodes.map((each) => each.ready()))
  for (const each of nodes) await each.stop()
  await restartWiped(first)
  await first.ready()
  await first.mustCtl('add_vhost', 'own')

  second.start()
  await until('it gives way', () => logOf(first).includes('run stop_app, reset and start_app'))
  expect(await first.control('check_running', [])).toBeUndefined()
  for (const command of ['stop_app', 'reset', 'start_app']) await first.mustCtl(command)
  expect((await clusterStatus(first)).running).toEqual(nodes.map(({ name }) => name))
})

test('a forgotten seed that lists only itself does not stay a separate cluster (SEPARATE-3)', async () => {
  const [seed] = await listedNodes(2)
  const list = `cluster_formation.classic_config.nodes.1 = ${seed.name}:${seed.options.clusterPort}`
  writeFileSync(join(folder, 'warren.conf'), list)
  for (const each of nodes) {
    each.start()
    await each.ready()
  }
  for (const command of ['stop_app', 'reset']) await seed.mustCtl(command)
  await seed.ctl('start_app', '--timeout', '20')
  // On a busy machine the probe can arrive after the seed has formed a cluster, which then gives way.
  await until('it has joined', () => logOf(seed).includes('node joined a cluster'))
})

test('without peer discovery, a wiped seed is found by a node that joined it, and rejoins (SEPARATE-6)', async () => {
  const [seed, other] = await listedNodes(2)
  writeFileSync(join(folder, 'warren.conf'), '')
  for (const each of nodes) each.start()
  await Promise.all(nodes.map((each) => each.ready()))
  await other.join(seed)
  await seed.stop()
  await restartWiped(seed)
  await until('it has joined', () => logOf(seed).includes('node joined a cluster'))
  await seed.ready()
  expect((await clusterStatus(seed)).running).toEqual(nodes.map(({ name }) => name))
})

test.each([
  ['nothing else', 'node joined a cluster'],
  ['classic', 'run stop_app, reset'],
  ['stream', 'run stop_app, reset'],
  ['a vhost', 'run stop_app, reset'],
])('a wiped first node with load_definitions and %s logs "%s" (SEPARATE-4)', async (data, text) => {
  const [first, second] = await listedNodes(
    2,
    'cluster_formation.discovery_retry_limit = 1',
    'cluster_formation.target_cluster_size_hint = 1',
  )
  for (const each of nodes) each.start()
  await Promise.all(nodes.map((each) => each.ready()))
  for (const each of nodes) await each.stop()
  const queue = { vhost: '/', durable: true, auto_delete: false }
  const definitions = {
    vhosts: [{ name: '/' }],
    users: [{ name: 'guest', password: 'guest', tags: 'administrator' }],
    permissions: [{ user: 'guest', vhost: '/', configure: '.*', write: '.*', read: '.*' }],
    queues: ['classic', 'stream'].map((name) => ({ ...queue, name, arguments: { 'x-queue-type': name } })),
  }
  writeFileSync(join(folder, 'definitions.json'), JSON.stringify(definitions))
  appendFileSync(join(folder, 'warren.conf'), `load_definitions = ${join(folder, 'definitions.json')}`)
  await restartWiped(first)
  await first.ready()
  if (data === 'a vhost') await first.mustCtl('add_vhost', 'own')
  await withChannel(first, (channel) => {
    channel.sendToQueue(data, Buffer.from('m'), { persistent: true })
    return channel.waitForConfirms()
  })
  await first.stop()
  first.start()
  await first.ready()

  second.start()
  await until('it gives way', () => logOf(first).includes(text))
})

test('two wiped nodes that have formed a cluster rejoin their former one (SEPARATE-7)', async () => {
  await listedNodes(3, 'cluster_formation.discovery_retry_limit = 1')
  for (const each of nodes) each.start()
  await Promise.all(nodes.map((each) => each.ready()))
  await declareQueue(node(3))
  for (const each of nodes.slice(0, 2)) await each.stop()
  node(3).signal('SIGSTOP')
  for (const each of nodes.slice(0, 2)) await restartWiped(each)
  await node(2).ready()

  node(3).signal('SIGCONT')
  for (const each of nodes)
    await until('it has the queue', () =>
      count(each).then(
        () => true,
        () => false,
      ),
    )
})

test('two wiped nodes stop serving for a survivor without a majority, which keeps its messages (SEPARATE-8)', async () => {
  const [first, second, third] = await listedNodes(3, 'cluster_formation.discovery_retry_limit = 1')
  for (const each of nodes) each.start()
  await Promise.all(nodes.map((each) => each.ready()))
  await declareQueue(third)
  await withChannel(third, (channel) => channel.bindQueue('local', 'amq.fanout', ''))
  await publish(third)
  await Promise.all(nodes.map((each) => each.kill()))
  for (const each of [first, second]) await restartWiped(each)
  await second.ready()

  third.start()
  for (const each of [first, second]) {
    await until('it gives way', () => /stops serving.*a cluster member to start/s.test(logOf(each)))
    await expect(declareQueue(each)).rejects.toThrow()
  }

  await third.mustCtl('force_boot')
  await third.ready()
  for (const each of [first, second]) {
    await third.mustCtl('forget_cluster_node', each.name)
    await each.ready()
    expect(await count(each)).toBe(1)
  }
})
