/** Warren's definitions in the form that a given RabbitMQ accepts, with a report of everything that it cannot do. */
import {
  type Json,
  type Metadata,
  type MissingFeature,
  MQTT_GROUP_PREFIX,
  type QueueRecord,
  settingsIn,
} from '@warren/model'
import {
  definitionName,
  definitionOf,
  definitionSections,
  type JsonObject,
  SECTIONS,
  sectionOf,
} from '@warren/operations'
import { UPSTREAM, UPSTREAM_SET } from '@warren/shovel'
import type { RabbitmqOverview } from '../rabbitmq/rabbitmq-api.ts'
import { hasPlacementTags, isRefusedArgument, isRelease4, isStrictRelease } from '../rabbitmq/release.ts'
import { keyOf } from '../state/migration-exchanges.ts'
import { type AdaptedDefinitions, bindingName, type Difference } from './adapted-definitions.ts'
import { argumentsOf, typeOf } from './definitions-file.ts'
import { isSessionQueue, isSubscription, returnedSession, returnedSubscription } from './mqtt-sessions.ts'

const UNCHANGED = ['users', 'vhosts', 'permissions', 'topic_permissions'] as const
/** Policies and parameters may have keys that only Warren knows, and addresses that mean something else on RabbitMQ. */
const NOT_COPIED = 'created on Warren and not copied: set it on RabbitMQ if it is needed'
const NO_MIRRORS = 'RabbitMQ 4 has no mirrored queues: the queues of this policy will have one replica'

/** `own`: the definitions that Warren has and RabbitMQ lacks. */
export function returnedDefinitions(own: JsonObject, { version, exchangeTypes }: RabbitmqOverview): AdaptedDefinitions {
  const differences: Difference[] = []
  const skipped = new Set<string>()
  const skip = (kind: string, { vhost, name }: JsonObject, means: string): readonly JsonObject[] => {
    skipped.add(keyOf(kind, vhost, name))
    differences.push({ kind, vhost: String(vhost), name: String(name), isLeftOut: true, means })
    return []
  }
  const queues = sectionOf(own, 'queues').flatMap((queue) => {
    if (queue['durable'] !== true && isStrictRelease(version))
      return skip('queue', queue, 'RabbitMQ refuses transient non-exclusive queues: its messages stay on Warren')
    if (String(queue['name']).startsWith('amq.'))
      return skip('queue', queue, 'RabbitMQ does not import server-named queues: its messages stay on Warren')
    return [returnedQueue(isSessionQueue(queue['name']) ? returnedSession(queue) : queue, version, differences)]
  })
  const exchanges = sectionOf(own, 'exchanges').flatMap((exchange) => {
    if (exchangeTypes?.includes(String(exchange['type'])) !== false) return [exchange]
    const means = `RabbitMQ has no exchange type ${exchange['type']}: enable its plugin and run back again`
    return skip('exchange', exchange, means)
  })
  const bindings = sectionOf(own, 'bindings').flatMap((binding) => {
    const { vhost, source, destination, destination_type: type } = binding
    if (!skipped.has(keyOf('exchange', vhost, source)) && !skipped.has(keyOf(type, vhost, destination)))
      return [isSubscription(binding) ? returnedSubscription(binding) : binding]
    return skip('binding', { ...binding, name: bindingName(binding) }, 'its source or destination is skipped')
  })
  const policies = sectionOf(own, 'policies').flatMap((policy) => {
    if (federationKeysOf(policy) === 'all') return [policy]
    const isMirroring = definitionOf(policy)['ha-mode'] !== undefined
    return skip('policy', policy, isRelease4(version) && isMirroring ? NO_MIRRORS : NOT_COPIED)
  })
  const parameters = sectionOf(own, 'parameters').flatMap((parameter) => {
    if (parameter['component'] === UPSTREAM_SET) return [parameter]
    return skip('parameter', { ...parameter, name: `${parameter['component']} ${parameter['name']}` }, NOT_COPIED)
  })
  const same = Object.fromEntries(UNCHANGED.map((section) => [section, sectionOf(own, section)]))
  return { document: { ...same, queues, exchanges, bindings, policies, parameters }, differences }
}

/** How many keys of a policy select federation upstreams. A policy with only such keys returns with its links. */
export function federationKeysOf(policy: JsonObject): 'all' | 'some' | 'none' {
  const keys = Object.keys(definitionOf(policy))
  const count = keys.filter((key) => key.startsWith(UPSTREAM)).length
  if (count === 0) return 'none'
  return count === keys.length ? 'all' : 'some'
}

function returnedQueue(queue: JsonObject, version: string, differences: Difference[]): JsonObject {
  const given = Object.entries(argumentsOf(queue))
  const isRefused = (entry: [string, Json]): boolean => isRefusedArgument(version, typeOf(queue), entry)
  const refused = given.filter(isRefused).map(([key]) => key)
  if (refused.length > 0) {
    const means = `declared without ${refused.join(' and ')}, which RabbitMQ refuses for a ${typeOf(queue)} queue: clients must not declare it either`
    const { vhost, name } = queue
    differences.push({ kind: 'queue', vhost: String(vhost), name: String(name), isLeftOut: false, means })
  }
  const accepted = Object.fromEntries(given.filter((entry) => !isRefused(entry)))
  // Without a type the queue would get the default type of its vhost or node on RabbitMQ.
  return { ...queue, arguments: isRelease4(version) ? { ...accepted, 'x-queue-type': typeOf(queue) } : accepted }
}

/** Features that the queue has on Warren, by argument or policy, and that this RabbitMQ lacks. */
export function lostFeatures(
  { name: queue, settings, former }: QueueRecord,
  { version, exchangeTypes }: RabbitmqOverview,
): readonly string[] {
  const isQuorum = settings.type === 'quorum'
  const hasDeduplicationPlugin = exchangeTypes?.includes('x-message-deduplication') === true
  const exceptions: Record<NonNullable<MissingFeature['except']>, boolean> = {
    quorumQueues: isQuorum,
    'quorumQueuesSince4.3': isQuorum && isStrictRelease(version),
    'quorumQueuesSince4.4': isQuorum && hasPlacementTags(version),
    // The queue of an MQTT session deduplicates only for Warren's own purposes.
    deduplicationPlugin: hasDeduplicationPlugin || isSessionQueue(queue),
  }
  const isMissing = ({ except, isInEffect }: MissingFeature): boolean =>
    isInEffect?.(settings) !== false && (except === undefined || !exceptions[except])

  const ofSettings = new Set(settingsIn(settings).flatMap(({ rabbitmq }) => (rabbitmq === 'same' ? [] : rabbitmq)))
  const features: readonly (readonly [isLost: boolean, name: string])[] = [
    ...Array.from(ofSettings, (feature) => [isMissing(feature), feature.lacks] as const),
    [queue.startsWith(MQTT_GROUP_PREFIX), 'shared MQTT subscriptions'],
    [(former?.names.length ?? 0) > 0, `former names (${former?.names.join(', ')})`],
    [(former?.declarations.length ?? 0) > 0, 'declaring the queue with its former arguments'],
  ]
  return features.filter(([isLost]) => isLost).map(([, name]) => name)
}

/** The definitions of `document` that `present` lacks, with the fields that name its release, which an import reads. */
export function newDefinitions(document: JsonObject, present: JsonObject): JsonObject {
  const sections = Object.fromEntries(
    SECTIONS.map((section) => {
      const nameOf = (item: JsonObject): string =>
        definitionName(section, isSubscription(item) ? { ...returnedSubscription(item), arguments: {} } : item)
      const known = new Set(sectionOf(present, section).map(nameOf))
      return [section, sectionOf(document, section).filter((item) => !known.has(nameOf(item)))]
    }),
  )
  return { ...document, ...sections }
}

export function ownDefinitions(metadata: Metadata): JsonObject {
  return Object.fromEntries(definitionSections(metadata).map(({ name, items }) => [name, [...items]]))
}
