/** What moving the users of a RabbitMQ here would do, and what stands in the way. Nothing is changed, on either side. */

import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import { type Metadata, SHOVELS } from '@warren/model'
import { compareDefinitions } from '../definitions/compare-definitions.ts'
import { isJsonObject, type JsonObject, sectionOf } from '../definitions/definition-document.ts'
import type { Place } from '../peers/gather.ts'
import { accessObstacles } from './access-obstacles.ts'
import { lastingQueues } from './carrying/carried-queue.ts'
import { UNROUTED } from './carrying/way-exchanges.ts'
import { adaptDefinitions, type Difference } from './definitions/adapted-definitions.ts'
import { typeOf } from './definitions/definitions-file.ts'
import { newDefinitions, ownDefinitions } from './definitions/new-definitions.ts'
import { returnedDefinitions } from './definitions/returned-definitions.ts'
import { type MigrationRecord, migrationOf, type Side } from './migration-record.ts'
import { keyOf } from './name-key.ts'
import { parseApiAddress } from './rabbitmq/api-address.ts'
import type { OldBroker, OldOverview, OldQueue, OldState } from './rabbitmq/old-broker.ts'
import { isRelease4 } from './rabbitmq/release.ts'

export type PlannedKind = {
  readonly what: string
  readonly count: number
  readonly messages: number
  readonly becomes: string
}

export type MigrationPlan = {
  readonly from: string
  readonly version: string
  readonly cluster: string
  readonly kinds: readonly PlannedKind[]
  readonly differences: readonly Difference[]
  /** Empty: it can begin. */
  readonly obstacles: readonly string[]
}

export interface PlannedMigration {
  readonly plan: MigrationPlan
  /** What is to be imported here. */
  readonly document: JsonObject
  readonly overview: OldOverview
  /** Queues whose messages are carried. */
  readonly carried: readonly { readonly vhost: VhostName; readonly name: string }[]
  /** One of them that it has. */
  readonly known: PlannedMigration['carried'][number] | undefined
}

interface Way extends Pick<PlannedMigration, 'carried'>, Pick<MigrationPlan, 'differences'> {
  /** That the other side is going to be given. */
  readonly permissions: readonly JsonObject[]
}

/** A shovel is a connection to the other side. */
const CARRIED_MAX = 10_000
const GONE_WITH_CONSUMERS = 'the same; it lives with its consumers, so its messages are not carried'

/** Fails when the other side cannot be asked. The differences are those that the side `goal` will have. */
export async function planMigration(
  place: Place,
  old: OldBroker,
  goal: Side,
): Promise<Result<PlannedMigration, string>> {
  const overview = await old.overview()
  if (!overview.ok) return overview
  const { user, isAdministrator, version, clusterName } = overview.value
  if (!isAdministrator)
    return fail(
      `${old.address.shown}: user "${user}" needs the tag administrator there: rabbitmqctl set_user_tags ${user} administrator`,
    )
  const definitions = await old.definitions()
  if (!definitions.ok) return definitions
  const queues = await old.queues()
  if (!queues.ok) return queues
  const consumers = await old.consumers()
  if (!consumers.ok) return consumers
  const state = { from: old.address.shown, version, clusterName, definitions: definitions.value, queues: queues.value }
  const taken = await planDefinitions(place, state)
  const theirs = sectionOf(taken.document, 'queues')
    .filter((queue) => queue['auto_delete'] !== true)
    .map(({ vhost, name }) => ({ vhost: String(vhost) as VhostName, name: String(name) })) // Looked up, or made by the import.
  const { metadata } = place.app
  const back = goal === 'there' ? planReturn(metadata, definitions.value, overview.value) : undefined
  const carried = [
    ...new Map([...theirs, ...(back?.carried ?? [])].map((one) => [keyOf(one.vhost, one.name), one])).values(),
  ]
  const permissions = [...sectionOf(definitions.value, 'permissions'), ...(back?.permissions ?? [])]
  const obstacles = [
    ...flagObstacles(metadata),
    ...otherMigration(migrationOf(metadata), old),
    ...taken.plan.obstacles,
    ...accessObstacles(permissions, user, carried),
    // A disk that is full here is a reason to turn back.
    ...(goal === 'here' ? roomObstacles(place, queues.value) : []),
    ...(carried.length > CARRIED_MAX ? [`${carried.length} queues are too many; ${CARRIED_MAX} can be carried`] : []),
  ]
  const plan = { ...taken.plan, obstacles, differences: (back ?? taken.plan).differences }
  return ok({ document: taken.document, plan, overview: overview.value, carried, known: theirs[0] })
}

/** What would become of the definitions alone. */
export async function planDefinitions(
  place: Place,
  { from, version, clusterName, definitions, queues }: OldState,
): Promise<Pick<PlannedMigration, 'plan' | 'document'>> {
  const { metadata } = place.app
  const { document, differences } = adaptDefinitions(metadata, place.node.id, { definitions, version })
  const compared = await compareDefinitions(metadata, document, { leader: place.node.id })
  const obstacles = [
    ...compared.keep
      .filter(({ section }) => section !== 'vhosts')
      .map(({ section, before }) => {
        const { name, vhost } = isJsonObject(before) ? before : {}
        return `${section.slice(0, -1)} "${name}" in vhost "${vhost}" is here already, with other arguments`
      }),
    ...compared.refuse.map(({ section, name, reason }) => `${section} ${name}: ${reason}`),
  ]
  const changed = compared.change.map(({ section, name }) => {
    const [kind, means] = [section.slice(0, -1), 'is here already, and will be as it is there']
    return { kind, vhost: '', name, isLeftOut: false, means }
  })
  const live = queues.filter(({ name }) => name !== UNROUTED)
  const plan = {
    ...{ from, version, cluster: clusterName, obstacles },
    differences: [...differences, ...deliveryLimits(document, version), ...changed],
    kinds: [...queueKinds(document, definitions, live), ...otherKinds(document)],
  }
  return { plan, document }
}

/** One for each vhost with quorum queues. */
function deliveryLimits(document: JsonObject, version: string): readonly Difference[] {
  const quorum = isRelease4(version) ? sectionOf(document, 'queues').filter((queue) => typeOf(queue) === 'quorum') : []
  const means = 'the default of 20 deliveries is none here: a policy with delivery-limit sets one'
  return [...new Set(quorum.map(({ vhost }) => String(vhost)))].map((vhost) => {
    return { kind: 'limit', vhost, name: 'of quorum queues', isLeftOut: false, means }
  })
}

/** What this side has beyond `theirs`: how it will be there, and which queues can be carried home. */
function planReturn(metadata: Metadata, theirs: JsonObject, overview: OldOverview): Way {
  const { document, differences } = returnedDefinitions(newDefinitions(ownDefinitions(metadata), theirs), overview)
  const staying = differences.filter(({ kind, isLeftOut }) => kind === 'queue' && isLeftOut)
  const stays = new Set(staying.map(({ vhost, name }) => keyOf(vhost, name)))
  return {
    differences,
    carried: lastingQueues(metadata).filter(({ vhost, name }) => !stays.has(keyOf(vhost, name))),
    permissions: sectionOf(document, 'permissions'),
  }
}

function flagObstacles(metadata: Metadata): readonly string[] {
  if (metadata.featureFlags.has(SHOVELS.name)) return []
  return [`the feature flag ${SHOVELS.name} is not enabled here: ctl enable_feature_flag ${SHOVELS.name}`]
}

function otherMigration(record: MigrationRecord | undefined, old: OldBroker): readonly string[] {
  if (record === undefined || isSameBroker(record, old)) return []
  return ['another migration is under way: ctl migrate status shows it, ctl migrate finish ends it']
}

/** Whoever logs in there. */
function isSameBroker({ api }: MigrationRecord, { address }: OldBroker): boolean {
  const known = parseApiAddress(api)
  return known.ok && known.value.shown === address.shown
}

function roomObstacles({ node }: Place, queues: readonly OldQueue[]): readonly string[] {
  const needed = queues
    .filter(({ name, type }) => name !== UNROUTED && type !== 'stream')
    .reduce((sum, { messageBytes }) => sum + messageBytes, 0)
  const { diskFreeBytes: free, diskFreeLimitBytes: limit } = node.snapshot()
  // 0: not measured, or nothing is kept on a disk.
  if (free === 0 || needed <= free - limit) return []
  return [
    `${inMebibytes(needed)} MiB of messages wait there, and the disk here has room for ${inMebibytes(free - limit)}`,
  ]
}

function inMebibytes(bytes: number): number {
  return Math.max(0, Math.round(bytes / 1024 ** 2))
}

function queueKinds(document: JsonObject, original: JsonObject, live: readonly OldQueue[]): readonly PlannedKind[] {
  const kept = new Map(sectionOf(document, 'queues').map((one) => [keyOf(one['vhost'], one['name']), one]))
  const defined = new Set(sectionOf(original, 'queues').map((one) => keyOf(one['vhost'], one['name'])))
  const kinds = new Map<string, { count: number; messages: number; becomes: string }>()
  for (const queue of live) {
    const key = keyOf(queue.vhost, queue.name)
    const [what, becomes] = kindOf(queue, kept.get(key), defined.has(key))
    const kind = kinds.get(what) ?? { count: 0, messages: 0, becomes }
    kinds.set(what, { ...kind, count: kind.count + 1, messages: kind.messages + queue.messages })
  }
  return [...kinds].map(([what, kind]) => ({ what, ...kind }))
}

function kindOf(
  { type, isMirrored }: OldQueue,
  kept: JsonObject | undefined,
  isDefined: boolean,
): readonly [what: string, becomes: string] {
  if (!isDefined) return ['exclusive queues', 'made here by their clients']
  if (kept === undefined) return [`${type} queues without a like`, 'left out, see below']
  if (kept['auto_delete'] === true) return ['auto-delete queues', GONE_WITH_CONSUMERS]
  if (type === 'quorum') return ['quorum queues', 'quorum queues: a majority of their replicas confirms']
  if (isMirrored)
    return ['mirrored classic queues', 'mirrored queues by the same policy: every replica in step confirms']
  return ['classic queues', 'classic queues']
}

function otherKinds(document: JsonObject): readonly PlannedKind[] {
  const kinds = { exchanges: 'the same', bindings: 'the same', policies: 'the same but for what is said below' }
  const access = { vhosts: 'the same', users: 'the same, with their passwords', permissions: 'the same' }
  return Object.entries({ ...kinds, ...access }).flatMap(([what, becomes]) => {
    const count = sectionOf(document, what).length
    return count === 0 ? [] : [{ what, count, messages: 0, becomes }]
  })
}
