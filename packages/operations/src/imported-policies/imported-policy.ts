/**
 * Gives an imported policy its origin, with which it keeps the meaning that it had (decision 0085). In a definitions
 * file the origin is the field `origin` of a policy, or of the parameter that holds an operator policy.
 */

import { isDeepStrictEqual } from 'node:util'
import {
  hasCapability,
  isAtLeast,
  isForQueueType,
  type Json,
  keyExcludingClassic,
  listedNodes,
  losesClassicQueues,
  type Metadata,
  type PolicyDefinition,
  type PolicyOrigin,
  type PolicyRecord,
  type PolicyTarget,
  parsePolicyDefinition,
  policyDefinitionText,
  policyOrigin,
  type SetOperatorPolicy,
  type SetPolicy,
} from '@warren/model'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import { definitionOf, type TranslatedPolicy, translatePolicy } from './rabbitmq-policy.ts'

type PolicyCommand = SetPolicy | SetOperatorPolicy

export interface PolicySource {
  /** The release of RabbitMQ that exported the file. Undefined for any other file. */
  readonly version: string | undefined
  readonly isOperatorPolicy: boolean
  /** Those of this cluster. */
  readonly featureFlags: ReadonlySet<string>
  isMember(node: Json): boolean
}

/** An origin has only the first two numbers, so that the export of a later patch release changes nothing. */
const RELEASE = /^\d{1,4}\.\d{1,4}(?!\d)/
/** A version that cannot be parsed counts as this release. It also excludes classic queues for the most keys. */
const LATE_3 = '3.13'
const CLASSIC_TARGETS: readonly Json[] = ['all', 'queues', 'classic_queues']
const QUORUM_TARGETS: readonly Json[] = ['all', 'queues', 'quorum_queues']

export const ORIGIN_FORM =
  'an object with "rabbitmq_version", such as "4.2", or with "foreign_nodes" or "classic_queues", true or false'

/** Reads the field `origin`. Undefined if it is absent, empty or `invalid`. */
export function parseOrigin(field: Json | undefined): PolicyOrigin | undefined | 'invalid' {
  if (field === undefined || field === null) return undefined
  if (!isJsonObject(field)) return 'invalid'
  const {
    rabbitmq_version: version,
    foreign_nodes: hasForeignNodes = false,
    classic_queues: keepsClassicQueues = false,
    ...unknown
  } = field
  const release = typeof version === 'string' ? RELEASE.exec(version)?.[0] : undefined
  // An ignored field could let the policy discard messages.
  if (
    Object.keys(unknown).length > 0 ||
    typeof hasForeignNodes !== 'boolean' ||
    typeof keepsClassicQueues !== 'boolean'
  )
    return 'invalid'
  return version !== undefined && release === undefined
    ? 'invalid'
    : policyOrigin(release, hasForeignNodes, keepsClassicQueues)
}

export function originField(origin: PolicyOrigin | undefined): { readonly origin?: JsonObject } {
  if (origin === undefined) return {}
  const { rabbitmqVersion: version, hasForeignNodes, keepsClassicQueues } = origin
  return {
    origin: {
      ...(version && { rabbitmq_version: version }),
      ...(hasForeignNodes && { foreign_nodes: true }),
      ...(keepsClassicQueues && { classic_queues: true }),
    },
  }
}

/** Adds the origin to a policy of a file, or translates the policy if older nodes could not read an origin. */
export function importedPolicy(given: JsonObject, source: PolicySource): TranslatedPolicy {
  const { origin: field, ...policy } = given
  const stated = parseOrigin(field)
  if (stated === 'invalid') return { policies: [given], changes: [] } // `commandsFor` reports it.
  const definition = definitionOf(policy) as PolicyDefinition // Not validated yet, so only names and lists are read.
  const nodes = listedNodes(definition)
  const origin = stated ?? originInFile(nodes, source)
  if (origin === undefined) return { policies: [given], changes: [] }

  const isForeign = origin.hasForeignNodes === true && nodes !== undefined
  // A translation would exclude the classic queues. Without one, the import names the missing feature flag.
  const isTranslated = !hasCapability(source.featureFlags, 'storesPolicyOrigins') && !origin.keepsClassicQueues
  if (isTranslated) return withoutOrigin(policy, origin, source)
  const placed = isForeign ? [`ha-mode nodes names nodes of another cluster, and acts as exactly ${nodes.length}`] : []
  const applyTo = String(policy['apply-to'] ?? 'all') as PolicyTarget // Only compared.
  return {
    policies: [
      { ...policy, ...originField(policyOrigin(origin.rabbitmqVersion, isForeign, origin.keepsClassicQueues)) },
    ],
    // A policy that states its origin was reported when it got it.
    changes: stated === undefined ? [...placed, ...meaningNotes({ applyTo, definition, origin })] : [],
  }
}

/** The parameter `item` with an operator policy as its value. RabbitMQ would refuse an origin inside the value. */
export function operatorPolicyItem(item: JsonObject, { name = '', origin = null, ...value }: JsonObject): JsonObject {
  return { ...item, name, value, ...(origin === null ? {} : { origin }) }
}

function originInFile(
  nodes: readonly Json[] | undefined,
  { version, isMember }: PolicySource,
): PolicyOrigin | undefined {
  if (version === undefined) return undefined
  return policyOrigin(RELEASE.exec(version)?.[0] ?? LATE_3, nodes !== undefined && !nodes.some(isMember))
}

function withoutOrigin(policy: JsonObject, origin: PolicyOrigin, source: PolicySource): TranslatedPolicy {
  const { rabbitmqVersion: version, hasForeignNodes } = origin
  if (version !== undefined) return translatePolicy(policy, { ...source, version, isMember: () => !hasForeignNodes })
  const definition = definitionOf(policy)
  const count = listedNodes(definition as PolicyDefinition)?.length // Checked there.
  if (count === undefined) return { policies: [policy], changes: [] }
  return {
    policies: [{ ...policy, definition: { ...definition, 'ha-mode': 'exactly', 'ha-params': count } }],
    changes: [`ha-mode nodes names nodes of another cluster and becomes exactly ${count}`],
  }
}

/** The ways in which an imported policy differs from the same policy without an origin, or from its source. */
export function meaningNotes(policy: Pick<PolicyRecord, 'applyTo' | 'definition' | 'origin'>): readonly string[] {
  const { applyTo, definition, origin } = policy
  const version = origin?.rabbitmqVersion
  if (version === undefined) return []
  const notes: string[] = []
  if (CLASSIC_TARGETS.includes(applyTo) && isForQueueType('classic', definition)) {
    const key = keyExcludingClassic(policy)
    if (key !== undefined)
      notes.push(`as in RabbitMQ ${version}, ${key} keeps the policy from applying to classic queues`)
    else if ('delivery-limit' in definition && !isAtLeast(version, 3, 10))
      notes.push(`as in RabbitMQ ${version}, classic queues ignore delivery-limit`)
  }

  // Hand-written files often state an outdated release, and rely on the TTL.
  const hasQuorumTtl =
    QUORUM_TARGETS.includes(applyTo) && isForQueueType('quorum', definition) && 'message-ttl' in definition
  if (hasQuorumTtl && !isAtLeast(version, 3, 10))
    notes.push('message-ttl also applies to quorum queues, as since RabbitMQ 3.10')
  return notes
}

export function storedPolicy(metadata: Metadata, { kind, vhost, name }: PolicyCommand): PolicyRecord | undefined {
  return kind === 'setPolicy' ? metadata.policy(vhost, name) : metadata.operatorPolicy(vhost, name)
}

/**
 * The origin that the policy gets because it gains a key that would exclude its classic queues (ORIGIN-1). Undefined for
 * any other command.
 */
export function extendedOrigin(metadata: Metadata, command: PolicyCommand): PolicyOrigin | undefined {
  const origin = command.origin === undefined ? storedPolicy(metadata, command)?.origin : undefined
  const imported = policyOrigin(origin?.rabbitmqVersion, false)
  const isExtended = imported !== undefined && removesFromClassicQueues(metadata, { ...command, origin: imported })
  return isExtended ? { ...origin, keepsClassicQueues: true } : undefined
}

/** Whether the origin that the command states takes the policy away from classic queues that it applies to now. */
export function removesFromClassicQueues(metadata: Metadata, command: PolicyCommand): boolean {
  const known = storedPolicy(metadata, command)
  const parsed = parsePolicyDefinition(command.definition)
  const applyTo = command.applyTo as PolicyTarget // Only compared.
  if (known === undefined || !parsed.ok) return false
  return losesClassicQueues(known, { applyTo, definition: parsed.value, origin: command.origin })
}

/**
 * A tool that owns a policy writes its original back over the result of `translatePolicy`. That must not change the
 * policy's meaning, so the original gets an origin. Until the cluster can store one, the translation stays.
 */
export function keepingMeaning<Written extends PolicyCommand>(metadata: Metadata, command: Written): Written {
  // Older nodes would remove the policy from its classic queues. With the origin stated, the command is refused instead.
  const mayExtend = hasCapability(metadata.featureFlags, 'extendsImportedPolicies')
  const extended = mayExtend ? undefined : extendedOrigin(metadata, command)
  if (extended !== undefined) return { ...command, origin: extended }

  const known =
    command.kind === 'setPolicy' && command.origin === undefined ? storedPolicy(metadata, command) : undefined
  if (known === undefined || known.origin !== undefined) return command
  const isSameRule = known.pattern === command.pattern && known.applyTo === command.applyTo
  const parsed = parsePolicyDefinition(command.definition)
  if (!isSameRule || !parsed.ok || isDeepStrictEqual(parsed.value, known.definition)) return command

  const nodes = listedNodes(parsed.value)
  const hasForeignNodes = nodes !== undefined && ![...metadata.members()].some(({ name }) => nodes.includes(name))
  const counted = hasForeignNodes ? { ...parsed.value, 'ha-mode': 'exactly', 'ha-params': nodes.length } : parsed.value
  const forQuorum = { rabbitmqVersion: LATE_3 }
  const isForQuorum =
    CLASSIC_TARGETS.includes(known.applyTo) &&
    keyExcludingClassic({ applyTo: known.applyTo, definition: parsed.value, origin: forQuorum }) !== undefined &&
    isDeepStrictEqual(known.definition, { ...counted, 'dead-letter-strategy': 'at-most-once' })
  if (!isForQuorum && !isDeepStrictEqual(known.definition, counted)) return command

  return hasCapability(metadata.featureFlags, 'storesPolicyOrigins')
    ? { ...command, origin: policyOrigin(isForQuorum ? LATE_3 : undefined, hasForeignNodes) }
    : { ...command, definition: policyDefinitionText(known.definition) }
}
