/** Shortens a header table that does not fit a frame. A client would close its connection at such a message, every time. */
import { type ByteWriter, encodeEntry, longstr, readU32 } from '@warren/codec'
import { entryEnd, entryTag } from './basic-fields.ts'

/** The notice names the first omitted headers, up to this length. */
const NAMES_BYTES_MAX = 256
/** The space that is kept for the header `x-stream-error`. */
const NOTICE_BYTES = 100 + NAMES_BYTES_MAX

/**
 * Removes at least `excessBytes` from the table whose length field is at `sizeAt`, and moves the rest of the writer's
 * bytes up. Each header that still fits is kept. Returns the text of the header `x-stream-error`, which names the others.
 */
export function omitHeaders(writer: ByteWriter, sizeAt: number, excessBytes: number): string {
  const { buffer } = writer
  const tableEnd = sizeAt + 4 + readU32(buffer, sizeAt)
  const rest = Buffer.from(buffer.subarray(tableEnd, writer.length))
  const limit = tableEnd - excessBytes - NOTICE_BYTES
  let omitted = 0
  let names = ''
  writer.length = sizeAt + 4
  for (let entry = writer.length; entry >= 0 && entry < tableEnd;) {
    const next = entryEnd(buffer, entry, tableEnd)
    if (next >= 0 && writer.length + next - entry <= limit) buffer.copyWithin(writer.reserve(next - entry), entry, next)
    else if (next >= 0) {
      const more = `${names} ${buffer.toString('utf8', entry + 1, entryTag(buffer, entry))}`
      omitted += 1
      if (Buffer.byteLength(more) <= NAMES_BYTES_MAX) names = more
    }
    entry = next
  }
  const notice = `${omitted} header(s) omitted because they exceed frame_max:${names}`
  encodeEntry({ name: 'x-stream-error', value: longstr(notice) }, writer)
  writer.patchU32(sizeAt, writer.length - sizeAt - 4)
  writer.bytes(rest)
  return notice
}
