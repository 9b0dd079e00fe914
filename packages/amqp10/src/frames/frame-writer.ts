/**
 * Writes frames into a connection's output. Transfer, disposition and flow are the hot path, and are written in place
 * with fields of fixed width.
 */
import { FormatCode, type Value, writeValue } from '@warren/amqp10-codec'
import { ByteWriter, writeU16, writeU32 } from '@warren/codec'
import type { Outbox } from '@warren/session'
import { FRAME_AMQP, FRAME_HEADER_BYTES } from './frame-reader.ts'
import { Code, described } from './performatives.ts'

/** The smallest limit that a peer may set, and the limit until it has sent its open (§2.7.1). */
export const FRAME_BYTES_MIN = 512
/** The frame header, the descriptor, and the code, size and count of a short list. */
const FIELDS_OFFSET = FRAME_HEADER_BYTES + 6
const UINT_BYTES = 5
const TRANSFER_HEAD_BYTES = FIELDS_OFFSET + 3 * UINT_BYTES + 4
const DISPOSITION_BYTES = FIELDS_OFFSET + 2 * UINT_BYTES + 6
const SESSION_FLOW_BYTES = FIELDS_OFFSET + 4 * UINT_BYTES
const LINK_FLOW_BYTES = SESSION_FLOW_BYTES + 3 * UINT_BYTES + 2
const EMPTY_FRAME = Buffer.from([0, 0, 0, FRAME_HEADER_BYTES, 2, FRAME_AMQP, 0, 0])

interface SessionFlow {
  readonly nextIncomingId: number
  readonly incomingWindow: number
  readonly nextOutgoingId: number
  readonly outgoingWindow: number
}

export interface LinkFlow {
  readonly handle: number
  readonly deliveryCount: number
  readonly credit: number
  readonly isDraining: boolean
}

export type FrameOutput = Pick<Outbox, 'buffer' | 'offset' | 'reserve' | 'advance' | 'append'>

export class Amqp10FrameWriter {
  /** The largest frame that the client accepts. */
  frameBytesMax = FRAME_BYTES_MIN
  readonly #output: FrameOutput
  readonly #tooLarge: (bytes: number) => void

  /** `tooLarge` is called instead of sending a performative that the client would refuse. */
  constructor(output: FrameOutput, tooLarge: (bytes: number) => void) {
    this.#output = output
    this.#tooLarge = tooLarge
  }

  performative(channel: number, code: number, fields: readonly (Value | undefined)[], type: number = FRAME_AMQP): void {
    const writer = new ByteWriter()
    writer.reserve(FRAME_HEADER_BYTES)
    writeValue(writer, described(code, fields))
    writeFrameHeader(writer.buffer, 0, writer.length, type, channel)
    if (writer.length > this.frameBytesMax) this.#tooLarge(writer.length)
    else this.#output.append(writer.view())
  }

  empty(): void {
    this.#output.append(EMPTY_FRAME)
  }

  /** Writes one frame with as much of the range as fits, and returns the offset of the rest. The tag is the id. */
  transfer(
    channel: number,
    handle: number,
    id: number,
    isSettled: boolean,
    source: Buffer,
    start: number,
    end: number,
  ): number {
    const next = Math.min(end, start + this.payloadBytesMax)
    this.#output.reserve(TRANSFER_HEAD_BYTES + next - start)
    this.transferHead(channel, handle, id, isSettled, next - start, next < end)
    this.#output.advance(source.copy(this.#output.buffer, this.#output.offset, start, next))
    return next
  }

  get payloadBytesMax(): number {
    return this.frameBytesMax - TRANSFER_HEAD_BYTES
  }

  /** Writes a transfer without its payload, which the caller must append at once. */
  transferHead(channel: number, handle: number, id: number, isSettled: boolean, bytes: number, hasMore: boolean): void {
    let at = this.#begin(channel, Code.transfer, 6, TRANSFER_HEAD_BYTES, bytes)
    const { buffer } = this.#output
    at = writeUint(buffer, writeUint(buffer, at, handle), id)
    buffer[at] = FormatCode.BINARY8
    buffer[at + 1] = 4
    writeU32(buffer, at + 2, id >>> 0)
    buffer[at + 6] = FormatCode.UINT0
    buffer[at + 7] = booleanCode(isSettled)
    buffer[at + 8] = booleanCode(hasMore)
    this.#output.advance(TRANSFER_HEAD_BYTES)
  }

  /** Settles a range of deliveries with an outcome that has no fields. */
  disposition(channel: number, isReceiver: boolean, first: number, last: number, outcome: number): void {
    let at = this.#begin(channel, Code.disposition, 5, DISPOSITION_BYTES, 0)
    const { buffer } = this.#output
    buffer[at] = booleanCode(isReceiver)
    at = writeUint(buffer, writeUint(buffer, at + 1, first), last)
    buffer[at] = FormatCode.TRUE
    buffer[writeDescriptor(buffer, at + 1, outcome)] = FormatCode.LIST0
    this.#output.advance(DISPOSITION_BYTES)
  }

  flow(channel: number, session: SessionFlow, link: LinkFlow | undefined): void {
    const bytes = link === undefined ? SESSION_FLOW_BYTES : LINK_FLOW_BYTES
    let at = this.#begin(channel, Code.flow, link === undefined ? 4 : 9, bytes, 0)
    const { buffer } = this.#output
    at = writeUint(buffer, writeUint(buffer, at, session.nextIncomingId), session.incomingWindow)
    at = writeUint(buffer, writeUint(buffer, at, session.nextOutgoingId), session.outgoingWindow)
    if (link !== undefined) {
      at = writeUint(buffer, writeUint(buffer, at, link.handle), link.deliveryCount)
      at = writeUint(buffer, at, link.credit)
      buffer[at] = FormatCode.NULL
      buffer[at + 1] = booleanCode(link.isDraining)
    }
    this.#output.advance(bytes)
  }

  /** Reserves the frame without its payload, writes it up to its first field, and returns the offset of that field. */
  #begin(channel: number, code: number, count: number, headBytes: number, payloadBytes: number): number {
    this.#output.reserve(headBytes)
    const { buffer, offset } = this.#output
    writeFrameHeader(buffer, offset, headBytes + payloadBytes, FRAME_AMQP, channel)
    const list = writeDescriptor(buffer, offset + FRAME_HEADER_BYTES, code)
    buffer[list] = FormatCode.LIST8
    buffer[list + 1] = headBytes - FIELDS_OFFSET + 1
    buffer[list + 2] = count
    return offset + FIELDS_OFFSET
  }
}

function writeFrameHeader(buffer: Buffer, at: number, bytes: number, type: number, channel: number): void {
  writeU32(buffer, at, bytes)
  buffer[at + 4] = FRAME_HEADER_BYTES / 4
  buffer[at + 5] = type
  writeU16(buffer, at + 6, channel)
}

function writeDescriptor(buffer: Buffer, at: number, code: number): number {
  buffer[at] = FormatCode.DESCRIBED
  buffer[at + 1] = FormatCode.SMALL_ULONG
  buffer[at + 2] = code
  return at + 3
}

/** Sequence numbers are kept without wrapping, and wrap here. */
function writeUint(buffer: Buffer, at: number, value: number): number {
  buffer[at] = FormatCode.UINT
  writeU32(buffer, at + 1, value >>> 0)
  return at + UINT_BYTES
}

function booleanCode(value: boolean): number {
  return value ? FormatCode.TRUE : FormatCode.FALSE
}
