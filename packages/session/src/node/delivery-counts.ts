/** Counts the deliveries from queues of one type to this node's clients. */
export class DeliveryCounts {
  /** Includes basic.get. */
  delivered = 0
  /** The deliveries that needed no acknowledgement. */
  deliveredNoAck = 0
  /** Deliveries by basic.get, with manual and with automatic acknowledgement. */
  got = 0
  gotNoAck = 0
  getsEmpty = 0
  acknowledged = 0
  redelivered = 0

  consumed(noAck: boolean, redelivered: boolean): void {
    this.delivered += 1
    if (noAck) this.deliveredNoAck += 1
    if (redelivered) this.redelivered += 1
  }

  answered(noAck: boolean, redelivered: boolean): void {
    this.consumed(noAck, redelivered)
    if (noAck) this.gotNoAck += 1
    else this.got += 1
  }
}
