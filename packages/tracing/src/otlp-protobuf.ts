/** Encodes spans as an `ExportTraceServiceRequest` of opentelemetry-proto 1.x. The literals are its field numbers. */
import type { Attributes, AttributeValue, Span } from '@warren/broker'
import protobuf from 'protobufjs/minimal.js'
import { KINDS, type Sender, STATUS_ERROR } from './sender.ts'

type Writer = protobuf.Writer
const LENGTH_DELIMITED = 2
const FIXED_64 = 1
const VARINT = 0
const NANOS_PER_MS = 1e6

export function encodeProtobuf(spans: readonly Span[], sender: Sender): Uint8Array {
  const writer = protobuf.Writer.create()
  part(writer, 1, () => {
    part(writer, 1, () => attributes(writer, 1, sender.attributes))
    part(writer, 2, () => {
      part(writer, 1, () => {
        text(writer, 1, sender.name)
        text(writer, 2, sender.version)
      })
      for (const span of spans) part(writer, 2, () => writeSpan(writer, span))
    })
  })
  return writer.finish()
}

function writeSpan(writer: Writer, span: Span): void {
  bytes(writer, 1, span.traceId)
  bytes(writer, 2, span.spanId)
  text(writer, 3, span.traceState)
  if (span.parentId !== undefined) bytes(writer, 4, span.parentId)
  text(writer, 5, span.name)
  tag(writer, 6, VARINT).uint32(KINDS[span.kind])
  tag(writer, 7, FIXED_64).fixed64(Math.round(span.startMs * NANOS_PER_MS))
  tag(writer, 8, FIXED_64).fixed64(Math.round(span.endMs * NANOS_PER_MS))
  attributes(writer, 9, span.attributes)
  const { problem } = span
  if (problem === undefined) return
  part(writer, 15, () => {
    text(writer, 2, problem)
    tag(writer, 3, VARINT).uint32(STATUS_ERROR)
  })
}

function attributes(writer: Writer, field: number, all: Attributes): void {
  for (const [name, value] of Object.entries(all)) {
    if (value === undefined) continue
    part(writer, field, () => {
      text(writer, 1, name)
      part(writer, 2, () => writeValue(writer, value))
    })
  }
}

function writeValue(writer: Writer, value: AttributeValue): void {
  if (typeof value === 'string') tag(writer, 1, LENGTH_DELIMITED).string(value)
  else if (typeof value === 'boolean') tag(writer, 2, VARINT).bool(value)
  else if (typeof value === 'number') tag(writer, 3, VARINT).int64(value)
  else {
    part(writer, 5, () => {
      for (const one of value) part(writer, 1, () => writeValue(writer, one))
    })
  }
}

function part(writer: Writer, field: number, write: () => void): void {
  tag(writer, field, LENGTH_DELIMITED).fork()
  write()
  writer.ldelim()
}

function text(writer: Writer, field: number, value: string): void {
  if (value !== '') tag(writer, field, LENGTH_DELIMITED).string(value)
}

function bytes(writer: Writer, field: number, hexadecimal: string): void {
  tag(writer, field, LENGTH_DELIMITED).bytes(Buffer.from(hexadecimal, 'hex'))
}

function tag(writer: Writer, field: number, wireType: number): Writer {
  return writer.uint32((field << 3) | wireType)
}
