/**
 * Waits until a client has begun to speak, and leaves what it said unread. Only then is it known what its handshake costs now: hundreds that
 * were begun while their clients were silent would all be answered in the turn in which those speak up.
 */
import type { Socket } from 'node:net'

/** `silent`: it has gone, or was sent away after `timeoutMs`, without an octet. */
export function awaitHello(
  socket: Socket,
  timeoutMs: number,
  { spoken, silent }: { readonly spoken: () => void; readonly silent: () => void },
): void {
  const expire = (): void => void socket.destroy()
  socket.once('close', silent)
  socket.once('data', (chunk: Buffer) => {
    socket.off('close', silent).off('timeout', expire).setTimeout(0)
    socket.pause()
    socket.unshift(chunk)
    spoken()
  })
  socket.once('timeout', expire).setTimeout(timeoutMs)
  socket.resume()
}

/**
 * A handshake takes up to some milliseconds of the event loop, from the client's hello on. When hundreds of them have come at once, a few are
 * answered in each turn, and everybody else is served between them.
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
