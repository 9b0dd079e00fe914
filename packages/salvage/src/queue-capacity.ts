/**
 * BACKFILL-1 A saved message is sent only if its queue is within its length limits with it. Otherwise the queue would drop a
 * newer message, or dead-letter the saved one at every attempt. A client's publish that arrives after the measurement has
 * the effect that it would have had just after republishing.
 */
import { admittanceAtLength, isTransactionQueue, type QueueRecord, roleOf } from '@warren/model'
import type { PlannedLoad } from './copies/republish-preview.ts'

export const QUEUE_FULL = 'the queue is full: consume its messages, or raise its length limit'
export const NO_ANSWER = 'the queue does not answer'

/** An internal queue that refuses publishes decides for itself, because its decisions and deletions free space. */
export function needsCapacity({ name, settings }: QueueRecord): boolean {
  if (settings.messagesMax === undefined && settings.messageBytesMax === undefined) return false
  return !isTransactionQueue(name) && (settings.overflow === 'drop-head' || !roleOf(name).isInternal)
}

/** The length of a queue at one moment, and the messages that have been sent since. */
export class QueueCapacity {
  readonly #backlog: PlannedLoad
  readonly #sent: PlannedLoad

  constructor(backlog: PlannedLoad, sent: PlannedLoad = { messages: 0, bytes: 0 }) {
    this.#backlog = backlog
    this.#sent = sent
  }

  fits({ settings }: QueueRecord, bodyBytes: number): boolean {
    const count = this.#backlog.messages + this.#sent.messages + 1
    return admittanceAtLength(settings, count, this.#backlog.bytes + this.#sent.bytes + bodyBytes) === 'taken'
  }

  add(bodyBytes: number): void {
    this.#sent.messages += 1
    this.#sent.bytes += bodyBytes
  }
}
