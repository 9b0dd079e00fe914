/**
 * A duplicate is not enqueued, and is confirmed once the queue's earlier messages are safe. If the queue moves first, only
 * the next leader can tell whether it has the original. So a waiting duplicate keeps its message, which `handOn`
 * publishes to that leader (FORWARD-7). The message is held like a transient one.
 */
import type { MessageRef, Position } from '@warren/kernel'
import type { MessageLog } from '@warren/storage'
import type { ConfirmParts, PartFailure } from '../../../confirm-parts.ts'

export class DuplicatePublish implements ConfirmParts {
  /** Valid until the part has settled. */
  readonly position: Position
  readonly bytes: number
  readonly #tracker: ConfirmParts
  readonly #messageLog: MessageLog

  constructor(tracker: ConfirmParts, message: MessageRef, messageLog: MessageLog, wallMs: number) {
    this.#tracker = tracker
    this.#messageLog = messageLog
    this.bytes = message.recordBytes
    this.position = messageLog.beginMessage(false, 0, message.recordBytes, false, message.source, message.contentEnd)
    message.writeArrived(messageLog.recordBuffer, messageLog.recordOffset, wallMs)
    messageLog.endMessage()
  }

  get deferred(): ConfirmParts['deferred'] {
    return this.#tracker.deferred
  }

  mayWait(seqNo: number): boolean {
    return this.#tracker.mayWait?.(seqNo) === true
  }

  expect(): void {}

  partDone(seqNo: number): void {
    this.#messageLog.release(this.position)
    this.#tracker.partDone(seqNo)
  }

  partFailed(seqNo: number, failure: PartFailure): void {
    this.#messageLog.release(this.position)
    this.#tracker.partFailed(seqNo, failure)
  }
}
