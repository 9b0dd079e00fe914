/**
 * Chooses the next consumer. Consumers with credit form one circular list per priority. A consumer without credit
 * leaves its list until it reports new credit, so consumers at their prefetch limit cost nothing per message.
 */
import { assert, type Position, present } from '@warren/kernel'
import { PriorityHeap } from './priority-heap.ts'

/** Exceeds the range of a 32-bit priority. */
const PREFERRED_OFFSET = 2 ** 32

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
  /** Precedes all other consumers, and takes over from a single active one of a lower rank in any type of queue. */
  readonly isPreferred?: boolean
  /** Not allowed on a queue with message groups. */
  readonly selector?: Selector | undefined
}

export class QueueConsumer<Request extends ConsumerRequest<CreditSource>> {
  readonly request: Request
  readonly sink: Request['sink']
  readonly noAck: boolean
  readonly priority: number
  /** The order of registration. */
  readonly serial: number
  /** For the heap of a queue with a single active consumer. */
  slot = 0
  /** False for the waiting consumers of a single-active-consumer queue, and after removal. */
  isActive = false
  /** If set when a single active or exclusive consumer is removed, successors wait for `ConsumerRoster.handOver`. */
  delaysHandOver = false
  /** True while the consumer is in its group's list. Only `ConsumerGroups` writes this field and the links. */
  isLinked = false
  group: PriorityGroup<Request> | undefined = undefined
  next: QueueConsumer<Request> | undefined = undefined
  previous: QueueConsumer<Request> | undefined = undefined

  constructor(request: Request, serial: number) {
    this.request = request
    this.priority = request.priority + (request.isPreferred === true ? PREFERRED_OFFSET : 0)
    this.serial = serial
    this.sink = request.sink
    this.noAck = request.noAck
  }
}

class PriorityGroup<Request extends ConsumerRequest<CreditSource>> {
  readonly priority: number
  readonly serial = 0
  slot = 0
  /** The consumer whose turn it is; undefined when none of the group has credit. */
  cursor: QueueConsumer<Request> | undefined = undefined
  /** Includes the consumers that are unlinked for lack of credit. */
  members = 0

  constructor(priority: number) {
    this.priority = priority
  }
}

export class ConsumerGroups<Request extends ConsumerRequest<CreditSource>> {
  /** Undefined without consumers, because many queues never have one. */
  #byPriority: Map<number, PriorityGroup<Request>> | undefined = undefined
  /** The groups that have a linked consumer. */
  readonly #candidates = new PriorityHeap<PriorityGroup<Request>>()

  /** True if some consumer may have credit. */
  get hasCandidate(): boolean {
    return this.#candidates.items.length > 0
  }

  /** Adds the consumer at the end of the round-robin order. */
  join(consumer: QueueConsumer<Request>): void {
    const { priority } = consumer
    this.#byPriority ??= new Map()
    const group = this.#byPriority.get(priority) ?? new PriorityGroup<Request>(priority)
    this.#byPriority.set(priority, group)
    group.members += 1
    consumer.group = group
    this.#link(group, consumer)
  }

  leave(consumer: QueueConsumer<Request>): void {
    const group = groupOf(consumer)
    if (consumer.isLinked) this.#unlink(group, consumer)
    consumer.group = undefined
    group.members -= 1
    if (group.members === 0) this.#byPriority?.delete(group.priority)
    if (this.#byPriority?.size === 0) this.#byPriority = undefined
  }

  /** Appends a consumer that has credit again to its list. */
  wake(consumer: QueueConsumer<Request>): void {
    if (!consumer.isLinked) this.#link(groupOf(consumer), consumer)
  }

  /** Takes a consumer that has credit out of the round robin until `wake`. */
  park(consumer: QueueConsumer<Request>): void {
    this.#unlink(groupOf(consumer), consumer)
  }

  /** The next consumer with credit, of the highest priority that has one. Amortised O(log priorities). */
  pick(): QueueConsumer<Request> | undefined {
    const groups = this.#candidates.items
    while (groups.length > 0) {
      const group = groups[0] as PriorityGroup<Request> // Not empty.
      const consumer = present(group.cursor, 'a candidate group has a linked consumer')
      if (consumer.sink.hasCredit()) {
        group.cursor = consumer.next
        return consumer
      }
      this.#unlink(group, consumer)
    }
    return undefined
  }

  /** Returns the total credit of all consumers, capped at `max`. */
  totalCredit(max: number): number {
    const exhausted: QueueConsumer<Request>[] = []
    let total = 0
    for (const group of this.#candidates.items) {
      if (total >= max) break
      const last = group.cursor?.previous
      let consumer = group.cursor
      while (consumer !== undefined && total < max) {
        if (consumer.sink.hasCredit()) total += consumer.sink.availableCredit?.() ?? max
        else exhausted.push(consumer)
        consumer = consumer === last ? undefined : consumer.next
      }
    }

    // Unlinking reorders the candidates, so it follows the loop.
    for (const consumer of exhausted) this.park(consumer)
    return Math.min(total, max)
  }

  #link(group: PriorityGroup<Request>, consumer: QueueConsumer<Request>): void {
    const cursor = group.cursor
    const last = cursor?.previous
    if (cursor === undefined || last === undefined) {
      consumer.next = consumer
      consumer.previous = consumer
      group.cursor = consumer
      this.#candidates.add(group)
    } else {
      consumer.next = cursor
      consumer.previous = last
      last.next = consumer
      cursor.previous = consumer
    }
    consumer.isLinked = true
  }

  #unlink(group: PriorityGroup<Request>, consumer: QueueConsumer<Request>): void {
    const { next, previous } = consumer
    assert(next !== undefined && previous !== undefined, 'a linked consumer has neighbours')
    if (next === consumer) {
      group.cursor = undefined
      this.#candidates.remove(group)
    } else {
      next.previous = previous
      previous.next = next
      if (group.cursor === consumer) group.cursor = next
    }
    consumer.next = undefined
    consumer.previous = undefined
    consumer.isLinked = false
  }
}

function groupOf<Request extends ConsumerRequest<CreditSource>>(
  consumer: QueueConsumer<Request>,
): PriorityGroup<Request> {
  return present(consumer.group, 'an active consumer has a group')
}
