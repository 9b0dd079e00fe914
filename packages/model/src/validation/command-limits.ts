/**
 * The limits on what a command stores. Commands that remove something, and definitions merged after a partition, have
 * none: an object that an earlier release accepted must remain removable and must survive a partition.
 */

import { type FieldTable, tableLookup } from '@warren/codec'
import { FORMER_MAX } from '../arguments/former-queue.ts'
import { PATTERN_LENGTH_MAX } from '../patterns/pattern.ts'
import type { Command, DeclareQueue, SetOperatorPolicy, SetParameter, SetPolicy } from '../schema/command.ts'
import type { InvalidCommand } from '../schema/domain-error.ts'
import { parseJson } from '../schema/json-value.ts'
import { isReservedName, NAME_BYTES_MAX, retainedFrom, stripLineBreaks } from '../schema/names.ts'
import { integerProblem, jsonProblem, lengthProblem } from './value-problems.ts'

/**
 * For names that never travel in an AMQP short string. A user name can be a certificate's subject, and the name of a
 * shovel often contains a queue name.
 */
const LONG_NAME_BYTES_MAX = 1024
const DESCRIPTION_BYTES_MAX = 65_536
const TAGS_MAX = 256

/** Arguments and policy keys whose value is sent as a short string when a message is routed. */
const ROUTING_ARGUMENTS = ['x-dead-letter-exchange', 'x-dead-letter-routing-key', 'alternate-exchange']
const ROUTING_POLICY_KEYS = ['dead-letter-exchange', 'dead-letter-routing-key', 'alternate-exchange']

type Problem = InvalidCommand | undefined
type Limits = { readonly [Kind in Command['kind']]: ((command: Extract<Command, { kind: Kind }>) => Problem) | null }

const LIMITS: Limits = {
  declareExchange: (command) =>
    // The empty name is refused later, with RabbitMQ's text for the default exchange.
    command.name === '' ? undefined : (amqpName('exchange name', command.name) ?? routingArguments(command.arguments)),
  declareQueue: (command) =>
    // The broker derives this kind of queue, with a longer name, from a queue that exists.
    retainedFrom(command.name) !== undefined
      ? undefined
      : (amqpName('queue name', command.name) ?? routingArguments(command.arguments) ?? formerQueue(command)),
  changeQueue: (command) => amqpName('queue name', command.name) ?? routingArguments(command.arguments),
  bind: (command) => invalid('routing key', lengthProblem(command.routingKey, NAME_BYTES_MAX)),
  changeBindings: ({ changes }) => changes.map(exceededLimit).find((problem) => problem !== undefined),
  addVhost: (command) =>
    requiredName('vhost name', command.name) ??
    invalid('description', lengthProblem(command.description, DESCRIPTION_BYTES_MAX)) ??
    tags(command.tags),
  addUser: (command) =>
    requiredName('user name', command.name, LONG_NAME_BYTES_MAX) ??
    passwordHash(command.passwordHash) ??
    tags(command.tags),
  changePassword: (command) => passwordHash(command.passwordHash),
  setUserTags: (command) => tags(command.tags),
  setPermissions: ({ configure, write, read }) => pattern(configure) ?? pattern(write) ?? pattern(read),
  setTopicPermissions: ({ exchange, write, read }) =>
    invalid('exchange name', lengthProblem(exchange, NAME_BYTES_MAX)) ?? pattern(write) ?? pattern(read),
  setPolicy: policy,
  setOperatorPolicy: policy,
  setParameter: parameter,
  setClusterName: (command) => invalid('cluster name', lengthProblem(command.name, LONG_NAME_BYTES_MAX)),

  deleteExchange: null,
  deleteQueue: null,
  unbind: null,
  deleteVhost: null,
  deleteUser: null,
  endPasswordOverlap: null,
  recordChanges: null,
  clearPermissions: null,
  clearTopicPermissions: null,
  clearPolicy: null,
  clearOperatorPolicy: null,
  clearParameter: null,
  mergeDefinition: null,

  setStandbyVhosts: ({ vhosts = [] }) => vhosts.map((vhost) => requiredName('vhost', vhost)).find(Boolean),

  // These carry only values that nodes generate, or names that must already exist.
  bootstrap: null,
  addMember: null,
  removeMember: null,
  setMemberRole: null,
  renameMember: null,
  nodeUp: null,
  nodeDown: null,
  nodeUnreachable: null,
  nodeReturned: null,
  standbyUp: null,
  rebalanceStandby: null,
  finishRebalance: null,
  reportLogLoss: null,
  restoreStream: null,
  finishRestore: null,
  invalidateStandbyLag: null,
  beginSwitchover: null,
  advanceSwitchover: null,
  setDemotion: null,
  setDraining: null,
  setFailureDomain: null, // The configuration limits the labels.
  connectionClosed: null,
  startLineage: null,
  growSyncSet: null,
  reserveIndexes: null,
  yieldReplica: null,
  shrinkSyncSet: null,
  transferLeader: null,
  addReplica: null,
  removeReplica: null,
  moveReplica: null,
  spreadReplicas: null,
  rebuildReplica: null,
  growReplicas: null,
  moveQueue: null,
  setQueuePaused: null,
  enableFeatureFlag: null,
  enableAllFeatureFlags: null,
  settleDefinitions: null,
}

export function exceededLimit(command: Command): Problem {
  const check = LIMITS[command.kind] as ((command: Command) => Problem) | null // The entry for this very kind.
  return check?.(command)
}

export function invalid(field: string, problem: string | undefined): Problem {
  return problem === undefined ? undefined : { kind: 'invalidCommand', field, problem }
}

function requiredName(field: string, name: string, bytesMax = NAME_BYTES_MAX): Problem {
  return invalid(field, name === '' ? 'must not be empty' : lengthProblem(name, bytesMax))
}

/**
 * AMQP drops line breaks from queue and exchange names, so no client could address a name that has one. They are not
 * dropped here, because permissions have already been checked against the name as it was given.
 */
function amqpName(field: string, name: string): Problem {
  return name === stripLineBreaks(name) ? requiredName(field, name) : invalid(field, 'must not contain a line break')
}

function formerQueue({ name, former }: DeclareQueue): Problem {
  if (former === undefined) return undefined
  const { names = [], declarations = [] } = former
  if (Math.max(names.length, declarations.length) > FORMER_MAX) {
    return invalid('former names and arguments', `must not be more than ${FORMER_MAX} each`)
  }
  if (names.some(isReservedName) || new Set([name, ...names]).size <= names.length) {
    return invalid('former names', "must differ from each other and from the name, and must not begin with 'amq.'")
  }
  return names.map((one) => amqpName('former name', one)).find(Boolean)
}

function passwordHash(hash: string): Problem {
  return invalid('password hash', lengthProblem(hash, LONG_NAME_BYTES_MAX))
}

function tags(list: readonly string[]): Problem {
  if (list.length > TAGS_MAX) return invalid('tags', `must not be more than ${TAGS_MAX}, but are ${list.length}`)
  return list.map((tag) => invalid('tag', lengthProblem(tag, NAME_BYTES_MAX))).find(Boolean)
}

function pattern({ length }: string): Problem {
  if (length <= PATTERN_LENGTH_MAX) return undefined
  return invalid('pattern', `must not be longer than ${PATTERN_LENGTH_MAX} characters, but has ${length}`)
}

function routingArguments(table: FieldTable): Problem {
  for (const name of ROUTING_ARGUMENTS) {
    const value = tableLookup(table, name)
    const problem = value?.type === 'longstr' ? lengthProblem(value.value, NAME_BYTES_MAX) : undefined
    if (problem !== undefined) return invalid(name, problem)
  }
  return undefined
}

function policy(command: SetPolicy | SetOperatorPolicy): Problem {
  // A definition that is not a JSON object is refused later, with RabbitMQ's text.
  const definition = parseJson(command.definition)
  return (
    invalid('policy name', lengthProblem(command.name, LONG_NAME_BYTES_MAX)) ??
    pattern(command.pattern) ??
    invalid('policy definition', jsonProblem(definition)) ??
    Object.entries(typeof definition === 'object' ? (definition ?? {}) : {})
      .map(([key, value]) => policyValue(key, value))
      .find(Boolean)
  )
}

/** Policy values are held as doubles, which would round a larger integer. */
function policyValue(key: string, value: unknown): Problem {
  if (typeof value === 'number' && Number.isInteger(value)) return invalid(key, integerProblem(value))
  const isRouting = typeof value === 'string' && ROUTING_POLICY_KEYS.includes(key)
  return isRouting ? invalid(key, lengthProblem(value, NAME_BYTES_MAX)) : undefined
}

function parameter(command: SetParameter): Problem {
  const value = parseJson(command.value)
  return (
    invalid('parameter name', lengthProblem(command.name, LONG_NAME_BYTES_MAX)) ??
    invalid('parameter value', value === undefined ? 'must be JSON' : jsonProblem(value))
  )
}
