/** How long the messages of a queue wait, and how many of them are paged out. */

import { headArrival, headTtlMs, NO_TTL, type Position } from '@warren/kernel'
import type { QueueCounts } from '@warren/queue'
import type { LocatedMessage, MessageLog } from '@warren/storage'
import type { NodeCounts } from '../../../statistics/node-counts.ts'
import type { TurnTime } from '../../../turn.ts'

/** Paging works on pages that queues share, so a queue cannot count its paged-out messages. It samples this many. */
const SAMPLES_MAX = 64

export interface QueueWaits {
  /** The age of the first ready message. Absent if there is none. */
  readonly oldestWaitMs?: number
  /** An estimate of the ready messages that are paged out. Absent if there are none. */
  readonly messagesPagedOut?: number
}

export interface WaitDependencies {
  readonly messageLog: MessageLog
  readonly time: TurnTime
  readonly counts: NodeCounts
}

/** The ready messages of a queue's machine, or of a dormant queue. */
interface ReadyMessages {
  readonly readyCount: number
  readonly stored: { firstReady(): Position | undefined; positionAhead(offset: number): Position | undefined }
}

export class MessageWaits {
  readonly #machine: ReadyMessages
  readonly #dependencies: WaitDependencies

  constructor(machine: ReadyMessages, dependencies: WaitDependencies) {
    this.#machine = machine
    this.#dependencies = dependencies
  }

  /** Hot. Counts the first delivery of a message. */
  ended({ buffer, recordStart }: LocatedMessage, counts: QueueCounts): void {
    const waitedMs = this.#since(headArrival(buffer, recordStart))
    counts.waitedCount += 1
    counts.waitedMs += waitedMs
    this.#dependencies.counts.waits.add(waitedMs)
  }

  /** Hot. What remains of the message's own TTL, or `NO_TTL`. */
  ttlLeftMs({ buffer, recordStart }: LocatedMessage): number {
    const ttlMs = headTtlMs(buffer, recordStart)
    return ttlMs === NO_TTL ? NO_TTL : Math.max(0, Math.ceil(ttlMs - this.#since(headArrival(buffer, recordStart))))
  }

  /** Avoids spreads, which would dominate the cost of listing ten thousand queues. */
  facts(): QueueWaits {
    const facts: { -readonly [Name in keyof QueueWaits]: QueueWaits[Name] } = {}
    const oldestWaitMs = this.oldestMs()
    if (oldestWaitMs !== undefined) facts.oldestWaitMs = oldestWaitMs
    const messagesPagedOut = this.#pagedOut()
    if (messagesPagedOut > 0) facts.messagesPagedOut = messagesPagedOut
    return facts
  }

  /** Undefined when no message waits. */
  oldestMs(): number | undefined {
    const first = this.#machine.stored.firstReady()
    if (first === undefined) return undefined
    const { messageLog } = this.#dependencies
    messageLog.readHead(first)
    return this.#since(messageLog.head.arrivalMs)
  }

  /** Whether the first ready message has a TTL of its own. */
  hasExpiringHead(): boolean {
    const first = this.#machine.stored.firstReady()
    if (first === undefined) return false
    const { messageLog } = this.#dependencies
    messageLog.readHead(first)
    return messageLog.head.ttlMs !== NO_TTL
  }

  #pagedOut(): number {
    const { readyCount, stored } = this.#machine
    const { messageLog } = this.#dependencies
    const samples = messageLog.hasPagedOut ? Math.min(SAMPLES_MAX, readyCount) : 0
    let pagedOut = 0
    for (let i = 0; i < samples; i += 1) {
      // Requeued messages have no slot in the ring, so the first ready message stands in for them.
      const position = stored.positionAhead(Math.floor(((i + 0.5) * readyCount) / samples)) ?? stored.firstReady()
      if (position !== undefined && messageLog.paging.isPagedOut(position)) pagedOut += 1
    }
    return pagedOut === 0 ? 0 : Math.round((readyCount * pagedOut) / samples)
  }

  #since(arrivalMs: number): number {
    return Math.max(0, this.#dependencies.time.wallMs - arrivalMs)
  }
}
