import type { StreamLog } from '@warren/storage'

/** Whether `scanRange` has read the whole range. */
export async function readRange(...range: Parameters<typeof scanRange>): Promise<boolean> {
  return (await scanRange(...range)) === 'intact'
}

/**
 * Passes the stored chunks from `firstIndex` to `endIndex` to `take`, batch by batch. A batch is valid until `take` has
 * resolved. The last batch may reach beyond `endIndex`, because another replica may have compacted a chunk into pieces.
 * Damaged chunks are skipped. Not for the hot path.
 */
export async function scanRange(
  log: StreamLog,
  firstIndex: number,
  endIndex: number,
  take: (chunks: Buffer, followsDamage: boolean) => Promise<void> | void,
): Promise<'intact' | 'damaged' | 'interrupted'> {
  let wake = (): void => {}
  const reader = log.reader({ index: firstIndex }, () => wake())
  let isIntact = true
  let followsDamage = false
  try {
    while (Math.max(reader.nextIndex, log.firstIndex) < endIndex) {
      const readable = new Promise<void>((resolve) => {
        wake = resolve
      })
      const batch = reader.read(log.endIndex)
      if (batch !== undefined) {
        await take(batch.bytes, followsDamage)
        batch.release()
        followsDamage = false
      } else if (reader.damage !== undefined) {
        isIntact &&= reader.damage.firstIndex >= endIndex
        reader.skipDamage()
        followsDamage = true
      } else if (reader.isLoading) await readable
      else return 'interrupted' // Retention or a truncation has overtaken the reader, or the log is closed.
    }
  } finally {
    reader.close()
  }
  return isIntact ? 'intact' : 'damaged'
}
