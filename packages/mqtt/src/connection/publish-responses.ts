/** Sends PUBACK and PUBREC in the order of the client's PUBLISH packets, whatever the order of their outcomes. */
import { NumberRing } from '@warren/kernel'
import { MqttError, Reason } from '../codec/mqtt-error.ts'
import { PUBACK, PUBREC } from '../codec/packet-types.ts'
import { type Output, writeAck } from '../codec/server-packets.ts'

/** The server's Receive Maximum. It is the default, so CONNACK does not state it. */
const UNANSWERED_MAX = 65_535
const ID_MASK = 0xffff

export class PublishResponses {
  readonly #output: Output
  /** For each unanswered publish, the first byte of its response above its packet identifier. */
  readonly #unanswered = new NumberRing()
  /** The reason codes that wait for an older publish. A client that retries may use an identifier more than once. */
  #early: Map<number, Reason[]> | undefined = undefined

  constructor(output: Output) {
    this.#output = output
  }

  expect(packetId: number, qos: number): void {
    if (this.#unanswered.size === UNANSWERED_MAX)
      throw new MqttError(Reason.receiveMaximumExceeded, `more than ${UNANSWERED_MAX} publishes are unacknowledged`)
    this.#unanswered.push(((qos === 1 ? PUBACK : PUBREC) << 16) | packetId)
  }

  /** Hot path. Called once for each `expect`. */
  answer(packetId: number, reason: Reason): void {
    if (packetId !== this.#oldestId()) {
      this.#early ??= new Map()
      const reasons = this.#early.get(packetId)
      if (reasons === undefined) this.#early.set(packetId, [reason])
      else reasons.push(reason)
      return
    }
    for (let next: Reason | undefined = reason; next !== undefined; next = this.#takeEarly()) {
      const response = this.#unanswered.shift()
      writeAck(this.#output, response >>> 16, response & ID_MASK, next)
    }
  }

  /** 0 if all are answered. */
  #oldestId(): number {
    return this.#unanswered.size === 0 ? 0 : this.#unanswered.at(0) & ID_MASK
  }

  #takeEarly(): Reason | undefined {
    if (this.#early === undefined || this.#early.size === 0) return undefined
    const packetId = this.#oldestId()
    const reasons = this.#early.get(packetId)
    if (reasons?.length === 1) this.#early.delete(packetId)
    return reasons?.shift()
  }
}
