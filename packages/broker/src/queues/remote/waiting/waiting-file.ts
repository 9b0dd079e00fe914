/**
 * The format of a file with waiting publishes of one vhost. Numbers are big-endian.
 *
 *   header    u32 'WPUB' | u16 version 1 | u16 0 | u32 summary bytes | u32 crc32 of the summary | u32 crc32 of the entries
 *   summary   JSON: `FileSummary`
 *   entry ... u32 record bytes | u8 flags (bit 0: a stream's chunk, bit 1: sent to a peer, bit 2: sent to mirrors)
 *             | u64 wall time | u32 count | count x u64 uid
 *             | with bit 1: u32 incarnation, u64 number, u16 length, the peer's id
 *             | with bit 2: u32 epoch, u64 index, u8 delivered | record
 */
import { readU16, readU32, readU64, writeU16, writeU32, writeU64 } from '@warren/codec'
import type { NodeId, QueueUid, VhostName } from '@warren/kernel'
import type { Crc32 } from '@warren/storage'
import type { SentAs } from './sent-copies.ts'

const MAGIC = 0x57505542
const VERSION = 1
export const FILE_HEADER_BYTES = 20
export const ENTRY_HEADER_BYTES = 17
export const TARGET_BYTES = 8
const FLAG_CHUNK = 1
const FLAG_SENT_TO_PEER = 2
const FLAG_SENT_TO_MIRRORS = 4
const SENT_HEADER_BYTES = 14
const SENT_TO_MIRRORS_BYTES = 13

export interface FileEntry {
  /** A message's head and content, or a batch of messages that were already converted for their stream. */
  readonly record: Buffer
  readonly isChunk: boolean
  /** Defined if the node of the targets may already have the message. */
  readonly sentAs?: SentAs | undefined
  /** When the message began to wait. */
  readonly wallMs: number
  readonly targets: readonly QueueUid[]
}

/** All that a starting node reads of a file. */
export interface FileSummary {
  readonly vhost: VhostName
  readonly queues: readonly (readonly [uid: QueueUid, messages: number, recordBytes: number, oldestWallMs: number])[]
}

export function encodeFile(vhost: VhostName, entries: readonly FileEntry[], crc32: Crc32): Buffer {
  const queues = new Map<QueueUid, [QueueUid, number, number, number]>()
  let entriesBytes = 0
  for (const { record, sentAs, wallMs, targets } of entries) {
    entriesBytes += ENTRY_HEADER_BYTES + targets.length * TARGET_BYTES + sentBytes(sentAs) + record.length
    for (const uid of targets) {
      const totals = queues.getOrInsertComputed(uid, () => [uid, 0, 0, wallMs])
      totals[1] += 1
      totals[2] += record.length
    }
  }

  const summary = Buffer.from(JSON.stringify({ vhost, queues: [...queues.values()] } satisfies FileSummary))
  const entriesAt = FILE_HEADER_BYTES + summary.length
  const file = Buffer.allocUnsafeSlow(entriesAt + entriesBytes)
  summary.copy(file, FILE_HEADER_BYTES)
  let at = entriesAt
  for (const { record, isChunk, sentAs, wallMs, targets } of entries) {
    writeU32(file, at, record.length)
    file[at + 4] = (isChunk ? FLAG_CHUNK : 0) | sentFlag(sentAs)
    writeU64(file, at + 5, Math.max(0, Math.round(wallMs)))
    writeU32(file, at + 13, targets.length)
    at += ENTRY_HEADER_BYTES
    for (const uid of targets) {
      writeU64(file, at, uid)
      at += TARGET_BYTES
    }
    if (sentAs !== undefined) writeSent(file, at, sentAs)
    at += sentBytes(sentAs)
    at += record.copy(file, at)
  }

  writeU32(file, 0, MAGIC)
  writeU16(file, 4, VERSION)
  writeU16(file, 6, 0)
  writeU32(file, 8, summary.length)
  writeU32(file, 12, crc32(summary))
  writeU32(file, 16, crc32(file.subarray(entriesAt)))
  return file
}

/** Where the entries begin, or undefined if `file` does not begin with a header of this version. */
export function entriesOffset(file: Buffer): number | undefined {
  const isKnown = file.length >= FILE_HEADER_BYTES && readU32(file, 0) === MAGIC && readU16(file, 4) === VERSION
  return isKnown ? FILE_HEADER_BYTES + readU32(file, 8) : undefined
}

/** `file` may end where the entries begin. Undefined if the summary is damaged. */
export function decodeSummary(file: Buffer, crc32: Crc32): FileSummary | undefined {
  const entriesAt = entriesOffset(file)
  if (entriesAt === undefined) return undefined
  const summary = file.subarray(FILE_HEADER_BYTES, entriesAt)
  const isIntact = summary.length > 0 && crc32(summary) === readU32(file, 12)
  return isIntact ? (JSON.parse(summary.toString()) as FileSummary) : undefined // `encodeFile` has written it.
}

/** The records are views of `file`. Undefined if the entries are damaged. */
export function decodeEntries(file: Buffer, crc32: Crc32): FileEntry[] | undefined {
  let at = entriesOffset(file)
  if (at === undefined || crc32(file.subarray(at)) !== readU32(file, 16)) return undefined

  const entries: FileEntry[] = []
  while (at < file.length) {
    const targetsAt: number = at + ENTRY_HEADER_BYTES
    const length = readU32(file, at + 13)
    const targets = Array.from({ length }, (_, i) => readU64(file, targetsAt + i * TARGET_BYTES) as QueueUid)
    const flags = file.readUInt8(at + 4)
    const sentAt = targetsAt + length * TARGET_BYTES
    const sentAs = readSent(file, sentAt, flags)
    const recordAt: number = sentAt + sentBytes(sentAs)
    const record = file.subarray(recordAt, recordAt + readU32(file, at))
    entries.push({ record, isChunk: (flags & FLAG_CHUNK) !== 0, sentAs, wallMs: readU64(file, at + 5), targets })
    at = recordAt + record.length
  }
  return entries
}

function sentFlag(sentAs: SentAs | undefined): number {
  if (sentAs === undefined) return 0
  return 'peer' in sentAs ? FLAG_SENT_TO_PEER : FLAG_SENT_TO_MIRRORS
}

function sentBytes(sentAs: SentAs | undefined): number {
  if (sentAs === undefined) return 0
  return 'peer' in sentAs ? SENT_HEADER_BYTES + Buffer.byteLength(sentAs.peer) : SENT_TO_MIRRORS_BYTES
}

function writeSent(file: Buffer, at: number, sentAs: SentAs): void {
  if ('peer' in sentAs) {
    writeU32(file, at, sentAs.incarnation)
    writeU64(file, at + 4, sentAs.number)
    writeU16(file, at + 12, file.write(sentAs.peer, at + SENT_HEADER_BYTES))
  } else {
    writeU32(file, at, sentAs.epoch)
    writeU64(file, at + 4, sentAs.index)
    file[at + 12] = sentAs.wasDelivered ? 1 : 0
  }
}

function readSent(file: Buffer, at: number, flags: number): SentAs | undefined {
  if ((flags & FLAG_SENT_TO_MIRRORS) !== 0)
    return { epoch: readU32(file, at), index: readU64(file, at + 4), wasDelivered: file[at + 12] === 1 }
  if ((flags & FLAG_SENT_TO_PEER) === 0) return undefined

  const peerAt = at + SENT_HEADER_BYTES
  const peer = file.toString('utf8', peerAt, peerAt + readU16(file, at + 12)) as NodeId // `writeSent` has written it.
  return { peer, incarnation: readU32(file, at), number: readU64(file, at + 4) }
}
