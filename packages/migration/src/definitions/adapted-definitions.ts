/**
 * Adapts RabbitMQ's definitions for Warren. Objects that need another form are translated, unsupported ones are
 * skipped, and both are reported.
 */

import { isDeepStrictEqual } from 'node:util'
import { tableToPlain } from '@warren/codec'
import { type ExchangeName, type QueueName, stringifyJson, type VhostName } from '@warren/kernel'
import {
  type DomainError,
  domainErrorText,
  type Json,
  LINK_COMPONENTS,
  type Metadata,
  VHOST_LIMITS,
} from '@warren/model'
import {
  commandsFor,
  definitionOf,
  importedPolicy,
  isJsonObject,
  type JsonObject,
  OPERATOR_POLICY,
  operatorPolicyItem,
  type Place,
  PRODUCT_NAME,
  type Section,
  sectionOf,
  withObjects,
} from '@warren/operations'
import { UPSTREAM_SET } from '@warren/shovel'
import type { SourceState } from '../rabbitmq/rabbitmq-api.ts'
import { isRefusedArgument } from '../rabbitmq/release.ts'
import { keyOf, withoutMigrationObjects } from '../state/migration-exchanges.ts'
import { argumentsOf, typeOf } from './definitions-file.ts'
import { isSessionQueue } from './mqtt-sessions.ts'

export type Difference = {
  /** The kind of definition, such as `queue` or `policy`. */
  readonly kind: string
  readonly vhost: string
  readonly name: string
  readonly isLeftOut: boolean
  readonly means: string
}

export interface AdaptedDefinitions {
  readonly document: JsonObject
  readonly differences: readonly Difference[]
}

/** Global parameters that identify a cluster and must not be copied. */
const OWN_GLOBALS: ReadonlySet<Json | undefined> = new Set(['cluster_name', 'internal_cluster_id'])
/** Errors that reflect the cluster's current state rather than the definition. */
const PASSING: ReadonlySet<DomainError['kind']> = new Set(['queueLimitReached', 'homeNodeDown', 'diskFull'])
/** An unused name, with which an object is evaluated as if it were new. */
const TRIAL = 'warren.migration.trial'
const PLUGIN_PARAMETER = 'belongs to a plugin that Warren does not have'
const LINK_OF_FILE = 'is migrated only from a running RabbitMQ: ctl import_definitions imports it from a file'

export function adaptDefinitions(
  place: Place,
  { definitions, version }: Pick<SourceState, 'definitions' | 'version'>,
): AdaptedDefinitions {
  const original = withoutMigrationObjects(definitions)
  const { metadata } = place.app
  const policyVersion = original['product_name'] === PRODUCT_NAME ? undefined : version
  const adaption: Adaption = { place, metadata, version, policyVersion, differences: [], gone: new Set() }
  const typed = sectionOf(original, 'queues').map((queue) => withOwnArguments(adaption, queue))
  const queues = fitting(adaption, 'queue', typed)
  const exchanges = fitting(adaption, 'exchange', sectionOf(original, 'exchanges').filter(isDeclared))
  const bindings = sectionOf(original, 'bindings').filter((item) => {
    const { vhost, source, destination, destination_type: type } = item
    const ends = [keyOf('exchange', vhost, source), keyOf(type, vhost, destination)]
    const isFitting = !ends.some((end) => adaption.gone.has(end)) && !isUnknownBuiltIn(metadata, String(source))
    if (!isFitting)
      note(adaption, 'binding', { vhost: vhost ?? '', name: bindingName(item) }, 'its source or destination is skipped')
    return isFitting
  })
  const policies = sectionOf(original, 'policies').flatMap((item) => {
    const adapted = adaptPolicy(item, {
      version: policyVersion,
      refusal: ({ origin: _origin, ...policy }) => refusal(adaption, 'policies', policy),
    })
    return noted(adaption, 'policy', item, adapted)
  })
  const parameters = sectionOf(original, 'parameters').flatMap((item) => adaptParameter(adaption, item))
  const globals = sectionOf(original, 'global_parameters').filter(({ name }) => !OWN_GLOBALS.has(name))
  return {
    document: { ...original, queues, exchanges, bindings, policies, parameters, global_parameters: globals },
    differences: adaption.differences,
  }
}

export function bindingName({ source, destination }: JsonObject): string {
  return `${source} to ${destination}`
}

interface Adaption {
  readonly metadata: Metadata
  readonly place: Place
  readonly version: string
  /** Undefined if the policies are not RabbitMQ's. */
  readonly policyVersion: string | undefined
  readonly differences: Difference[]
  /** The skipped objects, by `keyOf` kind, vhost and name. */
  readonly gone: Set<string>
}

function note({ differences }: Adaption, kind: string, { vhost, name }: JsonObject, means: string): void {
  differences.push({ kind, vhost: String(vhost), name: String(name), isLeftOut: true, means })
}

function noted(
  { differences }: Adaption,
  kind: string,
  { vhost, name }: JsonObject,
  { policies, changes }: AdaptedPolicy,
): readonly JsonObject[] {
  const [isLeftOut, means] = [policies.length === 0, changes.join('; ')]
  if (changes.length > 0) differences.push({ kind, vhost: String(vhost), name: String(name), isLeftOut, means })
  return policies
}

/**
 * The error with which this cluster would refuse the object. It is tried in an existing vhost, because its own may not
 * exist yet.
 */
function refusal({ place, metadata }: Adaption, section: Section, item: JsonObject): DomainError | undefined {
  const [trialVhost] = metadata.vhosts()
  const options = { vhost: trialVhost?.name as VhostName, isCopy: true } // A cluster without vhosts refuses every object.
  // The comparison that follows reports an object that cannot be read.
  const read = commandsFor(place, section, { ...item, name: TRIAL }, options)
  for (const command of read.ok ? read.value.commands : []) {
    const answer = metadata.evaluate(command)
    if (answer?.ok === false && !PASSING.has(answer.error.kind)) return answer.error
  }
  return undefined
}

function fitting(adaption: Adaption, kind: 'queue' | 'exchange', items: readonly JsonObject[]): readonly JsonObject[] {
  return items.filter((item) => {
    const error = refusal(adaption, `${kind}s`, item)
    if (error === undefined) return true
    adaption.gone.add(keyOf(kind, item['vhost'], item['name']))
    note(adaption, kind, item, leftOutText(item, error))
    return false
  })
}

/**
 * Adds the queue type as an argument. If an equivalent queue exists in Warren, uses that queue's spelling of the
 * arguments.
 */
function withOwnArguments({ metadata, version }: Adaption, queue: JsonObject): JsonObject {
  const type = typeOf(queue)
  const given = type === 'classic' ? argumentsOf(queue) : { ...argumentsOf(queue), 'x-queue-type': type }
  // The casts are only for a lookup.
  const present = metadata.queue(queue['vhost'] as VhostName, queue['name'] as QueueName)
  const own = present === undefined ? given : (tableToPlain(present.arguments, BigInt) as JsonObject)
  if (present !== undefined && isSessionQueue(present.name))
    return { ...queue, type: present.settings.type, arguments: own }
  // RabbitMQ 4 exports the type of every queue, and lacks the arguments that it refuses.
  const essence = (all: JsonObject): JsonObject =>
    Object.fromEntries(
      Object.entries({ 'x-queue-type': 'classic', ...all }).filter((entry) => !isRefusedArgument(version, type, entry)),
    )
  return { ...queue, arguments: isDeepStrictEqual(essence(own), essence(given)) ? own : given }
}

/** The export of RabbitMQ 4 also contains the objects that a broker creates itself. */
function isDeclared({ name }: JsonObject): boolean {
  return name !== '' && !String(name).startsWith('amq.')
}

/** Whether the name is a built-in exchange that Warren lacks, such as RabbitMQ's log exchange. */
function isUnknownBuiltIn(metadata: Metadata, name: string): boolean {
  if (isDeclared({ name })) return false
  return ![...metadata.vhosts()].some((vhost) => metadata.exchange(vhost.name, name as ExchangeName))
}

function adaptParameter(adaption: Adaption, item: JsonObject): readonly JsonObject[] {
  const { component, name } = item
  const { origin = null, ...fields } = item
  const rule = withObjects(item['value'] ?? null)
  if (component === VHOST_LIMITS) return [{ ...item, value: rule }]
  if (component === UPSTREAM_SET) return [item]
  if (component !== OPERATOR_POLICY || !isJsonObject(rule)) {
    note(
      adaption,
      'parameter',
      { ...item, name: `${component} ${name}` },
      LINK_COMPONENTS.includes(String(component)) ? LINK_OF_FILE : PLUGIN_PARAMETER,
    )
    return []
  }
  const adapted = adaptPolicy(
    { ...rule, name: name ?? '', origin },
    {
      version: adaption.policyVersion,
      refusal: (value) => refusal(adaption, 'parameters', { ...fields, value }),
    },
  )
  return noted(adaption, 'operator policy', item, adapted).map((policy) => operatorPolicyItem(fields, policy))
}

function leftOutText(item: JsonObject, error: DomainError): string {
  if (error.kind === 'unknownExchangeType') return `Warren has no exchange type ${item['type']}`
  return domainErrorText(error).text
}

interface AdaptedPolicy {
  /** Empty if the policy is skipped. */
  readonly policies: readonly JsonObject[]
  readonly changes: readonly string[]
}

interface PolicySetting {
  /** The release of RabbitMQ; undefined for a file that Warren exported. */
  readonly version: string | undefined
  /** The error with which this cluster would refuse the policy. */
  refusal(policy: JsonObject): DomainError | undefined
}

/**
 * Prepares a policy of RabbitMQ for a migration: removes the keys that Warren refuses, and adds its origin.
 */
function adaptPolicy(item: JsonObject, { version, refusal }: PolicySetting): AdaptedPolicy {
  const { policy, changes } = withoutRefused(item, refusal)
  if (policy === undefined) return { policies: [], changes }
  // Both clusters run at the same time, so a node of RabbitMQ is never a member of this one.
  const imported = importedPolicy(policy, { version, isMember: () => false })
  return { policies: [imported.policy], changes: [...changes, ...imported.changes] }
}

function withoutRefused(
  given: JsonObject,
  refusal: PolicySetting['refusal'],
): { readonly policy: JsonObject | undefined; readonly changes: readonly string[] } {
  const changes: string[] = []
  for (let policy = given; ;) {
    const error = refusal(policy)
    if (error === undefined) return { policy, changes }
    const definition = definitionOf(policy)
    const refused = refusedKeys(error).filter((key) => definition[key] !== undefined)
    if (refused.length === 0) return { policy: undefined, changes: [domainErrorText(error).text] }
    const rest = Object.entries(definition).filter(([key]) => !refused.includes(key))
    changes.push(wrongValueText(error) ?? `${refused.join(', ')}: not supported by Warren, removed`)
    if (rest.length === 0) return { policy: undefined, changes }
    policy = { ...policy, definition: Object.fromEntries(rest) }
  }
}

function refusedKeys(error: DomainError): readonly string[] {
  if (error.kind !== 'invalidPolicy') return []
  return error.problems.flatMap((problem) => {
    if (problem.kind === 'unknownKeys') return problem.entries.map(([key]) => key)
    return problem.kind === 'invalidValue' || problem.kind === 'modeMissing' ? [problem.key] : []
  })
}

/** Describes a supported key whose value is invalid. */
function wrongValueText(error: DomainError): string | undefined {
  const wrong = error.kind === 'invalidPolicy' ? error.problems.find(({ kind }) => kind === 'invalidValue') : undefined
  if (wrong?.kind !== 'invalidValue') return undefined
  return `${wrong.key}: ${stringifyJson(wrong.value)} is not a valid value on Warren, removed`
}
