/**
 * Requests that wait for a peer's answer, each with a deadline. A stall of this node does not count against it, because
 * the answer may have arrived meanwhile. Neither does a stall of a supervised peer (SUPERVISED-1).
 */
import { ByteReader, readU32, readU64 } from '@warren/codec'
import { type Clock, fail, type LogIndex, ok, type Result, type Timer, type Timers } from '@warren/kernel'
import type { GotMessage, QueueError } from '../../../../queue-operations.ts'
import { GOT_MESSAGE, GOT_REDELIVERED, readStatus, STATUS_OK } from '../../../records/wire/peer-codec.ts'

export const REQUEST_TIMEOUT_MS = 10_000
/** The leader must change the metadata, which has a timeout of 10 s itself. */
export const DELETE_TIMEOUT_MS = 15_000
/** The interval between deadline checks. A request may time out this much too late. */
const SWEEP_MS = 1_000

export interface PendingRequest {
  /**
   * Receives the answer from the offset after its request id. `buffer` is valid only during the call, unless `isOwned`.
   */
  answered(buffer: Buffer, start: number, end: number, isOwned: boolean): void
  failed(error: QueueError): void
}

/** A request whose reply is a status and, after a success, its result. */
export class AnsweredRequest implements PendingRequest {
  readonly #succeeded: (reader: ByteReader) => void
  readonly #failed: (error: QueueError) => void

  constructor(succeeded: (reader: ByteReader) => void, failed: (error: QueueError) => void) {
    this.#succeeded = succeeded
    this.#failed = failed
  }

  answered(buffer: Buffer, start: number, end: number): void {
    const reader = new ByteReader(buffer, start, end)
    const error = readStatus(reader)
    if (error === undefined) this.#succeeded(reader)
    else this.#failed(error)
  }

  failed(error: QueueError): void {
    this.#failed(error)
  }
}

/** A `basic.get`, whose reply carries the message: see `gotReply` in peer-codec.ts. */
export class GetRequest implements PendingRequest {
  readonly #done: (result: Result<GotMessage | undefined, QueueError>) => void
  readonly #taken: ((index: LogIndex) => void) | undefined

  /** `taken` is called after `done`, to settle a message that the client will not acknowledge. */
  constructor(
    done: (result: Result<GotMessage | undefined, QueueError>) => void,
    taken: ((index: LogIndex) => void) | undefined,
  ) {
    this.#done = done
    this.#taken = taken
  }

  /** The index of the message in a reply, if it has one. */
  static indexOf(buffer: Buffer, start: number): LogIndex | undefined {
    const flags = buffer[start + 1] as number // A reply has at least a header.
    if (buffer[start] !== STATUS_OK || (flags & GOT_MESSAGE) === 0) return undefined
    return readU64(buffer, start + 2) as LogIndex
  }

  answered(buffer: Buffer, start: number, end: number): void {
    const error = readStatus(new ByteReader(buffer, start, end))
    const index = GetRequest.indexOf(buffer, start)
    if (error !== undefined || index === undefined) {
      this.#done(error === undefined ? ok(undefined) : fail(error))
      return
    }
    const redelivered = ((buffer[start + 1] as number) & GOT_REDELIVERED) !== 0
    const remaining = readU32(buffer, start + 10)
    this.#done(ok({ index, redelivered, source: buffer, contentStart: start + 14, contentEnd: end, remaining }))
    this.#taken?.(index)
  }

  failed(error: QueueError): void {
    this.#done(fail(error))
  }
}

type Pending = { readonly request: PendingRequest; deadlineMs: number; readonly outlastsStall: boolean }

export class QueueRequests {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #isPeerStalled: () => boolean
  readonly #pending = new Map<number, Pending>()
  #lastId: number
  #timer: Timer | undefined = undefined

  constructor(clock: Clock, timers: Timers, lastId = 0, isPeerStalled = () => false) {
    this.#isPeerStalled = isPeerStalled
    this.#clock = clock
    this.#timers = timers
    this.#lastId = lastId
  }

  get size(): number {
    return this.#pending.size
  }

  /** Returns the request id to send. `request` is answered or failed exactly once. */
  add(request: PendingRequest, timeoutMs: number, outlastsStall = true): number {
    this.#lastId = (this.#lastId + 1) >>> 0
    this.#pending.set(this.#lastId, { request, deadlineMs: this.#clock.nowMs() + timeoutMs, outlastsStall })
    if (this.#timer === undefined) this.#sweepLater()
    return this.#lastId
  }

  /** Removes and returns a pending request. Undefined if it has timed out. */
  take(id: number): PendingRequest | undefined {
    const pending = this.#pending.get(id)
    this.#pending.delete(id)
    return pending?.request
  }

  failAll(error: QueueError): void {
    const all = [...this.#pending.values()]
    this.#pending.clear()
    this.#timer?.cancel()
    this.#timer = undefined
    for (const { request } of all) request.failed(error)
  }

  #sweepLater(): void {
    const sinceMs = this.#clock.nowMs()
    this.#timer = this.#timers.after(SWEEP_MS, () => this.#sweep(sinceMs))
  }

  #sweep(sinceMs: number): void {
    this.#timer = undefined
    if (this.#pending.size === 0) return
    const nowMs = this.#clock.nowMs()
    const ownStallMs = Math.max(0, nowMs - sinceMs - SWEEP_MS)
    const peerStallMs = this.#isPeerStalled() ? SWEEP_MS : 0
    for (const pending of this.#pending.values())
      pending.deadlineMs += ownStallMs + (pending.outlastsStall ? peerStallMs : 0)

    const late = [...this.#pending].filter(([, pending]) => pending.deadlineMs <= nowMs)
    for (const [id] of late) this.#pending.delete(id)
    if (this.#pending.size > 0) this.#sweepLater()
    for (const [, pending] of late) pending.request.failed({ kind: 'timeout' })
  }
}
