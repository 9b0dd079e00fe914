/** The broker's Transport over one accepted socket. */
import type { Socket } from 'node:net'
import type { TransportFacts } from '@warren/broker'
import type { Fence } from '@warren/platform'
import type { Transport } from '@warren/session'

/**
 * libuv reads one socket up to 32 times in a row. A fast publisher would put megabytes into queues before anything is
 * delivered, so a socket rests until the next turn of the loop once it has read this much.
 */
const READ_BYTES_PER_TURN = 524_288

export class SocketTransport implements Transport {
  readonly facts: TransportFacts
  readonly loggedIn: () => void
  readonly #socket: Socket
  readonly #fence: Fence
  /** The broker's wish; a rest ends only when it wants to read. */
  #isPaused = false
  #readBytes = 0
  #isResting = false
  #isHeld = false

  /** `loggedIn` is called once the client has, if ever. */
  constructor(socket: Socket, fence: Fence, facts: TransportFacts, loggedIn: () => void) {
    this.#socket = socket
    this.#fence = fence
    this.facts = facts
    this.loggedIn = loggedIn
  }

  get writableBytes(): number {
    return this.#socket.writableLength
  }

  write(buffer: Buffer, done: () => void): void {
    if (this.#fence.isShut) this.#fence.wait(() => this.#socket.write(buffer, done), done)
    else this.#socket.write(buffer, done)
  }

  pauseReading(): void {
    this.#isPaused = true
    this.#socket.pause()
  }

  resumeReading(): void {
    this.#isPaused = false
    this.#readAgain()
  }

  /** No read follows until the fence is open again, but for chunks already under way. */
  holdReading(): void {
    this.#isHeld = true
    this.#socket.pause()
  }

  goOnReading(): void {
    this.#isHeld = false
    this.#readAgain()
  }

  /** After each read; has the socket rest when that was enough for one turn. */
  countRead(bytes: number): void {
    if (this.#readBytes === 0) setImmediate(() => this.#nextTurn())
    this.#readBytes += bytes
    if (this.#readBytes < READ_BYTES_PER_TURN || this.#isResting) return
    this.#isResting = true
    this.#socket.pause()
  }

  #nextTurn(): void {
    this.#readBytes = 0
    if (!this.#isResting) return
    this.#isResting = false
    this.#readAgain()
  }

  #readAgain(): void {
    if (!this.#isPaused && !this.#isResting && !this.#isHeld && !this.#socket.destroyed) this.#socket.resume()
  }

  end(): void {
    const end = () => this.#socket.end()
    if (this.#fence.isShut) this.#fence.wait(end, end)
    else end()
  }

  destroy(): void {
    this.#socket.destroy()
  }
}
