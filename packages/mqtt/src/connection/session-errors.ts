/** The table from the node's errors to reason codes. The texts are the same in all protocols. */
import type { MqttEnd } from '@warren/mqtt-state'
import { causeOf, toAmqpError } from '@warren/session'
import { MqttError, Reason } from '../codec/mqtt-error.ts'

/** Any other error is implementation specific. */
const REASONS: { readonly [Kind in MqttEnd['kind']]?: Reason } = {
  loginRefused: Reason.badUserNameOrPassword,
  noSuchVhost: Reason.badUserNameOrPassword,
  vhostAccessRefused: Reason.notAuthorized,
  accessRefused: Reason.notAuthorized,
  topicAccessRefused: Reason.notAuthorized,
  internalExchange: Reason.notAuthorized,
  accessRevoked: Reason.notAuthorized,
  vhostConnectionLimit: Reason.quotaExceeded,
  userConnectionLimit: Reason.quotaExceeded,
  queueLimitReached: Reason.quotaExceeded,
  refusedByConfiguration: Reason.quotaExceeded,
  memoryLimit: Reason.quotaExceeded,
  messageTooLarge: Reason.packetTooLarge,
  timedOut: Reason.serverUnavailable,
  featureFlagDisabled: Reason.serverUnavailable,
  leaderDown: Reason.serverUnavailable,
  unverified: Reason.serverUnavailable,
}

export function toMqttError(end: MqttEnd): MqttError {
  switch (end.kind) {
    case 'takenOver':
      return new MqttError(Reason.sessionTakenOver, 'another connection uses the client id', 'takenOver')
    case 'sessionDeleted':
      return new MqttError(Reason.administrativeAction, 'the session was deleted', 'queueDeleted')
    case 'backlogLimit':
      return new MqttError(
        Reason.quotaExceeded,
        `more than ${end.max} bytes wait for the client (mqtt.max_backlog_size)`,
        'slowSubscriber',
      )
    case 'retainedBacklogLimit':
      return new MqttError(
        Reason.quotaExceeded,
        `more than ${end.max} subscriptions wait for their retained messages`,
        'countLimit',
      )
    case 'willRateLimit':
      return new MqttError(
        Reason.connectionRateExceeded,
        `too many wills were published: ${end.limit}; retry later`,
        'countLimit',
      )
    case 'damagedMessage':
      return new MqttError(
        Reason.unspecifiedError,
        'a message for the client cannot be read from disk',
        'messageDamaged',
      )
    case 'internal':
      return new MqttError(Reason.unspecifiedError, 'internal error', 'internalError', { cause: end.cause })
    default:
      return new MqttError(
        REASONS[end.kind] ?? Reason.implementationSpecificError,
        toAmqpError(end).explanation ?? end.kind,
        causeOf(end),
      )
  }
}
