// Decodes the frames that a stream client receives, and throws if one is too short, too long or has a wrong checksum.
import { crc32, gunzipSync } from 'node:zlib'
import { ByteReader } from '@warren/codec'
import { STREAM_COMMANDS, type StreamCommand } from './stream-requests.ts'

export interface StreamFrame {
  readonly command: StreamCommand
  /** Absent in a frame that is not a response or a request. */
  readonly correlation?: number
  readonly isResponse: boolean
  readonly fields: StreamFields
}

/** The fields that callers read by name. Each is present only in the frames that have it. */
interface StreamFields {
  readonly code: number
  readonly offset: number
  readonly timestamp: number
  readonly frameMax: number
  readonly subscription: number
  readonly properties: Readonly<Record<string, string>>
  readonly stats: Readonly<Record<string, number>>
  readonly mechanisms: readonly string[]
  readonly messages: readonly string[]
  readonly streams: readonly {
    readonly code: number
    readonly leader: string | null
    readonly replicas: readonly string[]
  }[]
  readonly ids?: readonly unknown[]
  readonly errors: readonly unknown[]
}

type Fields = Record<string, unknown>

const text = (reader: ByteReader): string => reader.bytes(Math.max(0, reader.i16())).toString()
const list = <Item>(reader: ByteReader, item: () => Item): Item[] => Array.from({ length: reader.u32() }, item)
const texts = (reader: ByteReader): string[] => list(reader, () => text(reader))
const map = (reader: ByteReader, value: () => unknown = () => text(reader)): Fields =>
  Object.fromEntries(list(reader, () => [text(reader), value()]))

/** The fields after the response code. */
const RESPONSES: Partial<Record<StreamCommand, (reader: ByteReader) => Fields>> = {
  peerProperties: (reader) => ({ properties: map(reader) }),
  saslHandshake: (reader) => ({ mechanisms: texts(reader) }),
  open: (reader) => (reader.remaining === 0 ? {} : { properties: map(reader) }),
  commandVersions: (reader) => ({ versions: list(reader, () => `${reader.u16()}:${reader.u16()}-${reader.u16()}`) }),
  querySequence: (reader) => ({ sequence: reader.exactU64() }),
  queryOffset: (reader) => ({ offset: reader.exactU64() }),
  streamStats: (reader) => ({ stats: map(reader, () => reader.exactI64()) }),
  route: (reader) => ({ streams: texts(reader) }),
  partitions: (reader) => ({ streams: texts(reader) }),
  credit: (reader) => ({ subscription: reader.u8() }),
}

const COMMANDS: Partial<Record<StreamCommand, (reader: ByteReader, version: number) => Fields>> = {
  tune: (reader) => ({ frameMax: reader.u32(), heartbeat: reader.u32() }),
  close: (reader) => ({ code: reader.u16(), reason: text(reader) }),
  metadataUpdate: (reader) => ({ code: reader.u16(), stream: text(reader) }),
  consumerUpdate: (reader) => ({ subscription: reader.u8(), isActive: reader.u8() === 1 }),
  confirm: (reader) => ({ publisher: reader.u8(), ids: list(reader, () => reader.exactU64()) }),
  publishError: (reader) => ({ publisher: reader.u8(), errors: list(reader, () => [reader.exactU64(), reader.u16()]) }),
  deliver: (reader, version) => ({
    subscription: reader.u8(),
    ...(version === 2 ? { committedChunk: reader.u64() } : {}),
    ...readChunk(reader),
  }),
}

/** `frame` begins after its size. */
export function decodeStreamFrame(frame: Buffer): StreamFrame {
  const reader = new ByteReader(frame)
  const [key, version] = [reader.u16(), reader.u16()]
  const command = STREAM_COMMANDS[key & 0x7fff] ?? 'none'
  const isResponse = key >= 0x8000
  const hasCorrelation = isResponse ? command !== 'credit' : command === 'close' || command === 'consumerUpdate'
  const correlation = hasCorrelation ? { correlation: reader.u32() } : {}
  const fields = isResponse ? readResponse(command, reader) : (COMMANDS[command]?.(reader, version) ?? {})
  reader.finish()
  if (reader.error !== undefined) throw new Error(`${command}: ${reader.error.kind} in ${frame.toString('hex', 0, 99)}`)
  return { command, isResponse, fields: fields as unknown as StreamFields, ...correlation }
}

function readResponse(command: StreamCommand, reader: ByteReader): Fields {
  if (command !== 'metadata') return { code: reader.u16(), ...RESPONSES[command]?.(reader) }
  const addresses = new Map(list(reader, () => [reader.u16(), `${text(reader)}:${reader.u32()}`] as const))
  const address = (): string | null => addresses.get(reader.u16()) ?? null
  const stream = (): Fields => ({
    name: text(reader),
    code: reader.u16(),
    leader: address(),
    replicas: list(reader, address),
  })
  return { streams: list(reader, stream) }
}

/** `messages` are in Latin-1, which keeps every byte. */
function readChunk(reader: ByteReader): Fields {
  const [magic, type, entries, records] = [reader.u8(), reader.u8(), reader.u16(), reader.u32()]
  const [timestamp, , offset, checksum, bytes] = [reader.u64(), reader.u64(), reader.u64(), reader.u32(), reader.u32()]
  reader.take(8)
  const data = reader.bytes(bytes)
  const content = new ByteReader(data)
  const messages = Array.from({ length: entries }, () => readEntry(content)).flat()
  content.finish()
  if (magic !== 0x50 || type !== 0 || content.error !== undefined || messages.length !== records)
    throw new Error(`the chunk at offset ${offset} is malformed`)
  if (crc32(data) !== checksum) throw new Error(`the chunk at offset ${offset} has a wrong checksum`)
  return { offset, timestamp, messages }
}

function readEntry(reader: ByteReader): string[] {
  if ((reader.buffer[reader.position] ?? 0) < 0x80) return [reader.longBytes().toString('latin1')]
  const [type, records, , bytes] = [reader.u8(), reader.u16(), reader.u32(), reader.longBytes()]
  const plain = new ByteReader(type === 0x90 ? gunzipSync(bytes) : bytes)
  return Array.from({ length: records }, () => plain.longBytes().toString('latin1'))
}
