/** Turns one object of a definitions file into the commands that the corresponding single request would propose. */

import { isDeepStrictEqual } from 'node:util'
import { type FieldTable, tableToPlain } from '@warren/codec'
import {
  type ExchangeName,
  fail,
  ok,
  type PolicyName,
  type QueueName,
  type Result,
  type RoutingKey,
  stringifyJson,
  type UserName,
  type VhostName,
} from '@warren/kernel'
import {
  type BindingDestination,
  type Command,
  type DeclareExchange,
  type DeclareQueue,
  EVENT_EXCHANGE,
  type FormerQueue,
  isMqttQueue,
  isQueueType,
  isReservedName,
  isScheduleName,
  isTransactionQueue,
  LOG_EXCHANGE,
  queueTypeOf,
  type SetOperatorPolicy,
  type SetPolicy,
  stripLineBreaks,
  VHOST_LIMITS,
  withDefaultType,
} from '@warren/model'
import { hashingAlgorithm } from '../access/users.ts'
import { keepingMeaning } from '../formats/translated-policy.ts'
import { ORIGIN_FORM, parseOrigin, removesFromClassicQueues } from '../imported-policies/imported-policy.ts'
import { componentCommand } from '../parameters/components.ts'
import { checkLimits, type LimitOwner, limitsCommand } from '../parameters/limits.ts'
import type { JsonObject } from '../registry/fields.ts'
import {
  eventExchangeCommand,
  logExchangeCommands,
  vhostFacts,
  vhostLimitReached,
  vhostSettingCommand,
} from '../vhosts/vhost-settings.ts'
import { OPERATOR_POLICY, type Section, withObjects } from './definition-document.ts'
import {
  flagField,
  type ImportContext,
  type ImportOptions,
  type ImportPlace,
  InvalidDefinition,
  integerField,
  listField,
  objectField,
  requiredField,
  tableField,
  tagsField,
  textField,
  vhostField,
} from './definition-fields.ts'
import { linkCommands } from './imported-links.ts'
import { userTagWarning } from './unknown-fields.ts'

export interface DefinitionCommands {
  /** Empty if the object exists or is skipped. */
  readonly commands: readonly Command[]
  readonly warnings: readonly string[]
}

const READERS: { readonly [section in Section]: (context: ImportContext, item: JsonObject) => readonly Command[] } = {
  users: userCommands,
  vhosts: vhostCommands,
  permissions: permissionCommands,
  topic_permissions: topicPermissionCommands,
  parameters: parameterCommands,
  global_parameters: globalParameterCommands,
  policies: policyCommands,
  queues: queueCommands,
  exchanges: exchangeCommands,
  bindings: bindingCommands,
}

/** Fails with the reason if a field is missing or has the wrong type. */
export function commandsFor(
  place: ImportPlace,
  section: Section,
  item: JsonObject,
  options: ImportOptions,
): Result<DefinitionCommands, string> {
  const warnings: string[] = []
  try {
    const commands = READERS[section]({ ...options, place, warn: (text) => warnings.push(text) }, item)
    for (const command of commands) {
      const refusal = options.refusalOf?.(command)
      if (refusal !== undefined && place.app.metadata.evaluate(command)?.ok !== true) return fail(refusal)
    }
    return ok({ commands, warnings })
  } catch (error) {
    if (error instanceof InvalidDefinition) return fail(error.message)
    throw error
  }
}

/** A user that exists gets the tags of the file, and its password if the file has a key for it. */
function userCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const name = textField<UserName>(item, 'name')
  const known = context.place.app.metadata.user(name)
  const passwordHash = passwordHashOf(context, item, known?.passwordHash ?? '')
  const tags = userTags(item)
  for (const warning of tags.flatMap((tag) => userTagWarning(tag) ?? [])) context.warn(warning)
  const limits = limitCommands({ kind: 'user', name }, objectField(item, 'limits'))
  if (known !== undefined) {
    // An equal hash is set too, because an earlier entry of the same batch may change it.
    const hasPasswordKey = item['password'] !== undefined || item['password_hash'] !== undefined
    const password: Command[] = hasPasswordKey ? [{ kind: 'changePassword', name, passwordHash }] : []
    return [...limits, ...password, { kind: 'setUserTags', name, tags }]
  }
  const byVhost = objectField(item, 'permissions')
  const permissions = Object.keys(byVhost).flatMap((vhost) =>
    permissionCommands(context, { ...objectField(byVhost, vhost), user: name, vhost }),
  )
  return [{ kind: 'addUser', name, passwordHash, tags }, ...limits, ...permissions]
}

/** Very old files have the flag `administrator` instead of tags. */
function userTags(item: JsonObject): readonly string[] {
  if (item['tags'] === undefined && item['administrator'] !== undefined) {
    return flagField(item, 'administrator', false) ? ['administrator'] : []
  }
  requiredField(item, 'tags')
  return tagsField(item, 'tags')
}

function passwordHashOf(context: ImportContext, item: JsonObject, currentHash: string): string {
  const { node } = context.place
  const has = (key: string): boolean => item[key] !== undefined && item[key] !== null
  if (has('password') && has('password_hash')) {
    throw new InvalidDefinition('"password" and "password_hash" cannot be combined')
  }
  if (!has('password') && !has('password_hash')) return currentHash
  const password = textField(item, 'password', '')
  const problem = has('password') ? node.settings.passwordProblem(password) : undefined
  if (problem !== undefined) throw new InvalidDefinition(problem)
  // Each hash has a new salt. Keeping the current one means that importing the same file again changes nothing.
  if (password !== '') return node.verifyPassword(currentHash, password) ? currentHash : node.hashPassword(password)
  const hash = textField(item, 'password_hash', '').trim()
  if (hashingAlgorithm(hash) !== undefined) return hash
  const isBase64 = Buffer.from(hash, 'base64').toString('base64') === hash
  if (context.isCopy === true || (context.isFromRabbitmq === true && isBase64)) {
    context.warn('"password_hash" is not a salted hash, so the user cannot log in with a password')
    return hash
  }
  throw new InvalidDefinition('"password_hash" is not a salted hash in base64: use "password" for a plain password')
}

/** Of a vhost that exists, only the settings that the file names are changed. */
function vhostCommands({ place, user }: ImportContext, item: JsonObject): readonly Command[] {
  const name = textField<VhostName>(item, 'name')
  const fields = { ...item, ...objectField(item, 'metadata') }
  const { metadata } = place.app
  const known = metadata.vhost(name)
  const [now] = known === undefined ? [] : vhostFacts(metadata, [known])
  const description = textField(fields, 'description', now?.description ?? '')
  const tags = fields['tags'] === undefined ? (now?.tags ?? []) : tagsField(fields, 'tags')
  const commands: Command[] = []
  if (now === undefined) {
    const obstacle = vhostLimitReached(place, name)
    if (obstacle !== undefined) throw new InvalidDefinition(obstacle)
    commands.push({ kind: 'addVhost', name, description, tags })
    // A user of an external authentication backend has no permissions in the metadata.
    if (user !== undefined && metadata.user(user) !== undefined) {
      commands.push({ kind: 'setPermissions', user, vhost: name, configure: '.*', write: '.*', read: '.*' })
    }
  } else {
    if (description !== now.description) commands.push(vhostSettingCommand(name, 'description', description))
    if (tags.join() !== now.tags.join()) commands.push(vhostSettingCommand(name, 'tags', tags))
  }
  const type = textField(fields, 'default_queue_type', '')
  if (isQueueType(type)) commands.push(vhostSettingCommand(name, 'defaultQueueType', type))
  // RabbitMQ 3.13 exports the word "undefined" for a vhost without a default.
  else if (type !== '' && type !== 'undefined') {
    throw new InvalidDefinition(`"default_queue_type" must be "classic", "quorum" or "stream", not "${type}"`)
  }
  const { isTraced = false, isProtected = false } = now ?? {}
  if (flagField(fields, 'tracing', isTraced) !== isTraced)
    commands.push(vhostSettingCommand(name, 'isTraced', !isTraced))
  if (flagField(fields, 'protected_from_deletion', isProtected) !== isProtected) {
    commands.push(vhostSettingCommand(name, 'isProtected', !isProtected))
  }
  return commands
}

function permissionCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  return [{ kind: 'setPermissions', ...grant(context, item), configure: textField(item, 'configure') }]
}

function topicPermissionCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  return [{ kind: 'setTopicPermissions', ...grant(context, item), exchange: textField(item, 'exchange') }]
}

type Grant = { readonly user: UserName; readonly vhost: VhostName; readonly write: string; readonly read: string }

function grant(context: ImportContext, item: JsonObject): Grant {
  return {
    user: textField(item, 'user'),
    vhost: vhostField(context, item),
    write: textField(item, 'write'),
    read: textField(item, 'read'),
  }
}

function policyCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  return [policyCommand('setPolicy', context, item, item)]
}

function parameterCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const vhost = vhostField(context, item)
  const component = textField(item, 'component')
  const value = withObjects(requiredField(item, 'value'))
  if (component === VHOST_LIMITS) return limitCommands({ kind: 'vhost', name: vhost }, objectField({ value }, 'value'))
  if (component === OPERATOR_POLICY) {
    return [policyCommand('setOperatorPolicy', context, item, objectField({ value }, 'value'))]
  }
  const name = textField(item, 'name')
  const command = componentCommand(context.place.app.metadata, { component, vhost, name, value })
  if (!command.ok) throw new InvalidDefinition(command.error.text)
  return linkCommands(context, item, command.value)
}

function globalParameterCommands(_context: ImportContext, item: JsonObject): readonly Command[] {
  const name = textField(item, 'name')
  if (name === 'cluster_name') return [{ kind: 'setClusterName', name: textField(item, 'value') }]
  const value = stringifyJson(item['value'] === null ? null : requiredField(item, 'value'))
  return [{ kind: 'setParameter', component: '', vhost: '', name, value }]
}

function limitCommands(owner: LimitOwner, limits: JsonObject): readonly Command[] {
  if (Object.keys(limits).length === 0) return []
  const checked = checkLimits(owner.kind, limits)
  if (!checked.ok) throw new InvalidDefinition(checked.error)
  return [limitsCommand(owner, limits)]
}

/** `item` has the name, the vhost and the origin, and `rule` has the other fields. */
function policyCommand(
  kind: 'setPolicy' | 'setOperatorPolicy',
  context: ImportContext,
  item: JsonObject,
  rule: JsonObject,
): SetPolicy | SetOperatorPolicy {
  const origin = parseOrigin(item['origin'])
  if (origin === 'invalid') throw new InvalidDefinition(`"origin" must be ${ORIGIN_FORM}`)
  const { metadata } = context.place.app
  const command = keepingMeaning<SetPolicy | SetOperatorPolicy>(metadata, {
    kind,
    vhost: vhostField(context, item),
    name: textField<PolicyName>(item, 'name'),
    pattern: textField(rule, 'pattern'),
    definition: stringifyJson(withObjects(requiredField(rule, 'definition'))),
    applyTo: textField(rule, 'apply-to', kind === 'setPolicy' ? 'all' : 'queues'),
    priority: integerField(rule, 'priority', 0),
    ...(origin && { origin }),
  })
  if (removesFromClassicQueues(metadata, command))
    context.warn(`the policy no longer applies to classic queues, as in RabbitMQ ${command.origin?.rabbitmqVersion}`)
  return command
}

/** Exports contain server-named queues unless they are exclusive. They are only restored as part of a copy. */
const SERVER_NAMED_PREFIX = 'amq.gen-'
const RESERVED = "skipped: names that begin with 'amq.' are reserved"
const DIFFERS = 'not changed: it exists with other properties or arguments'

/** A queue that exists is never changed, as in RabbitMQ. */
function queueCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const { node, app } = context.place
  const vhost = vhostField(context, item)
  const name = nameField<QueueName>(item, 'name')
  const serverNamed = isRestoredServerNamed(context, name)
  if (isReservedName(name) && !serverNamed) return skipped(context, RESERVED)
  const flags = {
    durable: flagField(item, 'durable', true),
    autoDelete: flagField(item, 'auto_delete', false),
    exclusive: false,
  }
  const defaultType = app.metadata.defaultQueueType(vhost) ?? node.settings.defaultQueueType
  const given = tableField(item, 'arguments')
  const command: DeclareQueue = {
    kind: 'declareQueue',
    vhost,
    name,
    ...flags,
    serverNamed,
    arguments: context.isCopy === true ? given : withDefaultType(given, defaultType, flags),
    leader: node.id,
    mirrors: [],
    ...(item['former'] === undefined ? {} : { former: formerOf(objectField(item, 'former')) }),
  }
  const known = app.metadata.queue(vhost, name)
  if (known !== undefined) return isAlike(known, command) ? [] : skipped(context, DIFFERS)
  const type = queueTypeOf(command.arguments)
  if (textField(item, 'type', type) !== type) {
    context.warn(`"type" is ignored, as in RabbitMQ, and the queue is ${type}: use the argument x-queue-type`)
  }
  return [type === 'quorum' ? { ...command, ...copiedPriorities(context, item) } : command]
}

/** An exported quorum queue keeps its order. A queue in a file without an origin is new, and gets the current default. */
function copiedPriorities(context: ImportContext, item: JsonObject): Pick<DeclareQueue, 'quorumDefaults'> {
  if (item['default_priorities'] === undefined && context.predatesStrictPriorities !== true) return {}
  const priorities = integerField(item, 'default_priorities', 2)
  if (priorities !== 2 && priorities !== 32) throw new InvalidDefinition('"default_priorities" must be 2 or 32')
  return { quorumDefaults: { priorities } }
}

function isRestoredServerNamed({ isCopy }: ImportContext, name: string): boolean {
  return isCopy === true && name.startsWith(SERVER_NAMED_PREFIX)
}

function formerOf(former: JsonObject): FormerQueue {
  return {
    names: listField(former, 'names', textField<QueueName>),
    declarations: listField(former, 'arguments', tableField),
    original: tableField(former, 'original_arguments'),
    reorderedAt: 0,
  }
}

/** An exchange that exists is never changed, as in RabbitMQ. */
function exchangeCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const vhost = vhostField(context, item)
  const name = nameField<ExchangeName>(item, 'name')
  if (name === EVENT_EXCHANGE) return eventExchangeCommands(context, vhost)
  const known = context.place.app.metadata.exchange(vhost, name)
  // Exports of RabbitMQ 4 list the predeclared exchanges too.
  if (name === '' || isReservedName(name)) return isPredeclared(context, vhost, name) ? [] : skipped(context, RESERVED)
  const command: DeclareExchange = {
    kind: 'declareExchange',
    vhost,
    name,
    type: textField(item, 'type'),
    durable: flagField(item, 'durable', true),
    autoDelete: flagField(item, 'auto_delete', false),
    internal: flagField(item, 'internal', false),
    arguments: tableField(item, 'arguments'),
  }
  if (known === undefined) return [command]
  const isSame = isAlike(known, command) && known.type === command.type && known.internal === command.internal
  return isSame ? [] : skipped(context, DIFFERS)
}

function bindingCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const vhost = vhostField(context, item)
  const source = nameField<ExchangeName>(item, 'source')
  const destination = destinationOf(item)
  const routingKey = textField<RoutingKey>(item, 'routing_key', '')
  if (source === '') {
    const isImplicit = destination.kind === 'queue' && (destination.name as string) === routingKey
    return isImplicit ? [] : skipped(context, 'skipped: the default exchange routes by queue name only')
  }
  const { kind, name } = destination
  const isToSkipped = kind === 'queue' && isReservedName(name) && !isRestoredServerNamed(context, name)
  const isPrivate = isMqttQueue(name) || isTransactionQueue(name) || isScheduleName(name)
  if (isToSkipped && (isPrivate || context.place.app.metadata.queue(vhost, name) === undefined))
    return skipped(context, RESERVED)
  const bind: Extract<Command, { kind: 'bind' }> = {
    kind: 'bind',
    vhost,
    source,
    destination,
    routingKey,
    arguments: tableField(item, 'arguments'),
  }
  // A queue that is down refuses even a binding that it already has.
  const { metadata } = context.place.app
  if (kind === 'queue' && metadata.queue(vhost, name)?.state === 'down' && metadata.hasBinding(bind)) return []
  if (source === LOG_EXCHANGE) return [...logExchangeCommands(metadata, vhost), bind]
  return source === EVENT_EXCHANGE ? [...eventExchangeCommands(context, vhost), bind] : [bind]
}

/** A file that mentions the event exchange comes from a broker on which it was enabled. */
function eventExchangeCommands({ place: { app } }: ImportContext, vhost: VhostName): readonly Command[] {
  const isMissing = app.metadata.exchange(vhost, EVENT_EXCHANGE) === undefined
  return isMissing ? [eventExchangeCommand(vhost)] : []
}

function destinationOf(item: JsonObject): BindingDestination {
  const kind = textField(item, 'destination_type')
  if (kind === 'queue') return { kind, name: nameField(item, 'destination') }
  if (kind === 'exchange') return { kind, name: nameField(item, 'destination') }
  throw new InvalidDefinition('"destination_type" must be "queue" or "exchange"')
}

/** Drops line breaks, as a declaration by a client does. */
function nameField<Name extends string>(item: JsonObject, key: string): Name {
  return stripLineBreaks(textField(item, key)) as Name // Validated with the command.
}

/** Also looks into another vhost, because a comparison does not create the object's own. */
function isPredeclared({ place: { app } }: ImportContext, vhost: VhostName, name: ExchangeName): boolean {
  const [other] = app.metadata.vhosts()
  return [vhost, other?.name].some((one) => one !== undefined && app.metadata.exchange(one, name) !== undefined)
}

function skipped({ warn }: ImportContext, reason: string): readonly Command[] {
  warn(reason)
  return []
}

type Declared = { readonly durable: boolean; readonly autoDelete: boolean; readonly arguments: FieldTable }

function isAlike(left: Declared, right: Declared): boolean {
  const plain = ({ arguments: table }: Declared) => ({ 'x-queue-type': 'classic', ...tableToPlain(table, BigInt) })
  return (
    left.durable === right.durable &&
    left.autoDelete === right.autoDelete &&
    isDeepStrictEqual(plain(left), plain(right))
  )
}
