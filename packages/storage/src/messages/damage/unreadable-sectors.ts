/**
 * Reads from a disk with bad sectors. Unreadable bytes become zeroes and fail their checksum, so they are handled like
 * any other damage and affect only the entries that they belong to.
 */
import { type DiskFile, type Log, UnreadableError } from '@warren/kernel'

/** The operating system reads whole OS pages, so a smaller read next to a bad sector would fail too. */
const OS_PAGE_BYTES = 4096

/** Receives an unreadable range. May throw to abort the read. */
export type ReportGap = (offset: number, bytes: number, error: UnreadableError) => void

/** Like `DiskFile.read`, but fills unreadable ranges with zeroes and reports them. */
export async function readAround(
  file: DiskFile,
  target: Uint8Array,
  offset: number,
  report: ReportGap,
): Promise<number> {
  try {
    return await file.read(target, offset)
  } catch (error) {
    if (!(error instanceof UnreadableError)) throw error
  }
  const gap = { at: 0, bytes: 0 }
  let lastError: UnreadableError | undefined
  const end = (): void => {
    if (lastError !== undefined) report(gap.at, gap.bytes, lastError)
    lastError = undefined
  }
  for (let at = 0; at < target.length;) {
    const page = target.subarray(at, at + OS_PAGE_BYTES - ((offset + at) % OS_PAGE_BYTES))
    try {
      const bytes = await file.read(page, offset + at)
      end()
      if (bytes < page.length) return at + bytes
    } catch (error) {
      if (!(error instanceof UnreadableError)) throw error
      if (lastError === undefined) Object.assign(gap, { at: offset + at, bytes: 0 })
      lastError = error
      gap.bytes += page.length
      page.fill(0)
    }
    at += page.length
  }
  end()
  return target.length
}

export function logGap(log: Log, file: string): ReportGap {
  return (offset, bytes, { message: reason }) => {
    log.error('message log read failed: treating the unreadable range as damaged', { file, offset, bytes, reason })
  }
}
