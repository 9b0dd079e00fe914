/** Writes the publish record of peer-codec.ts. */
import { writeU16, writeU64 } from '@warren/codec'
import type { MessageRef, QueueUid } from '@warren/kernel'
import type { BatchWriter } from './batch-writer.ts'
import { PUBLISH_HEADER_BYTES, UID_BYTES } from './peer-codec.ts'

/** Hot. The message goes to the first `count` of `targets`. `sequence` is 0 for a publish that wants no answer. */
export function writePublish(
  writer: BatchWriter,
  kind: number,
  sequence: number,
  targets: readonly QueueUid[],
  count: number,
  message: MessageRef,
): void {
  const bodyBytes = PUBLISH_HEADER_BYTES + count * UID_BYTES + message.recordBytes
  writer.begin(kind, bodyBytes, message.contentEnd - message.contentStart)
  const buffer = writer.buffer
  let at = writer.offset
  writeU64(buffer, at, sequence)
  writeU16(buffer, at + 8, count)
  at += PUBLISH_HEADER_BYTES
  for (let i = 0; i < count; i += 1) {
    writeU64(buffer, at, targets[i] as QueueUid) // i < count.
    at += UID_BYTES
  }
  writer.endWithMessage(message, at)
}
