/**
 * Carries messages of a queue that is led here to other places. One is held back while it is under way, and leaves when its new place has
 * confirmed it: whatever fails, it is in one of the two; in both, if this node ends in between.
 */
import { ByteWriter, type FieldTable, rewriteContent } from '@warren/codec'
import type { ExchangeName, LogIndex } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { InternalPublisher, type PublishingDependencies } from '../../publishing/internal-publisher.ts'
import type { MessagePeek, PeekedMessage } from './message-peek.ts'

/** Where one message goes, as a publish would name it. */
export interface MoveTarget {
  readonly exchange: ExchangeName
  readonly routingKey: string
  /** Of the header CC. */
  readonly extraKeys: readonly string[]
  /** What its readers are told of its address; absent: what they were told so far. */
  readonly address?: { readonly exchange: string; readonly routingKey: string }
  readonly headers: FieldTable
}

/** `absent`: it neither waits nor rests in the queue; `skipped`: there was no target for it; `refused`: no queue has taken it, or not each one. */
export type MoveOutcome = 'moved' | 'absent' | 'skipped' | 'refused'

interface MovingQueue {
  readonly record: QueueRecord
  readonly machine: {
    pull(index: LogIndex): boolean
    settle(index: LogIndex, outcome: 'ack' | 'return', nowMs: number): boolean
  }
  readonly pump: { markIfBusy(): void }
  peek(): MessagePeek
}

interface MoveRequest {
  readonly index: LogIndex
  /** It stays where it is, too. */
  readonly isCopy: boolean
  /** Undefined when it is to stay; `nowhere`: it is dropped. The message may be looked at during the call. */
  readonly targetOf: (message: PeekedMessage) => MoveTarget | 'nowhere' | undefined
  /** Once. */
  readonly done: (outcome: MoveOutcome) => void
}

/** Asked for, and not under way: one before them is yet to come from the disk, or there was no room. */
const WAITING_MAX = 256

export class MessageMover {
  readonly #queue: MovingQueue
  readonly #publisher: InternalPublisher
  readonly #content = new ByteWriter()
  #waiting: MoveRequest[] = []
  #isReading = false

  constructor(queue: MovingQueue, publishing: PublishingDependencies) {
    this.#queue = queue
    this.#publisher = new InternalPublisher({ ...publishing, onRoom: () => this.#moveNext() })
  }

  /** Whether one more may be asked for now. */
  hasRoom(): boolean {
    return this.#waiting.length < WAITING_MAX && this.#publisher.hasRoom()
  }

  /**
   * They leave in the order in which they are asked for. What stays is not touched. One that is refused comes back as redelivered, for a
   * later one may have been handed out meanwhile.
   */
  move(request: MoveRequest): void {
    this.#waiting.push(request)
    this.#moveNext()
  }

  /** The queue is led here no longer: nobody hears what becomes of those that are under way, and they are still in the log. */
  close(): void {
    this.#waiting = []
    this.#publisher.close()
  }

  #moveNext(): void {
    while (!this.#isReading && this.#publisher.hasRoom()) {
      const next = this.#waiting.shift()
      if (next === undefined) return
      this.#moveOne(next)
    }
  }

  #moveOne({ index, isCopy, targetOf, done }: MoveRequest): void {
    const queue = this.#queue
    let isLate = false
    this.#isReading = true
    queue.peek().read(index, (message) => {
      this.#isReading = false
      const target = message === undefined ? undefined : targetOf(message)
      if (message === undefined) done('absent')
      else if (target === undefined) done('skipped')
      else if (!isCopy && !queue.machine.pull(index)) done('absent')
      else if (target === 'nowhere') {
        if (queue.machine.settle(index, 'ack', 0)) queue.pump.markIfBusy()
        done('moved')
      } else
        this.#publish(message, target, (outcome) => {
          if (!isCopy && queue.machine.settle(index, outcome === 'moved' ? 'ack' : 'return', 0)) queue.pump.markIfBusy()
          done(outcome)
        })
      if (isLate) this.#moveNext()
    })
    isLate = true
  }

  #publish(
    { source, contentStart, contentEnd }: PeekedMessage,
    target: MoveTarget,
    end: (outcome: MoveOutcome) => void,
  ): void {
    const { address, headers, ...way } = target
    const content = this.#content
    content.reset()
    rewriteContent(source, contentStart, contentEnd, { ...address, headers }, content)
    let reached = 0
    const message = {
      ...way,
      headers,
      vhost: this.#queue.record.vhost,
      hiddenKeys: [],
      isDeadLetter: false,
      goesTo: () => true,
      reached: () => {
        reached += 1
      },
      ended: (isSafe: boolean) => end(isSafe && reached > 0 ? 'moved' : 'refused'),
    }
    this.#publisher.publish(message, content.buffer, 0, content.length)
  }
}
