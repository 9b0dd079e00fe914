import type { StreamLog } from '@warren/storage'

/**
 * Passes the stored chunks from `firstIndex` to `endIndex` to `take`, batch by batch. A batch is valid until `take` has
 * resolved. Damaged chunks are skipped, and the result says whether there were none. Not for the hot path.
 */
export async function readRange(
  log: StreamLog,
  firstIndex: number,
  endIndex: number,
  take: (chunks: Buffer) => Promise<void> | void,
): Promise<boolean> {
  let wake = (): void => {}
  const reader = log.reader({ index: firstIndex }, () => wake())
  let isIntact = true
  try {
    while (Math.max(reader.nextIndex, log.firstIndex) < endIndex) {
      const readable = new Promise<void>((resolve) => {
        wake = resolve
      })
      const batch = reader.read(endIndex)
      if (batch !== undefined) {
        await take(batch.bytes)
        batch.release()
      } else if (reader.damage !== undefined) {
        isIntact = false
        reader.skipDamage()
      } else if (reader.isLoading) await readable
      else break // Compaction has removed the end of the range.
    }
  } finally {
    reader.close()
  }
  return isIntact
}
