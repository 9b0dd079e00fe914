/**
 * Forwards the unsafe messages of a leader that was replaced while it ran. Messages that the next leader may lack are
 * sent to it as publishes of this node, in order and ahead of all later ones. So their publishers lose nothing and need
 * not retry.
 *
 * FORWARD-1 The next leader decides by the index whether it has the message (`ProducerTable.fateOfIndex`). It can do so
 * only if it took over directly from the epoch in which the index was assigned, so nothing is forwarded otherwise.
 * FORWARD-2 A numbered message is not forwarded, because its producer's `ResendBuffer` resends it. Nor is a restored
 * one, or one of a two-phase commit.
 * FORWARD-3 A message that another node published without an epoch (`PeerServer`, PEERSERVER-6) may be older than
 * messages that the same node has since sent to the next leader. So the next leader only reports whether it has the
 * message, and the publish is nacked if not. A publisher without confirms would not notice, so its messages are
 * forwarded like the others: late rather than lost.
 * FORWARD-4 A paged-out message keeps its place. It is sent, with all later ones, once it has been read from disk.
 * FORWARD-5 If the next leader's last index is beyond the ranges of that epoch, an earlier leader may have assigned it
 * (decision 0080). It then does not show that the next leader has the message, so the publish is nacked.
 * FORWARD-6 A queue that has just woken has no safe index yet. Its earlier messages are not forwarded to a member of its
 * sync set, which has them (VISIT-1), because reading them from a hung disk would block all later publishes.
 * FORWARD-7 The outcome of a duplicate, and of a consumed message with a deduplication id, depends on the ids that the next
 * leader has. A pause of the disk precedes its demotion, and prepares for both (DISKPAUSE-1): a duplicate keeps its message,
 * which is published again behind the originals, and a queue with ids delivers a message only once it is safe.
 */
import { MessageRef, type Position } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { MESSAGE_REDELIVERED, metaBytes } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { ConfirmParts, PartFailure } from '../../../confirm-parts.ts'
import { failPart, RepeatedPublish } from '../../../confirm-parts.ts'
import type { LocalQueue } from '../../leader/local-queue.ts'
import { DuplicatePublish } from '../../leader/takeover/duplicate-publish.ts'
import { remembersIds } from '../../leader/views/cluster-views.ts'
import { unsafelyCommitted } from '../../records/notes/commit-notes.ts'
import { unsafelyRestored } from '../../records/notes/restore-notes.ts'
import { PRODUCE_LATE, PRODUCE_REDELIVERED } from '../../records/wire/resend-codec.ts'
import { PeerServer } from '../peers/server/peer-server.ts'
import { ProducerIntake } from '../peers/server/producer-intake.ts'
import type { ResendBuffers } from './resend-buffers.ts'

/** Call before the queue is closed or steps down. `record` names the next leader. O(messages that are not safe). */
export function handOn(
  queue: LocalQueue,
  record: QueueRecord,
  resendBuffers: ResendBuffers,
  messageLog: MessageLog,
  wallMs: number,
): void {
  const { mirrors, epoch } = queue
  if (mirrors === undefined || record.epoch !== epoch + 1) return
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
  const take = (position: Position): void => {
    messageLog.locate(position)
    const { buffer, recordStart, contentEnd } = messageLog.located
    message.read(buffer, recordStart, contentEnd)
    message.depart(wallMs)
  }
  const isRestored = unsafelyRestored(queue.notes)
  const committed = unsafelyCommitted(queue.notes)
  // A member of the sync set has the messages from before the queue woke.
  const sharedIndex = queue.record.syncSet.includes(record.leader) ? mirrors.dormantIndex : 0
  queue.forEachStored(mirrors.safe, (index, position, meta) => {
    if (messageLog.isNumbered(position) || isRestored(index) || committed.has(index)) return
    if (index <= sharedIndex && !waiting.has(index)) return
    const { tracker, seqNo = 0 } = waiting.get(index) ?? {}
    waiting.delete(index)
    if (messageLog.damage.has(position)) {
      failPart(resendBuffers.refusals, tracker, seqNo, { cause: 'messageDamaged', queue: record })
      return
    }
    const redelivered = (meta & MESSAGE_REDELIVERED) === 0 ? 0 : PRODUCE_REDELIVERED
    const flags = redelivered | (tracker instanceof PeerServer ? PRODUCE_LATE : 0)
    if (messageLog.isInMemory(position)) {
      take(position)
      resendBuffer.handOn(message, flags, index, epoch, tracker, seqNo)
      return
    }
    const bring = resendBuffer.handOnLater(metaBytes(meta), flags, index, epoch, tracker, seqNo)
    messageLog.retain(position, 1) // The queue is about to release it.
    messageLog.fetch(position, () => {
      const isInMemory = !messageLog.damage.has(position)
      if (isInMemory) take(position)
      bring(isInMemory ? message : undefined)
      messageLog.release(position)
    })
  })

  // FORWARD-7. A duplicate has waited only for a round trip to the mirrors, so it is hardly ever paged out.
  for (const [duplicate, seqNo] of duplicates) {
    if (messageLog.isInMemory(duplicate.position)) {
      take(duplicate.position)
      resendBuffer.publish(message, duplicate, seqNo)
    } else duplicate.partFailed(seqNo, leaderChanged)
  }

  // The remaining messages have been consumed. But the next leader may not know their deduplication ids.
  const isSafe = !remembersIds(queue)
  for (const { tracker, seqNo } of waiting.values()) {
    if (isSafe) tracker.partDone(seqNo)
    else tracker.partFailed(seqNo, leaderChanged)
  }
}
