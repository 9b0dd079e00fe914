/**
 * Publishes the messages of one session and reports their outcomes: `accepted` is a confirm, `released` a message that
 * reached no queue, and `rejected` a nack. Confirms of consecutive deliveries become one disposition.
 */
import type { Value } from '@warren/amqp10-codec'
import { type ByteWriter, contentBitsOffset, PUBLISH_MANDATORY } from '@warren/codec'
import { nextFreeId } from '@warren/kernel'
import { type ConfirmSink, type PublishMode, type SessionChannel, type Transaction, Unacked } from '@warren/session'
import type { Failure } from '../frames/errors.ts'
import type { Amqp10FrameWriter } from '../frames/frame-writer.ts'
import { boolean, Code, described, errorValue, uint } from '../frames/performatives.ts'

const REFUSED: Failure = {
  condition: 'resource-limit-exceeded',
  description: 'a queue is full or unavailable and has refused the message',
}
const UNAVAILABLE: Failure = { condition: 'internal-error', description: 'no queue is available for the message' }
/** A serial is stored in an `Int32Array`, and V8 keeps a number of this size as an integer. */
const SERIAL_MAX = 2 ** 30 - 1

/** A link that has received a whole message. */
export interface PublishingLink {
  /** Unlike the handle, it is used again only after a billion other links of the session. */
  readonly serial: number
  readonly deliveryId: number
  readonly isSettled: boolean
  /** The message waits for its confirm. */
  published(): void
  confirmed(): void
  /** The message is held in its transaction. */
  enlisted(): void
}

export class Publishes implements ConfirmSink {
  /** The links that are attached, by serial. */
  readonly #links = new Map<number, PublishingLink>()
  readonly #number: number
  readonly #frames: Amqp10FrameWriter
  readonly #channel: SessionChannel
  /** By sequence number: the delivery id, and the link's serial. */
  readonly #unconfirmed = new Unacked()
  readonly #returned = new Set<number>()
  #lastSeqNo = 0
  #lastSerial = 0
  readonly #serialMax: number
  /** The link whose message the channel has neither taken nor refused yet. */
  #current: PublishingLink | undefined = undefined

  constructor(number: number, frames: Amqp10FrameWriter, channel: SessionChannel, serialMax = SERIAL_MAX) {
    this.#serialMax = serialMax
    this.#number = number
    this.#frames = frames
    this.#channel = channel
  }

  /** Returns the link's serial. */
  register(link: PublishingLink): number {
    this.#lastSerial = nextFreeId(this.#lastSerial, this.#serialMax, this.#links)
    this.#links.set(this.#lastSerial, link)
    return this.#lastSerial
  }

  unregister({ serial }: PublishingLink): void {
    this.#links.delete(serial)
  }

  /** Hot. If the channel is busy afterwards, the session calls `finish` when it is ready. */
  publish(
    link: PublishingLink,
    content: Pick<ByteWriter, 'buffer' | 'length'>,
    isMandatory: boolean,
    mode: PublishMode,
    transaction: Transaction | undefined,
  ): void {
    const { publisher } = this.#channel
    const bits = contentBitsOffset(content.buffer, 0)
    if (isMandatory) content.buffer[bits] = PUBLISH_MANDATORY
    this.#current = link
    publisher.transaction = transaction
    publisher.isOutcomeIgnored = link.isSettled
    publisher.publish(content.buffer, 0, bits, content.length, mode)
    if (!this.#channel.isBusy) this.finish()
  }

  /** Hot. The channel has taken the current message, if there is one. */
  finish(): void {
    const link = this.#current
    if (link === undefined) return
    const isTransactional = this.#channel.publisher.transaction !== undefined
    this.abandon()
    if (isTransactional) {
      link.enlisted()
      return
    }
    this.#lastSeqNo += 1
    if (link.isSettled) return
    this.#unconfirmed.push(this.#lastSeqNo, link.deliveryId, link.serial)
    link.published()
  }

  /** The channel has refused the current message, which gets no sequence number. */
  abandon(): void {
    this.#current = undefined
    this.#channel.publisher.transaction = undefined
  }

  returned(seqNo: number): void {
    if (this.#current?.isSettled === false) this.#returned.add(seqNo)
  }

  /** Hot. */
  confirmed(seqNo: number, isMultiple: boolean): void {
    const unconfirmed = this.#unconfirmed
    let first = 0
    let count = 0
    let outcome: number = Code.accepted
    let offset = isMultiple ? 0 : unconfirmed.findFrom(seqNo)
    for (; offset < unconfirmed.span && unconfirmed.tagAt(offset) <= seqNo; offset += 1) {
      if (unconfirmed.sourceAt(offset) < 0) continue
      const isReturned = this.#returned.size > 0 && this.#returned.delete(unconfirmed.tagAt(offset))
      const own = isReturned ? Code.released : Code.accepted
      const id = unconfirmed.indexAt(offset)
      if (count > 0 && (id !== first + count || own !== outcome)) {
        this.#frames.disposition(this.#number, true, first, first + count - 1, outcome)
        count = 0
      }
      if (count === 0) first = id
      outcome = own
      count += 1
      this.#remove(offset)
    }
    if (count > 0) this.#frames.disposition(this.#number, true, first, first + count - 1, outcome)
    unconfirmed.trim()
  }

  rejected(seqNo: number, limit?: string): void {
    const offset = this.#unconfirmed.find(seqNo)
    if (offset < 0) return
    const failure = this.#returned.delete(seqNo)
      ? UNAVAILABLE
      : { ...REFUSED, description: limit ?? REFUSED.description }
    this.settle(this.#unconfirmed.indexAt(offset), described(Code.rejected, [errorValue(failure)]))
    this.#remove(offset)
    this.#unconfirmed.trim()
  }

  settle(deliveryId: number, state: Value): void {
    const fields = [boolean(true), uint(deliveryId), undefined, boolean(true), state]
    this.#frames.performative(this.#number, Code.disposition, fields)
  }

  /** The session has ended, so no further outcome may be sent. */
  close(): void {
    this.#unconfirmed.clear()
  }

  #remove(offset: number): void {
    this.#links.get(this.#unconfirmed.sourceAt(offset))?.confirmed()
    this.#unconfirmed.remove(offset)
  }
}
