/** A client that writes prepared bytes as fast as a simulated node reads them, and collects what the node sends. */
import type { Protocol, ProtocolConnection, Transport } from '@warren/session'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { READ_BYTES } from '../network/sim-reader.ts'

export class RawClient implements Transport {
  readonly facts = { peerHost: '127.0.0.1', peerPort: 0, host: '127.0.0.1', port: 5672 }
  /** One character for each byte. */
  received = ''
  isClosed = false
  readonly #host: SimBroker
  readonly #closed: () => void
  #connection: ProtocolConnection | undefined
  #unsent = Buffer.alloc(0)
  #isPaused = false
  #closesWhenSent = false

  constructor(host: SimBroker, protocol: Protocol, closed: () => void = () => {}) {
    this.#closed = closed
    this.#host = host
    this.#connection = protocol.accept(this, host.broker)
  }

  send(bytes: Buffer): void {
    this.#unsent = Buffer.concat([this.#unsent, bytes])
    this.#readSoon()
  }

  /** The socket closes right after the node has read the last byte, although it may not have handled it. */
  closeWhenSent(): void {
    this.#closesWhenSent = true
  }

  write(buffer: Buffer, done: () => void): void {
    this.received += buffer.toString('latin1')
    this.#host.timers.soon(done)
  }

  pauseReading(): void {
    this.#isPaused = true
  }

  resumeReading(): void {
    this.#isPaused = false
    this.#readSoon()
  }

  end(): void {
    this.destroy()
  }

  destroy(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.#closed()
    this.#host.timers.soon(() => {
      this.#connection?.transportClosed()
      this.#connection = undefined
    })
  }

  #readSoon(): void {
    this.#host.timers.soon(() => {
      if (this.#isPaused || this.isClosed || this.#unsent.length === 0) return
      const chunk = Buffer.from(this.#unsent.subarray(0, READ_BYTES))
      this.#unsent = this.#unsent.subarray(chunk.length)
      this.#connection?.receive(chunk, chunk.length)
      chunk.fill(0xee) // A socket's buffer is overwritten too.

      if (this.#unsent.length > 0) this.#readSoon()
      else if (this.#closesWhenSent) this.destroy()
    })
  }
}
