/** Messages that a disk of either site has corrupted unnoticed, in switchovers and promotions of whole nodes. */
import { expect, test } from 'vitest'
import { bind, toQueue } from '../../../model/src/metadata.arbitrary.ts'
import { bodies, QUEUES, Scenario, WAIT_MS } from '../../test-support/site-scenario.ts'

const SHARED = bodies('shared', 20)

function streamDisk(node) {
  return node.disk.find('streams').find(String(node.metadata.queue('/', 'stream').uid))
}

/** Each text is a chunk of its own in the stream. */
async function publishEach(scenario, texts) {
  for (const text of texts) await scenario.publishToAll(scenario.east[0], [text])
  await scenario.cluster.pass(3_000)
}

test('a switchover replaces the damaged messages of queues first (SWITCH-5, READBACK-1, READBACK-2)', async () => {
  const scenario = await Scenario.withSites()
  const { east, west } = scenario
  await scenario.publishMqtt(east[0], 'topic', 'retained-text', true)
  await publishEach(scenario, ['newest'])
  for (const text of ['shared0', 'shared7', 'newest', 'retained-text']) scenario.corrupt(west[0].messageDisk, text)

  await scenario.switchOver(east, west)
  for (const queue of QUEUES) expect(await scenario.consume(west[0], queue), queue).toEqual([...SHARED, 'newest'])
  expect(await scenario.subscribe(west[0], 'reader', '#')).toEqual(['topic retained-text'])
})

test('a switchover loses nothing if the first sector of the message log was zeroed (READBACK-5)', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west } = scenario
  const file = await scenario.await(west[0].messageDisk.open('messages-000001.segment', 'existing'))
  await scenario.await(new Promise((resolve) => file.write([Buffer.alloc(512)], 0, resolve)))
  await scenario.await(file.close())

  await scenario.switchOver(east, west)
  for (const queue of QUEUES) expect(await scenario.consume(west[0], queue), queue).toEqual(SHARED)
})

test("a switchover replaces a stream's damaged chunks first, from a mirror if the leader's are damaged too", async () => {
  const scenario = await Scenario.withSites()
  const { east, west } = scenario
  await publishEach(scenario, ['newest'])
  for (const text of ['shared0', 'newest']) scenario.corrupt(streamDisk(west[0]), text)
  scenario.corrupt(streamDisk(east[0]), 'shared0')

  await scenario.switchOver(east, west)
  expect(await scenario.consume(west[0], 'stream')).toEqual([...SHARED, 'newest'])
})

test('clients are served while damaged chunks wait for the only node that has them (COPYCHECK-4)', async () => {
  const scenario = await Scenario.withSites()
  const { east, west, cluster } = scenario
  for (const node of [west[0], east[0], east[1]]) scenario.corrupt(streamDisk(node), 'shared0')
  for (const node of east) node.application.streams.store.dropCaches()
  east[2].crash()
  await cluster.pass(3_000)

  await scenario.propose(east[0], { kind: 'beginSwitchover' })
  await cluster.pass(10_000)
  expect(east[0].metadata.sites.switchover).toMatchObject({ phase: 'copying' })

  east[2].start()
  await cluster.poll('the other site serves', WAIT_MS, () => west[0].isServing)
  expect(await scenario.consume(west[0], 'stream')).toEqual(SHARED)
})

test('a message that both sites have lost does not keep a switchover from finishing (COPYCHECK-4)', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west, cluster } = scenario
  await publishEach(scenario, ['doomed', 'newest'])
  for (const disk of [east[0].messageDisk, streamDisk(east[0])]) scenario.corrupt(disk, 'doomed')
  for (const disk of [west[0].messageDisk, streamDisk(west[0])]) scenario.corrupt(disk, 'doomed')
  for (const node of [...east, ...west]) node.crash() // Their memory has intact copies.
  for (const node of [...east, ...west]) node.start()
  await cluster.settle('the node has restarted')
  await cluster.pass(3_000)

  await scenario.switchOver(east, west)
  await cluster.pass(5_000) // A repair that found the old site restarting is retried, and readers wait for it.
  for (const queue of QUEUES) expect(await scenario.consume(west[0], queue), queue).toEqual([...SHARED, 'newest'])
})

test('the old site keeps the messages that the promoted site has lost to damage, and no others (PLAN-7)', async () => {
  const scenario = await Scenario.withSites()
  const { east, west } = scenario
  await publishEach(scenario, ['doomed', 'newest'])
  await scenario.loseEast(async () => scenario.corrupt(west[0].messageDisk, 'doomed'))
  const queues = ['classic', 'quorum']
  for (const queue of queues) expect(await scenario.consume(west[0], queue), queue).toEqual([...SHARED, 'newest'])

  await scenario.bringBack(east)
  expect(await scenario.listed(west[0])).toEqual(['classic 6 kept', 'quorum 6 kept', 'stream 5 kept'])
  expect(scenario.savedCount(), 'the backlog is not copied').toBe(6 + 3 * 6 + 3 * 5)

  await scenario.republish(west[0])
  for (const queue of queues) {
    expect((await scenario.consume(west[0], queue)).sort(), queue).toEqual(['doomed', ...bodies('lost', 5)])
  }
})

test("the old site repairs a stream's chunk that the promoted site has lost to damage (REPAIR-7)", async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west } = scenario
  await publishEach(scenario, ['doomed', 'newest'])
  await scenario.loseEast(async () => scenario.corrupt(streamDisk(west[0]), 'doomed'))
  await scenario.bringBack(east)
  await scenario.cluster.pass(60_000)
  expect(await scenario.consume(west[0], 'stream')).toEqual([...SHARED, 'doomed', 'newest'])
})

/** The only primary node restarts with a damaged message that all three queues have. */
async function withDamagedPrimary(beforeTheRestart = () => {}) {
  const scenario = await Scenario.withSites(1)
  const [node] = scenario.east
  for (const queue of QUEUES) await scenario.propose(node, bind('amq.fanout', toQueue(queue)))
  await scenario.publish(node, '', ['doomed'], 'amq.fanout')
  await publishEach(scenario, ['newest'])
  for (const disk of [node.messageDisk, streamDisk(node)]) scenario.corrupt(disk, 'doomed')
  beforeTheRestart(scenario)
  await restart(scenario, node)
  return scenario
}

async function restart({ cluster }, node) {
  node.crash()
  node.start()
  await cluster.poll('the node serves', WAIT_MS, () => node.isServing)
  await cluster.pass(5_000)
}

test.each([false, true])(
  'the standby site repairs a damaged message in its place (REPAIR-7, DAMAGE-3), restart: %s',
  async (restarts) => {
    const scenario = await withDamagedPrimary()
    const { east, west, cluster } = scenario
    const expected = [...SHARED, 'doomed', 'newest']
    expect(await scenario.consume(east[0], 'stream')).toEqual(expected)
    await cluster.checkStoredTotals()

    west[0].crash()
    if (restarts) await restart(scenario, east[0])
    for (const queue of QUEUES) expect(await scenario.consume(east[0], queue), queue).toEqual(expected)
    expect(east[0].application.messageLog.liveMessages).toBe(0)
  },
)

test.each([
  [10_000, ['doomed']],
  [40_000, []],
])(
  'a damaged message waits a limited time for a standby site that is away for %i ms (REPAIR-7)',
  async (awayMs, repaired) => {
    const scenario = await withDamagedPrimary(({ west }) => west[0].crash())
    const { east, west, cluster } = scenario
    await scenario.consume(east[0], 'stream')
    await cluster.pass(awayMs)
    if (repaired.length > 0) west[0].start()
    await cluster.pass(8_000)

    for (const queue of QUEUES)
      expect(await scenario.consume(east[0], queue), queue).toEqual([...SHARED, ...repaired, 'newest'])
  },
)

test('only the read-back saves a message whose damage hides its queue and index (SWITCH-5)', async () => {
  const scenario = await Scenario.withSites(1)
  const { east, west } = scenario
  await publishEach(scenario, ['doomed', 'newest'])
  const [disk, name] = [west[0].messageDisk, 'messages-000001.segment']
  const at = disk.peek(name, 0, new Map(disk.fileSizes()).get(name)).indexOf('doomed')
  const file = await scenario.await(disk.open(name, 'existing'))
  await scenario.await(new Promise((resolve) => file.write([Buffer.alloc(128)], at - 128, resolve)))
  await scenario.await(file.close())

  await scenario.switchOver(east, west)
  await scenario.cluster.pass(5_000)
  expect(await scenario.consume(west[0], 'classic')).toEqual([...SHARED, 'doomed', 'newest'])
})

test.each([
  [1, ['doomed']],
  [3, []],
])(
  'a restore skips a chunk only if all standby replicas have it damaged: %i of 3 (RESORT-5)',
  async (count, restored) => {
    const scenario = await Scenario.withSites()
    const { east, west, cluster } = scenario
    const others = await cluster.addStandby(2, 'west')
    await publishEach(scenario, ['doomed', 'newest'])
    await scenario.propose(east[0], { kind: 'beginSwitchover' })
    await cluster.until('the roles have changed', WAIT_MS, () => cluster.newestMetadata.sites.primary === 'west')
    west[0].break()
    await cluster.pass(10_000)
    for (const node of east.slice(0, count)) scenario.corrupt(streamDisk(node), 'doomed')

    await scenario.await(new Promise((resolve) => cluster.forget(west[0], resolve)))
    await cluster.pass(5_000)
    expect(await scenario.consume(others[0], 'stream')).toEqual([...SHARED, ...restored, 'newest'])
  },
)
