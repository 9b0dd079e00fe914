/** How long the messages of a queue wait, and how many of them do so on disk only. */
import { headArrival } from '@warren/kernel'
import type { QueueMachine } from '@warren/queue'
import type { LocatedMessage, MessageLog } from '@warren/storage'
import type { LocalRequest } from '../../../queue-operations.ts'
import type { NodeCounts } from '../../../statistics/node-counts.ts'
import type { TurnTime } from '../../../turn.ts'

/** Contents leave memory by the chunk, whatever queue they are of: so it is not counted, but looked up for so many, evenly spread. */
const SAMPLES_MAX = 64

/** Those that came back, or were here before the queue was opened, count only while they wait. */
export interface QueueWaits {
  /** Messages that were handed out for the first time, and how long they had waited by then. */
  readonly waitedCount: number
  readonly waitedMs: number
  /** Of the one that waits longest; absent when none waits. */
  readonly oldestWaitMs?: number
  /** Ready ones whose contents are only on disk, by samples; absent when there are none. */
  readonly messagesPagedOut?: number
}

export interface WaitDependencies {
  readonly messageLog: MessageLog
  readonly time: TurnTime
  readonly counts: NodeCounts
}

export class MessageWaits {
  readonly #machine: QueueMachine<LocalRequest>
  readonly #dependencies: WaitDependencies
  #waitedCount = 0
  #waitedMs = 0

  constructor(machine: QueueMachine<LocalRequest>, dependencies: WaitDependencies) {
    this.#machine = machine
    this.#dependencies = dependencies
  }

  /** Hot. The message is handed out for the first time. */
  ended({ buffer, recordStart }: LocatedMessage): void {
    const waitedMs = this.#since(headArrival(buffer, recordStart))
    this.#waitedCount += 1
    this.#waitedMs += waitedMs
    this.#dependencies.counts.waits.add(waitedMs)
  }

  /** Asked of ten thousand queues for one list: spreads would cost more than all the rest. */
  facts(): QueueWaits {
    const facts: { -readonly [Name in keyof QueueWaits]: QueueWaits[Name] } = {
      waitedCount: this.#waitedCount,
      waitedMs: this.#waitedMs,
    }
    const oldestWaitMs = this.oldestMs()
    if (oldestWaitMs !== undefined) facts.oldestWaitMs = oldestWaitMs
    const messagesPagedOut = this.#pagedOut()
    if (messagesPagedOut > 0) facts.messagesPagedOut = messagesPagedOut
    return facts
  }

  /** Undefined when no message waits. */
  oldestMs(): number | undefined {
    const first = this.#machine.held.firstReady()
    if (first === undefined) return undefined
    const { messageLog } = this.#dependencies
    messageLog.readHead(first)
    return this.#since(messageLog.head.arrivalMs)
  }

  #pagedOut(): number {
    const { readyCount, held } = this.#machine
    const { messageLog } = this.#dependencies
    const samples = messageLog.hasPagedOut ? Math.min(SAMPLES_MAX, readyCount) : 0
    let pagedOut = 0
    for (let i = 0; i < samples; i += 1) {
      // Those that have come back stand in no line, and are taken for the first one.
      const position = held.positionAhead(Math.floor(((i + 0.5) * readyCount) / samples)) ?? held.firstReady()
      if (position !== undefined && messageLog.paging.isPagedOut(position)) pagedOut += 1
    }
    return pagedOut === 0 ? 0 : Math.round((readyCount * pagedOut) / samples)
  }

  #since(arrivalMs: number): number {
    return Math.max(0, this.#dependencies.time.wallMs - arrivalMs)
  }
}
