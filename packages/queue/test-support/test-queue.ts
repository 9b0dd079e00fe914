/** A queue machine with a host that records its calls. The position of a message is its index times 10. */
import { assert, type LogIndex, NO_TTL, type Position } from '@warren/kernel'
import type { ConsumerRequest, QueueConsumer, Selector } from '../src/consumers/consumer-groups.ts'
import { NO_RULES, type QueueRules } from '../src/lifecycle/queue-rules.ts'
import type { MessageRun } from '../src/messages/message-run.ts'
import type { OrderOptions } from '../src/order/order-choice.ts'
import type { MachineOutcome } from '../src/queue-host.ts'
import { QueueMachine } from '../src/queue-machine.ts'

class TestSink {
  readonly received: number[] = []
  credit: number

  constructor(credit: number) {
    this.credit = credit
  }

  hasCredit(): boolean {
    return this.credit > 0
  }

  availableCredit(): number {
    return this.credit
  }
}

type Request = ConsumerRequest<TestSink>
type Consumer = QueueConsumer<Request>

/** Each requeue delays a message for 100 ms. */
export const DELAYING: Partial<QueueRules> = {
  returnsMax: 10,
  retryDelays: { type: 'all', firstMs: 100, longestMs: 100, multiplier: undefined },
}

/** The integers from `first` to `last`, inclusive. */
export function range(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, offset) => first + offset)
}

export function indexesOf({ indexes, count }: MessageRun): number[] {
  return [...indexes.subarray(0, count)]
}

export function selecting(isMatch: (index: number) => boolean, cost = 0): Selector {
  return { cost, matches: (position) => isMatch(position / 10) }
}

export class TestQueue {
  readonly machine: QueueMachine<Request>
  /** The index and the ending of each message that is gone, such as `3 expired`. */
  readonly ended: string[] = []
  /** The indexes of the messages whose contents are not in memory. */
  readonly pagedOut = new Set<number>()
  readonly #priorities = new Map<number, number>()
  isSliceUsed = false
  runLengthMax = 128
  /** The length of each run that was reported as gone. */
  readonly goneRuns: number[] = []

  constructor(options: Partial<OrderOptions> = {}, rules: Partial<QueueRules> = {}) {
    this.machine = new QueueMachine<Request>({ host: this, contents: this, singleActiveConsumer: false, ...options })
    this.machine.applyRules({ ...NO_RULES, ...rules })
  }

  get hasPagedOut(): boolean {
    return this.pagedOut.size > 0
  }

  isInMemory(position: number): boolean {
    return !this.pagedOut.has(position / 10)
  }

  priorityAt(position: number): number {
    return this.#priorities.get(position / 10) ?? 0
  }

  deliver({ sink }: Consumer, index: number): void {
    sink.credit -= 1
    sink.received.push(index)
  }

  gone(run: MessageRun, ending: string): void {
    this.goneRuns.push(run.count)
    for (const index of indexesOf(run)) this.ended.push(`${index} ${ending}`)
  }

  returned(): void {}

  /** Each body has 5 bytes. */
  publish(count: number, message: { flags?: number; priority?: number; ttlMs?: number } = {}): this {
    const { flags = 0, priority = 0, ttlMs = NO_TTL } = message
    for (let left = count; left > 0; left -= 1) {
      if (priority > 0) this.#priorities.set(this.machine.nextIndex, priority)
      this.machine.enqueue((this.machine.nextIndex * 10) as Position, 5, flags, priority, ttlMs)
    }
    return this
  }

  consume(credit = 10_000, request: Partial<Request> = {}): Consumer {
    const sink = new TestSink(credit)
    const added = this.machine.addConsumer({ sink, noAck: false, exclusive: false, priority: 0, ...request })
    assert(added.ok, 'the queue accepts the consumer')
    return added.value
  }

  grant(consumer: Consumer, credit: number): void {
    consumer.sink.credit += credit
    this.machine.creditAvailable(consumer)
  }

  pump(nowMs = 0): boolean {
    return this.machine.pump(10_000, nowMs)
  }

  /** Takes up to `max` messages with `basic.get`, and returns their indexes. */
  get(max = 10_000, nowMs = 0): number[] {
    const indexes: number[] = []
    while (indexes.length < max && this.machine.get(nowMs)) indexes.push(this.machine.gotIndex)
    return indexes
  }

  settle(outcome: MachineOutcome, indexes: readonly number[], nowMs = 0): void {
    for (const index of indexes) this.machine.settle(index as LogIndex, outcome, nowMs)
  }

  /** In the new order, the priority of a message is its index. */
  reorder(options: Partial<OrderOptions>, loadedMax?: number): void {
    this.machine.reorder({ singleActiveConsumer: false, ...options }, (position) => position / 10, loadedMax)
  }
}
