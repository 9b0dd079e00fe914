/**
 * Detects a client's response to a packet that this node has sent since a takeover began. All input that the client sent
 * before the takeover precedes that response. No packet is sent for this purpose (see `ReadAhead`).
 *
 * A repeated PUBLISH does not count, because the response may belong to its first transmission.
 */
import { PUBACK, PUBREC, PUBREL } from '../codec/packet-types.ts'

export class RoundTrip {
  isComplete = false
  /** The packet id of the first delivery with QoS 1 or 2. No packet has the id 0. */
  #deliveryId = 0
  /** The packet id of the client's first publish with QoS 2, whose PUBREL responds to this node's PUBREC. */
  #publishId = 0

  delivered(packetId: number, isDuplicate: boolean): void {
    if (!isDuplicate) this.#deliveryId ||= packetId
  }

  published(packetId: number, qos: number, isDuplicate: boolean): void {
    if (qos === 2 && !isDuplicate) this.#publishId ||= packetId
  }

  /** `first` is the first byte of the client's packet. */
  acknowledged(first: number, packetId: number): void {
    if (first === PUBREL) this.isComplete ||= packetId === this.#publishId
    else if (first === PUBACK || first === PUBREC) this.isComplete ||= packetId === this.#deliveryId
  }
}
