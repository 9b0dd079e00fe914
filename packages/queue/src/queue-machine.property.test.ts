import { type LogIndex, NO_TTL, type Position } from '@warren/kernel'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { indexesOf } from '../test-support/test-queue.ts'
import type { QueueConsumer } from './consumers/consumer-groups.ts'
import { NO_RULES, type QueueRules, retryDelayMs } from './lifecycle/queue-rules.ts'
import { QueueMachine } from './queue-machine.ts'

interface Sink {
  readonly id: number
  credit: number
  hasCredit(): boolean
}
interface Request {
  readonly sink: Sink
  readonly noAck: boolean
  readonly exclusive: boolean
  readonly priority: number
}
interface Message {
  readonly index: number
  readonly bytes: number
  readonly priority: number
  readonly deadlineMs: number
  readonly redelivered: boolean
  readonly returns: number
}
type Outcome = 'ack' | 'discard' | 'requeue' | 'release' | 'return'

/** The queue as lists of objects, obvious and slow. */
class ListQueue {
  ready: Message[] = []
  unacked: Message[] = []
  leaving: (Message & { readonly ending: string })[] = []
  delayed: (Message & { readonly untilMs: number })[] = []
  /** Per priority, those with credit, the next one first. */
  consumers: { id: number; priority: number; noAck: boolean; credit: number; waits: boolean }[] = []
  log: string[] = []
  rules = NO_RULES
  lastIndex = 0
  /** Indexes up to it were offered to all who could take them. */
  offered = 0
  seen = 0
  isReturning = false

  /** Those that rest have their part in the limits. */
  get waiting(): readonly Message[] {
    return [...this.ready, ...this.delayed]
  }
  get isOverfull(): boolean {
    const { isRefusing, messagesMax, bytesMax } = this.rules
    return !isRefusing && (this.waiting.length > messagesMax || bytesOf(this.waiting) > bytesMax)
  }
  get canPump(): boolean {
    return this.ready.length > 0 && this.consumers.some(({ waits }) => !waits)
  }
  refuses(bytes: number): boolean {
    const { isRefusing, messagesMax, bytesMax } = this.rules
    return isRefusing && (this.waiting.length + 1 > messagesMax || bytesOf(this.waiting) + bytes > bytesMax)
  }
  publish(bytes: number, priority: number, ttlMs: number | undefined, nowMs: number): void {
    this.lastIndex += 1
    const deadlineMs = nowMs + Math.min(ttlMs ?? Number.POSITIVE_INFINITY, this.rules.ttlMs)
    const message = { index: this.lastIndex, bytes, priority, deadlineMs, redelivered: false, returns: 0 }
    if (this.refuses(bytes)) this.#end(message, 'overflow')
    else this.#add(message)
  }
  pump(budget: number, nowMs: number): void {
    this.isReturning = false
    this.#wake(nowMs)
    this.#expire(nowMs, this.offered)
    for (let left = budget; left > 0 && this.#deliver();) left -= 1
    const isDone = !this.canPump
    this.offered = isDone ? this.lastIndex : this.seen
    this.seen = this.lastIndex
    if (!isDone) return
    this.#expire(nowMs, this.lastIndex)
    this.#drop()
  }
  get(nowMs: number): void {
    for (let message = this.ready.shift(); message !== undefined; message = this.ready.shift()) {
      if (message.deadlineMs > nowMs) {
        this.unacked.push(message)
        this.log.push(`got ${message.index}${message.redelivered ? '*' : ''}`)
        return
      }
      this.#end(message, 'expired')
    }
  }
  pull(index: number): void {
    const message = this.waiting.find((each) => each.index === index)
    if (message === undefined) return
    this.ready = this.ready.filter((each) => each !== message)
    this.delayed = this.delayed.filter((each) => each !== message)
    this.unacked.push(message)
  }
  credit(id: number, credit: number): void {
    const consumer = this.consumers.find((each) => each.id === id)
    if (consumer === undefined) return
    consumer.credit = credit
    if (!consumer.waits) return
    consumer.waits = false
    this.#toTheEnd(id)
  }
  settle(index: number, outcome: Outcome, nowMs: number): void {
    const message = this.unacked.find((each) => each.index === index)
    if (message === undefined) return
    this.unacked = this.unacked.filter((each) => each !== message)
    if (outcome === 'ack') this.#end(message, 'acknowledged')
    else if (outcome === 'discard') this.#end(message, 'rejected')
    else if (outcome === 'return') this.#giveBack(message)
    else this.#return(message, outcome === 'requeue', nowMs)
  }
  purge(): void {
    for (const message of [...this.delayed, ...this.ready]) this.log.push(`${message.index} purged`)
    this.delayed = []
    this.ready = []
  }
  /** The letter of the first that leaves got through, or has to be written again. */
  write(isSafe: boolean): void {
    const message = this.leaving.shift()
    if (message === undefined) return
    if (isSafe) this.log.push(`${message.index} ${message.ending}`)
    else this.leaving.unshift(message)
  }
  #return(message: Message, isFailed: boolean, nowMs: number): void {
    const { returnsMax, retryDelays } = this.rules
    const returns = returnsMax === undefined ? message.returns : message.returns + 1
    const returned = { ...message, redelivered: true, returns }
    const isCounted = returnsMax !== undefined && retryDelays !== undefined
    const delayMs = isCounted ? retryDelayMs(retryDelays, returns, isFailed) : 0
    if (returnsMax !== undefined && returns > returnsMax) this.#end(message, 'deliveryLimit')
    else if (delayMs > 0) {
      this.delayed.push({ ...returned, untilMs: Math.min(nowMs + delayMs, message.deadlineMs) })
      this.delayed.sort((a, b) => a.untilMs - b.untilMs || a.index - b.index)
    } else this.#giveBack(returned)
  }
  #giveBack(message: Message): void {
    this.isReturning ||= !this.canPump
    this.#add({ ...message, redelivered: true })
    if (this.isReturning) this.#drop()
  }
  #wake(nowMs: number): void {
    const isDue = ({ untilMs }: { untilMs: number }): boolean =>
      untilMs <= nowMs || this.rules.retryDelays === undefined
    const due = this.delayed.filter(isDue)
    this.delayed = this.delayed.filter((message) => !isDue(message))
    for (const { untilMs, ...message } of due) {
      if (message.deadlineMs <= nowMs) this.#end(message, 'expired')
      else this.#add(message)
    }
  }
  #add(message: Message): void {
    this.ready.push(message)
    this.ready.sort((a, b) => b.priority - a.priority || a.index - b.index)
  }
  #expire(nowMs: number, last: number): void {
    const due = this.ready.filter(({ deadlineMs, index }) => deadlineMs <= nowMs && index <= last)
    this.ready = this.ready.filter((message) => !due.includes(message))
    // Of one priority those first that have come back.
    due.sort((a, b) => b.priority - a.priority || Number(b.redelivered) - Number(a.redelivered) || a.index - b.index)
    for (const message of due) this.#end(message, 'expired')
  }
  #drop(): void {
    while (this.isOverfull) this.#end((this.delayed.shift() ?? this.ready.shift()) as Message, 'overflow')
  }
  #end(message: Message, ending: string): void {
    if (this.rules.isDeadLettering && ending !== 'acknowledged') this.leaving.push({ ...message, ending })
    else this.log.push(`${message.index} ${ending}`)
  }
  #deliver(): boolean {
    const next = this.ready.length === 0 ? undefined : this.#next()
    const message = next === undefined ? undefined : this.ready.shift()
    if (next === undefined || message === undefined) return false
    next.credit -= 1
    this.#toTheEnd(next.id)
    this.log.push(`${next.id}<${message.index}${message.redelivered ? '*' : ''}`)
    if (next.noAck) this.#end(message, 'acknowledged')
    else this.unacked.push(message)
    return true
  }
  /** Asks by priority, then by turn; who has no credit is not asked again before `credit`. */
  #next(): ListQueue['consumers'][number] | undefined {
    for (const priority of [2, 1, 0]) {
      for (const consumer of this.consumers) {
        if (consumer.priority !== priority || consumer.waits) continue
        if (consumer.credit > 0) return consumer
        consumer.waits = true
      }
    }
    return undefined
  }
  #toTheEnd(id: number): void {
    const consumer = this.consumers.find((each) => each.id === id)
    this.consumers = this.consumers.filter((each) => each.id !== id)
    if (consumer !== undefined) this.consumers.push(consumer)
  }
}

function bytesOf(messages: readonly Message[]): number {
  return messages.reduce((sum, { bytes }) => sum + bytes, 0)
}

const ttlMs = fc.option(fc.nat(12), { nil: undefined })
const max = (most: number) => fc.oneof(fc.constant(Number.POSITIVE_INFINITY), fc.nat(most))
const rules: fc.Arbitrary<QueueRules> = fc.record({
  ttlMs: max(12),
  messagesMax: max(10),
  bytesMax: max(25),
  isRefusing: fc.boolean(),
  isDeadLettering: fc.boolean(),
  returnsMax: fc.option(fc.nat(3), { nil: undefined }),
  retryDelays: fc.option(
    fc.record({
      type: fc.constantFrom('all' as const, 'failed' as const, 'returned' as const),
      firstMs: fc.integer({ min: 1, max: 5 }),
      longestMs: fc.integer({ min: 5, max: 9 }),
      multiplier: fc.option(fc.integer({ min: 1, max: 3 }), { nil: undefined }),
    }),
    { nil: undefined },
  ),
})
const level = fc.nat(5)
const step = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('publish' as const),
      count: fc.integer({ min: 1, max: 8 }),
      bytes: fc.nat(4),
      priority: level,
      ttlMs,
    }),
  },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('pump' as const), budget: fc.integer({ min: 1, max: 12 }) }) },
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant('settle' as const),
      index: fc.integer({ min: 1, max: 60 }),
      outcome: fc.constantFrom<Outcome>('ack', 'discard', 'requeue', 'requeue', 'release', 'return'),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('consume' as const),
      priority: fc.nat(2),
      noAck: fc.boolean(),
      credit: fc.nat(4),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('credit' as const),
      id: fc.nat(6),
      credit: fc.integer({ min: 1, max: 5 }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('cancel' as const), id: fc.nat(6) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('get' as const) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('pull' as const), index: fc.integer({ min: 1, max: 60 }) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('purge' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('obey' as const), rules }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('write' as const), isSafe: fc.boolean() }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('wait' as const), ms: fc.nat(8) }) },
)
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never

/** The machine and the lists, which are told the same. */
class Pair {
  readonly model = new ListQueue()
  readonly machine: QueueMachine<Request>
  readonly #log: string[] = []
  readonly #consumers: QueueConsumer<Request>[] = []
  readonly #priorityMax: number | undefined
  #nowMs = 100

  constructor(priorityMax: number | undefined) {
    this.#priorityMax = priorityMax
    const log = this.#log
    const host = {
      deliver(consumer: QueueConsumer<Request>, at: LogIndex, _position: Position, redelivered: boolean) {
        consumer.sink.credit -= 1
        log.push(`${consumer.sink.id}<${at}${redelivered ? '*' : ''}`)
      },
      gone: (run, ending: string) => log.push(...indexesOf(run).map((at) => `${at} ${ending}`)),
      returned: () => {},
    }
    this.machine = new QueueMachine<Request>({ singleActiveConsumer: false, priorityMax, host })
  }

  run(step: Step): void {
    const { machine, model } = this
    if (step.kind === 'publish') {
      for (let i = 0; i < step.count; i += 1) this.#publish(step.bytes, step.priority, step.ttlMs)
    } else if (step.kind === 'pump') {
      machine.pump(step.budget, this.#nowMs)
      model.pump(step.budget, this.#nowMs)
    } else if (step.kind === 'settle') {
      machine.settle(step.index as LogIndex, step.outcome, this.#nowMs)
      model.settle(step.index, step.outcome, this.#nowMs)
    } else if (step.kind === 'get') {
      if (machine.get(this.#nowMs)) this.#log.push(`got ${machine.gotIndex}${machine.gotRedelivered ? '*' : ''}`)
      model.get(this.#nowMs)
    } else if (step.kind === 'pull') {
      machine.pull(step.index as LogIndex)
      model.pull(step.index)
    } else if (step.kind === 'purge') {
      machine.purge()
      model.purge()
    } else if (step.kind === 'obey') {
      machine.applyRules(step.rules)
      model.rules = step.rules
    } else if (step.kind === 'write') this.#write(step.isSafe)
    else if (step.kind === 'wait') this.#nowMs += step.ms
    else this.#runConsumer(step)
  }

  #runConsumer(step: Extract<Step, { kind: 'consume' | 'credit' | 'cancel' }>): void {
    const { machine, model } = this
    if (step.kind === 'consume') {
      const { credit, priority, noAck } = step
      const id = this.#consumers.length
      const sink: Sink = { id, credit, hasCredit: () => sink.credit > 0 }
      const added = machine.addConsumer({ sink, noAck, exclusive: false, priority })
      if (added.ok) this.#consumers.push(added.value)
      model.consumers.push({ id, priority, noAck, credit, waits: false })
      return
    }
    const consumer = this.#consumers[step.id]
    if (consumer === undefined) return
    if (step.kind === 'cancel') {
      machine.removeConsumer(consumer)
      model.consumers = model.consumers.filter((other) => other.id !== step.id)
    } else {
      consumer.sink.credit = step.credit
      machine.creditAvailable(consumer)
      model.credit(step.id, step.credit)
    }
  }

  #publish(bytes: number, priority: number, ttlMs: number | undefined): void {
    const { machine } = this
    const { isRefusing, messagesMax, bytesMax } = this.model.rules
    const isFull = machine.backlogCount >= messagesMax || machine.backlogBytes + bytes > bytesMax
    if (isRefusing && isFull) machine.enqueueRefused(1 as Position, bytes, 0)
    else machine.enqueue(1 as Position, bytes, 0, priority, ttlMs ?? NO_TTL, this.#nowMs)
    this.model.publish(bytes, Math.min(priority, this.#priorityMax ?? 0), ttlMs, this.#nowMs)
  }

  #write(isSafe: boolean): void {
    this.model.write(isSafe)
    const { endings } = this.machine
    if (!endings.next()) return
    const { nextIndex, nextEnding } = endings
    if (isSafe) endings.leave(nextIndex, nextEnding)
    else endings.scheduleRetry(nextIndex, nextEnding, endings.nextTurn)
  }

  check(): void {
    const { machine, model } = this
    expect(this.#log).toEqual(model.log)
    const counts = [machine.readyCount, machine.readyBytes, machine.unackedCount, machine.endings.table.size]
    expect(counts).toEqual([model.ready.length, bytesOf(model.ready), model.unacked.length, model.leaving.length])
    expect([machine.delayed.size, machine.delayed.bytes]).toEqual([model.delayed.length, bytesOf(model.delayed)])
    const times = [...model.ready.map(({ deadlineMs }) => deadlineMs), ...model.delayed.map(({ untilMs }) => untilMs)]
    expect(machine.nextDeadlineMs).toBeLessThanOrEqual(Math.min(...times))
    for (const { index, returns } of model.waiting) expect(machine.returns.of(index as LogIndex)).toBe(returns)
  }

  checkHeld(): void {
    const { machine, model } = this
    const held = new Set([...model.waiting, ...model.unacked, ...model.leaving].map((message) => message.index))
    for (let index = 1; index <= model.lastIndex + 1; index += 1) {
      expect(machine.stored.has(index as LogIndex)).toBe(held.has(index))
    }
    const told: number[][] = []
    machine.stored.forEachMessage((...facts) => told.push(facts))
    expect(told.map(([index]) => index)).toEqual([...held].sort((a, b) => a - b))
    for (const [index, position, meta] of told) {
      expect(machine.stored.find(index as LogIndex)).toBe(true)
      expect([position, meta]).toEqual([machine.stored.foundPosition, machine.stored.foundMeta])
    }
  }
}

test('the machine does what lists of objects would do, for any mix of operations and rules', async () => {
  const steps = fc.array(step, { minLength: 20, maxLength: 150 })
  await fc.assert(
    fc.property(fc.option(fc.nat(5), { nil: undefined }), steps, (priorityMax, all) => {
      const pair = new Pair(priorityMax)
      for (const each of all) {
        pair.run(each)
        pair.check()
      }
      pair.checkHeld()
    }),
    { numRuns: Number(process.env['RUNS'] ?? 400) },
  )
})
