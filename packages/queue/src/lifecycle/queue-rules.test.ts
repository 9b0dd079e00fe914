import { type LogIndex, NO_TTL, type Position } from '@warren/kernel'
import { expect, test } from 'vitest'
import { indexesOf } from '../../test-support/test-queue.ts'
import type { QueueConsumer } from '../consumers/consumer-groups.ts'
import { QueueMachine } from '../queue-machine.ts'
import type { Ending } from './endings.ts'
import { NO_RULES, type QueueRules } from './queue-rules.ts'

interface Taker {
  credit: number
  hasCredit(): boolean
}
interface Request {
  readonly sink: Taker
  readonly noAck: boolean
  readonly exclusive: boolean
  readonly priority: number
}

/** What comes to its consumer is `1` or `1*`; what ends otherwise `1 expired`. */
function open(rules: Partial<QueueRules>, priorityMax?: number) {
  const log: string[] = []
  const host = {
    deliver(consumer: QueueConsumer<Request>, index: LogIndex, _position: Position, redelivered: boolean): void {
      consumer.sink.credit -= 1
      log.push(`${index}${redelivered ? '*' : ''}`)
    },
    gone(run, ending: Ending): void {
      if (ending !== 'acknowledged') log.push(...indexesOf(run).map((index) => `${index} ${ending}`))
    },
  }
  const machine = new QueueMachine<Request>({
    host: { ...host, returned: () => {} },
    singleActiveConsumer: false,
    priorityMax,
  })
  machine.applyRules({ ...NO_RULES, ...rules })
  return {
    machine,
    log,
    publish(count = 1, { priority = 0, ttlMs = NO_TTL, nowMs = 0 } = {}): void {
      for (let i = 0; i < count; i += 1) machine.enqueue(1 as Position, 10, 0, priority, ttlMs, nowMs)
    },
    consume(credit: number): QueueConsumer<Request> {
      const sink = { credit, hasCredit: () => sink.credit > 0 }
      const added = machine.addConsumer({ sink, noAck: false, exclusive: false, priority: 0 })
      if (!added.ok) throw new Error(added.error)
      return added.value
    },
    settle: (index: number, outcome: 'ack' | 'requeue' | 'release' | 'discard', nowMs = 0) =>
      machine.settle(index as LogIndex, outcome, nowMs),
  }
}

test('the highest priority goes first, by arrival within it, and what comes back goes to its place', () => {
  const { machine, log, publish, consume, settle } = open({}, 5)
  for (const priority of [0, 1, 9, 5, 3]) publish(1, { priority })
  machine.get(0)
  settle(machine.gotIndex, 'requeue')
  consume(10)
  machine.pump(10, 0)
  expect(log).toEqual(['3*', '4', '5', '2', '1'])
})

test('a full queue drops its first messages, the most urgent before all others', () => {
  const { machine, log, publish } = open({ messagesMax: 2 }, 5)
  for (const priority of [1, 5, 3]) publish(1, { priority })
  machine.pump(10, 0)
  expect(log).toEqual(['2 overflow'])
})

test('what somebody can take at once does not count against the limit (QUEUE-7)', () => {
  const { machine, log, publish, consume } = open({ messagesMax: 0 })
  consume(2)
  publish(3)
  machine.pump(10, 0)
  expect(log).toEqual(['1', '2', '3 overflow'])
})

test('of what comes back to a full queue the first is dropped before anybody is given it', () => {
  const { machine, log, publish, consume, settle } = open({ messagesMax: 1 })
  const consumer = consume(2)
  publish(3)
  machine.pump(10, 0)
  for (const index of [1, 2]) {
    settle(index, 'requeue')
    consumer.sink.credit += 1
    machine.creditAvailable(consumer)
  }
  machine.pump(10, 0)
  expect(log).toEqual(['1', '2', '1 overflow', '2 overflow', '3'])
})

test('a queue that refuses keeps what it has, and what comes back', () => {
  const { machine, log, publish, consume, settle } = open({ messagesMax: 1, isRefusing: true })
  expect(machine.backlogCount).toBe(0)
  publish()
  expect(machine.backlogCount).toBe(1)
  consume(1)
  machine.pump(10, 0)
  expect(machine.backlogCount).toBe(0)
  publish()
  settle(1, 'requeue')
  machine.pump(10, 0)
  expect([machine.readyCount, log]).toEqual([2, ['1']])
  machine.applyRules({ ...NO_RULES, messagesMax: 1 })
  machine.pump(10, 0)
  expect(log).toEqual(['1', '1 overflow'])
})

test('bytes are limited too', () => {
  const { machine, log, publish } = open({ bytesMax: 25 })
  publish(3)
  machine.pump(10, 0)
  expect(log).toEqual(['1 overflow'])
  expect(machine.backlogBytes).toBe(20)
})

test('a short time to live does not wait behind a long one, and comes to nobody once it is over (QUEUE-6)', () => {
  const { machine, log, publish, consume } = open({ ttlMs: 100 })
  publish(1, { nowMs: 0 })
  publish(1, { ttlMs: 30, nowMs: 10 })
  publish(1, { ttlMs: 5000, nowMs: 20 })
  machine.pump(10, 20)
  expect(machine.nextDeadlineMs).toBe(40)
  machine.pump(10, 39)
  expect(log).toEqual([])
  machine.pump(10, 40)
  expect([log, machine.nextDeadlineMs]).toEqual([['2 expired'], 100])
  consume(10)
  machine.pump(10, 110)
  expect(log).toEqual(['2 expired', '1 expired', '3'])
})

test('without any time to live a message goes to who can take it when it comes', () => {
  const { machine, log, publish, consume } = open({ ttlMs: 0 })
  consume(1)
  publish(2, { nowMs: 7 })
  machine.pump(10, 9)
  expect(log).toEqual(['1', '2 expired'])
})

test('a message that waits keeps its deadline when the rule changes, and when it comes back', () => {
  const { machine, log, publish, settle } = open({ ttlMs: 100 })
  publish()
  machine.applyRules({ ...NO_RULES, ttlMs: 10 })
  machine.pump(10, 50)
  expect(machine.get(50)).toBe(true)
  settle(1, 'requeue')
  machine.pump(10, 99)
  expect(log).toEqual([])
  machine.pump(10, 100)
  expect(log).toEqual(['1 expired'])
})

test('what expired while nobody could look is dropped before anything is handed out', () => {
  const { machine, log, consume } = open({ ttlMs: 100 })
  machine.adopt(1 as LogIndex, 1 as Position, 0, 0, -100)
  machine.adopt(2 as LogIndex, 1 as Position, 0, 0, 50)
  consume(10)
  machine.pump(10, 0)
  expect(log).toEqual(['1 expired', '2'])
})

test('a message that comes back once too often has ended', () => {
  const { machine, log, publish, settle } = open({ returnsMax: 2 })
  publish()
  for (let delivery = 1; delivery <= 3; delivery += 1) {
    expect(machine.returns.of(1 as LogIndex)).toBe(delivery - 1)
    machine.get(0)
    settle(1, 'requeue')
  }
  expect(log).toEqual(['1 deliveryLimit'])
})

test('what is to be dead-lettered is held until its letter is safe (QUEUE-9)', () => {
  const { machine, log, publish, settle } = open({ isDeadLettering: true })
  publish(3)
  machine.get(0)
  settle(1, 'discard')
  expect([machine.readyCount, machine.unackedCount, machine.stored.has(1 as LogIndex)]).toEqual([2, 0, true])
  const { endings } = machine
  expect([endings.next(), endings.nextIndex, endings.nextEnding, endings.next()]).toEqual([true, 1, 'rejected', false])
  endings.scheduleRetry(1 as LogIndex, 'rejected', endings.nextTurn)
  expect([endings.next(), endings.nextIndex]).toEqual([true, 1])
  endings.leave(1 as LogIndex, 'rejected')
  machine.purge()
  expect([log, machine.stored.first()]).toEqual([['1 rejected', '2 purged', '3 purged'], undefined])
})

test('what comes back rests longer each time, and those behind it do not wait', () => {
  const retryDelays = { type: 'all', firstMs: 100, longestMs: 250, multiplier: undefined } as const
  const { machine, log, publish, consume, settle } = open({ returnsMax: 3, retryDelays })
  const consumer = consume(10)
  publish(2)
  machine.pump(10, 0)
  let nowMs = 0
  for (const retryDelayMs of [100, 200, 250]) {
    settle(1, 'requeue', nowMs)
    expect([machine.delayed.size, machine.readyCount, machine.nextDeadlineMs]).toEqual([1, 0, nowMs + retryDelayMs])
    nowMs += retryDelayMs
    machine.pump(10, nowMs - 1)
    log.push('rests')
    machine.pump(10, nowMs)
  }
  settle(1, 'requeue', nowMs)
  expect(consumer.sink.credit).toBe(5)
  expect(log).toEqual(['1', '2', 'rests', '1*', 'rests', '1*', 'rests', '1*', '1 deliveryLimit'])
})

test('only what has failed rests, or only what was given back, where the rule says so', () => {
  const retryDelays = { firstMs: 100, longestMs: 100, multiplier: undefined }
  for (const type of ['failed', 'returned'] as const) {
    const { machine, publish, settle } = open({ returnsMax: 3, retryDelays: { ...retryDelays, type } })
    publish(2)
    for (let left = 2; left > 0; left -= 1) machine.get(0)
    settle(1, 'requeue')
    settle(2, 'release')
    expect([type, machine.delayed.size]).toEqual([type, 1])
    expect(machine.stored.peek((type === 'failed' ? 1 : 2) as LogIndex)).toMatchObject({
      state: 'delayed',
      delayedUntilMs: 100,
    })
  }
})

test('without the rule nothing rests any longer, and who takes one out need not wait', () => {
  const retryDelays = { type: 'all', firstMs: 1000, longestMs: 1000, multiplier: 2 } as const
  const { machine, log, publish, consume, settle } = open({ returnsMax: 3, retryDelays })
  publish(3)
  for (let left = 3; left > 0; left -= 1) {
    machine.get(0)
    settle(machine.gotIndex, 'requeue')
  }
  expect([machine.pull(2 as LogIndex), machine.delayed.size, machine.unackedCount]).toEqual([true, 2, 1])
  consume(10)
  machine.pump(10, 1)
  expect(log).toEqual([])
  machine.applyRules(NO_RULES)
  expect(machine.nextDeadlineMs).toBe(0)
  machine.pump(10, 1)
  expect(log).toEqual(['1*', '3*'])
})
