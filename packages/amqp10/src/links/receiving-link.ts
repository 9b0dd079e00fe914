/** The broker's end of a link on which the client sends: it joins the frames of a message, and grants credit. */

import { NULL_VALUE, type Value } from '@warren/amqp10-codec'
import type { Json } from '@warren/model'
import type { Lease } from '@warren/session'
import { IncomingMessage } from '../deliveries/incoming-message.ts'
import type { LargeBody } from '../deliveries/large-body.ts'
import type { PublishingLink } from '../deliveries/publishes.ts'
import { transactionIdValue } from '../deliveries/transactions.ts'
import { ABSENT, type Flow, type Transfer } from '../frames/delivery-frames.ts'
import { ConnectionError, causeOfFailure, type Failure, failureOf, LinkError } from '../frames/errors.ts'
import { Code, described, errorValue } from '../frames/performatives.ts'
import { SettleMode } from './attach.ts'
import type { Endpoint, Link } from './link.ts'
import type { Workspace } from './link-host.ts'

/** Enough to keep one publisher busy during a disk sync. It is renewed when half is used, unless as many are unconfirmed. */
const PUBLISHER_CREDIT = 4_096
/** The limit for all sections of a message but its body. They become one frame for an AMQP 0-9-1 consumer. */
export const SECTIONS_BYTES_MAX = 131_072

/** The node that takes a link's messages. */
export interface MessageTarget {
  /** The target can receive a large body apart from its message (`IncomingMessage`). */
  readonly takesLargeBodies?: boolean
  /** The message is valid only during the call. A thrown `LinkError` rejects it. */
  receive(link: ReceivingLink, buffer: Buffer, start: number, end: number, body?: LargeBody): void
  tick?(link: Link): void
}

export class ReceivingLink implements Endpoint, PublishingLink {
  readonly link: Link
  readonly serial: number
  /** These three describe the latest delivery. */
  deliveryId = 0
  isSettled = false
  transactionId = ABSENT
  deliveryCount: number
  credit = PUBLISHER_CREDIT
  readonly isDraining = false
  readonly handle: number
  readonly #target: MessageTarget
  #unconfirmed = 0
  /** Pays for the incomplete message. */
  readonly #lease: Lease
  #incomplete: IncomingMessage | undefined = undefined

  /** Accepts the link. */
  constructor(link: Link, terminus: Value | undefined, target: MessageTarget) {
    const { host, attach } = link
    this.link = link
    this.handle = link.handle
    this.deliveryCount = attach.initialDeliveryCount
    this.#target = target
    this.#lease = host.connection.session.lease('input')
    this.serial = host.publishes.register(this)
    link.onRelease(() => {
      host.publishes.unregister(this)
      this.#takeIncomplete()?.release()
    })
    link.accept(terminus, this)
    if (this.#isStopped) this.credit = 0
    host.sendFlow(this)
  }

  get isInTransaction(): boolean {
    return this.#incomplete !== undefined && this.transactionId !== ABSENT
  }

  /** Hot. */
  transfer(transfer: Transfer, buffer: Buffer, start: number, end: number): void {
    if (this.#incomplete === undefined) this.#begin(transfer)
    this.isSettled ||= transfer.isSettled
    if (transfer.state.transactionId !== ABSENT) this.transactionId = transfer.state.transactionId
    if (transfer.isAborted) this.#takeIncomplete()?.release()
    else if (transfer.hasMore || this.#incomplete !== undefined) this.#append(transfer.hasMore, buffer, start, end)
    else this.#receive(buffer, start, end)
    this.#renewCredit()
  }

  flow(flow: Flow): void {
    if (flow.isEcho) this.link.host.sendFlow(this)
  }

  resume(): void {}

  creditWithheld(): void {
    if (!this.#isStopped) this.#renewCredit()
    else if (this.credit > 0) {
      this.credit = 0
      this.link.host.sendFlow(this)
    }
  }

  tick(): void {
    this.#target.tick?.(this.link)
  }

  published(): void {
    this.#unconfirmed += 1
  }

  confirmed(): void {
    this.#unconfirmed -= 1
    this.#renewCredit()
  }

  enlisted(): void {
    this.settle(described(Code.accepted, []))
  }

  /** Gives the latest delivery its outcome, unless the client has settled it. */
  settle(outcome: Value): void {
    if (this.isSettled) return
    const { transactionId } = this
    const state =
      transactionId === ABSENT
        ? outcome
        : described(Code.transactionalState, [transactionIdValue(transactionId), outcome])
    this.link.host.publishes.settle(this.deliveryId, state)
  }

  /** A client learns of a refused message that it has settled only through the end of the link. */
  reject(failure: Failure, endsLink = false): void {
    this.link.host.connection.client.record(
      causeOfFailure(failure),
      this.isSettled ? 'drop' : 'nack',
      failure.description,
    )
    this.link.host.transactions.fail(this.transactionId, failure)
    this.settle(described(Code.rejected, [errorValue(failure)]))
    if (endsLink || this.isSettled) this.link.fail(failure)
  }

  facts(): Json {
    const { attach, host } = this.link
    return {
      handle: this.handle,
      link_name: attach.name,
      snd_settle_mode: Object.keys(SettleMode)[attach.senderSettleMode] ?? null,
      target_address: attach.terminus?.address ?? null,
      max_message_size: host.connection.broker.services.config.messageBytesMax,
      delivery_count: this.deliveryCount,
      credit: this.credit,
      unconfirmed_messages: this.#unconfirmed,
    }
  }

  #begin(transfer: Transfer): void {
    if (transfer.deliveryId === ABSENT) throw new ConnectionError('invalid-field', 'a delivery has no delivery-id')
    this.deliveryId = transfer.deliveryId
    this.isSettled = this.link.attach.senderSettleMode === SettleMode.settled
    this.transactionId = ABSENT
    this.deliveryCount = (this.deliveryCount + 1) >>> 0
    // A client that exceeds its credit is slowed down by its socket, like an AMQP 0-9-1 publisher.
    if (this.credit > 0) this.credit -= 1
  }

  #append(hasMore: boolean, buffer: Buffer, start: number, end: number): void {
    const { broker, session, output } = this.link.host.connection
    const max = broker.services.config.messageBytesMax
    const largeBodies = this.#target.takesLargeBodies === true ? { buffers: output.buffers, bytesMax: max } : undefined
    this.#incomplete ??= new IncomingMessage(end - start, largeBodies)
    this.#incomplete.append(buffer, start, end)
    const bytes = this.#incomplete.length
    const bodyBytes = Math.max(this.#incomplete.announcedBytes, bytes - SECTIONS_BYTES_MAX)
    const error = session.holdMessage(this.#lease, end - start) ?? session.checkFits(bodyBytes)
    if (error !== undefined) this.reject(failureOf(error), true)
    else if (bytes > max + SECTIONS_BYTES_MAX) this.reject(failureOf({ kind: 'messageTooLarge', bytes, max }), true)
    else if (!hasMore) this.#receiveJoined(this.#incomplete)
  }

  #takeIncomplete(): IncomingMessage | undefined {
    const message = this.#incomplete
    this.#incomplete = undefined
    this.#lease.resize(0)
    return message
  }

  #receiveJoined(incoming: IncomingMessage): void {
    this.#takeIncomplete()
    const { message, body } = incoming.finish()
    this.#receive(message, 0, message.length, body)
    incoming.release()
  }

  #receive(buffer: Buffer, start: number, end: number, body?: LargeBody): void {
    try {
      this.#target.receive(this, buffer, start, end, body)
    } catch (thrown) {
      if (!(thrown instanceof LinkError)) throw thrown
      this.reject(thrown)
    }
  }

  get #isStopped(): boolean {
    return this.link.isPublishing && this.link.host.withholdsCredit
  }

  #renewCredit(): void {
    if (this.credit > PUBLISHER_CREDIT / 2 || this.#unconfirmed >= PUBLISHER_CREDIT || this.link.endpoint !== this)
      return
    if (this.#isStopped) return
    this.credit = PUBLISHER_CREDIT
    this.link.host.sendFlow(this)
  }
}

/** Decodes the body of a request to the broker itself. Afterwards `workspace.sections` describes the message. */
export function bodyValue({ sections, reader }: Workspace, buffer: Buffer, start: number, end: number): Value {
  if (end - start > SECTIONS_BYTES_MAX)
    throw new LinkError('resource-limit-exceeded', `a request is larger than ${SECTIONS_BYTES_MAX} bytes`)
  if (!sections.scan(buffer, start, end)) throw new LinkError('decode-error', `malformed message: ${sections.error}`)
  if (sections.body < 0) return NULL_VALUE
  const value = reader.reset(sections.buffer, sections.sectionValue(sections.body), sections.end).value()
  if (reader.error !== undefined) throw new LinkError('decode-error', `malformed request: ${reader.error}`)
  return value
}
