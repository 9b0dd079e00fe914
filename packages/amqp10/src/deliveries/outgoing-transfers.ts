/**
 * Sends the messages of one session within the client's incoming window (AMQP 1.0 §2.5.6). A message starts only if the
 * window is open, so at most one message is incomplete when it closes.
 */
import type { ByteWriter } from '@warren/codec'
import type { Backpressure, Outbox, SizeEstimate } from '@warren/session'
import type { Amqp10FrameWriter } from '../frames/frame-writer.ts'
import { SplitMessage } from './split-message.ts'

export type OutgoingMessage = Pick<ByteWriter, 'buffer' | 'length'> | SplitMessage

/** A smaller piece is copied, which costs less than a view. */
const VIEW_BYTES_MIN = 400
/** A smaller part holds the sections around the body, which belong to this delivery alone. */
const SHARED_BYTES_MIN = 2_048

interface IncompleteMessage {
  readonly handle: number
  readonly isSettled: boolean
  /** The outbox holds their memory until the message ends. */
  readonly parts: readonly Buffer[]
  /** The next byte to send: its part, and its offset there. */
  part: number
  offset: number
  bytesLeft: number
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
  readonly #frames: Amqp10FrameWriter
  readonly #output: Outbox
  #incomplete: IncompleteMessage | undefined = undefined
  #wasRefused = false

  constructor(channel: number, frames: Amqp10FrameWriter, output: Outbox, window: number) {
    this.#channel = channel
    this.#frames = frames
    this.#output = output
    this.window = window
  }

  /** These deliveries wait for the client's window, so they count as its unsent output. */
  get bodies(): Outbox['bodies'] {
    return this.#output
  }

  hasCapacity(next?: SizeEstimate, isIdle?: boolean): boolean {
    if (this.window > 0) return this.#output.hasCapacity(next, isIdle)
    this.#wasRefused = true
    return false
  }

  windowBytes(nextBytes: number, isIdle: boolean): number {
    return this.#output.windowBytes(nextBytes, isIdle)
  }

  isFull(): boolean {
    return this.#output.isFull()
  }

  /** Hot. Requires `hasCapacity`. Returns the delivery id. */
  send(handle: number, isSettled: boolean, message: OutgoingMessage): number {
    const id = this.nextDeliveryId
    this.nextDeliveryId += 1
    if (message instanceof SplitMessage) {
      this.#begin(handle, isSettled, message.parts, message.length)
      return id
    }
    const { buffer, length } = message
    let at = 0
    while (at < length && this.window > 0) {
      at = this.#frames.transfer(this.#channel, handle, id, isSettled, buffer, at, length)
      this.#countFrame()
    }
    if (at < length) this.#begin(handle, isSettled, [Buffer.from(buffer.subarray(at, length))], length - at)
    return id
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
    if (this.#incomplete !== undefined) this.#continue(this.#incomplete)
    if (!this.#wasRefused || this.window === 0) return false
    this.#wasRefused = false
    return true
  }

  /** The link sends no further frame. */
  abandon(handle: number): void {
    const incomplete = this.#incomplete
    if (incomplete?.handle !== handle) return
    this.#incomplete = undefined
    for (const part of incomplete.parts) this.#output.releaseBody(part)
    for (const action of incomplete.after) action()
  }

  #begin(handle: number, isSettled: boolean, parts: readonly Buffer[], bytesLeft: number): void {
    for (const part of parts) this.#output.holdBody(part)
    this.#incomplete = { handle, isSettled, parts, part: 0, offset: 0, bytesLeft, after: new Set() }
    this.#continue(this.#incomplete)
  }

  #continue(message: IncompleteMessage): void {
    const { handle, isSettled } = message
    while (message.bytesLeft > 0 && this.window > 0) {
      const bytes = Math.min(message.bytesLeft, this.#frames.payloadBytesMax)
      message.bytesLeft -= bytes
      this.#frames.transferHead(this.#channel, handle, this.nextDeliveryId - 1, isSettled, bytes, message.bytesLeft > 0)
      this.#appendPayload(message, bytes)
      this.#countFrame()
    }
    if (message.bytesLeft === 0) this.abandon(handle)
  }

  #appendPayload(message: IncompleteMessage, bytes: number): void {
    for (let left = bytes; left > 0;) {
      const part = message.parts[message.part] as Buffer // The parts have `bytesLeft` more.
      const piece = part.subarray(message.offset, message.offset + left)
      if (piece.length < VIEW_BYTES_MIN || part.length < SHARED_BYTES_MIN) this.#output.append(piece)
      else this.#output.appendView(piece)
      left -= piece.length
      message.offset += piece.length
      if (message.offset < part.length) continue
      message.part += 1
      message.offset = 0
    }
  }

  #countFrame(): void {
    this.window -= 1
    this.nextTransferId += 1
  }
}
