/** The feeds of the primary node `A`. The test plays the standby member `C`, the queue and the metadata. */

import { ManualTime } from '@warren/fakes'
import { IndexRuns } from '@warren/queue'
import { describe, expect, test, vi } from 'vitest'
import { A, B, C, recordWith } from '../../../test-support/queue-fakes.ts'
import { RecordedLane } from '../../../test-support/wire-records.ts'
import { Turn } from '../../turn.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import * as mirror from '../records/wire/mirror-codec.ts'
import { KIND_STANDBY_MARK, readMark } from '../records/wire/standby-codec.ts'
import { StandbyFeeds } from './standby-feeds.ts'

const QUEUE = recordWith({ standby: C, epoch: 3 })
const BYTES = 1_000
const SOURCE = Buffer.alloc(60_010)
const BODY = mirror.MIRROR_HEADER_BYTES

class Primary {
  time = new ManualTime({ soonIsTimer: true })
  turn = new Turn(this.time)
  lane = new RecordedLane()
  lanes = new Map([[C, this.lane]])
  record = QUEUE
  standbys = [C]
  sites = {}
  parts = []
  stored = []
  transient = []
  /** The unanswered marks, the latest opening, and all requeue notes, as the standby has received them. */
  marks = []
  opening = undefined
  requeues = []
  leadership = { isAnnounced: true, covers: ({ leader, state }) => leader === A && state !== 'down' }
  log = {
    liveBytes: 2 ** 30,
    damage: new Set(),
    located: { buffer: SOURCE, recordStart: 0, contentEnd: BYTES },
    isInMemory: () => true,
    recordBytesOf: () => this.log.located.contentEnd,
    locate() {},
    fetch: vi.fn(),
  }
  queue = {
    lastIndex: 1_000,
    storedBytes: 0,
    storedRuns: () => IndexRuns.of(this.stored),
    positionOf: (index) => (this.stored.includes(index) ? index : undefined),
    transientPositionOf: (index) => (this.transient.includes(index) ? index : undefined),
    notes: () => [
      ['x', 'text'],
      [NOTES.delivered, '3 1'],
    ],
    writeWatermark: vi.fn(),
  }
  handle = { dormant: this.queue }

  /** Starts with an empty queue whose replica is up to date. */
  constructor(standbySyncBytesPerSecond?) {
    const metadata = {
      appliedIndex: 10,
      sites: this.sites,
      member: (id) => ({ isStandby: this.standbys.includes(id) }),
      standbyMembers: () => this.standbys.map((id) => ({ id })),
      queues: () => [QUEUE],
      queueByUid: () => this.record,
    }
    this.metadata = metadata
    this.feeds = new StandbyFeeds({
      nodeId: A,
      metadata: { current: metadata },
      leadership: this.leadership,
      messageLog: this.log,
      turn: this.turn,
      clock: this.time,
      timers: this.time,
      standbySyncBytesPerSecond,
      commits: { parts: () => this.parts },
      openLane: (node) => this.lanes.get(node),
      roles: () => ({ isIdle: () => false }),
      localHandle: () => this.handle,
      table: { leader: () => ({ storedBytes: 5_000 }) },
    })
    this.feeds.reconcile()
    this.feed = this.feeds.feedOf(C)
    this.sent()
    this.have()
    this.sent(1_000)
    this.answer()
  }

  get report() {
    return this.feeds.reportNow()
  }

  /** Lets time pass, and describes the records other than marks. A message is described by its index. */
  sent(ms = 0) {
    this.time.advance(ms)
    return this.lane.sent().flatMap(({ kind, body }) => {
      switch (kind) {
        case KIND_STANDBY_MARK:
          this.marks.push(readMark(body, 0))
          return []
        case mirror.KIND_MIRROR_OPEN:
          this.opening = mirror.readMirrorOpen(body, BODY + 8, body.length)
          this.awaitedIndex = body.readUInt32BE(BODY + 4)
          return 'open'
        case mirror.KIND_MIRROR_REQUEUES:
          this.requeues.push(...mirror.readMirrorRequeues(body, BODY + 8, body.length).notes)
          return 'requeues'
        case mirror.KIND_MIRROR_MESSAGE:
          return body.readUInt32BE(BODY + 4)
        default:
          return {
            [mirror.KIND_MIRROR_NOTE]: 'note',
            [mirror.KIND_MIRROR_SETTLE]: 'settle',
            [mirror.KIND_MIRROR_SLICE_END]: 'filled',
          }[kind]
      }
    })
  }

  answer(fields = {}) {
    this.sent()
    for (const { id } of this.marks.splice(0))
      this.feed.answered({ id, lackingCount: 0, acceptsMessages: true, ...fields })
  }

  have(...indexes) {
    this.feed.compared(QUEUE.uid, this.opening.session, IndexRuns.of(indexes))
  }

  /** Opens a new session, in which the queue has the messages from 1 to `length`. */
  reopen(length) {
    this.stored = Array.from({ length }, (_, i) => i + 1)
    this.queue.storedBytes = length * BYTES
    this.feed.sessionWanted(QUEUE.uid)
    return this.sent()
  }

  publish(index, isLogged = true) {
    this.feeds.message(QUEUE, index, isLogged, SOURCE, 10, 10 + BYTES)
  }

  /** Returns a list that receives `isClean` of each report. */
  mark(round = 1) {
    const reports = []
    this.feeds.mark({ round, mayRelease: true, releasedRound: 0 }, ({ isClean }) => reports.push(isClean))
    return reports
  }
}

describe('new records', () => {
  test('count as pending until the standby has answered a later mark', () => {
    const primary = new Primary()
    primary.publish(1)
    const reports = primary.mark()
    primary.publish(2)
    primary.feed.answered({ id: 999, lackingCount: 0, acceptsMessages: true })
    expect(primary.report.pendingBytes).toBe(2 * BYTES)

    primary.answer()
    expect(primary.report.pendingBytes).toBe(BYTES)
    expect(reports).toEqual([true])
  })

  test.each([
    ['x', ['note']],
    [NOTES.delivered, []],
  ])('include all notes but the watermark: %s', (key, expected) => {
    const primary = new Primary()
    primary.feeds.note(QUEUE, [key, '3 1'])

    expect(primary.sent()).toEqual(expected)
  })

  test('of settlements are collected until thousands wait, or until the next tick', () => {
    const primary = new Primary()
    for (let index = 1; index < 5_000; index += 1) primary.feeds.settled(QUEUE, index)
    expect(primary.sent()).toEqual(['settle'])

    primary.feeds.tick()
    primary.feeds.tick()
    expect(primary.sent()).toEqual(['settle'])
    expect(primary.marks).toEqual([])
  })

  test('put their queue behind once the lane exceeds its limit (QUEUEFEED-1, QUEUEFEED-5)', () => {
    const primary = new Primary()
    primary.publish(1)
    primary.mark()
    primary.answer()
    const { gaps } = primary.report

    Object.assign(primary.lane, { isCongested: true, waitingBytes: primary.feeds.waitingBytesMax })
    primary.feeds.note(QUEUE, ['x', 'text'])
    primary.lane.waitingBytes += 1
    primary.publish(2)
    primary.publish(3)
    expect(primary.sent()).toEqual(['note'])
    expect(primary.report).toMatchObject({ gaps: gaps + 1, behindCount: 1, pendingBytes: 2 * BYTES })

    Object.assign(primary.lane, { isCongested: false, waitingBytes: 0 })
    primary.feed.writable()
    expect(primary.sent()).toEqual(['open'])
    expect(primary.report.pendingBytes).toBeGreaterThan(2 * BYTES)
    expect(primary.feed.forget(QUEUE.uid)).toBe(2 * BYTES)
    expect(primary.report.pendingBytes).toBeLessThan(BYTES)
  })

  test('are not written to a closed lane, whose unanswered mark fails', () => {
    const primary = new Primary()
    primary.publish(1)
    const reports = primary.mark()
    primary.sent()

    primary.feed.closed()
    primary.feed.declared(recordWith({ uid: 99 }))
    primary.feeds.settled(QUEUE, 1)
    primary.feeds.tick()
    primary.feed.flush()

    expect(primary.sent()).toEqual([])
    expect(reports).toEqual([false])
    expect(primary.report).toMatchObject({ behindCount: 2, pendingBytes: 0 })
  })
})

describe('a catch-up', () => {
  test.each([
    ['classic', [2, 6, 'filled']],
    ['quorum', [2, 4, 6, 'filled']],
  ])('of a %s queue sends the missing messages that are durable, intact and still stored', (type, expected) => {
    const primary = new Primary()
    primary.record = recordWith({ settings: { type } }, QUEUE)
    primary.reopen(6)
    primary.answer()
    primary.have(1)
    expect(primary.opening.notes).toEqual([['x', 'text']])
    expect(primary.report.pendingBytes).toBe(5 * BYTES)

    primary.log.damage.add(3)
    Object.assign(primary, { transient: [4], stored: [1, 2, 3, 4, 6] })
    expect(primary.sent()).toEqual(expected)
    expect(primary.report).toMatchObject({ behindCount: 0, pendingBytes: (expected.length - 1) * BYTES })
  })

  test('uses only the first answer of its own session', () => {
    const primary = new Primary()
    const { session } = primary.opening
    primary.reopen(2)
    primary.feed.compared(QUEUE.uid, session, IndexRuns.of([1, 2]))
    primary.have(1)
    primary.have()

    expect(primary.sent()).toEqual([2, 'filled'])
  })

  test('replaces the settlements that precede it', () => {
    const primary = new Primary()
    primary.feeds.settled(QUEUE, 1)
    primary.reopen(0)
    primary.feeds.tick()

    expect(primary.sent()).toEqual([])
  })

  test.each([
    ['its read', (primary) => primary.log.fetch.mock.calls[0][1]()],
    ['a tick', (primary) => primary.feeds.tick()],
  ])('stops at a paged-out message, and continues after %s', (_, resume) => {
    const primary = new Primary()
    primary.reopen(3)
    primary.log.isInMemory = (position) => position === 1
    primary.have()
    expect(primary.sent()).toEqual([1])

    primary.answer()
    expect(primary.sent()).toEqual([])
    expect(primary.log.fetch).toHaveBeenCalledOnce()
    expect(primary.report.pendingBytes).toBe(2 * BYTES)

    primary.log.isInMemory = () => true
    resume(primary)
    expect(primary.sent()).toEqual([2, 3, 'filled'])
  })

  test.each([
    [0, ['filled'], []],
    [1, [], [1, 'filled']],
  ])("with %i missing messages sends none during the standby's alarm", (count, during, after) => {
    const primary = new Primary()
    primary.reopen(count)
    primary.answer({ acceptsMessages: false })
    primary.have()
    primary.feeds.tick()
    primary.feeds.tick()
    expect(primary.sent()).toEqual(during)
    expect(primary.marks).toMatchObject([{ round: 0, appliedIndex: 0 }])

    primary.answer()
    expect(primary.sent()).toEqual(after)
  })

  test('keeps to the configured rate (QUEUEFEED-4)', () => {
    const primary = new Primary(BYTES)
    primary.reopen(5)
    primary.have()
    primary.sent(1_000) // The five messages use up the rate for five seconds.
    primary.reopen(5)
    primary.reopen(5)

    expect(primary.time.pendingTimers).toBe(1)
    expect(primary.sent(3_500)).toEqual([])
    expect(primary.sent(1_000)).toEqual(['open'])
  })

  test('waits for an answer once its window is full (QUEUEFEED-4)', () => {
    const primary = new Primary()
    primary.log.located.contentEnd = 60_000
    primary.reopen(80) // 4.8 MB, for a window of 4 MiB.
    primary.have()
    expect(primary.sent()).not.toContain('filled')

    primary.answer()
    expect(primary.sent()).toContain('filled')
  })

  function sendingRequeues() {
    const primary = new Primary()
    const returns = [1, 2, 3].map((index) => [`${NOTES.returns}${index}`, '1'])
    primary.handle = {
      queue: { ...primary.queue, notes: { size: 3, entries: () => returns.values() } },
    }
    primary.turn.sliceMessages = 1
    primary.turn.scheduler.sliceUnits = 1
    primary.feed.fallBehind(QUEUE.uid)
    primary.feed.flush()
    return { primary, returns }
  }

  test('sends only notes before its opening, and repeats those that change (REQUEUES-1, REQUEUES-2)', () => {
    const { primary, returns } = sendingRequeues()
    const changed = [returns[0][0], '2']
    primary.publish(1)
    primary.feeds.note(QUEUE, changed)
    primary.feeds.note(QUEUE, ['id 0 ', '1 - new'])
    primary.feeds.note(QUEUE, ['id 1 ', ''])

    expect(primary.sent()).toEqual(['requeues', 'requeues', 'requeues', 'open'])
    expect(new Map(primary.requeues)).toEqual(new Map([...returns, changed, ['id 0 ', '+1 - new'], ['id 1 ', '']]))
  })

  test('starts again if its queue falls asleep between the requeue notes', () => {
    const { primary } = sendingRequeues()
    Object.assign(primary.handle, { queue: undefined, dormant: primary.queue })

    expect(primary.sent()).toEqual(['requeues', 'open'])
  })

  test.each([
    ['an event', (primary) => primary.feeds.onEvents([{ kind: 'queueDeleted', queue: QUEUE }])],
    ['a tick', (primary) => primary.feeds.tick()],
  ])('of a deleted queue ends at %s', (_, notice) => {
    const primary = new Primary()
    primary.reopen(1)
    primary.feeds.settled(QUEUE, 1)
    primary.record = undefined
    notice(primary)
    primary.feed.sessionWanted(QUEUE.uid)
    primary.feeds.reconcile()

    expect(primary.report.behindCount).toBe(0)
    expect(primary.sent()).toEqual([])
  })

  test.each([{ leader: B }, { standby: B }, { settings: { type: 'stream', stream: {} } }])(
    'does not begin once the queue has %j',
    (changes) => {
      const primary = new Primary()
      primary.feed.fallBehind(QUEUE.uid)
      primary.record = recordWith(changes, QUEUE)

      expect(primary.sent()).toEqual([])
      expect(primary.report.behindCount).toBe(0)
    },
  )
})

describe('the report of a mark', () => {
  test.each([
    ['a queue is behind', (primary) => primary.reopen(1)],
    ['the node is not announced', (primary) => Object.assign(primary.leadership, { isAnnounced: false })],
    ['one of two standby members is unreachable', (primary) => primary.standbys.push(B)],
    ['the standby member is removed', (primary) => primary.standbys.pop()],
    ['this node is a standby member', (primary) => primary.standbys.push(A)],
  ])('is not clean if %s (QUEUEMARK-1)', (_, change) => {
    const primary = new Primary()
    change(primary)
    primary.feeds.onEvents([])
    const reports = primary.mark()
    primary.answer()

    expect(reports).toEqual([false])
  })

  test('fails at once if the standby owes many answers', () => {
    const primary = new Primary()
    for (let round = 1; round < 50; round += 1) primary.mark(round)

    expect(primary.mark(50)).toEqual([false])
  })

  test('is omitted if a later mark has been asked for', () => {
    const primary = new Primary()
    const reports = primary.mark(1)
    primary.mark(2)
    primary.answer()

    expect(reports).toEqual([])
  })

  test.each([
    { isClosed: true, record: QUEUE },
    { isClosed: false, record: recordWith() },
  ])('does not wait for the commit part of a closed or uncovered queue (case %#)', (queue) => {
    const primary = new Primary()
    primary.parts = [{ isPending: true, queue }]
    const reports = primary.mark()
    primary.answer()

    expect(reports).toEqual([true])
  })
})

test('a mark that still waits for a commit part at the next round is written once, and cannot release', () => {
  const primary = new Primary()
  primary.parts = [{ isPending: true, queue: { isClosed: false, record: QUEUE } }]
  primary.mark(1)
  primary.parts[0].isPending = false
  primary.mark(2)
  primary.mark(3)
  primary.sent(100)

  expect(primary.marks).toMatchObject([{ round: 1, mayRelease: false }, { round: 2, mayRelease: true }, { round: 3 }])
})

test('stopped feeds write nothing, and no longer wait for a commit part', () => {
  const primary = new Primary()
  primary.parts = [{ isPending: true, queue: { isClosed: false, record: QUEUE } }]
  primary.mark()
  primary.feed.fallBehind(QUEUE.uid)
  primary.feeds.stop()

  expect(primary.sent()).toEqual([])
  expect(primary.time.pendingTimers).toBe(0)
  expect(primary.feeds.feedOf(C)).toBeUndefined()
})

describe('the metadata', () => {
  test.each([
    [{ leader: B }, 1, 0],
    [{ epoch: 2 }, 1, 0],
    [{ state: 'down' }, 1, 0],
    [{ settings: { type: 'quorum' } }, 1, 0],
    [{ standby: B }, 1, 5_000],
    [{ mirrors: [B] }, 0, 0],
  ])('of a queue that had %j puts %i queues behind (QUEUEMARK-3)', (before, behindCount, pendingBytes) => {
    const primary = new Primary()
    primary.feeds.onEvents([{ kind: 'queueChanged', before: recordWith(before, QUEUE), queue: QUEUE }])

    expect(primary.report).toMatchObject({ behindCount, pendingBytes })
  })

  test.each([
    [A, ['open']],
    [B, []],
  ])('of a new queue opens a session only on its leader: %s', (leader, expected) => {
    const primary = new Primary()
    primary.feeds.onEvents([{ kind: 'queueDeclared', queue: recordWith({ leader }, QUEUE) }])

    expect(primary.sent()).toEqual(expected)
  })

  test('of a snapshot has all queues compared again', () => {
    const primary = new Primary()
    primary.queue.size = 1
    primary.feeds.reconcile()

    expect(primary.sent()).toEqual(['open'])
    expect(primary.queue.writeWatermark).not.toHaveBeenCalled()
  })

  test.each([
    [{ size: 1, hasWatermark: false }, 1],
    [{ size: 1, hasWatermark: true }, 0],
    [{ size: 0, hasWatermark: false }, 0],
  ])('of a switchover has a queue with %j compared once, with its watermark (QUEUEFEED-6)', (state, written) => {
    const primary = new Primary()
    Object.assign(primary.queue, state)
    primary.sites.switchover = { begunAt: 11 }
    primary.feeds.onEvents([])
    expect(primary.sent()).toEqual(['open'])
    expect(primary.queue.writeWatermark).toHaveBeenCalledTimes(written)
    expect(primary.opening.notes).toContainEqual([NOTES.delivered, '3 1'])

    primary.feeds.onEvents([])
    primary.publish(1, false)
    primary.sites.switchover = undefined
    primary.feeds.onEvents([])
    primary.publish(2, false)
    expect(primary.sent()).toEqual([1])
  })
})

test.each([
  [0, 0, true],
  [0, 1, false],
  [1, 1, false],
])('two standby members that lack %i and %i queues cause one report (QUEUEMARK-1)', (first, second, isClean) => {
  const primary = new Primary()
  const lane = new RecordedLane()
  primary.lanes.set(B, lane)
  primary.standbys.push(B)
  primary.feeds.onEvents([])

  const reports = primary.mark()
  primary.answer({ lackingCount: first })
  primary.feeds.feedOf(B).answered({ id: readMark(lane.sent()[0].body, 0).id, lackingCount: second })

  expect(reports).toEqual([isClean])
})

test('a node that becomes a standby member stops its feeds', () => {
  const primary = new Primary()
  primary.feed.fallBehind(QUEUE.uid)
  primary.standbys.push(A)
  primary.feeds.onEvents([])

  expect(primary.sent()).toEqual([])
  expect(primary.feeds.feedOf(C)).toBeUndefined()
})

test.each([
  ['a covered queue', {}, 1],
  ['an uncovered queue', { standby: undefined }, 0],
  ['a stream', { settings: { stream: {} } }, 0],
])('ceasing to lead is a gap only for a covered queue: %s (QUEUEMARK-3)', (_, changes, count) => {
  const primary = new Primary()
  const before = recordWith(changes, QUEUE)
  if (count > 0) primary.reopen(1)
  const { gaps } = primary.report
  primary.feeds.onEvents([{ kind: 'queueChanged', before, queue: recordWith({ leader: B }, before) }])

  expect(primary.report).toMatchObject({ gaps: gaps + count, behindCount: 0 })
})

test('a repeated answer does not complete a later mark', () => {
  const primary = new Primary()
  primary.mark(1)
  const reports = primary.mark(2)
  primary.sent()
  for (let i = 0; i < 2; i += 1) primary.feed.answered({ id: primary.marks[0].id, lackingCount: 0 })

  expect(reports).toEqual([])
})

test('SLICED-7: a session that begins between two slices makes the standby wait for that command', () => {
  const primary = new Primary()
  primary.metadata.unfinished = { index: 11 }
  primary.reopen(1)
  expect(primary.awaitedIndex).toBe(11)
})
