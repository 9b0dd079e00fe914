/** Message bodies that name their publishing channel and their number on it, and that reveal corruption. */
import { crc32 } from 'node:zlib'

const CHECKSUM_BYTES = 4
/** Precedes the key, so that the key can be found in a dump of salvaged messages. */
const MARK = 'message:'
const MARKED_KEY = /message:(\d+\/\d+) /g

interface NumberedBody {
  /** `channel/number`. */
  readonly key: string
  readonly number: number
  readonly body: Buffer
}

export class NumberedBodies {
  /** The last number of each channel. */
  readonly #numbers: number[] = []

  /** Returns the id of a new publishing channel. */
  openChannel(): number {
    return this.#numbers.push(0)
  }

  /** The next body of `channel`, at least `bytes` long. */
  next(channel: number, bytes: number): NumberedBody {
    const number = (this.#numbers[channel - 1] ?? 0) + 1
    this.#numbers[channel - 1] = number
    const key = `${channel}/${number}`
    const text = Buffer.from(`${MARK}${key} `.padEnd(bytes, 'x'))
    const checksum = Buffer.alloc(CHECKSUM_BYTES)
    checksum.writeUInt32BE(crc32(text))
    return { key, number, body: Buffer.concat([checksum, text]) }
  }
}

/** Undefined if the body is corrupt. */
export function keyOfBody(body: Buffer): string | undefined {
  const text = body.subarray(CHECKSUM_BYTES)
  if (text.length === 0 || body.readUInt32BE(0) !== crc32(text)) return undefined
  return text.toString('latin1', MARK.length, text.indexOf(' '))
}

/** The keys of all bodies that occur in `text`. */
export function keysInText(text: string): ReadonlySet<string | undefined> {
  return new Set([...text.matchAll(MARKED_KEY)].map(([, key]) => key))
}
