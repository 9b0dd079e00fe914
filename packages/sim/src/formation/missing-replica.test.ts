/** A node is restored from a snapshot, and starts beside a third node that has run without an in-sync replica. */
import { describe, expect, test } from 'vitest'
import { bodies, Scenario, TYPES } from '../../test-support/site-scenario.ts'
import { degrade } from '../cluster/degraded/degraded-part.ts'
import { DEFAULT_SETTINGS } from '../cluster/sim-cluster.ts'

const [OLD, NEWER] = [bodies('old', 3), bodies('newer', 3)]
/** The guarantees exempt a snapshot from the last two seconds. */
const MARKED_MS = 2_000

/** The queue has the messages `OLD`. A Raft follower leads it. */
async function threeNodes(queue, options = {}) {
  const scenario = await Scenario.form(3, 0, options)
  const raftLeader = scenario.east.find(({ service }) => service.isLeader)
  const [leader, follower] = scenario.east.filter((node) => node !== raftLeader)
  await scenario.declare(leader, queue, TYPES[queue])
  await scenario.publish(leader, queue, OLD)
  return { scenario, leader, follower, raftLeader }
}

/** The node stays running, but receives no more messages. It leaves the sync set over the message `missed`. */
async function stall(scenario, queue, leader, node) {
  scenario.cluster.fabric.stalledNode = node.id
  await scenario.publish(leader, queue, ['missed'])
  await scenario.until('the replica is out of sync', () => !scenario.queue(queue).syncSet.includes(node.id))
  await scenario.cluster.pass(MARKED_MS)
}

/** Resolves with the function that repairs the disk. */
async function demote(scenario, node, fault) {
  const repair = degrade(scenario.world, scenario.cluster.network, [node], fault)
  await scenario.addVhost(scenario.servingNode, 'a write for every disk')
  await scenario.until('the node is demoted', () => scenario.cluster.newestMetadata.member(node.id).demotion)
  return repair
}

/** Two nodes confirm `NEWER` and lose power. The one with the intact disk starts last. Resolves with the messages. */
async function restoreBesideThirdNode(
  scenario,
  { queue, isOutage },
  { restored, intact, repair = () => {}, newVhosts = 0 },
) {
  const restore = restored.snapshotDisk()
  await scenario.publish(intact, queue, NEWER)
  await scenario.cluster.pass(MARKED_MS)
  for (const name of bodies('vhost', newVhosts)) await scenario.addVhost(intact, name)
  const stopped = isOutage ? scenario.east : [restored, intact]
  scenario.cutPower(stopped)
  restore()
  for (const { id } of scenario.east) scenario.cluster.streams.damaged.add(id)
  await scenario.cluster.pass(100)
  scenario.cluster.fabric.stalledNode = undefined
  repair()

  await scenario.start(stopped.filter((node) => node !== intact))
  await scenario.start([intact])
  return scenario.consume(intact, queue)
}

// A third node that keeps running also remembers the end of the restored node's message log (PEERLOG-1).
describe.each([
  { queue: 'quorum', isOutage: true },
  { queue: 'stream', isOutage: true },
  { queue: 'stream', isOutage: false },
])('$queue keeps the messages of the intact disk; all nodes fail: $isOutage (MAJORITY-4, MARKER-1)', (variant) => {
  const { queue } = variant
  const ALL = [...OLD, 'missed', ...NEWER]

  test('if the third replica is behind', async () => {
    const { scenario, leader, follower, raftLeader } = await threeNodes(queue)
    await stall(scenario, queue, leader, follower)

    expect(await restoreBesideThirdNode(scenario, variant, { restored: leader, intact: raftLeader })).toEqual(ALL)
  })

  test('if the restored node receives the markers in a Raft snapshot', async () => {
    const settings = { ...DEFAULT_SETTINGS, hasOneHistory: false, cluster: { snapshotLogBytes: 1 } }
    const { scenario, leader, follower, raftLeader } = await threeNodes(queue, { settings })
    await stall(scenario, queue, leader, follower)

    const nodes = { restored: leader, intact: raftLeader, newVhosts: 100 }
    expect(await restoreBesideThirdNode(scenario, variant, nodes)).toEqual(ALL)
  })

  test('if the Raft leader stores none of them', async () => {
    const { scenario, leader, follower, raftLeader } = await threeNodes(queue)
    await stall(scenario, queue, leader, raftLeader)

    expect(await restoreBesideThirdNode(scenario, variant, { restored: follower, intact: leader })).toEqual(ALL)
  })

  test.each(['hungDisk', 'verySlowSyncs'])('if the third node is demoted for %s (MARKER-4)', async (fault) => {
    const { scenario, leader, follower, raftLeader } = await threeNodes(queue)
    const repair = await demote(scenario, follower, fault)
    await stall(scenario, queue, leader, follower)

    expect(await restoreBesideThirdNode(scenario, variant, { restored: raftLeader, intact: leader, repair })).toEqual(
      ALL,
    )
  })
})

test('a node that crashes while its disk hangs does not count as restored (MARKER-4)', async () => {
  const { scenario, leader, follower } = await threeNodes('quorum')
  const repair = await demote(scenario, follower, 'hungDisk')
  await stall(scenario, 'quorum', leader, follower)
  expect(leader.metadata.markedIndex, 'the markers go on').toBeGreaterThan(0)
  scenario.cutPower([follower])
  scenario.cluster.fabric.stalledNode = undefined
  repair()
  const proposed = []
  follower.start()
  await scenario.until('the node starts', () => follower.service !== undefined)
  const propose = follower.service.propose.bind(follower.service)
  follower.service.propose = (command, done) => {
    proposed.push(command.kind)
    propose(command, done)
  }
  await scenario.serving([follower])

  expect(proposed).toContain('nodeUp')
  expect(proposed).not.toContain('reportLogLoss')
})

test('markers are written only while a replica is out of sync and the logs grow (MAJORITY-4)', async () => {
  const { scenario, leader, follower } = await threeNodes('quorum')
  async function entriesDuring(work) {
    await scenario.cluster.pass(MARKED_MS)
    const { appliedIndex } = leader.metadata
    await work()
    await scenario.cluster.pass(MARKED_MS)
    return leader.metadata.appliedIndex - appliedIndex
  }
  const publish = () => scenario.publish(leader, 'quorum', NEWER)

  await scenario.until('the definitions are settled', () => leader.metadata.recentChanges.count === 0)
  expect(await entriesDuring(publish), 'healthy').toBe(0)
  await stall(scenario, 'quorum', leader, follower)
  expect(await entriesDuring(() => {}), 'idle').toBe(0)
  expect(await entriesDuring(publish), 'out of sync').toBeGreaterThan(1)
  scenario.cluster.fabric.stalledNode = undefined
  await scenario.until('the replica is in sync', () => scenario.queue('quorum').syncSet.length === 3)
  expect(await entriesDuring(publish), 'in sync again').toBe(0)
})
