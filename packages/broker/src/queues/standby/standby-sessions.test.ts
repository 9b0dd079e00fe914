/** How a standby member handles the records of a replication session. */
import { WORK } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { A, B, C, recordWith } from '../../../test-support/queue-fakes.ts'
import { COPIED, StandbyMember } from '../../../test-support/standby-member.ts'
import { ranges, record, u8, u32, u64 } from '../../../test-support/wire-records.ts'
import { DORMANT_MESSAGES_MAX } from '../leader/dormant-queue.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import * as mirror from '../records/wire/mirror-codec.ts'

const HEADER = [u64(COPIED.uid), u32(COPIED.epoch)]
/** A sender at this applied index is behind the member, so it may still feed the queue (ANSWER-2). */
const OLDER_METADATA = 9
const WAKE = record(mirror.KIND_MIRROR_WAKE, ...HEADER)

describe('the opening of a session', () => {
  test.each([
    [7, [record(mirror.KIND_MIRROR_HAVE, ...HEADER, u64(7), ranges([1, 2], [5, 1]))]],
    [0, []],
  ])('is answered with the stored messages unless its number is 0: %i', (session, expected) => {
    const member = StandbyMember.with(1, 2, 5)
    member.open(ranges([1, 9]), [], session)

    expect(member.lane.sent()).toEqual(expected)
  })

  test("waits for the sender's metadata", () => {
    const member = new StandbyMember()
    member.metadata.appliedIndex = 9

    expect(member.open()).toBe(false)
  })

  test.each([
    { leader: B },
    { standby: B },
    { state: 'down' },
    { epoch: 4 },
    { settings: { type: 'stream', stream: {} } },
  ])('is discarded if the queue has %j', (changes) => {
    const member = new StandbyMember()
    member.queue = recordWith(changes, COPIED)
    member.open()

    expect(member.lane.sent()).toEqual([])
    expect(member.askLacking(OLDER_METADATA)).toBe(1)
  })

  test("makes the notes equal to the leader's, except for the watermark and the received index", () => {
    const member = StandbyMember.with(1)
    for (const key of ['same', 'changed', 'gone']) member.replica.notes.set(key, 'old')
    member.requeues(1, ['returns 9', '1'])
    member.requeues(2, ['returns 1', '1'])
    member.requeues(2, ['returns 2', '2'])
    member.open(
      ranges([1, 1]),
      [
        ['same', 'old'],
        ['changed', 'new'],
        [NOTES.delivered, '3 1'],
      ],
      2,
    )
    member.release()

    expect(Object.fromEntries(member.replica.texts)).toEqual({
      same: 'old',
      changed: 'new',
      'returns 1': '1',
      'returns 2': '2',
      [NOTES.standbyReceived]: expect.any(String),
    })
  })

  test.each([
    [false, { index: 9, hasHole: false }],
    [true, { index: 4, hasHole: true }],
  ])(
    'leaves a hole until the copy ends without a discarded message (RECEIVED-1), with an alarm: %s',
    (hasAlarm, expected) => {
      const member = StandbyMember.with(1, 2)
      member.open(ranges([1, 2], [5, 5]))
      member.receive(mirror.KIND_MIRROR_SLEEP)
      expect(member.received).toEqual({ index: 4, hasHole: true })

      member.resources.hasMemoryAlarm = hasAlarm
      member.replicas.tick()
      member.messages(5, 6) // The others have been consumed since the opening.
      member.filled()
      expect(member.received).toEqual(expected)
    },
  )
})

describe('a discarded record (STANDBYCOPY-2, ANSWER-2)', () => {
  test.each([
    ['has another epoch', (member) => Object.assign(member, { epoch: 2 })],
    ['has another sender', (member) => Object.assign(member, { from: B })],
    ['follows a break of the lane', (member) => member.replicas.closed(A)],
  ])('is a message that %s', (_, change) => {
    const member = StandbyMember.with()
    change(member)
    member.messages(1)

    expect(member.replica.indexes).toEqual([])
    expect(member.askLacking(OLDER_METADATA)).toBe(1)
  })

  test('makes the member discard all later messages of the session', () => {
    const member = StandbyMember.with()
    member.receive(mirror.KIND_MIRROR_MESSAGE, u64(1), u8(mirror.MIRROR_NUMBERED)) // Only mirrors accept these.
    member.messages(2)

    expect(member.replica.indexes).toEqual([])
    expect(member.askLacking()).toBe(1)
  })

  test.each([
    ['a note', 1, mirror.KIND_MIRROR_NOTE],
    ['the end of a slice', 1, mirror.KIND_MIRROR_SLICE_END],
    ['dormancy', 0, mirror.KIND_MIRROR_SLEEP],
  ])('of %s makes %i replicas incomplete', (_, count, kind) => {
    const member = new StandbyMember()
    member.receive(kind)

    expect(member.askLacking()).toBe(count)
  })

  test.each([
    [true, 1],
    [false, 0],
  ])('of an unknown queue counts only if the queue may be declared later: %s', (isLater, count) => {
    const member = new StandbyMember()
    member.queue = undefined
    member.metadata.mayBeDeclaredLater = () => isLater
    member.messages(1)

    expect(member.askLacking(OLDER_METADATA)).toBe(count)
  })

  test.each([{ appliedIndex: 11 }, { unfinished: { index: 11 } }])(
    'is reported until the sender knows that it no longer feeds the queue: %j',
    (progress) => {
      const member = new StandbyMember()
      member.messages(1)
      member.queue = recordWith({ leader: B }, COPIED)
      Object.assign(member.metadata, progress)
      member.messages(2)
      member.replicas.tick()

      expect(member.lane.sent()).toEqual([])
      expect(member.askLacking(10)).toBe(1)
      Object.assign(member.metadata, { appliedIndex: 11, unfinished: undefined })
      expect(member.askLacking(11)).toBe(0)
    },
  )

  test('causes one request for a session, once the member accepts messages', () => {
    const member = new StandbyMember()
    const sentWith = (hasMemoryAlarm) => {
      member.resources.hasMemoryAlarm = hasMemoryAlarm
      member.messages(1)
      member.replicas.tick()
      return member.lane.sent()
    }
    expect(sentWith(true)).toEqual([])
    expect(sentWith(false)).toEqual([WAKE])
    expect(sentWith(false)).toEqual([])

    member.open()
    expect(member.askLacking()).toBe(0)
  })
})

test("a session outlasts the break of another node's lane", () => {
  const member = StandbyMember.with()
  member.from = B
  member.mark()
  member.replicas.closed(B)
  member.from = A
  member.messages(1)

  expect(member.replica.indexes).toEqual([1])
})

test.each([
  ['all', 1],
  [[COPIED.uid], 1],
  [[999], 0],
])('damage in the queues %j makes %i replicas incomplete', (uids, count) => {
  const member = StandbyMember.with(1)
  member.replicas.damaged(uids)

  expect(member.askLacking()).toBe(count)
  expect(member.replicas.damageCount).toBe(1)
})

describe('a mark', () => {
  test('is answered only once the metadata is stored (ANSWER-1)', () => {
    const member = StandbyMember.with()
    member.isMetadataStored = false
    member.mark()
    expect(member.answers()).toEqual([])

    member.isMetadataStored = true
    member.replicas.tick()
    expect(member.answers()).toEqual([{ id: 1, lackingCount: 0, acceptsMessages: true }])
  })

  test.each([0, 1])('starts a log write only for unsynced entries: %i', (count) => {
    const member = StandbyMember.with()
    const write = vi.fn()
    member.turn.setLogStart(write)
    member.messageLog.appendedSequence = count
    member.mark()
    member.turn.run()

    expect(write).toHaveBeenCalledTimes(count)
  })

  test('of no round releases nothing', () => {
    const member = StandbyMember.with(1)
    member.settle(1)
    member.mark({ round: 0 })

    expect(member.replica.indexes).toEqual([1])
  })

  test('releases nothing and is not clean once the sites have changed their roles', () => {
    const member = StandbyMember.with(1)
    member.settle(1)
    member.isStandby = false
    member.replicas.onEvents([])
    member.release()

    expect(member.replica.indexes).toEqual([1])
    expect(member.askLacking()).toBe(1)
  })
})

test.each([
  [249, 0],
  [250, 250],
  [-900, -900],
])("a lane's clock offset of %i ms at a message shifts its times by %i ms", (laneMs, aheadMs) => {
  const member = new StandbyMember()
  member.behindMs = 5_000
  member.open()
  member.behindMs = laneMs
  member.messages(1)

  expect(member.replica.aheadMs).toBe(aheadMs)
})

describe('dormancy (STANDBYCOPY-4)', () => {
  test('begins as soon as a replica is filled', () => {
    const member = new StandbyMember()
    member.open(ranges([1, 1]))
    expect(member.isDormant).toBe(false)

    member.messages(1)
    member.filled()
    expect(member.isDormant).toBe(true)
  })

  test('begins after a few seconds without a record', () => {
    const member = StandbyMember.with()
    for (let index = 1; index < 10; index += 1) {
      member.messages(index)
      member.replicas.tick()
      expect(member.isDormant).toBe(false)
    }

    for (let tick = 0; tick < 10; tick += 1) member.replicas.tick()
    expect(member.isDormant).toBe(true)
  })

  test.each([
    ['begins at the limit of messages', 1_000, DORMANT_MESSAGES_MAX, 0, true],
    ['does not begin above that limit', 1_000, DORMANT_MESSAGES_MAX + 1, 0, false],
    ['does not begin with thousands of notes', 1_000, 0, 2_000, false],
    ['can be disabled', Number.POSITIVE_INFINITY, 0, 0, false],
  ])('%s', (_, afterMs, length, notes, isDormant) => {
    const member = new StandbyMember(afterMs)
    member.replica.indexes = Array.from({ length }, (_, i) => i + 1)
    for (let i = 0; i < notes; i += 1) member.replica.notes.set(`note ${i}`, 'text')
    member.open()

    expect(member.isDormant).toBe(isDormant)
  })
})

test.each(['queueChanged', 'queueDeleted', 'vhostDeleted'])(
  'a copy that %s removes is forgotten with its changes',
  (kind) => {
    const member = StandbyMember.with(1)
    member.settle(1)
    member.queue = undefined
    const event = { kind, queue: recordWith({ standby: B }, COPIED) }
    member.replicas.onEvents([event, event])

    expect([...member.replicas.copies()]).toEqual([])
    expect(member.replicas.deferred.size).toBe(0)
  },
)

test.each([
  ['of the opening is logged for the next epoch', { opening: '3 7' }, ['4 7']],
  ['of a later note replaces that of the opening', { opening: '3 7', later: '3 9' }, ['4 9']],
  ['of an older epoch keeps its epoch', { opening: '2 7' }, ['2 7']],
  ['is not logged if none has arrived', {}, []],
  ['is not logged after a forced promotion', { opening: '3 7', isPlanned: false }, []],
  ['is not logged if another node leads', { opening: '3 7', leader: B }, []],
])(
  'at a site change, the watermark %s (STANDBYCOPY-3)',
  (_, { opening, later, isPlanned = true, leader = C }, texts) => {
    const member = new StandbyMember()
    member.open(ranges(), opening === undefined ? [] : [[NOTES.delivered, opening]])
    if (later !== undefined) member.note(NOTES.delivered, later)

    member.metadata.sites.lastChange.isPlanned = isPlanned
    member.replicas.onEvents([{ kind: 'queueChanged', queue: recordWith({ leader, standby: A, epoch: 4 }) }])

    expect(member.loggedNotes).toEqual(texts.map((text) => [NOTES.delivered, text]))
  },
)

test('a new session keeps the received index and the producers of a former leader', () => {
  const member = StandbyMember.with(1)
  member.replica.notes.set('producer 1 c', '1 0')
  member.open(ranges([1, 1]))
  member.release()

  expect(member.received).toEqual({ index: 1, hasHole: false })
  expect(member.replica.notes.get('producer 1 c')).toBe('1 0')
})

test('requeue notes are charged when they arrive, and when their session compares them', () => {
  const member = new StandbyMember()
  member.requeues(1, ...Array.from({ length: 50 }, (_, i) => [`returns ${i}`, '1']))
  member.open()

  expect(member.turn.scheduler.units).toBeGreaterThanOrEqual(100 * WORK.note)
})

test('the watermark of a switchover is written at once (STANDBYCOPY-3)', () => {
  const member = StandbyMember.with()
  const write = vi.fn()
  member.turn.setLogStart(write)
  member.note(NOTES.delivered, '3 7')
  const event = { kind: 'queueChanged', queue: recordWith({ leader: C, epoch: 4 }) }
  member.replicas.onEvents([event, event])
  member.turn.run()

  expect(write).toHaveBeenCalled()
  expect(member.loggedNotes).toHaveLength(1)
})
