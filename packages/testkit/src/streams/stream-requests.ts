// Encodes the frames that a stream client sends. It shares no code with the broker, so that tests compare two readings of
// the protocol.
import { gzipSync } from 'node:zlib'

export const STREAM_COMMANDS = [
  'none',
  'declarePublisher',
  'publish',
  'confirm',
  'publishError',
  'querySequence',
  'deletePublisher',
  'subscribe',
  'deliver',
  'credit',
  'storeOffset',
  'queryOffset',
  'unsubscribe',
  'create',
  'delete',
  'metadata',
  'metadataUpdate',
  'peerProperties',
  'saslHandshake',
  'saslAuthenticate',
  'tune',
  'open',
  'close',
  'heartbeat',
  'route',
  'partitions',
  'consumerUpdate',
  'commandVersions',
  'streamStats',
  'createSuperStream',
  'deleteSuperStream',
] as const
export type StreamCommand = (typeof STREAM_COMMANDS)[number]

/** A string, a list, a map of strings, or bytes that are already encoded. */
export type Field = string | Buffer | readonly Field[] | { readonly [name: string]: string }
export type OffsetSpec = 'first' | 'last' | 'next' | number | Date

function integer(bytes: number, value: number | bigint): Buffer {
  const buffer = Buffer.alloc(8)
  buffer.writeBigUInt64BE(BigInt.asUintN(64, BigInt(value)))
  return buffer.subarray(8 - bytes)
}

export const u8 = (value: number): Buffer => integer(1, value)
export const u16 = (value: number): Buffer => integer(2, value)
export const u32 = (value: number): Buffer => integer(4, value)
export const u64 = (value: number | bigint): Buffer => integer(8, value)

export function encodeFields(...fields: readonly Field[]): Buffer {
  return Buffer.concat(fields.map(encodeField))
}

function encodeField(field: Field): Buffer {
  if (Buffer.isBuffer(field)) return field
  if (typeof field === 'string') return encodeFields(u16(Buffer.byteLength(field)), Buffer.from(field))
  const items = Array.isArray(field) ? field : Object.entries(field).map((entry) => encodeFields(...entry))
  return Buffer.concat([u32(items.length), ...items.map(encodeField)])
}

export function streamFrame(command: StreamCommand | number, fields: readonly Field[], version = 1): Buffer {
  const key = typeof command === 'number' ? command : STREAM_COMMANDS.indexOf(command)
  return sized(encodeFields(u16(key), u16(version), ...fields))
}

/** Bytes after their 32-bit length. This is also the form of a simple entry. */
export function sized(content: string | Buffer): Buffer {
  const bytes = Buffer.from(content)
  return encodeFields(u32(bytes.length), bytes)
}

export function offsetSpec(spec: OffsetSpec): Buffer {
  if (typeof spec === 'string') return u16(['first', 'last', 'next'].indexOf(spec) + 1)
  return typeof spec === 'number' ? encodeFields(u16(4), u64(spec)) : encodeFields(u16(5), u64(spec.getTime()))
}

/** An AMQP 1.0 message with one data section, which is what stream clients put in an entry. */
export function dataMessage(body: string | Buffer): Buffer {
  return encodeFields(Buffer.of(0x00, 0x53, 0x75, 0xb0), sized(body))
}

export function subBatch(messages: readonly (string | Buffer)[], compression: 'none' | 'gzip' = 'none'): Buffer {
  const plain = Buffer.concat(messages.map(sized))
  const isGzip = compression === 'gzip'
  const head = [u8(isGzip ? 0x90 : 0x80), u16(messages.length), u32(plain.length)]
  return encodeFields(...head, sized(isGzip ? gzipSync(plain) : plain))
}

export type PublishedEntry = readonly [publishingId: number | bigint, entry: Buffer, filterValue?: string | null]

/** Uses version 2 if any entry has a filter value, which may be null. */
export function publishFrame(publisherId: number, entries: readonly PublishedEntry[]): Buffer {
  const hasFilters = entries.some(([, , value]) => value !== undefined)
  const items = entries.map(([id, entry, value]) =>
    hasFilters ? encodeFields(u64(id), value ?? u16(-1), entry) : encodeFields(u64(id), entry),
  )
  return streamFrame('publish', [u8(publisherId), items], hasFilters ? 2 : 1)
}
