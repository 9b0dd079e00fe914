/** What a migration would do, what clients would notice, and what prevents it. Changes nothing on either broker. */

import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { compareDefinitions, isJsonObject, type JsonObject, type Place, sectionOf } from '@warren/operations'
import { rabbitmqAccessObstacles, shellWord, warrenAccessObstacles } from './access-obstacles.ts'
import { lastingQueues } from './carrying/carried-queue.ts'
import { type ClientWarning, clientWarnings, usesOnRabbitmq, usesOnWarren } from './client-warnings.ts'
import { type AdaptedDefinitions, adaptDefinitions, type Difference } from './definitions/adapted-definitions.ts'
import { typeOf } from './definitions/definitions-file.ts'
import { isMqtt5Subscription } from './definitions/mqtt-sessions.ts'
import {
  federationKeysOf,
  lostFeatures,
  newDefinitions,
  ownDefinitions,
  returnedDefinitions,
} from './definitions/returned-definitions.ts'
import { downstreamObstacles, planLinks, withoutLinks } from './links/link-plan.ts'
import { type LinkProgress, linkRow } from './links/link-status.ts'
import { amqp10Warnings, bothSidesWarnings, protocolWarnings } from './protocol-warnings.ts'
import { parseApiAddress } from './rabbitmq/api-address.ts'
import type {
  RabbitmqApi,
  RabbitmqConsumer,
  RabbitmqOverview,
  RabbitmqQueue,
  SourceState,
} from './rabbitmq/rabbitmq-api.ts'
import { isRelease4, limitsOnlyQuorumConsumers } from './rabbitmq/release.ts'
import {
  isFederationQueue,
  isMigrationObject,
  keyOf,
  type NamedQueue,
  withoutMigrationObjects,
} from './state/migration-exchanges.ts'
import { type MigratedLink, type MigrationRecord, migrationOf } from './state/migration-record.ts'
import { type MigrationRequest, unmatchedPatterns } from './state/migration-request.ts'
import { type TemporarySubscribers, temporarySubscribers } from './temporary-subscribers.ts'

type PlannedKind = {
  /** `what` is the former name of `kind`, and `becomes` that of `on_warren`. */
  readonly what: string
  readonly count: number
  readonly messages: number
  readonly becomes: string
}

export type MigrationPlan = {
  readonly from: string
  readonly version: string
  readonly cluster: string
  readonly kinds: readonly (PlannedKind & { readonly kind: string; readonly on_warren: string })[]
  /** `isLeftOut` is the former name of `skipped`, and `means` that of `description`. */
  readonly differences: readonly ReturnType<typeof shownDifference>[]
  /** What clients will notice. Warnings do not prevent the migration. */
  readonly warnings: readonly ReturnType<typeof shownWarning>[]
  /** The shovels and federation upstreams that move, each with the broker on which it runs after this step. */
  readonly links: readonly Omit<LinkProgress, 'problem'>[]
  /** The queues of downstream brokers' federation links. */
  readonly downstream_links: readonly NamedQueue[]
  readonly temporary_subscribers: readonly TemporarySubscribers[]
  /** The migration can start when there are none. */
  readonly obstacles: readonly string[]
}

export function shownWarning(warning: ClientWarning): ClientWarning & { description: string } {
  return { ...warning, description: warning.means }
}

function shownDifference(difference: Difference): Difference & { skipped: boolean; description: string } {
  return { ...difference, skipped: difference.isLeftOut, description: difference.means }
}

export interface PlannedMigration {
  readonly plan: MigrationPlan
  /** The definitions to import into Warren. */
  readonly document: JsonObject
  /** The definitions that `back` imports into RabbitMQ. */
  readonly returned: JsonObject
  readonly overview: RabbitmqOverview
  readonly amqp10: MigrationRecord['amqp10']
  /** The queues whose messages are moved. */
  readonly carried: readonly { readonly vhost: VhostName; readonly name: string }[]
  /** One of those queues that exists on RabbitMQ, for the login test. With `user`, one that this user may read. */
  loginQueue(user?: string): PlannedMigration['carried'][number] | undefined
  readonly links: readonly MigratedLink[]
  /** The vhosts of RabbitMQ, with those that `back` creates. */
  readonly vhosts: readonly string[]
  /** What is wrong with the given user. It matters only if the shovels log in as that user. */
  readonly ofGivenUser: { readonly obstacles: readonly string[]; readonly warnings: readonly ClientWarning[] }
  /** The streams of RabbitMQ that are not excluded. */
  readonly streams: readonly NamedQueue[]
}

interface PlannedReturn extends Pick<PlannedMigration, 'carried'>, AdaptedDefinitions {
  readonly warnings: readonly ClientWarning[]
  readonly obstacles: readonly string[]
}

interface RabbitmqState extends Pick<SourceState, 'definitions' | 'queues'> {
  readonly overview: RabbitmqOverview
  readonly consumers: readonly RabbitmqConsumer[]
}

/** Each queue's shovel has a connection to RabbitMQ. */
const CARRIED_MAX = 10_000
const GONE_WITH_CONSUMERS = 'the same, but their messages are not moved'
const EXCLUDED =
  'is excluded. Its messages stay on the broker that received them until you run the step again with --include.'
const DELAYED =
  'delays messages outside any queue. They move when they are due, and finish waits for them. RabbitMQ counts them per node: on a cluster, check messages_delayed on every node, then finish with --ignore-uncounted-delayed.'
const DEFAULT_LIMIT =
  'has no delivery limit on Warren. RabbitMQ 4 drops a message after 20 deliveries unless a policy says otherwise.'

/** Fails when RabbitMQ cannot be queried. The differences are those that the destination broker will have. */
export async function planMigration(
  place: Place,
  rabbitmq: RabbitmqApi,
  request: MigrationRequest,
  isExcluded: (queue: string) => boolean,
): Promise<Result<PlannedMigration, string>> {
  const read = await readRabbitmq(rabbitmq)
  if (!read.ok) return read
  const { overview, definitions, queues, consumers } = read.value
  const scope = await planScope(place, rabbitmq, read.value, { goal: request.goal, isExcluded })
  const { taken, back, ofLinks, theirs, all, carried, streams } = scope
  const { links } = ofLinks
  const included = queues.filter(({ name }) => !isExcluded(name))
  const returned = back?.document ?? {}
  const obstacles = await obstaclesOf(place, rabbitmq, request, { ...scope, included, consumers, isExcluded })
  const amqp10 = await amqp10Of(place.app.metadata, rabbitmq, read.value, request)
  const uses = [usesOnRabbitmq(queues, consumers, amqp10?.inspects === true), await usesOnWarren(place)]
  const warnings = [
    ...all
      .filter(({ name }) => isExcluded(name))
      .map(({ vhost, name }) => ({ kind: 'queue', vhost, name, means: EXCLUDED })),
    ...clientWarnings(carried, uses, request.restartsTtl === true),
    ...(back?.warnings ?? delayedExchangeWarnings(definitions)),
    ...(back === undefined ? protocolWarnings(overview.listeners, place.node.settings.plugins.enabled) : []),
    ...amqp10Warnings(overview, amqp10, included),
    ...bothSidesWarnings(overview.listeners),
  ]
  const subscribers = await temporarySubscribers(place, rabbitmq, { queues, links })
  if (!subscribers.ok) return subscribers
  const plan = {
    ...taken.plan,
    links: links.map(linkRow),
    downstream_links: carried.filter(({ name }) => isFederationQueue(name)).map(({ vhost, name }) => ({ vhost, name })),
    temporary_subscribers: subscribers.value,
    obstacles,
    warnings: warnings.map(shownWarning),
    differences: [...(back ?? taken.plan).differences, ...ofLinks.differences].map(shownDifference),
  }
  const mayRead = (user: string | undefined, queue: NamedQueue): boolean =>
    user === undefined || rabbitmqAccessObstacles(definitions, {}, user, [queue]).length === 0
  return ok({
    document: taken.document,
    returned,
    plan,
    overview,
    amqp10,
    carried,
    streams,
    links,
    vhosts: [definitions, returned].flatMap((one) => sectionOf(one, 'vhosts').map(({ name }) => String(name))),
    loginQueue: (user) => theirs.find((queue) => !isExcluded(queue.name) && mayRead(user, queue)),
    ofGivenUser: {
      obstacles: rabbitmqAccessObstacles(definitions, returned, overview.user, [...carried, ...streams]),
      warnings: userIdWarnings(overview),
    },
  })
}

/** The definitions, links, queues and streams that a migration covers. `all` includes the excluded queues. */
async function planScope(
  place: Place,
  rabbitmq: RabbitmqApi,
  state: RabbitmqState,
  { goal, isExcluded }: Pick<MigrationRequest, 'goal'> & { isExcluded(queue: string): boolean },
) {
  const { overview, definitions, queues } = state
  const { version, clusterName } = overview
  const { metadata } = place.app
  const own = ownDefinitions(metadata)
  const ofLinks = await planLinks(place, rabbitmq, {
    goal,
    overview,
    definitions: { here: own, there: definitions },
  })
  const { links } = ofLinks
  const taken = await planDefinitions(place, {
    from: rabbitmq.address.shown,
    version,
    clusterName,
    definitions: withoutLinks(definitions, links, clusterName),
    queues,
  })
  const theirs = lastingIn(taken.document, (type) => type !== 'stream')
  const allStreams = lastingIn(taken.document, (type) => type === 'stream')
  const streams = allStreams.filter(({ name }) => !isExcluded(name))
  const back =
    goal === 'there' ? planReturn(metadata, withoutLinks(own, links, metadata.clusterName), state) : undefined
  const all = [
    ...new Map([...theirs, ...(back?.carried ?? [])].map((one) => [keyOf(one.vhost, one.name), one])).values(),
  ]
  const carried = all.filter(({ name }) => !isExcluded(name))
  return { taken, back, ofLinks, theirs, all, carried, allStreams, streams }
}

async function obstaclesOf(
  place: Place,
  rabbitmq: RabbitmqApi,
  request: MigrationRequest,
  scope: Awaited<ReturnType<typeof planScope>> &
    Pick<RabbitmqState, 'consumers'> & {
      readonly included: readonly RabbitmqQueue[]
      isExcluded(queue: string): boolean
    },
): Promise<readonly string[]> {
  const { metadata } = place.app
  const { taken, back, ofLinks, all, carried, allStreams, streams, included } = scope
  return [
    ...otherMigration(migrationOf(metadata), rabbitmq),
    ...taken.plan.obstacles,
    ...unmatchedPatterns(
      request,
      [...all, ...allStreams].map(({ name }) => name),
    ),
    ...ofLinks.obstacles,
    ...downstreamObstacles(metadata, all, scope),
    ...(back?.obstacles ?? []),
    ...(request.user === undefined
      ? []
      : await warrenAccessObstacles(metadata, request.user, [...carried, ...streams])),
    // A full disk on Warren must not prevent moving back.
    ...(back === undefined ? diskObstacles(place, included) : []),
    ...(carried.length > CARRIED_MAX
      ? [`at most ${CARRIED_MAX} queues can be moved at a time, not ${carried.length}: use --exclude`]
      : []),
  ]
}

/** If RabbitMQ does not say whether it has AMQP 1.0 clients, its messages are inspected. */
async function amqp10Of(
  metadata: Metadata,
  rabbitmq: RabbitmqApi,
  { overview: { hasNativeAmqp10 }, definitions }: RabbitmqState,
  request: MigrationRequest,
): Promise<MigrationRecord['amqp10']> {
  if (!hasNativeAmqp10) return undefined
  const before = migrationOf(metadata)?.amqp10
  const choice = request.amqp10 ?? before?.choice ?? 'auto'
  if (choice !== 'auto') return { choice, inspects: choice === 'always' }
  // Only AMQP 1.0 shows the order of the User Properties that an MQTT 5.0 session is to receive.
  if (sectionOf(definitions, 'bindings').some(isMqtt5Subscription)) return { choice, inspects: true }
  // RabbitMQ forgets its logins when it restarts.
  const logins = before?.inspects === true ? ok(true) : await rabbitmq.hasAmqp10Logins()
  return { choice, inspects: !logins.ok || logins.value }
}

function lastingIn(document: JsonObject, hasType: (type: string) => boolean): PlannedMigration['carried'] {
  const queues = sectionOf(document, 'queues').filter(
    (queue) => queue['auto_delete'] !== true && hasType(typeOf(queue)),
  )
  // The names are only looked up, or validated by the import.
  return queues.map(({ vhost, name }) => ({ vhost: String(vhost) as VhostName, name: String(name) }))
}

async function readRabbitmq(rabbitmq: RabbitmqApi): Promise<Result<RabbitmqState, string>> {
  const overview = await rabbitmq.overview()
  if (!overview.ok) return overview
  const { user, isAdministrator } = overview.value
  if (!isAdministrator)
    return fail(
      `${rabbitmq.address.shown}: user "${user}" needs the tag administrator: rabbitmqctl set_user_tags ${shellWord(user)} administrator impersonator`,
    )
  const definitions = await rabbitmq.definitions()
  if (!definitions.ok) return definitions
  const queues = await rabbitmq.queues()
  if (!queues.ok) return queues
  const consumers = await rabbitmq.consumers()
  if (!consumers.ok) return consumers
  return ok({
    overview: overview.value,
    definitions: definitions.value,
    queues: queues.value,
    consumers: consumers.value,
  })
}

function delayedExchangeWarnings(definitions: JsonObject): readonly ClientWarning[] {
  return sectionOf(definitions, 'exchanges')
    .filter(({ type }) => type === 'x-delayed-message')
    .map(({ vhost, name }) => ({ kind: 'exchange', vhost: String(vhost), name: String(name), means: DELAYED }))
}

/** Messages go to RabbitMQ in either direction of a migration: whenever their consumers are still connected to it. */
function userIdWarnings({ user, tags }: RabbitmqOverview): readonly ClientWarning[] {
  if (tags.includes('impersonator')) return []
  const command = ['rabbitmqctl set_user_tags', ...[user, ...tags, 'impersonator'].map(shellWord)].join(' ')
  const means = `lacks the tag impersonator. RabbitMQ will refuse a message with another user's user_id, and its queue will stop moving until you run: ${command}`
  return [{ kind: 'user', vhost: '', name: user, means }]
}

/** Plans the import of the definitions, without messages. */
export async function planDefinitions(
  place: Place,
  { from, version, clusterName, definitions, queues }: SourceState,
): Promise<Pick<PlannedMigration, 'plan' | 'document'>> {
  const { document, differences } = adaptDefinitions(place, { definitions, version })
  const compared = await compareDefinitions(place, document, { isCopy: from !== 'a file' })
  const obstacles = [
    ...compared.keep
      .filter(({ section }) => section !== 'vhosts')
      .map(({ section, before }) => {
        const { name, vhost } = isJsonObject(before) ? before : {}
        return `${section.slice(0, -1)} "${name}" in vhost "${vhost}" already exists on Warren with different arguments`
      }),
    ...compared.refuse.map(({ section, name, reason }) => `${section} ${name}: ${reason}`),
  ]
  const changed = compared.change.map(({ section, name }) => {
    const [kind, means] = [section.slice(0, -1), "already exists on Warren and is replaced by RabbitMQ's"]
    return { kind, vhost: '', name, isLeftOut: false, means }
  })
  const live = queues.filter(({ name }) => !isMigrationObject({ name }))
  const plan = {
    from,
    version,
    cluster: clusterName,
    obstacles,
    warnings: [],
    links: [],
    downstream_links: [],
    temporary_subscribers: [],
    differences: [
      ...differences,
      ...deliveryLimits(document, version),
      ...consumerTimeouts(place, document, version),
      ...changed,
    ].map(shownDifference),
    kinds: [...queueKinds(document, definitions, live), ...otherKinds(document)].map((one) => ({
      ...one,
      kind: one.what,
      on_warren: one.becomes,
    })),
  }
  return { plan, document }
}

/** Returns one difference for each vhost with quorum queues. */
function deliveryLimits(document: JsonObject, version: string): readonly Difference[] {
  const quorum = isRelease4(version) ? sectionOf(document, 'queues').filter((queue) => typeOf(queue) === 'quorum') : []
  const means = "RabbitMQ's default limit of 20 deliveries does not apply on Warren: set delivery-limit in a policy"
  return [...new Set(quorum.map(({ vhost }) => String(vhost)))].map((vhost) => {
    return { kind: 'limit', vhost, name: 'of quorum queues', isLeftOut: false, means }
  })
}

/** Returns one difference for each vhost with classic queues or streams, unless this node has no consumer timeout. */
function consumerTimeouts({ node }: Place, document: JsonObject, version: string): readonly Difference[] {
  if (!limitsOnlyQuorumConsumers(version)) return []
  const timeoutMs = Number(node.environment()['consumer_timeout'])
  if (Number.isNaN(timeoutMs)) return []

  const unlimited = sectionOf(document, 'queues').filter((queue) => typeOf(queue) !== 'quorum')
  const means = `RabbitMQ has no consumer timeout for these, but Warren requeues a delivery that is unacknowledged for ${timeoutMs} ms: for longer jobs, set consumer-timeout in a policy, or consumer_timeout = infinity, which affects quorum queues too`
  return [...new Set(unlimited.map(({ vhost }) => String(vhost)))].map((vhost) => {
    return { kind: 'limit', vhost, name: 'of classic queues and streams', isLeftOut: false, means }
  })
}

/** Plans `back`: the definitions that RabbitMQ lacks, what it cannot do, and the queues whose messages can be moved. */
function planReturn(metadata: Metadata, own: JsonObject, { definitions, overview }: RabbitmqState): PlannedReturn {
  const added = newDefinitions(withoutMigrationObjects(own), definitions)
  const { document, differences } = returnedDefinitions(added, overview)
  const skipped = differences.filter(({ kind, isLeftOut }) => kind === 'queue' && isLeftOut)
  const skippedKeys = new Set(skipped.map(({ vhost, name }) => keyOf(vhost, name)))
  const ownKeys = new Set(sectionOf(own, 'queues').map(({ vhost, name }) => keyOf(vhost, name)))
  const carried = lastingQueues(metadata).filter(
    ({ vhost, name }) => ownKeys.has(keyOf(vhost, name)) && !skippedKeys.has(keyOf(vhost, name)),
  )
  const warnings = carried.flatMap((queue) => {
    const { vhost, name, settings } = queue
    const lost = lostFeatures(queue, overview)
    const getsLimit = isRelease4(overview.version) && settings.type === 'quorum' && settings.deliveryLimit === undefined
    const texts = [
      ...(lost.length === 0 ? [] : [`uses features that RabbitMQ does not have: ${lost.join(', ')}.`]),
      ...(getsLimit ? [DEFAULT_LIMIT] : []),
    ]
    return texts.map((means) => ({ kind: 'queue', vhost, name, means }))
  })
  const obstacles = sectionOf(added, 'policies')
    .filter((policy) => federationKeysOf(policy) === 'some')
    .map(({ vhost, name }) => `policy "${name}" in vhost "${vhost}" has federation and other keys: set it on RabbitMQ`)
  return { document, differences, carried, warnings, obstacles }
}

/** Only the brokers are compared, not the credentials. */
function otherMigration(record: MigrationRecord | undefined, { address }: RabbitmqApi): readonly string[] {
  if (record === undefined) return []
  const known = parseApiAddress(record.api)
  if (known.ok && known.value.shown === address.shown) return []
  return ['a migration from another broker is in progress: see ctl migrate status, or end it with ctl migrate finish']
}

function diskObstacles({ node }: Place, queues: readonly RabbitmqQueue[]): readonly string[] {
  const needed = queues
    .filter(({ name, type }) => !isMigrationObject({ name }) && type !== 'stream')
    .reduce((sum, { messageBytes }) => sum + messageBytes, 0)
  const { diskFreeBytes: free, diskFreeLimitBytes: limit } = node.snapshot()
  // 0 means that the space was not measured, or that the node stores nothing on disk.
  if (free === 0 || needed <= free - limit) return []
  return [
    `not enough disk space: RabbitMQ holds ${inMebibytes(needed)} MiB of messages, and this node has ${inMebibytes(free - limit)} MiB available`,
  ]
}

function inMebibytes(bytes: number): number {
  return Math.max(0, Math.round(bytes / 1024 ** 2))
}

function queueKinds(
  document: JsonObject,
  original: JsonObject,
  live: readonly RabbitmqQueue[],
): readonly PlannedKind[] {
  const imported = new Map(sectionOf(document, 'queues').map((one) => [keyOf(one['vhost'], one['name']), one]))
  const defined = new Set(sectionOf(original, 'queues').map((one) => keyOf(one['vhost'], one['name'])))
  const kinds = new Map<string, { count: number; messages: number; becomes: string }>()
  for (const queue of live) {
    const key = keyOf(queue.vhost, queue.name)
    const [what, becomes] = kindOf(queue, imported.get(key), defined.has(key))
    const kind = kinds.get(what) ?? { count: 0, messages: 0, becomes }
    kinds.set(what, { ...kind, count: kind.count + 1, messages: kind.messages + queue.messages })
  }
  return [...kinds].map(([what, kind]) => ({ what, ...kind }))
}

function kindOf(
  { type, isMirrored }: RabbitmqQueue,
  imported: JsonObject | undefined,
  isDefined: boolean,
): readonly [what: string, becomes: string] {
  if (!isDefined) return ['exclusive queues', 'declared again by their clients']
  if (imported === undefined) return [`unsupported ${type} queues`, 'skipped, see below']
  if (imported['auto_delete'] === true) return ['auto-delete queues', GONE_WITH_CONSUMERS]
  if (type === 'stream') return ['streams', 'streams']
  if (type === 'quorum') return ['quorum queues', 'quorum queues']
  if (isMirrored) return ['mirrored classic queues', 'mirrored queues, by the same policy']
  return ['classic queues', 'classic queues']
}

function otherKinds(document: JsonObject): readonly PlannedKind[] {
  const kinds = { exchanges: 'the same', bindings: 'the same', policies: 'the same, except as listed below' }
  const access = { vhosts: 'the same', users: 'the same, with their passwords', permissions: 'the same' }
  return Object.entries({ ...kinds, ...access }).flatMap(([what, becomes]) => {
    const count = sectionOf(document, what).length
    return count === 0 ? [] : [{ what, count, messages: 0, becomes }]
  })
}
