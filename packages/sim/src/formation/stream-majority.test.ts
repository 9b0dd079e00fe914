/** A stream on three nodes, whose leader fails again just after a power loss. */
import { expect, test } from 'vitest'
import { bodies, Scenario, TYPES } from '../../test-support/site-scenario.ts'

const [OLD, NEWER, LATER] = [bodies('old', 3), bodies('newer', 3), bodies('later', 3)]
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
async function withoutThirdNode() {
  const scenario = await threeNodes()
  const [leader, outdated, mirror] = scenario.east
  await stop(scenario, outdated)
  const restore = mirror.snapshotDisk()
  await scenario.publish(leader, 'stream', NEWER)
  await scenario.cluster.pass(MARKERS_MS)
  const { appliedIndex } = leader.metadata
  scenario.cutPower([leader, mirror])

  const isAnnounced = ({ service, incarnation, id }) => service?.metadata.member(id)?.incarnation === incarnation
  const moments = {
    'has the Raft log': () => mirror.service?.metadata.appliedIndex >= appliedIndex,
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
