import { entryHeader, hasEmptyBody, Sections } from '@warren/amqp10-codec'
import type { StreamCompaction } from '@warren/storage'

/** The memory of a map entry and a string header. */
export const KEY_OVERHEAD_BYTES = 80

/** A message without the header is kept. A message with an empty body deletes its key. */
export function compactionBy(header: string): StreamCompaction {
  const name = Buffer.from(header)
  const sections = new Sections()
  return {
    keyOf({ buffer, start, end }) {
      const key = entryHeader(buffer, start, end, name, sections)
      return key && { key: key.toString('latin1'), isDeletion: hasEmptyBody(sections) }
    },
  }
}
