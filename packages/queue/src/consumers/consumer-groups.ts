/**
 * Chooses the next consumer. Consumers with credit form one circular list per priority. A consumer without credit
 * leaves its list until it reports new credit, so consumers at their prefetch limit cost nothing per message.
 */
import { assert, type Position } from '@warren/kernel'

/** The flow control that a queue needs from a consumer. */
export interface CreditSource {
  /** True if the consumer can accept one more message now. */
  hasCredit(): boolean
  /** The number of messages that the consumer can accept now, if known. */
  availableCredit?(): number
}

/** Decides which messages a consumer receives. Consumers that have the same object share one search of the queue. */
export interface Selector {
  /** The message is in memory. The result for a message never changes. */
  matches(position: Position): boolean
  /** The cost of the last `matches`, in units of about a microsecond. */
  readonly cost: number
}

export interface ConsumerRequest<Sink extends CreditSource> {
  readonly sink: Sink
  readonly noAck: boolean
  readonly exclusive: boolean
  /** Higher is served first. */
  readonly priority: number
  /** Not allowed on a queue with message groups. */
  readonly selector?: Selector | undefined
}

export class QueueConsumer<Request extends ConsumerRequest<CreditSource>> {
  readonly request: Request
  readonly sink: Request['sink']
  readonly noAck: boolean
  /** False for the waiting consumers of a single-active-consumer queue, and after removal. */
  isActive = false
  /** If set when a single active or exclusive consumer is removed, successors wait for `ConsumerRoster.handOver`. */
  delaysHandOver = false
  /** True while the consumer is in its group's list. Only `ConsumerGroups` writes this field and the links. */
  isLinked = false
  next: QueueConsumer<Request> | undefined = undefined
  previous: QueueConsumer<Request> | undefined = undefined

  constructor(request: Request) {
    this.request = request
    this.sink = request.sink
    this.noAck = request.noAck
  }
}

class PriorityGroup<Request extends ConsumerRequest<CreditSource>> {
  readonly priority: number
  /** The consumer whose turn it is; undefined when none of the group has credit. */
  cursor: QueueConsumer<Request> | undefined = undefined
  /** Includes the consumers that are unlinked for lack of credit. */
  members = 0

  constructor(priority: number) {
    this.priority = priority
  }
}

export class ConsumerGroups<Request extends ConsumerRequest<CreditSource>> {
  /** Highest priority first. */
  readonly #groups: PriorityGroup<Request>[] = []
  #linked = 0

  /** True if some consumer may have credit. */
  get hasCandidate(): boolean {
    return this.#linked > 0
  }

  /** Adds the consumer at the end of the round-robin order. */
  join(consumer: QueueConsumer<Request>): void {
    const group = this.#group(consumer.request.priority)
    group.members += 1
    this.#link(group, consumer)
  }

  leave(consumer: QueueConsumer<Request>): void {
    const group = this.#group(consumer.request.priority)
    if (consumer.isLinked) this.#unlink(group, consumer)
    group.members -= 1
    if (group.members === 0) this.#groups.splice(this.#groups.indexOf(group), 1)
  }

  /** Appends a consumer that has credit again to its list. */
  wake(consumer: QueueConsumer<Request>): void {
    if (!consumer.isLinked) this.#link(this.#group(consumer.request.priority), consumer)
  }

  /** Takes a consumer that has credit out of the round robin until `wake`. */
  park(consumer: QueueConsumer<Request>): void {
    this.#unlink(this.#group(consumer.request.priority), consumer)
  }

  /** The next consumer with credit, of the highest priority that has one. Amortised O(1). */
  pick(): QueueConsumer<Request> | undefined {
    if (this.#linked === 0) return undefined
    for (let i = 0; i < this.#groups.length; i += 1) {
      const group = this.#groups[i] as PriorityGroup<Request> // i < length.
      let consumer = group.cursor
      while (consumer !== undefined) {
        if (consumer.sink.hasCredit()) {
          group.cursor = consumer.next
          return consumer
        }
        this.#unlink(group, consumer)
        consumer = group.cursor
      }
    }
    return undefined
  }

  /** Returns the total credit of all consumers, capped at `max`. */
  totalCredit(max: number): number {
    let total = 0
    for (const group of this.#groups) {
      const last = group.cursor?.previous
      let consumer = group.cursor
      while (consumer !== undefined && total < max) {
        const next = consumer === last ? undefined : consumer.next
        if (consumer.sink.hasCredit()) total += consumer.sink.availableCredit?.() ?? max
        else this.#unlink(group, consumer)
        consumer = next
      }
    }
    return Math.min(total, max)
  }

  #group(priority: number): PriorityGroup<Request> {
    const groups = this.#groups
    let place = 0
    while (place < groups.length && (groups[place] as PriorityGroup<Request>).priority > priority) place += 1
    const found = groups[place]
    if (found !== undefined && found.priority === priority) return found
    const group = new PriorityGroup<Request>(priority)
    groups.splice(place, 0, group)
    return group
  }

  #link(group: PriorityGroup<Request>, consumer: QueueConsumer<Request>): void {
    const cursor = group.cursor
    const last = cursor?.previous
    if (cursor === undefined || last === undefined) {
      consumer.next = consumer
      consumer.previous = consumer
      group.cursor = consumer
    } else {
      consumer.next = cursor
      consumer.previous = last
      last.next = consumer
      cursor.previous = consumer
    }
    consumer.isLinked = true
    this.#linked += 1
  }

  #unlink(group: PriorityGroup<Request>, consumer: QueueConsumer<Request>): void {
    const { next, previous } = consumer
    assert(next !== undefined && previous !== undefined, 'a linked consumer has neighbours')
    if (next === consumer) {
      group.cursor = undefined
    } else {
      next.previous = previous
      previous.next = next
      if (group.cursor === consumer) group.cursor = next
    }
    consumer.next = undefined
    consumer.previous = undefined
    consumer.isLinked = false
    this.#linked -= 1
  }
}
