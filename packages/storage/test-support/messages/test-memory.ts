// Message memory without a log, and entries and segment files built by hand.
import { crc32 } from 'node:zlib'
import { MessageRef, NO_TTL, type Position } from '@warren/kernel'
import { BLOCK_HEADER_BYTES, sealBlock } from '../../src/block.ts'
import { encodeFileHeader } from '../../src/file-header.ts'
import { joinChecksum } from '../../src/messages/entries/checksum.ts'
import {
  ENTRY_LAYOUT,
  entryChecksum,
  KIND_MESSAGE,
  KIND_NOTE,
  KIND_SETTLE,
  MESSAGE_TARGETS,
  QUEUE_ENTRY_BYTES,
  RANGE_BYTES,
  sealEntry,
  setNumber,
  TARGET_BYTES,
  viewOf,
  writePrefix,
  writeQueue,
  writeTarget,
} from '../../src/messages/entries/entry.ts'
import { NO_ENTRIES, sealEntryBlock } from '../../src/messages/entries/entry-block.ts'
import { MessageMemory } from '../../src/messages/segments/message-memory.ts'
import type { Page } from '../../src/messages/segments/page.ts'
import { PageStore } from '../../src/messages/segments/page-store.ts'
import { ReferenceCounts } from '../../src/messages/segments/reference-counts.ts'
import { type Segment, segmentOf } from '../../src/messages/segments/segment.ts'
import { PAGE_BYTES, QUEUE, SEGMENT_BYTES, segmentName } from './test-log.ts'

export type Target = readonly [uid: number, index: number, epoch?: number]
const HEAD_BYTES = 14

export function testSegment(id = 1, capacity = SEGMENT_BYTES, version = 2): Segment {
  const segment = segmentOf({ id, nodeId: '', salt: 0, version }, capacity, crc32)
  segment.file = { name: segmentName(id), bytes: capacity, handle: undefined }
  return segment
}

/** An entry with only its prefix filled in. */
export function blankEntry(bytes: number, kind: number, count = 0): Buffer {
  const entry = Buffer.alloc(bytes)
  writePrefix(viewOf(entry), 0, bytes, kind, 0, count)
  return entry
}

export function messageEntry(targets: readonly Target[], bytes = 256): Buffer {
  const entry = blankEntry(bytes, KIND_MESSAGE, targets.length)
  for (const [i, [uid, index, epoch = 1]] of targets.entries()) {
    writeTarget(viewOf(entry), MESSAGE_TARGETS + i * TARGET_BYTES, uid, epoch, index)
  }
  const head = MESSAGE_TARGETS + targets.length * TARGET_BYTES
  const content = Buffer.alloc(bytes - head - HEAD_BYTES, 'x')
  const message = new MessageRef()
  message.begin(content, 0, content.length, true, content.length, 0, NO_TTL)
  message.writeArrived(entry, head, 1)
  return entry
}

export function settleEntry(uid: number, operationIndex: number, ...ranges: (readonly [number, number])[]): Buffer {
  const entry = blankEntry(QUEUE_ENTRY_BYTES + ranges.length * RANGE_BYTES, KIND_SETTLE, ranges.length)
  writeQueue(viewOf(entry), 0, uid, 1, operationIndex)
  for (const [i, [first, count]] of ranges.entries()) {
    setNumber(viewOf(entry), QUEUE_ENTRY_BYTES + i * RANGE_BYTES, first)
    entry.writeUInt32BE(count, QUEUE_ENTRY_BYTES + i * RANGE_BYTES + 8)
  }
  return entry
}

export function noteEntry(uid: number, operationIndex: number, key: string, value: string): Buffer {
  const entry = blankEntry(QUEUE_ENTRY_BYTES + key.length + value.length, KIND_NOTE, key.length)
  writeQueue(viewOf(entry), 0, uid, 1, operationIndex)
  entry.write(key + value, QUEUE_ENTRY_BYTES)
  return entry
}

/** A valid block of the segment. Sets the checksums of the entries. */
export function blockOf({ owner, layout }: Segment, sequence: number, ...entries: readonly Buffer[]): Buffer {
  const header = Buffer.alloc(BLOCK_HEADER_BYTES)
  const bytes = entries.reduce((sum, { length }) => sum + length, BLOCK_HEADER_BYTES)
  if (layout === ENTRY_LAYOUT) {
    for (const entry of entries) sealEntry(viewOf(entry), 0, entry.length, owner.seed)
    const joined = entries.reduce((sum, entry) => joinChecksum(sum, entryChecksum(viewOf(entry), 0)), NO_ENTRIES)
    sealEntryBlock(header, bytes, sequence, joined, owner)
  } else sealBlock(header, entries, bytes, sequence, owner)
  return Buffer.concat([header, ...entries])
}

export function fileOf({ id, layout, capacity }: Segment, ...blocks: readonly Buffer[]): Buffer {
  const header = { id, nodeId: '', salt: 0, version: layout === ENTRY_LAYOUT ? 2 : 1 }
  return Buffer.concat([encodeFileHeader('segment', header, crc32), ...blocks], capacity)
}

/** Changes one byte. A negative offset counts from the end. */
export function damaged(bytes: Buffer, at = -1): Buffer {
  const offset = at < 0 ? bytes.length + at : at
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 0x10, offset)
  return bytes
}

export class TestMemory {
  readonly pages: PageStore
  readonly memory: MessageMemory

  constructor(pageBytes = PAGE_BYTES) {
    this.pages = new PageStore(pageBytes)
    const { pages } = this
    this.memory = new MessageMemory({ pages, references: new ReferenceCounts(pages), liveMessages: 0, liveBytes: 0 })
  }

  /** Appends a message as the log does, as if it were synced at once. */
  add(segment: Segment | undefined, bytes = 256, targets: readonly Target[] = [[QUEUE, 1]]): Position {
    return this.#put(this.memory.pageFor(segment, bytes), messageEntry(targets, bytes))
  }

  /** A sealed page with `messages` messages. */
  addPage(segment: Segment | undefined, messages = 1, bytes = 256): Page {
    const page = this.pages.take(segment)
    const entry = messageEntry([[QUEUE, 1]], bytes)
    for (let i = 0; i < messages; i += 1) this.#put(page, entry)
    page.sealed = true
    return page
  }

  /** Pages out the page with this message, and returns the copy that a read from disk would fill. */
  pageOut(position: Position): Buffer {
    const page = this.pages.peek(position) as Page
    const bytes = Buffer.from(page.buffer.subarray(0, page.used))
    this.pages.pageOut(page)
    return bytes
  }

  #put(page: Page, entry: Buffer): Position {
    const { segment, used: start } = page
    entry.copy(page.buffer, start)
    this.memory.add(page, start, start + entry.length)
    if (segment !== undefined) {
      sealEntry(page.view, start, page.used, segment.owner.seed)
      page.location.add(start, segment.end)
      segment.end += entry.length
    }
    return this.memory.positionOf(page, start)
  }
}
