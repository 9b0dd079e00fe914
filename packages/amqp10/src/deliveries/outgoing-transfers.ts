/**
 * Sends the messages of one session within the client's incoming window (AMQP 1.0 §2.5.6). A message starts only if the
 * window is open, so at most one message is incomplete when it closes.
 */
import type { Backpressure } from '@warren/session'
import type { FrameWriter } from '../frames/frame-writer.ts'

interface IncompleteMessage {
  readonly handle: number
  readonly isSettled: boolean
  readonly rest: Buffer
  /** Frames that must not overtake the message. */
  readonly after: Set<() => void>
}

export class OutgoingTransfers implements Backpressure {
  /** Both count without wrapping. Transfer ids number frames, and delivery ids number messages. */
  nextTransferId = 0
  nextDeliveryId = 0
  /** The frames that the client still accepts. */
  window: number
  readonly #channel: number
  readonly #frames: FrameWriter
  readonly #output: Backpressure
  #incomplete: IncompleteMessage | undefined = undefined
  #wasRefused = false

  constructor(channel: number, frames: FrameWriter, output: Backpressure, window: number) {
    this.#channel = channel
    this.#frames = frames
    this.#output = output
    this.window = window
  }

  hasCapacity(): boolean {
    if (this.window > 0) return this.#output.hasCapacity()
    this.#wasRefused = true
    return false
  }

  isFull(): boolean {
    return this.#output.isFull()
  }

  /** Hot. Requires `hasCapacity`. Returns the delivery id. */
  send(handle: number, isSettled: boolean, message: Buffer, bytes: number): number {
    this.nextDeliveryId += 1
    const sent = this.#sendFrames(handle, isSettled, message, bytes)
    if (sent < bytes)
      this.#incomplete = { handle, isSettled, rest: Buffer.from(message.subarray(sent, bytes)), after: new Set() }
    return this.nextDeliveryId - 1
  }

  /** Runs `action` once no message is incomplete. The same action waits only once. */
  whenSent(action: () => void): void {
    if (this.#incomplete === undefined) action()
    else this.#incomplete.after.add(action)
  }

  /** Applies the window of a flow. Returns true if a link that was refused can now send. */
  setWindow(nextIncomingId: number, incomingWindow: number): boolean {
    const inTransit = Math.max(0, (this.nextTransferId - nextIncomingId) | 0)
    this.window = Math.max(0, incomingWindow - inTransit)
    const incomplete = this.#incomplete
    if (incomplete !== undefined) {
      const { handle, isSettled, rest } = incomplete
      const sent = this.#sendFrames(handle, isSettled, rest, rest.length)
      if (sent < rest.length) this.#incomplete = { ...incomplete, rest: rest.subarray(sent) }
      else this.abandon(handle)
    }
    if (!this.#wasRefused || this.window === 0) return false
    this.#wasRefused = false
    return true
  }

  /** The link sends no further frame. */
  abandon(handle: number): void {
    const incomplete = this.#incomplete
    if (incomplete?.handle !== handle) return
    this.#incomplete = undefined
    for (const action of incomplete.after) action()
  }

  #sendFrames(handle: number, isSettled: boolean, message: Buffer, bytes: number): number {
    let at = 0
    while (at < bytes && this.window > 0) {
      at = this.#frames.transfer(this.#channel, handle, this.nextDeliveryId - 1, isSettled, message, at, bytes)
      this.window -= 1
      this.nextTransferId += 1
    }
    return at
  }
}
