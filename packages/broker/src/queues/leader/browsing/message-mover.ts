/**
 * Moves or copies messages out of a local queue. A message is withheld from consumers while it is in transit, and is
 * removed only once its targets have confirmed it. So a failure never loses it, but a crash in between leaves it in
 * both places.
 */
import { contentFrontEnd, type FieldTable, rewriteContent } from '@warren/codec'
import { type ExchangeName, headTtlMs, type LogIndex, NO_TTL, type QueueUid } from '@warren/kernel'
import { isDelayQueue, isTransactionQueue, type QueueRecord, retainedFrom } from '@warren/model'
import { BodyCopy } from '../../../publishing/body-copy.ts'
import { forwardedFrom } from '../../../publishing/forwarded-message.ts'
import { InternalPublisher, type PublishingDependencies } from '../../../publishing/internal-publisher.ts'
import { RewriteBuffer } from '../../../publishing/rewrite-buffer.ts'
import type { MessagePeek, PeekedMessage } from './message-peek.ts'

/** The destination of one message, as a publish would name it. */
export interface MoveTarget {
  readonly exchange: ExchangeName
  readonly routingKey: string
  /** The `CC` and `BCC` keys by which the message is routed. */
  readonly extraKeys: readonly string[]
  /** Replaces the message's `BCC` keys. */
  readonly hiddenKeys?: readonly string[]
  /** The exchange and routing key that consumers will see. If absent, the message keeps those that it has. */
  readonly address?: { readonly exchange: string; readonly routingKey: string }
  readonly headers: FieldTable
}

/**
 * `absent`: the message is neither ready nor delayed, or its commit is not safe yet. `skipped`: it had no target.
 * `refused`: it reached no queue, or one of the target queues did not accept it.
 */
export type MoveOutcome = 'moved' | 'absent' | 'skipped' | 'refused'

interface MovingQueue {
  readonly machine: {
    pull(index: LogIndex): boolean
    settle(index: LogIndex, outcome: 'ack' | 'return', nowMs: number): boolean
  }
  readonly pump: { scheduleFlushIfBusy(): void }
  peek(): MessagePeek
}

/** The queue may fall asleep whenever no message is in transit. */
interface MovingHandle {
  readonly record: QueueRecord
  awake(): MovingQueue
  isConcealed(index: LogIndex): boolean
}

interface MoveRequest {
  readonly index: LogIndex
  /** The message also stays in the source queue. */
  readonly isCopy: boolean
  /** Returns undefined to skip the message, or `nowhere` to drop it. The message is valid only during the call. */
  readonly targetOf: (message: PeekedMessage) => MoveTarget | 'nowhere' | undefined
  /** Called for each target queue, before `done`. */
  readonly answered?: (queue: QueueUid, isSafe: boolean) => void
  /** Called once, unless the queue closes first. */
  readonly done: (outcome: MoveOutcome) => void
}

/** The most requests that wait for a disk read or for the publisher's window. */
const WAITING_MAX = 256

export class MessageMover {
  readonly #queue: MovingHandle
  readonly #publisher: InternalPublisher
  readonly #publishing: PublishingDependencies
  readonly #content: RewriteBuffer
  #waiting: MoveRequest[] = []
  /** A message is being read from disk, or its body is being copied. */
  #isReading = false
  /** The incomplete copy, between two of its steps. */
  #body: BodyCopy | undefined = undefined
  #isClosed = false

  constructor(queue: MovingHandle, publishing: PublishingDependencies) {
    this.#queue = queue
    this.#publishing = publishing
    this.#content = new RewriteBuffer(publishing.timers)
    this.#publisher = new InternalPublisher({ ...publishing, onCapacity: () => this.#moveNext() })
  }

  /** Whether the caller may add another request. */
  hasCapacity(): boolean {
    return this.#waiting.length < WAITING_MAX && this.#publisher.hasCapacity()
  }

  /**
   * Moves the messages in request order. A skipped message is not touched. A refused one is requeued as redelivered,
   * because a later message may have been delivered meanwhile.
   */
  move(request: MoveRequest): void {
    this.#waiting.push(request)
    this.#moveNext()
  }

  /**
   * The queue has closed on this node. Pending requests are never answered, and their messages are still in the log.
   */
  close(): void {
    this.#isClosed = true
    this.#waiting = []
    this.#body?.release()
    this.#body = undefined
    this.#publisher.close()
  }

  #moveNext(): void {
    while (!this.#isReading && this.#publisher.hasCapacity()) {
      const next = this.#waiting.shift()
      if (next === undefined) return
      this.#moveOne(next)
    }
  }

  #moveOne({ index, isCopy, targetOf, answered = () => {}, done }: MoveRequest): void {
    const end = (outcome: MoveOutcome): void => {
      const queue = this.#queue.awake()
      if (!isCopy && queue.machine.settle(index, outcome === 'moved' ? 'ack' : 'return', 0))
        queue.pump.scheduleFlushIfBusy()
      done(outcome)
    }
    if (this.#queue.isConcealed(index)) {
      done('absent')
      return
    }

    let isLate = false
    this.#isReading = true
    this.#queue
      .awake()
      .peek()
      .read(index, (message) => {
        const queue = this.#queue.awake()
        this.#isReading = false
        const target = message === undefined ? undefined : targetOf(message)
        if (message === undefined) done('absent')
        else if (target === undefined) done('skipped')
        else if (!isCopy && !queue.machine.pull(index)) done('absent')
        else if (target === 'nowhere') {
          if (queue.machine.settle(index, 'ack', 0)) queue.pump.scheduleFlushIfBusy()
          done('moved')
        } else
          this.#copyInSteps(message, undefined, (copied, body) => {
            if (copied === undefined) end('absent')
            else this.#publish(copied, body, target, answered, end)
          })
        if (isLate) this.#moveNext()
      })
    isLate = true
  }

  /**
   * Copies a large body a part per turn, once memory for it is free, while later requests wait. `take` receives no
   * copy for a smaller body, and no message if it is gone meanwhile.
   */
  #copyInSteps(
    message: PeekedMessage | undefined,
    begun: BodyCopy | undefined,
    take: (message: PeekedMessage | undefined, body: BodyCopy | undefined) => void,
  ): void {
    const { messageLog, scheduler } = this.#publishing
    const content = message && { ...message, buffer: message.source }
    if (content === undefined || !BodyCopy.takesSteps(content)) {
      take(message, undefined)
      begun?.release()
      return
    }

    const account = this.#publishing.account.ofVhost(this.#queue.record.vhost)
    const gate = begun === undefined ? account.gateIfFull('copies') : undefined
    const body = gate === undefined ? (begun ?? new BodyCopy(messageLog.buffers, account, content)) : undefined
    if (body !== undefined) scheduler.charge(scheduler.sliceUnits)
    if (body?.advance(content) === true) {
      take(message, body)
      body.release()
      return
    }

    const { index } = content
    const resume = (again: PeekedMessage | undefined): void => {
      if (this.#isClosed) return
      this.#isReading = false
      this.#body = undefined
      this.#copyInSteps(again, body, take)
      this.#moveNext()
    }
    const readAgain = (): void => {
      if (!this.#isClosed) this.#queue.awake().peek().read(index, resume)
    }
    this.#isReading = true
    this.#body = body
    if (gate === undefined) scheduler.defer(scheduler.ofVhost(this.#queue.record.vhost), readAgain)
    else gate.wait({ gateOpened: readAgain })
  }

  #publish(
    peeked: PeekedMessage,
    body: BodyCopy | undefined,
    target: MoveTarget,
    answered: (queue: QueueUid, isSafe: boolean) => void,
    end: (outcome: MoveOutcome) => void,
  ): void {
    const { source, recordStart, contentStart, contentEnd } = peeked
    const { address, headers, ...route } = target
    const rewrittenEnd = body === undefined ? contentEnd : contentFrontEnd(source, contentStart)
    const writer = this.#content.begin()
    rewriteContent(source, contentStart, rewrittenEnd, { ...address, headers }, writer)
    const content = body?.withFront(writer.view()) ?? writer.view()
    const reached = new Set<QueueUid>()
    const message = {
      ...forwardedFrom(this.#queue.record, source, recordStart),
      ...route,
      headers,
      vhost: this.#queue.record.vhost,
      ttlLeftMs: this.#ttlLeftMs(peeked),
      reached,
      answered,
      ended: (isSafe: boolean) => end(isSafe && reached.size > 0 ? 'moved' : 'refused'),
    }
    this.#publisher.publish(message, content, 0, content.length)
    this.#content.trimSoon()
  }

  /** Undefined if the message has no TTL of its own, or if that TTL does not run in this queue. */
  #ttlLeftMs({ source, recordStart, arrivedMs }: PeekedMessage): number | undefined {
    const { name } = this.#queue.record
    if (isDelayQueue(name) || isTransactionQueue(name) || retainedFrom(name) !== undefined) return undefined
    const ttlMs = recordStart === undefined ? NO_TTL : headTtlMs(source, recordStart)
    if (ttlMs === NO_TTL) return undefined
    const ageMs = Math.max(0, Math.floor(this.#publishing.clock.wallMs() - arrivedMs))
    return Math.max(0, ttlMs - ageMs)
  }
}
