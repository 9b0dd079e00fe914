/**
 * Sends receipts in the order of their frames.
 *
 * STOMP-1 A receipt is sent only when its own message, and every earlier one of the connection, has been confirmed or
 * rejected.
 * STOMP-2 A frame that asked for a receipt and whose message was rejected gets an ERROR instead, and the connection
 * closes.
 * STOMP-6 A message without a receipt that waits for its queue's node delays only the receipt of DISCONNECT.
 */
import { type Cause, NumberRing, present } from '@warren/kernel'
import { type ConfirmSink, DeferredParts } from '@warren/session'
import { StompError } from '../frames/frame.ts'
import type { StompFrameWriter } from '../frames/frame-writer.ts'

/** The number of sent receipts above which their slots are reclaimed while others still wait. */
const SENT_SLOTS_MAX = 1024
/** The connection is not read while this many receipts wait for a confirm, or their ids have this many characters. */
const WAITING_MAX = 4_096
const WAITING_LENGTH_MAX = 131_072
/** The connection is not read either while this many outcomes wait for that of an earlier publish. */
const EARLY_MAX = 65_536

export interface ReceiptHost {
  readonly frames: StompFrameWriter
  fail(error: StompError, receiptId: string | undefined): void
  readonly lastNackCause: Cause
  /** Publishes have been confirmed or rejected. */
  publishesSettled(): void
}

export function rejection(subject: string, limit: string | undefined, cause: Cause): StompError {
  const problem = limit ?? 'it is full and rejects publishes, or its leader is unavailable'
  const text = `a queue did not accept ${subject}: ${problem}. Other queues may have a copy`
  return new StompError('Message rejected', text, cause)
}

/** STOMP-6. It is longer than the default time after which an unreachable node counts as gone. */
export const RECEIPT_WAIT_MS_MAX = 90_000

export function stillWaiting(): StompError {
  const text = 'an earlier message still waits for a queue whose node is unavailable. It arrives when that node returns'
  return new StompError('Message not stored yet', text, 'leaderUnreachable')
}

export class Receipts implements ConfirmSink {
  /** Messages without a receipt that wait for a stalled node. They delay only the receipt of DISCONNECT. */
  readonly deferred = new DeferredParts()
  /** Why the last message was rejected, with the storage or memory limit that it has exceeded, if any. */
  lastRejection: { readonly cause: Cause; readonly limit: string | undefined } | undefined = undefined
  /** The sequence number of the last publish. */
  #lastPublished = 0
  readonly #host: ReceiptHost
  /** The waiting receipts begin at `#firstId`. */
  #ids: string[] = []
  #firstId = 0
  #waitingLength = 0
  /** For each waiting receipt, the last publish before it. It is negative if the receipt belongs to that publish. */
  readonly #publishes = new NumberRing()
  /** Every publish up to this one has been confirmed or rejected. */
  #settled = 0
  /** Publishes after `#settled` that have been confirmed or rejected, and whether they were rejected. */
  readonly #early = new Map<number, boolean>()

  constructor(host: ReceiptHost) {
    this.#host = host
  }

  get isSettled(): boolean {
    return this.#settled === this.#lastPublished
  }

  get isFull(): boolean {
    return (
      this.#publishes.size >= WAITING_MAX || this.#waitingLength >= WAITING_LENGTH_MAX || this.#early.size >= EARLY_MAX
    )
  }

  /** Hot path. Call it before each publish. */
  publishing(receiptId: string | undefined): void {
    this.#lastPublished += 1
    if (receiptId === undefined) return
    this.#ids.push(receiptId)
    this.#waitingLength += receiptId.length
    this.#publishes.push(-this.#lastPublished)
  }

  /** For a frame that is complete and has no message. */
  add(receiptId: string | undefined): void {
    if (receiptId === undefined) return
    this.#ids.push(receiptId)
    this.#waitingLength += receiptId.length
    this.#publishes.push(this.#lastPublished)
    this.#advance(0)
  }

  confirmed(seqNo: number, isMultiple: boolean): void {
    if (!isMultiple) this.#early.set(seqNo, false)
    this.#advance(isMultiple ? seqNo : 0)
    this.#host.publishesSettled()
  }

  rejected(seqNo: number, limit?: string): void {
    this.lastRejection = { cause: this.#host.lastNackCause, limit }
    this.#early.set(seqNo, true)
    this.#advance(0)
    this.#host.publishesSettled()
  }

  /** Every publish up to `through` that is not in `#early` has been confirmed. */
  #advance(through: number): void {
    const early = this.#early
    let isRejected = false
    while (this.#sendDue(isRejected)) {
      const next = this.#settled + 1
      const outcome = early.size === 0 ? undefined : early.get(next)
      if (outcome === undefined && next > through) break
      if (outcome !== undefined) early.delete(next)
      isRejected = outcome === true
      this.#settled = next
    }
    if (this.#firstId === this.#ids.length || this.#firstId > Math.max(SENT_SLOTS_MAX, this.#publishes.size)) {
      this.#ids = this.#ids.slice(this.#firstId)
      this.#firstId = 0
    }
  }

  /** Sends the receipts that wait for `#settled`, whose outcome is `isRejected`. Returns false after an ERROR. */
  #sendDue(isRejected: boolean): boolean {
    const publishes = this.#publishes
    while (publishes.size > 0 && Math.abs(publishes.at(0)) <= this.#settled) {
      const id = this.#ids[this.#firstId] as string // One id for each element of the ring.
      this.#ids[this.#firstId] = ''
      this.#firstId += 1
      this.#waitingLength -= id.length
      if (publishes.shift() < 0 && isRejected) {
        const { limit, cause } = present(this.lastRejection, 'a message has been rejected')
        publishes.clear()
        this.#host.fail(rejection('the message', limit, cause), id)
        return false
      }
      this.#host.frames.receipt(id)
    }
    return true
  }
}
