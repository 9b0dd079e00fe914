/**
 * The message annotations that a consumer adds with the outcome `modified` (AMQP 1.0 §3.4.5). They are passed around as
 * an encoded map, and become headers of the same name for other protocols.
 */
import {
  ByteWriter,
  contentBodyOffset,
  contentFramesEnd,
  contentHeaderOffset,
  EXTENSION_AMQP10,
  extensionKind,
  FRAME_BYTES_DEFAULT,
  readAcceptedHeaders,
  readContentHeaders,
  rewriteContent,
} from '@warren/codec'
import { SHORTSTR_BYTES_MAX } from '../conversion/basic-fields.ts'
import { toFieldTable } from '../conversion/field-values.ts'
import { isAnnotationName, isReservedAnnotation } from '../conversion/names.ts'
import { isBrokerHeader, replaceAnnotations } from '../original/original-message.ts'
import { isAscii } from '../values/encoded.ts'
import { Reader } from '../values/reader.ts'
import { type MapEntry, symbolValue, textOf } from '../values/value.ts'
import { writeValue } from '../values/writer.ts'

/** For all annotations that are added to one message in one queue. */
const ADDED_ANNOTATIONS_BYTES_MAX = 8_192
/**
 * The prefixes of the headers that the broker acts on, apart from those that the conversions reserve. Dead-lettering
 * publishes with the permissions of the queue's owner, so a consumer must not set them.
 */
const RESERVED_PREFIXES = [
  ...['x-transaction-', 'x-check-count'], // Transactional exchanges.
  ...['x-deduplication-header', 'x-cache-ttl'], // Deduplication.
  ...['x-deliver-at', 'x-recent-history-', 'x-stream-'], // Other exchange types, and streams.
  ...['x-moved', 'x-original-', 'x-received-from', 'x-bound-from', 'x-shovelled'], // Moves, federation and shovels.
  ...['x-mqtt-', 'x-opt-mqtt-client-id', 'x-reply-to-topic'],
]

/** Why a consumer may not add these annotations; undefined if it may. */
export function annotationsProblem(encoded: Buffer): string | undefined {
  if (encoded.length > ADDED_ANNOTATIONS_BYTES_MAX) return `they exceed ${ADDED_ANNOTATIONS_BYTES_MAX} bytes`
  const entries = entriesIn(encoded)
  if (entries === undefined) return 'they are malformed'
  for (const [key] of entries) {
    const text = textOf(key) ?? ''
    const name = Buffer.from(text)
    const range = [name, 0, name.length] as const
    if (!isAnnotationName(...range) || !isAscii(...range) || name.length > SHORTSTR_BYTES_MAX)
      return `a key must begin with 'x-' and have at most ${SHORTSTR_BYTES_MAX} ASCII characters`
    const isActedOn = RESERVED_PREFIXES.some((prefix) => text.startsWith(prefix))
    if (isActedOn || isReservedAnnotation(...range) || isBrokerHeader(...range)) return `the key '${text}' is reserved`
  }
  return undefined
}

/** The later value of a key counts. The earlier annotations are dropped if both together exceed the limit. */
export function mergeAnnotations(earlier: Buffer, later: Buffer): Buffer {
  const merged = new ByteWriter()
  writeValue(merged, { type: 'map', value: latestEntries(earlier, later) })
  return merged.length > ADDED_ANNOTATIONS_BYTES_MAX ? later : merged.toBuffer()
}

/** A copy of the content with the annotations. Undefined if its properties would no longer fit into one frame. */
export function withAnnotations(source: Buffer, start: number, end: number, encoded: Buffer): Buffer | undefined {
  const entries = latestEntries(encoded)
  const added = toFieldTable(entries)
  const names = new Set(added.map(({ name }) => name))
  const own = readContentHeaders(source, start, readAcceptedHeaders)
  const headers = [...(own.ok ? own.value : []).filter(({ name }) => !names.has(name)), ...added]
  const isOriginal = extensionKind(source, end) === EXTENSION_AMQP10
  const writer = new ByteWriter(end - start + 2 * encoded.length)
  rewriteContent(source, start, isOriginal ? contentFramesEnd(source, end) : end, { headers }, writer)
  const header = contentHeaderOffset(writer.buffer, 0)
  if (contentBodyOffset(writer.buffer, header) - header > FRAME_BYTES_DEFAULT) return undefined
  if (isOriginal) replaceAnnotations(source, end, entries, writer)
  return writer.view()
}

function latestEntries(...maps: readonly Buffer[]): readonly MapEntry[] {
  const entries = maps.flatMap((map) => entriesIn(map) ?? [])
  const values = new Map(entries.map(([key, value]) => [textOf(key) ?? '', value]))
  return Array.from(values, ([name, value]) => [symbolValue(name), value])
}

function entriesIn(encoded: Buffer): readonly MapEntry[] | undefined {
  const reader = new Reader().reset(encoded)
  const map = reader.value()
  return reader.error === undefined && map.type === 'map' ? map.value : undefined
}
