/** The reason codes that the server uses (MQTT 5.0 §2.4), and the error that ends a connection with one. */
import type { Cause } from '@warren/kernel'

export const Reason = {
  success: 0x00,
  noMatchingSubscribers: 0x10,
  noSubscriptionExisted: 0x11,
  unspecifiedError: 0x80,
  malformedPacket: 0x81,
  protocolError: 0x82,
  implementationSpecificError: 0x83,
  unsupportedProtocolVersion: 0x84,
  clientIdNotValid: 0x85,
  badUserNameOrPassword: 0x86,
  notAuthorized: 0x87,
  serverUnavailable: 0x88,
  serverShuttingDown: 0x8b,
  badAuthenticationMethod: 0x8c,
  keepAliveTimeout: 0x8d,
  sessionTakenOver: 0x8e,
  topicFilterInvalid: 0x8f,
  topicNameInvalid: 0x90,
  packetIdNotFound: 0x92,
  receiveMaximumExceeded: 0x93,
  topicAliasInvalid: 0x94,
  packetTooLarge: 0x95,
  quotaExceeded: 0x97,
  administrativeAction: 0x98,
  connectionRateExceeded: 0x9f,
} as const

export type Reason = (typeof Reason)[keyof typeof Reason]

/** Reason codes from this value on report a failure. */
export const FAILURE_MIN = 0x80

/** A Reason String is for people, and may quote a client's input. */
const REASON_CHARACTERS_MAX = 1_000

export function reasonStringOf(text: string): string {
  return text.slice(0, REASON_CHARACTERS_MAX).replaceAll('\0', '')
}

/** The message is logged, and sent to an MQTT 5.0 client as the Reason String. */
export class MqttError extends Error {
  override readonly name = 'MqttError'
  readonly reason: Reason
  readonly refusalCause: Cause

  constructor(reason: Reason, message: string, cause: Cause, options?: ErrorOptions) {
    super(message, options)
    this.refusalCause = cause
    this.reason = reason
  }
}

export function malformed(message: string): MqttError {
  return new MqttError(Reason.malformedPacket, message, 'protocolError')
}

export function protocolError(message: string): MqttError {
  return new MqttError(Reason.protocolError, message, 'protocolError')
}
