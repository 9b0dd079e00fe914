/**
 * Decides whether a client's socket is read, for every protocol. Other code only reports why the connection waits.
 *
 * READ-1 A connection is read at full speed unless it has a reason to wait. The reasons are independent of each other.
 * READ-2 Outside an alarm, a waiting connection is read slowly, so that its TCP window reopens twice a second. A client
 * with `TCP_USER_TIMEOUT`, such as py-amqp and Celery, disconnects itself when the window stays closed for a second.
 * READ-3 That input stays in the transport, as if the socket had a larger buffer, so it passes no gate or rate limit. It
 * is charged to `waitingInput`, and slow reading stops at the connection's limit and at that of the share.
 * READ-4 Unsent output is a reason to wait only if the client leaves too many responses unread (`Outbox.mayRespond`).
 * READ-5 A closing connection is read despite its earlier reasons, so that the client's part of the close arrives.
 */

import { assert } from '@warren/kernel'
import type { Account, FlowGate, Lease } from '@warren/resources'
import type { ClientTransport, SlowReader } from './transport.ts'

/** One read from a socket. Linux reopens a window only for whole segments, of up to 64 KiB each. */
const STEP_BYTES_MIN = 262_144
/** Linux also waits until a sixteenth of the receive buffer is free, and lets that buffer grow to 32 MiB. */
const STEP_BYTES_MAX = 2_097_152 + STEP_BYTES_MIN
/** The receive buffer grows with the speed at which it was read, so a step needs only this part of the fastest round. */
const PEAK_PART = 1 / 2
/** The steps of one round take this part of the free share, so that it lasts for a wait of many seconds. */
const ROUND_PART = 1 / 16
/** A publisher that stays faster than its queues gains nothing from more, and its confirms would come ever later. */
const WAITING_BYTES_MAX = 67_108_864

/** The reasons that have one reporter each. */
const REASONS = {
  /** The connection has used its share of the turn. */
  turn: 1,
  /** `MemoryGuard` has no memory for the rest of a large message. */
  memory: 2,
  alarm: 4,
  /** The client has left too many responses unread. */
  responses: 8,
  /** The protocol's close needs a pause. It is the only reason that applies after `releaseAll`. */
  close: 16,
  /** Only the input that was already read may pass an alarm (GUARD-13). */
  pass: 32,
} as const

type WaitReason = keyof typeof REASONS

/** `Reading` as protocols see it. */
export type ProtocolReading = Pick<
  Reading,
  | 'isPaused'
  | 'waitingBytes'
  | 'pauseForResponses'
  | 'backlogChanged'
  | 'readDuringRequest'
  | 'pauseForClose'
  | 'releaseAll'
>

export class Reading implements SlowReader {
  readonly #transport: ClientTransport
  readonly #account: Account
  readonly #backlogBytesMax: number
  /** A set of `REASONS`. */
  #reasons = 0
  /** The requests that hold the input until they are answered. */
  #requests = 0
  #isReadDuringRequest = false
  /** Both are created on first use, because most connections never need them. */
  #gates: Map<FlowGate, { gateOpened(): void }> | undefined = undefined
  #fullBacklogs: Set<object> | undefined = undefined
  #isPaused = false
  #isReleased = false
  /** Pays for the input that was read slowly. Created on first use. */
  #waiting: Lease | undefined = undefined
  /** The slow read that is in progress. */
  #step: { bytesLeft: number; readonly shareFilled: () => void } | undefined = undefined
  #roundBytes = 0
  #peakRoundBytes = 0

  /** `backlogBytesMax` is the limit for `backlogChanged`. */
  constructor(transport: ClientTransport, account: Account, backlogBytesMax: number) {
    this.#transport = transport
    this.#account = account
    this.#backlogBytesMax = backlogBytesMax
  }

  /** The protocol gets no input, although the socket may be read slowly. */
  get isPaused(): boolean {
    return this.#isPaused
  }

  /** The connection is closing, so it expects no further message. */
  get isReleased(): boolean {
    return this.#isReleased
  }

  /** A queue, a lane or the log is applying backpressure. */
  get isInFlow(): boolean {
    return this.#gates !== undefined && this.#gates.size > 0
  }

  /** The protocol has input that waits for a request, a gate or a busy channel. */
  get isBusy(): boolean {
    const hasRequest = this.#requests > (this.#isReadDuringRequest ? 1 : 0)
    return hasRequest || this.isInFlow || (this.#fullBacklogs?.size ?? 0) > 0
  }

  /** The memory of the input that was read slowly, and that the protocol has not received yet. */
  get slowBytes(): number {
    return this.#waiting?.bytes ?? 0
  }

  /** All input that waits in the transport. */
  get waitingBytes(): number {
    return this.slowBytes + (this.#transport.queuedInputBytes ?? 0)
  }

  /** Idempotent. */
  setWaiting(reason: WaitReason, isWaiting: boolean): void {
    if (this.#isReleased && reason !== 'close') return
    this.#reasons = isWaiting ? this.#reasons | REASONS[reason] : this.#reasons & ~REASONS[reason]
    this.#decide()
  }

  requestBegun(): void {
    this.#requests += 1
    this.#decide()
  }

  requestEnded(): void {
    this.#requests -= 1
    assert(this.#requests >= 0, 'a request ends once')
    this.#decide()
  }

  /** While set, one waiting request is no reason to wait, because the protocol answers pings meanwhile. */
  readDuringRequest(isReading: boolean): void {
    this.#isReadDuringRequest = isReading
    this.#decide()
  }

  /** READ-4. For `ConnectionDriver`. */
  pauseForResponses(isPaused: boolean): void {
    this.setWaiting('responses', isPaused)
  }

  /** The input of a closing connection has to stay in its socket. The next `releaseAll` ends the pause too. */
  pauseForClose(isPaused: boolean): void {
    this.setWaiting('close', isPaused)
  }

  /** `owner`, such as a busy channel, now holds `bytes` of complete frames that it cannot process yet. */
  backlogChanged(owner: object, bytes: number): void {
    if (bytes > this.#backlogBytesMax) {
      this.#fullBacklogs ??= new Set()
      this.#fullBacklogs.add(owner)
    } else if (this.#fullBacklogs === undefined) return
    else this.#fullBacklogs.delete(owner)
    this.#decide()
  }

  waitAtGate(gate: FlowGate): void {
    this.#gates ??= new Map()
    if (this.#isReleased || this.#gates.has(gate)) return
    const waiter = {
      gateOpened: (): void => {
        this.#gates?.delete(gate)
        this.#decide()
      },
    }
    this.#gates.set(gate, waiter)
    this.#decide()
    gate.wait(waiter)
  }

  /** READ-5. Ends all waits and ignores future ones. */
  releaseAll(): void {
    for (const [gate, waiter] of this.#gates ?? []) gate.forget(waiter)
    this.#gates = undefined
    this.#reasons = 0
    this.#isReleased = true
    this.#endStep()
    this.#decide()
  }

  /** The connection has left the node. */
  close(): void {
    this.releaseAll()
    this.#waiting?.release()
  }

  /** Hot path. The protocol has received a chunk. */
  received(bytes: number): void {
    this.#roundBytes += bytes
  }

  /** Call it twice a second. Returns whether the connection waits, and can be passed to `readSlowly`. */
  endRound(): boolean {
    this.#peakRoundBytes = Math.max(this.#peakRoundBytes, this.#roundBytes)
    this.#roundBytes = 0
    this.#endStep()
    if (this.#isReleased || this.#transport.readSlowly === undefined) return false
    if ((this.#reasons & REASONS.close) !== 0) return false
    return this.#isPaused || this.slowBytes > 0
  }

  /** READ-2. Reads one step from each of a node's waiting connections. */
  static readSlowly(waiting: readonly Reading[]): void {
    // All of these sockets may be readable at once, so each one must stop before its own next read.
    const shareFilled = (): void => {
      for (const reading of waiting) reading.#endStep()
    }
    for (const reading of waiting) reading.#beginStep(waiting.length, shareFilled)
  }

  slowInputAdded(bytes: number, heldBytes: number): void {
    this.slowInputRemoved(heldBytes)
    const step = this.#step
    if (step === undefined) return

    step.bytesLeft -= bytes
    const share = this.#account.node.shares.waitingInput
    if (share.bytes >= share.limitBytes) step.shareFilled()
    else if (step.bytesLeft <= 0 || !this.#hasMemory) this.#endStep()
  }

  slowInputRemoved(heldBytes: number): void {
    this.#waiting?.resize(heldBytes)
  }

  /** READ-3. Connections that stop at a fair share leave memory for those that begin to wait later. */
  get #hasMemory(): boolean {
    return this.slowBytes < WAITING_BYTES_MAX && !this.#account.hasFairShare('waitingInput')
  }

  #beginStep(waitingCount: number, shareFilled: () => void): void {
    if (this.#isReleased || !this.#hasMemory) return
    const affordableBytes = (this.#account.freeBytes('waitingInput') * ROUND_PART) / waitingCount
    const bytes = Math.min(STEP_BYTES_MAX, this.#peakRoundBytes * PEAK_PART, affordableBytes)
    this.#waiting ??= this.#account.lease('waitingInput')
    this.#step = { bytesLeft: Math.max(STEP_BYTES_MIN, bytes), shareFilled }
    this.#transport.readSlowly?.(this, true)
  }

  #endStep(): void {
    if (this.#step === undefined) return
    this.#step = undefined
    this.#transport.readSlowly?.(this, false)
  }

  #decide(): void {
    const mustWait = this.#reasons !== 0 || (this.isBusy && !this.#isReleased)
    if (mustWait === this.#isPaused) return

    this.#isPaused = mustWait
    if (mustWait) this.#transport.pauseReading()
    else this.#transport.resumeReading()
  }
}
