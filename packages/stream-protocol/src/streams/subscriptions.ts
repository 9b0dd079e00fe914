/** The subscriptions of one connection: Subscribe, Credit, Deliver, and ConsumerUpdate for single active consumers. */
import {
  CHUNK_HEADER_BYTES,
  chunkDeliveredBytes,
  copyDeliveredHeader,
  writeU16,
  writeU32,
  writeU64,
} from '@warren/codec'
import type {
  ChunkMemory,
  OffsetSpec,
  StreamRequests,
  StreamSubscription,
  StreamSubscriptionSink,
  StreamSubscriptionSpec,
} from '@warren/session'
import { COMMAND_BYTES, Code, Key, RESPONSE_BIT, SIZE_BYTES } from '../wire/commands.ts'
import { type FieldReader, malformed, type Properties } from '../wire/field-reader.ts'
import { END_CODES } from '../wire/response-code.ts'
import type { CommandHost, EndStream } from './command-host.ts'

/** From this size on, copying a chunk costs more than a write of its own. */
const UNCOPIED_BYTES_MIN = 32_768
/** A member that does not answer would block its group. The time is RabbitMQ's. */
const CONSUMER_UPDATE_TIMEOUT_MS = 60_000
const NAMED_OFFSETS = ['first', 'last', 'next'] as const

interface PendingUpdate {
  readonly subscriptionId: number
  readonly deadlineMs: number
  readonly answered: (from: OffsetSpec | undefined) => void
}

export class Subscriptions {
  /** Version 2 adds the offset of the last committed chunk. */
  deliverVersion: 1 | 2 = 1
  readonly #host: CommandHost
  readonly #streams: StreamRequests
  readonly #endStream: EndStream
  readonly #byId = new Map<number, StreamSubscription>()
  /** By correlation id, oldest first. */
  readonly #updates = new Map<number, PendingUpdate>()
  #lastCorrelation = 0

  constructor(host: CommandHost, streams: StreamRequests, endStream: EndStream) {
    this.#host = host
    this.#streams = streams
    this.#endStream = endStream
  }

  get count(): number {
    return this.#byId.size
  }

  subscribe(fields: FieldReader): void {
    const { responder } = this.#host
    const [id, stream, from, credit] = [fields.u8(), fields.string(), readOffsetSpec(fields), fields.u16()]
    if (from === undefined) throw malformed('Subscribe has no offset')
    const properties: Properties = fields.isAtEnd ? new Map() : fields.properties()
    if (this.#byId.has(id)) {
      responder.code(Code.subscriptionIdAlreadyExists)
      return
    }
    const sink: StreamSubscriptionSink = {
      deliver: (buffer, at, committedOffset, memory) => this.#deliver(id, buffer, at, committedOffset, memory),
      activityChanged: (isActive, answered) => this.#sendUpdate(id, isActive, answered),
      ended: (reason) => this.#endStream(stream, END_CODES[reason]),
    }
    this.#streams.subscribe({ id, stream, from, credit, ...optionsOf(properties) }, sink, (subscription) => {
      this.#byId.set(id, subscription)
      responder.code(Code.ok)
    })
  }

  unsubscribe(id: number): void {
    this.#host.responder.code(this.#byId.has(id) ? Code.ok : Code.subscriptionIdDoesNotExist)
    this.#remove(id)
  }

  /** An inactive consumer gets an error but keeps the credit, which may be for chunks from its active time. */
  credit(id: number, chunks: number): void {
    const subscription = this.#byId.get(id)
    subscription?.addCredit(chunks)
    if (subscription?.isActive === true) return
    const code = subscription === undefined ? Code.subscriptionIdDoesNotExist : Code.preconditionFailed
    this.#host.responder.count(code)
    this.#host.frames
      .command(Key.credit | RESPONSE_BIT)
      .u16(code)
      .u8(id)
      .send()
  }

  /** The client's response to ConsumerUpdate. As in RabbitMQ, its code does not matter. */
  updateAnswered(fields: FieldReader): void {
    const correlation = fields.u32()
    fields.u16()
    const from = fields.isAtEnd ? undefined : readOffsetSpec(fields)
    const update = this.#updates.get(correlation)
    this.#updates.delete(correlation)
    update?.answered(from)
  }

  tick(nowMs: number): void {
    const [oldest] = this.#updates.values()
    if (oldest !== undefined && nowMs >= oldest.deadlineMs)
      this.#host.fail(
        Code.preconditionFailed,
        `no response to ConsumerUpdate for subscription ${oldest.subscriptionId}`,
        'consumerTimeout',
      )
  }

  end(stream: string): void {
    for (const [id, { spec }] of this.#byId) if (spec.stream === stream) this.#remove(id)
  }

  #remove(id: number): void {
    for (const [correlation, { subscriptionId }] of this.#updates)
      if (subscriptionId === id) this.#updates.delete(correlation)
    const subscription = this.#byId.get(id)
    this.#byId.delete(id)
    subscription?.close()
  }

  #sendUpdate(subscriptionId: number, isActive: boolean, answered: PendingUpdate['answered']): void {
    const { broker, frames } = this.#host
    const correlation = (this.#lastCorrelation + 1) >>> 0
    const deadlineMs = broker.services.clock.nowMs() + CONSUMER_UPDATE_TIMEOUT_MS
    this.#lastCorrelation = correlation
    this.#updates.set(correlation, { subscriptionId, deadlineMs, answered })
    frames.command(Key.consumerUpdate).u32(correlation).u8(subscriptionId).u8(Number(isActive)).send()
  }

  /** Hot path. */
  #deliver(id: number, chunk: Buffer, at: number, committedOffset: number, memory: ChunkMemory): void {
    const { output } = this.#host
    const version = this.deliverVersion
    const entriesStart = at + CHUNK_HEADER_BYTES
    const entriesEnd = at + chunkDeliveredBytes(chunk, at)
    const headBytes = SIZE_BYTES + COMMAND_BYTES + (version === 1 ? 1 : 9) + CHUNK_HEADER_BYTES
    const frameBytes = headBytes + entriesEnd - entriesStart
    const isCopied = frameBytes < UNCOPIED_BYTES_MIN
    output.reserve(isCopied ? frameBytes : headBytes)
    const { buffer, offset } = output
    writeU32(buffer, offset, frameBytes - SIZE_BYTES)
    writeU16(buffer, offset + 4, Key.deliver)
    writeU16(buffer, offset + 6, version)
    buffer[offset + 8] = id
    if (version === 2) writeU64(buffer, offset + 9, committedOffset)
    copyDeliveredHeader(chunk, at, buffer, offset + headBytes - CHUNK_HEADER_BYTES)
    if (isCopied) chunk.copy(buffer, offset + headBytes, entriesStart, entriesEnd)
    output.advance(isCopied ? frameBytes : headBytes)
    if (!isCopied) output.appendView(chunk.subarray(entriesStart, entriesEnd), memory.retain())
  }
}

/** Undefined for type 0, with which a response to ConsumerUpdate keeps the offset of the subscription. */
function readOffsetSpec(fields: FieldReader): OffsetSpec | undefined {
  const type = fields.u16()
  if (type === 0) return undefined
  if (type === 4) return { kind: 'offset', offset: fields.u64() }
  if (type === 5) return { kind: 'timestamp', timeMs: fields.i64() }
  const kind = NAMED_OFFSETS[type - 1]
  if (kind === undefined) throw malformed(`there is no offset type ${type}`)
  return { kind }
}

function optionsOf(properties: Properties): Pick<StreamSubscriptionSpec, 'properties' | 'filter' | 'group'> {
  const values = new Set([...properties].filter(([name]) => name.startsWith('filter.')).map(([, value]) => value))
  const matchesUnfiltered = properties.get('match-unfiltered') === 'true'
  const group = { name: properties.get('name'), superStream: properties.get('super-stream') }
  return {
    properties,
    filter: values.size === 0 ? undefined : { values, matchesUnfiltered },
    group: properties.get('single-active-consumer') === 'true' ? group : undefined,
  }
}
