import {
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
  policyOrigin,
  type SetOperatorPolicy,
  type SetPolicy,
} from '@warren/model'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'

export type PolicyCommand = SetPolicy | SetOperatorPolicy

export interface ImportedPolicy {
  readonly policy: JsonObject
  /** How the policy's meaning differs from its text. */
  readonly changes: readonly string[]
}

export interface PolicySource {
  /** The release of RabbitMQ that exported the file. Undefined for any other file. */
  readonly version: string | undefined
  isMember(node: Json): boolean
}

/** An origin has only the first two numbers, so that the export of a later patch release changes nothing. */
const RELEASE = /^\d{1,4}\.\d{1,4}(?!\d)/
/** A version that cannot be parsed counts as this release. It also excludes classic queues for the most keys. */
export const LATE_3 = '3.13'
export const CLASSIC_TARGETS: readonly Json[] = ['all', 'queues', 'classic_queues']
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

/** Adds the origin to a policy of a file. */
export function importedPolicy(given: JsonObject, source: PolicySource): ImportedPolicy {
  const { origin: field, ...policy } = given
  const stated = parseOrigin(field)
  if (stated === 'invalid') return { policy: given, changes: [] } // `commandsFor` reports it.
  const definition = definitionOf(policy) as PolicyDefinition // Not validated yet, so only names and lists are read.
  const nodes = listedNodes(definition)
  const origin = stated ?? originInFile(nodes, source)
  if (origin === undefined) return { policy: given, changes: [] }

  const isForeign = origin.hasForeignNodes === true && nodes !== undefined
  const placed = isForeign ? [`ha-mode nodes names nodes of another cluster, and acts as exactly ${nodes.length}`] : []
  const applyTo = String(policy['apply-to'] ?? 'all') as PolicyTarget // Only compared.
  return {
    policy: { ...policy, ...originField(policyOrigin(origin.rabbitmqVersion, isForeign, origin.keepsClassicQueues)) },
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

/** Whether the origin that the command states takes the policy away from classic queues that it applies to now. */
export function removesFromClassicQueues(metadata: Metadata, command: PolicyCommand): boolean {
  const known = storedPolicy(metadata, command)
  const parsed = parsePolicyDefinition(command.definition)
  const applyTo = command.applyTo as PolicyTarget // Only compared.
  if (known === undefined || !parsed.ok) return false
  return losesClassicQueues(known, { applyTo, definition: parsed.value, origin: command.origin })
}

export function definitionOf({ definition }: JsonObject): JsonObject {
  return isJsonObject(definition) ? definition : {}
}
