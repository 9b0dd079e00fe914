/** A client's socket, which a simulated node reads once per turn in the way that libuv does. */
import type { Broker, Protocol, ProtocolConnection, Transport } from '@warren/session'

const READ_BUFFER = Buffer.alloc(262_144)
const READS_PER_POLL = 32

export class PolledSocket implements Transport {
  readonly facts = { peerHost: '127.0.0.1', peerPort: 0, host: '127.0.0.1', port: 5672 }
  /** The node's system calls that have written to the socket. */
  writes = 0
  readonly #connection: ProtocolConnection
  /** Shared by all sockets: those with unread input, in the order of its arrival. */
  readonly #readable: Set<PolledSocket>
  #input = Buffer.alloc(0)
  #inputAt = 0
  #output = Buffer.alloc(2048)
  #outputBytes = 0
  #isPaused = false

  constructor(broker: Broker, protocol: Protocol, readable: Set<PolledSocket>) {
    this.#readable = readable
    this.#connection = protocol.accept(this, broker)
  }

  /** The client writes. */
  send(parts: readonly Buffer[]): void {
    if (parts.length === 0) return
    this.#input = Buffer.concat([this.#input.subarray(this.#inputAt), ...parts])
    this.#inputAt = 0
    this.#readable.add(this)
  }

  /** The client reads. The bytes are valid until the node's next turn. */
  take(): Buffer | undefined {
    const bytes = this.#outputBytes
    this.#outputBytes = 0
    return bytes === 0 ? undefined : this.#output.subarray(0, bytes)
  }

  /** The node reads. */
  poll(): void {
    for (let reads = 0; reads < READS_PER_POLL && !this.#isPaused && this.#inputAt < this.#input.length; reads += 1) {
      const bytes = this.#input.copy(READ_BUFFER, 0, this.#inputAt)
      this.#inputAt += bytes
      this.#connection.receive(READ_BUFFER, bytes)
    }
    if (this.#inputAt === this.#input.length) this.#readable.delete(this)
  }

  write(buffer: Buffer, done: () => void): void {
    this.writeAll([buffer], buffer.length, done)
  }

  writeAll(parts: readonly Buffer[], _bytes: number, done: () => void): void {
    this.writes += 1
    for (const part of parts) this.#append(part, part.length)
    process.nextTick(done)
  }

  writeNow(buffer: Buffer, bytes: number): number {
    this.writes += 1
    this.#append(buffer, bytes)
    return bytes
  }

  pauseReading(): void {
    this.#isPaused = true
  }

  resumeReading(): void {
    this.#isPaused = false
  }

  end(): void {
    this.destroy()
  }

  destroy(): void {
    throw new Error(`the node closed a connection after sending: ${this.take()?.toString('latin1')}`)
  }

  #append(buffer: Buffer, bytes: number): void {
    const end = this.#outputBytes + bytes
    if (end > this.#output.length) this.#output = Buffer.concat([this.#output], 2 * end)
    buffer.copy(this.#output, this.#outputBytes, 0, bytes)
    this.#outputBytes = end
  }
}
