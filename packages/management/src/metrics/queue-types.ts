/** Delivery counters by queue type. */
import type { DeliveryTotals, NodeTotals } from '@warren/operations'

/** `queue_type` in labels. */
export const QUEUE_TYPES = { classic: 'rabbit_classic_queue', quorum: 'rabbit_quorum_queue' } as const

/** Only quorum queues are counted separately. The rest of the totals belongs to classic queues. */
export function deliveriesByType(totals: NodeTotals): Readonly<Record<keyof typeof QUEUE_TYPES, DeliveryTotals>> {
  const quorum = totals.ofQuorum ?? NOTHING
  return {
    classic: {
      delivered: totals.delivered - quorum.delivered,
      deliveredNoAck: totals.deliveredNoAck - quorum.deliveredNoAck,
      got: totals.got - quorum.got,
      gotNoAck: totals.gotNoAck - quorum.gotNoAck,
      getsEmpty: totals.getsEmpty - quorum.getsEmpty,
      acknowledged: totals.acknowledged - quorum.acknowledged,
      redelivered: totals.redelivered - quorum.redelivered,
    },
    quorum,
  }
}

const NOTHING: DeliveryTotals = {
  delivered: 0,
  deliveredNoAck: 0,
  got: 0,
  gotNoAck: 0,
  getsEmpty: 0,
  acknowledged: 0,
  redelivered: 0,
}
