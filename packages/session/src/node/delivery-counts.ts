/** What the queues of one type have given to the clients of this node since it started. */
export class DeliveryCounts {
  /** To consumers and by basic.get. */
  delivered = 0
  /** Of those the ones that needed no acknowledgement. */
  deliveredNoAck = 0
  /** Of `delivered` those by basic.get, with and without an acknowledgement to come. */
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
