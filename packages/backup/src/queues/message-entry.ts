/**
 * The entries in which a backup stores a queue. packages/backup/FORMAT.md describes them.
 *
 *   u32 recordBytes | u32 detailsBytes | u8 redelivered | f64 queueTtlMs | record | details (JSON)
 */
import { annotationsProblem, isValidOriginal } from '@warren/amqp10-codec'
import {
  type ByteWriter,
  contentBodyOffset,
  contentHeaderOffset,
  EXTENSION_AMQP10,
  EXTENSION_MQTT,
  EXTENSION_TRAILER_BYTES,
  FRAME_BODY,
  FRAME_END,
  FRAME_HEAD_BYTES,
  FRAME_HEADER,
  FRAME_OVERHEAD_BYTES,
  MqttContent,
  PropertyScan,
  readU32,
} from '@warren/codec'
import { contentStartOf, headBodyBytes, isRecord, type MessageRef } from '@warren/kernel'
import { z } from 'zod'
import { listOf, parseBoundedJson } from '../format/bounded-json.ts'

const FIXED_BYTES = 17
const COUNT = z.int().nonnegative()
const NAME = z.string().max(255)

const DETAILS = z.object({
  /** How often the message was requeued. */
  returns: COUNT.optional(),
  /** The rest of its retry delay, and its message group. */
  delay: z.object({ ms: COUNT, group: COUNT }).optional(),
  /** Why it waits to be dead-lettered. */
  ending: z.enum(['rejected', 'expired', 'overflow', 'deliveryLimit', 'unknown']).optional(),
  /** The AMQP 1.0 map that consumers have added. */
  annotations: z
    .base64()
    .refine((text) => annotationsProblem(Buffer.from(text, 'base64')) === undefined)
    .optional(),
  /** Its deduplication ids. `exchange` is empty for the queue's own, and `leftMs` is null for one that never expires. */
  ids: listOf(z.object({ exchange: NAME, id: NAME, leftMs: COUNT.nullable() }))
    .refine((ids) => ids.length <= 2)
    .optional(),
  /** For a transactional message that some of its queues have received: the other queues. */
  targets: listOf(z.string()).optional(),
})

export type EntryDetails = z.output<typeof DETAILS>

export interface MessageEntry {
  /** The head and content. Undefined if the entry has only the deduplication ids of a message that is gone. */
  readonly record: Buffer | undefined
  readonly isRedelivered: boolean
  /** The queue's message TTL when the message arrived, or Infinity. */
  readonly queueTtlMs: number
  readonly details: EntryDetails
}

const NO_DETAILS: EntryDetails = {}
const MQTT_CONTENT = new MqttContent()

export function writeEntry(
  writer: ByteWriter,
  message: MessageRef | undefined,
  isRedelivered: boolean,
  queueTtlMs: number,
  details: EntryDetails | undefined,
): void {
  const recordBytes = message?.recordBytes ?? 0
  const text = details === undefined ? undefined : Buffer.from(JSON.stringify(details))
  writer.u32(recordBytes)
  writer.u32(text?.length ?? 0)
  writer.u8(isRedelivered ? 1 : 0)
  writer.double(queueTtlMs)
  const at = writer.reserve(recordBytes)
  message?.write(writer.buffer, at)
  if (text !== undefined) writer.bytes(text)
}

/** The records of the entries are views of `bytes`. Returns undefined if an entry is malformed. */
export function readEntries(bytes: Buffer): readonly MessageEntry[] | undefined {
  const entries: MessageEntry[] = []
  const scan = new PropertyScan()
  for (let at = 0; at < bytes.length;) {
    const start = at + FIXED_BYTES
    if (start > bytes.length) return undefined
    const recordEnd = start + readU32(bytes, at)
    const end = recordEnd + readU32(bytes, at + 4)
    const queueTtlMs = bytes.readDoubleBE(at + 9)
    if (end > bytes.length || !(queueTtlMs >= 0)) return undefined
    const record = recordEnd === start ? undefined : bytes.subarray(start, recordEnd)
    const details =
      end === recordEnd ? NO_DETAILS : DETAILS.safeParse(parseBoundedJson(bytes.toString('utf8', recordEnd, end))).data
    if (details === undefined || (record !== undefined && !isWellFormed(record, scan))) return undefined
    entries.push({ record, isRedelivered: bytes[at + 8] !== 0, queueTtlMs, details })
    at = end
  }
  return entries
}

/** The rest of the broker trusts the frames of a stored message. A comparison with a missing byte is false. */
function isWellFormed(record: Buffer, scan: PropertyScan): boolean {
  if (!isRecord(record, 0, record.length)) return false
  const header = contentHeaderOffset(record, contentStartOf(record, 0))
  if (!(header + FRAME_OVERHEAD_BYTES <= record.length) || record[header] !== FRAME_HEADER) return false
  if (record[header - 1] !== FRAME_END) return false
  let at = contentBodyOffset(record, header)
  if (record[at - 1] !== FRAME_END || !scan.scan(record, header + FRAME_HEAD_BYTES, at - 1)) return false
  let left = scan.bodyBytes
  if (left !== headBodyBytes(record, 0)) return false
  while (left > 0 && at + FRAME_OVERHEAD_BYTES <= record.length && record[at] === FRAME_BODY) {
    const payloadBytes = readU32(record, at + 3)
    left -= payloadBytes
    at += FRAME_OVERHEAD_BYTES + payloadBytes
    if (record[at - 1] !== FRAME_END) return false
  }
  if (left !== 0) return false
  return at === record.length || isValidExtension(record, at)
}

/** The extension starts at `at`. */
function isValidExtension(record: Buffer, at: number): boolean {
  const trailer = record.length - EXTENSION_TRAILER_BYTES
  if (trailer - readU32(record, trailer) !== at) return false
  const start = contentStartOf(record, 0)
  if (record.at(-1) === EXTENSION_AMQP10) return isValidOriginal(record, start, record.length)
  if (record.at(-1) !== EXTENSION_MQTT) return false
  const { qos, propertiesStart, propertiesEnd } = MQTT_CONTENT.read(record, start, record.length)
  return qos <= 2 && propertiesStart <= propertiesEnd
}
