/** Opens a stream's directory. It reads only the last segment, from its checkpoint on. */
import { CorruptLogError } from '../../corrupt-log-error.ts'
import { type LogDirectory, UNVERIFIED_FILES, writeAndSync } from '../files/log-directory.ts'
import { type SeekPoint, seekPointAt } from '../files/seek-point.ts'
import { SEGMENT_HEADER_BYTES, STREAM_FORMAT, StreamSegment, segmentFormat } from '../files/segment.ts'
import { SEEK_POINT_BYTES } from '../files/segment-index.ts'
import { isDamage, readValid, seek, stepsOf } from '../files/segment-scan.ts'
import { StreamState } from '../files/stream-state.ts'
import type { StateReplay } from './state-replay.ts'

const OWN_FILE = /\.(?:segment|index|state|checkpoint|tmp)$/

export interface RecoveredLog {
  readonly state: StreamState
  /** The positions in the last segment that its index and its checkpoint cover. */
  readonly indexedPosition: number
  readonly checkpointPosition: number
}

export const EMPTY_POSITIONS = { indexedPosition: SEGMENT_HEADER_BYTES, checkpointPosition: SEGMENT_HEADER_BYTES }

export async function recoverLog(directory: LogDirectory, replay: StateReplay): Promise<RecoveredLog> {
  await directory.open()
  const names = await directory.disk.list()
  directory.unverifiedFiles = new Set(UNVERIFIED_FILES.filter((file) => names.includes(file)))
  const last = await findSegments(directory, names)
  if (last === undefined) return { state: new StreamState(), ...EMPTY_POSITIONS }
  const fileBytes = await directory.disk.sizeOf(last.fileName('segment'))
  const index = await directory.readIndex(last)
  last.end = index.last() ?? last.start
  last.finalSlots = index.slotsBefore(() => false)
  last.needsIndex = false
  const indexedPosition = last.end.position
  if (!names.includes(last.fileName('index'))) await directory.disk.replaceFile(last.fileName('index'))
  // The last seek point may be only in the OS page cache, and then it must not be taken as written.
  if (index.slots > 0) {
    last.finalSlots = Math.max(0, last.finalSlots - 1)
    if (!last.isEmpty) last.unwrittenPoints.push(last.end)
  }
  if (index.slots > last.finalSlots + last.unwrittenPoints.length) {
    const bytes = (last.finalSlots + last.unwrittenPoints.length) * SEEK_POINT_BYTES
    await directory.edit(last.fileName('index'), (file) => file.truncate(bytes))
  }
  const { state, from } = await loadCheckpoint(directory, last, replay)
  await replay.advance(state, last, from)
  if (fileBytes > last.end.position) await recoverTail(directory, last, state, fileBytes)
  return { state, indexedPosition, checkpointPosition: from.position }
}

/** Fills the list of segments, removes the leftovers of interrupted changes, and returns the last segment. */
async function findSegments(directory: LogDirectory, names: readonly string[]): Promise<StreamSegment | undefined> {
  const found = names.flatMap((name) => StreamSegment.parse(name) ?? [])
  found.sort((a, b) => a.start.index - b.start.index || b.generation - a.generation)
  const { segments } = directory
  segments.length = 0
  for (const segment of found) if (segments.at(-1)?.replaces(segment) !== true) segments.push(segment)
  const last = segments.at(-1)
  if (last !== undefined) await checkFormat(directory, last)
  const used = new Set([last?.fileName('checkpoint')])
  for (const [n, segment] of segments.entries()) {
    for (const kind of ['segment', 'index', 'state'] as const) used.add(segment.fileName(kind))
    const next = segments[n + 1]
    if (next !== undefined)
      segment.end = seekPointAt(next.start, await directory.disk.sizeOf(segment.fileName('segment')))
  }
  const unused = names.filter((name) => OWN_FILE.test(name) && !used.has(name))
  // An index beyond the last segment shows that its segment is lost. An interrupted roll leaves an empty one too.
  const isLater = (name: string): boolean => Number.parseInt(name, 10) > (last?.start.index ?? -1)
  for (const index of unused.filter((name) => name.endsWith('.index') && isLater(name))) {
    await directory.markUnverified((await directory.disk.sizeOf(index)) === 0 ? 'cut' : 'unverified')
  }
  if (unused.length > 0) await directory.removeFiles(unused)
  return last
}

async function checkFormat(directory: LogDirectory, segment: StreamSegment): Promise<void> {
  const header = Buffer.alloc(SEGMENT_HEADER_BYTES)
  await directory.read(segment, header, 0).catch(() => 0)
  const format = segmentFormat(header, directory.shared.crc32) ?? STREAM_FORMAT
  if (format <= STREAM_FORMAT) return
  const reason = `has format ${format}; this version reads up to ${STREAM_FORMAT}. Start the version that wrote it.`
  throw new CorruptLogError(`${directory.name}/${segment.fileName('segment')}`, 0, reason)
}

async function loadCheckpoint(
  directory: LogDirectory,
  last: StreamSegment,
  replay: StateReplay,
): Promise<{ readonly state: StreamState; readonly from: SeekPoint }> {
  const state = await directory.readState(last, 'checkpoint')
  if (state !== undefined) {
    if (state.index === last.end.index) return { state, from: last.end }
    const next = await seek(directory, last, (boundary) => boundary.index > state.index)
    if (next?.start.index === state.index) return { state, from: next.start }
    await directory.removeFiles([last.fileName('checkpoint')])
  }
  return { state: await replay.atStart(last), from: last.start }
}

/**
 * Takes the valid chunks after the last seek point, and cuts off a torn write. Those chunks count as durable from now
 * on but may be only in the OS page cache, so they are written again.
 */
async function recoverTail(directory: LogDirectory, last: StreamSegment, state: StreamState, fileBytes: number) {
  const { buffers, indexIntervalBytes } = directory.shared
  const target = Buffer.allocUnsafeSlow(Math.min(buffers.fullBytes, fileBytes))
  let lastPointPosition = last.end.position
  while (last.end.position < fileBytes) {
    const run = await readValid(directory, last, { start: last.end, limit: fileBytes }, target)
    if (isDamage(run)) return cutTail(directory, last, fileBytes)
    await directory.use(last, (file) => writeAndSync(file, [run.bytes], run.start.position))
    for (const { at, end } of stepsOf(run)) {
      state.apply(run.bytes, at)
      if (end.position - lastPointPosition < indexIntervalBytes) continue
      last.unwrittenPoints.push(end)
      lastPointPosition = end.position
    }
    last.end = run.end
  }
}

/** Damage to chunks that were synced but not indexed yet cannot be told from a torn write (STREAMLOG-5). */
async function cutTail(directory: LogDirectory, last: StreamSegment, fileBytes: number): Promise<void> {
  const { offset, position } = last.end
  await directory.markUnverified('cut')
  const fields = { directory: directory.name, offset, bytes: fileBytes - position }
  directory.shared.log.warn('stream log ends with an incomplete or damaged write: removing it', fields)
  await directory.use(last, (file) => file.truncate(position))
}
