/** The broker's end of a link on which the client receives: link credit, drain and echo (AMQP 1.0 §2.6.7). */

import type { Json } from '@warren/model'
import { LINK_CREDIT_MAX } from '@warren/session'
import type { OutgoingMessage } from '../deliveries/outgoing-transfers.ts'
import { ABSENT, type Flow } from '../frames/delivery-frames.ts'
import { ConnectionError } from '../frames/errors.ts'
import { SettleMode } from './attach.ts'
import type { Endpoint, Link } from './link.ts'

/** The node from which a link's messages come. */
export interface MessageSource {
  readonly queue: string | undefined
  /** As `SessionChannel.setCredit`. */
  setCredit(credit: number, drained: (() => void) | undefined): void
  resume?(): void
  tick?(): void
}

export class SendingLink implements Endpoint {
  readonly link: Link
  readonly handle: number
  /** The client has asked for messages that are settled when they are sent. */
  readonly sendsSettled: boolean
  deliveryCount = 0
  credit = 0
  isDraining = false
  readonly #source: MessageSource

  constructor(link: Link, source: MessageSource) {
    this.link = link
    this.handle = link.handle
    this.sendsSettled = link.attach.senderSettleMode === SettleMode.settled
    this.#source = source
  }

  get isOpen(): boolean {
    return this.link.endpoint === this
  }

  /** Hot. Requires credit, and room in the session. Returns the delivery id, or `ABSENT` if the message was not sent. */
  send(message: OutgoingMessage, isSettled: boolean): number {
    if (!this.isOpen) return ABSENT
    const { attach, host } = this.link
    if (attach.messageBytesMax > 0 && message.length > attach.messageBytesMax) {
      const description = `message size ${message.length} is larger than the link's maximum of ${attach.messageBytesMax}`
      this.link.fail({ condition: 'link:message-size-exceeded', description })
      return ABSENT
    }
    this.credit -= 1
    this.deliveryCount = (this.deliveryCount + 1) >>> 0
    return host.transfers.send(this.handle, isSettled, message)
  }

  flow({ linkCredit, deliveryCount, isDrain, isEcho }: Flow): void {
    if (linkCredit !== ABSENT) {
      const inTransit = (this.deliveryCount - (deliveryCount === ABSENT ? 0 : deliveryCount)) | 0
      this.credit = Math.max(0, linkCredit - Math.max(0, inTransit))
    }
    this.isDraining = isDrain
    this.#source.setCredit(this.credit, isDrain ? this.#drained : undefined)
    if (isEcho && !isDrain) this.link.host.transfers.whenSent(this.#sendFlow)
  }

  transfer(): void {
    throw new ConnectionError('illegal-state', 'a transfer was sent on a link on which the client receives')
  }

  resume(): void {
    this.#source.resume?.()
  }

  tick(): void {
    if (this.credit > LINK_CREDIT_MAX / 2 && !this.isDraining) this.#source.setCredit(this.credit, undefined)
    this.#source.tick?.()
  }

  facts(): Json {
    const { name, terminus, messageBytesMax } = this.link.attach
    return {
      handle: this.handle,
      link_name: name,
      source_address: terminus?.address ?? null,
      queue_name: this.#source.queue ?? null,
      send_settled: this.sendsSettled,
      max_message_size: messageBytesMax === 0 ? 'unlimited' : messageBytesMax,
      delivery_count: this.deliveryCount,
      credit: this.credit,
    }
  }

  readonly #drained = (): void => {
    this.deliveryCount = (this.deliveryCount + this.credit) >>> 0
    this.credit = 0
    this.link.host.transfers.whenSent(this.#sendFlow)
  }

  readonly #sendFlow = (): void => {
    if (this.isOpen) this.link.host.sendFlow(this)
  }
}
