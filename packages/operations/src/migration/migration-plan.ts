/** What moving the users of a RabbitMQ here would do, and what stands in the way. Nothing is changed, on either side. */

import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import { compilePattern, type Metadata, SHOVELS } from '@warren/model'
import { compareDefinitions } from '../definitions/compare-definitions.ts'
import { isJsonObject, type JsonObject, sectionOf } from '../definitions/definition-document.ts'
import type { Place } from '../peers/gather.ts'
import { UNROUTED, wayExchange } from './carrying/way-exchanges.ts'
import { adaptDefinitions, type Difference } from './definitions/adapted-definitions.ts'
import { type MigrationRecord, migrationOf } from './migration-record.ts'
import { keyOf } from './name-key.ts'
import { parseApiAddress } from './rabbitmq/api-address.ts'
import type { OldBroker, OldOverview, OldQueue, OldState } from './rabbitmq/old-broker.ts'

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
}

/** A shovel is a connection to the other side. */
const CARRIED_MAX = 10_000
const GONE_WITH_CONSUMERS = 'the same; it lives with its consumers, so its messages are not carried'

/** Fails when the other side cannot be asked. */
export async function planMigration(place: Place, old: OldBroker): Promise<Result<PlannedMigration, string>> {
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
  const carried = sectionOf(taken.document, 'queues')
    .filter((queue) => queue['auto_delete'] !== true)
    .map(({ vhost, name }) => ({ vhost: String(vhost) as VhostName, name: String(name) })) // Looked up, or made by the import.
  const { metadata } = place.app
  const obstacles = [
    ...flagObstacles(metadata),
    ...otherMigration(migrationOf(metadata), old),
    ...taken.plan.obstacles,
    ...accessObstacles(definitions.value, user, carried),
    ...roomObstacles(
      place,
      queues.value.filter(({ name }) => name !== UNROUTED),
    ),
    ...(carried.length > CARRIED_MAX ? [`${carried.length} queues are too many; ${CARRIED_MAX} can be carried`] : []),
  ]
  return ok({ ...taken, plan: { ...taken.plan, obstacles }, overview: overview.value, carried })
}

/** What would become of the definitions alone. */
export async function planDefinitions(
  place: Place,
  { from, version, clusterName, definitions, queues }: OldState,
): Promise<Pick<PlannedMigration, 'plan' | 'document'>> {
  const { metadata } = place.app
  const { document, differences } = adaptDefinitions(metadata, place.node.id, definitions)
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
    differences: [...differences, ...changed],
    kinds: [...queueKinds(document, definitions, live), ...otherKinds(document)],
  }
  return { plan, document }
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
export function isSameBroker({ api }: MigrationRecord, { address }: OldBroker): boolean {
  const known = parseApiAddress(api)
  return known.ok && known.value.shown === address.shown
}

/** What the shovels need there: to read each queue, and to write to the exchange that leads to it. */
function accessObstacles(
  definitions: JsonObject,
  user: string,
  carried: readonly { readonly vhost: string; readonly name: string }[],
): readonly string[] {
  const byVhost = new Map<string, string[]>()
  for (const { vhost, name } of carried) {
    const names = byVhost.get(vhost)
    if (names === undefined) byVhost.set(vhost, [name])
    else names.push(name)
  }
  return [...byVhost].flatMap(([vhost, names]) => {
    const rights = sectionOf(definitions, 'permissions').find((one) => one['user'] === user && one['vhost'] === vhost)
    const matches = (pattern: unknown, text: string): boolean => {
      const compiled = compilePattern(String(pattern ?? '^$'))
      return compiled.ok && compiled.value.matches(text)
    }
    const unread = names.find((name) => !matches(rights?.['read'], name))
    const unwritten = names
      .map((name) => wayExchange(name) ?? 'amq.default')
      .find((name) => !matches(rights?.['write'], name))
    if (unread === undefined && unwritten === undefined) return []
    const what = unread === undefined ? `write to exchange "${unwritten}"` : `read queue "${unread}"`
    return [
      `user "${user}" may not ${what} in vhost "${vhost}" there: rabbitmqctl set_permissions -p ${vhost} ${user} '.*' '.*' '.*'`,
    ]
  })
}

function roomObstacles({ node }: Place, queues: readonly OldQueue[]): readonly string[] {
  const needed = queues.reduce((sum, { messageBytes }) => sum + messageBytes, 0)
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
