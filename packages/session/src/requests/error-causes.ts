/** The cause under which each `SessionError` is recorded when it ends a connection, channel or publish. */
import type { Cause } from '@warren/kernel'
import type { DomainError } from '@warren/model'
import type { SessionError } from '../node/session-error.ts'

/** These errors have more than one cause. */
type VariableKind = 'timedOut' | 'commitRolledBack' | 'commitUnknown'
type OwnKind = Exclude<SessionError['kind'], DomainError['kind'] | VariableKind>

/** An error of the metadata that is not listed is an `invalidRequest`. */
const CAUSES_BY_KIND: Readonly<Record<OwnKind, Cause> & Partial<Record<DomainError['kind'], Cause>>> = {
  loginRefused: 'authenticationFailed',
  secretRefused: 'authenticationFailed',
  vhostAccessRefused: 'accessRefused',
  accessRefused: 'accessRefused',
  topicAccessRefused: 'accessRefused',
  accessRevoked: 'accessRefused',
  internalExchange: 'accessRefused',
  userIdMismatch: 'accessRefused',
  notFound: 'notFound',
  noSuchVhost: 'notFound',
  vhostConnectionLimit: 'countLimit',
  userConnectionLimit: 'countLimit',
  userChannelLimit: 'countLimit',
  nodeChannelLimit: 'countLimit',
  consumerLimit: 'countLimit',
  queueLimitReached: 'countLimit',
  tooManyRoutingKeys: 'countLimit',
  clientIdInUse: 'takenOver',
  messageTooLarge: 'messageTooLarge',
  bufferLimit: 'messageTooLarge',
  memoryLimit: 'memoryLimit',
  internal: 'internalError',
  leaderDown: 'leaderUnreachable',
  homeNodeDown: 'leaderUnreachable',
  unverified: 'noMetadataQuorum',
  outcomeUnknown: 'noMetadataQuorum',
  diskFull: 'diskFull',
  groupsReassigned: 'nodeIsolated',
  deliveryTimedOut: 'consumerTimeout',
  malformedContent: 'protocolError',
  exclusiveUse: 'invalidRequest',
  globalPrefetchUnsupported: 'invalidRequest',
  conditionalDeleteUnsupported: 'invalidRequest',
  invalidExpiration: 'invalidRequest',
  invalidDeliverAt: 'invalidRequest',
  groupsUnsupported: 'invalidRequest',
  invalidTransactionHeader: 'invalidRequest',
  invalidKeyHeader: 'invalidRequest',
  noReplyConsumer: 'invalidRequest',
  notTransactional: 'invalidRequest',
  alreadyTransactional: 'invalidRequest',
  alreadyConfirming: 'invalidRequest',
  consumerTagInUse: 'invalidRequest',
  replyConsumerAcknowledges: 'invalidRequest',
  replyConsumerExists: 'invalidRequest',
  unknownDeliveryTag: 'invalidRequest',
  singleActiveGet: 'invalidRequest',
  streamNeedsPrefetch: 'invalidRequest',
  streamNeedsAcks: 'invalidRequest',
  streamGetUnsupported: 'invalidRequest',
  invalidConsumerArgument: 'invalidRequest',
}

export function causeOf(error: SessionError): Cause {
  switch (error.kind) {
    case 'timedOut':
      // A reason without a cause comes from the metadata service.
      return error.cause ?? (error.reason === undefined ? 'leaderUnreachable' : 'noMetadataQuorum')
    case 'commitRolledBack':
    case 'commitUnknown':
      return error.cause
    default:
      return CAUSES_BY_KIND[error.kind] ?? 'invalidRequest'
  }
}
