/** Repairs a stream's files: damaged chunks from another replica's copy, and a lost index from its segment. */
import { ChunkBuilder, chunkEndIndex, chunkFirstIndex } from '@warren/codec'
import type { SeekPoint } from '../files/seek-point.ts'
import type { StreamSegment } from '../files/segment.ts'
import { encodeSeekPoints } from '../files/segment-index.ts'
import { isDamage, type Run, scan, stepsOf } from '../files/segment-scan.ts'
import { chunksInRange } from '../log/chunks-in-range.ts'
import type { LogCore } from '../log/log-core.ts'
import type { StreamDamage } from '../shared/stream-types.ts'
import { rewriteSegments, type SegmentOutput } from './segment-rewrite.ts'

const NOT_NOW = 'the segment cannot be rewritten: the disk is full, or the stream has changed meanwhile'

/** The segment is copied, because the replacement may differ in length and the old sectors are suspect. */
export async function repairDamage(
  core: LogCore,
  range: StreamDamage,
  bytes: Buffer,
  fromIndex: number,
): Promise<boolean> {
  const { directory, writer, damage } = core
  const { firstIndex, endIndex } = range
  const chunks = chunksInRange(bytes, firstIndex, endIndex, directory.shared.crc32)
  const isKnown = damage.all.some((known) => known.firstIndex === firstIndex && known.endIndex === endIndex)
  if (chunks === undefined || !isKnown) return false
  if (core.settings.compaction === undefined && countIndexes(chunks) !== endIndex - fromIndex) return false
  const segment = directory.segmentFor((end) => end.index > firstIndex)
  if (segment === directory.segments.at(-1)) await writer.jobs.attempt(() => writer.roll())
  if (segment === undefined || segment === directory.segments.at(-1) || core.isPaused) throw new Error(NOT_NOW)
  const repaired = await rewriteSegments(core, [segment], 'repair.tmp', async (output) => {
    for await (const run of scan(directory, segment, segment.start)) {
      if (isDamage(run)) await replaceDamage(core, { segment, run, range, chunks }, output)
      else for (const step of stepsOf(run)) output.addChunk(run.bytes.subarray(step.at, step.at + lengthOf(step)))
      await output.write()
    }
    return true
  })
  if (repaired === undefined) throw new Error(NOT_NOW)
  await writer.jobs.complete(async () => {
    if (!repaired.isGone) await writer.restoreStates(repaired)
  })
  damage.remove(firstIndex, endIndex)
  return true
}

function lengthOf({ start, end }: { readonly start: SeekPoint; readonly end: SeekPoint }): number {
  return Math.max(0, end.position - start.position)
}

function countIndexes(chunks: readonly Buffer[]): number {
  return chunks.reduce((sum, chunk) => sum + chunkEndIndex(chunk) - chunkFirstIndex(chunk), 0)
}

interface Replacement {
  readonly segment: StreamSegment
  readonly run: Run
  readonly range: StreamDamage
  readonly chunks: readonly Buffer[]
}

async function replaceDamage(core: LogCore, { segment, run, range, chunks }: Replacement, output: SegmentOutput) {
  const { directory, writer } = core
  const { start, end } = run
  if (start.index < range.firstIndex || end.index > range.endIndex) {
    // This is other damage, which needs its own repair. At least one byte must remain for reads to find it.
    const damaged = Buffer.alloc(Math.max(1, lengthOf(run)))
    await directory.read(segment, damaged, start.position).catch(() => 0)
    return output.addDamage(damaged, end)
  }
  const { crc32 } = directory.shared
  for (const chunk of chunksInRange(Buffer.concat(chunks), start.index, end.index, crc32) ?? []) output.addChunk(chunk)
  if (end.index < segment.end.index || output.end.index === end.index) return
  // The other replica has compacted the segment's last chunk away, but a segment must reach its end.
  const epoch = writer.durable.epochs.findLast(({ firstIndex }) => firstIndex < end.index)?.epoch ?? 0
  const location = { epoch, firstIndex: end.index - 1, firstOffset: end.offset, timeMs: end.timeMs }
  output.addChunk(new ChunkBuilder().seal(location, crc32))
}

/** Runs as a job, so that the segment cannot be truncated meanwhile. */
export async function rebuildIndex({ directory, damage }: LogCore, segment: StreamSegment): Promise<void> {
  if (!segment.needsIndex || segment.isGone) return
  const points: SeekPoint[] = []
  for await (const run of scan(directory, segment, segment.start)) {
    if (isDamage(run)) damage.report(run)
    for (const { end } of stepsOf(run)) {
      const isDue = end.position - (points.at(-1)?.position ?? 0) >= directory.shared.indexIntervalBytes
      if (isDue || isDamage(run) || end.index === segment.end.index) points.push(end)
    }
  }
  await directory.disk.replaceFile(segment.fileName('index'), encodeSeekPoints(points, directory.shared.crc32))
  segment.needsIndex = false
}
