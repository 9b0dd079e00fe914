// A message log with small pages and segments, on a disk that records its calls.
import { crc32 } from 'node:zlib'
import { writeMessage } from '@warren/fakes'
import { type Epoch, type Log, type LogIndex, type Position, type QueueUid, SILENT_LOG } from '@warren/kernel'
import type { MessageLogOptions } from '../../src/message-log-options.ts'
import { MessageLog } from '../../src/messages/message-log.ts'
import { SegmentFiles } from '../../src/messages/segments/segment-files.ts'
import { nextTurn, RecordingDisk } from './recording-disk.ts'

export const QUEUE = 7 as QueueUid
export const SEGMENT_BYTES = 8192
export const PAGE_BYTES = 2048
/** The prefix, one target and the head. */
const OVERHEAD_BYTES = 46

/** Also returns the failures that the log reports, and the errors that it logs. */
export function logOptions(disk: RecordingDisk, overrides: Partial<MessageLogOptions> = {}) {
  const failures: Error[] = []
  const errors: object[] = []
  const log: Log = { ...SILENT_LOG, error: (text, fields) => errors.push({ text, ...fields }) }
  const onFailure = (error: Error): void => void failures.push(error)
  const sizes = { segmentBytes: SEGMENT_BYTES, pageBytes: PAGE_BYTES }
  const options: MessageLogOptions = { disk, crc32, log, onFailure, ...sizes, ...overrides }
  return { options, failures, errors }
}

export async function openTestLog(disk = new RecordingDisk(), overrides: Partial<MessageLogOptions> = {}) {
  const { options, failures, errors } = logOptions(disk, overrides)
  return { ...(await MessageLog.open(options)), disk, failures, errors }
}

export function testFiles(disk: RecordingDisk, hasSummaries = false, segmentBytes = SEGMENT_BYTES): SegmentFiles {
  return new SegmentFiles({ disk, crc32, log: SILENT_LOG, nodeId: '', salt: 0, segmentBytes, hasSummaries })
}

export function segmentName(number: number): string {
  return `messages-${String(number).padStart(6, '0')}.segment`
}

/** Appends a durable message whose entry has `entryBytes`. */
export function append(log: MessageLog, index: number, entryBytes = 256, uid = QUEUE): Position {
  return writeMessage(log, Buffer.alloc(entryBytes - OVERHEAD_BYTES, `message ${index} `), [[uid, index]]).position
}

export function settle(log: MessageLog, first: number, count = 1): void {
  log.appendSettle(QUEUE, 1 as Epoch, 0 as LogIndex, Float64Array.of(first), Float64Array.of(count), 1)
}

export async function flush(log: MessageLog): Promise<void> {
  log.flush()
  await nextTurn()
}

export async function maintain(log: { maintain(): void }, seconds = 1): Promise<void> {
  for (let second = 0; second < seconds; second += 1) {
    log.maintain()
    await nextTurn()
  }
}
