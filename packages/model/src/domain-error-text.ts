/** Maps every domain error to its AMQP reply code and text, following RabbitMQ 3.10. */

import { type ErrorScope, erlangBinary, type FieldValue, ReplyCode, replyScope } from '@warren/codec'
import { assertNever } from '@warren/kernel'
import { DELIVERY_RATE_FORMS } from './arguments/settings/value-types.ts'
import { policyProblemsText } from './policies/policy-problem.ts'
import type { ArgumentDetail, DomainError, EntityFacts } from './schema/domain-error.ts'

interface DomainErrorText {
  readonly code: ReplyCode
  readonly scope: ErrorScope
  /** Excludes the name of the reply code, which AmqpError prepends. */
  readonly text: string
}

const MODULE_OF = {
  classic: 'rabbit_classic_queue',
  quorum: 'rabbit_quorum_queue',
  stream: 'rabbit_stream_queue',
} as const
const LOCKED_HINT =
  'It could be originally declared on another connection or the exclusive property value does not match that of the original declaration.'

export function domainErrorText(error: DomainError): DomainErrorText {
  const code = codeOf(error)
  return { code, scope: replyScope(code), text: textOf(error) }
}

function codeOf(error: DomainError): ReplyCode {
  switch (error.kind) {
    case 'unknownExchangeType':
      // RabbitMQ's federation plugin tries this type on its upstream, and falls back to fanout only after a 503.
      return error.type === 'x-federation-upstream' ? ReplyCode.commandInvalid : ReplyCode.preconditionFailed
    case 'notFound':
    case 'homeNodeDown':
      return ReplyCode.notFound
    case 'noSuchVhost':
      return ReplyCode.notAllowed
    case 'defaultExchange':
    case 'reservedPrefix':
    case 'systemExchange':
    case 'accessRefused':
    case 'topicAccessRefused':
      return ReplyCode.accessRefused
    case 'resourceLocked':
      return ReplyCode.resourceLocked
    case 'outcomeUnknown':
      return ReplyCode.internalError
    default:
      return ReplyCode.preconditionFailed
  }
}

function textOf(error: DomainError): string {
  switch (error.kind) {
    case 'invalidCommand':
      return `${error.field} ${error.problem}`
    case 'notFound':
      return `no ${entityText(error)}`
    case 'unknownExchangeType':
      // RabbitMQ says "invalid" if the type exists as an Erlang atom, which the empty string always does.
      return `${error.type === '' ? 'invalid' : 'unknown'} exchange type '${error.type}'`
    case 'defaultExchange':
      return 'operation not permitted on the default exchange'
    case 'reservedPrefix':
      return `${error.entity} name '${error.name}' contains reserved prefix 'amq.*'`
    case 'systemExchange':
      return `deletion of system exchange '${error.name}' in vhost '${error.vhost}' not allowed`
    case 'inUse':
      return `${entityText(error)} in use`
    case 'notEmpty':
      return `${entityText(error)} not empty`
    case 'inequivalentArgument':
      return `inequivalent arg '${error.argument}' for ${entityText(error)}: ${differenceText(error.received, error.current)}`
    case 'invalidArgumentType':
      return `invalid type '${error.type}' for arg '${error.argument}' in ${entityText(error)}`
    case 'invalidArgument':
      return invalidArgumentText(error)
    case 'argumentOfOtherQueueType':
      return `invalid arg '${error.argument}' for ${entityText(error)} of queue type ${MODULE_OF[error.queueType]}`
    case 'invalidQueueProperty':
      return `invalid property '${error.property}' for ${entityText(error)}`
    case 'serverNamedQueue':
      return `Cannot declare a server-named queue for type ${MODULE_OF[error.queueType]}`
    case 'invalidXMatch':
      return xMatchText(error.value)
    case 'invalidWeight':
    case 'invalidLocalBinding':
      return bindingKeyText(error)
    case 'twoHashArguments':
      return 'hash-header and hash-property are mutually exclusive'
    case 'invalidHashProperty':
      return `Unsupported property: ${error.property}`
    case 'invalidHistoryLength':
      return `Invalid argument ${erlangTerm(error.value)}, 'x-recent-history-length' must be a positive integer`
    case 'invalidDelayedType':
      return error.type === undefined
        ? "Invalid argument, 'x-delayed-type' must be an existing exchange type"
        : `Invalid argument, '${error.type}' can't be used for 'x-delayed-type'`
    case 'invalidTransactionalExchange':
      return error.problem
    case 'invalidCacheArgument':
      return cacheArgumentText(error.argument)
    case 'resourceLocked':
      return `cannot obtain exclusive access to locked queue '${error.queue}' in vhost '${error.vhost}'. ${LOCKED_HINT}`
    case 'homeNodeDown':
      return `home node '${error.node}' of durable queue '${error.queue}' in vhost '${error.vhost}' is down or inaccessible`
    case 'queueLimitReached':
      return `cannot declare queue '${error.queue}': queue limit in vhost '${error.vhost}' (${error.max}) is reached`
    case 'accessRefused':
      return `access to ${entityText(error)} ${refusedText(error)}`
    case 'topicAccessRefused':
      return `access to topic '${error.routingKey}' in exchange '${error.exchange}' in vhost '${error.vhost}' ${refusedText(error)}`
    default:
      return operatorText(error)
  }
}

function cacheArgumentText(argument: string): string {
  return argument === 'x-cache-persistence'
    ? "Invalid argument, 'x-cache-persistence' must be either 'disk' or 'memory'"
    : `${argument === 'x-cache-size' ? 'Missing or invalid' : 'Invalid'} argument, '${argument}' must be an integer greater than 0`
}

function bindingKeyText({
  problem,
  key,
}: Extract<DomainError, { kind: 'invalidWeight' | 'invalidLocalBinding' }>): string {
  if (problem === 'notInteger') return `The binding key must be an integer: ${erlangBinary(Buffer.from(key))}`
  if (problem === 'notPositive') return 'The binding key must be greater than 0'
  if (problem === 'nonEmptyKey') return `Non empty binding '${key}' key not permitted`
  if (problem === 'notQueue') return 'Destination not found'
  return `Queue type ${problem === 'stream' ? MODULE_OF.stream : MODULE_OF.quorum} not valid for this exchange type`
}

type OperatorError = Extract<
  DomainError,
  {
    kind:
      | 'refusedByConfiguration'
      | 'noSuchVhost'
      | 'vhostExists'
      | 'noSuchUser'
      | 'userExists'
      | 'invalidRegex'
      | 'noSuchQueue'
      | 'queueExists'
      | 'staleEpoch'
      | 'notMirror'
      | 'mirrorsChanged'
      | 'notSynchronised'
      | 'nodeNotRunning'
      | 'lastReplica'
      | 'lastCopy'
      | 'nodeDraining'
      | 'nodeDemoted'
      | 'cannotPause'
      | 'cannotMove'
      | 'invalidPolicy'
      | 'noSuchPolicy'
      | 'noSuchMember'
      | 'memberNameTaken'
      | 'lastDiscMember'
      | 'partitioned'
      | 'standbyMember'
      | 'unknownSite'
      | 'siteConflict'
      | 'diskFull'
      | 'featureFlagUnsupported'
      | 'featureFlagsMissing'
      | 'featureFlagDisabled'
      | 'staleIncarnation'
      | 'outcomeUnknown'
  }
>

const PAUSE_REFUSALS = {
  stream: 'it is a stream, which each consumer reads from its own offset',
  internal: 'it is an internal queue',
} as const

const MOVE_REFUSALS = {
  pinned: 'it is tied to client connections on its node',
  notListed: 'its policy does not list the node in ha-params',
  minority: 'too few of its replicas are in sync',
  moving: 'one of its replicas is moving already; try again when that move has finished',
} as const

const SITE_CONFLICTS = {
  noStandby: 'the cluster has no standby site',
  noStandbyDisc: 'the standby site has no disc node',
  switchoverInProgress: 'a switchover is in progress: wait until it has finished, or cancel it',
} as const

/** Texts for the errors of operator and node commands. The tools replace most of them with their own. */
function operatorText(error: OperatorError): string {
  switch (error.kind) {
    case 'refusedByConfiguration':
      return error.text
    case 'noSuchVhost':
      return `vhost ${error.vhost} not found`
    case 'vhostExists':
      return `vhost '${error.vhost}' already exists`
    case 'noSuchUser':
      return `user '${error.user}' does not exist`
    case 'userExists':
      return `user '${error.user}' already exists`
    case 'invalidRegex':
      return `invalid regular expression '${error.pattern}': ${error.reason}`
    case 'noSuchQueue':
      return `queue with uid ${error.uid} does not exist`
    case 'queueExists':
      return `${queueText(error)} already exists`
    case 'staleEpoch':
      return `${queueText(error)} is in epoch ${error.recorded}, not in ${error.received}`
    case 'notMirror':
      return `node '${error.node}' has no mirror of ${queueText(error)}`
    case 'mirrorsChanged':
      return `the mirrors of ${queueText(error)} have changed since the report`
    case 'notSynchronised':
      return `node '${error.node}' has no synchronised mirror of ${queueText(error)}`
    case 'cannotPause':
      return `cannot pause ${queueText(error)}: ${PAUSE_REFUSALS[error.reason]}`
    case 'cannotMove':
      return `cannot move ${queueText(error)}: ${MOVE_REFUSALS[error.reason]}`
    case 'lastReplica':
      return `node '${error.node}' has the only replica of ${queueText(error)}`
    case 'invalidPolicy':
      return policyProblemsText(error.problems)
    case 'noSuchPolicy':
      return `policy '${error.policy}' in vhost '${error.vhost}' does not exist`
    case 'nodeNotRunning':
    case 'nodeDraining':
    case 'noSuchMember':
    case 'memberNameTaken':
    case 'lastDiscMember':
    case 'nodeDemoted':
      return memberText(error)
    case 'partitioned':
      return `this change is refused during a network partition: wait until ${error.nodes.join(', ')} is reachable, or run forget_cluster_node`
    case 'standbyMember':
    case 'unknownSite':
    case 'siteConflict':
    case 'lastCopy':
      return siteText(error)
    case 'diskFull':
      return `the disk of node '${error.node}' is full: only deletions are accepted until disk space is freed`
    case 'staleIncarnation':
      return `node '${error.node}' announced incarnation ${error.received}, but ${error.recorded} is known`
    case 'outcomeUnknown':
      return 'the operation was already applied, but its outcome is not known'
    default:
      return featureFlagText(error)
  }
}

function memberText(
  error: Extract<
    OperatorError,
    { kind: 'nodeNotRunning' | 'nodeDraining' | 'noSuchMember' | 'memberNameTaken' | 'lastDiscMember' | 'nodeDemoted' }
  >,
): string {
  switch (error.kind) {
    case 'nodeDemoted':
      return `node '${error.node}' is demoted because its disk or CPU was slow: retry when it has recovered`
    case 'nodeNotRunning':
      return `node '${error.node}' is not running`
    case 'nodeDraining':
      return `node '${error.node}' is under maintenance`
    case 'noSuchMember':
      return `node '${error.node}' is not in the cluster`
    case 'memberNameTaken':
      return `a node named '${error.node}' is already in the cluster`
    case 'lastDiscMember':
      return `'${error.node}' is the only disc node in the cluster`
    default:
      return assertNever(error)
  }
}

function siteText(
  error: Extract<OperatorError, { kind: 'standbyMember' | 'unknownSite' | 'siteConflict' | 'lastCopy' }>,
): string {
  if (error.kind === 'standbyMember') return `node '${error.node}' belongs to the standby site`
  if (error.kind === 'siteConflict') return SITE_CONFLICTS[error.reason]
  if (error.kind === 'lastCopy')
    return `${queueText(error)} is down, and its standby replica may be its last copy: wait until it runs, or delete it`

  const { node, site, sites } = error
  const [primary, standby] = sites
  return standby === undefined
    ? `node '${node}' names no site: set cluster_site to '${primary}' to join the primary site, or to another name for a standby site`
    : `node '${node}' belongs to the site '${site}', but the cluster already has the sites '${primary}' and '${standby}': set cluster_site to one of them`
}

function featureFlagText(error: Extract<OperatorError, { kind: `featureFlag${string}` }>): string {
  switch (error.kind) {
    case 'featureFlagUnsupported':
      return `feature flag '${error.flag}' is not supported by node '${error.node}'`
    case 'featureFlagsMissing':
      return `node '${error.node}' does not support feature flags that are enabled: ${error.flags.join(', ')}`
    case 'featureFlagDisabled':
      return `this needs feature flag '${error.flag}', which is not enabled; enable_feature_flag enables it once every node supports it`
    default:
      return assertNever(error)
  }
}

function queueText({ queue, vhost }: { readonly queue: string; readonly vhost: string }): string {
  return entityText({ entity: 'queue', name: queue, vhost })
}

/** `queue 'q' in vhost '/'` */
export function entityText(facts: EntityFacts): string {
  return `${facts.entity} '${facts.name}' in vhost '${facts.vhost}'`
}

/** The types are named only when one side has no value. */
function differenceText(received: FieldValue | undefined, current: FieldValue | undefined): string {
  if (received !== undefined && current !== undefined) {
    return `received '${fieldText(received)}' but current is '${fieldText(current)}'`
  }
  return `received ${typedText(received)} but current is ${typedText(current)}`
}

function typedText(value: FieldValue | undefined): string {
  return value === undefined ? 'none' : `the value '${fieldText(value)}' of type '${value.type}'`
}

function xMatchText(value: FieldValue): string {
  return value.type === 'longstr'
    ? `Invalid x-match field value ${erlangTerm(value)}; expected all, any, all-with-x, or any-with-x`
    : `Invalid x-match field type ${value.type} (value ${erlangTerm(value)}); expected longstr`
}

function invalidArgumentText(error: Extract<DomainError, { kind: 'invalidArgument' }>): string {
  const { argument, detail } = error
  if (detail.kind === 'segmentTooLarge') return `Exceeded max value for ${argument}`
  if (detail.kind === 'invalidFilterSize') return `Invalid value for  ${argument}` // RabbitMQ's text has two spaces.
  return `invalid arg '${argument}' for ${entityText(error)}: ${detailText(detail)}`
}

function detailText(detail: Exclude<ArgumentDetail, { kind: 'segmentTooLarge' | 'invalidFilterSize' }>): string {
  switch (detail.kind) {
    case 'negative':
      return `{value_negative,${detail.value}}`
    case 'zero':
      return '{value_zero,0}'
    case 'tooLarge':
      return `{value_too_large,${detail.value}}`
    case 'maxExceeded':
      return `{max_value_exceeded,${detail.value}}`
    case 'expectedInteger':
      return `"expected integer, got ${detail.type}"`
    case 'unacceptableType':
      return `{unacceptable_type,${detail.type}}`
    case 'invalidOverflow':
      return 'invalid_overflow'
    case 'routingKeyButNoDlx':
      return 'routing_key_but_no_dlx_defined'
    case 'unsupportedMode':
      return `"unsupported queue mode '${detail.value}'"`
    case 'unsupportedVersion':
      return `"unsupported queue version '${detail.value}'"`
    case 'unsupportedPriorities':
      return `"expected 2 or 32, got ${detail.value}"`
    case 'unsupportedQueueType':
      return `"unsupported queue type '${detail.value}'"`
    case 'invalidLocator':
      return 'invalid_queue_locator_arg'
    case 'invalidStrategy':
      return 'invalid_dlx_strategy'
    case 'invalidGroupKey':
    case 'invalidFilter':
      return `"${detail.reason}"`
    case 'invalidMaxAge':
      return 'invalid_max_age'
    case 'streamConversion':
      return '"a stream cannot be changed into a queue, nor a queue into a stream"'
    case 'invalidDeliveryRate':
      return `"expected ${DELIVERY_RATE_FORMS}"`
    case 'invalidTraceRate':
      return `"expected a number from 0 to 1, got ${detail.type}"`
    case 'notOneOf':
      return `"must be one of ${detail.choices.join(', ')}, got '${detail.value}'"`
    case 'unsupportedRetryType':
      return `"unsupported delayed retry type '${detail.value}'"`
    default:
      return assertNever(detail)
  }
}

/** Prints strings unchanged, and other values as Erlang terms. */
function fieldText(value: FieldValue): string {
  if (value.type === 'longstr') return value.value
  return value.type === 'binary' ? Buffer.from(value.value).toString() : erlangTerm(value)
}

/** A field value as Erlang's `~p` prints it. */
function erlangTerm(value: FieldValue): string {
  switch (value.type) {
    case 'longstr':
      return erlangBinary(value.bytes ?? Buffer.from(value.value))
    case 'binary':
      return erlangBinary(value.value)
    case 'void':
      return 'undefined'
    case 'decimal':
      return `{${value.scale},${value.value}}`
    case 'float':
    case 'double':
      return Number.isInteger(value.value) ? value.value.toFixed(1) : String(value.value)
    case 'array':
      return `[${value.value.map((item) => `{${item.type},${erlangTerm(item)}}`).join(',')}]`
    case 'table':
      return `[${value.value.map(({ name, value: field }) => `{${erlangBinary(Buffer.from(name))},${field.type},${erlangTerm(field)}}`).join(',')}]`
    default:
      return String(value.value)
  }
}

/** `reason` is the text that an authorization backend discloses. */
export function refusedText({ user, reason }: { readonly user: string; readonly reason?: string }): string {
  return `refused for user '${user}'${reason === undefined ? '' : ` ${reason}`}`
}
