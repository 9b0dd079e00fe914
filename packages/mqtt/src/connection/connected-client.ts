/** The packets of one client after its CONNECT, in both directions. The node owns the session state (`MqttSession`). */
import type { Cause } from '@warren/kernel'
import {
  type MqttDelivery,
  type MqttEnd,
  MqttService,
  type MqttSession,
  type MqttSink,
  type MqttSubscription,
  type PublishOutcome,
  type SubscribeOutcome,
  type UnsubscribeOutcome,
} from '@warren/mqtt-state'
import type { Broker, Lease, Session, SessionError } from '@warren/session'
import { readAckReason, readDisconnect, readSubscribe, readUnsubscribe } from '../codec/client-packets.ts'
import type { MqttFieldReader } from '../codec/field-reader.ts'
import type { MessageView } from '../codec/message-view.ts'
import { FAILURE_MIN, MqttError, malformed, protocolError, Reason } from '../codec/mqtt-error.ts'
import {
  AUTH,
  CONNECT,
  DISCONNECT,
  FLAG_DUP,
  PINGREQ,
  PUBACK,
  PUBCOMP,
  PUBLISH,
  PUBREC,
  PUBREL,
  SUBACK,
  SUBSCRIBE,
  TYPE_MASK,
  UNSUBACK,
  UNSUBSCRIBE,
  type Version,
} from '../codec/packet-types.ts'
import { encodeFilterAck, type Output, PINGRESP_PACKET, writeAck } from '../codec/server-packets.ts'
import { isSharedFilter, isWithinLimits, KEY_BYTES_MAX } from '../codec/topics.ts'
import type { Recipient } from '../content/delivery-writer.ts'
import { PublishResponses } from './publish-responses.ts'
import { toMqttError } from './session-errors.ts'
import type { SharedState } from './shared-state.ts'
import { grantedExpiry, type Terms } from './terms.ts'

const FILTER_REASONS: Readonly<Record<SubscribeOutcome | UnsubscribeOutcome, number>> = {
  0: 0,
  1: 1,
  2: 2,
  removed: Reason.success,
  notSubscribed: Reason.noSubscriptionExisted,
  notAuthorized: Reason.notAuthorized,
  quotaExceeded: Reason.quotaExceeded,
  failed: Reason.unspecifiedError,
}

/** The connection, as its client sees it. */
export interface ClientHost extends Pick<MqttSink, 'finishBeforeTakeover' | 'openingDelayed'> {
  readonly output: Output
  readonly lastNackCause: Cause
  /** Sends CONNACK. */
  accepted(isSessionPresent: boolean): void
  /** DISCONNECT waits for an alarm. Reading continues, so that the end of the socket is noticed (FINISH-3). */
  disconnectDelayed(): void
  /** The client has sent DISCONNECT. */
  disconnected(reasonCode: number): void
  /** Ends the connection. */
  failed(error: unknown): void
}

export class ConnectedClient implements MqttSink, Recipient {
  readonly output: Output
  readonly version: Version
  readonly packetBytesMax: number
  readonly topicAliasMax: number
  sentAliases: Map<string, number> | undefined = undefined
  /** DISCONNECT has been read, and waits behind the publishes that an alarm blocks. */
  isDisconnecting = false
  readonly session: MqttSession
  readonly #shared: SharedState
  readonly #host: ClientHost
  readonly #terms: Terms
  readonly #connectionSession: Session
  #receivedAliases: Map<number, Buffer> | undefined = undefined
  #aliasLease: Lease | undefined = undefined
  #responses: PublishResponses | undefined = undefined
  /** The client id once the session may have a subscription with No Local, and otherwise empty. */
  #publisherId = ''
  /** The Session Expiry Interval of the client's DISCONNECT. */
  #finalExpirySeconds: number | undefined = undefined

  constructor(shared: SharedState, host: ClientHost, terms: Terms, broker: Broker, session: Session) {
    this.#shared = shared
    this.#host = host
    this.#terms = terms
    this.#connectionSession = session
    this.output = host.output
    this.version = terms.version
    this.packetBytesMax = terms.packetBytesMax
    this.topicAliasMax = terms.topicAliasMax
    this.session = broker.extension(MqttService).open(session, terms, this)
  }

  /** Hot path. `reader` is at the end of the fixed header. */
  receive(first: number, reader: MqttFieldReader): void {
    if ((first & TYPE_MASK) === PUBLISH) this.#publish(first, reader)
    else if (first === PUBACK || first === PUBREC || first === PUBREL || first === PUBCOMP) this.#ack(first, reader)
    else if (first === SUBSCRIBE) this.#subscribe(reader)
    else if (first === UNSUBSCRIBE) this.#unsubscribe(reader)
    else if (first === DISCONNECT) this.#disconnect(reader)
    else if (first === PINGREQ) {
      reader.finish()
      this.output.append(PINGRESP_PACKET)
    } else if (first === CONNECT) throw protocolError('a second CONNECT was sent')
    else if (first === AUTH) throw protocolError('AUTH was sent without an authentication method')
    // MQTT 3.1 also sets the DUP flag when it repeats PUBREL, SUBSCRIBE and UNSUBSCRIBE.
    else if (this.version === 3 && (first & FLAG_DUP) !== 0) this.receive(first & ~FLAG_DUP, reader)
    else throw malformed(`0x${first.toString(16)} is not the first byte of a packet that a client sends`)
  }

  /** Idempotent. The will is published, unless DISCONNECT has discarded it. */
  close(): void {
    this.session.close(true, this.#finalExpirySeconds)
    this.#aliasLease?.release()
    this.#receivedAliases = undefined
  }

  opened(isPresent: boolean): void {
    const { clientId, isBridge } = this.#terms
    if (isBridge || (isPresent && this.version === 5)) this.#publisherId = clientId
    this.#host.accepted(isPresent)
  }

  ended(reason: MqttEnd): void {
    this.#host.failed(toMqttError(reason))
  }

  finishBeforeTakeover(abandon: () => void): boolean {
    return this.#host.finishBeforeTakeover(abandon)
  }

  openingDelayed(isPresent: () => boolean): void {
    this.#host.openingDelayed(isPresent)
  }

  published(packetId: number, outcome: PublishOutcome): void {
    if (outcome === 'accepted') this.#responses?.answer(packetId, Reason.success)
    else if (outcome === 'unroutable')
      this.#responses?.answer(packetId, this.version === 5 ? Reason.noMatchingSubscribers : Reason.success)
    else if (outcome === 'rejected')
      this.#refuse(
        packetId,
        new MqttError(Reason.implementationSpecificError, 'a queue rejected the message', this.#host.lastNackCause),
      )
    else this.#refuseAtLimit(packetId, outcome.limit)
  }

  publishRefused(packetId: number, error: SessionError): void {
    const refusal = toMqttError(error)
    if (refusal.reason !== Reason.notAuthorized || this.#shared.config.disconnectOnUnauthorized)
      this.#host.failed(refusal)
    else {
      this.#connectionSession.record(refusal.refusalCause, packetId === 0 ? 'drop' : 'nack', refusal.message)
      if (packetId !== 0) this.#refuse(packetId, refusal)
    }
  }

  deliver(delivery: MqttDelivery, source: Buffer, start: number, end: number): boolean {
    return this.#shared.deliveryWriter.write(this, delivery, source, start, end)
  }

  release(packetId: number): void {
    writeAck(this.output, PUBREL, packetId, Reason.success)
  }

  /** MQTT 3 has no negative acknowledgement, and a positive one would claim that the message is safe. */
  #refuse(packetId: number, error: MqttError): void {
    if (this.version === 5) this.#responses?.answer(packetId, error.reason)
    else this.#host.failed(error)
  }

  #refuseAtLimit(packetId: number, text: string): void {
    const reason = Reason.quotaExceeded
    const acceptsText = this.version === 5 && this.#terms.wantsProblemInformation
    if (acceptsText) this.#responses?.answer(packetId, { reason, text })
    else this.#refuse(packetId, new MqttError(reason, text, this.#host.lastNackCause))
  }

  #publish(first: number, reader: MqttFieldReader): void {
    const { message, contentWriter } = this.#shared
    message.readPublish(first, reader, this.version)
    const { topicAlias } = message.properties
    if (topicAlias !== undefined) this.#applyAlias(topicAlias, message)
    const content = contentWriter.write(message, this.#publisherId)
    if (message.qos > 0) {
      this.#responses ??= new PublishResponses(this.output, this.packetBytesMax)
      this.#responses.expect(message.packetId, message.qos)
    }
    this.session.publish(content.buffer, 0, content.length, message.packetId)
  }

  #applyAlias(alias: number, message: MessageView): void {
    const { topicAliasMax } = this.#shared.config
    if (alias === 0 || alias > topicAliasMax)
      throw new MqttError(
        Reason.topicAliasInvalid,
        `the topic alias ${alias} is not from 1 to ${topicAliasMax}`,
        'protocolError',
      )
    this.#receivedAliases ??= new Map()
    if (message.topicEnd > message.topicStart) {
      // A slice of Node's buffer pool would keep the whole pool alive for as long as the connection.
      const copy = Buffer.alloc(message.topicEnd - message.topicStart)
      message.topic.copy(copy, 0, message.topicStart, message.topicEnd)
      this.#aliasLease ??= this.#connectionSession.account.lease('subscription')
      const refusal = this.#aliasLease.grow(aliasBytes(copy) - aliasBytes(this.#receivedAliases.get(alias)))
      if (refusal !== undefined) throw toMqttError(refusal)
      this.#receivedAliases.set(alias, copy)
      return
    }
    const topic = this.#receivedAliases.get(alias)
    if (topic === undefined) throw protocolError(`the topic alias ${alias} has no topic`)
    message.topic = topic
    message.topicStart = 0
    message.topicEnd = topic.length
  }

  #ack(first: number, reader: MqttFieldReader): void {
    const packetId = reader.packetId()
    const isError = readAckReason(first, reader, this.version) >= FAILURE_MIN
    if (first === PUBACK) this.session.acknowledged(packetId, isError)
    else if (first === PUBCOMP) this.session.completed(packetId)
    else if (first === PUBREL) this.#releaseReceived(packetId)
    else if (!this.session.received(packetId, isError) && !isError) this.#answerStep(PUBREL, packetId, false)
  }

  #releaseReceived(packetId: number): void {
    this.session.release(packetId, (wasKnown) => this.#answerStep(PUBCOMP, packetId, wasKnown))
  }

  /** A step of QoS 2 is answered even for an unknown packet identifier, so that the client can finish its exchange. */
  #answerStep(first: number, packetId: number, isKnown: boolean): void {
    writeAck(this.output, first, packetId, isKnown || this.version !== 5 ? Reason.success : Reason.packetIdNotFound)
  }

  #subscribe(reader: MqttFieldReader): void {
    const { packetId, filters } = readSubscribe(reader, this.version)
    const { clientId, isBridge } = this.#terms
    const accepted = filters
      .filter(({ filter }) => isWithinLimits(filter))
      .map((each) => (isBridge ? ofBridge(each) : each))
    if (accepted.some(({ noLocal }) => noLocal)) this.#publisherId = clientId
    this.session.subscribe(accepted, (outcomes) => {
      const texts = filters.map(({ filter }) => filter)
      this.#answerFilters(SUBACK, packetId, reasonsOf(texts, outcomes, Reason.topicFilterInvalid))
      const refused = accepted[outcomes.indexOf('notAuthorized')]
      if (refused !== undefined && this.#shared.config.disconnectOnUnauthorized)
        this.#host.failed(
          new MqttError(
            Reason.notAuthorized,
            `access to the topic filter '${refused.filter}' refused`,
            'accessRefused',
          ),
        )
    })
  }

  #unsubscribe(reader: MqttFieldReader): void {
    const { packetId, filters } = readUnsubscribe(reader, this.version)
    this.session.unsubscribe(filters.filter(isWithinLimits), (outcomes) => {
      // The UNSUBACK of MQTT 3 cannot report a failure.
      if (this.version !== 5 && outcomes.includes('failed'))
        this.#host.failed(
          new MqttError(Reason.unspecifiedError, 'a subscription could not be removed', 'noMetadataQuorum'),
        )
      else this.#answerFilters(UNSUBACK, packetId, reasonsOf(filters, outcomes, Reason.noSubscriptionExisted))
    })
  }

  #answerFilters(first: number, packetId: number, reasons: readonly number[]): void {
    const packet = encodeFilterAck(first, this.version, packetId, reasons)
    if (packet.length <= this.packetBytesMax) this.output.append(packet)
    else
      this.#host.failed(
        new MqttError(
          Reason.packetTooLarge,
          "the response exceeds the client's Maximum Packet Size",
          'messageTooLarge',
        ),
      )
  }

  #disconnect(reader: MqttFieldReader): void {
    const { reason, sessionExpirySeconds } = readDisconnect(reader, this.version)
    if (!this.#terms.hasAskedForExpiry && (sessionExpirySeconds ?? 0) !== 0)
      throw protocolError('DISCONNECT cannot extend a session whose Session Expiry Interval was 0')
    if (sessionExpirySeconds !== undefined)
      this.#finalExpirySeconds = grantedExpiry(sessionExpirySeconds, this.#shared.config)
    this.#closeForClient(reason)
  }

  /** The publishes that an alarm has blocked precede DISCONNECT, which would discard them. */
  #closeForClient(reason: number): void {
    if (this.#connectionSession.isBlocked) {
      this.isDisconnecting = true
      // A takeover, an operator or the loss of this node may end the connection during the wait (MQTTCONN-4).
      if (reason === Reason.success) this.session.discardWill()
      this.#connectionSession.holdInputUntilAlarmsEnd()
      this.#connectionSession.whenAlarmsEnd(() => this.#closeForClient(reason))
      this.#host.disconnectDelayed()
      return
    }
    this.session.close(reason !== Reason.success, this.#finalExpirySeconds)
    this.#host.disconnected(reason)
  }
}

/** The charge for the topic of an alias. Short topics count as part of the connection. */
function aliasBytes(topic: Buffer | undefined): number {
  return topic !== undefined && topic.length > KEY_BYTES_MAX ? topic.length : 0
}

/** A bridge must not get its own messages back, and must forward retained messages as such. */
function ofBridge(subscription: MqttSubscription): MqttSubscription {
  return { ...subscription, noLocal: !isSharedFilter(subscription.filter), retainAsPublished: true }
}

/** `outcomes` covers only the filters that are within the limits. */
function reasonsOf(
  filters: readonly string[],
  outcomes: readonly (SubscribeOutcome | UnsubscribeOutcome)[],
  tooLong: Reason,
): readonly number[] {
  const remaining = outcomes.values()
  return filters.map((filter) =>
    isWithinLimits(filter) ? FILTER_REASONS[remaining.next().value ?? 'failed'] : tooLong,
  )
}
