import { expect, test } from 'vitest'
import { degrade } from '../cluster/degraded/degraded-part.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { UNSYNCED_BYTES_MAX } from '../cluster/storage-sizes.ts'
import { World } from '../world/world.ts'
import { ProbeVhost } from './probe-vhost.ts'
import { TimedFlow } from './timed-flow.ts'

const QUORUM = { 'x-queue-type': 'quorum' }
const STREAM = { 'x-queue-type': 'stream' }

/** A cluster with the default `net_ticktime`. Its first node leads Raft. */
async function start(size = 3, seed = 1) {
  const world = new World(seed)
  const cluster = new SimCluster(world, { ...DEFAULT_SETTINGS, heartbeatMs: 1_250 })
  await cluster.form({ onServing() {} }, size)
  const vhost = await ProbeVhost.create(world, cluster, 'v')
  const demotions = []
  cluster.metadata.onCommitted(({ kind, demotion }) => kind === 'setDemotion' && demotions.push(demotion))
  return {
    world,
    cluster,
    vhost,
    demotions,
    nodes: vhost.nodes,
    degrade: (node, kind) => degrade(world, cluster.network, [node], kind),
    async flow(name, leader, client, table = {}) {
      await cluster.commit([{ ...vhost.declaration(name, table), leader: leader.id }])
      const flow = new TimedFlow(vhost, client, name)
      await vhost.expect('a confirm', () => flow.hasConfirmSince(0))
      return flow
    },
  }
}

test('a node whose disk hangs hands over Raft and its queues, and keeps serving its clients (HEALTH-3, DEMOTION-1)', async () => {
  const { world, cluster, vhost, nodes, degrade, flow } = await start()
  const [a, b] = nodes
  const replicated = [
    await flow('quorum', a, b, QUORUM),
    await flow('stream', a, b, STREAM),
    await flow('own-quorum', a, a, QUORUM),
    await flow('own-stream', a, a, STREAM),
  ]
  const unrelated = await flow('unrelated', b, b)
  await cluster.commit([{ ...vhost.declaration('transient'), durable: false, leader: a.id }])
  const transient = new TimedFlow(vhost, a, 'transient')
  const startMs = world.nowMs

  degrade(a, 'hungDisk')
  await cluster.commit([vhost.declaration('meanwhile')])
  await cluster.pass(12_000)

  expect(a.service.isLeader).toBe(false)
  expect(b.service.health(a.id)).toMatchObject({ state: 'hung', part: 'disk', isDemoted: true })
  expect(b.service.vitals(a.id).alarms).toEqual([])
  for (const each of [unrelated, transient]) expect(each.waitsMs(startMs).at(-1), each.queue).toBeLessThan(1_000)
  for (const each of replicated) expect(each.waitsMs(startMs).at(-1), each.queue).toBeLessThan(3_000)
  for (const each of [...replicated, transient]) each.isPublishing = false
  await cluster.pass(3_000)
  expect([...replicated, transient].filter((each) => !each.isComplete).map(({ queue }) => queue)).toEqual([])
  expect(transient.client.connections).toBe(1)
})

test('publishers that the full log of a hung leader has stopped continue with the next leader', async () => {
  const { world, cluster, nodes, degrade, flow } = await start()
  const [a, b] = nodes
  const flows = [await flow('local', b, b, QUORUM), await flow('remote', b, a, QUORUM)]
  const startMs = world.nowMs
  degrade(b, 'hungDisk')
  for (const each of flows) each.bodyBytes = UNSYNCED_BYTES_MAX
  await cluster.pass(5_000)
  for (const each of flows) expect(each.waitsMs(startMs).at(-1), each.queue).toBeLessThan(3_000)
})

test('publishers that a slow leader has stopped continue with the next leader, even if the disk then hangs', async () => {
  const { world, cluster, vhost, nodes, degrade, flow } = await start()
  const [a, b] = nodes
  const flows = [await flow('local', b, b, QUORUM), await flow('remote', b, a, QUORUM)]
  const startMs = world.nowMs
  degrade(b, 'slowSyncs')
  for (const each of flows) each.bodyBytes = UNSYNCED_BYTES_MAX
  await cluster.until('the queues have moved', 10_000, () => vhost.queue('remote').leader !== b.id)
  await cluster.until('b knows of the demotion', 10_000, () => b.metadata.member(b.id).demotion === 'slow')

  degrade(b, 'hungDisk')
  await cluster.pass(10_000)
  for (const each of flows) expect(each.waitsMs(startMs).at(-1), each.queue).toBeLessThan(5_000)
})

/** Publishes on `node` to a quorum queue that it leads. The queue has no consumer, so it falls asleep between messages. */
async function publishToIdleQueue({ world, cluster, vhost }, node) {
  await cluster.commit([{ ...vhost.declaration('idle', QUORUM), leader: node.id }])
  const confirms = { lastMs: 0 }
  const client = vhost.connect(node, {
    setUp: (each) => each.request({ kind: 'confirm.select', noWait: false }),
    confirmed: () => (confirms.lastMs = world.nowMs),
  })
  const publish = () => {
    world.schedule(250, publish)
    client.publish('idle', 'x'.repeat(400))
  }
  publish()
  await cluster.pass(3_000)
  return confirms
}

test.each([1, 3])(
  'the publisher of a dormant queue continues if a slow disk hangs (FORWARD-6, seed %i)',
  async (seed) => {
    const scenario = await start(3, seed)
    const { world, cluster, nodes, degrade } = scenario
    const [, b] = nodes
    const confirms = await publishToIdleQueue(scenario, b)

    degrade(b, 'slowSyncs')
    await cluster.until('b knows of the demotion', 20_000, () => b.metadata.member(b.id).demotion !== undefined)
    degrade(b, 'hungDisk')
    await cluster.pass(10_000)
    expect(world.nowMs - confirms.lastMs).toBeLessThan(1_000)
  },
)

test('a publish is confirmed if its queue falls asleep and then leaves a hung node (LOGWAIT-1)', async () => {
  const { cluster, vhost, nodes, degrade } = await start()
  const [, b] = nodes
  await cluster.commit([{ ...vhost.declaration('idle', QUORUM), leader: b.id }])
  const answers = []
  const client = vhost.connect(b, {
    setUp: (each) => each.request({ kind: 'confirm.select', noWait: false }),
    confirmed: ({ kind }) => answers.push(kind),
  })
  await cluster.pass(3_000)

  degrade(b, 'hungDisk')
  client.publish('idle', 'x') // A second publish would wake the queue.
  await cluster.pass(10_000)
  expect(answers).toEqual(['basic.ack'])
})

test('publishers continue if their queue was transferred from a hung node before its demotion (LOGWAIT-3)', async () => {
  const { world, cluster, vhost, nodes, degrade, flow, demotions } = await start()
  const [a, b] = nodes
  const publisher = await flow('quorum', b, b, QUORUM)
  const startMs = world.nowMs
  degrade(b, 'hungDisk')
  await cluster.pass(600)
  cluster.metadata.propose({ kind: 'transferLeader', uid: vhost.queue('quorum').uid, to: a.id })
  await cluster.until('the queue has moved', 5_000, () => vhost.queue('quorum').leader === a.id)
  expect(demotions).toEqual([])

  await cluster.pass(8_000)
  expect(publisher.waitsMs(startMs).at(-1)).toBeLessThan(3_000)
})

test.each([
  ['hungDisk', false],
  ['slowSyncs', true],
])('with %s on a node, mirrored queues wait for it: %s', async (kind, waits) => {
  const { world, cluster, vhost, nodes, degrade, flow } = await start()
  const [a, b] = nodes
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  await cluster.commit([
    { kind: 'setPolicy', vhost: 'v', name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition },
  ])
  const flows = [await flow('led', b, a), await flow('mirrored', a, a)]
  const startMs = world.nowMs
  degrade(b, kind)
  await cluster.pass(12_000)

  for (const each of flows) {
    expect(each.waitsMs(startMs).at(-1), each.queue).toBeLessThan(3_000)
    expect(vhost.queue(each.queue).leader).not.toBe(b.id)
    expect(vhost.queue(each.queue).syncSet.includes(b.id)).toBe(waits)
  }
})

test('a leader whose reads are slow hands over its backlog', async () => {
  const { cluster, vhost, nodes, degrade, flow } = await start()
  const [a, b] = nodes
  const publisher = await flow('stream', b, a, STREAM)
  publisher.bodyBytes = 4_000
  await cluster.pass(10_000)
  degrade(b, 'slowReads')
  new TimedFlow(vhost, b, 'stream') // It reads from the first offset.
  await cluster.until('the stream has moved', 10_000, () => vhost.queue('stream').leader !== b.id)
})

test('a demoted node gets no new durable queue and no transferred one (DEMOTION-3)', async () => {
  const { cluster, vhost, nodes, degrade, flow, demotions } = await start()
  const [a, b] = nodes
  await flow('quorum', a, a, QUORUM)
  degrade(b, 'slowSyncs')
  await vhost.expect('a demotion', () => demotions.length > 0)

  await flow('new', b, b)
  expect(vhost.queue('new').leader).not.toBe(b.id)
  const transfer = { kind: 'transferLeader', uid: vhost.queue('quorum').uid, to: b.id }
  expect(cluster.newestMetadata.evaluate(transfer)).toMatchObject({ error: { kind: 'nodeDemoted' } })
})

test('a queue stays on a hung disk until a mirror is in sync (DEMOTION-1)', async () => {
  const { cluster, vhost, nodes, degrade, demotions } = await start()
  const [a, b] = nodes
  await cluster.commit([{ ...vhost.declaration('backlog'), leader: b.id }])
  vhost.connect(a, { setUp: (client) => client.publish('backlog', 'only on the leader') })
  await cluster.pass(1_000)
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'manual' })
  await cluster.commit([
    { kind: 'setPolicy', vhost: 'v', name: 'ha', pattern: '', applyTo: 'queues', priority: 0, definition },
  ])

  const repair = degrade(b, 'hungDisk')
  await vhost.expect('a demotion', () => demotions.length > 0)
  expect(vhost.queue('backlog').leader).toBe(b.id)

  repair()
  vhost.connect(a, { setUp: (client) => client.consume('backlog', { noAck: true }) })
  await cluster.until('the queue has moved', 10_000, () => vhost.queue('backlog').leader !== b.id)
})

test('a drained node hands a queue to a hung one only after its recovery', async () => {
  const { cluster, vhost, nodes, degrade, demotions } = await start()
  const { id, incarnation } = nodes[0]
  await cluster.commit([{ ...vhost.declaration('two', { ...QUORUM, 'x-quorum-initial-group-size': 2 }), leader: id }])
  const repair = degrade(cluster.nodes.get(vhost.queue('two').mirrors[0]), 'hungDisk')
  await vhost.expect('a demotion', () => demotions.length > 0)
  await cluster.commit([{ kind: 'setDraining', node: id, incarnation, isDraining: true }])
  expect(vhost.queue('two').leader).toBe(id)

  repair()
  await vhost.expect('the queue has moved', () => vhost.queue('two').leader !== id)
})

test('a Raft leader behind a slow link hands over without a demotion (HEALTH-3)', async () => {
  const { cluster, nodes, degrade, flow, demotions } = await start()
  await flow('quorum', nodes[1], nodes[1], QUORUM)
  const { term } = nodes[0].service.status()
  degrade(nodes[0], 'slowLink')
  await cluster.pass(12_000)
  expect(nodes[0].service.status()).toMatchObject({ raftRole: 'follower', term: term + 1 })
  expect(demotions).toEqual([])
})

test('a queue whose majority needs its slow leader stays there (DEMOTION-2)', async () => {
  const { vhost, nodes, degrade, flow, demotions } = await start()
  await flow('two', nodes[1], nodes[0], { ...QUORUM, 'x-quorum-initial-group-size': 2 })
  degrade(nodes[1], 'slowSyncs')
  await vhost.expect('a demotion', () => demotions.length > 0)
  expect(vhost.queue('two').leader).toBe(nodes[1].id)
})

test.each([1, 2])('a cluster of %i only reports a hung disk, also an idle one (HEALTH-1)', async (size) => {
  const { cluster, nodes, degrade, demotions } = await start(size)
  const repair = degrade(nodes.at(-1), 'hungDisk')
  await cluster.pass(13_000)
  expect(nodes[0].service.health(nodes.at(-1).id)).toMatchObject({ state: 'hung', isDemoted: false })

  repair()
  await cluster.pass(8_000)
  expect(nodes[0].service.health(nodes.at(-1).id).state).toBe('healthy')
  expect(demotions).toEqual([])
})

test.each(['hungDisk', 'slowSyncs', 'throttledCpu'])(
  '%s on all nodes demotes none, although only one is busy and recovers last (HEALTH-1, HEALTH-2)',
  async (kind) => {
    const { cluster, nodes, degrade, flow, demotions } = await start()
    await flow('classic', nodes[2], nodes[2])
    const repairs = nodes.map((node) => degrade(node, kind))
    await cluster.pass(8_000)
    for (const repair of repairs) {
      repair()
      await cluster.pass(700)
    }
    await cluster.pass(8_000)
    expect(demotions).toEqual([])
  },
)

test.each([
  ['uses up its CPU quota stays, if the idle nodes have the same quota', 50, []],
  ['gets a tenth of its CPU quota is demoted', 500, ['slow']],
])('a busy node that %s (HEALTH-8)', async (_, quotaMs, expected) => {
  const { cluster, nodes, degrade, flow, demotions } = await start()
  for (const { process } of nodes) process.cpuQuotaMs = () => quotaMs
  await flow('busy', nodes[1], nodes[0], QUORUM)
  const { process } = nodes[1]
  const startMs = process.nowMs()
  process.cpuMs = () => (process.nowMs() - startMs) / 20

  degrade(nodes[1], 'throttledCpu')
  await cluster.pass(8_000)

  expect(nodes[0].service.health(nodes[1].id)).toMatchObject({ state: 'slow', part: 'cpu' })
  expect(demotions).toEqual(expected)
})

test('a delay that follows the load moves the leaders only once (HEALTH-6)', async () => {
  const { cluster, vhost, nodes, degrade, flow, demotions } = await start()
  await flow('busy', nodes[1], nodes[0], QUORUM)
  for (let seconds = 0; seconds < 45; seconds += 1) {
    const repair = degrade(cluster.nodes.get(vhost.queue('busy').leader), 'throttledCpu')
    await cluster.pass(1_050)
    repair()
  }
  expect(demotions).toEqual(['slow', undefined])
})

test('a demotion outlasts its fault, and twice as long after a relapse (HEALTH-4)', async () => {
  const { world, cluster, nodes, degrade, flow, demotions } = await start()
  for (const holdMs of [30_000, 60_000]) {
    const publisher = await flow(`quorum-${holdMs}`, nodes[1], nodes[0], QUORUM)
    const repair = degrade(nodes[1], 'hungDisk')
    await cluster.pass(3_000)
    repair()
    publisher.isPublishing = false
    const repairedMs = world.nowMs
    await cluster.until('the demotion ends', holdMs + 10_000, () => demotions.at(-1) === undefined)
    expect(world.nowMs - repairedMs).toBeGreaterThan(holdMs)
  }
  expect(demotions).toEqual(['hung', 'slow', undefined, 'hung', 'slow', undefined])
  await cluster.settle('the node is back in all sync sets')
})

test('a node that has recovered takes over when the next disk hangs (HEALTH-5)', async () => {
  const { world, cluster, vhost, nodes, degrade, flow } = await start()
  const [a, b] = nodes
  const publisher = await flow('quorum', b, b, QUORUM)
  const repair = degrade(b, 'hungDisk')
  await cluster.pass(3_000)
  repair()
  await cluster.pass(7_000)

  const startMs = world.nowMs
  degrade(cluster.nodes.get(vhost.queue('quorum').leader), 'hungDisk')
  await cluster.pass(6_000)
  expect(a.service.health(b.id).isDemoted).toBe(false)
  expect(publisher.hasConfirmSince(startMs)).toBe(true)
})

test.each([
  ['slowSyncs', 'disk'],
  ['throttledCpu', 'cpu'],
  ['slowLink', 'link'],
])(
  'a follower with %s is reported for its %s, and for nothing once it has recovered (HEALTH-7)',
  async (kind, part) => {
    const { cluster, nodes, degrade, flow } = await start()
    const [a, b] = nodes
    await flow('quorum', a, a, QUORUM)
    const repair = degrade(b, kind)
    await cluster.pass(8_000)
    const parts = new Set([a.service.health(b.id).part])

    repair()
    for (let seconds = 0; seconds < 8; seconds += 1) {
      await cluster.pass(1_000)
      parts.add(a.service.health(b.id).part)
    }
    expect([...parts]).toEqual([part, undefined])
  },
)

test('a node group whose disk hangs only reports it (HEALTH-1)', async () => {
  const { cluster, nodes, degrade, flow, demotions } = await start(1)
  const [first] = nodes
  cluster.growGroup(first, 3)
  await cluster.settle('the group has formed')
  const busy = first.group[1]
  await flow('classic', busy, first)
  degrade(busy, 'hungDisk')
  await cluster.pass(4_000)
  expect(first.service.health(busy.id).state).toBe('hung')
  expect(demotions).toEqual([])
})

test('a distant standby is healthy, and its hung disk is only reported', async () => {
  const { world, cluster, nodes, degrade, flow, demotions } = await start()
  const [a] = nodes
  cluster.network.siteDelayMs = 150
  const [standby] = await cluster.addStandby(1)
  const publisher = await flow('quorum', a, a, QUORUM)
  const startMs = world.nowMs
  await cluster.pass(6_000)
  expect(a.service.health(standby.id).state).toBe('healthy')

  degrade(standby, 'hungDisk')
  await cluster.until('the hang is reported', 13_000, () => a.service.health(standby.id).state === 'hung')
  await cluster.pass(2_000)
  expect(demotions).toEqual([])
  expect(publisher.waitsMs(startMs).at(-1)).toBeLessThan(100)
})
