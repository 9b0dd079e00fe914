/** Maps the files of a message log to segments. Segments are retired oldest first, so their ids have no gap. */
import type { DiskFile, Log } from '@warren/kernel'
import type { Crc32 } from '../../block.ts'
import { CorruptLogError } from '../../corrupt-log-error.ts'
import { encodeFileHeader, FILE_HEADER_BYTES, type FileHeader, parseFileHeader } from '../../file-header.ts'
import { type Segment, type SegmentFile, segmentOf } from '../segments/segment.ts'
import { type SegmentFiles, sync, write } from '../segments/segment-files.ts'
import { findLostHeader } from './lost-header.ts'
import { findNewestSegment, type NewestSegment } from './newest-segment.ts'
import { logGap, readAround } from './unreadable-sectors.ts'

interface SegmentSearch {
  readonly files: SegmentFiles
  readonly nodeId: string
  readonly crc32: Crc32
  readonly log: Log
}

/** Returns the segments oldest first, with open files. Unused files are recycled only if no segment is missing. */
export async function findSegments(search: SegmentSearch): Promise<Segment[]> {
  const { files, crc32 } = search
  const { headers, unused, lost } = await readHeaders(search)
  const segments = Array.from(headers, ([file, header]) => {
    files.adopt(file)
    return Object.assign(segmentOf(header, file.bytes, crc32), { file })
  }).sort((a, b) => a.id - b.id)
  for (const [i, segment] of segments.entries()) {
    const before = segments[i - 1]
    if (before === undefined || before.id + 1 === segment.id) continue
    throw new CorruptLogError(
      segment.file.name,
      0,
      `holds segment ${segment.id}, but the one before it is ${before.id}`,
    )
  }
  // A missing oldest segment leaves no gap in the ids. Only its orphaned summary reveals the loss.
  for (const file of files.summarizedExcept([...headers.keys()])) {
    search.log.error('message log segment missing: its messages are lost', { file })
  }
  for (const file of unused) {
    // Without any segment, ids restart at 1 and seeds may repeat. Remove the file, or old blocks might look valid.
    if (segments.length === 0 || lost?.isOnly === true) file.bytes = 0
    await files.adoptUnused(file)
  }
  // The rename comes last: after a crash, a retired file could otherwise pass for the newest segment.
  if (lost !== undefined) await setAside(lost.file, search)
  return segments
}

async function readHeaders(search: SegmentSearch) {
  const { files, nodeId, crc32, log } = search
  const headers = new Map<SegmentFile, FileHeader>()
  const spills: SegmentFile[] = []
  const zeroed: SegmentFile[] = []
  /** The value is the reason why the header is invalid, or undefined if it is all zero. */
  const headerless = new Map<SegmentFile, string | undefined>()
  const unreadable = new Set<SegmentFile>()
  for (const name of await files.list()) {
    const file = await files.openFile(name)
    const sector = Buffer.alloc(FILE_HEADER_BYTES)
    // The file has just been opened.
    const bytes = await readAround(file.handle as DiskFile, sector, 0, (...gap) => {
      unreadable.add(file)
      logGap(log, name)(...gap)
    })
    const parsed = parseFileHeader('segment', sector.subarray(0, bytes), crc32)
    if (parsed.kind !== 'valid') headerless.set(file, parsed.kind === 'invalid' ? parsed.reason : undefined)
    else if (parsed.header.isSpill) spills.push(file)
    else if (parsed.header.nodeId === nodeId) headers.set(file, parsed.header)
    else throw new CorruptLogError(name, 0, `belongs to node ${parsed.header.nodeId}, not to ${nodeId}`)
  }
  for (const [file, reason] of headerless) {
    const facts = { file, isZeroed: reason === undefined, hasSummary: files.hasSummary(file) }
    const header = await findLostHeader(facts, { whole: [...headers.values()], nodeId, crc32 })
    if (unreadable.has(file)) {
      // The file may be in use, so it must not be recycled like one whose header is really zero.
      if (header === undefined) throw new CorruptLogError(file.name, 0, 'the header cannot be read or rebuilt')
      // The header is not written again: a write to part of an unreadable OS page fails too.
      headers.set(file, header)
    } else if (header !== undefined) headers.set(file, await writeAgain(file, header, search))
    else if (reason === undefined) zeroed.push(file)
    else throw new CorruptLogError(file.name, 0, reason)
  }

  const newest = await findNewestSegment({ headers, zeroed, nodeId, crc32 })
  if (newest?.isTrusted === true) headers.set(newest.file, await writeAgain(newest.file, newest.header, search))
  const lost: NewestSegment | undefined = newest?.isTrusted === false ? newest : undefined
  return { headers, unused: [...spills, ...zeroed.filter((file) => file !== newest?.file)], lost }
}

async function setAside(file: SegmentFile, { files, log }: SegmentSearch): Promise<void> {
  const renamedTo = files.damagedName(file)
  log.error('part of the message log is damaged', { file: file.name, offset: 0, bytes: file.bytes, renamedTo })
  await files.rename(file, renamedTo)
}

async function writeAgain(file: SegmentFile, header: FileHeader, { crc32, log }: SegmentSearch): Promise<FileHeader> {
  log.error('part of the message log is damaged', {
    file: file.name,
    offset: 0,
    bytes: FILE_HEADER_BYTES,
    mended: true,
  })
  if (file.handle !== undefined) {
    await write(file.handle, [encodeFileHeader('segment', header, crc32)], 0)
    await sync(file.handle)
  }
  return header
}
