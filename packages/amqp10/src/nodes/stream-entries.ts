/** Hot path: turns the entry of a stream into a delivery, by adding its offset. The bare message keeps its bytes. */
import {
  type BodySink,
  beginCompound,
  copyRange,
  Descriptor,
  endList,
  endMap,
  FormatCode,
  HeaderField,
  type Sections,
  textEquals,
  valueEnd,
  writeBody,
  writeBoolean,
  writeDescriptor,
  writeLong,
  writeNull,
  writeRange,
} from '@warren/amqp10-codec'
import type { ByteWriter } from '@warren/codec'

const STREAM_OFFSET = Buffer.from('x-stream-offset')

/** `sections` has scanned the entry. */
export function writeEntry(
  sections: Sections,
  offset: number,
  isFirstAcquirer: boolean,
  writer: ByteWriter,
  sink?: BodySink,
): void {
  const { buffer, messageAnnotations, messageAnnotationsEnd: end } = sections
  writeDescriptor(writer, Descriptor.HEADER)
  const header = beginCompound(writer)
  for (let field = 0; field < HeaderField.firstAcquirer; field += 1) {
    const at = sections.headerField(field)
    if (at < 0) writeNull(writer)
    else copyRange(writer, buffer, at, valueEnd(buffer, at, sections.headerEnd))
  }
  writeBoolean(writer, isFirstAcquirer)
  endList(writer, header, HeaderField.firstAcquirer + 1)
  writeDescriptor(writer, Descriptor.MESSAGE_ANNOTATIONS)
  const annotations = beginCompound(writer)
  writeRange(writer, FormatCode.SYMBOL8, STREAM_OFFSET, 0, STREAM_OFFSET.length)
  writeLong(writer, offset)
  let count = 2
  for (let key = messageAnnotations < 0 ? end : sections.entriesOf(messageAnnotations); key < end;) {
    const next = valueEnd(buffer, valueEnd(buffer, key, end), end)
    // A message that was republished from a stream still has its old offset.
    if (!textEquals(buffer, key, STREAM_OFFSET)) {
      copyRange(writer, buffer, key, next)
      count += 2
    }
    key = next
  }
  endMap(writer, annotations, count)
  writeBody(writer, buffer, sections.bareStart, sections.end, sink)
}
