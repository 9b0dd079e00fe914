/**
 * The table from a `SessionError` to its AMQP 0-9-1 reply code and RabbitMQ 3.10's text, from which the other protocols
 * derive theirs. The model has the table for its errors.
 */

import type { Permission } from '@warren/auth'
import { AmqpError, decodeErrorToAmqp, ReplyCode } from '@warren/codec'
import {
  type DomainError,
  domainErrorProblems,
  domainErrorText,
  entityText,
  type Problem,
  type QueueRecord,
  refusedText,
  sentence,
} from '@warren/model'
import { memoryRefusalText, neverFitsText } from '@warren/resources'
import type { SessionError } from '../node/session-error.ts'

type OwnError = Exclude<SessionError, DomainError | { kind: 'malformedContent' | 'unverified' }>
type Reply<Error> = readonly [code: ReplyCode, text: (error: Error) => string | undefined]

const { accessRefused, notAllowed, notFound, notImplemented, preconditionFailed } = ReplyCode

const REPLIES: { readonly [Kind in OwnError['kind']]: Reply<OwnError & { kind: Kind }> } = {
  loginRefused: [
    accessRefused,
    ({ mechanism }) =>
      `Login was refused using authentication mechanism ${mechanism}. For details see the broker logfile.`,
  ],
  secretRefused: [notAllowed, ({ reason }) => `the new secret was refused: ${reason}`],
  vhostAccessRefused: [notAllowed, (error) => `access to vhost '${error.vhost}' ${refusedText(error)}`],
  vhostConnectionLimit: [
    notAllowed,
    ({ vhost, user, max }) =>
      `access to vhost '${vhost}' refused for user '${user}': connection limit (${max}) is reached`,
  ],
  clientIdInUse: [notAllowed, ({ id, vhost }) => `the client id '${id}' is already in use in vhost '${vhost}'`],
  userConnectionLimit: [
    notAllowed,
    ({ user, max }) => `connection refused for user '${user}': user connection limit (${max}) is reached`,
  ],
  userChannelLimit: [
    notAllowed,
    ({ user, max }) =>
      `number of channels opened for user '${user}' has reached the maximum allowed user limit of (${max})`,
  ],
  nodeChannelLimit: [
    notAllowed,
    ({ node, max }) => `number of channels opened on node '${node}' has reached the maximum allowed limit of (${max})`,
  ],
  memoryLimit: [ReplyCode.resourceError, memoryRefusalText],
  bufferLimit: [
    ReplyCode.resourceError,
    ({ max }) => `unfinished messages of a connection take more than ${max} bytes`,
  ],
  internal: [ReplyCode.internalError, () => undefined],

  timedOut: [
    notFound,
    ({ subject, reason }) =>
      `failed to perform operation on ${subject} due to timeout${reason === undefined ? '' : ` (${reason})`}`,
  ],
  leaderDown: [
    notFound,
    ({ queue, node }) =>
      `home node '${node}' of ${queue.durable ? 'durable ' : ''}${queueText(queue)} is down or inaccessible`,
  ],
  exclusiveUse: [accessRefused, ({ queue }) => `${queueText(queue)} in exclusive use`],
  globalPrefetchUnsupported: [notImplemented, ({ queue }) => `${queueText(queue)} does not support global qos`],
  conditionalDeleteUnsupported: [
    notImplemented,
    ({ queue, ifUnused }) =>
      `cannot delete ${queueText(queue)}. queue.delete operations with ${ifUnused ? 'if-unused' : 'if-empty'} ` +
      `flag set are not supported by ${queue.settings.type} queues`,
  ],

  internalExchange: [
    accessRefused,
    ({ exchange, vhost }) => `cannot publish to internal exchange '${exchange}' in vhost '${vhost}'`,
  ],
  messageTooLarge: [
    preconditionFailed,
    ({ bytes, max, exceedsMemory }) =>
      exceedsMemory ? neverFitsText(bytes, max) : `message size ${bytes} is larger than configured max size ${max}`,
  ],
  userIdMismatch: [
    preconditionFailed,
    ({ userId, user }) => `user_id property set to '${userId}' but authenticated user was '${user}'`,
  ],
  invalidExpiration: [
    preconditionFailed,
    ({ expiration, problem }) => `invalid expiration '${expiration}': ${problem}`,
  ],
  invalidDeliverAt: [preconditionFailed, ({ problem }) => problem],
  groupsUnsupported: [
    preconditionFailed,
    ({ queue }) =>
      queue.settings.priorityMax === undefined
        ? `JMSXGroupID needs message groups, which would end the priorities of ${queueText(queue)}: set the policy key message-group-key to JMSXGroupID, or give the user the configure permission`
        : `JMSXGroupID needs message groups, which ${queueText(queue)} cannot have because of x-max-priority`,
  ],
  invalidTransactionHeader: [preconditionFailed, ({ problem }) => problem],
  invalidKeyHeader: [
    preconditionFailed,
    ({ header, type }) => `invalid message: {unacceptable_type_in_header,"${header}",${type}}`,
  ],
  tooManyRoutingKeys: [preconditionFailed, ({ max }) => `CC and BCC have more than ${max} routing keys`],
  noReplyConsumer: [preconditionFailed, () => 'fast reply consumer does not exist'],
  notTransactional: [preconditionFailed, () => 'channel is not transactional'],
  alreadyTransactional: [preconditionFailed, () => 'cannot switch from tx to confirm mode'],
  alreadyConfirming: [preconditionFailed, () => 'cannot switch from confirm to tx mode'],
  // RabbitMQ's text for a refused commit.
  commitRolledBack: [
    preconditionFailed,
    ({ limit }) => `partial tx completion${limit === undefined ? '' : `: ${limit}`}`,
  ],
  commitUnknown: [
    ReplyCode.internalError,
    ({ reason }) => `the transaction may or may not have been committed: ${reason}`,
  ],

  consumerTagInUse: [notAllowed, ({ tag }) => `attempt to reuse consumer tag '${tag}'`],
  consumerLimit: [notAllowed, ({ max }) => `reached maximum (${max}) of consumers per channel`],
  replyConsumerAcknowledges: [preconditionFailed, () => 'reply consumer cannot acknowledge'],
  replyConsumerExists: [preconditionFailed, () => 'reply consumer already set'],
  unknownDeliveryTag: [preconditionFailed, ({ tag }) => `unknown delivery tag ${tag}`],
  deliveryTimedOut: [
    preconditionFailed,
    ({ channel, timeoutMs, setting }) =>
      `delivery acknowledgement on channel ${channel} timed out. Timeout value used: ${timeoutMs} ms. ` +
      `This timeout value can be configured, see consumers doc guide to learn more. Increase the ${setting}`,
  ],
  accessRevoked: [
    accessRefused,
    ({ permission, vhost, user }) =>
      `access to ${resourceText(permission)}vhost '${vhost}' has expired or was revoked for user '${user}'`,
  ],
  streamNeedsPrefetch: [
    preconditionFailed,
    ({ queue }) => `consumer prefetch count is not set for stream ${queueText(queue)}`,
  ],
  streamNeedsAcks: [
    notImplemented,
    ({ queue }) => `automatic acknowledgement not supported by stream ${queueText(queue)}`,
  ],
  singleActiveGet: [
    ReplyCode.resourceLocked,
    ({ queue }) =>
      `cannot obtain access to locked ${queueText(queue)}. ` +
      'basic.get operations are not supported by quorum queues with single active consumer',
  ],
  streamGetUnsupported: [notImplemented, ({ queue }) => `basic.get not supported by stream queues ${queueText(queue)}`],
  invalidConsumerArgument: [
    preconditionFailed,
    ({ name, vhost, argument, problem }) =>
      `invalid arg '${argument}' for ${entityText({ entity: 'queue', name, vhost })}: ${problem}`,
  ],
  groupsReassigned: [
    preconditionFailed,
    ({ queue }) =>
      `the leader of ${queueText(queue)} is unreachable: the message groups of this channel are reassigned`,
  ],
}

export function toAmqpError(error: SessionError): AmqpError {
  if (error.kind === 'malformedContent') return decodeErrorToAmqp(error.error)
  if (error.kind === 'unverified') {
    const { code, explanation } = toAmqpError(error.error)
    return new AmqpError(code, `${explanation}, as far as this node knows (${error.reason})`)
  }
  if (isOwnError(error)) {
    const [code, text] = REPLIES[error.kind] as Reply<OwnError> // The row of a kind takes the errors of that kind.
    return new AmqpError(code, text(error))
  }
  const { code, text } = domainErrorText(error)
  return new AmqpError(code, text)
}

/** Explains the error to a person. */
export function sessionErrorProblems(error: SessionError): readonly Problem[] {
  const isPlain = error.kind === 'malformedContent' || error.kind === 'unverified' || isOwnError(error)
  if (!isPlain) return domainErrorProblems(error)
  const { explanation, text } = toAmqpError(error)
  return [{ text: sentence(explanation ?? text) }]
}

function isOwnError(error: SessionError): error is OwnError {
  return error.kind in REPLIES
}

function resourceText(permission: Permission): string {
  if (permission.kind === 'vhost') return ''
  if (permission.kind === 'topic') return `topic '${permission.routingKey}' in exchange '${permission.name}' in `
  return `${permission.kind} '${permission.name}' in `
}

function queueText({ name, vhost }: QueueRecord): string {
  return entityText({ entity: 'queue', name, vhost })
}
