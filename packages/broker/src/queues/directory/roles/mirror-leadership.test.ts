/** What `MirrorRegistry` does for a queue that its node `A` leads. The test plays the mirror `B`. */

import { ManualTime } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { IndexRuns, ProducerTable } from '@warren/queue'
import { expect, test, vi } from 'vitest'
import { A, B, C, recordWith } from '../../../../test-support/queue-fakes.ts'
import { placed, RecordedLane, ranges, record, trackerOf, u8, u32, u64 } from '../../../../test-support/wire-records.ts'
import { Turn } from '../../../turn.ts'
import { FormerMembers } from '../../mirror/former-members.ts'
import * as wire from '../../records/wire/mirror-codec.ts'
import { MirrorRegistry } from './mirror-registry.ts'

/** The nodes `A`, `B` and `C` are in their second incarnation. */
function lead(changes = {}, { isDraining = false, returnsCount = 0 } = {}) {
  const time = new ManualTime()
  const lane = new RecordedLane()
  const [propose, resume] = [vi.fn(), vi.fn()]
  const queue = {
    uid: 7,
    epoch: 2,
    lastIndex: 1,
    record: recordWith({ mirrors: [B], syncSet: [A], ...changes }),
    producers: [
      [B, 1],
      [B, 2],
      [C, 1],
      ['removed', 1],
    ],
    notes: {
      returnsCount,
      returns: () => [].values(),
      producers: new ProducerTable(1),
      all: () => [],
      get() {},
      forgetProducers(isOver) {
        queue.producers = queue.producers.filter((producer) => !isOver(...producer))
      },
    },
    pump: { scheduleFlush() {} },
    storedRuns: () => IndexRuns.of([1]),
    prepareHandOver: (prepared) => prepared(resume),
  }
  const member = (node) => (node === 'removed' ? undefined : { running: true, incarnation: 2, isDraining })
  const registry = new MirrorRegistry({
    nodeId: A,
    metadata: {
      current: { member, members: () => [], lineage: 0, appliedIndex: Number.POSITIVE_INFINITY },
      propose,
      whenVisible: (done) => done(),
    },
    awaitLanes: (_nodes, done) => done(),
    messageLog: {},
    turn: new Turn(time),
    clock: time,
    timers: time,
    log: SILENT_LOG,
    table: { openQueues: new Map([[queue.uid, queue]]) },
    roles: () => ({ transitions: { dropLeftReplicas() {} } }),
    openLane: () => lane,
  })
  const leader = registry.lead(queue, undefined)
  queue.mirrors = leader

  const receive = (kind, ...fields) =>
    registry.record(B, kind, ...placed(record(kind, u64(7), u32(2), u64(leader.sessionOf(B)), ...fields)))
  function synchronise() {
    receive(wire.KIND_MIRROR_HAVE, ranges([1, 1]))
    leader.flush()
    receive(wire.KIND_MIRROR_FILL_ACK)
    lane.sent()
  }
  return { registry, queue, leader, lane, propose, resume, receive, synchronise }
}

test.each([
  ['no move', undefined, false, 0],
  ["another mirror's move", { from: C, to: B }, false, 0],
  ["the leader's move", { from: A, to: B }, false, 1],
  ['a requested move', { from: C, to: B, isRequested: true }, false, 1],
  ['a drained leader', undefined, true, 1],
])(
  'a hand-over is prepared only if joining the sync set can promote the mirror: %s (HANDOVER-1)',
  (_, move, isDraining, count) => {
    const { leader, propose, resume, synchronise } = lead({ move }, { isDraining })
    synchronise()
    propose.mock.calls[0][1]({ ok: false, error: { kind: 'notFound' } })

    expect(resume).toHaveBeenCalledTimes(count)
    expect(leader.safe, 'the refused mirror is no longer awaited').toBe(Number.POSITIVE_INFINITY)
  },
)

test('a drained leader removes a mirror without a hand-over', () => {
  const { leader, propose, resume } = lead({ syncSet: [A, B] }, { isDraining: true })
  for (const nowMs of [1_000, 10_000]) leader.tick(nowMs)
  propose.mock.calls[0][1]({ ok: true })

  expect(resume).not.toHaveBeenCalled()
})

test('a numbered message is replicated with its number, and is safe once it is acknowledged', () => {
  const { leader, queue, lane, receive, synchronise } = lead({ syncSet: [A, B] })
  synchronise()
  queue.lastIndex = 2
  leader.append(2, u8(9), 0, 1, { number: 5 }, 6)
  expect(lane.sent()).toEqual([record(wire.KIND_MIRROR_MESSAGE, u64(7), u32(2), u64(2), u8(4), u32(5), u64(6), u8(9))])

  receive(wire.KIND_MIRROR_ACK, u64(2))
  expect(leader.safe).toBe(2)
})

test('the waiting publishes can be taken over', () => {
  const { leader } = lead({ syncSet: [A, B] })
  const [tracker, take] = [trackerOf([]), vi.fn()]
  leader.await(1, tracker, 9)
  leader.takeWaiting(take)

  expect(take).toHaveBeenCalledWith(1, tracker, 9)
})

test('a former member of the sync set is forgotten once it has compared its messages', () => {
  const { leader, queue, synchronise } = lead({ syncSet: [A, B] })
  queue.record = recordWith({ syncSet: [A] }, queue.record)
  leader.update()
  expect(leader.formerMembers).toHaveLength(1)

  synchronise()
  expect(leader.formerMembers).toEqual([])
})

test('a queue that wakes uses a new session number (MIRROR-4)', () => {
  const { registry, leader, queue, synchronise } = lead({ syncSet: [A, B] })
  synchronise()

  expect(registry.lead(queue, registry.suspend(leader)).sessionOf(B)).toBeGreaterThan(leader.sessionOf(B))
})

test('a queue that wakes forgets the producers that have ended', () => {
  const { registry, queue } = lead()
  registry.lead(queue, new FormerMembers())

  expect(queue.producers).toEqual([[B, 2]])
})

test("a node's restart ends only its own earlier producers", () => {
  const { registry, queue } = lead()
  registry.forgetProducers(B, 2)

  expect(queue.producers).toEqual([
    [B, 2],
    [C, 1],
    ['removed', 1],
  ])
})

test('many requeue notes precede a session', () => {
  const { leader, lane } = lead({}, { returnsCount: 1_000_000 })
  leader.flush()

  expect(lane.sent()[0].kind).toBe(wire.KIND_MIRROR_REQUEUES)
})
