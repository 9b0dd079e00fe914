/**
 * A WebSocket on an I/O thread, as the main thread writes to it. The headers of outgoing messages are added here, because
 * they depend on the whole message: the thread would need its own copy of a large body for each subscriber.
 */
import { type FramingOptions, MessageFramer } from '../web-socket/message-framer.ts'
import type { RingSocket } from './ring-socket.ts'

export class FramedSocket {
  readonly #socket: RingSocket
  readonly #framer: MessageFramer

  constructor(socket: RingSocket, options: FramingOptions) {
    const nothing = (): void => undefined
    this.#socket = socket
    socket.isWebSocket = true
    this.#framer = new MessageFramer(
      { write: (buffer, done = nothing) => socket.write(buffer, done), cork: nothing, uncork: nothing },
      options,
    )
  }

  get destroyed(): boolean {
    return this.#socket.destroyed
  }

  get isMidFrame(): boolean {
    return this.#framer.isMidFrame
  }

  get pendingInputBytes(): number {
    return this.#socket.pendingInputBytes
  }

  get hasIncompleteInput(): boolean {
    return this.#socket.hasIncompleteInput
  }

  get queuedInputBytes(): number {
    return this.#socket.queuedInputBytes
  }

  get isInputDelayed(): boolean {
    return this.#socket.isInputDelayed
  }

  hasCaughtUp(): boolean {
    return this.#socket.hasCaughtUp()
  }

  write(buffer: Buffer, done: () => void): void {
    if (this.#socket.destroyed) this.#framer.discard(done)
    else this.#framer.write(buffer, done)
  }

  /** Ends the writes of an incomplete frame. */
  closed(): void {
    this.#framer.discard()
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  end(): void {
    this.#socket.end()
  }

  destroy(): void {
    this.#socket.destroy()
  }
}
