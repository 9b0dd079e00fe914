/** Reads a message synchronously from memory or disk, because a check cannot wait. */
import { contentStartOf, type Position } from '@warren/kernel'
import type { MessageLog } from '@warren/storage'
import type { SimDisk } from '../../disk/sim-disk.ts'
import { copyOf } from './message-copy.ts'

/** The layout of storage's entry.ts: length, checksum, kind, flags, the number of targets, and the targets. */
const ENTRY_COUNT = 10
const ENTRY_PREFIX_BYTES = 12
const TARGET_BYTES = 20

/** The entry of a message that is only on disk. */
export interface DiskEntry {
  readonly file: string
  readonly offset: number
  readonly bytes: number
  /** The position of its head, relative to `offset`. */
  readonly record: number
}

/** Undefined when the message is in memory. */
export function entryAt(messageLog: MessageLog, disk: SimDisk, position: Position): DiskEntry | undefined {
  const location = messageLog.isInMemory(position) ? undefined : messageLog.paging.locationOnDisk(position)
  if (location === undefined) return undefined
  const prefix = disk.peek(location.file, location.offset, ENTRY_PREFIX_BYTES)
  const record = ENTRY_PREFIX_BYTES + prefix.readUInt16BE(ENTRY_COUNT) * TARGET_BYTES
  return { ...location, bytes: prefix.readUInt32BE(0), record }
}

/** The name of the copy at that position. */
export function copyAt(messageLog: MessageLog, disk: SimDisk, position: Position): string {
  const location = entryAt(messageLog, disk, position)
  if (location === undefined) {
    messageLog.locate(position)
    const { buffer, contentStart, contentEnd } = messageLog.located
    return copyOf(buffer, contentStart, contentEnd)
  }
  const entry = disk.peek(location.file, location.offset, location.bytes)
  return copyOf(entry, contentStartOf(entry, location.record), entry.length)
}

/** Whether the message is corrupt on disk. */
export function isRottenAt(messageLog: MessageLog, disk: SimDisk, position: Position): boolean {
  const location = entryAt(messageLog, disk, position)
  return location !== undefined && disk.isRotten(location.file, location.offset, location.bytes)
}

/** Watches the appends of a log, and returns a function that tells whether a message still waits for its sync. */
export function watchSyncs(messageLog: MessageLog): (position: Position) => boolean {
  const sequences = new Map<Position | undefined, number>()
  const [begin, end] = [messageLog.beginMessage.bind(messageLog), messageLog.endMessage.bind(messageLog)]
  let open: Position | undefined
  messageLog.beginMessage = (...message) => {
    open = begin(...message)
    return open
  }
  messageLog.endMessage = () => {
    const sequence = end()
    sequences.set(open, sequence)
    return sequence
  }
  return (position) => (sequences.get(position) ?? 0) > messageLog.durableSequence
}
