/**
 * The contract between the MQTT protocol and the node: the protocol owns the packets, and the node owns the session state
 * (MQTT 5.0 §4.1). While the node cannot accept further input, it calls `ConnectionSink.holdInput`.
 */
import type { SessionError } from '@warren/session'

export type Qos = 0 | 1 | 2

export interface MqttOptions {
  /** Never empty, and at most `MQTT_CLIENT_ID_BYTES_MAX` bytes. */
  readonly clientId: string
  /** The topic exchange that carries all MQTT messages. */
  readonly exchange: string
  /** The dot of a Sparkplug namespace is `___` in routing keys. */
  readonly isSparkplug: boolean
  readonly cleanStart: boolean
  /** As granted. With 0 the session ends with the connection; with Infinity it never expires. */
  readonly expirySeconds: number
  /** The most QoS 1 and 2 deliveries that may be unacknowledged. */
  readonly receiveMaximum: number
  /** The most that may wait for a client without a persistent session. */
  readonly backlogBytesMax: number
  /** Such a client loses QoS 0 messages while its output is congested and this many wait. Undefined: a limit in bytes. */
  readonly qos0BacklogMax: number | undefined
  /** For a persistent session that does not exist yet. */
  readonly sessionQueueType: 'classic' | 'quorum'
  /** A new persistent session gets its queue only with its first subscription or QoS 2 message, and is not present before. */
  readonly defersQueue: boolean
  /** Retained messages are routed like others, but neither stored nor looked up. */
  readonly discardsRetained: boolean
  readonly will: MqttWill | undefined
}

export interface MqttWill {
  /** In the stored content format, like a publish. The node keeps the buffer. */
  readonly content: Buffer
  readonly delaySeconds: number
}

export interface MqttSubscription {
  /** Valid, with at most 255 slashes and dots. A shared subscription has the whole text, `$share/GROUP/FILTER`. */
  readonly filter: string
  readonly qos: Qos
  readonly noLocal: boolean
  readonly retainAsPublished: boolean
  /** Retained messages are sent always (0), for a new subscription only (1), or never (2). */
  readonly retainHandling: 0 | 1 | 2
  /** The subscription identifier, or 0. */
  readonly id: number
}

/** The granted QoS, or the reason for the refusal. */
export type SubscribeOutcome = Qos | 'notAuthorized' | 'quotaExceeded' | 'failed'
export type UnsubscribeOutcome = 'removed' | 'notSubscribed' | 'failed'
/**
 * `accepted` and `unroutable` mean the same as a publisher confirm, and `rejected` the same as a nack.
 * `overQuota` is a rejection at a storage or memory limit, and `limit` is the text that names it.
 */
export type PublishOutcome =
  'accepted' | 'unroutable' | 'rejected' | { readonly kind: 'overQuota'; readonly limit: string }

/** The reason for which the node refuses or ends a connection. */
export type MqttEnd =
  | { readonly kind: 'takenOver' | 'sessionDeleted' | 'damagedMessage' }
  /** More QoS 1 and 2 messages wait for a client without a persistent session than the limit allows. */
  | { readonly kind: 'backlogLimit'; readonly max: number }
  /** More subscriptions wait for their retained messages than the limit allows. */
  | { readonly kind: 'retainedBacklogLimit'; readonly max: number }
  /** The connection has a will, and earlier wills exceed a publish rate. `limit` is the text that names it. */
  | { readonly kind: 'willRateLimit'; readonly limit: string }
  | SessionError

/** The same object is reused for all deliveries, so it is valid only during the call. */
export interface MqttDelivery {
  /** 0 at QoS 0. */
  readonly packetId: number
  readonly qos: Qos
  readonly isDuplicate: boolean
  readonly retain: boolean
  readonly subscriptionIds: readonly number[]
  /** The remainder of the message's expiry interval, or `NO_TTL`. */
  readonly ttlLeftMs: number
}

/** The protocol's side of an MQTT session. Any method may be called during a call of `MqttSession`. */
export interface MqttSink {
  /** Precedes all deliveries, and is never called before `open` has returned. */
  opened(isPresent: boolean): void
  /** Before `opened` this refuses the connection. The protocol closes the connection, and calls `MqttSession.close`. */
  ended(reason: MqttEnd): void
  /**
   * Called once, when another connection asks for the client id. Returns true if input that ends with DISCONNECT may
   * still be waiting. The protocol then either closes the session after that input, or calls `abandon`.
   */
  finishBeforeTakeover(abandon: () => void): boolean
  /**
   * The session opens only after an earlier connection of the client has processed its input. It may be called
   * repeatedly. `isPresent` predicts the argument of `opened`.
   */
  openingDelayed(isPresent: () => boolean): void
  /** Answers a publish of QoS 1 or 2, in any order. */
  published(packetId: number, outcome: PublishOutcome): void
  /** Answers a publish of any QoS that breaks a rule, such as a permission or the size limit. */
  publishRefused(packetId: number, error: SessionError): void
  /** Hot path. Returns false if the message was not sent because it is too large or has expired; it is then discarded. */
  deliver(delivery: MqttDelivery, source: Buffer, start: number, end: number): boolean
  /** Sends PUBREL. */
  release(packetId: number): void
}

export interface MqttSession {
  /** Hot path. The content is needed only during the call, and may be changed. `packetId` is 0 at QoS 0. */
  publish(source: Buffer, start: number, end: number, packetId: number): void
  /** PUBREL has arrived; PUBCOMP follows `done`. */
  release(packetId: number, done: (wasKnown: boolean) => void): void
  /** PUBACK has arrived. With `isError` the message is dead-lettered. An unknown id is ignored, here and below. */
  acknowledged(packetId: number, isError: boolean): void
  /** PUBREC has arrived. Without `isError`, `MqttSink.release` follows. Returns false for an unknown id. */
  received(packetId: number, isError: boolean): boolean
  /** PUBCOMP has arrived. */
  completed(packetId: number): void
  /** Retained messages follow `done`. */
  subscribe(subscriptions: readonly MqttSubscription[], done: (outcomes: readonly SubscribeOutcome[]) => void): void
  unsubscribe(filters: readonly string[], done: (outcomes: readonly UnsubscribeOutcome[]) => void): void
  /** The connection's output has room again. */
  outputDrained(): void
  /** Records why the connection ended, for operators. Call it at most once. */
  disconnected(reason: string): void
  /** False while a will of the client is being published, or too many of its earlier connections have wills. */
  readonly mayAcceptEarly: boolean
  /** CONNACK was sent before `MqttSink.opened`, so the will applies from now on. */
  acceptedEarly(): void
  /** The will is never published, however the connection ends. */
  discardWill(): void
  /** Idempotent. Call it before `ClientConnection.close`. `expirySeconds` replaces the interval of the CONNECT. */
  close(publishesWill: boolean, expirySeconds?: number): void
  readonly subscriptionCount: number
  readonly unacknowledgedCount: number
}
