/** The replica of `B`, open and dormant, behind its `MirrorRegistry`. The test plays the leader `A` and the log. */

import { ManualTime } from '@warren/fakes'
import { headArrival, SILENT_LOG, WORK } from '@warren/kernel'
import { IndexRuns } from '@warren/queue'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { mirrorNode } from '../../../../test-support/mirror-node.ts'
import { A, B, C, recordWith } from '../../../../test-support/queue-fakes.ts'
import {
  headAndContent,
  longstr,
  messageOf,
  placed,
  RecordedLane,
  ranges,
  record,
  u8,
  u32,
  u64,
} from '../../../../test-support/wire-records.ts'
import { Turn } from '../../../turn.ts'
import { NOTES } from '../../records/notes/note-kinds.ts'
import * as wire from '../../records/wire/mirror-codec.ts'
import { Replica } from './replica.ts'
import { OPEN_REPLICA_BYTES } from './replica-table.ts'

const QUEUE = recordWith({ epoch: 2, mirrors: [B], syncSet: [A, B] })
const UID = QUEUE.uid
const QUORUM = { settings: { type: 'quorum' } }
const PRODUCER = ['producer 1 c', '1 0']
const noteList = (notes) => [u32(notes.length), ...notes.flat().map(longstr)]
const requeued = (index, text = '1') => [`${NOTES.returns}${index}`, text]

// These tests concern the records of a session once they are applied. planned-moves.test.ts covers their deferral.
beforeEach(() => {
  const spy = vi.spyOn(Replica.prototype, 'wouldGetGap').mockReturnValue(false)
  return () => spy.mockRestore()
})

function memoryLog() {
  const notes = new Map()
  let position = 100
  return {
    appendedSequence: 0,
    durableSequence: 0,
    recordBuffer: Buffer.alloc(100),
    recordOffset: 0,
    damage: Object.assign(new Set(), { hasAny: true }),
    beginMessage: () => ++position,
    setTarget() {},
    endMessage() {},
    countFor: vi.fn(),
    releaseFrom: vi.fn(),
    appendSettle: vi.fn(),
    appendNote: (_uid, _epoch, _index, key, text) => (text === '' ? notes.delete(key) : notes.set(key, text)),
    notesOf: () => new Map(notes),
    lastEntryOf: () => ({ epoch: 0, index: 0 }),
  }
}

class Mirror {
  time = new ManualTime({ soonIsTimer: true })
  turn = new Turn(this.time)
  lane = new RecordedLane()
  log = memoryLog()
  epoch = 2
  behindMs = 0
  leasedBytes = 0
  mirrored = vi.fn()

  constructor(changes = {}) {
    this.queue = recordWith(changes, QUEUE)
    const resizeAdmitted = (bytes) => {
      this.leasedBytes = bytes
    }
    const metadata = {
      appliedIndex: 10,
      queueByUid: () => this.queue,
      member: () => undefined,
    }
    const { table, registry } = mirrorNode({
      nodeId: B,
      metadata: { current: metadata, isStored: () => true },
      account: { ofVhost: () => ({ lease: () => ({ resizeAdmitted, release: () => resizeAdmitted(0) }) }) },
      messageLog: this.log,
      turn: this.turn,
      clock: this.time,
      timers: this.time,
      log: SILENT_LOG,
      publisher: { setDemotion() {}, considerMirrors() {}, reviewDisk() {}, mirrorWritable() {} },
      extensionHook: this,
      openLane: () => this.lane,
    })
    this.entries = table
    this.registry = registry
    this.table = registry.replicas
  }

  get replica() {
    return this.entries.replica(UID)
  }

  receive(kind, ...fields) {
    this.registry.record(A, kind, ...placed(record(kind, u64(UID), u32(this.epoch), ...fields)), this.behindMs)
  }

  open(session, notes = [], alive = ranges([1, 9])) {
    this.receive(
      wire.KIND_MIRROR_OPEN,
      u64(10),
      u64(session),
      u64(this.time.wallMs()),
      alive,
      u32(1),
      ...noteList(notes),
    )
  }

  requeues(session, ...notes) {
    this.receive(wire.KIND_MIRROR_REQUEUES, u64(10), u64(session), u64(this.time.wallMs()), ...noteList(notes))
  }

  /** The index is also the producer's sequence. */
  message(index, isPersistent = true) {
    this.receive(
      wire.KIND_MIRROR_MESSAGE,
      u64(index),
      u8(wire.MIRROR_NUMBERED),
      u32(1),
      u64(index),
      headAndContent(messageOf('m', isPersistent)),
    )
  }

  sleep() {
    this.receive(wire.KIND_MIRROR_SLEEP)
  }

  sent() {
    this.time.advance(0)
    return this.lane.sent()
  }
}

/** Has the persistent messages 1 and 5, and the transient message 3, at the positions 101 to 103. */
function synchronised(changes?, notes = []) {
  const mirror = new Mirror(changes)
  mirror.open(1, [PRODUCER, [NOTES.delivered, '2 1'], ...notes])
  mirror.receive(wire.KIND_MIRROR_SLICE_END, u8(1))
  for (const index of [1, 3, 5]) mirror.message(index, index !== 3)
  mirror.sent()
  return mirror
}

describe.each(['open', 'dormant', 'woken'])('a replica that is %s (SLEEP-2)', (state) => {
  function inState(changes?, notes?) {
    const mirror = synchronised(changes, notes)
    if (state !== 'open') mirror.sleep()
    if (state === 'woken') mirror.table.awake(UID)
    return mirror
  }

  test('has its messages and its watermark', () => {
    const { replica } = inState()

    expect(replica).toMatchObject({ uid: UID, epoch: 2, lastIndex: 5, watermark: '2 1', isAlwaysDurable: false })
    expect([1, 2, 3, 5, 6].map((index) => replica.positionOf(index))).toEqual([101, undefined, 102, 103, undefined])
    expect([1, 2, 3].map((index) => replica.transientPositionOf(index))).toEqual([undefined, undefined, 102])
  })

  test('is listed, counted and charged', () => {
    const notes = [['id 1', '1 - order']]
    const { table, leasedBytes } = inState({}, notes)

    expect([...table.uids()]).toEqual([UID])
    expect(table.counts).toEqual({ sleeps: state === 'open' ? 0 : 1, wakes: state === 'woken' ? 1 : 0 })
    expect(leasedBytes).toBe(state === 'dormant' ? 0 : OPEN_REPLICA_BYTES)
    expect(table.idBytes).toBeGreaterThan(0)
    expect(table.idBytes).toBe(synchronised({}, notes).replica.notes.idBytes)
  })

  test.each([
    [1, 2],
    [3, 3],
  ])('follows a record of epoch %i into epoch %i', (epoch, expected) => {
    const { replica, table } = inState()
    replica.follow(recordWith({ epoch, ...QUORUM }, QUEUE), B)

    expect(table.awake(UID)).toMatchObject({ epoch: expected, isAlwaysDurable: true })
  })

  test('has no watermark once it may be out of sync (REPLICA-4)', () => {
    const { replica } = inState()
    replica.markPossiblyOutOfSync()

    expect(replica.watermark).toBeUndefined()
  })

  test.each([true, false])('hands its notes and producers to the next leader, if durable is %s', (durable) => {
    const replica = inState({ durable }, [['floor x', 'text']]).table.awake(UID)
    replica.handOver()

    expect(replica.notes.get('floor x')).toBe('text')
    expect(replica.notes.producers.find(C, 1).fateOf(3)).toBe('taken')
    expect(replica.notes.producers.inherited).toEqual([{ epoch: 2, lastIndex: 5 }])
  })
})

test('a replica logs its settlements before it falls asleep', () => {
  const mirror = synchronised()
  mirror.receive(wire.KIND_MIRROR_SETTLE, ranges([1, 1]))
  mirror.sleep()

  expect(mirror.replica.storedRuns()).toEqual(IndexRuns.of([3, 5]))
  expect(mirror.log.appendSettle).toHaveBeenCalled()
  expect(mirror.log.releaseFrom).toHaveBeenCalledWith(UID, 101)
})

test.each([
  ['is not synchronised', (mirror) => mirror.open(2)],
  ['has a damaged message', (mirror) => mirror.log.damage.add(101)],
  ['belongs to a deleted queue', (mirror) => Object.assign(mirror, { queue: undefined })],
])('a replica that %s only ends its session when the queue falls asleep (SLEEP-1)', (_, change) => {
  const mirror = synchronised()
  change(mirror)
  mirror.sleep()

  expect(mirror.table.findOpen(UID).hasSession).toBe(false)
})

test.each([
  [A, {}, 1],
  [C, {}, 0],
  [A, { queue: recordWith({ state: 'down' }, QUEUE) }, 0],
])('a replica without a session asks a running leader (SLEEP-3, case %#)', (closed, state, count) => {
  const mirror = Object.assign(synchronised(), state)
  mirror.registry.closed(closed)
  mirror.registry.tick()

  expect(mirror.sent()).toHaveLength(count)
})

test('the answers name their session, and a slice waits for the entries of earlier sessions (REPLICA-1)', () => {
  const mirror = synchronised()
  const answer = (kind, ...fields) => record(kind, u64(UID), u32(2), u64(8), ...fields)
  mirror.log.appendedSequence = 4
  mirror.open(8)
  expect(mirror.sent()).toEqual([answer(wire.KIND_MIRROR_HAVE, ranges([1, 1], [3, 1], [5, 1]))])

  mirror.receive(wire.KIND_MIRROR_SLICE_END, u8(1))
  expect(mirror.sent()).toEqual([])

  mirror.registry.durable(4)
  expect(mirror.sent()).toEqual([answer(wire.KIND_MIRROR_FILL_ACK)])
})

test('a note without an index does not suppress the acknowledgement of a message', () => {
  const mirror = synchronised()
  mirror.message(6)
  mirror.replica.note(['floor x', 'text'], 0)

  expect(mirror.sent()).toEqual([record(wire.KIND_MIRROR_ACK, u64(UID), u32(2), u64(1), u64(6))])
})

test('a message that is sent again replaces only a damaged copy', () => {
  const mirror = synchronised()
  mirror.log.damage.add(101)
  mirror.message(1)
  mirror.message(5)

  expect(mirror.replica.positionOf(1)).toBe(104)
  expect(mirror.replica.positionOf(5)).toBe(103)
})

test('each message is counted for its queue, and shown to the extensions', () => {
  const { log, mirrored } = synchronised()

  expect(log.countFor).toHaveBeenCalledWith(UID, messageOf('m').recordBytes)
  expect(mirrored.mock.calls.map(([vhost]) => vhost)).toEqual(['/', '/', '/'])
})

test('the replica of a quorum queue logs transient messages', () => {
  expect(synchronised(QUORUM).replica.transientPositionOf(3)).toBeUndefined()
})

describe('requeue notes ahead of a session (REQUEUES-3)', () => {
  const OLD = [1, 2, 3, 4].map((index) => requeued(index))
  const returnsOf = ({ replica }) => [...replica.notes.returns()]

  function receiving() {
    const mirror = synchronised({}, OLD)
    mirror.turn.sliceMessages = 1
    mirror.requeues(2, requeued(2), requeued(3))
    mirror.requeues(2, requeued(3, ''))
    return mirror
  }

  test('replace the others in slices, once the session has opened', () => {
    const mirror = receiving()
    expect(returnsOf(mirror)).toEqual(OLD)

    mirror.open(2)
    expect(returnsOf(mirror)).toEqual(OLD.slice(1))

    mirror.replica.note(requeued(4, '2'), 0)
    mirror.sent()
    expect(returnsOf(mirror)).toEqual([requeued(2), requeued(4, '2')])
  })

  test('do not affect a later session', () => {
    const mirror = receiving()
    mirror.open(2)
    mirror.open(3, [requeued(4)])
    mirror.sent()

    expect(returnsOf(mirror)).toEqual([requeued(4)])
  })

  test('delete nothing after a promotion', () => {
    const mirror = receiving()
    mirror.open(2)
    mirror.replica.handOver()
    mirror.sent()

    expect(returnsOf(mirror)).toEqual(OLD.slice(1))
  })

  test.each([
    [2, A],
    [3, undefined],
  ])('end the current session only if their epoch is later: %i (REPLICA-2)', (epoch, leader) => {
    const mirror = Object.assign(synchronised(), { epoch })
    mirror.requeues(2)

    expect(mirror.replica).toMatchObject({ epoch, leader })
  })

  test.each([
    [0, '1000'],
    [500, '1500'],
  ])('convert their delays from a clock that is %i ms behind', (behindMs, untilMs) => {
    const mirror = Object.assign(synchronised(), { behindMs })
    mirror.requeues(2, requeued(1, '1 1000'))

    expect(returnsOf(mirror)[0][1].split(' ')[1]).toBe(untilMs)
  })
})

test('falling asleep and waking are charged to the turn', () => {
  const mirror = synchronised()
  const { units } = mirror.turn.scheduler
  mirror.sleep()
  mirror.table.awake(UID)

  expect(mirror.turn.scheduler.units - units).toBeGreaterThanOrEqual(2 * (WORK.dormantQueue + mirror.replica.size))
})

test('a standby replica logs a transient message, with an arrival time by its own clock (STANDBYCOPY-1)', () => {
  const { replica, log } = synchronised()
  const message = headAndContent(messageOf('m', false))
  replica.storeForStandby(6, 500, message, 0, message.length)

  expect(replica.transientPositionOf(6)).toBeUndefined()
  expect(headArrival(log.recordBuffer, 0)).toBe(headArrival(message, 0) + 500)
})

test('a paged-out message is read for a delivery', () => {
  const { registry, log } = synchronised()
  const arrived = () => {}
  Object.assign(log, { hasPagedOut: true, isInMemory: () => false, fetch: vi.fn() })

  expect(registry.fetchIfPagedOut(UID, 1, arrived)).toBe(true)
  expect(log.fetch).toHaveBeenCalledWith(101, arrived)
})

test('a withdrawn watermark stays unknown during dormancy', () => {
  const mirror = synchronised()
  mirror.replica.note([NOTES.delivered, ''], 0)
  mirror.sleep()

  expect(mirror.replica.watermark).toBeUndefined()
})

test('the stale messages of two sessions are gone at once, and compaction resumes after their release (REPLICA-7)', () => {
  const mirror = synchronised()
  const resume = vi.fn()
  Object.assign(mirror.log, { damage: new Set(), pauseCompaction: vi.fn(() => resume) })
  mirror.message(6)
  mirror.turn.sliceMessages = 1
  mirror.open(2, [], ranges([5, 2]))
  expect(mirror.replica.transientPositionOf(3)).toBeUndefined()

  mirror.open(3, [], ranges())
  mirror.sent()
  expect(mirror.log.pauseCompaction).toHaveBeenCalled()
  expect(resume).toHaveBeenCalledTimes(mirror.log.pauseCompaction.mock.calls.length)
  expect(mirror.log.releaseFrom).toHaveBeenCalledTimes(4)
})
