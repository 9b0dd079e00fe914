/** Adds values that the broker sets to a stored message, in the form that each protocol's consumers expect. */
import {
  ByteWriter,
  contentBodyOffset,
  contentFramesEnd,
  contentHeaderOffset,
  EXTENSION_AMQP10,
  extensionKind,
  type FieldEntry,
  FRAME_HEAD_BYTES,
  PropertyEditor,
  PropertyScan,
} from '@warren/codec'
import { Sections } from '../message/sections.ts'
import * as Descriptor from '../values/descriptors.ts'
import { textEquals, valueEnd } from '../values/encoded.ts'
import { type MapEntry, symbolValue, type Value } from '../values/value.ts'
import { beginCompound, copyRange, endMap, writeDescriptor, writeValue } from '../values/writer.ts'
import { replaceAnnotations } from './original-message.ts'

export interface Stamp {
  readonly header: FieldEntry
  /** The same value for AMQP 1.0. */
  readonly annotation: { readonly name: string; readonly value: Value }
  /** Otherwise a message that has the header keeps it. */
  readonly overwrites: boolean
}

export interface Stamps {
  readonly added: readonly Stamp[]
  /** The names of headers, annotations and application properties. */
  readonly removed?: readonly string[]
  /** The `timestamp` property. AMQP 1.0's `creation-time` is part of the immutable message, and is not changed. */
  readonly timestamp?: { readonly seconds: number; readonly overwrites: boolean } | undefined
}

/** The property flags follow the class, the weight and the body size. */
const FLAGS_OFFSET = 12
/** Enough for all stamps, so that a large buffer is not doubled for them. */
const SPARE_BYTES = 1024

/** A copy of the content with the stamps. Undefined if nothing changes, or if its properties are malformed. */
export function stampContent(source: Buffer, start: number, end: number, stamps: Stamps): Buffer | undefined {
  const { timestamp, removed = [] } = stamps
  const payload = contentHeaderOffset(source, start) + FRAME_HEAD_BYTES
  const payloadEnd = contentBodyOffset(source, payload - FRAME_HEAD_BYTES) - 1
  const scan = new PropertyScan()
  if (!scan.scan(source, payload, payloadEnd)) return undefined
  const editor = new PropertyEditor(source, payload + FLAGS_OFFSET, payloadEnd)
  const { original } = editor
  if (scan.flags !== 0 && Object.keys(original).length === 0) return undefined
  const own = original.headers ?? []
  const added = stamps.added.filter(
    ({ header, overwrites }) => overwrites || !own.some(({ name }) => name === header.name),
  )
  const names = new Set([...removed, ...added.flatMap(({ header, annotation }) => [header.name, annotation.name])])
  const headers = [...own.filter(({ name }) => !names.has(name)), ...added.map(({ header }) => header)]
  const seconds = timestamp?.overwrites === true ? timestamp.seconds : (original.timestamp ?? timestamp?.seconds)
  if (added.length === 0 && headers.length === own.length && seconds === original.timestamp) return undefined
  const writer = new ByteWriter(end - start + SPARE_BYTES)
  writer.range(source, start, payload + FLAGS_OFFSET)
  editor.write({ ...original, headers, timestamp: seconds }, writer)
  writer.patchU32(payload - start - 4, writer.length - (payload - start))
  const isOriginal = extensionKind(source, end) === EXTENSION_AMQP10
  writer.range(source, payloadEnd, isOriginal ? contentFramesEnd(source, end) : end)
  if (isOriginal) replaceAnnotations(source, end, added.map(annotationOf), writer, removed)
  return writer.view()
}

/** A copy of a stream's entry, which must be a message, with the stamp's annotation. */
export function stampEntry(source: Buffer, start: number, end: number, stamp: Stamp): Buffer {
  const sections = new Sections()
  sections.scan(source, start, end)
  const { buffer, messageAnnotations, messageAnnotationsEnd, bareStart } = sections
  const writer = new ByteWriter(end - start + SPARE_BYTES)
  copyRange(writer, buffer, sections.start, messageAnnotations < 0 ? bareStart : messageAnnotations)
  writeDescriptor(writer, Descriptor.MESSAGE_ANNOTATIONS)
  const map = beginCompound(writer)
  for (const value of annotationOf(stamp)) writeValue(writer, value)
  const name = Buffer.from(stamp.annotation.name)
  let count = 2
  for (let key = messageAnnotations < 0 ? 0 : sections.entriesOf(messageAnnotations); key < messageAnnotationsEnd;) {
    const next = valueEnd(buffer, valueEnd(buffer, key, messageAnnotationsEnd), messageAnnotationsEnd)
    if (!textEquals(buffer, key, name)) {
      copyRange(writer, buffer, key, next)
      count += 2
    }
    key = next
  }
  endMap(writer, map, count)
  copyRange(writer, buffer, bareStart, sections.end)
  return writer.view()
}

function annotationOf({ annotation }: Stamp): MapEntry {
  return [symbolValue(annotation.name), annotation.value]
}
