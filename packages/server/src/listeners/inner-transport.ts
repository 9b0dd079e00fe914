/** An AMQP connection inside the process, for shovels and federation links that use their own node. */
import { AMQP_0_9_1 } from '@warren/amqp'
import type { Principal, TransportFacts } from '@warren/broker'
import type { Timers } from '@warren/kernel'
import type { Broker, Transport } from '@warren/session'

/** An AMQP client inside this process. Neither method is called from inside `ClientLink.send`. */
export interface InnerClient {
  /** The address that lists show for the client. */
  readonly peerHost: string
  /** A login under this name needs no password and has these permissions. */
  readonly insider?: Principal
  received(bytes: Buffer): void
  /** The broker has taken in all that was sent. */
  drained?(): void
  closed(): void
}

export interface ClientLink {
  /** The bytes must not change afterwards. */
  send(bytes: Buffer): void
  /** Sent, and not taken in by the broker yet. */
  readonly unsentBytes: number
  /** No `received` follows until `resume`; the broker sees a client that does not read. */
  pause(): void
  resume(): void
  close(): void
}

export function connectInside(broker: Broker, client: InnerClient, timers: Timers): ClientLink {
  const transport = new InnerTransport(client, timers)
  const connection = AMQP_0_9_1.accept(transport, broker)
  transport.onBytes = (bytes) => connection.receive(bytes, bytes.length)
  transport.onClosed = () => connection.transportClosed(undefined)
  return transport
}

type Written = { readonly buffer: Buffer; readonly done: () => void }

class InnerTransport implements Transport, ClientLink {
  readonly facts: TransportFacts
  readonly insider: Principal | undefined
  onBytes: (bytes: Buffer) => void = () => undefined
  onClosed: () => void = () => undefined
  readonly #client: InnerClient
  readonly #timers: Timers
  readonly #toBroker: Buffer[] = []
  readonly #toClient: Written[] = []
  /** In bytes, as below. */
  #unsent = 0
  #written = 0
  #isPaused = false
  #isClientPaused = false
  #isClosed = false

  constructor(client: InnerClient, timers: Timers) {
    this.#client = client
    this.#timers = timers
    this.insider = client.insider
    this.facts = { peerHost: client.peerHost, peerPort: 0, host: client.peerHost, port: 0 }
  }

  get writableBytes(): number {
    return this.#written
  }

  write(buffer: Buffer, done: () => void): void {
    this.#written += buffer.length
    this.#toClient.push({ buffer, done })
    this.#timers.soon(() => this.#handOver())
  }

  pauseReading(): void {
    this.#isPaused = true
  }

  resumeReading(): void {
    this.#isPaused = false
    this.#timers.soon(() => this.#deliver())
  }

  end(): void {
    this.#timers.soon(() => this.destroy())
  }

  destroy(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#toBroker.length = 0
    this.#timers.soon(() => {
      this.#handOver()
      this.onClosed()
      this.#client.closed()
    })
  }

  get unsentBytes(): number {
    return this.#unsent
  }

  send(bytes: Buffer): void {
    this.#unsent += bytes.length
    this.#toBroker.push(bytes)
    this.#timers.soon(() => this.#deliver())
  }

  pause(): void {
    this.#isClientPaused = true
  }

  resume(): void {
    this.#isClientPaused = false
    this.#timers.soon(() => this.#handOver())
  }

  close(): void {
    this.destroy()
  }

  #deliver(): void {
    while (!this.#isPaused && !this.#isClosed) {
      const bytes = this.#toBroker.shift()
      if (bytes === undefined) return
      this.onBytes(bytes)
      this.#unsent -= bytes.length
      if (this.#toBroker.length === 0) this.#client.drained?.()
    }
  }

  /** Of a connection that has ended, the bytes go back to the broker unread. */
  #handOver(): void {
    while (!this.#isClientPaused || this.#isClosed) {
      const written = this.#toClient.shift()
      if (written === undefined) return
      this.#written -= written.buffer.length
      if (!this.#isClosed) this.#client.received(written.buffer)
      written.done()
    }
  }
}
