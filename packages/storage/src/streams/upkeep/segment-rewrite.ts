/**
 * Replaces consecutive closed segments with one new segment, while the stream goes on. The new file gets its name only
 * when it is complete and durable, and that name makes recovery discard the old files (see `StreamSegment.replaces`).
 */
import { DiskFullError, present } from '@warren/kernel'
import { writeAndSync } from '../files/log-directory.ts'
import { type Boundary, type SeekPoint, seekPointAfter, seekPointAt } from '../files/seek-point.ts'
import { StreamSegment, segmentHeader } from '../files/segment.ts'
import { encodeSeekPoints } from '../files/segment-index.ts'
import type { LogCore } from '../log/log-core.ts'

/** Collects the content of the new segment. Added buffers must stay unchanged until `write` has resolved. */
export class SegmentOutput {
  readonly points: SeekPoint[] = []
  end: SeekPoint
  readonly #intervalBytes: number
  readonly #write: (buffers: Buffer[], position: number) => Promise<void>
  #buffers: Buffer[]
  #writtenBytes = 0

  constructor(core: LogCore, start: SeekPoint, write: (buffers: Buffer[], position: number) => Promise<void>) {
    this.end = start
    this.#intervalBytes = core.directory.shared.indexIntervalBytes
    this.#write = write
    this.#buffers = [segmentHeader(core.directory.shared.crc32)]
  }

  addChunk(chunk: Buffer): void {
    this.#buffers.push(chunk)
    this.end = seekPointAfter(chunk, 0, this.end.position)
    if (this.end.position - (this.points.at(-1)?.position ?? 0) >= this.#intervalBytes) this.addEndPoint()
  }

  /** Carries damaged bytes over, with a seek point after them, so that reads find the same range. */
  addDamage(bytes: Buffer, end: Boundary): void {
    this.addEndPoint()
    this.#buffers.push(bytes)
    this.end = seekPointAt(end, this.end.position + bytes.length)
    this.addEndPoint()
  }

  addEndPoint(): void {
    if (this.points.at(-1) !== this.end) this.points.push(this.end)
  }

  async write(): Promise<void> {
    if (this.#buffers.length > 0) await this.#write(this.#buffers, this.#writtenBytes)
    this.#buffers = []
    this.#writtenBytes = this.end.position
  }
}

/**
 * `fill` produces the content and may return false to give up. Resolves to the new segment, or to undefined if nothing
 * was replaced, for example because the disk is full or the sources have changed.
 */
export async function rewriteSegments(
  core: LogCore,
  sources: readonly StreamSegment[],
  temporary: string,
  fill: (output: SegmentOutput) => Promise<boolean>,
): Promise<StreamSegment | undefined> {
  const { directory, writer } = core
  const { truncations } = directory
  const last = present(sources.at(-1), 'a segment to rewrite')
  const generation = sources.reduce((highest, source) => Math.max(highest, source.generation), 0) + 1
  // After a truncation, later segments may start within the range that the last source once replaced.
  const through = Math.min(last.through, last.end.index - 1)
  const segment = new StreamSegment(sources[0]?.start ?? last.start, generation, through)
  const output = await writeTemporary(core, segment, temporary, fill)
  let isReplaced = false
  await writer.jobs.attempt(async () => {
    const isStale = truncations !== directory.truncations || sources.some((source) => source.isGone)
    if (output?.end.index !== last.end.index || isStale) return
    segment.end = output.end
    await directory.disk.replaceFile(segment.fileName('index'), encodeSeekPoints(output.points, directory.shared.crc32))
    await directory.disk.rename(temporary, segment.fileName('segment'))
    isReplaced = true
    await replace(core, sources, segment)
    if (writer.tail.start.index < segment.end.index) writer.tail.dropCached() // The cache has the old chunks.
  })
  if (isReplaced) return segment
  await writer.jobs.attempt(() => directory.removeFiles([temporary]))
  return undefined
}

async function writeTemporary(
  core: LogCore,
  segment: StreamSegment,
  temporary: string,
  fill: (output: SegmentOutput) => Promise<boolean>,
): Promise<SegmentOutput | undefined> {
  const { disk, shared } = core.directory
  try {
    const file = await disk.open(temporary, 'create')
    try {
      const output = new SegmentOutput(core, segment.start, (buffers, position) => {
        return shared.writes.run(() => writeAndSync(file, buffers, position))
      })
      if (!(await fill(output))) return undefined
      output.addEndPoint()
      await output.write()
      return output
    } finally {
      await file.close()
    }
  } catch (error) {
    if (!(error instanceof DiskFullError || core.writer.jobs.isClosed)) shared.fail(error)
    return undefined
  }
}

async function replace(
  { directory }: LogCore,
  sources: readonly StreamSegment[],
  segment: StreamSegment,
): Promise<void> {
  await directory.disk.syncDirectory().catch((error: unknown) => {
    // The directory now has both versions, and going on with either could lose data after a crash.
    throw new Error(`${directory.name}: cannot sync the directory`, { cause: error })
  })
  directory.segments.splice(directory.segments.indexOf(sources[0] as StreamSegment), sources.length, segment)
  for (const source of sources) source.isGone = true
  for (const source of sources) await directory.removeSegment(source, source === sources[0])
}
