/**
 * Spreads TLS handshakes over several turns of the event loop. A handshake is queued only once the client's hello has
 * arrived; otherwise hundreds of handshakes with silent clients would all be computed in the turn in which those
 * clients send it.
 */
import type { Socket } from 'node:net'

/**
 * Waits for the client's first bytes and leaves them unread. `onClose` means that it disconnected or timed out without
 * sending any.
 */
export function awaitHello(
  socket: Socket,
  timeoutMs: number,
  { onHello, onClose }: { readonly onHello: () => void; readonly onClose: () => void },
): void {
  const expire = (): void => void socket.destroy()
  socket.once('close', onClose)
  socket.once('data', (chunk: Buffer) => {
    socket.off('close', onClose).off('timeout', expire).setTimeout(0)
    socket.pause()
    socket.unshift(chunk)
    onHello()
  })
  socket.once('timeout', expire).setTimeout(timeoutMs)
  socket.resume()
}

/**
 * A handshake blocks the event loop for up to a few milliseconds. When hundreds arrive at once, only a few are answered
 * per turn, and other clients are served in between.
 */
const BEGUN_PER_TURN = 4

export class HandshakeQueue<Item> {
  readonly #begin: (item: Item) => void
  #waiting: Item[] = []
  #next = 0
  #isTurning = false

  constructor(begin: (item: Item) => void) {
    this.#begin = begin
  }

  add(item: Item): void {
    this.#waiting.push(item)
    if (this.#isTurning) return
    this.#isTurning = true
    setImmediate(() => this.#turn())
  }

  #turn(): void {
    const end = Math.min(this.#next + BEGUN_PER_TURN, this.#waiting.length)
    for (; this.#next < end; this.#next += 1) this.#begin(this.#waiting[this.#next] as Item) // Within bounds.
    if (this.#next < this.#waiting.length) {
      setImmediate(() => this.#turn())
      return
    }
    this.#waiting = []
    this.#next = 0
    this.#isTurning = false
  }
}
