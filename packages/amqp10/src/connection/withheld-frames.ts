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
  /** The handles of the links whose attach or detach waits. */
  readonly #changing = new Set<number>()
  #hasEnd = false

  constructor(account: Account) {
    this.#account = account
  }

  get isEmpty(): boolean {
    return this.#head === this.#frames.length
  }

  /**
   * Settlements and credit overtake the other frames, so that the session's consumers keep draining their queues. Credit
   * stays behind the attach or detach of its own link, and nothing overtakes an end.
   */
  mustFollow(code: number, handle: number): boolean {
    if (this.isEmpty) return false
    return this.#hasEnd || (code === Code.flow ? this.#changing.has(handle) : code !== Code.disposition)
  }

  add(code: number, handle: number, frame: Buffer): void {
    this.#frames.push(Buffer.from(frame))
    if (code === Code.attach || code === Code.detach) this.#changing.add(handle)
    this.#hasEnd ||= code === Code.end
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
    if (this.isEmpty) {
      this.#changing.clear()
      this.#hasEnd = false
    }
    return frame
  }

  clear(): void {
    while (this.take() !== undefined) {}
  }
}
