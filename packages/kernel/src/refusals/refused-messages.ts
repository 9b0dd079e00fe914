/**
 * The latest messages of one entry in the history of refusals. Only their addresses and ids are kept, as bytes in two
 * buffers that are filled in turn, so a refusal allocates nothing and no body or header can be stored.
 */
import { present } from '../assert.ts'

/** One buffer holds about 60 messages with a UUID each, and at least three with the longest names. */
const BUFFER_BYTES = 4096
/** A flood is sampled, so that it costs little more than its counting. */
const PER_MS_MAX = 64
/** Only an id from a header can be longer. It is cut. */
export const REFUSED_ID_BYTES_MAX = 255
const TIME_BYTES = 6
const FIELDS = 4

/** Where a message has its ids. An absent id has an empty range. */
export interface IdRanges {
  readonly messageIdStart: number
  readonly messageIdEnd: number
  readonly correlationIdStart: number
  readonly correlationIdEnd: number
}

export interface KeptMessage {
  /** In milliseconds since 1970. */
  readonly atMs: number
  readonly exchange: string
  readonly routingKey: string
  /** Empty if the message has none. The bytes are valid only until the next refusal. */
  readonly messageId: Buffer
  readonly correlationId: Buffer
}

export class RefusedMessages {
  #newer: Buffer | undefined = undefined
  #newerBytes = 0
  #older: Buffer | undefined = undefined
  #olderBytes = 0
  #latestAt = 0
  #latestMs = 0
  #countInLatestMs = 0

  /** Whether a message that is refused at this time is kept. If so, `add` may follow. */
  admit(wallMs: number): boolean {
    const wholeMs = Math.max(0, Math.floor(wallMs))
    if (wholeMs !== this.#latestMs) {
      this.#latestMs = wholeMs
      this.#countInLatestMs = 0
    }
    this.#countInLatestMs += 1
    return this.#countInLatestMs <= PER_MS_MAX
  }

  /** The content at `start` begins with its exchange and routing key, as two short strings. */
  add(source: Buffer, start: number, ids: IdRanges): void {
    const keyAt = start + 1 + source.readUInt8(start)
    const keyEnd = keyAt + 1 + source.readUInt8(keyAt)
    const messageIdEnd = Math.min(ids.messageIdEnd, ids.messageIdStart + REFUSED_ID_BYTES_MAX)
    const correlationIdEnd = Math.min(ids.correlationIdEnd, ids.correlationIdStart + REFUSED_ID_BYTES_MAX)
    const idBytes = messageIdEnd - ids.messageIdStart + correlationIdEnd - ids.correlationIdStart

    const target = this.#bufferFor(TIME_BYTES + keyEnd - start + 2 + idBytes)
    this.#latestAt = this.#newerBytes
    let at = target.writeUIntBE(this.#latestMs, this.#newerBytes, TIME_BYTES)
    at = writeField(target, at, source, start + 1, keyAt)
    at = writeField(target, at, source, keyAt + 1, keyEnd)
    at = writeField(target, at, source, ids.messageIdStart, messageIdEnd)
    this.#newerBytes = writeField(target, at, source, ids.correlationIdStart, correlationIdEnd)
  }

  /** The oldest first. */
  list(): readonly KeptMessage[] {
    return [...readAll(this.#older, 0, this.#olderBytes), ...readAll(this.#newer, 0, this.#newerBytes)]
  }

  latest(): KeptMessage | undefined {
    const [latest] = readAll(this.#newer, this.#latestAt, this.#newerBytes)
    return latest
  }

  #bufferFor(bytes: number): Buffer {
    if (this.#newerBytes + bytes > BUFFER_BYTES) {
      const reused = this.#older
      this.#older = this.#newer
      this.#olderBytes = this.#newerBytes
      this.#newer = reused
      this.#newerBytes = 0
    }
    this.#newer ??= Buffer.allocUnsafeSlow(BUFFER_BYTES)
    return this.#newer
  }
}

/** The fields are short, so a loop is faster than a call of `copy`. */
function writeField(target: Buffer, at: number, source: Buffer, start: number, end: number): number {
  target[at] = end - start
  for (let i = start; i < end; i += 1) target[at + 1 + i - start] = source[i] as number // Within the content.
  return at + 1 + end - start
}

function* readAll(buffer: Buffer | undefined, first: number, end: number): Iterable<KeptMessage> {
  for (let at = first; buffer !== undefined && at < end;) {
    const atMs = buffer.readUIntBE(at, TIME_BYTES)
    at += TIME_BYTES
    const [exchange, routingKey, messageId, correlationId] = Array.from({ length: FIELDS }, () => {
      const start = at + 1
      at = start + buffer.readUInt8(at)
      return buffer.subarray(start, at)
    })
    yield {
      atMs,
      exchange: present(exchange).toString(),
      routingKey: present(routingKey).toString(),
      messageId: present(messageId),
      correlationId: present(correlationId),
    }
  }
}
