/**
 * Whole nodes whose data directories are restored from older copies. Every other simulation checks the opposite: a node
 * that reports a restore without one fails the run.
 */
import { promoteSite } from '@warren/server/lifecycle'
import { describe, expect, test } from 'vitest'
import { bodies, QUEUES, Scenario, WAIT_MS } from '../../test-support/site-scenario.ts'

const SEEDS = Array.from({ length: Number(process.env.RESTORE_SEEDS ?? 6) }, (_, at) => at + 1)
const ALL_MESSAGES = [...bodies('shared', 20), ...bodies('newer', 5)]

const lagOf = (node) => node.application.standby.status().lag
const queuesOf = (node) => Array.from(node.metadata.queues(), ({ uid, name }) => `${uid} ${name}`)

/** Returns the function that restores the node, whose disk has then lost committed chunks of the stream. */
function snapshot({ cluster }, node) {
  cluster.streams.damaged.add(node.id)
  return node.snapshotDisk()
}

function startAll({ cluster }, nodes) {
  for (const node of nodes) node.start()
  return cluster.poll('the starts end', WAIT_MS, () => nodes.every((node) => node.isRunning || node.refusal))
}

async function restart(scenario, nodes) {
  for (const node of nodes) node.crash()
  await startAll(scenario, nodes)
  await scenario.cluster.pass(3_000)
}

async function addNewerData(scenario, node = scenario.east[0]) {
  for (const name of bodies('newer', 3)) await scenario.declare(node, name)
  await scenario.publishToAll(node, bodies('newer', 5))
  await scenario.cluster.pass(3_000)
}

describe('a restored primary site', () => {
  test.each([
    [1, 'has restarted'],
    [3, 'has kept running'],
  ])('of %i nodes that %s since the copy leaves the standby intact (DIVERGENCE-3)', async (size, since) => {
    const scenario = await Scenario.withSites(size)
    const { cluster, east, west } = scenario
    const restores = east.map((node) => snapshot(scenario, node))
    if (since === 'has restarted') await restart(scenario, east)
    await addNewerData(scenario)
    const queues = queuesOf(west[0])

    for (const restore of restores) restore()
    await startAll(scenario, east)
    await cluster.pass(2_000) // The quorum queue rejects publishes until a majority is in sync.
    await scenario.publishToAll(east[0], bodies('restored', 9))
    await cluster.pass(3_000) // A standby would accept these messages, because its log is still the longer one.
    for (const name of bodies('restored', 8)) await scenario.declare(east[0], name)
    await restart(scenario, west)
    await cluster.pass(3_000)

    for (const node of [...east, ...west]) {
      expect(lagOf(node), node.id).toMatchObject({ ageMs: undefined, obstacle: { mismatch: 'diverged' } })
    }
    const time = { clock: west[0].process, timers: west[0].process }
    const refused = await scenario.await(promoteSite(west[0], { isForced: true, isDryRun: false }, time))
    expect(refused.error, 'PROMOTE-3').toMatchObject({ kind: 'primaryAnswers', mismatch: 'diverged' })

    for (const node of east) node.crash()
    await scenario.promote(west)
    expect(queuesOf(west[0])).toEqual(queues)
    for (const queue of QUEUES) expect(await scenario.consume(west[0], queue), queue).toEqual(ALL_MESSAGES)

    await startAll(scenario, east)
    expect(east[0].refusal, 'DIVERGENCE-2').toMatchObject({ kind: 'diverged' })
  })

  test.each(['classic', 'stream'])(
    'is detected if it lacks only the last messages of a %s queue (DIVERGENCE-5)',
    async (queue) => {
      const scenario = await Scenario.withSites(1)
      const { cluster, east, west } = scenario
      await cluster.poll('the definitions settle', WAIT_MS, () => east[0].metadata.recentChanges.count === 0)
      await cluster.pass(1_000)
      const { appliedIndex } = east[0].service.status()
      await cluster.pass(1_000)
      expect(east[0].service.status().appliedIndex, 'an idle site appends no entry').toBe(appliedIndex)
      const restore = snapshot(scenario, east[0])
      await scenario.publish(east[0], queue, bodies('newer', 5))
      const { world } = scenario
      const confirmedMs = world.nowMs
      await cluster.poll('the lag covers them', WAIT_MS, () => world.nowMs - lagOf(east[0]).ageMs >= confirmedMs)

      restore()
      await restart(scenario, east)
      expect(lagOf(west[0]).obstacle).toMatchObject({ mismatch: 'diverged' })

      east[0].crash()
      await scenario.promote(west)
      expect(await scenario.consume(west[0], queue)).toEqual(ALL_MESSAGES)
    },
  )

  test('does not stop the nodes of the promoted site (DIVERGENCE-4)', async () => {
    const scenario = await Scenario.withSites(1, 3)
    const { cluster, east, west } = scenario
    const restore = snapshot(scenario, east[0])
    await addNewerData(scenario)
    restore()
    await restart(scenario, east)
    cluster.cutSites()
    await scenario.promote(west)
    cluster.network.healAll()
    await cluster.pass(5_000)

    await restart(scenario, west)
    for (const node of west) expect(node.isServing, node.id).toBe(true)
    expect(east[0].isServing).toBe(false)
  })

  test('can forget its running standby, and gets a new one', async () => {
    const scenario = await Scenario.withSites(1)
    const { cluster, east, west } = scenario
    const restore = snapshot(scenario, east[0])
    await addNewerData(scenario)
    restore()
    await restart(scenario, east)

    await scenario.await(new Promise((resolve) => cluster.forget(west[0], resolve)))
    await cluster.poll('the old standby stops', WAIT_MS, () => !west[0].isRunning)
    await startAll(scenario, [cluster.join('west')])
    await cluster.poll('the copy is complete', WAIT_MS, () => lagOf(east[0])?.ageMs !== undefined)
  })
})

test('a running node with newer data than a restored majority rejoins it with that data (MAJORITY-3)', async () => {
  const scenario = await Scenario.withSites(3, 0)
  const { cluster, east } = scenario
  const [newest, ...older] = east
  const restores = older.map((node) => snapshot(scenario, node))
  cluster.streams.damaged.add(newest.id)
  await addNewerData(scenario)

  cluster.isolate([newest.id])
  for (const restore of restores) restore()
  await restart(scenario, older)
  cluster.network.healAll()
  await cluster.pass(10_000)

  for (const queue of QUEUES) expect(await scenario.consume(newest, queue), queue).toEqual(ALL_MESSAGES)
})

test('one of two nodes has no majority, so it refuses to start beside a restored leader (DIVERGENCE-4)', async () => {
  const scenario = await Scenario.withSites(2, 0)
  const [newest, older] = scenario.east
  newest.stopApp(async () => {})
  await scenario.cluster.pass(3_000)
  const restore = snapshot(scenario, older)
  await restart(scenario, [newest])
  await addNewerData(scenario)

  newest.crash()
  restore()
  await restart(scenario, [older])
  await restart(scenario, [newest])

  expect(newest.refusal.text).toMatch(/newer data.*forget_cluster_node/)
})

describe('a single restored node', () => {
  async function restoreAfterRestarts(scenario, node) {
    const restore = snapshot(scenario, node)
    for (const _ of [1, 2]) await restart(scenario, [node])
    await addNewerData(scenario)
    restore()
    await scenario.cluster.pass(3_000)
    await restart(scenario, [node])
  }

  test('never replaces the newer replica of a queue that it leads (RESTORED-2)', async () => {
    const scenario = await Scenario.withSites(3)
    const [leader] = scenario.east
    await restoreAfterRestarts(scenario, leader)
    for (const _ of [1, 2]) await restart(scenario, [leader])

    for (const queue of QUEUES) expect(await scenario.consume(leader, queue), queue).toEqual(ALL_MESSAGES)
  })

  test('is detected after interrupted starts (RESTORED-1)', async () => {
    const scenario = await Scenario.withSites(3)
    const { cluster } = scenario
    const [leader] = scenario.east
    const restore = snapshot(scenario, leader)
    await restart(scenario, [leader])
    await addNewerData(scenario)

    restore()
    cluster.isolate([leader.id])
    for (const _ of [1, 2]) {
      leader.start()
      await cluster.pass(2_000)
      leader.crash()
    }
    cluster.network.healAll()
    await restart(scenario, [leader])

    expect(leader.incarnation, 'the node has skipped the incarnations that it may have used').toBeGreaterThan(1_000)
    for (const queue of QUEUES) expect(await scenario.consume(leader, queue), queue).toEqual(ALL_MESSAGES)
  })

  test('does not use its last incarnation again as a standby member (LEARNER-7)', async () => {
    const scenario = await Scenario.withSites(1)
    const [standby] = scenario.west
    const restore = snapshot(scenario, standby)
    await restart(scenario, [standby])
    const { incarnation } = standby

    restore()
    await restart(scenario, [standby])

    expect(scenario.east[0].metadata.member(standby.id).incarnation).toBeGreaterThan(incarnation)
  })

  test('catches up if it leads no such queue (RESTORED-1)', async () => {
    const scenario = await Scenario.withSites(3)
    const follower = scenario.east[2]
    await restoreAfterRestarts(scenario, follower)

    expect(follower.isServing).toBe(true)
    expect(follower.metadata.queue('/', 'quorum').syncSet).toContain(follower.id)
  })

  test('catches up as a standby member (RESTORED-1)', async () => {
    const scenario = await Scenario.withSites(1)
    const { cluster, east, west } = scenario
    await restoreAfterRestarts(scenario, west[0])
    await cluster.poll('the lag is short', WAIT_MS, () => lagOf(east[0]).ageMs < 2_000)

    east[0].crash()
    await scenario.promote(west)
    for (const queue of QUEUES) expect(await scenario.consume(west[0], queue), queue).toEqual(ALL_MESSAGES)
  })
})

test.each(SEEDS)(
  'seed %i: after snapshots of different ages, a node has the same queues or says why not',
  async (seed) => {
    const scenario = await Scenario.withSites(seed % 3 === 0 ? 1 : 3, 1, seed)
    const { world, cluster, east, west } = scenario
    const nodes = [...east, ...west]
    const shuffled = () =>
      nodes
        .map((node) => [world.random.next(), node])
        .sort(([a], [b]) => a - b)
        .map(([, node]) => node)

    const restores = []
    for (const node of shuffled()) {
      restores.push(snapshot(scenario, node))
      for (const name of bodies(`after-${node.id}-`, world.between(0, 4))) await scenario.declare(east[0], name)
      if (world.chance(0.2)) await restart(scenario, [world.pick(nodes)])
    }
    for (const restore of restores) restore()
    for (const node of shuffled()) {
      node.start()
      await cluster.pass(world.pick([0, 200, 5_000]))
    }
    await cluster.pass(15_000)

    const serving = east.filter(({ isServing }) => isServing)
    expect(serving.length, 'each primary node serves').toBe(east.length)

    for (const name of bodies('restored', 12)) await scenario.declare(serving[0], name)
    await cluster.pass(2_000)
    const isReported = lagOf(serving[0]).obstacle?.mismatch === 'diverged'
    for (const node of isReported ? serving : [...serving, ...west]) {
      expect(queuesOf(node), `DIVERGENCE-1: ${node.id}`).toEqual(queuesOf(serving[0]))
    }
  },
)
