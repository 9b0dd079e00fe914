/**
 * Wraps salvage's port to the queues, and reports refused messages to the ledger, because they are resent out of order.
 */
import { type ConfirmParts, DirectorySalvagePort, type FlowGate } from '@warren/broker'
import { copyBody } from '@warren/codec'
import type { MessageRef } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { idOf } from '../mirror/checks/message-copy.ts'
import type { SalvageLedger } from './salvage-ledger.ts'

export class WatchedPort extends DirectorySalvagePort {
  readonly #ledger: SalvageLedger

  constructor(ledger: SalvageLedger, ...of: ConstructorParameters<typeof DirectorySalvagePort>) {
    super(...of)
    this.#ledger = ledger
  }

  override publish(
    queue: QueueRecord,
    message: MessageRef,
    tracker: ConfirmParts,
    seqNo: number,
  ): FlowGate | undefined {
    const { source, contentStart, contentEnd } = message
    const id = idOf(copyBody(source, contentStart, contentEnd))
    const watched: ConfirmParts = {
      expect: (offset, parts) => tracker.expect(offset, parts),
      partDone: (offset) => tracker.partDone(offset),
      partFailed: (offset) => {
        this.#ledger.refused(queue.name, id)
        tracker.partFailed(offset)
      },
    }
    return super.publish(queue, message, watched, seqNo)
  }
}
