/** A stream on three nodes, whose leader fails again just after a power loss. */
import { expect, test } from 'vitest'
import { bodies, Scenario, TYPES } from '../../test-support/site-scenario.ts'

const [OLD, NEWER, LATER] = [bodies('old', 3), bodies('newer', 3), bodies('later', 3)]
const SLOW_DISK_MS = 100
/** Long enough for two markers (MAJORITY-4). */
const MARKERS_MS = 1_200

/** The stream has the messages `OLD`. The first node leads it. */
async function threeNodes() {
  const scenario = await Scenario.form(3, 0)
  await scenario.declare(scenario.east[0], 'stream', TYPES.stream)
  await scenario.publish(scenario.east[0], 'stream', OLD)
  return scenario
}

async function stop(scenario, node) {
  node.stopApp(async () => {})
  await scenario.until('the node has stopped', () => node.service === undefined)
  node.crash()
}

/** Only the leader and `mirror` have confirmed `NEWER`. Both have lost power. */
async function withoutThirdNode(idleMs = MARKERS_MS) {
  const scenario = await threeNodes()
  const [leader, outdated, mirror] = scenario.east
  await stop(scenario, outdated)
  const restore = mirror.snapshotDisk()
  await scenario.publish(leader, 'stream', NEWER)
  await scenario.cluster.pass(idleMs)
  const { appliedIndex } = leader.metadata
  scenario.cutPower([leader, mirror])

  const isAnnounced = ({ service, incarnation, id }) => service?.current.member(id)?.incarnation === incarnation
  const moments = {
    'has the Raft log': () => mirror.service?.current.appliedIndex >= appliedIndex,
    'is announced': () => isAnnounced(mirror),
  }
  return { scenario, leader, outdated, mirror, restore, moments }
}

test.each([
  ['has the Raft log', false],
  ['has the Raft log', true],
  ['is announced', false],
  ['is announced', true],
])('a restored replica that %s does not replace the leader; it fails too: %s (MARKER-1)', async (moment, failsToo) => {
  const { scenario, leader, outdated, mirror, restore, moments } = await withoutThirdNode()
  restore()
  scenario.cluster.streams.damaged.add(mirror.id)
  for (const node of [leader, mirror]) node.start()
  await scenario.until(`the replica ${moment}`, moments[moment])
  scenario.cutPower(failsToo ? [leader, mirror] : [leader])
  await scenario.start(failsToo ? [outdated, mirror] : [outdated])
  await scenario.start([leader])

  expect(await scenario.consume(leader, 'stream')).toEqual([...OLD, ...NEWER])
})

test.each(['has the Raft log', 'is announced'])('an intact replica that %s replaces the leader', async (moment) => {
  const { scenario, leader, outdated, mirror, moments } = await withoutThirdNode()
  for (const node of [leader, mirror]) node.start()
  await scenario.until(`the replica ${moment}`, moments[moment])
  scenario.cutPower([leader])
  await scenario.start([outdated])

  expect(await scenario.consume(outdated, 'stream')).toEqual([...OLD, ...NEWER])
})

test('the stream continues with a restored replica once an operator has removed the leader', async () => {
  const { scenario, leader, outdated, mirror, restore, moments } = await withoutThirdNode()
  restore()
  for (const { id } of scenario.east) scenario.cluster.streams.damaged.add(id)
  for (const node of [leader, mirror]) node.start()
  await scenario.until('the replica is announced', moments['is announced'])
  scenario.cutPower([leader])
  await scenario.start([outdated])
  expect(await scenario.consume(outdated, 'stream'), 'while it waits').toEqual([])

  await scenario.propose(mirror, { kind: 'removeReplica', uid: scenario.queue('stream').uid, node: leader.id })
  await scenario.cluster.pass(3_000)
  await scenario.publish(outdated, 'stream', LATER)
  expect(await scenario.consume(outdated, 'stream')).toEqual([...OLD, ...LATER])
})

/** All three nodes lose power, and only the leader has synced the unconfirmed message `tail`. */
async function withUnconfirmedTail(scenario) {
  const [leader, ...mirrors] = scenario.east
  for (const { disk } of mirrors) disk.find('streams').extraDelayMs = 9 * SLOW_DISK_MS
  const content = { properties: { deliveryMode: 2 }, body: Buffer.from('tail') }
  const method = { kind: 'basic.publish', exchange: '', routingKey: 'stream', mandatory: false, immediate: false }
  const publish = (client) => client.send(1, method, content)
  await scenario.session(leader, publish, (received) => received.length > 0)
  await scenario.cluster.pass(2 * SLOW_DISK_MS)
  scenario.cutPower(scenario.east)
  for (const { disk } of mirrors) disk.find('streams').extraDelayMs = 0
}

/** The node's next start finds an incomplete chunk at the end of its log. */
async function tearLastWrite(scenario, node) {
  const directory = node.disk.find('streams').find(String(scenario.queue('stream').uid))
  const [name, size] = [...directory.fileSizes()].findLast(([file]) => file.endsWith('.segment'))
  await scenario.await(directory.replaceFile(name, directory.peek(name, 0, size), Buffer.from('torn')))
}

/** The leader starts first, and fails when its first chunk arrives at a mirror. The mirrors lose power with it. */
async function failDuringCatchUp(scenario, nodes = scenario.east) {
  const [leader, ...mirrors] = nodes
  const catchingUp = new Set()
  for (const node of mirrors) {
    node.disk.find('streams').extraDelayMs = SLOW_DISK_MS
    node.disk.find('streams').fault = (operation, file) => {
      if (operation === 'write' && file.endsWith('.segment') && leader.isServing) catchingUp.add(node)
    }
  }
  for (const node of nodes) node.start()
  await scenario.until('a replica catches up', () => catchingUp.size > 0)
  scenario.cutPower(nodes)
  for (const { disk } of mirrors) disk.find('streams').extraDelayMs = 0
  await scenario.start(scenario.east.slice(1))
}

test.each([1, 2])('node %i has a torn write, and continues with the other mirror (LEAD-1)', async (at) => {
  const scenario = await threeNodes()
  const [, ...mirrors] = scenario.east
  await tearLastWrite(scenario, scenario.east[at])
  await withUnconfirmedTail(scenario)
  await scenario.start(mirrors)

  expect(await scenario.consume(mirrors[0], 'stream')).toEqual(OLD)
})

test('two mirrors that both have a torn write continue without the leader (LEAD-1)', async () => {
  const scenario = await threeNodes()
  const [, ...mirrors] = scenario.east
  for (const node of mirrors) await tearLastWrite(scenario, node)
  await withUnconfirmedTail(scenario)
  await scenario.start(mirrors)

  expect(await scenario.consume(mirrors[0], 'stream')).toEqual(OLD)
})

test.each([1, 2])('restored node %i yields to the other mirror if both have a torn write (LEAD-1)', async (at) => {
  const scenario = await threeNodes()
  const [, ...mirrors] = scenario.east
  await tearLastWrite(scenario, scenario.east[at])
  const restore = scenario.east[at].snapshotDisk()
  await scenario.publish(scenario.east[0], 'stream', NEWER)
  await tearLastWrite(scenario, scenario.east[3 - at])
  await withUnconfirmedTail(scenario)
  restore()
  scenario.cluster.streams.damaged.add(scenario.east[at].id)
  await scenario.start(mirrors)

  expect(await scenario.consume(mirrors[0], 'stream')).toEqual([...OLD, ...NEWER])
})

test('a restored replica that no marker reveals waits for a leader that fails during its catch-up (LEAD-6)', async () => {
  const { scenario, leader, mirror, restore } = await withoutThirdNode(0)
  restore()
  scenario.cluster.streams.damaged.add(mirror.id)
  await failDuringCatchUp(scenario, [leader, mirror])
  await scenario.start([leader])

  expect(await scenario.consume(leader, 'stream')).toEqual([...OLD, ...NEWER])
})

test('two intact replicas that are behind the leader continue without it (LEAD-6)', async () => {
  const scenario = await threeNodes()
  await withUnconfirmedTail(scenario)
  await failDuringCatchUp(scenario)

  expect((await scenario.consume(scenario.east[1], 'stream')).slice(0, OLD.length)).toEqual(OLD)
})

test.each([1, 2])('restored node %i yields to the other mirror if the leader fails early (LEAD-5)', async (at) => {
  const scenario = await threeNodes()
  const restore = scenario.east[at].snapshotDisk()
  await scenario.publish(scenario.east[0], 'stream', NEWER)
  await withUnconfirmedTail(scenario)
  restore()
  scenario.cluster.streams.damaged.add(scenario.east[at].id)
  await failDuringCatchUp(scenario)

  expect((await scenario.consume(scenario.east[1], 'stream')).slice(0, 6)).toEqual([...OLD, ...NEWER])
})
