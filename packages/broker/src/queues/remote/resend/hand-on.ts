/**
 * Forwards the unsafe messages of a leader that was replaced while it ran. Messages that the next leader may lack are
 * sent to it as publishes of this node, in order and ahead of all later ones. So their publishers lose nothing and need
 * not retry.
 *
 * FORWARD-1 Any later leader decides by the index whether it has the message. It knows how far each leader since then has
 * had the messages of its predecessor (`ProducerTable.inherited`), because each passes that on to its mirrors.
 * FORWARD-2 A numbered message is not forwarded, because its producer's `ResendBuffer` resends it. Nor is a restored
 * one, or one of a two-phase commit.
 * FORWARD-3 A message that another node published without an epoch is unsafe only after a failure (MIRROR-9). It may be
 * older than messages that the same node has since sent to the next leader. So the next leader only reports whether it has
 * the message, and the publish is nacked if not. A publisher without confirms would not notice, so its messages are
 * forwarded like the others: late rather than lost.
 * FORWARD-4 A paged-out message keeps its place. It is sent, with all later ones, once it has been read from disk.
 * FORWARD-5 If the next leader's last index is beyond the ranges of that epoch, an earlier leader may have assigned it
 * (decision 0080). It then does not show that the next leader has the message, so the publish is nacked.
 * FORWARD-6 A queue that has just opened or woken has no safe index yet. Its earlier messages are not forwarded: they were
 * safe, or the leader that has accepted them forwards them.
 * FORWARD-7 Only the next leader can tell whether it has a message's deduplication id. So a duplicate keeps its message,
 * which is published again behind the originals, and a message with an id is delivered only once any next leader has it.
 */
import { MessageRef, type Position } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { MESSAGE_REDELIVERED, metaBytes } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { ConfirmParts, PartFailure } from '../../../confirm-parts.ts'
import { failPart, RepeatedPublish } from '../../../confirm-parts.ts'
import type { LocalQueue } from '../../leader/local-queue.ts'
import { DuplicatePublish } from '../../leader/takeover/duplicate-publish.ts'
import { unsafelyCommitted } from '../../records/notes/commit-notes.ts'
import { unsafelyRestored } from '../../records/notes/restore-notes.ts'
import { PRODUCE_HAD, PRODUCE_LATE, PRODUCE_REDELIVERED } from '../../records/wire/resend-codec.ts'
import { PeerServer } from '../peers/server/peer-server.ts'
import { ProducerIntake } from '../peers/server/producer-intake.ts'
import type { ResendBuffers } from './resend-buffers.ts'
import type { ForwardedPublish } from './resend-host.ts'

/** Call before the queue is closed or steps down. `record` names the next leader. O(messages that are not safe). */
export function handOn(
  queue: LocalQueue,
  record: QueueRecord,
  resendBuffers: ResendBuffers,
  messageLog: MessageLog,
  wallMs: number,
): void {
  const { mirrors, epoch } = queue
  if (mirrors === undefined) return
  const leaderChanged: PartFailure = { cause: 'leaderChanged', queue: record }
  const waiting = new Map<number, { readonly tracker: ConfirmParts; readonly seqNo: number }>()
  const duplicates: (readonly [DuplicatePublish, seqNo: number])[] = []
  mirrors.takeWaiting((index, tracker, seqNo) => {
    // The first waiter for an index is its publisher. Later ones only want to know whether it is safe on this leader.
    const isOther = tracker instanceof ProducerIntake || tracker instanceof RepeatedPublish
    if (tracker instanceof DuplicatePublish) duplicates.push([tracker, seqNo])
    else if (waiting.has(index) || isOther) tracker.partFailed(seqNo, leaderChanged)
    else waiting.set(index, { tracker, seqNo })
  })
  const resendBuffer = resendBuffers.of(record)
  const message = new MessageRef()
  const read = (position: Position): MessageRef => {
    messageLog.locate(position)
    const { buffer, recordStart, contentEnd } = messageLog.located
    message.read(buffer, recordStart, contentEnd)
    message.depart(wallMs)
    return message
  }
  const forward = (position: Position, bytes: number, publish: ForwardedPublish): void => {
    if (messageLog.damage.has(position)) {
      failPart(resendBuffers.refusals, publish.tracker, publish.seqNo, { cause: 'messageDamaged', queue: record })
      return
    }

    const supply = resendBuffer.handOn(bytes, publish)
    if (messageLog.isInMemory(position)) {
      supply(read(position))
      return
    }
    messageLog.retain(position, 1) // FORWARD-4. The queue is about to release the message.
    messageLog.fetch(position, () => {
      supply(messageLog.damage.has(position) ? undefined : read(position))
      messageLog.release(position)
    })
  }

  forEachForwardable(queue, messageLog, Math.max(mirrors.safe, mirrors.startIndex), (index, position, meta) => {
    const { tracker, seqNo = 0 } = waiting.get(index) ?? {}
    waiting.delete(index)

    const redelivered = (meta & MESSAGE_REDELIVERED) === 0 ? 0 : PRODUCE_REDELIVERED
    const flags = PRODUCE_HAD | redelivered | (tracker instanceof PeerServer ? PRODUCE_LATE : 0)
    forward(position, metaBytes(meta), { flags, origin: index, epoch, tracker, seqNo })
  })

  // FORWARD-7. No leader has stored a duplicate, so it has neither an index nor an epoch.
  for (const [tracker, seqNo] of duplicates)
    forward(tracker.position, tracker.bytes, { flags: 0, origin: 0, epoch: 0, tracker, seqNo })

  // The remaining messages have been consumed.
  for (const { tracker, seqNo } of waiting.values()) tracker.partDone(seqNo)
}

/** FORWARD-2. Visits the queue's messages beyond the index `after` that no sender will send again. */
export function forEachForwardable(
  queue: LocalQueue,
  messageLog: MessageLog,
  after: number,
  visit: (index: number, position: Position, meta: number) => void,
): void {
  const isRestored = unsafelyRestored(queue.notes)
  const committed = unsafelyCommitted(queue.notes)
  queue.forEachStored(after, (index, position, meta) => {
    if (messageLog.isNumbered(position) || isRestored(index) || committed.has(index)) return
    visit(index, position, meta)
  })
}
