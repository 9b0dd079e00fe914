/** Unpacks the sub-batches that stream clients publish. */
import { fail, ok, type Result } from '@warren/kernel'
import { readU32 } from '../bytes/integers.ts'
import { entryBytes, entryRecords, SIMPLE_ENTRY_HEADER_BYTES, SUB_BATCH_HEADER_BYTES } from './chunk.ts'

/** Unpacking blocks the node, so the size is limited. Clients send batches of a few hundred KiB. */
export const SUB_BATCH_PLAIN_BYTES_MAX: number = 32 * 1024 ** 2

const COMPRESSIONS = [undefined, 'gzip', 'snappy', 'lz4', 'zstd'] as const

export type Compression = NonNullable<(typeof COMPRESSIONS)[number]>

/** A port. It fails without using more memory or time than `plainBytesMax` bytes of output need. */
export type Decompress = (compression: Compression, data: Buffer, plainBytesMax: number) => Result<Buffer, string>

/** Returns the simple entries of the sub-batch at `entryAt`, after checking them against its header. */
export function unpackSubBatch(
  buffer: Buffer,
  entryAt: number,
  decompress: Decompress | undefined,
): Result<Buffer, string> {
  const code = ((buffer[entryAt] as number) >> 4) & 7
  const records = entryRecords(buffer, entryAt)
  const plainBytes = readU32(buffer, entryAt + 3)
  const data = buffer.subarray(entryAt + SUB_BATCH_HEADER_BYTES, entryAt + entryBytes(buffer, entryAt))
  const compression = COMPRESSIONS[code]
  if (code === 0) return checked(data, records)
  if (compression === undefined || decompress === undefined) return fail(`unsupported compression ${code}`)
  if (plainBytes > SUB_BATCH_PLAIN_BYTES_MAX) {
    return fail(`the sub-batch unpacks to ${plainBytes} bytes, more than the limit of ${SUB_BATCH_PLAIN_BYTES_MAX}`)
  }
  // The announced size may omit the length field of each entry.
  const plain = decompress(compression, data, plainBytes + records * SIMPLE_ENTRY_HEADER_BYTES)
  if (!plain.ok) return fail(`cannot decompress ${compression}: ${plain.error}`)
  // Every reader allocates the announced size, but limits its work by the real one.
  if (plainBytes > 2 * plain.value.length)
    return fail(`the sub-batch is far smaller than its ${plainBytes} announced bytes`)
  return checked(plain.value, records)
}

function checked(entries: Buffer, records: number): Result<Buffer, string> {
  let at = 0
  for (let record = 0; record < records && at <= entries.length; record += 1) {
    at += SIMPLE_ENTRY_HEADER_BYTES + readU32(entries, at)
  }
  return at === entries.length ? ok(entries) : fail(`the sub-batch does not contain exactly ${records} messages`)
}
