/** Both ends of a connection inside this process: the broker has one as its transport, an inner client the other. */

import type { Broker, Transport } from '@warren/amqp'
import type { Principal, TransportFacts } from '@warren/broker'
import type { BasicProperties } from '@warren/codec'
import type { Timers } from '@warren/kernel'
import type { ClientLink, InnerClient } from '@warren/operations'

export function connectInside(broker: Broker, client: InnerClient, timers: Timers): ClientLink {
  const transport = new InnerTransport(broker, client, timers)
  const connection = broker.accept(transport)
  transport.onBytes = (bytes) => connection.receive(bytes, bytes.length)
  transport.onClosed = () => connection.transportClosed(undefined)
  return transport
}

type Written = { readonly buffer: Buffer; readonly done: () => void }

class InnerTransport implements Transport, ClientLink {
  readonly facts: TransportFacts
  readonly vouchedUser: string | undefined
  readonly insider: Principal | undefined
  onBytes: (bytes: Buffer) => void = () => undefined
  onClosed: () => void = () => undefined
  readonly #broker: Broker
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

  constructor(broker: Broker, client: InnerClient, timers: Timers) {
    this.#broker = broker
    this.#client = client
    this.#timers = timers
    this.vouchedUser = client.vouchedUser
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

  contentRefusal(user: Principal, properties: BasicProperties, bodyBytes: number): string | undefined {
    return this.#broker.contentError(user, properties, bodyBytes)?.message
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
