/** `DeliveryNotes` with a real machine, and with a log and mirrors that answer when the test says so. */

import { ManualTime } from '@warren/fakes'
import type { Position } from '@warren/kernel'
import { MESSAGE_LOGGED, type Selector } from '@warren/queue'
import { describe, expect, test } from 'vitest'
import { TestSink } from '../../../../test-support/queue-cluster.ts'
import { B, plainMachine, type RecordChanges, recordWith } from '../../../../test-support/queue-fakes.ts'
import type { ConfirmParts } from '../../../confirm-parts.ts'
import type { LocalRequest } from '../../../queue-operations.ts'
import { DeliveryNotes, type NotedDependencies, ofThisOrder } from './delivery-notes.ts'
import type { PumpedQueue } from './pumped-queue.ts'

const MIRRORED = { mirrors: [B] }
const GROUPED = { settings: { groupKey: 'group' } }

class WatermarkedQueue {
  readonly time = new ManualTime()
  readonly sink = new TestSink(0)
  readonly delivered: number[] = []
  readonly machine = plainMachine((index) => {
    this.sink.credit -= 1
    this.delivered.push(index)
  })
  /** The texts of the watermark as they were written, and `settlements` where those were written. */
  readonly written: string[] = []
  readonly contents = { waitingCount: 0 }
  readonly log = {
    appendedSequence: 0,
    durableSequence: 0,
    isDiskFull: false,
    isLagMarked: true,
    lag: { mark: (): boolean => this.log.isLagMarked },
  }
  /** The pending answers: the log has synced, the mirrors have the watermark, the mirrors have synced. */
  readonly awaited = { log: [] as (() => void)[], known: [] as (() => void)[], safe: [] as (() => void)[] }
  readonly queue
  readonly notes: DeliveryNotes
  isFlushScheduled = false

  constructor(changes: RecordChanges = {}) {
    const record = recordWith(changes)
    const awaiting = (answers: (() => void)[]) => (_index: number, tracker: ConfirmParts, part: number) => {
      answers.push(() => tracker.partDone(part))
    }
    const mirrors = { known: { await: awaiting(this.awaited.known) }, await: awaiting(this.awaited.safe) }
    this.queue = {
      record,
      epoch: 1,
      isDurable: record.durable,
      machine: this.machine,
      mirrors: record.mirrors.length === 0 ? undefined : mirrors,
      note: (_key: string, text: string) => {
        this.written.push(text)
        this.log.appendedSequence += 1
      },
    }
    const pump = {
      contents: this.contents,
      scheduleFlush: () => {
        this.isFlushScheduled = true
      },
      writeSettlements: () => this.written.push('settlements'),
    }
    this.notes = new DeliveryNotes(this.queue as unknown as PumpedQueue, pump, {
      messageLog: this.log,
      turn: { logDirty() {}, scheduler: { beginStep() {} } },
      clock: this.time,
      timers: this.time,
      awaitDurable: awaiting(this.awaited.log),
    } as unknown as NotedDependencies)
    this.notes.update()
  }

  get watermark(): string | undefined {
    return this.written.at(-1)
  }

  /** A message's position is its index. */
  enqueue(count: number, flags = MESSAGE_LOGGED): this {
    for (let i = 0; i < count; i += 1) this.machine.enqueue(Number(this.machine.nextIndex) as Position, 1, flags)
    return this
  }

  pump(): this {
    do {
      this.isFlushScheduled = false
      this.machine.pump(Number.POSITIVE_INFINITY, this.time.nowMs())
    } while (this.notes.pumped(this.time.nowMs()))
    return this
  }

  subscribe(credit: number, selector?: Selector): this {
    this.machine.addConsumer({ sink: this.sink, noAck: false, priority: 0, selector } as unknown as LocalRequest)
    return this.give(credit)
  }

  give(credit: number): this {
    this.sink.credit += credit
    for (const consumer of this.machine.consumers()) this.machine.creditAvailable(consumer)
    return this.pump()
  }

  /** Pumps only if the pump's flush was scheduled, as a turn does. */
  turn(): this {
    return this.isFlushScheduled ? this.pump() : this
  }

  answer(from: keyof WatermarkedQueue['awaited']): this {
    if (from === 'log') this.log.durableSequence = this.log.appendedSequence
    for (const answer of this.awaited[from].splice(0)) answer()
    return this.turn()
  }

  pass(ms: number): this {
    this.time.advance(ms)
    return this.turn()
  }

  /** Delivers 100 more messages, and returns the number by which the watermark then runs ahead. */
  burst(): number {
    this.give(100).answer('log')
    return Number(this.watermark?.split(':')[1]) - this.delivered.length
  }
}

/** A queue in which `count` messages have waited without a consumer. */
function backlog(count: number, changes?: RecordChanges): WatermarkedQueue {
  return new WatermarkedQueue(changes).enqueue(count).pump().answer('log')
}

/** 700 messages were delivered without a pause, and the watermark is at 732. */
function busy(): WatermarkedQueue {
  const queue = backlog(1000).subscribe(0)
  for (let i = 0; i < 7; i += 1) queue.burst()
  return queue
}

describe('a first delivery (DELIVERY-1)', () => {
  test('waits until the log has synced a watermark that covers it', () => {
    const queue = backlog(5).subscribe(2).pump().pass(30)
    expect([queue.written, queue.delivered]).toEqual([['1 ', '1 0:2'], []])
    expect(queue.answer('log').delivered).toEqual([1, 2])
    expect(queue.give(1).delivered).toEqual([1, 2])
    expect(queue.answer('log').delivered).toEqual([1, 2, 3])
  })

  test.each([
    ['log', 'known'],
    ['known', 'log'],
  ] as const)('from a mirrored queue waits for both answers: %s, then %s', (first, second) => {
    const queue = backlog(5, MIRRORED).subscribe(2)
    expect(queue.answer(first).delivered).toEqual([])
    expect(queue.answer(second).delivered).toEqual([1, 2])
  })

  test('is not allowed by the answer for an earlier watermark', () => {
    const queue = backlog(9).subscribe(2)
    const [earlier] = queue.awaited.log
    queue.answer('log').give(2)
    earlier?.()
    expect(queue.pump().delivered).toEqual([1, 2])
  })

  test('of the whole backlog needs no watermark, and nor do the messages that follow (DELIVERY-2)', () => {
    const queue = backlog(3).subscribe(3)
    expect([queue.watermark, queue.notes.isDue, queue.delivered]).toEqual(['', false, []])
    queue.answer('log').enqueue(1).give(1).pass(50)
    expect([queue.written, queue.delivered]).toEqual([
      ['1 ', ''],
      [1, 2, 3, 4],
    ])
  })

  test('from a transient mirrored queue waits for nothing', () => {
    const queue = new WatermarkedQueue({ ...MIRRORED, durable: false }).enqueue(3, 0).pump().subscribe(2)
    expect([queue.written, queue.delivered]).toEqual([[], [1, 2]])
  })

  test('uses no index of a queue without mirrors', () => {
    expect(backlog(5).subscribe(2).answer('log').machine.lastIndex).toBe(5)
  })
})

describe('the watermark of an idle queue', () => {
  test('is written once for undelivered messages, and deleted when the last one is gone (DELIVERY-2)', () => {
    const queue = new WatermarkedQueue()
    const isDue = [queue.notes.isDue, queue.enqueue(2).notes.isDue, queue.pump().pump().notes.isDue]
    queue.machine.purge()
    isDue.push(queue.notes.isDue, queue.pump().notes.isDue)
    expect(isDue).toEqual([false, true, false, true, false])
    expect(queue.written).toEqual(['1 ', ''])
  })

  test('is not due for deletion while an extension is pending', () => {
    const queue = backlog(5).subscribe(2)
    queue.machine.purge()
    expect(queue.notes.isDue).toBe(false)
    expect(queue.answer('log').watermark).toBe('')
  })

  test('is written after a pause if the consumers have no credit, and then needs no timer (DELIVERY-3)', () => {
    const queue = new WatermarkedQueue().subscribe(1).enqueue(3).pump().pump()
    expect([queue.written, queue.time.pendingTimers]).toEqual([[], 1])
    queue.pass(10).pump()
    expect([queue.written, queue.time.pendingTimers]).toEqual([['1 0:1'], 0])
  })

  test('is not written if the messages were delivered before the pause ended', () => {
    const queue = new WatermarkedQueue().subscribe(0).enqueue(3).pump().give(3).pass(10)
    expect([queue.written, queue.time.pendingTimers]).toEqual([[], 0])
  })

  test('stays below a message that a selector has skipped, after the settlements are written (DELIVERY-3)', () => {
    const even = { cost: 0, matches: (position: number) => position % 2 === 0 }
    const queue = backlog(5).subscribe(1, even).answer('log').pass(20)
    expect([queue.delivered, queue.written]).toEqual([[2], ['1 ', '1 0:2', 'settlements', '1 ']])
  })

  test('names the delivery order once that has changed', () => {
    const former = { names: [], declarations: [], original: [], reorderedAt: 7 }
    const { watermark, queue } = backlog(1, { former })
    expect(watermark).toBe('1  @7')
    const texts = [watermark, '1 0:3', '1 0:3 @6', undefined].map((text) => ofThisOrder(text, queue.record))
    expect(texts).toEqual(['1  @7', undefined, undefined, undefined])
  })
})

describe('the watermark runs ahead (DELIVERY-4)', () => {
  test('by twice as much with each extension, up to an eighth of the deliveries', () => {
    const queue = backlog(2000).subscribe(0)
    expect(Array.from({ length: 9 }, () => queue.burst())).toEqual([0, 1, 2, 4, 8, 16, 32, 64, 108])
  })

  test.each([
    [9, 64],
    [10, 32],
    [40, 32],
    [41, 16],
  ])('after 32 and an interval of %i ms by %i', (intervalMs, ahead) => {
    const queue = busy()
    queue.time.skip(intervalMs)
    expect(queue.burst()).toBe(ahead)
  })

  test.each([
    [10, '1 0:732'],
    [11, '1 0:700'],
  ])('after %i ms without a delivery to %s', (pauseMs, watermark) => {
    const queue = busy()
    queue.notes.resetToExact()
    queue.time.skip(pauseMs)
    expect(queue.pump().watermark).toBe(watermark)
  })

  test('again when less than half of its lead is left, before a consumer has to wait', () => {
    const queue = busy()
    expect(queue.give(16).watermark).toBe('1 0:732')
    expect(queue.give(1).watermark).toBe('1 0:781')
    expect(queue.give(15).delivered).toHaveLength(732)
  })

  test('only until deliveries pause, and then covers no further delivery', () => {
    const queue = busy()
    queue.written.length = 0
    expect(queue.pass(10).give(1).pass(10).written).toEqual([])
    expect(queue.pass(10).written).toEqual(['1 0:701'])
    expect(queue.give(1).delivered).toHaveLength(701)
  })

  /** A consumer with a prefetch of 1 takes `workMs` for each of 400 messages. Returns the extensions that it waited for. */
  function waitsOfConsumer(queue: WatermarkedQueue, extensionMs: number, workMs: number): number {
    let waits = 0
    for (let count = 1; count <= 400; count += 1) {
      queue.pass(workMs).give(1)
      if (queue.delivered.length < count) waits += 1
      if (queue.notes.isExtending) queue.pass(extensionMs).answer('log')
    }
    expect(queue.delivered).toHaveLength(400)
    return waits
  }

  test.each([
    ['extensions take longer than the shortest pause', 12, 1],
    ['its commits do', 6, 25],
  ])('of a consumer that seldom has to wait, although %s', (_, extensionMs, workMs) => {
    expect(waitsOfConsumer(backlog(1000).subscribe(0), extensionMs, workMs)).toBeLessThan(40)
  })

  test.each([
    [1, 10],
    [6, 48],
    [3_000, 100],
  ])('after an extension of %i ms, until a pause of %i ms', (extensionMs, pauseMs) => {
    const watermarkAfter = (ms: number) => {
      const queue = busy().give(100).pass(extensionMs).answer('log')
      queue.notes.resetToExact()
      queue.time.skip(ms)
      return queue.pump().watermark
    }
    expect(watermarkAfter(pauseMs), 'still ahead').not.toBe('1 0:800')
    expect(watermarkAfter(pauseMs + 1), 'exact').toBe('1 0:800')
  })

  test('for a client that has left only until the next pause, on a full disk too', () => {
    const queue = backlog(9).subscribe(0)
    queue.log.isDiskFull = true
    queue.notes.whenAllowed(() => {})
    queue.turn()
    expect(queue.watermark).toBe('1 0:1')
    expect(queue.pass(10).watermark).toBe('1 ')
  })

  test.each([
    [100, []],
    [101, ['1 0:40']],
  ])('of a consumer that lags, if far more messages wait than it takes (%i published)', (count, written) => {
    const queue = new WatermarkedQueue().subscribe(10).enqueue(count).pump()
    queue.contents.waitingCount = 1
    expect(queue.give(10).pass(10).written).toEqual(written)
  })

  test('of a consumer that lags, and then limits its deliveries', () => {
    const queue = new WatermarkedQueue().subscribe(10).enqueue(200).pump().give(10).pass(10).give(30)
    expect([queue.delivered.length, queue.written]).toEqual([40, ['1 0:40', '1 0:55']])
  })
})

describe('a basic.get', () => {
  test('extends the watermark by one message for each request that waits', () => {
    const queue = backlog(9)
    const got: number[] = []
    const get = (): void => {
      if (queue.machine.get(0)) got.push(queue.machine.gotIndex)
      else queue.notes.whenAllowed(get)
    }
    for (let i = 0; i < 3; i += 1) get()
    expect([queue.pump().written, got]).toEqual([['1 ', '1 0:1'], []])
    queue.answer('log').answer('log').answer('log')
    expect([queue.watermark, got, queue.notes.isExtending]).toEqual(['1 0:3', [1, 2, 3], false])
    get()
    expect(queue.watermark).toBe('1 0:4')
  })

  test('that waits for paged-out content stays covered until it is answered', () => {
    const queue = backlog(9)
    queue.contents.waitingCount = 1
    queue.notes.whenAllowed(() => {})
    expect(queue.answer('log').pass(50).written).toEqual(['1 ', '1 0:2'])
    queue.contents.waitingCount = 0
    expect(queue.pass(10).watermark).toBe('1 ')
  })

  test('that waits for paged-out content delays the first watermark only until it is answered', () => {
    const queue = new WatermarkedQueue().enqueue(3)
    queue.contents.waitingCount = 1
    expect(queue.pump().written).toEqual([])
    queue.contents.waitingCount = 0
    expect(queue.pass(10).written).toEqual(['1 '])
  })
})

test('a caller that waits for an extension is called after its deliveries, each time', () => {
  const queue = backlog(9).subscribe(0)
  const counts: number[] = []
  for (let i = 0; i < 2; i += 1) {
    queue.give(2).notes.whenExtended(() => counts.push(queue.delivered.length))
    queue.pump().answer('log')
  }
  expect(counts).toEqual([2, 4])
})

describe('a queue that opens', () => {
  function inherited(count: number, watermark: string | undefined, changes?: RecordChanges): WatermarkedQueue {
    const queue = new WatermarkedQueue(changes).enqueue(count)
    queue.machine.reach.read(watermark ?? '')
    queue.notes.begin(watermark)
    queue.notes.writeForNewEpoch()
    return queue
  }

  test('with a watermark keeps it, and delivers only the covered messages at once', () => {
    const queue = inherited(5, '0:2').subscribe(3)
    expect([queue.written, queue.delivered]).toEqual([
      ['1 0:2', '1 0:3'],
      [1, 2],
    ])
  })

  test.each([
    ['without a watermark', 1, undefined],
    ['without messages', 0, '0:0'],
  ])('%s delivers at once', (_name, count, watermark) => {
    const queue = inherited(count, watermark).enqueue(1 - count)
    expect([queue.subscribe(1).written, queue.delivered]).toEqual([[''], [1]])
  })

  test('with mirrors withholds even the covered messages until the mirrors have its watermark', () => {
    const queue = inherited(5, '0:2', MIRRORED)
    queue.notes.holdUntilMirrorsHaveWatermark()
    queue.pump().subscribe(0).pass(20)
    expect([queue.written, queue.notes.isExtending]).toEqual([['1 0:2'], false])
    expect(queue.give(1).delivered).toEqual([])
    expect(queue.answer('log').answer('known').delivered).toEqual([1])
    expect(queue.pass(20).give(2).delivered).toEqual([1, 2])
  })

  test('with mirrors and without messages delivers the next message at once', () => {
    const queue = inherited(0, undefined, MIRRORED)
    queue.notes.holdUntilMirrorsHaveWatermark()
    expect(queue.enqueue(1).subscribe(1).delivered).toEqual([1])
  })

  test('with mirrors and is purged needs a watermark for its next backlog', () => {
    const queue = inherited(2, '', MIRRORED)
    queue.notes.holdUntilMirrorsHaveWatermark()
    queue.machine.purge()
    expect(queue.pump().enqueue(5).pump().subscribe(1).delivered).toEqual([])
  })
})

describe('a full disk (DELIVERY-5)', () => {
  test('does not delay deliveries once the lag marker is set', () => {
    const queue = backlog(5)
    queue.log.isDiskFull = true
    expect(queue.subscribe(2).delivered).toEqual([1, 2])
  })

  test('delays deliveries until the lag marker is set', () => {
    const queue = backlog(5)
    Object.assign(queue.log, { isDiskFull: true, isLagMarked: false })
    expect(queue.subscribe(2).pass(30).delivered).toEqual([])
    queue.log.isLagMarked = true
    expect(queue.pass(10).delivered).toEqual([1, 2])
  })

  test('does not end the wait for the mirrors', () => {
    const queue = backlog(5, MIRRORED)
    queue.log.isDiskFull = true
    expect(queue.subscribe(2).pass(30).delivered).toEqual([])
    expect(queue.answer('known').delivered).toEqual([1, 2])
  })

  test('does not stop a queue with message groups', () => {
    const queue = backlog(5, { ...MIRRORED, ...GROUPED }).subscribe(2)
    queue.log.isDiskFull = true
    expect(queue.answer('known').pass(10).delivered).toEqual([1, 2])
  })
})

describe('a message that arrives at a waiting consumer', () => {
  test.each([
    ['a plain queue', {}, [1]],
    ['a mirrored queue', MIRRORED, [1]],
    ['a queue with groups', GROUPED, [1]],
    ['a mirrored queue with groups', { ...MIRRORED, ...GROUPED }, []],
  ])('of %s waits for the mirrors only if it has both (DELIVERY-6)', (_name, changes, atOnce) => {
    const queue = new WatermarkedQueue(changes).subscribe(5).enqueue(1).pump()
    expect(queue.delivered).toEqual(atOnce)
    expect(queue.answer('log').answer('known').delivered).toEqual([1])
  })

  test('of a transient queue with groups does not wait for the log (DELIVERY-6)', () => {
    const queue = new WatermarkedQueue({ ...MIRRORED, ...GROUPED, durable: false })
    expect(queue.subscribe(5).enqueue(1, 0).pump().answer('known').delivered).toEqual([1])
  })

  test('of a queue with groups still waits for the mirrors when its log is synced (DELIVERY-6)', () => {
    const queue = new WatermarkedQueue({ ...MIRRORED, ...GROUPED }).enqueue(1)
    queue.notes.safeUpTo(1)
    expect(queue.subscribe(1).delivered).toEqual([])
  })

  test('during a restore waits only if the queue has mirrors (DELIVERY-7)', () => {
    const queue = new WatermarkedQueue().subscribe(5)
    queue.notes.withholdUntilMirrored()
    expect(queue.enqueue(1).pump().delivered).toEqual([1])
  })

  test('of a mirrored queue waits until the last restored batch is safe (DELIVERY-7)', () => {
    const queue = new WatermarkedQueue(MIRRORED).subscribe(5).enqueue(1)
    const [first, second] = [queue.notes.withholdUntilMirrored(), queue.notes.withholdUntilMirrored()]
    queue.enqueue(1).pump()
    first.release()
    expect(queue.turn().delivered).toEqual([1])
    second.release()
    expect(queue.turn().delivered).toEqual([1, 2])
  })
})

describe('the messages of a commit (DELIVERY-8)', () => {
  test('wait until all commits are released, while earlier messages are delivered', () => {
    const queue = new WatermarkedQueue().subscribe(5).enqueue(1)
    const [first, second] = [queue.notes.withholdFrom(2), queue.notes.withholdFrom(3)]
    queue.enqueue(2).pump()
    first.release()
    expect(queue.turn().delivered).toEqual([1])
    second.release()
    expect(queue.turn().delivered).toEqual([1, 2, 3])
  })

  test('are delivered as far as they are known to be safe', () => {
    const queue = new WatermarkedQueue().subscribe(5)
    queue.notes.withholdFrom(1)
    queue.enqueue(3)
    queue.notes.safeUpTo(2)
    queue.notes.safeUpTo(1)
    expect(queue.pump().delivered).toEqual([1, 2])
  })

  test('wait until the mirrors have synced them, not only received them', () => {
    const queue = new WatermarkedQueue(MIRRORED).subscribe(5)
    queue.notes.withholdFrom(1)
    expect(queue.enqueue(1).pump().answer('log').answer('known').delivered).toEqual([])
    expect(queue.answer('safe').delivered).toEqual([1])
  })

  test('are not allowed by a watermark that was written before their commit was withheld', () => {
    const queue = backlog(3).subscribe(5)
    queue.notes.withholdFrom(3)
    expect(queue.answer('log').delivered).toEqual([1, 2])
    expect(queue.answer('log').delivered).toEqual([1, 2, 3])
  })

  test('wait on a full disk, while earlier messages are delivered', () => {
    const queue = backlog(3)
    queue.log.isDiskFull = true
    queue.notes.withholdFrom(3)
    expect(queue.subscribe(5).pass(10).delivered).toEqual([1, 2])
  })
})

describe('a reset', () => {
  test('abandons the pending extension, and withdraws its watermark', () => {
    const queue = backlog(5).subscribe(2)
    queue.notes.resetToExact()
    expect([queue.written, queue.notes.isExtending]).toEqual([['1 ', '1 0:2', '1 '], false])
    expect(queue.answer('log').delivered).toEqual([])
  })

  test('writes no watermark for an empty queue', () => {
    const queue = new WatermarkedQueue()
    queue.notes.resetToExact()
    expect(queue.written).toEqual([])
  })
})

describe('a change of the delivery order', () => {
  test('writes the watermark again, although its indexes are the same', () => {
    const queue = backlog(5)
    queue.notes.reordered()
    expect(queue.written).toEqual(['1 ', '1 '])
  })

  test('writes nothing while there is no watermark', () => {
    const queue = new WatermarkedQueue().enqueue(1)
    queue.notes.reordered()
    expect(queue.written).toEqual([])
  })

  test('deletes a watermark that no message needs', () => {
    const queue = backlog(5)
    queue.machine.purge()
    queue.notes.reordered()
    expect(queue.written).toEqual(['1 ', ''])
  })

  test('abandons the pending extension, and lets its callers try again', () => {
    const queue = new WatermarkedQueue({ ...MIRRORED, ...GROUPED }).enqueue(5)
    let calls = 0
    queue.notes.whenAllowed(() => (calls += 1))
    queue.notes.reordered()
    expect([queue.notes.isExtending, queue.watermark, calls]).toEqual([false, '1 ', 0])
    queue.pump()
    expect(calls).toBe(1)
  })
})

test('a closed queue calls its waiters, and then neither writes nor pumps', () => {
  const queue = backlog(5, MIRRORED).subscribe(2)
  const holds = [queue.notes.withholdFrom(6), queue.notes.withholdUntilMirrored()]
  let calls = 0
  queue.notes.whenExtended(() => (calls += 1))
  queue.notes.close()
  expect([calls, queue.notes.isExtending]).toEqual([1, false])
  for (const hold of holds) hold.release()
  queue.notes.resetToExact()
  queue.time.advance(50)
  expect([queue.written, queue.isFlushScheduled, queue.time.pendingTimers]).toEqual([['1 ', '1 0:2'], false, 0])
})
