/** The consuming side of a local queue: its consumers, `basic.get`, and the settlement of what they have received. */
import { tableLookup } from '@warren/codec'
import { type Clock, fail, type LogIndex, ok, type Result } from '@warren/kernel'
import { PREFERRED_ARGUMENT, QUEUE_TYPES, type QueueRecord, SELECTOR_ARGUMENT } from '@warren/model'
import type { MachineOutcome, QueueConsumer, QueueMachine } from '@warren/queue'
import type {
  ConsumeOptions,
  ConsumerFacts,
  ConsumerHandle,
  ConsumerIdentity,
  DeleteOptions,
  GotMessage,
  LocalRequest,
  QueueError,
} from '../../queue-operations.ts'
import type { Turn } from '../../turn.ts'
import type { MachineHost } from './pump/machine-host.ts'
import type { QueuePump } from './pump/queue-pump.ts'
import { RETURNED_MAX } from './pump/sliced-work.ts'
import type { QueueDeletion } from './queue-deletion.ts'
import { ConsumerSelector, ConsumerSelectors, type SelectorDependencies } from './selectors.ts'
import { ClaimedMessages } from './takeover/claimed-messages.ts'
import type { AwaitingQueue, SuspendedConsumers } from './takeover/suspended-consumers.ts'

export type GetDone = (result: Result<GotMessage | undefined, QueueError>) => void

export interface LocalConsumer extends ConsumerHandle {
  /** The lane to the consumer's node has broken, which suspends the consumer. */
  lost(): void
}

interface ConsumedQueue {
  readonly record: QueueRecord
  /** The answer to every request once the queue is closed; undefined while it is open. */
  readonly closedWith: QueueError | undefined
  readonly pump: QueuePump
  /** The queue stays awake while this is above zero. */
  pins: number
  clientReturned(): void
}

export interface ConsumerDependencies extends SelectorDependencies {
  readonly clock: Clock
  readonly turn: Turn
  readonly suspended: SuspendedConsumers
  /** The queue is in use, so its `x-expires` period starts again. */
  renew(record: QueueRecord): void
}

export class ConsumerRegistry implements AwaitingQueue {
  readonly #queue: ConsumedQueue
  readonly #host: MachineHost
  readonly #machine: QueueMachine<LocalRequest>
  readonly #pump: QueuePump
  readonly #deletion: QueueDeletion
  readonly #dependencies: ConsumerDependencies
  /** Undefined until a client claims a message. */
  #claimed: ClaimedMessages | undefined = undefined
  /**
   * The messages that prepared commits are about to remove, each with the settlement that follows an abort. `pulled`: no
   * client holds the message. Undefined if there are none.
   */
  #locked: Map<LogIndex, MachineOutcome | 'pulled' | undefined> | undefined = undefined
  #selectors: ConsumerSelectors | undefined = undefined

  constructor(queue: ConsumedQueue, host: MachineHost, deletion: QueueDeletion, dependencies: ConsumerDependencies) {
    this.#queue = queue
    this.#host = host
    this.#machine = host.machine
    this.#pump = queue.pump
    this.#deletion = deletion
    this.#dependencies = dependencies
  }

  get record(): QueueRecord {
    return this.#queue.record
  }

  /** The number of consumers, including the suspended ones (SUSPENDED-1). */
  get userCount(): number {
    return this.#machine.consumerCount + this.#dependencies.suspended.countOf(this)
  }

  /** SUSPENDED-4. Calls `proceed` once `add` can decide about this consumer, which is usually at once. */
  beforeAdd(consumer: ConsumerIdentity, proceed: () => void): void {
    if (this.#dependencies.suspended.excludes(this, consumer)) this.#verifySuspended(proceed)
    else proceed()
  }

  /** As `beforeAdd`, for the deletion of the queue. It also waits for the pending deliveries. */
  beforeDelete({ ifUnused }: DeleteOptions, proceed: () => void): void {
    const hasOnlySuspended = this.#machine.consumerCount === 0 && this.userCount > 0
    if (ifUnused && hasOnlySuspended) this.#verifySuspended(() => this.#pump.afterDeliveries(proceed))
    else this.#pump.afterDeliveries(proceed)
  }

  #verifySuspended(proceed: () => void): void {
    this.#queue.pins += 1
    this.#dependencies.suspended.verify(this, () => {
      this.#queue.pins -= 1
      proceed()
    })
  }

  /** `noAck` may differ from the option: deliveries to another node stay unacknowledged until that node has taken them. */
  add(options: ConsumeOptions, noAck: boolean): Result<LocalConsumer, QueueError> {
    if (this.#queue.closedWith !== undefined || this.#deletion.isUnderWay) return fail({ kind: 'notFound' })
    if (this.#dependencies.suspended.excludes(this, options)) return fail({ kind: 'exclusiveUse' })
    this.#pump.deliverNow()
    const { sink, exclusive, priority } = options
    const selector = this.#acquireSelector(options)
    if (!selector.ok) return fail({ kind: 'selectorRefused', text: selector.error })
    const preferred = tableLookup(options.arguments, PREFERRED_ARGUMENT)
    const isPreferred = preferred?.type === 'bool' && preferred.value
    const request = { sink, noAck, exclusive, priority, isPreferred, selector: selector.value, options }
    const added = this.#machine.addConsumer(request)
    if (!added.ok) {
      this.#releaseSelector(request)
      return fail({ kind: added.error })
    }
    this.#machine.returns.countsFailures ||= options.usesCredit === true
    this.#dependencies.suspended.added(this, options)
    this.#queue.clientReturned()
    this.#claimed?.resume(added.value)
    this.#pump.scheduleFlushIfBusy()
    return ok(this.#handleOf(added.value))
  }

  /** The queue is in use, so its `x-expires` period starts again. */
  renewLease(): void {
    this.#dependencies.renew(this.#queue.record)
  }

  /** Whether a commit has locked a message, or a client holds one from an earlier leader. */
  get hasHolders(): boolean {
    return this.#locked !== undefined || this.#claimed?.isEmpty === false
  }

  suspensionsEnded(): void {
    this.#consumerLeft(() => {})
  }

  close(): void {
    this.#dependencies.suspended.forget(this)
    this.#selectors?.close()
    this.#claimed = undefined
  }

  facts(): readonly ConsumerFacts[] {
    return this.#machine.consumers().map(({ request, isActive: active }) => {
      const { consumerTag, channelName, connectionId, user, noAck, exclusive, priority, prefetch } = request.options
      const { arguments: table } = request.options
      return {
        consumerTag,
        channelName,
        connectionId,
        user,
        noAck,
        exclusive,
        priority,
        prefetch,
        arguments: table,
        active,
      }
    })
  }

  /** `isWanted` says whether the client still waits when the queue is able to answer. */
  get(noAck: boolean, done: GetDone, isWanted: () => boolean): void {
    if (this.#deletion.delays(() => this.get(noAck, done, isWanted), done)) return
    this.renewLease() // The queue must not expire while the request waits.
    this.#queue.clientReturned()
    this.#pump.afterDeliveries(() => {
      this.renewLease()
      this.#take(noAck, done, isWanted)
    })
  }

  /**
   * Hot. Returns false, and does nothing, for a message that is not unacknowledged. The caller schedules the pump's
   * flush.
   */
  settle(index: LogIndex, outcome: MachineOutcome): boolean {
    this.#claimed?.settling(index)
    if (this.#locked?.has(index) === true) {
      this.#locked.set(index, outcome)
      return false
    }
    if (outcome === 'ack') return this.#machine.settle(index, outcome, 0)
    this.#host.traces?.settled(index, outcome)
    if (!this.#machine.settle(index, outcome, this.#dependencies.clock.nowMs())) return false
    if (outcome === 'return' && this.#machine.stored.has(index)) this.#machine.returns.undelivered(index)
    return true
  }

  /** Hot. As `settle` with `ack` for the first `count` of `indexes`, and marks the pump. */
  acknowledge(indexes: Float64Array, count: number): void {
    const { endings } = this.#machine
    let hasSettled = false
    endings.beginRun()
    for (let i = 0; i < count; i += 1) {
      const isSettled = this.settle(indexes[i] as LogIndex, 'ack') // i < count.
      hasSettled ||= isSettled
    }
    endings.endRun()
    if (hasSettled) this.#pump.scheduleFlushIfBusy()
  }

  /** Keeps a ready or unacknowledged message from being delivered or settled until `unlock`. */
  lock(index: LogIndex): void {
    this.#claimed?.applyIfDeferred(index)
    this.#locked ??= new Map()
    this.#locked.set(index, this.#machine.pull(index) ? 'pulled' : undefined)
  }

  isLocked(index: LogIndex): boolean {
    return this.#locked?.has(index) === true
  }

  /** Without `committed`, the message continues as if it had never been locked. */
  unlock(index: LogIndex, committed?: 'ack' | 'discard'): void {
    const outcome = committed ?? this.#locked?.get(index)
    this.#locked?.delete(index)
    if (this.#locked?.size === 0) this.#locked = undefined
    if (outcome === undefined || this.#host.end !== undefined) return
    if (outcome === 'pulled') this.#machine.settle(index, 'return', 0)
    else this.settle(index, outcome)
    this.#pump.scheduleFlushIfBusy()
  }

  /** As `QueueOperations.takeBack`. `outcome` is a requeue or one of its variants. */
  takeBack(indexes: Float64Array, outcome: MachineOutcome = 'requeue'): void {
    if (this.#host.end !== undefined) return
    const { sliced } = this.#pump
    sliced.beginReturn(indexes, (index) => this.settle(index, outcome))
    if (indexes.length <= RETURNED_MAX) sliced.step()
    this.#pump.scheduleFlush()
  }

  get claimed(): ClaimedMessages {
    this.#claimed ??= new ClaimedMessages(this.#machine, this.#pump, this.#dependencies.turn.sliceMessages)
    return this.#claimed
  }

  /** Gives the holders that have subscribed again their messages back. */
  resumeHolders(): void {
    this.#claimed?.resumeAll()
    this.#pump.scheduleFlushIfBusy()
  }

  #acquireSelector(options: ConsumeOptions): Result<ConsumerSelector | undefined, string> {
    const text = tableLookup(options.arguments, SELECTOR_ARGUMENT)
    if (text === undefined) return ok(undefined)
    if (text.type !== 'longstr') return fail('the selector must be a string')
    this.#selectors ??= new ConsumerSelectors(this.#queue.record.vhost, this.#dependencies)
    return this.#selectors.acquire(text.value)
  }

  #releaseSelector({ selector }: LocalRequest): void {
    if (selector instanceof ConsumerSelector) this.#selectors?.release(selector)
  }

  #handleOf(consumer: QueueConsumer<LocalRequest>): LocalConsumer {
    const machine = this.#machine
    const pump = this.#pump
    const handOver = (): void => {
      machine.handOver(consumer)
      pump.scheduleFlushIfBusy()
    }
    const creditAvailable = (): void => {
      machine.creditAvailable(consumer)
      pump.scheduleFlushIfBusy()
    }
    return {
      cancel: (done, delaysHandOver = false) => {
        consumer.delaysHandOver ||= delaysHandOver
        pump.afterDeliveries(() => this.#remove(consumer, 'cancelled', done))
      },
      handOver,
      lost: () => {
        handOver()
        this.#remove(consumer, 'lost', () => {})
      },
      deliverNow: () => pump.deliverNow(),
      creditAvailable,
      setCredit: creditAvailable,
      afterDeliveries: (done) => pump.afterDeliveriesTo(consumer, done),
      widen: () => {}, // A local queue sends nothing ahead: it asks the sink before each delivery.
    }
  }

  #remove(consumer: QueueConsumer<LocalRequest>, cause: 'cancelled' | 'lost', done: () => void): void {
    const wasThere = this.#machine.removeConsumer(consumer)
    this.#pump.scheduleFlushIfBusy()
    if (!wasThere) {
      done()
      return
    }

    this.#releaseSelector(consumer.request)
    this.#dependencies.suspended.removed(this, consumer.request.options, cause)
    this.#consumerLeft(done)
  }

  #consumerLeft(done: () => void): void {
    const isUnused = this.userCount === 0
    if (isUnused) this.renewLease()
    if (isUnused && this.record.autoDelete) this.#deletion.abandoned(done)
    else done()
  }

  #take(noAck: boolean, done: GetDone, isWanted: () => boolean): void {
    const machine = this.#machine
    const pump = this.#pump
    const { closedWith } = this.#queue
    const again = () => this.#take(noAck, done, isWanted)
    if (pump.sliced.isUnderWay) {
      pump.sliced.whenDone(again) // Bulk work began while this request waited.
      return
    }
    const isTaken = closedWith === undefined && isWanted() && machine.get(this.#dependencies.clock.nowMs())
    const mayWait = isWanted() && !machine.isHeld
    if (closedWith !== undefined) done(fail(closedWith))
    else if (isTaken) this.#answerGet(noAck, done)
    else if (mayWait && machine.isFirstPagedOut) pump.contents.whenInMemory(again)
    else if (mayWait && machine.isFirstWithheld) pump.notes.whenAllowed(again)
    else {
      machine.counts.getsEmpty += 1
      done(ok(undefined))
    }
  }

  #answerGet(noAck: boolean, done: GetDone): void {
    const { gotIndex: index, gotPosition: position, gotRedelivered: redelivered, readyCount: remaining } = this.#machine
    const { countsDeliveries } = QUEUE_TYPES[this.#queue.record.settings.type]
    this.#pump.scheduleFlush()
    this.#host.traces?.handedOut(index, position, redelivered, {})
    const content = this.#host.locate(index, position, redelivered, countsDeliveries, true)
    const { buffer: source, contentStart, contentEnd, front } = content
    done(ok({ index, redelivered, source, contentStart, contentEnd, front, remaining }))
    if (noAck && this.settle(index, 'ack')) this.#pump.scheduleFlushIfBusy()
  }
}
