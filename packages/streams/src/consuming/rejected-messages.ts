/** Publishes the messages that members of groups reject to their dead-letter exchanges, or to the stream's retention queue if those route them to no queue. */

import type { TurnMember } from '@warren/broker'
import {
  type DeadLetterFacts,
  DroppedStore,
  forwardedFrom,
  InternalPublisher,
  type OutgoingMessage,
  PublishQueue,
  writeDeadLetter,
} from '@warren/broker'
import { ByteWriter } from '@warren/codec'
import type { QueueUid, Timer } from '@warren/kernel'
import { DEFAULT_EXCHANGE, droppedQueueName, type QueueRecord } from '@warren/model'
import type { ConsumerDependencies, GroupOptions, StreamMessage } from './consume-options.ts'
import type { ContentCache, ContentFormat } from './content-cache.ts'
import type { MessageLookup } from './message-lookup.ts'
import { STEP_BYTES, TURN_BYTES_MAX } from './stream-subscription.ts'

const RETRY_MS = 1_000
/** A stopping feed waits this long for a message that it cannot read. The next member then receives it again. */
const STOPPING_READ_MS = 5_000

/** `isUnroutable`: the message has reached no queue, and the next attempt must retain it. */
type AttemptEnded = (isSafe: boolean, isUnroutable?: boolean) => void

export class RejectedMessages {
  readonly #dependencies: ConsumerDependencies
  readonly #contents: ContentCache
  readonly #publisher: InternalPublisher
  readonly #queue: PublishQueue
  /** By stream, the callbacks that wait for the declaration of its retention queue. */
  readonly #awaitingStore = new Map<QueueUid, (() => void)[]>()
  #isClosed = false

  constructor(dependencies: ConsumerDependencies, contents: ContentCache) {
    this.#dependencies = dependencies
    this.#contents = contents
    this.#publisher = new InternalPublisher(dependencies)
    this.#queue = new PublishQueue(dependencies, this.#publisher)
  }

  /**
   * `ended` gets true once every target queue has the message, and at once without a dead-letter exchange. `reached` is
   * as in `Publication`. `begun` is called when the message has had its turn, possibly during this call. `isRetained`
   * sends the message to the retention queue.
   */
  publish(
    message: StreamMessage,
    format: ContentFormat,
    group: GroupOptions | undefined,
    reached: Set<QueueUid>,
    ended: AttemptEnded,
    begun: () => void,
    isRetained = false,
  ): void {
    if (this.#isClosed) return
    const exchange = group?.deadLetterExchange
    if (group === undefined || exchange === undefined) {
      begun()
      ended(true)
      return
    }
    const { record } = message.stream
    const { name, vhost } = record
    const facts: DeadLetterFacts = {
      queue: name,
      ending: 'rejected',
      timeSeconds: Math.floor(this.#dependencies.clock.wallMs() / 1000),
      exchange: isRetained ? undefined : exchange,
      routingKey: isRetained ? undefined : group.deadLetterRoutingKey,
      ...forwardedFrom(record, message.source, undefined),
      recentDeaths: 0,
    }
    const contents = this.#contents
    contents.convert(message, format)
    const writer = new ByteWriter(contents.end - contents.start)
    const deadLetter = writeDeadLetter(contents.source, contents.start, contents.end, facts, writer)
    const outgoing: OutgoingMessage = {
      ...deadLetter,
      vhost,
      exchange,
      isDeadLetter: true,
      ...(isRetained && { exchange: DEFAULT_EXCHANGE, routingKey: droppedQueueName(name), extraKeys: [] }),
      reached,
      ended: (isSafe) => (isSafe && reached.size === 0 ? this.#unroutable(record, isRetained, ended) : ended(isSafe)),
    }
    this.#queue.add(vhost, () => {
      if (this.#isClosed) return false
      this.#publisher.publish(outgoing, writer.buffer, 0, writer.length)
      begun()
      return false
    })
  }

  /** `wasRetained`: the retention queue is missing too, so its declaration has failed or it was deleted. */
  #unroutable(record: QueueRecord, wasRetained: boolean, ended: AttemptEnded): void {
    const scheduleFlush = (): void => {
      const waiting = this.#awaitingStore.get(record.uid) ?? []
      this.#awaitingStore.delete(record.uid)
      if (!this.#isClosed) for (const retry of waiting) retry()
    }
    const store = new DroppedStore({ record, scheduleFlush }, this.#dependencies)
    if (store.unroutableSettings === undefined) {
      const detail = 'the dead-lettered message reached no queue'
      this.#dependencies.refusals.record({ cause: 'unroutable', outcome: 'drop', queue: record, detail })
      ended(true)
      return
    }

    // A repeated failure waits for the next retry, and lets a stopping member leave.
    const retry = (): void => ended(false, !wasRetained)
    const waiting = this.#awaitingStore.get(record.uid)
    if (waiting !== undefined) {
      waiting.push(retry)
      return
    }
    this.#awaitingStore.set(record.uid, [retry])
    if (store.isReady(true)) scheduleFlush()
  }

  close(): void {
    this.#isClosed = true
    this.#publisher.close()
  }
}

/** `abandoned`: the feed has stopped, and the message is not finished. */
export type RejectionOutcome = 'deadLettered' | 'removed' | 'abandoned'

interface RejectionHost {
  /** As `RejectedMessages.publish`. */
  publish(
    message: StreamMessage,
    reached: Set<QueueUid>,
    ended: AttemptEnded,
    begun: () => void,
    isRetained: boolean,
  ): void
  /** Called once for each `add`. */
  ended(offset: number, outcome: RejectionOutcome): void
}

interface Rejection {
  readonly offset: number
  readonly reached: Set<QueueUid>
  readonly isRetained: boolean
}

/** The rejected messages of one feed, until their dead-letter queues have them. Each attempt reads its message again. */
export class PendingRejections implements TurnMember {
  isFlushScheduled = false
  /** The messages that have not ended. */
  size = 0
  readonly #lookup: MessageLookup
  readonly #host: RejectionHost
  readonly #dependencies: Pick<ConsumerDependencies, 'turn' | 'timers'>
  /** In descending order of their offsets, unless `#isUnsorted`. */
  readonly #unread: Rejection[] = []
  #isUnsorted = false
  #isStopping = false
  /** A copy of a message waits for its turn. No further message is read meanwhile, which bounds the memory. */
  #isPublishWaiting = false
  #readDeadline: Timer | undefined = undefined

  constructor(
    createLookup: (readable: () => void) => MessageLookup,
    host: RejectionHost,
    dependencies: Pick<ConsumerDependencies, 'turn' | 'timers'>,
  ) {
    this.#lookup = createLookup(() => dependencies.turn.queueDirty(this))
    this.#host = host
    this.#dependencies = dependencies
  }

  add(offset: number): void {
    this.size += 1
    this.#read({ offset, reached: new Set(), isRetained: false })
  }

  /** From now on, a failed attempt is the last one. */
  stop(): void {
    this.#isStopping = true
    this.#dependencies.turn.queueDirty(this)
  }

  flush(): void {
    const unread = this.#unread
    const lookup = this.#lookup
    if (this.#isUnsorted) unread.sort((one, other) => other.offset - one.offset)
    this.#isUnsorted = false
    for (let bytesLeft = TURN_BYTES_MAX; bytesLeft > 0; bytesLeft -= STEP_BYTES + lookup.workBytes) {
      if (this.#isPublishWaiting) return
      const rejection = unread.at(-1)
      const step = rejection === undefined ? 'idle' : lookup.step(rejection.offset)
      if (rejection === undefined || step === 'idle') {
        if (this.#isStopping) this.#limitWait()
        return
      }
      if (step === 'reading') continue
      unread.pop()
      this.#readDeadline?.cancel()
      this.#readDeadline = undefined
      if (step === 'removed') this.#end(rejection, 'removed')
      else this.#publish(step, rejection)
      lookup.forgetMessage()
    }
    this.#dependencies.turn.queueDirty(this)
  }

  #read(rejection: Rejection): void {
    this.#unread.push(rejection)
    this.#isUnsorted = true
    this.#dependencies.turn.queueDirty(this)
  }

  #publish(message: StreamMessage, rejection: Rejection): void {
    let hasReturned = false
    const begun = (): void => {
      this.#isPublishWaiting = false
      if (hasReturned) this.#dependencies.turn.queueDirty(this)
    }
    this.#isPublishWaiting = true
    const ended: AttemptEnded = (isSafe, isUnroutable) =>
      isUnroutable === true ? this.#read({ ...rejection, isRetained: true }) : this.#published(rejection, isSafe)
    this.#host.publish(message, rejection.reached, ended, begun, rejection.isRetained)
    hasReturned = true
  }

  #published(rejection: Rejection, isSafe: boolean): void {
    if (isSafe) this.#end(rejection, 'deadLettered')
    else if (this.#isStopping) this.#end(rejection, 'abandoned')
    else this.#dependencies.timers.after(RETRY_MS, () => this.#read(rejection))
  }

  #limitWait(): void {
    if (this.#unread.length === 0) {
      this.#lookup.close()
      return
    }
    this.#readDeadline ??= this.#dependencies.timers.after(STOPPING_READ_MS, () => {
      this.#readDeadline = undefined
      this.#lookup.close()
      for (const rejection of this.#unread.splice(0)) this.#end(rejection, 'abandoned')
    })
  }

  #end({ offset }: Rejection, outcome: RejectionOutcome): void {
    this.size -= 1
    this.#host.ended(offset, outcome)
  }
}
