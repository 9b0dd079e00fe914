import { describe, expect, test } from 'vitest'
import { MQTT_NODE_PREFIX } from '../routing/mqtt/subscription-bindings.ts'
import { ALL, exactly, placedQueue, placementChanges, QUORUM, STREAM } from '../state/placement.arbitrary.ts'

const UNCHANGED = 'unchanged'
const GROUP = { ...QUORUM, mirrors: 'bc', syncSet: 'abc', quorum: 'abc' }
const MINORITY = { ...GROUP, syncSet: 'a', parted: 'bc' }
const DOWN = { state: 'down', down: 'a' }
const ofQueue = { queue: 'q', vhost: '/' }
const HOME_NODE_DOWN = { kind: 'homeNodeDown', node: 'rabbit@a', ...ofQueue }
const aboutNode = (kind, node) => ({ kind, node: `rabbit@${node}`, ...ofQueue })
const cannotMove = (reason, queue = 'q') => ({ kind: 'cannotMove', reason, ...ofQueue, queue })

/** Returns the refusal of the command, `UNCHANGED`, or its changes to the placement. */
function effectOf(given, command) {
  const { replica, queue } = placedQueue(given)
  const { uid, epoch, mirrorsChangedAt } = queue
  const { outcome } = replica.apply({ uid, epoch, mirrorsChangedAt, ...command })
  if (!outcome.ok) return outcome.error
  return outcome.value.changed ? placementChanges(queue, replica.metadata.queueByUid(uid)) : UNCHANGED
}

describe('a report about the sync set', () => {
  test.each([
    [
      'takes a classic queue below min-in-sync',
      { policy: { ...ALL.policy, 'min-in-sync': 2 }, mirrors: 'b', syncSet: 'ab' },
      ['shrinkSyncSet', 'b'],
      { syncSet: 'a', parted: 'b' },
    ],
    ['lets a former mirror discard its copy', { parted: 'b' }, ['shrinkSyncSet', 'b'], { parted: '' }],
    ['cannot add a former mirror', { parted: 'b' }, ['growSyncSet', 'b'], aboutNode('notMirror', 'b')],
    ['cannot remove a node without a copy', { parted: 'b' }, ['shrinkSyncSet', 'c'], aboutNode('notMirror', 'c')],
    ['cannot remove the leader', { parted: 'a' }, ['shrinkSyncSet', 'a'], aboutNode('notMirror', 'a')],
  ])('%s', (_, given, [kind, node], expected) => {
    expect(effectOf(given, { kind, node })).toEqual(expected)
  })
})

describe('a replica outside the sync set', () => {
  test('may lead a stream if it has every confirmed message', () => {
    expect(effectOf({ ...MINORITY, ...STREAM }, { kind: 'transferLeader', to: 'b' })).toEqual({
      leader: 'b',
      epoch: 2,
      mirrors: 'ca',
      syncSet: 'b',
      parted: 'ca',
    })
  })

  test.each([
    ['a quorum queue', MINORITY],
    ['a stream while its node is down', { ...MINORITY, ...STREAM, down: 'b' }],
    ['a stream if it lacks confirmed messages', { ...MINORITY, ...STREAM, quorum: 'ac' }],
  ])('may not lead %s', (_, given) => {
    expect(effectOf(given, { kind: 'transferLeader', to: 'b' })).toEqual(aboutNode('notSynchronised', 'b'))
  })
})

describe('a move', () => {
  const mqttQueue = `${MQTT_NODE_PREFIX}a`
  const toD = { from: 'a', to: 'd', isRequested: true }

  test.each([
    ['a queue that is down', DOWN, HOME_NODE_DOWN],
    ['an exclusive queue', { exclusiveOwner: 'connection' }, cannotMove('pinned')],
    ["a node's MQTT queue", { name: mqttQueue }, cannotMove('pinned', mqttQueue)],
    ['a drained target', { drained: 'd' }, { kind: 'nodeDraining', node: 'rabbit@d' }],
    ['a queue under repair', { ...GROUP, mirrors: 'bcd', move: { from: 'b', to: 'd' } }, cannotMove('moving')],
    [
      'a former replica that would cost the group its majority (QUORUM-1)',
      { ...GROUP, syncSet: 'ab', parted: 'cd' },
      cannotMove('minority'),
    ],
  ])('is refused for %s', (_, given, expected) => {
    expect(effectOf(given, { kind: 'moveQueue', node: 'd' })).toEqual(expected)
  })

  test('of a classic queue below min-in-sync is allowed', () => {
    const given = { policy: { ...exactly(2).policy, 'min-in-sync': 2 }, mirrors: 'b' }
    expect(effectOf(given, { kind: 'moveQueue', node: 'd' })).toEqual({ mirrors: 'bd', move: toD })
  })

  test('is cancelled by naming the leader, even a drained one', () => {
    const given = { mirrors: 'd', move: toD, drained: 'a' }
    expect(effectOf(given, { kind: 'moveQueue', node: 'a' })).toEqual({ mirrors: '', move: 'none' })
  })
})

describe('adding a replica', () => {
  test.each([
    ['on the leader changes nothing', GROUP, 'a', UNCHANGED],
    ['is refused while the queue is down', { ...MINORITY, ...DOWN }, 'd', HOME_NODE_DOWN],
    ['is refused for a classic queue', exactly(2), 'd', { kind: 'noSuchQueue', uid: expect.any(Number) }],
  ])('%s', (_, given, node, expected) => {
    expect(effectOf(given, { kind: 'addReplica', node })).toEqual(expected)
  })

  test('is merged while the queue is down', () => {
    const { replica, queue } = placedQueue({ ...MINORITY, ...DOWN })
    const command = { kind: 'addReplica', uid: queue.uid, node: 'd' }
    replica.do({ kind: 'mergeDefinition', command, seen: ['lost 1'], isRecreated: false, side: [] })
    expect(placementChanges(queue, replica.queue('q'))).toEqual({ mirrors: 'bcd' })
  })
})

describe('removing a replica', () => {
  test.each([
    ['is refused while the queue is down', { ...MINORITY, ...DOWN }, 'b', HOME_NODE_DOWN],
    ['is refused for a leader without a successor in sync', MINORITY, 'a', aboutNode('notSynchronised', 'b')],
    ['needs no successor for a mirror', { ...QUORUM, mirrors: 'b', quorum: 'a' }, 'b', { mirrors: '' }],
    [
      'hands the leadership to a running replica',
      { ...GROUP, down: 'b' },
      'a',
      { leader: 'c', epoch: 2, mirrors: 'b', syncSet: 'c', parted: 'ab', quorum: 'bc' },
    ],
  ])('%s', (_, given, node, expected) => {
    expect(effectOf(given, { kind: 'removeReplica', node })).toEqual(expected)
  })
})

describe('a repair', () => {
  const mirrored = { mirrors: 'bc', syncSet: 'abc' }
  const crowded = { zones: 'xxxyz' }
  const spread = { kind: 'spreadReplicas' }
  const rebuild = (node) => ({ kind: 'rebuildReplica', node })
  const grow = (size) => ({ kind: 'growReplicas', size })
  const moved = { mirrors: 'bcd', move: { from: 'c', to: 'd' } }

  test.each([
    ['spreads a crowded group', { ...GROUP, ...crowded }, spread, moved],
    ['spreads a crowded `exactly` queue', { ...exactly(3), ...mirrored, ...crowded }, spread, moved],
    ['rebuilds a replica that is down', { ...GROUP, syncSet: 'ab', quorum: 'ab', down: 'c' }, rebuild('c'), moved],
    ['grows a group', GROUP, grow(4), { mirrors: 'bcd' }],
  ])('%s', (_, given, command, expected) => {
    expect(effectOf(given, command)).toEqual(expected)
  })

  test.each([
    ['spreads no queue that is down', { ...GROUP, ...crowded, ...DOWN }, spread],
    ['spreads no queue that is moving', { ...GROUP, ...crowded, ...moved }, spread],
    ['spreads no queue whose policy leaves no choice', { ...ALL, ...mirrored, ...crowded }, spread],
    ['rebuilds no replica of a classic queue', { ...exactly(3), mirrors: 'bc', down: 'c' }, rebuild('c')],
    ['rebuilds nothing for a node without a replica', { ...GROUP, down: 'e' }, rebuild('e')],
    ['grows no classic queue', { ...exactly(3), ...mirrored }, grow(5)],
    ['grows no group that is large enough', GROUP, grow(3)],
  ])('%s', (_, given, command) => {
    expect(effectOf(given, command)).toBe(UNCHANGED)
  })
})
