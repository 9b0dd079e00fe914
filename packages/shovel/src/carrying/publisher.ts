/** Turns a delivery into a publish. This is a hot path: it only copies bytes, unless the properties are rewritten. */
import {
  BASIC_PUBLISH,
  type BasicProperties,
  ByteWriter,
  encodeBodyFrames,
  encodeContentHeader,
  encodeMethodFrame,
  FRAME_END,
  FRAME_HEAD_BYTES,
  FRAME_METHOD,
  FRAME_OVERHEAD_BYTES,
  PropertyEditor,
  PUBLISH_MANDATORY,
  readU32,
  writeU16,
  writeU32,
} from '@warren/codec'
import { CARRYING } from '../client/client-connection.ts'
import { mayHaveInvalidKeyHeader, withValidKeyHeaders } from './key-headers.ts'

/** An undefined exchange or routing key keeps that of the delivery. */
export interface PublishRules {
  readonly exchange: string | undefined
  readonly routingKey: string | undefined
  /** Whether the destination returns unroutable messages. */
  readonly isMandatory: boolean
  /** If undefined, the properties are copied unchanged. A null result drops the message. */
  readonly rewrite:
    | ((properties: BasicProperties, exchange: string, routingKey: string) => BasicProperties | null)
    | undefined
}

const FLAGS_OFFSET = 12 // Within a content header's payload, after the class, weight and body size.
/** A publish that is confirmed but never routed, because no queue has an empty name. */
const UNROUTABLE_PUBLISH = emptyPublish()

export class ShovelPublisher {
  readonly #rules: PublishRules
  readonly #exchange: Buffer | undefined
  readonly #routingKey: Buffer | undefined

  constructor(rules: PublishRules) {
    this.#rules = rules
    this.#exchange = shortText(rules.exchange)
    this.#routingKey = shortText(rules.routingKey)
  }

  /**
   * Takes the positions that `ClientFrameReader` reports, and always writes one publish, because confirms are counted. Returns
   * false if the properties do not fit into a frame of the destination; the publish then reaches no queue.
   */
  publish(
    writer: ByteWriter,
    frameBytesMax: number,
    source: Buffer,
    addressStart: number,
    addressEnd: number,
    header: number,
    end: number,
  ): boolean {
    const body = header + FRAME_OVERHEAD_BYTES + readU32(source, header + 3)
    const payload = header + FRAME_HEAD_BYTES
    const renames = mayHaveInvalidKeyHeader(source, payload + FLAGS_OFFSET, body)
    const { rewrite } = this.#rules
    if (rewrite === undefined && !renames) {
      if (body - header - FRAME_OVERHEAD_BYTES > frameBytesMax) return skip(writer, writer.length)
      this.#address(writer, source, addressStart, addressEnd)
      copyFrames(writer, source, header, body)
      copyBody(writer, frameBytesMax, source, body, end)
      return true
    }
    const editor = new PropertyEditor(source, payload + FLAGS_OFFSET, body - 1)
    const keyStart = addressStart + 1 + (source[addressStart] as number) // Within the address.
    const exchange = source.toString('utf8', addressStart + 1, keyStart)
    const routingKey = source.toString('utf8', keyStart + 1, addressEnd)
    const properties = renames ? withValidKeyHeaders(editor.original) : editor.original
    const changed = rewrite === undefined ? properties : rewrite(properties, exchange, routingKey)
    if (changed === null) {
      writer.range(UNROUTABLE_PUBLISH, 0, UNROUTABLE_PUBLISH.length)
      return true
    }
    const start = writer.length
    this.#address(writer, source, addressStart, addressEnd)
    const changedHeader = writer.length
    writer.range(source, header, payload + FLAGS_OFFSET)
    editor.write(changed, writer)
    const payloadBytes = writer.length - changedHeader - FRAME_HEAD_BYTES
    if (payloadBytes > frameBytesMax) return skip(writer, start)
    writeU16(writer.buffer, changedHeader + 1, CARRYING)
    writeU32(writer.buffer, changedHeader + 3, payloadBytes)
    writer.u8(FRAME_END)
    copyBody(writer, frameBytesMax, source, body, end)
    return true
  }

  #address(writer: ByteWriter, source: Buffer, start: number, end: number): void {
    const keyStart = start + 1 + (source[start] as number) // Within the address.
    const exchange = this.#exchange
    const routingKey = this.#routingKey
    const exchangeBytes = exchange === undefined ? keyStart - start : exchange.length
    const keyBytes = routingKey === undefined ? end - keyStart : routingKey.length
    const payloadBytes = 7 + exchangeBytes + keyBytes // The method id, ticket and flags take 7 bytes.
    const at = writer.reserve(FRAME_HEAD_BYTES + 6)
    const { buffer } = writer
    buffer[at] = FRAME_METHOD
    writeU16(buffer, at + 1, CARRYING)
    writeU32(buffer, at + 3, payloadBytes)
    writeU32(buffer, at + 7, BASIC_PUBLISH)
    writeU16(buffer, at + 11, 0)
    if (exchange === undefined) writer.range(source, start, keyStart)
    else writer.range(exchange, 0, exchange.length)
    if (routingKey === undefined) writer.range(source, keyStart, end)
    else writer.range(routingKey, 0, routingKey.length)
    writer.u8(this.#rules.isMandatory ? PUBLISH_MANDATORY : 0)
    writer.u8(FRAME_END)
  }
}

/** Replaces everything from `start` with a publish that reaches no queue. */
function skip(writer: ByteWriter, start: number): false {
  writer.length = start
  writer.range(UNROUTABLE_PUBLISH, 0, UNROUTABLE_PUBLISH.length)
  return false
}

function emptyPublish(): Buffer {
  const writer = new ByteWriter()
  const method = { kind: 'basic.publish', exchange: '', routingKey: '', mandatory: false, immediate: false } as const
  encodeMethodFrame(method, CARRYING, writer)
  encodeContentHeader({}, 0, CARRYING, writer)
  return writer.toBuffer()
}

function shortText(text: string | undefined): Buffer | undefined {
  if (text === undefined) return undefined
  const bytes = Buffer.from(text)
  return Buffer.concat([Buffer.from([bytes.length]), bytes])
}

/** Copies whole frames and sets their channel number. */
function copyFrames(writer: ByteWriter, source: Buffer, start: number, end: number): void {
  let at = writer.length
  writer.range(source, start, end)
  while (at < writer.length) {
    writeU16(writer.buffer, at + 1, CARRYING)
    at += FRAME_OVERHEAD_BYTES + readU32(writer.buffer, at + 3)
  }
}

/** Splits the body again if the destination's frame_max is smaller than the source's frames. */
function copyBody(writer: ByteWriter, frameBytesMax: number, source: Buffer, start: number, end: number): void {
  if (start === end) return
  // The first frame is the largest.
  if (readU32(source, start + 3) + FRAME_OVERHEAD_BYTES <= frameBytesMax) {
    copyFrames(writer, source, start, end)
    return
  }
  for (let frame = start; frame < end;) {
    const next = frame + FRAME_OVERHEAD_BYTES + readU32(source, frame + 3)
    const payload = source.subarray(frame + FRAME_HEAD_BYTES, next - 1)
    encodeBodyFrames(payload, CARRYING, frameBytesMax - FRAME_OVERHEAD_BYTES, writer)
    frame = next
  }
}
