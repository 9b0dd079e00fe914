/** Hot path: finds encoded AMQP 0-9-1 properties and header fields without decoding them. */
import { readU16, readU32 } from '@warren/codec'

/** The properties of class basic, numbered in wire order. */
export const Basic = {
  contentType: 0,
  contentEncoding: 1,
  headers: 2,
  deliveryMode: 3,
  priority: 4,
  correlationId: 5,
  replyTo: 6,
  expiration: 7,
  messageId: 8,
  timestamp: 9,
  type: 10,
  userId: 11,
  appId: 12,
  clusterId: 13,
} as const

export const BASIC_PROPERTIES = 14
export const SHORTSTR_BYTES_MAX = 255

export const TAG_ARRAY = 0x41
export const TAG_BOOL = 0x74
export const TAG_LONG = 0x6c
export const TAG_LONGSTR = 0x53
export const TAG_BINARY = 0x78
export const TAG_TIMESTAMP = 0x54
export const TAG_DECIMAL = 0x44

export function flagOf(property: number): number {
  return 0x8000 >> property
}

export class BasicFields {
  /** The flags of the properties that are present. */
  flags = 0
  /** Property `n` lies between offsets `n` and `n + 1`, which are equal if it is absent. */
  readonly #offsets = new Int32Array(BASIC_PROPERTIES + 1)

  /** `start` is the offset of the property flags. Malformed properties count as absent and give false. */
  scan(buffer: Buffer, start: number, end: number): boolean {
    const flags = readU16(buffer, start)
    let at = start + 2
    // The lowest bit announces another word of flags, which defines no properties.
    while (at < end && ((buffer[at - 1] as number) & 1) !== 0) at += 2
    for (let property = 0; property < BASIC_PROPERTIES; property += 1) {
      this.#offsets[property] = at
      if ((flags & flagOf(property)) === 0) continue
      if (property === Basic.headers) at += 4 + readU32(buffer, at)
      else if (property === Basic.deliveryMode || property === Basic.priority) at += 1
      else at += property === Basic.timestamp ? 8 : 1 + (buffer[at] as number)
    }
    this.#offsets[BASIC_PROPERTIES] = at
    this.flags = at === end ? flags & 0xfffc : 0
    return at === end
  }

  has(property: number): boolean {
    return (this.flags & flagOf(property)) !== 0
  }

  /** The offset of a property, including its length field. */
  start(property: number): number {
    return this.#offsets[property] as number
  }

  end(property: number): number {
    return this.#offsets[property + 1] as number
  }
}

const SIZED = -2
/** By type tag: the width of a field's value, `SIZED` if it starts with its length, or -1 if the tag is unknown. */
const FIELD_WIDTHS = new Int8Array(256).fill(-1)
for (const [tags, width] of Object.entries({ V: 0, tbB: 1, su: 2, Iif: 4, D: 5, lLdT: 8, SxAF: SIZED })) {
  for (const tag of Buffer.from(tags)) FIELD_WIDTHS[tag] = width
}

/** The offset of the type tag of the table entry at `entry`, which is also the end of its name. */
export function entryTag(buffer: Buffer, entry: number): number {
  return entry + 1 + (buffer[entry] as number)
}

/** The end of the table entry at `entry`, or -1 if it is malformed or passes `limit`. */
export function entryEnd(buffer: Buffer, entry: number, limit: number): number {
  const tag = entryTag(buffer, entry)
  const width = tag < limit ? (FIELD_WIDTHS[buffer[tag] as number] as number) : -1
  const end = width === SIZED ? tag + 5 + readU32(buffer, tag + 1) : tag + 1 + width
  return width === -1 || end > limit ? -1 : end
}
