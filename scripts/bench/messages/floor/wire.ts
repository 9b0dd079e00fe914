// A TCP connection at the lowest cost that Node.js offers. All connections read into one buffer, and each sends the
// output of a turn with one system call.

import { once } from 'node:events'
import { writeSync } from 'node:fs'
import { type AddressInfo, connect, createServer, Socket, type SocketConstructorOpts } from 'node:net'
import { ByteWriter } from '@warren/codec'

const LOOPBACK = '127.0.0.1'
const READ_BYTES = 1_048_576
/** The space in front of a read for the incomplete rest of the previous one. It exceeds every message and record. */
const REST_BYTES_MAX = 262_144
const INPUT = Buffer.allocUnsafeSlow(REST_BYTES_MAX + READ_BYTES)
const READ_TARGET = INPUT.subarray(REST_BYTES_MAX)

/** Handles the complete units between `start` and `end`, and returns the offset at which the incomplete rest begins. */
export type Reader = (input: Buffer, start: number, end: number) => number

/** The socket handle inside net.Socket, which has no public type. */
interface Handle {
  readonly fd: number
  setNoDelay(isEnabled: boolean): void
}

let unflushed: Wire[] = []

function flushAll(): void {
  const wires = unflushed
  unflushed = []
  for (const wire of wires) wire.flush()
}

export class Wire {
  reader: Reader = (_input, start) => start
  readonly socket: Socket
  readonly #output = new ByteWriter()
  readonly #rest = new ByteWriter(0)

  /** Wraps an accepted handle, or connects to a port. */
  constructor(source: Handle | number) {
    const onread = { buffer: READ_TARGET, callback: (bytes: number) => this.#received(bytes) }
    this.socket =
      typeof source === 'number'
        ? connect({ host: LOOPBACK, port: source, noDelay: true, onread })
        : new Socket({ handle: source, onread } as unknown as SocketConstructorOpts)
    const close = (): unknown => this.socket.destroy()
    this.socket.on('error', close).on('end', close)
  }

  /** The bytes that the caller appends are sent at the end of the turn. */
  output(): ByteWriter {
    if (this.#output.length === 0 && unflushed.push(this) === 1) setImmediate(flushAll)
    return this.#output
  }

  flush(): void {
    const { buffer, length } = this.#output
    this.#output.reset()
    if (this.socket.destroyed) return
    const written = this.socket.writableLength === 0 ? this.#writeNow(buffer, length) : 0
    if (written < length) this.socket.write(Buffer.from(buffer.subarray(written, length)))
  }

  #writeNow(buffer: Buffer, bytes: number): number {
    try {
      return writeSync((Reflect.get(this.socket, '_handle') as Handle).fd, buffer, 0, bytes)
    } catch {
      return 0 // The socket is full or broken. The stream's own write waits, or reports the error.
    }
  }

  #received(bytes: number): boolean {
    const rest = this.#rest
    const start = REST_BYTES_MAX - rest.length
    const end = REST_BYTES_MAX + bytes
    if (rest.length > 0) rest.buffer.copy(INPUT, start, 0, rest.length)
    rest.reset()
    const handled = this.reader(INPUT, start, end)
    if (handled < end) append(rest, INPUT, handled, end)
    return true
  }
}

export function append(writer: ByteWriter, source: Buffer, start: number, end: number): void {
  const at = writer.reserve(end - start)
  source.copy(writer.buffer, at, start, end)
}

/** Listens on a free port and returns it. net.Server has no `onread` option, so its accept callback is replaced. */
export async function listen(accept: (wire: Wire) => void): Promise<number> {
  const server = createServer().listen(0, LOOPBACK)
  await once(server, 'listening')
  Reflect.set(Reflect.get(server, '_handle'), 'onconnection', (status: number, handle: Handle) => {
    if (status !== 0) throw new Error(`accept failed with status ${status}`)
    handle.setNoDelay(true)
    accept(new Wire(handle))
  })
  return (server.address() as AddressInfo).port
}
