/** REPLAY-9. Decides which of the copies that an earlier run has saved had already reached the node of their queues. */
import type { NodeId } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'

/** How an earlier run has sent a publish. */
export type SentAs = SentToPeer | SentToMirrors

/** FORWARD-8. This node led the queue in `epoch`, and the message had this index. */
export interface SentToMirrors {
  readonly epoch: number
  readonly index: number
  readonly wasDelivered: boolean
}

/** FORWARD-8. Whether the node has led the queue in every epoch since `epoch`, so that its log still has the message. */
export function hasLedSince(record: QueueRecord, node: NodeId, epoch: number): boolean {
  const ledCount = record.epochs.filter((each) => each.epoch > epoch && each.leader === node).length
  return record.leader === node && ledCount === record.epoch - epoch
}

/** See `ReplaySender`. */
export interface SentToPeer {
  readonly peer: NodeId
  readonly incarnation: number
  readonly number: number
}

export class SentCopies {
  readonly #ownIncarnation: number
  /** The first number that each peer has not had, of the last earlier run that has reached it. */
  readonly #reports = new Map<NodeId, { readonly incarnation: number; readonly next: number }>()

  constructor(ownIncarnation: number) {
    this.#ownIncarnation = ownIncarnation
  }

  reported(peer: NodeId, incarnation: number, next: number): void {
    if (incarnation !== this.#ownIncarnation || !this.#reports.has(peer)) this.#reports.set(peer, { incarnation, next })
  }

  /** `pending`: the peer's session has yet to bring its report. Another leader may lack what the peer has had. */
  fateOf({ peer, incarnation, number }: SentToPeer, leader: NodeId): 'arrived' | 'missing' | 'pending' {
    if (leader !== peer) return 'missing'
    const report = this.#reports.get(peer)
    if (report === undefined) return 'pending'
    return report.incarnation === incarnation && number < report.next ? 'arrived' : 'missing'
  }
}
