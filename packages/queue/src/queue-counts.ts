/** Since the queue was opened. */
export interface QueueCounts {
  published: number
  /** Of them, those that are in the log under this queue's name. */
  logged: number
  delivered: number
  /** Of `delivered`, those that needed no acknowledgement. */
  deliveredNoAck: number
  redelivered: number
  got: number
  /** Of `got`, those that needed no acknowledgement. They count as `acknowledged` too. */
  gotNoAck: number
  getsEmpty: number
  acknowledged: number
}
