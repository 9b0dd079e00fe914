/**
 * A leader that has been replaced while it ran: what it took in, and cannot know the next one to have, goes on to that one as publishes of
 * this node, in their order and in front of all that comes later. So nobody who published here loses anything, or has to publish it anew.
 *
 * H1 The next leader tells by the index whether it has the message (`ProducerTable.fateOfIndex`). It can do so only if it took over from
 *    the very epoch in which the index was given out, so only that is handed on.
 * H2 What a producer has numbered is not: whoever sent it keeps it, and sends it again.
 * H3 What another node published without naming the epoch (PeerServer, I6) may be older than what that node has sent to the next leader
 *    itself, since it knew of the mirrors. So the next leader only tells whether it has it, and the publisher is told no if it has not. Who
 *    wants no confirm would not hear of that: his go on like the others, late rather than lost.
 * H4 What is only on disk takes its place among the others, and is sent, with all behind it, when it has been read.
 */
import { MessageRef } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { MESSAGE_REDELIVERED, metaBytes } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { ConfirmParts } from '../../confirm-parts.ts'
import { RepeatedPublish } from '../../confirm-parts.ts'
import type { LocalQueue } from '../local/local-queue.ts'
import { PeerServer } from '../peers/server/peer-server.ts'
import { ProducerIntake } from '../peers/server/producer-intake.ts'
import { PRODUCE_LATE, PRODUCE_REDELIVERED } from '../wire/resend-codec.ts'
import type { ResendBuffers } from './resend-buffers.ts'

/** Before the queue is closed or becomes a replica. `record` is that of the next leader. O(messages held). */
export function handOn(
  queue: LocalQueue,
  record: QueueRecord,
  resendBuffers: ResendBuffers,
  messageLog: MessageLog,
  wallMs: number,
): void {
  const { mirrors, epoch } = queue
  if (mirrors === undefined || record.epoch !== epoch + 1) return
  const waiting = new Map<number, { readonly tracker: ConfirmParts; readonly seqNo: number }>()
  mirrors.takeWaiting((index, tracker, seqNo) => {
    // Whoever published it waits first; others only want to know whether it is safe here.
    const isOther = tracker instanceof ProducerIntake || tracker instanceof RepeatedPublish
    if (waiting.has(index) || isOther) tracker.partFailed(seqNo)
    else waiting.set(index, { tracker, seqNo })
  })
  const resendBuffer = resendBuffers.of(record)
  const message = new MessageRef()
  queue.forEachHeld(mirrors.safe, (index, position, meta) => {
    if (messageLog.isNumbered(position)) return
    const { tracker, seqNo = 0 } = waiting.get(index) ?? {}
    waiting.delete(index)
    if (messageLog.damage.has(position)) {
      tracker?.partFailed(seqNo)
      return
    }
    const redelivered = (meta & MESSAGE_REDELIVERED) === 0 ? 0 : PRODUCE_REDELIVERED
    const flags = redelivered | (tracker instanceof PeerServer ? PRODUCE_LATE : 0)
    const take = (): void => {
      messageLog.locate(position)
      const { buffer, recordStart, contentEnd } = messageLog.located
      message.read(buffer, recordStart, contentEnd)
      message.depart(wallMs)
    }
    if (messageLog.isHere(position)) {
      take()
      resendBuffer.handOn(message, flags, index, epoch, tracker, seqNo)
      return
    }
    const bring = resendBuffer.handOnLater(metaBytes(meta), flags, index, epoch, tracker, seqNo)
    messageLog.retain(position, 1) // The queue lets go of it now.
    messageLog.fetch(position, () => {
      const isHere = !messageLog.damage.has(position)
      if (isHere) take()
      bring(isHere ? message : undefined)
      messageLog.release(position)
    })
  })
  // It has been consumed, but of its id the next leader may know nothing.
  const isSafe = queue.admission.idCount === 0
  for (const { tracker, seqNo } of waiting.values()) {
    if (isSafe) tracker.partDone(seqNo)
    else tracker.partFailed(seqNo)
  }
}
