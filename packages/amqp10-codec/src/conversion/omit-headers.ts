/** Shortens a header table that does not fit a frame. A client would close its connection at such a message, every time. */
import { ByteWriter, encodeEntry, longstr, readU32 } from '@warren/codec'
import { entryEnd } from './basic-fields.ts'

const NOTICE = new ByteWriter()
encodeEntry({ name: 'x-stream-error', value: longstr('headers that exceed frame_max were omitted') }, NOTICE)

/**
 * Removes at least `excessBytes` from the table whose length field is at `sizeAt`, and moves the rest of the writer's
 * bytes up. Each header that still fits is kept.
 */
export function omitHeaders(writer: ByteWriter, sizeAt: number, excessBytes: number): void {
  const { buffer } = writer
  const tableEnd = sizeAt + 4 + readU32(buffer, sizeAt)
  const rest = Buffer.from(buffer.subarray(tableEnd, writer.length))
  const limit = tableEnd - excessBytes - NOTICE.length
  writer.length = sizeAt + 4
  for (let entry = writer.length; entry >= 0 && entry < tableEnd; ) {
    const next = entryEnd(buffer, entry, tableEnd)
    if (next >= 0 && writer.length + next - entry <= limit) buffer.copyWithin(writer.reserve(next - entry), entry, next)
    entry = next
  }
  writer.bytes(NOTICE.view())
  writer.patchU32(sizeAt, writer.length - sizeAt - 4)
  writer.bytes(rest)
}
