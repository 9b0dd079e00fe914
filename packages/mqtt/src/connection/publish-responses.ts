/** Sends PUBACK and PUBREC in the order of the client's PUBLISH packets, whatever the order of their outcomes. */
import { NumberRing } from '@warren/kernel'
import { MqttError, Reason, reasonStringOf } from '../codec/mqtt-error.ts'
import { PUBACK, PUBREC } from '../codec/packet-types.ts'
import { encodeAck, type Output, writeAck } from '../codec/server-packets.ts'

/** The server's Receive Maximum. It is the default, so CONNACK does not state it. */
const UNANSWERED_MAX = 65_535
const ID_MASK = 0xffff

/** A reason code, alone or with the text of a Reason String. */
type Answer = Reason | { readonly reason: Reason; readonly text: string }

export class PublishResponses {
  readonly #output: Output
  readonly #packetBytesMax: number
  /** For each unanswered publish, the first byte of its response above its packet identifier. */
  readonly #unanswered = new NumberRing()
  /** The answers that wait for an older publish. A client that retries may use an identifier more than once. */
  #early: Map<number, Answer[]> | undefined = undefined

  constructor(output: Output, packetBytesMax: number) {
    this.#output = output
    this.#packetBytesMax = packetBytesMax
  }

  expect(packetId: number, qos: number): void {
    if (this.#unanswered.size === UNANSWERED_MAX)
      throw new MqttError(
        Reason.receiveMaximumExceeded,
        `more than ${UNANSWERED_MAX} publishes are unacknowledged`,
        'countLimit',
      )
    this.#unanswered.push(((qos === 1 ? PUBACK : PUBREC) << 16) | packetId)
  }

  /** Hot path. Called once for each `expect`. */
  answer(packetId: number, answer: Answer): void {
    if (packetId !== this.#oldestId()) {
      this.#early ??= new Map()
      const answers = this.#early.get(packetId)
      if (answers === undefined) this.#early.set(packetId, [answer])
      else answers.push(answer)
      return
    }
    for (let next: Answer | undefined = answer; next !== undefined; next = this.#takeEarly()) {
      const response = this.#unanswered.shift()
      if (typeof next === 'number') writeAck(this.#output, response >>> 16, response & ID_MASK, next)
      else this.#writeWithText(response >>> 16, response & ID_MASK, next.reason, next.text)
    }
  }

  /** The text is omitted if the client does not accept a packet of that size (MQTT-3.4.2-2). */
  #writeWithText(first: number, packetId: number, reason: Reason, text: string): void {
    const packet = encodeAck(first, packetId, reason, { reasonString: reasonStringOf(text) })
    if (packet.length <= this.#packetBytesMax) this.#output.append(packet)
    else writeAck(this.#output, first, packetId, reason)
  }

  /** 0 if all are answered. */
  #oldestId(): number {
    return this.#unanswered.size === 0 ? 0 : this.#unanswered.at(0) & ID_MASK
  }

  #takeEarly(): Answer | undefined {
    if (this.#early === undefined || this.#early.size === 0) return undefined
    const packetId = this.#oldestId()
    const answers = this.#early.get(packetId)
    if (answers?.length === 1) this.#early.delete(packetId)
    return answers?.shift()
  }
}
