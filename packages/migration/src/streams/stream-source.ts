/**
 * Reads RabbitMQ's streams over the stream protocol, one request or subscription at a time. AMQP 0-9-1 would not do:
 * RabbitMQ skips compressed sub-batches there, and drops some headers. Every method throws an Error for the operator.
 */
import { crc32 } from 'node:zlib'
import {
  ByteReader,
  ByteWriter,
  CHUNK_HEADER_BYTES,
  chunkDeliveredBytes,
  chunkEndOffset,
  chunkFirstOffset,
  readU16,
  readU32,
} from '@warren/codec'
import { MIGRATION_SHOVEL_PREFIX } from '@warren/operations'
import type { BrokerAddress, ByteStream, Dialer } from '@warren/shovel'
import { hasStreamStats } from '../rabbitmq/release.ts'

const Key = { subscribe: 7, deliver: 8, credit: 9, unsubscribe: 12, metadata: 15, update: 16, peer: 17 } as const
const Login = { mechanisms: 18, authenticate: 19, tune: 20, open: 21 } as const
const STATS = 28
const CLOSE = 22
const RESPONSE = 0x8000
const [OK, NOT_AVAILABLE] = [1, 6]
const [FROM_LAST, FROM_OFFSET] = [2, 4]
const CHUNK_AT = 5
const CHECKSUM_AT = 32
const ANSWER_MS = 30_000
/** A stream that has only stored offsets sends nothing. */
const LAST_CHUNK_MS = 3_000
const CREDIT = 200
/** The socket is not read while this much is waiting. */
const WAITING_BYTES_MAX = 8 * 1024 ** 2
const FRAME_BYTES_MAX = 256 * 1024 ** 2

type Write = (writer: ByteWriter) => void

/** The node has no replica of the stream. */
export class NoReplicaError extends Error {}

export class StreamSource {
  readonly #address: BrokerAddress
  readonly #socket: ByteStream
  #input = new ByteWriter()
  /** Without their sizes. */
  #frames: Buffer[] = []
  #waitingBytes = 0
  #problem: string | undefined = undefined
  #hasStats = false
  #wake = (): void => {}

  private constructor(dialer: Dialer, address: BrokerAddress) {
    this.#address = address
    this.#socket = dialer.dial(address, {
      received: (buffer, bytes) => this.#received(buffer, bytes),
      drained: () => {},
      closed: (reason) => this.#fail(reason),
    })
  }

  static async open(dialer: Dialer, address: BrokerAddress): Promise<StreamSource> {
    const source = new StreamSource(dialer, address)
    await source.#logIn().catch((error: unknown) => {
      source.close()
      throw error
    })
    return source
  }

  close(): void {
    // RabbitMQ logs a warning for a connection that ends without Close.
    this.#send(CLOSE, (writer) => writer.bytes(Buffer.of(0, 0, 0, 0, 0, OK, 0, 0)))
    setTimeout(() => this.#socket.destroy(), 100).unref()
  }

  /** The first offset, and an offset that the last committed chunk has reached; -1 for an empty stream. */
  async bounds(stream: string): Promise<{ readonly first: number; readonly lastChunk: number }> {
    if (!this.#hasStats) {
      const chunk = await this.#peek(stream, 0)
      const first = chunk === undefined ? -1 : chunkFirstOffset(chunk)
      return { first, lastChunk: first }
    }
    const reader = await this.#call(STATS, `reading stream "${stream}"`, (writer) => writeText(writer, stream))
    const stats = new Map<string, number>()
    for (let left = reader.u32(); left > 0 && reader.error === undefined; left -= 1)
      stats.set(readText(reader), Number(reader.exactI64()))
    return { first: stats.get('first_chunk_id') ?? -1, lastChunk: stats.get('committed_chunk_id') ?? -1 }
  }

  /** The address of the stream's leader, as RabbitMQ advertises it. */
  async leader(stream: string): Promise<BrokerAddress | undefined> {
    const reader = await this.#request(Key.metadata, (writer) => {
      writer.u32(1)
      writeText(writer, stream)
    })
    const nodes = new Map<number, BrokerAddress>()
    for (let left = reader.u32(); left > 0 && reader.error === undefined; left -= 1)
      nodes.set(reader.u16(), { ...this.#address, host: readText(reader), port: reader.u32() })
    reader.u32()
    readText(reader)
    return reader.u16() === OK ? nodes.get(reader.u16()) : undefined
  }

  /** The offset after the last message; 0 if there is none. */
  async end(stream: string): Promise<number> {
    const chunk = await this.#peek(stream, undefined)
    return chunk === undefined ? 0 : chunkEndOffset(chunk)
  }

  /** The first chunk from `offset` on, or the last chunk without an offset. Undefined if there is no message. */
  async #peek(stream: string, offset: number | undefined): Promise<Buffer | undefined> {
    await this.#subscribe(stream, offset, 1)
    let delivery = await this.#take([Key.deliver], LAST_CHUNK_MS)
    this.#sendRequest(Key.unsubscribe, (writer) => writer.u8(0))
    // A large chunk on a slow network may still be under way. It precedes the response.
    for (;;) {
      const frame = await this.#expect([Key.deliver, Key.unsubscribe | RESPONSE])
      if (readU16(frame, 0) !== Key.deliver) break
      delivery = frame
    }
    return delivery && this.#chunkOf(delivery)
  }

  /** The verified chunks that have messages from `from` up to `end`. A message must end at `end` or later. */
  async *chunks(stream: string, from: number, end: number): AsyncGenerator<Buffer> {
    if (from >= end) return
    await this.#subscribe(stream, from, CREDIT)
    try {
      for (let count = 1, next = from; next < end; count += 1) {
        const delivery = await this.#take([Key.deliver], ANSWER_MS)
        if (delivery === undefined) throw this.#error(`no message at offset ${next} within ${ANSWER_MS / 1000} seconds`)
        const chunk = this.#chunkOf(delivery)
        if (count % (CREDIT / 2) === 0) this.#send(Key.credit, (writer) => writer.bytes(Buffer.of(0, 0, CREDIT / 2)))
        next = chunkEndOffset(chunk)
        yield chunk
      }
    } finally {
      if (this.#problem === undefined) await this.#request(Key.unsubscribe, (writer) => writer.u8(0))
    }
  }

  async #logIn(): Promise<void> {
    const { user = 'guest', password, mechanisms, vhost } = this.#address
    const isExternal = mechanisms.at(-1) === 'EXTERNAL'
    const properties = await this.#call(Key.peer, 'the handshake', (writer) => {
      writer.u32(1)
      for (const text of ['connection_name', `Shovel ${MIGRATION_SHOVEL_PREFIX}streams`]) writeText(writer, text)
    })
    for (let left = properties.u32(); left > 0 && properties.error === undefined; left -= 1) {
      const [name, value] = [readText(properties), readText(properties)]
      if (name === 'version') this.#hasStats = hasStreamStats(value)
    }
    await this.#call(Login.mechanisms, 'the handshake', () => {})
    await this.#call(Login.authenticate, `the login of user "${user}"`, (writer) => {
      writeText(writer, isExternal ? 'EXTERNAL' : 'PLAIN')
      writer.longstr(isExternal ? '' : `\0${user}\0${password}`)
    })
    await this.#expect([Login.tune])
    this.#send(Login.tune, (writer) => writer.u64(0)) // No limit on frames, and no heartbeats.
    await this.#call(Login.open, `access to vhost "${vhost}"`, (writer) => writeText(writer, vhost))
  }

  #subscribe(stream: string, offset: number | undefined, credit: number): Promise<unknown> {
    return this.#call(Key.subscribe, `reading stream "${stream}"`, (writer) => {
      writer.u8(0)
      writeText(writer, stream)
      writer.u16(offset === undefined ? FROM_LAST : FROM_OFFSET)
      if (offset !== undefined) writer.u64(offset)
      writer.u16(credit)
      writer.u32(0)
    })
  }

  #chunkOf(delivery: Buffer): Buffer {
    const chunk = delivery.subarray(CHUNK_AT)
    const isWhole = chunk.length >= CHUNK_HEADER_BYTES && chunk.length === chunkDeliveredBytes(chunk)
    if (isWhole && crc32(chunk.subarray(CHUNK_HEADER_BYTES)) === readU32(chunk, CHECKSUM_AT)) return chunk
    throw this.#error('a chunk has a wrong length or checksum')
  }

  /** Returns the reader after the response code. */
  async #call(key: number, what: string, write: Write): Promise<ByteReader> {
    const reader = await this.#request(key, write)
    const code = reader.u16()
    if (code === OK) return reader
    const text = `${this.#shown}: ${what} failed with stream protocol code ${code}`
    throw code === NOT_AVAILABLE ? new NoReplicaError(text) : new Error(text)
  }

  async #request(key: number, write: Write): Promise<ByteReader> {
    this.#sendRequest(key, write)
    return new ByteReader(await this.#expect([key | RESPONSE]), 8)
  }

  #sendRequest(key: number, write: Write): void {
    this.#send(key, (writer) => {
      writer.u32(0)
      write(writer)
    })
  }

  async #expect(keys: readonly number[]): Promise<Buffer> {
    const frame = await this.#take(keys, ANSWER_MS)
    if (frame === undefined) throw this.#error(`no response within ${ANSWER_MS / 1000} seconds`)
    return frame
  }

  #send(key: number, write: Write): void {
    if (this.#problem !== undefined) return
    const writer = new ByteWriter()
    writer.u32(0)
    writer.u16(key)
    writer.u16(1)
    write(writer)
    writer.patchU32(0, writer.length - 4)
    this.#socket.write(writer.view())
  }

  /** Discards the frames before the next one with one of these keys. Undefined if none arrives in time. */
  async #take(keys: readonly number[], waitMs: number): Promise<Buffer | undefined> {
    for (const deadlineMs = performance.now() + waitMs; ;) {
      for (let frame = this.#frames.shift(); frame !== undefined; frame = this.#frames.shift()) {
        this.#waitingBytes -= frame.length
        if (keys.includes(readU16(frame, 0))) return frame
        if (keys.includes(Key.deliver) && readU16(frame, 0) === Key.update)
          throw this.#error('the leader of the stream changed')
      }
      if (this.#problem !== undefined) throw this.#error(this.#problem)
      if (performance.now() >= deadlineMs) return undefined
      this.#socket.resume()
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, deadlineMs - performance.now())
        this.#wake = () => resolve(clearTimeout(timer))
      })
    }
  }

  #received(buffer: Buffer, bytes: number): void {
    const input = this.#input
    input.range(buffer, 0, bytes)
    let at = 0
    while (input.length - at >= 4) {
      const end = at + 4 + readU32(input.buffer, at)
      if (end - at > FRAME_BYTES_MAX) this.#fail('the response is not from a stream listener')
      if (end > input.length) break
      this.#frames.push(input.buffer.subarray(at + 4, end))
      this.#waitingBytes += end - at - 4
      at = end
    }
    if (at === 0) return
    // The frames refer to the old buffer.
    this.#input = new ByteWriter()
    this.#input.range(input.buffer, at, input.length)
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.#socket.pause()
    this.#wake()
  }

  #fail(problem: string): void {
    this.#problem ??= problem
    this.#socket.destroy()
    this.#wake()
  }

  /** The connection cannot be used afterwards. */
  #error(problem: string): Error {
    this.#fail(problem)
    return new Error(`${this.#shown}: ${problem}`)
  }

  get #shown(): string {
    return `${this.#address.host}:${this.#address.port}`
  }
}

function writeText(writer: ByteWriter, text: string): void {
  const bytes = Buffer.from(text)
  writer.u16(bytes.length)
  writer.bytes(bytes)
}

function readText(reader: ByteReader): string {
  return reader.bytes(Math.max(0, reader.i16())).toString()
}
