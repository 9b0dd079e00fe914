/**
 * The notes that say how far a standby replica has had its leader's messages (decision 0069). After a forced promotion,
 * the old site saves only the messages above that index.
 *
 * RECEIVED-1 A standby replica has had every persistent message up to its received index that the leader still has. The
 * note that lowers or limits the index precedes the first message beyond a hole in the log.
 * RECEIVED-2 The leader that a site change has made keeps that index in an ordinary note, which its mirrors replicate.
 * RECEIVED-3 The messages of a promoted replica are exempt from `drop-head` (QUEUE-14). The replica cannot tell which of
 * them were settled within the lag, and those would push the unsettled ones out.
 */
import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import { endOfEpoch, type QueueRecord, type SiteChange } from '@warren/model'
import type { MessageLog, RecoveredQueue } from '@warren/storage'
import { NOTES } from './note-kinds.ts'

interface NoteReader {
  get(key: string): string | undefined
}

/**
 * The text of `NOTES.standbyReceived`. A replica without a hole gives the `lastIndex` of its log too. Each later message
 * then raises the received index without another note. The last index alone would not do: a former leader's log may have
 * indexes that the present leader never assigned.
 */
export function receivedText(index: number, lastIndex?: number): string {
  return lastIndex === undefined ? String(index) : `${index} ${lastIndex}`
}

/** RECEIVED-1. `lastIndex` is the highest index in the replica's log. */
export function readReceived(notes: NoteReader, lastIndex: number): { index: number; hasHole: boolean } {
  const [index = 0, notedLastIndex] = notes.get(NOTES.standbyReceived)?.split(' ').map(Number) ?? []
  if (notedLastIndex === undefined) return { index, hasHole: true }
  return { index: lastIndex > notedLastIndex ? lastIndex : index, hasHole: false }
}

/**
 * RECEIVED-1, for a replica that gives up the indexes from `from` on, because it has followed a lost history. Its received
 * index falls to its last remaining message, because the leader of that epoch may have continued in another history.
 */
export function withoutReceivedFrom(
  uid: QueueUid,
  recovered: RecoveredQueue,
  from: number,
  messageLog: Pick<MessageLog, 'appendNote'>,
): RecoveredQueue {
  if (!recovered.notes.has(NOTES.standbyReceived)) return recovered
  const { index } = readReceived(recovered.notes, Math.max(recovered.lastIndex, recovered.indexes.at(-1) ?? 0))
  if (index < from) return recovered

  const text = receivedText(recovered.indexes.findLast((stored) => stored < from) ?? 0)
  messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, NOTES.standbyReceived, text)
  return { ...recovered, notes: new Map(recovered.notes).set(NOTES.standbyReceived, text) }
}

/** Whether RECEIVED-3 concerns the queue. */
export function hasLengthLimit({ messagesMax, messageBytesMax }: QueueRecord['settings']): boolean {
  return messagesMax !== undefined || messageBytesMax !== undefined
}

/** The text of `NOTES.siteChange`. `firstEpoch` is the one in which a standby replica's messages began to be served. */
export function siteChangeText(begunAt: number, receivedIndex: number, firstEpoch: number): string {
  return `${begunAt} ${receivedIndex} ${firstEpoch}`
}

/** RECEIVED-2. Returns the recovered queue as its leader takes it over. Only a former standby replica changes. */
export function takeOverStandby(
  { uid, epoch, settings }: QueueRecord,
  recovered: RecoveredQueue,
  change: SiteChange | undefined,
  messageLog: Pick<MessageLog, 'appendNote'>,
): RecoveredQueue {
  if (change === undefined || !recovered.notes.has(NOTES.standbyReceived)) return recovered

  const { index } = readReceived(recovered.notes, Math.max(recovered.lastIndex, recovered.indexes.at(-1) ?? 0))
  const lastStored = recovered.indexes.at(-1)
  // Messages that were settled within the lag would push the unsettled ones out.
  const isExempt = !change.isPlanned && hasLengthLimit(settings) && lastStored !== undefined
  if (isExempt) messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, NOTES.exempt, String(lastStored))

  const text = siteChangeText(change.begunAt, index, epoch)
  messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, NOTES.siteChange, text)
  messageLog.appendNote(uid, 0 as Epoch, 0 as LogIndex, NOTES.standbyReceived, '')

  const notes = new Map(recovered.notes).set(NOTES.siteChange, text)
  notes.delete(NOTES.standbyReceived)
  if (isExempt) notes.set(NOTES.exempt, String(lastStored))
  return { ...recovered, notes }
}

/**
 * RECEIVED-2. The index up to which the new site had every persistent message of the queue, at the site change that began
 * at `begunAt`. 0 if it had none, or if the note is of another change.
 */
export function receivedAtSiteChange(notes: NoteReader, begunAt: number): number {
  const [notedAt, index = 0] = notes.get(NOTES.siteChange)?.split(' ').map(Number) ?? []
  return notedAt === begunAt ? index : 0
}

/**
 * Whether a new mirror is one that a site change has made necessary, so that it must not wait for an operator's command.
 * `firstMissing` is the lowest index that it lacks.
 */
export function isRebuiltAfterSiteChange(record: QueueRecord, notes: NoteReader, firstMissing: number): boolean {
  const [, , firstEpoch] = notes.get(NOTES.siteChange)?.split(' ').map(Number) ?? []
  if (firstEpoch === undefined) return false

  const lacksInherited = firstMissing < endOfEpoch(record, firstEpoch - 1).max
  const isOnlyCopy = record.epoch === firstEpoch && record.syncSet.length === 1
  return lacksInherited || isOnlyCopy
}
