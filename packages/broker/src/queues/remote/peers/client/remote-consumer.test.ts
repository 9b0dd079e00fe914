import { ManualTime } from '@warren/fakes'
import { type LogIndex, NO_TTL, ok, type QueueUid } from '@warren/kernel'
import { BodyCopies } from '@warren/resources'
import { describe, expect, test, vi } from 'vitest'
import { countingPool, placed, record, u8, u32, u64 } from '../../../../../test-support/wire-records.ts'
import type { ConsumeOptions } from '../../../../queue-operations.ts'
import { OutgoingSettles } from '../../../records/wire/outgoing-settles.ts'
import {
  DELIVER_FROM_REPLICA,
  DELIVER_HAS_FAILURES,
  DELIVER_HAS_TTL,
  DELIVER_REDELIVERED,
  KIND_DELIVER,
} from '../../../records/wire/peer-codec.ts'
import { RemoteConsumer, WINDOW_BYTES, WINDOW_MESSAGES } from './remote-consumer.ts'

interface Delivery {
  readonly content?: string | Buffer
  /** The leader sends only the size, because this node's replica should have the message. */
  readonly isInReplica?: boolean
  readonly isRedelivered?: boolean
  readonly ttlMs?: number
  readonly failures?: number
}

/** A consumer that the leader has accepted, unless `isAnswered` is false. Its sink has `credit` deliveries. */
function open(
  credit: number,
  options: Partial<ConsumeOptions> = {},
  { isAnswered = true, copies = new BodyCopies(), uid = 1 } = {},
) {
  const events: string[] = []
  const time = new ManualTime()
  const buffers = countingPool()
  /** The messages of the replica. A paged-out message has a function that ends its read. */
  const replica = { stored: new Map<number, string>(), pagedOut: new Map<number, (() => void) | undefined>() }
  /** The leader's answers, in the order of the requests. */
  const answers: (() => void)[] = []
  const ask = (event: string, done: () => void): void => {
    events.push(event)
    answers.push(done)
  }
  const sink = {
    credit,
    heldBytes: 0,
    sources: [] as Buffer[],
    onDeliver: () => {},
    bodies: {
      holdBody(body: Buffer) {
        sink.heldBytes += body.length
      },
      releaseBody(body: Buffer) {
        sink.heldBytes -= body.length
      },
    },
    hasCredit: () => sink.credit > 0,
    deliver(_index, redelivered, source, start, end, _isAsStored, ttlLeftMs, _front, failures) {
      const text = end - start > 20 ? 'large' : source.toString('latin1', start, end)
      const ttl = ttlLeftMs === NO_TTL ? '' : ` ttl ${ttlLeftMs}`
      events.push(`${text}${redelivered ? '*' : ''}${ttl}${failures === undefined ? '' : ` failures ${failures}`}`)
      sink.sources.push(source)
      sink.credit -= 1
      sink.onDeliver()
    },
    cancelled: (reason: string) => events.push(`cancelled ${reason}`),
  }
  const client = {
    clock: time,
    copies,
    replicas: {
      messageLog: { buffers },
      fetchIfPagedOut: (_uid, index, arrived) => replica.pagedOut.has(index) && !!replica.pagedOut.set(index, arrived),
      locate(_uid, index) {
        const text = replica.stored.get(index)
        if (text === undefined) return undefined
        return { buffer: Buffer.from(`--${text}--`), contentStart: 2, contentEnd: 2 + text.length }
      },
    },
    settle: (_settles, index, outcome) => events.push(`${outcome} ${index}`),
    wakeLater: vi.fn(),
    sendCredit: (_id, messages, bytes) => events.push(`credit ${messages} ${bytes}`),
    withdrawCredit: (_consumer, messages, done) => ask(`withdraw ${messages}`, done),
    drain: (_consumer, done) => ask('drain', done),
    writeSettles: () => events.push('write settlements'),
    handOver: () => events.push('hand over'),
    cancelConsumer: (_consumer, done, delaysHandOver) => ask(delaysHandOver ? 'cancel, delayed' : 'cancel', done),
  }
  const consumer = new RemoteConsumer(
    1,
    { sink, noAck: false, prefetch: 0, ...options },
    new OutgoingSettles(uid as QueueUid),
    client,
    (result) => events.push(result.ok ? 'accepted' : `refused ${result.error.kind}`),
  )
  if (isAnswered) consumer.answered(ok(consumer))
  events.length = 0

  /** The record is overwritten after the call, as a batch is. */
  function receive(
    index: number,
    { content = `m${index}`, isInReplica, isRedelivered, ttlMs, failures }: Delivery = {},
  ) {
    const flags =
      (isRedelivered ? DELIVER_REDELIVERED : 0) |
      (isInReplica ? DELIVER_FROM_REPLICA : 0) |
      (ttlMs === undefined ? 0 : DELIVER_HAS_TTL) |
      (failures === undefined ? 0 : DELIVER_HAS_FAILURES)
    const optional = [...(ttlMs === undefined ? [] : [u64(ttlMs)]), ...(failures === undefined ? [] : [u32(failures)])]
    const last = isInReplica ? u32(content.length) : Buffer.from(content)
    const [buffer, start, end] = placed(record(KIND_DELIVER, u32(1), u64(index), u8(flags), ...optional, last))
    consumer.delivered(buffer, start, end, false)
    buffer.fill('#')
  }
  function receivePagedOut(index: number, delivery: Delivery = {}): void {
    replica.stored.set(index, `m${index}`)
    replica.pagedOut.set(index, undefined)
    receive(index, { ...delivery, isInReplica: true })
  }
  function pageIn(index: number): void {
    const arrived = replica.pagedOut.get(index)
    replica.pagedOut.delete(index)
    arrived?.()
  }
  function give(more: number): void {
    sink.credit += more
    consumer.creditAvailable()
  }
  /** Ends the turn, and returns the events since the last call. */
  function take(): string[] {
    if (client.wakeLater.mock.calls.length > 0) consumer.takeStash()
    client.wakeLater.mockClear()
    return events.splice(0)
  }
  const answer = (position = 0) => answers.splice(position, 1)[0]?.()
  const note = (event: string) => () => void events.push(event)
  return { consumer, sink, replica, time, buffers, receive, receivePagedOut, pageIn, give, take, answer, note }
}

describe.each([false, true])('a delivery (from the replica: %s)', (isInReplica) => {
  test.each([
    [{}, 'm9'],
    [{ isRedelivered: true }, 'm9*'],
    [{ ttlMs: 50 }, 'm9 ttl 50'],
    [{ failures: 2 }, 'm9 failures 2'],
    [{ isRedelivered: true, ttlMs: 50, failures: 2 }, 'm9* ttl 50 failures 2'],
  ])('with %j reaches the sink at once, or when the sink has credit', (delivery, expected) => {
    const { replica, receive, give, take } = open(1)
    replica.stored.set(9, 'm9')
    receive(9, { ...delivery, isInReplica })
    expect(take()).toEqual([expected])
    receive(9, { ...delivery, isInReplica })
    expect(take()).toEqual([])
    give(1)
    expect(take()).toEqual([expected])
  })

  test('is returned, without credit, once the consumer is gone', () => {
    const { consumer, receive, take } = open(1)
    consumer.leave()
    receive(9, { isInReplica })
    expect(take()).toEqual(['return 9'])
  })
})

describe('the stash', () => {
  test('keeps the order, and charges its bodies to the sink until they are taken', () => {
    const { sink, receive, give, take } = open(0)
    for (const index of [1, 2]) receive(index)
    give(1)
    receive(3)
    expect([take(), sink.heldBytes]).toEqual([['m1'], 4])
    give(5)
    expect([take(), sink.heldBytes]).toEqual([['m2', 'm3'], 0])
    receive(4)
    expect(take()).toEqual(['m4'])
  })

  test('counts towards the TTL of a message', () => {
    const { time, receive, give, take } = open(0)
    receive(1, { ttlMs: 10 })
    receive(2, { ttlMs: 50 })
    time.advance(20.5)
    give(2)
    expect(take()).toEqual(['m1 ttl 0', 'm2 ttl 30'])
  })

  test('holds the deliveries of a paused queue until it is resumed', () => {
    const { consumer, receive, give, take } = open(5)
    consumer.setPaused(true)
    receive(1)
    give(1)
    expect(take()).toEqual([])
    consumer.setPaused(false)
    expect(take()).toEqual(['m1'])
  })

  test.each([
    ['pins pooled memory', true, 2],
    ['retains memory that the consumer owns', false, 0],
  ])('%s instead of copying it', (_, isPooled, pins) => {
    const { consumer, sink, buffers, give, take } = open(0)
    const source = (isPooled ? buffers.take(2) : Buffer.alloc(2)).fill('m1')
    consumer.deliver(1 as LogIndex, false, source, 0, 2, !isPooled)
    expect(buffers.pins).toBe(pins)
    give(1)
    expect([take(), sink.sources[0].buffer === source.buffer, buffers.pins]).toEqual([['m1'], true, pins / 2])
  })

  test.each([
    [65_535, false],
    [65_536, true],
  ])('of several consumers shares a body of %i bytes: %s', (bytes, isShared) => {
    const copies = new BodyCopies()
    const [, second, third] = [1, 2, 3].map((uid) => {
      const { sink, receive, give, take } = open(0, {}, { copies, uid })
      receive(1, { content: Buffer.alloc(bytes, 'x') })
      give(1)
      expect(take()).toEqual(['large'])
      return sink.sources[0]
    })
    expect([second.buffer === third.buffer, third.equals(Buffer.alloc(bytes, 'x'))]).toEqual([isShared, true])
  })
})

describe('a message in the replica', () => {
  test('that is paged out holds back the later deliveries until it has been read', () => {
    const { receive, receivePagedOut, pageIn, give, take } = open(5)
    receivePagedOut(1, { isRedelivered: true, ttlMs: 50, failures: 2 })
    receive(2)
    give(1)
    expect(take()).toEqual([])
    pageIn(1)
    expect(take()).toEqual(['m1* ttl 50 failures 2', 'm2'])
  })

  test('is not waited for if the leader has sent the content', () => {
    const { replica, receive, give, take } = open(0)
    replica.pagedOut.set(1, undefined)
    receive(1)
    give(1)
    expect(take()).toEqual(['m1'])
  })
})

describe('a message that the replica lacks', () => {
  const STOP = `withdraw ${0xffffffff}`
  const RESUME = `credit ${0xffffffff} 0`

  test.each([
    [{}, 3],
    [{ usesCredit: true }, 3],
    [{ prefetch: 10 }, 0],
    [{ noAck: true }, 0],
  ])('is returned with all later deliveries, and the credit that settlements do not return: %j', (options, credit) => {
    const { sink, receive, take, answer } = open(5, options)
    receive(1, { isInReplica: true, content: 'hello' })
    receive(2)
    expect(take()).toEqual([STOP])

    receive(3)
    answer()
    expect(take()).toEqual(['return 1', 'return 2', 'return 3', 'write settlements', `credit ${credit} 9`, RESUME])
    expect(sink.heldBytes).toBe(0)

    receive(1)
    expect(take()).toContain('m1')
  })

  test('after a read does not hold back the earlier deliveries', () => {
    const { replica, receive, receivePagedOut, pageIn, give, take, answer } = open(0)
    receive(1)
    receivePagedOut(2)
    replica.stored.clear()
    pageIn(2)
    give(5)
    expect(take()).toEqual(['m1', STOP])
    answer()
    expect(take()).toEqual(['return 2', 'write settlements', 'credit 1 2', RESUME])
  })

  test.each(['before', 'during'])('is delivered before the end of a drain that began %s the rewind', (moment) => {
    const { consumer, receive, take, answer, note } = open(5, { usesCredit: true })
    if (moment === 'before') consumer.afterDeliveries(note('drained'))
    receive(1, { isInReplica: true })
    take()
    if (moment === 'before') answer()
    else consumer.afterDeliveries(note('drained'))
    expect(take()).toEqual([])

    answer()
    expect(take().slice(-2)).toEqual([RESUME, 'drain'])
    receive(1)
    answer()
    expect(take()).toEqual(['m1', 'drained'])
  })

  test('is delivered before the end of a drain that the leader answers after the withdrawal', () => {
    const { consumer, receive, take, answer, note } = open(5, { usesCredit: true })
    consumer.afterDeliveries(note('drained'))
    receive(1, { isInReplica: true })
    take()
    answer(1)
    answer()
    expect(take().slice(-2)).toEqual([RESUME, 'drain'])
    receive(1)
    answer()
    expect(take()).toEqual(['m1', 'drained'])
  })

  test('does not let an earlier drain replace the latest one', () => {
    const { consumer, receive, take, answer, note } = open(5, { usesCredit: true })
    consumer.afterDeliveries(note('earlier'))
    receive(1, { isInReplica: true })
    take()
    consumer.afterDeliveries(note('latest'))
    for (let left = 3; left > 0; left -= 1) answer()
    expect(take().slice(-2)).toEqual(['drain', 'latest'])
  })

  test('is returned once if the consumer is cancelled during the rewind', () => {
    const { consumer, receive, take, answer } = open(5)
    receive(1, { isInReplica: true })
    take()
    consumer.cancel(() => {})
    answer()
    expect(take()).toEqual(['return 1', 'cancel'])
  })
})

describe('the window', () => {
  const QUARTER = WINDOW_MESSAGES / 4

  test.each([
    [{}, [`credit ${QUARTER} ${QUARTER}`]],
    [{ prefetch: 10_000 }, []],
    [{ noAck: true }, []],
    [{ usesCredit: true }, []],
  ])('of messages is replenished in quarters only if settlements and link credit do not: %j', (options, credits) => {
    const { consumer, take } = open(Number.POSITIVE_INFINITY, options)
    const creditsAfter = (count: number): string[] => {
      for (let index = 0; index < count; index += 1) consumer.deliver(index as LogIndex, false, u8(0), 0, 1, false)
      return take().filter((event) => event.startsWith('credit'))
    }
    expect([QUARTER - 1, 1, QUARTER - 1, 1].map(creditsAfter)).toEqual([[], credits, [], credits])
  })

  test('of bytes is replenished in quarters', () => {
    const { consumer, receive, take } = open(9, { prefetch: 10 })
    consumer.deliver(1 as LogIndex, false, Buffer.alloc(WINDOW_BYTES / 4), 2, WINDOW_BYTES / 4, false)
    receive(2)
    receive(3)
    expect(take()).toEqual(['large', 'm2', `credit 0 ${WINDOW_BYTES / 4}`, 'm3'])
  })

  test('of a no_ack consumer is replenished by acknowledging each message that the sink has taken', () => {
    const { receive, take } = open(1, { noAck: true })
    for (const index of [1, 2]) receive(index)
    expect(take()).toEqual(['m1', 'ack 1'])
  })

  test('grows with the prefetch limit, and never shrinks', () => {
    const { consumer, take } = open(0, { prefetch: 10 })
    for (const prefetch of [10, 5, 15, 12, 16, 0, 20, 0]) consumer.widen(prefetch)
    expect(take()).toEqual(['credit 5 0', 'credit 1 0', `credit ${0x7fffffff - 16} 0`])
  })

  test('without a prefetch limit cannot grow', () => {
    const { consumer, take } = open(0)
    consumer.widen(5)
    expect(take()).toEqual([])
  })

  test('of a consumer that is gone does not change', () => {
    const { consumer, take } = open(0, { prefetch: 10 })
    consumer.leave()
    consumer.widen(20)
    consumer.setCredit(5)
    expect(take()).toEqual([])
  })
})

describe('link credit', () => {
  test('is sent as the difference from the credit that is left', () => {
    const { consumer, receive, take, answer } = open(9, { usesCredit: true })
    consumer.setCredit(5)
    consumer.setCredit(5)
    receive(1)
    consumer.setCredit(6)
    consumer.setCredit(2)
    answer()
    expect(take()).toEqual(['credit 5 0', 'm1', 'credit 2 0', 'withdraw 4'])
  })

  test('lets the sink take stashed messages', () => {
    const { consumer, sink, receive, take } = open(0, { usesCredit: true })
    receive(1)
    sink.credit = 1
    consumer.setCredit(1)
    expect(take()).toEqual(['credit 1 0', 'm1'])
  })

  test('that was lowered returns the excess deliveries once the leader has answered every withdrawal', () => {
    const { consumer, sink, receive, receivePagedOut, give, take, answer } = open(0, { usesCredit: true })
    for (const credit of [3, 2, 1]) consumer.setCredit(credit)
    for (const index of [1, 2]) receive(index)
    answer()
    receivePagedOut(300)
    expect(take()).toEqual(['credit 3 0', 'withdraw 1', 'withdraw 1'])
    answer()
    expect([take(), sink.heldBytes]).toEqual([['return 2', 'return 300', 'write settlements', 'credit 2 6'], 2])
    give(5)
    expect(take()).toEqual(['m1'])
  })

  test.each([
    [5, ['m1', 'm2', 'drained']],
    [1, ['m1', 'drained']],
  ])('is drained when the sink has taken the deliveries that it has credit for (%i)', (credit, expected) => {
    const { consumer, sink, receive, take, answer, note } = open(0, { usesCredit: true })
    consumer.afterDeliveries(note('drained'))
    for (const index of [1, 2]) receive(index)
    expect(take()).toEqual(['drain'])
    sink.credit = credit
    answer()
    consumer.takeStash()
    expect(take()).toEqual(expected)
  })

  test('is not drained before a paged-out message has been delivered', () => {
    const { consumer, receivePagedOut, pageIn, take, answer, note } = open(5, { usesCredit: true })
    consumer.afterDeliveries(note('drained'))
    receivePagedOut(1)
    answer()
    expect(take()).toEqual(['drain'])
    pageIn(1)
    expect(take()).toEqual(['m1', 'drained'])
  })
})

describe('a cancel', () => {
  test('lets deliveries in transit reach the sink until the leader has answered', () => {
    const { consumer, receive, take, answer, note } = open(5)
    consumer.cancel(note('done'), true)
    receive(1)
    answer()
    receive(2)
    consumer.cancel(note('done again'))
    consumer.handOver()
    expect(take()).toEqual(['cancel, delayed', 'm1', 'done', 'return 2', 'done again', 'hand over'])
  })

  test('returns the stash, and all later deliveries so that they do not overtake it', () => {
    const { consumer, sink, receive, receivePagedOut, pageIn, give, take, answer, note } = open(0)
    receive(1)
    receivePagedOut(2)
    consumer.cancel(note('done'))
    give(5)
    pageIn(2)
    receive(3)
    answer()
    expect([take(), sink.heldBytes]).toEqual([['return 1', 'return 2', 'cancel', 'return 3', 'done'], 0])
  })

  test.each(['receive', 'receivePagedOut'])('returns every delivery from the first that must wait (%s)', (method) => {
    const opened = open(0)
    opened.consumer.cancel(() => {})
    opened[method](1)
    expect(opened.take()).toEqual(['cancel', 'return 1'])
    opened.give(5)
    opened.receive(2)
    expect(opened.take()).toEqual(['return 2'])
  })

  test('from within a delivery returns only the messages that the sink has not taken', () => {
    const { consumer, sink, receive, give, take } = open(0)
    for (const index of [1, 2]) receive(index)
    sink.onDeliver = () => consumer.cancel(() => {})
    give(5)
    expect([take(), sink.heldBytes]).toEqual([['m1', 'return 2', 'cancel'], 0])
  })
})

describe('the end of the queue or its leader', () => {
  test('returns the stash and cancels the sink once', () => {
    const { consumer, receive, take } = open(0)
    receive(1)
    consumer.ended('queueDeleted')
    consumer.ended('leaderDown')
    expect(take()).toEqual(['return 1', 'cancelled queueDeleted'])
  })

  test('does not cancel a sink that has cancelled itself', () => {
    const { consumer, receive, take } = open(5)
    consumer.cancel(() => {})
    consumer.ended('leaderDown')
    receive(1)
    expect(take()).toEqual(['cancel', 'return 1'])
  })

  test.each([
    ['leaderDown', 'leaderDown'],
    ['queueDeleted', 'notFound'],
  ] as const)('(%s) refuses a consumer that the leader has not accepted yet', (reason, error) => {
    const { consumer, take } = open(0, {}, { isAnswered: false })
    consumer.ended(reason)
    consumer.answered(ok(consumer))
    expect(take()).toEqual([`refused ${error}`])
  })
})
