/** Appends messages with arbitrary content to a message log. */
import { type Epoch, type LogIndex, MessageRef, NO_TTL, type Position, type QueueUid } from '@warren/kernel'
import type { MessageLog } from '@warren/storage'

interface WrittenMessage {
  readonly position: Position
  /** The append sequence; 0 when it is in memory only. */
  readonly sequence: number
}

export type Target = readonly [uid: QueueUid, index: number, epoch?: number]

/** The message gets one reference. Without targets it stays in memory. */
export function writeMessage(
  log: MessageLog,
  content: Buffer,
  targets: readonly Target[],
  isNumbered = false,
): WrittenMessage {
  const toDisk = targets.length > 0
  const message = new MessageRef()
  message.begin(content, 0, content.length, toDisk, content.length, 0, NO_TTL)
  const position = log.beginMessage(toDisk, targets.length, message.recordBytes, isNumbered)
  message.writeArrived(log.recordBuffer, log.recordOffset, 1)
  for (const [i, [uid, index, epoch = 1]] of targets.entries()) log.setTarget(i, uid, epoch as Epoch, index as LogIndex)
  return { position, sequence: log.endMessage() }
}
