/**
 * Reads segment files one at a time into a reused buffer. Touching a new OS page costs 5 µs on some machines, a sixth
 * of a second for 64 MiB, so only the written part of a segment is copied. V8 marks its whole heap when another 64 MiB
 * are allocated, touched or not, so a nearly empty segment gets a buffer for its beginning only.
 */
import { assert, type DiskFile, type Log } from '@warren/kernel'
import { isCutOff } from '../../block.ts'
import { logGap, type ReportGap, readAround } from '../damage/unreadable-sectors.ts'
import type { Segment } from '../segments/segment.ts'
import type { SegmentFiles } from '../segments/segment-files.ts'
import type { ReadSummary } from '../segments/segment-summary.ts'
import type { SegmentBytes } from './recovery-scan.ts'

const STEP_BYTES = 1024 * 1024

export class SegmentReader {
  readonly #log: Log
  /** The file and offset of each part that could not be read. */
  readonly #gaps = new Set<string>()
  #isScanned = false
  readonly #step = Buffer.alloc(STEP_BYTES)
  readonly #zeroes = Buffer.alloc(STEP_BYTES)
  /** As large as the largest file so far. */
  #buffer: Buffer = Buffer.alloc(0)
  /** The buffer is untouched beyond this offset. */
  #touchedBytes = 0
  #segment: Segment | undefined = undefined
  #loadedBytes = 0
  #usedBytes = 0

  constructor(log: Log) {
    this.#log = log
  }

  /**
   * From now on a read error is fatal: the data was read before and its locations are in use. The next start finds out
   * what is left.
   */
  scanned(): void {
    this.#isScanned = true
  }

  /** The result is valid until another segment is read. The file contains only zeroes after `bytes`. */
  async read(segment: Segment): Promise<SegmentBytes> {
    const { file, owner } = segment
    assert(file?.handle !== undefined, 'a segment is read while its file is open')
    if (this.#segment !== segment) {
      this.#segment = undefined
      this.#loadedBytes = (await this.#isNearlyEmpty(file.handle, file.bytes)) ? STEP_BYTES : file.bytes
      await this.#load(file.handle, this.#loadedBytes)
      this.#segment = segment
    }
    const bytes = this.#buffer.subarray(0, this.#loadedBytes)
    return { fileName: file.name, bytes, usedBytes: this.#usedBytes, owner, layout: segment.layout }
  }

  /** Whether the file is empty after the first step, and no block reaches beyond it. */
  async #isNearlyEmpty(file: DiskFile, fileBytes: number): Promise<boolean> {
    for (let at = 0; at < fileBytes; at += STEP_BYTES) {
      const step = this.#step.subarray(0, await this.#fill(file, this.#step, at))
      if (at === 0 ? isCutOff(step) : !this.#isZero(step)) return false
    }
    return fileBytes > STEP_BYTES
  }

  async #load(file: DiskFile, fileBytes: number): Promise<void> {
    if (this.#buffer.length < fileBytes) {
      this.#buffer = Buffer.alloc(fileBytes) // The zeroes take no physical memory until they are touched.
      this.#touchedBytes = 0
    }
    this.#usedBytes = 0
    let isUsed = true // Segments are filled from the beginning.
    for (let at = 0; at < fileBytes; at += STEP_BYTES) {
      const target = this.#buffer.subarray(at, Math.min(at + STEP_BYTES, fileBytes))
      if (!isUsed) {
        const bytes = await this.#fill(file, this.#step.subarray(0, target.length), at)
        if (this.#isZero(this.#step.subarray(0, bytes))) {
          if (at < this.#touchedBytes) target.fill(0)
          continue
        }
      }
      target.fill(0, await this.#fill(file, target, at))
      this.#touchedBytes = Math.max(this.#touchedBytes, at + target.length)
      isUsed = !this.#isZero(target)
      if (isUsed) this.#usedBytes = at + target.length
    }
  }

  #fill(file: DiskFile, target: Buffer, at: number): Promise<number> {
    const report: ReportGap = (offset, bytes, error) => {
      const gap = `${file.name} ${offset}`
      if (this.#gaps.has(gap)) return
      if (this.#isScanned) throw error
      this.#gaps.add(gap)
      logGap(this.#log, file.name)(offset, bytes, error)
    }
    return readAround(file, target, at, report)
  }

  #isZero(bytes: Buffer): boolean {
    return bytes.compare(this.#zeroes, 0, bytes.length) === 0
  }
}

/**
 * Reads the summaries of segments in order, and prefetches the next while one is processed. It alternates between two
 * buffers, because touching new memory pages costs more than reading into them.
 */
export class SummaryReader {
  readonly #files: SegmentFiles
  #buffers: [Buffer, Buffer] = [Buffer.alloc(0), Buffer.alloc(0)]
  #ahead: { readonly segment: Segment; readonly summary: Promise<ReadSummary | undefined> } | undefined = undefined

  constructor(files: SegmentFiles) {
    this.#files = files
  }

  /**
   * Undefined if the segment has no summary. The result is valid until the next call, which is expected to be for
   * `next`.
   */
  async read(segment: Segment, next: Segment | undefined): Promise<ReadSummary | undefined> {
    const ahead = await this.#ahead?.summary
    const summary = this.#ahead?.segment === segment ? ahead : await this.#read(segment)
    this.#ahead = next === undefined ? undefined : { segment: next, summary: this.#read(next) }
    // The next call reports the failure. If there is no next call, the start has failed for another reason.
    this.#ahead?.summary.catch(() => undefined)
    return summary
  }

  #read(segment: Segment): Promise<ReadSummary | undefined> {
    return this.#files.readSummary(segment, (bytes) => {
      const [latest, free] = this.#buffers
      this.#buffers = [free.length < bytes ? Buffer.allocUnsafeSlow(bytes * 2) : free, latest]
      return this.#buffers[0].subarray(0, bytes)
    })
  }
}
