/** How a `MemberFeed` bounds its work and its memory when it has many queues. */

import { ManualTime } from '@warren/fakes'
import { copyUnits, WORK } from '@warren/kernel'
import { IndexRuns } from '@warren/queue'
import { describe, expect, test, vi } from 'vitest'
import { C, recordWith } from '../../../test-support/queue-fakes.ts'
import { RecordedLane } from '../../../test-support/wire-records.ts'
import { StandbySyncRate } from '../../standby/sync-rate.ts'
import { Turn } from '../../turn.ts'
import { KIND_MIRROR_OPEN } from '../records/wire/mirror-codec.ts'
import { readMark } from '../records/wire/standby-codec.ts'
import { CatchUp, copiedNote } from './catch-up.ts'
import { MemberFeed } from './member-feed.ts'

const QUEUE = recordWith({ uid: 0 })
const ROUND = { round: 1, mayRelease: false, releasedRound: 0 }
const SOURCE = Buffer.alloc(60_000)

/** The feed has the queues with a uid from `first` to below `count`. */
function open(count = 1, first = 0) {
  const time = new ManualTime({ soonIsTimer: true })
  const turn = new Turn(time)
  const lane = new RecordedLane()
  const messageLog = {
    liveBytes: 2 ** 30,
    damage: new Set(),
    isInMemory: () => true,
    recordBytesOf: () => 8,
    locate() {},
    located: { buffer: SOURCE, recordStart: 0, contentEnd: 8 },
  }
  const host = {
    turn,
    scheduler: turn.scheduler,
    clock: time,
    timers: time,
    messageLog,
    syncRate: new StandbySyncRate(time),
    waitingBytesMax: 100,
    countGap: vi.fn(),
    appliedIndex: () => 1,
    begunIndex: () => 1,
    requeueNotesMax: () => 100,
  }
  const feed = new MemberFeed(host, C, {
    candidates: () => Array(count).keys(),
    has: (uid) => uid >= first,
    find: (uid) => ({ record: { uid, epoch: 1 } }),
  })
  feed.opened(lane)

  function exchangeMark(answer = {}) {
    const done = vi.fn()
    feed.mark(ROUND, done)
    const { id } = readMark(lane.sent().at(-1).body, 0)
    feed.answered({ id, lackingCount: 0, acceptsMessages: true, ...answer })
    return done.mock.calls.flat()
  }
  return { feed, host, lane, time, turn, exchangeMark }
}

describe('until all queues are listed (QUEUEFEED-7)', () => {
  function listing() {
    const opened = open(9, 5)
    opened.turn.sliceMessages = 1
    opened.feed.fallBehindWithAll()
    return opened
  }

  test('a gap is counted, and no mark is complete', () => {
    const { host, exchangeMark } = listing()

    expect(host.countGap).toHaveBeenCalled()
    expect(exchangeMark()).toEqual([false])
  })

  test('no message is sent, and no session opens', () => {
    const { feed, lane } = listing()
    feed.message(recordWith({ uid: 8 }), 1, SOURCE, 0, 8)
    feed.flush()

    expect(lane.sent()).toEqual([])
  })

  test('stopping ends the listing', () => {
    const { feed, time } = listing()
    feed.stop()
    time.advance(0)

    expect(feed.behindCount).toBe(0)
  })
})

test('thousands of queues are not all compared at once', () => {
  const { feed, lane, time } = open(2_500)
  feed.fallBehindWithAll()
  time.advance(0)

  const openings = lane.sent().filter(({ kind }) => kind === KIND_MIRROR_OPEN)
  expect(openings.length).toBeGreaterThan(0)
  expect(openings.length).toBeLessThan(2_500)
  expect(feed.behindCount).toBe(2_500)
})

test('a queue that falls behind again keeps its estimate', () => {
  const { feed } = open()
  feed.fallBehind(0, 300)
  feed.fallBehind(0, 400)

  expect(feed.pendingBytes).toBe(700)
})

test('the answers and marks of a closed lane do not affect the next', () => {
  const { feed, lane, exchangeMark } = open(0)
  exchangeMark({ lackingCount: 3 })
  feed.mark(ROUND, () => {})
  feed.closed()
  feed.opened(lane)

  expect(feed.behindCount).toBe(0)
  expect(exchangeMark()).toEqual([true])
})

test('a large message stays exempt from the limit while it waits for the lane (QUEUEFEED-5)', () => {
  const { feed, lane, exchangeMark } = open()
  feed.message(QUEUE, 1, SOURCE, 0, 5_000)
  lane.waitingBytes = 5_000
  exchangeMark()
  feed.message(QUEUE, 2, SOURCE, 0, 8)

  expect(feed.behindCount).toBe(0)
})

test('a new message is charged as a record and its copy', () => {
  const { feed, turn } = open()
  feed.message(QUEUE, 1, SOURCE, 20_000, 60_000)

  expect(turn.scheduler.units).toBe(WORK.record + copyUnits(40_000))
})

describe('the work of a catch-up', () => {
  /** The queue has 100 messages, each in a run of its own, and 100 ordinary notes. */
  function catchingUp(returnsCount = 0) {
    const { host, lane } = open()
    const notes = (length) => Array.from({ length }, (_, i) => [`note ${i}`, 'text'])
    const queue = {
      storedRuns: () => IndexRuns.of(Array.from({ length: 100 }, (_, i) => 2 * i + 1)),
      lastIndex: 200,
      positionOf: (index) => index,
      transientPositionOf() {},
      pump: { scheduleFlush: vi.fn() },
      notes: { size: returnsCount, entries: () => notes(returnsCount).values(), all: () => notes(100) },
    }
    return { catchUp: new CatchUp({ record: QUEUE, handle: { queue } }, 1, 0, host), host, lane, queue }
  }

  test.each([
    [100, 1, 100],
    [200, 3, 200],
  ])('with %i requeue notes is counted for its opening', (returnsCount, recordCount, noteCount) => {
    const { catchUp, host, lane } = catchingUp(returnsCount)
    let bytes = 0
    while (catchUp.phase === 'opening') bytes += catchUp.open(lane)
    lane.scheduleFlush()
    const sent = lane.sent()

    expect(sent).toHaveLength(recordCount)
    expect(bytes / Buffer.concat(sent.map(({ body }) => body)).length).toBeCloseTo(1, 1)
    expect(host.scheduler.units).toBeGreaterThan(noteCount * WORK.note)
  })

  test('is counted for each missing message', () => {
    const { catchUp, host, lane } = catchingUp()
    catchUp.open(lane)
    catchUp.compared(IndexRuns.of([]))
    const { units } = host.scheduler
    catchUp.fill(lane, () => {})

    expect(host.scheduler.units - units).toBeGreaterThanOrEqual(100 * WORK.replication)
  })

  test('includes flushing an open queue during a switchover, for its watermark (QUEUEFEED-6)', () => {
    const { catchUp, host, lane, queue } = catchingUp()
    host.copiesAll = true
    catchUp.open(lane)

    expect(queue.pump.scheduleFlush).toHaveBeenCalled()
  })
})

test('the notes of producers are not copied', () => {
  expect(copiedNote(['producer 1 c', '1 0'], true)).toBeUndefined()
})
