/** The consumers of a queue. Enforces exclusive consumers and selects the single active consumer. */
import { fail, ok, type Result } from '@warren/kernel'
import { ConsumerGroups, type ConsumerRequest, type CreditSource, QueueConsumer } from './consumer-groups.ts'
import { PriorityHeap } from './priority-heap.ts'

export class ConsumerRoster<Request extends ConsumerRequest<CreditSource>> {
  /** The active consumers. */
  readonly groups = new ConsumerGroups<Request>()
  /** A single active consumer that was displaced by one of higher priority. It may still have unacked messages. */
  displaced: QueueConsumer<Request> | undefined = undefined
  #isSingleActive: boolean
  #isPreemptive: boolean
  /** The single active consumer, or a removed single active or exclusive one that has yet to call `handOver`. */
  #active: QueueConsumer<Request> | undefined = undefined
  /** In the order of registration. */
  readonly #consumers = new Set<QueueConsumer<Request>>()
  #exclusive: QueueConsumer<Request> | undefined = undefined
  /** All consumers, while the queue has a single active one. The first is the next to become active. */
  #ranked: PriorityHeap<QueueConsumer<Request>> | undefined = undefined
  #lastSerial = 0

  /** `isPreemptive`: a new consumer of higher priority takes over from the single active one, as in quorum queues. */
  constructor(isSingleActive: boolean, isPreemptive: boolean) {
    this.#isSingleActive = isSingleActive
    this.#isPreemptive = isPreemptive
    if (isSingleActive) this.#ranked = new PriorityHeap()
  }

  get isSingleActive(): boolean {
    return this.#isSingleActive
  }

  /** True while a single active consumer is registered, or has yet to hand over. */
  get hasSingleActive(): boolean {
    return this.#isSingleActive && this.#active !== undefined
  }

  get size(): number {
    return this.#consumers.size
  }

  /** True if the queue has had a consumer and has none now. */
  get isAbandoned(): boolean {
    return this.#lastSerial > 0 && this.#consumers.size === 0
  }

  /** Returns a copy, in the order of registration. */
  all(): readonly QueueConsumer<Request>[] {
    return [...this.#consumers]
  }

  /**
   * Refuses every consumer while an exclusive one is registered. Refuses an exclusive consumer if the queue has other
   * consumers or uses a single active consumer.
   */
  add(request: Request): Result<QueueConsumer<Request>, 'exclusiveUse'> {
    const isAlone = !this.#isSingleActive && this.#consumers.size === 0
    if (this.#exclusive !== undefined || (request.exclusive && !isAlone)) return fail('exclusiveUse')
    this.#lastSerial += 1
    const consumer = new QueueConsumer<Request>(request, this.#lastSerial)
    this.#consumers.add(consumer)
    this.#ranked?.add(consumer)
    if (request.exclusive) this.#exclusive = consumer
    const active = this.#active
    if (active === undefined) this.#activate(consumer)
    else if (active.isActive && this.#displaces(consumer, active)) {
      this.displaced ??= active
      this.#deactivate(active)
      this.#activate(consumer)
    }
    return ok(consumer)
  }

  /** Returns false if the consumer was already removed. */
  remove(consumer: QueueConsumer<Request>): boolean {
    if (!this.#consumers.delete(consumer)) return false
    this.#ranked?.remove(consumer)
    if (this.#exclusive === consumer) this.#exclusive = undefined
    if (!consumer.isActive) return true
    this.#deactivate(consumer)
    if (consumer.request.exclusive && !this.#isSingleActive) this.#active = consumer
    if (!consumer.delaysHandOver) this.handOver(consumer)
    return true
  }

  /** Activates the successors of a single active or exclusive consumer. Called once its messages are requeued. */
  handOver(consumer: QueueConsumer<Request>): void {
    consumer.delaysHandOver = false
    if (this.#active !== consumer || consumer.isActive) return
    if (this.#ranked === undefined) {
      this.#selectActive()
      return
    }
    this.#active = this.#ranked.items[0]
    if (this.#active !== undefined) this.#activate(this.#active)
  }

  /** Makes the consumer the single active one. False if the active one outranks it, or is being handed over. */
  reinstate(consumer: QueueConsumer<Request>): boolean {
    const active = this.#active
    if (active === consumer) return true
    if (active?.isActive !== true) return false
    if (this.#displaces(active, consumer)) return false
    this.#deactivate(active)
    this.#activate(consumer)
    return true
  }

  /** Switches single active consumer on or off. Deactivated consumers keep their unacked messages. */
  setSingleActive(isSingleActive: boolean, isPreemptive: boolean): void {
    this.#isPreemptive = isPreemptive
    if (isSingleActive === this.#isSingleActive) return
    this.#isSingleActive = isSingleActive
    this.displaced = undefined
    this.#ranked = isSingleActive ? new PriorityHeap() : undefined
    for (const consumer of this.#consumers) this.#ranked?.add(consumer)
    this.#selectActive()
  }

  /** Makes the best consumer the only active one, or activates all if the queue has no single active consumer. */
  #selectActive(): void {
    this.#active = this.#ranked?.items[0]
    for (const consumer of this.#consumers) {
      const isWanted = !this.#isSingleActive || consumer === this.#active
      if (isWanted && !consumer.isActive) this.#activate(consumer)
      else if (!isWanted && consumer.isActive) this.#deactivate(consumer)
    }
  }

  #displaces(consumer: QueueConsumer<Request>, other: QueueConsumer<Request>): boolean {
    return (this.#isPreemptive || consumer.request.isPreferred === true) && consumer.priority > other.priority
  }

  #activate(consumer: QueueConsumer<Request>): void {
    consumer.isActive = true
    this.groups.join(consumer)
    if (this.#isSingleActive) this.#active = consumer
    if (this.displaced === consumer) this.displaced = undefined
  }

  #deactivate(consumer: QueueConsumer<Request>): void {
    consumer.isActive = false
    this.groups.leave(consumer)
  }
}
