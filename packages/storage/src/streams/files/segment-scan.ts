/** Reads verified chunks from segment files, and determines the extent of damage. */
import {
  CHUNK_HEADER_BYTES,
  checkChunk,
  chunkBytes,
  chunkEndIndex,
  chunkFirstIndex,
  chunkFirstOffset,
} from '@warren/codec'
import type { LogDirectory } from './log-directory.ts'
import { type IsPast, type SeekPoint, seekPointAfter } from './seek-point.ts'
import type { StreamSegment } from './segment.ts'

/** Consecutive valid chunks. If `bytes` is empty, the range from `start` to `end` is damaged instead. */
export interface Run {
  readonly bytes: Buffer
  readonly start: SeekPoint
  readonly end: SeekPoint
  /** The unverified length of the next chunk, if the read has reached its header. */
  readonly nextBytes?: number
}

export function isDamage(run: Run): boolean {
  return run.bytes.length === 0
}

/**
 * Reads the valid chunks from `start` up to the position `limit`, as many as fit into `target`, or one larger chunk.
 * Returns an empty run that ends at `start` if the first chunk is invalid, and the same with `nextBytes` if it is larger
 * than `chunkBytesMax`. Rejects if the disk cannot read.
 */
export async function readValid(
  directory: LogDirectory,
  segment: StreamSegment,
  { start, limit }: { readonly start: SeekPoint; readonly limit: number },
  target: Buffer,
  chunkBytesMax = Number.POSITIVE_INFINITY,
): Promise<Run> {
  const available = Math.max(0, limit - start.position)
  const length = await directory.read(segment, target.subarray(0, available), start.position)
  let { index } = start
  let last = -1
  let at = 0
  while (checkChunk(target, at, length, directory.shared.crc32) === 'valid' && chunkFirstIndex(target, at) >= index) {
    index = chunkEndIndex(target, at)
    last = at
    at += chunkBytes(target, at)
  }
  const bytes = target.subarray(0, at)
  const nextBytes = length - at >= CHUNK_HEADER_BYTES ? chunkBytes(target, at) : 0
  if (last >= 0) return { bytes, start, end: seekPointAfter(target, last, start.position + last), nextBytes }
  if (nextBytes <= target.length || nextBytes > available) return { bytes, start, end: start }
  if (nextBytes > chunkBytesMax) return { bytes, start, end: start, nextBytes }
  return readValid(directory, segment, { start, limit }, Buffer.allocUnsafeSlow(nextBytes))
}

/** Whether a read has stopped before its first chunk, because that is larger than the caller has allowed. */
export function isTooLarge(run: Run): boolean {
  return run.bytes.length === 0 && run.nextBytes !== undefined
}

/**
 * Reads the chunks or the damaged range that follows `start`, which is before the segment's end. A caller that sets
 * `chunkBytesMax` must ask `isTooLarge` before `isDamage`.
 */
export async function readRun(
  directory: LogDirectory,
  segment: StreamSegment,
  start: SeekPoint,
  target: Buffer,
  chunkBytesMax?: number,
): Promise<Run> {
  const range = { start, limit: segment.end.position }
  // After a read error the first chunk is tried alone, because the unreadable sector may lie beyond it.
  const run = await readValid(directory, segment, range, target, chunkBytesMax).catch(() =>
    readOne(directory, segment, start),
  )
  if (run !== undefined && (!isDamage(run) || isTooLarge(run))) return run
  return { bytes: target.subarray(0, 0), start, end: await damageEnd(directory, segment, start) }
}

function readOne(directory: LogDirectory, segment: StreamSegment, start: SeekPoint): Promise<Run | undefined> {
  const range = { start, limit: segment.end.position }
  return readValid(directory, segment, range, Buffer.alloc(CHUNK_HEADER_BYTES)).catch(() => undefined)
}

/**
 * The damage ends at the next chunk if the damaged chunk's length leads to one, and otherwise at the next seek point of
 * the index. The file is never searched for a chunk, because a message could contain a forged one.
 */
async function damageEnd(directory: LogDirectory, segment: StreamSegment, start: SeekPoint): Promise<SeekPoint> {
  const index = await directory.readIndex(segment)
  const bound = index.from(index.slotsBefore((point) => point.index > start.index)) ?? segment.end
  const header = Buffer.alloc(CHUNK_HEADER_BYTES)
  await directory.read(segment, header, start.position).catch(() => 0)
  const position = start.position + chunkBytes(header, 0)
  const next = position < bound.position ? await readOne(directory, segment, { ...start, position }) : undefined
  if (next === undefined || isDamage(next) || next.end.index > bound.index) return bound
  return { index: chunkFirstIndex(next.bytes), offset: chunkFirstOffset(next.bytes), timeMs: start.timeMs, position }
}

/**
 * Yields the runs from `start` to the segment's end, or until the segment is gone. The bytes of a run are valid only
 * until the next one is requested.
 */
export async function* scan(
  directory: LogDirectory,
  segment: StreamSegment,
  start: SeekPoint,
  readBytes = directory.shared.buffers.fullBytes,
): AsyncGenerator<Run> {
  const { buffers } = directory.shared
  const target = buffers.take(Math.min(readBytes, Math.max(CHUNK_HEADER_BYTES, segment.end.position - start.position)))
  try {
    for (let at = start; at.index < segment.end.index;) {
      const run = await readRun(directory, segment, at, target)
      if (segment.isGone || run.end.index <= at.index) return
      yield run
      at = run.end
    }
  } finally {
    buffers.give(target)
  }
}

/** One chunk of a run, or a whole damaged range. */
export interface Step {
  readonly start: SeekPoint
  readonly end: SeekPoint
  /** The position of the chunk in the run's bytes. */
  readonly at: number
}

export function* stepsOf(run: Run): Iterable<Step> {
  if (isDamage(run)) yield { start: run.start, end: run.end, at: 0 }
  let { start } = run
  for (let at = 0; at < run.bytes.length; at += chunkBytes(run.bytes, at)) {
    const end = seekPointAfter(run.bytes, at, start.position)
    yield { start, end, at }
    start = end
  }
}

/** Finds the first chunk of the segment whose end is past. */
export async function seek(directory: LogDirectory, segment: StreamSegment, isPast: IsPast): Promise<Step | undefined> {
  const from = (await directory.readIndex(segment)).lastBefore(isPast) ?? segment.start
  for await (const run of scan(directory, segment, from, directory.shared.buffers.smallBytes)) {
    if (!isPast(run.end)) continue
    for (const step of stepsOf(run)) if (isPast(step.end)) return step
  }
  return undefined
}
