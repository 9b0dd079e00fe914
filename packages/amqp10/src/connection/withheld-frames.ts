/**
 * The frames of one session that wait for the end of a resource alarm: transfers that were in flight when the window
 * closed, or that ignore it, and the frames that must not overtake them.
 */
import type { Account } from '@warren/session'
import { Code } from '../frames/performatives.ts'

/** What a waiting frame costs besides its bytes. */
export const FRAME_OVERHEAD_BYTES = 256

export class WithheldFrames {
  readonly #account: Account
  #frames: Buffer[] = []
  #head = 0
  #hasOnlyTransfers = true

  constructor(account: Account) {
    this.#account = account
  }

  get isEmpty(): boolean {
    return this.#head === this.#frames.length
  }

  /** Settlements and credit overtake transfers, so that the session's consumers keep draining their queues. */
  mustFollow(code: number): boolean {
    return !this.isEmpty && !(this.#hasOnlyTransfers && (code === Code.disposition || code === Code.flow))
  }

  add(code: number, frame: Buffer): void {
    this.#frames.push(Buffer.from(frame))
    this.#hasOnlyTransfers &&= code === Code.transfer
    this.#account.charge('input', frame.length + FRAME_OVERHEAD_BYTES)
  }

  take(): Buffer | undefined {
    const frame = this.#frames[this.#head]
    if (frame === undefined) return undefined
    this.#head += 1
    this.#account.release('input', frame.length + FRAME_OVERHEAD_BYTES)
    if (this.#head * 2 >= this.#frames.length) {
      this.#frames = this.#frames.slice(this.#head)
      this.#head = 0
    }
    this.#hasOnlyTransfers ||= this.isEmpty
    return frame
  }

  clear(): void {
    while (this.take() !== undefined) {}
  }
}
