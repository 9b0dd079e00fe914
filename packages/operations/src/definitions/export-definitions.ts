/**
 * Exports the definitions of a cluster or of one vhost. Exclusive queues, implicit bindings, and the queues and exchanges
 * that the broker declares are omitted.
 */

import { type FieldTable, tableToPlain } from '@warren/codec'
import { ok, parseTrustedJson, stringifyJson, type VhostName } from '@warren/kernel'
import {
  type BindingRecord,
  defaultPrioritiesOf,
  type ExchangeRecord,
  type Json,
  type Metadata,
  type ParameterRecord,
  type PolicyRecord,
  type QueueRecord,
  roleOf,
  SCHEDULE_EXCHANGE,
  type UserRecord,
  VHOST_LIMITS,
  type VhostRecord,
} from '@warren/model'
import { z } from 'zod'
import { hashingAlgorithm } from '../access/users.ts'
import { originField } from '../imported-policies/imported-policy.ts'
import type { NodeSnapshot } from '../node/node-reports.ts'
import { COMPONENTS } from '../parameters/components.ts'
import { limitsOf } from '../parameters/limits.ts'
import { migrationShovel, shownParameterValue } from '../parameters/migration-shovel.ts'
import { defineAction, refusal } from '../registry/action.ts'
import { type JsonObject, VHOST } from '../registry/fields.ts'
import { type VhostFacts, vhostFacts } from '../vhosts/vhost-settings.ts'
import { OPERATOR_POLICY, PRODUCT_NAME } from './definition-document.ts'
import { withLinkState } from './imported-links.ts'

/** The components whose parameters are listed and exported. */
export const LISTED_COMPONENTS: ReadonlySet<string> = new Set([VHOST_LIMITS, ...COMPONENTS])

interface DefinitionSection {
  readonly name: string
  readonly items: Iterable<JsonObject>
}

export const exportDefinitions = defineAction({
  name: 'exportDefinitions',
  summary: 'Export definitions',
  input: z.object({ vhost: VHOST.optional() }),
  destroys: false,
  permission: { tag: 'administrator' },
  run: ({ app, node }, { vhost }) =>
    vhost !== undefined && app.metadata.vhost(vhost) === undefined
      ? refusal('rejected', 'vhost_not_found')
      : ok(definitionDocument(app.metadata, node.snapshot(), vhost)),
})

/**
 * Yields the JSON text in pieces. The records are collected before the first section, so the caller may pause between
 * pieces.
 */
function* definitionDocument(
  metadata: Metadata,
  { rabbitmqVersion: release, version }: Pick<NodeSnapshot, 'rabbitmqVersion' | 'version'>,
  vhost?: VhostName,
): Iterable<string> {
  // An import recognises by `product_name` that the policies are not RabbitMQ's, unless they state an origin.
  const origin = { rabbitmq_version: release, product_name: PRODUCT_NAME, product_version: version }
  yield JSON.stringify({ rabbit_version: release, ...origin }).slice(0, -1)
  for (const { name, items } of exportedSections(metadata, vhost)) {
    let separator = `,"${name}":[`
    for (const item of items) {
      yield separator + stringifyJson(item)
      separator = ','
    }
    yield separator === ',' ? ']' : `${separator}]`
  }
  yield '}'
}

/** The sections of an export or a backup, in which a link also has its origin and its suspension. */
export function exportedSections(metadata: Metadata, vhost?: VhostName): readonly DefinitionSection[] {
  return definitionSections(metadata, vhost).map(({ name, items }) => ({
    name,
    items: name === 'parameters' ? Array.from(items, (item) => withLinkState(metadata, item)) : items,
  }))
}

export function definitionSections(metadata: Metadata, vhost?: VhostName): readonly DefinitionSection[] {
  const vhosts = [...metadata.vhosts()].filter(({ name }) => vhost === undefined || name === vhost)
  const names = vhosts.map(({ name }) => name)
  const queues = names.flatMap((name) => [...metadata.queues(name)].filter(isExported))
  const exported = new Set(queues)
  const exchanges = names.flatMap((name) =>
    [...metadata.exchanges(name)].filter((one) => !isPredeclared(one.name) && !isSchedule(one)),
  )
  const isLasting = ({ vhost: of, source, destination }: BindingRecord): boolean => {
    if (source === '' || isSchedule(metadata.exchange(of, source))) return false
    if (destination.kind === 'exchange') return !isSchedule(metadata.exchange(of, destination.name))
    const queue = metadata.queue(of, destination.name)
    return queue !== undefined && exported.has(queue)
  }
  // An operator exports the definitions in order to declare the queues of a lost node again.
  const bindings = names.flatMap((name) => [...metadata.bindings(name, { includesDown: true })].filter(isLasting))
  const operatorPolicies = names.flatMap((name) => [...metadata.operatorPolicies(name)])
  const included: ReadonlySet<string> = new Set(names)
  const limits = [...metadata.parameters()]
    .filter((one) => LISTED_COMPONENTS.has(one.component) && included.has(one.vhost))
    // The shovels of a migration are temporary, and hold the password of RabbitMQ's administrator.
    .filter((one) => migrationShovel(one) === undefined)
    .map(parameterDefinition)
  const policies = names.flatMap((name) => [...metadata.policies(name)])
  // As in RabbitMQ, the export of one vhost names the vhost only in policies and parameters.
  const within = (of: VhostName): JsonObject => (vhost === undefined ? { vhost: of } : {})
  return [
    ...(vhost === undefined ? accessSections(metadata, vhosts) : []),
    { name: 'parameters', items: [...limits, ...mapped(operatorPolicies, exportedOperatorPolicy)] },
    ...(vhost === undefined ? [{ name: 'global_parameters', items: globalParameters(metadata) }] : []),
    { name: 'policies', items: mapped(policies, exportedPolicy) },
    {
      name: 'queues',
      items: mapped(queues, (queue) => ({
        name: queue.name,
        ...within(queue.vhost),
        durable: queue.durable,
        auto_delete: queue.autoDelete,
        arguments: plain(queue.arguments),
        ...priorityFields(queue),
        ...formerFields(queue),
      })),
    },
    {
      name: 'exchanges',
      items: mapped(exchanges, (exchange) => ({
        name: exchange.name,
        ...within(exchange.vhost),
        type: exchange.type,
        durable: exchange.durable,
        auto_delete: exchange.autoDelete,
        internal: exchange.internal,
        arguments: plain(exchange.arguments),
      })),
    },
    {
      name: 'bindings',
      items: mapped(bindings, (binding) => ({
        source: binding.source,
        ...within(binding.vhost),
        destination: binding.destination.name,
        destination_type: binding.destination.kind,
        routing_key: binding.routingKey,
        arguments: plain(binding.arguments),
      })),
    },
  ]
}

function accessSections(metadata: Metadata, vhosts: readonly VhostRecord[]): DefinitionSection[] {
  const users = sortedUsers(metadata).map((user) => userDefinition(metadata, user))
  return [
    { name: 'users', items: users },
    { name: 'vhosts', items: vhostFacts(metadata, vhosts).map(vhostDefinition) },
    { name: 'permissions', items: byUserAndVhost(metadata.permissions()).map((one) => ({ ...one })) },
    { name: 'topic_permissions', items: byUserAndVhost(metadata.topicPermissions()).map((one) => ({ ...one })) },
  ]
}

function sortedUsers(metadata: Metadata): readonly UserRecord[] {
  return [...metadata.users()].sort((left, right) => (left.name < right.name ? -1 : 1))
}

export function userDefinition(metadata: Metadata, { name, passwordHash, tags }: UserRecord) {
  const hashing_algorithm = `rabbit_password_hashing_${hashingAlgorithm(passwordHash)}`
  const limits = limitsOf(metadata, { kind: 'user', name })
  return { name, password_hash: passwordHash, hashing_algorithm, tags, limits }
}

/** A vhost without settings of its own has only its name, as in RabbitMQ 3.10. */
export function vhostDefinition({ name, description, tags, defaultQueueType, isProtected }: VhostFacts): JsonObject {
  const isDescribed = tags.length > 0 || description !== (name === '/' ? 'Default virtual host' : '')
  if (!isDescribed && defaultQueueType === undefined && !isProtected) return { name }
  const type = defaultQueueType === undefined ? {} : { default_queue_type: defaultQueueType }
  return { name, metadata: { ...type, description, tags, ...(isProtected ? { protected_from_deletion: true } : {}) } }
}

/** An import gives a quorum queue these priorities, so that it keeps its order. RabbitMQ ignores the field. */
function priorityFields(queue: QueueRecord): JsonObject {
  const priorities = defaultPrioritiesOf(queue)
  return priorities === undefined ? {} : { default_priorities: priorities }
}

/** The former names and arguments that clients may still use after `change_queue`. RabbitMQ ignores the field. */
function formerFields({ former }: QueueRecord): JsonObject {
  if (former === undefined) return {}
  const { names, declarations, original } = former
  return { former: { names, arguments: declarations.map(plain), original_arguments: plain(original) } }
}

function globalParameters(metadata: Metadata): JsonObject[] {
  return [...metadata.parameters()]
    .filter(({ component }) => component === '')
    .map(({ name, value }) => ({ name, value: parseTrustedJson(value) as Json }))
}

export function byUserAndVhost<Item extends { readonly user: string; readonly vhost: string }>(
  items: Iterable<Item>,
): Item[] {
  const keyOf = ({ user, vhost }: Item): string => `${user}\0${vhost}`
  return [...items].sort((left, right) => (keyOf(left) < keyOf(right) ? -1 : 1))
}

export function parameterDefinition(parameter: ParameterRecord): JsonObject {
  const { vhost, component, name } = parameter
  return { value: parseTrustedJson(shownParameterValue(parameter)) as Json, vhost, component, name }
}

export function policyDefinition({ vhost, name, pattern, applyTo, definition, priority }: PolicyRecord) {
  // The definition was parsed from JSON.
  return { vhost, name, pattern, 'apply-to': applyTo, definition: definition as JsonObject, priority }
}

/** RabbitMQ ignores the origin. */
export function exportedPolicy(policy: PolicyRecord) {
  return { ...policyDefinition(policy), ...originField(policy.origin) }
}

export function operatorPolicyDefinition({
  vhost,
  name,
  pattern,
  applyTo,
  definition,
  priority,
}: PolicyRecord): JsonObject {
  const value = { pattern, 'apply-to': applyTo, definition: definition as Json, priority } // Parsed from JSON.
  return { value, vhost, component: OPERATOR_POLICY, name }
}

function exportedOperatorPolicy(policy: PolicyRecord): JsonObject {
  return { ...operatorPolicyDefinition(policy), ...originField(policy.origin) }
}

/** An internal queue is not exported, because the broker creates it for its exchange or queue. */
function isExported({ exclusiveOwner, name }: QueueRecord): boolean {
  return exclusiveOwner === undefined && !roleOf(name).isInternal
}

function isPredeclared(exchange: string): boolean {
  return exchange === '' || exchange.startsWith('amq.')
}

/** RabbitMQ would refuse its type. A user's exchange may have the same name. */
function isSchedule(exchange: ExchangeRecord | undefined): boolean {
  return exchange?.name === SCHEDULE_EXCHANGE && exchange.type === 'x-delayed-message' && exchange.internal
}

function plain(table: FieldTable): Json {
  return tableToPlain(table, BigInt) as Json // Written with `stringifyJson`, which keeps a bigint exact.
}

function* mapped<Item>(items: readonly Item[], change: (item: Item) => JsonObject): Iterable<JsonObject> {
  for (const item of items) yield change(item)
}
