/** The health checks that ctl (exit codes) and the HTTP API (status 503) share. */

import { type NodeId, ok } from '@warren/kernel'
import { groupNodes, isBelowMinimum, nodeGroupCount, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { eachQueue, findQueue } from '../node/each-queue.ts'
import type { Place } from '../node/node-control.ts'
import type { ListenerSnapshot, LocalAlarm, NodeSnapshot } from '../node/node-reports.ts'
import { type DegradedNodes, isMirrored, isQueueDown, isQuorumCritical } from '../queues/queue-view.ts'
import { defineAction, unavailable } from '../registry/action.ts'
import { VHOSTS } from '../registry/fields.ts'
import { membersOf } from '../registry/run-action.ts'
import { snapshotsOf } from './cluster-nodes.ts'
import { slowNodes, unusableNodes } from './degraded-nodes.ts'
import { criticalDomains, failureDomains } from './failure-domains.ts'
import { siblingSnapshots } from './group-snapshots.ts'
import { lateReplicas } from './late-replicas.ts'

export interface NodeAlarm {
  readonly node: string
  readonly resource: LocalAlarm
  /** Milliseconds since 1970. */
  readonly sinceMs: number | undefined
}

export function alarmsOf(snapshots: readonly NodeSnapshot[]): readonly NodeAlarm[] {
  return snapshots.flatMap(({ name: node, alarms, alarmsSinceMs }) =>
    alarms.map((resource) => ({ node, resource, sinceMs: alarmsSinceMs[resource] })),
  )
}

/** Converts a protocol name that an operator typed to the name that listeners use. */
export function protocolName(given: string): string {
  const name = given.toLowerCase()
  const [, protocol, tls] = /^(amqp|mqtt|stomp|stream)(?:_?v?\d[\d._-]*)?(s|[/+](?:ssl|tls))?$/.exec(name) ?? []
  if (protocol !== undefined) return tls === undefined || name === 'streams' ? protocol : `${protocol}/ssl`
  const [, webProtocol, webTls] = /^web[-_](amqp|mqtt|stomp)([/+](?:ssl|tls))?$/.exec(name) ?? []
  return webProtocol === undefined ? name : `${webTls === undefined ? 'http' : 'https'}/web-${webProtocol}`
}

const DAY_MS = 86_400_000
const UNIT_DAYS = { days: 1, weeks: 7, months: 30, years: 365 } as const
type PeriodUnit = keyof typeof UNIT_DAYS
export const PERIOD_UNITS = ['days', 'weeks', 'months', 'years'] as const satisfies readonly PeriodUnit[]

export function isPeriodUnit(unit: string): unit is PeriodUnit {
  return Object.hasOwn(UNIT_DAYS, unit)
}

export type CertifiedListener = ListenerSnapshot & { readonly expiresAtMs: number }

export function certifiedListeners({ listeners }: Pick<NodeSnapshot, 'listeners'>): readonly CertifiedListener[] {
  return listeners.flatMap((one) => (one.expiresAtMs === undefined ? [] : [{ ...one, expiresAtMs: one.expiresAtMs }]))
}

/** The listeners whose certificates expire within the period. */
export function expiringListeners(
  snapshot: Pick<NodeSnapshot, 'listeners'>,
  within: { readonly count: number; readonly unit: PeriodUnit },
  nowMs: number,
): readonly CertifiedListener[] {
  const untilMs = nowMs + within.count * UNIT_DAYS[within.unit] * DAY_MS
  return certifiedListeners(snapshot).filter(({ expiresAtMs }) => expiresAtMs < untilMs)
}

/** True for a mirrored queue whose only usable in-sync replica is on `node`. */
function isMirrorCritical(queue: QueueRecord, node: NodeId, { unusable }: DegradedNodes): boolean {
  if (queue.leader !== node || queue.state !== 'running' || !isMirrored(queue)) return false
  return queue.syncSet.every((member) => member === node || unusable.includes(member))
}

const IS_CRITICAL = { mirrored: isMirrorCritical, quorum: isQuorumCritical } as const
type CriticalType = keyof typeof IS_CRITICAL

/** While a node is down, every MQTT session is critical on the other nodes. This many names take about a megabyte. */
const CRITICAL_QUEUES_MAX = 10_000

export interface CriticalQueues {
  readonly queues: readonly QueueRecord[]
  /** The number of further critical queues. */
  readonly omittedCount: number
}

/** Sorts the queues by the metadata and the health of the nodes. Only the doubtful ones need a request to their leaders. */
class StopCheck {
  readonly #place: Place
  readonly #type: CriticalType
  /** A node stops together with its node group. */
  readonly #stopping: readonly NodeId[]
  readonly #degraded: DegradedNodes
  readonly #withoutSlow: DegradedNodes
  /** The queues that survive the stop only if their replicas on slow nodes keep up. */
  readonly #doubtful: QueueRecord[] = []

  constructor(place: Place, type: CriticalType) {
    const { app, node } = place
    const slow = slowNodes(app)
    const unusable = unusableNodes(app)
    this.#place = place
    this.#type = type
    this.#stopping = groupNodes(app.metadata, node.id)
    this.#degraded = { slow, unusable }
    this.#withoutSlow = { slow, unusable: [...unusable, ...slow] }
  }

  /** Returns whether the queue is certainly critical, and remembers it for `criticalByLag` if that is in doubt. */
  examine(queue: QueueRecord): boolean {
    if (this.#isCritical(queue, this.#degraded)) return true
    if (this.#degraded.slow.length > 0 && this.#isCritical(queue, this.#withoutSlow)) this.#doubtful.push(queue)
    return false
  }

  /** SAFESTOP-1. It can take a few seconds. */
  async criticalByLag(): Promise<readonly QueueRecord[]> {
    if (this.#doubtful.length === 0) return []
    const { slow, unusable } = this.#degraded
    const late = await lateReplicas(this.#place, this.#doubtful, slow)
    return this.#doubtful.filter((queue) =>
      this.#isCritical(queue, { slow, unusable: [...unusable, ...(late.get(queue.uid) ?? [])] }),
    )
  }

  #isCritical(queue: QueueRecord, degraded: DegradedNodes): boolean {
    return this.#stopping.some((id) => IS_CRITICAL[this.#type](queue, id, degraded))
  }
}

/** The queues that would lose their quorum, or their only in-sync replica, if this node stopped. */
export async function criticalQueues(place: Place, type: CriticalType): Promise<CriticalQueues> {
  const queues: QueueRecord[] = []
  let omittedCount = 0
  const add = (queue: QueueRecord): void => {
    if (queues.length < CRITICAL_QUEUES_MAX) queues.push(queue)
    else omittedCount += 1
  }

  const check = new StopCheck(place, type)
  await eachQueue(place.app.metadata, (queue) => {
    if (check.examine(queue)) add(queue)
  })
  for (const queue of await check.criticalByLag()) add(queue)
  return { queues, omittedCount }
}

/** Whether `criticalQueues` would find any. */
export async function hasCriticalQueue(place: Place, type: CriticalType): Promise<boolean> {
  const check = new StopCheck(place, type)
  const critical = await findQueue(place.app.metadata, (queue) => check.examine(queue))
  return critical !== undefined || (await check.criticalByLag()).length > 0
}

/** A resource alarm that blocks publishers. */
export type Alarm = {
  readonly node: string
  readonly resource: string
  /** Unix time in milliseconds. */
  readonly since?: number | null
}

/** Every user may list alarms, because they block all publishers. The figures behind them need the monitoring tag. */
export const listAlarms = defineAction({
  name: 'listAlarms',
  summary: 'List resource alarms',
  destroys: false,
  permission: { tag: 'management' },
  async run(place) {
    // A node that does not respond adds a warning, because it may have an alarm.
    const warnings: string[] = []
    const snapshots = await snapshotsOf(place, warnings)
    const found = alarmsOf(snapshots)
    const alarms = found.map(({ node, resource, sinceMs = null }): Alarm => ({ node, resource, since: sinceMs }))
    // Only ctl shows these, because a user of the HTTP API must not learn the names of other vhosts.
    const ofVhosts = snapshots.flatMap(({ name: node, vhostAlarms }) =>
      vhostAlarms.map(({ vhost, resource }) => ({ node, vhost, resource })),
    )
    const ofStandby = place.app.standby.status().alarms.filter(({ node }) => node !== place.node.name)
    return ok({ alarms, ofVhosts, ofStandby, warnings })
  },
  route: { at: 'GET /alarms', section: 'Troubleshooting', responds: 'list', field: 'alarms' },
})

/** Contacts no other machine. */
export const localHealth = defineAction({
  name: 'localHealth',
  summary: "List this node's alarms and listeners",
  destroys: false,
  permission: { tag: 'management' },
  async run(place) {
    const snapshot = place.node.snapshot()
    return ok({ alarms: alarmsOf([snapshot, ...(await siblingSnapshots(place))]), listeners: snapshot.listeners })
  },
})

/** The result is null on a single node, to which the check does not apply. */
export const listCriticalQueues = defineAction({
  name: 'listCriticalQueues',
  summary: 'List the queues that would lose their quorum, or their only in-sync replica, if this node stopped',
  input: z.object({ type: z.enum(['mirrored', 'quorum']) }),
  destroys: false,
  permission: { tag: 'management' },
  async run(place, { type }) {
    const { metadata } = place.app
    if (nodeGroupCount(metadata.members()) === 1) return ok(null)
    return ok(await criticalQueues(place, type))
  },
})

export const checkZones = defineAction({
  name: 'checkZones',
  summary: 'Check that the cluster would survive the loss of each zone',
  destroys: false,
  permission: { tag: 'management' },
  async run({ app }) {
    const barrier = await app.barrier()
    // Without a quorum, nodes that have failed still count as running.
    if (!barrier.ok) return unavailable(barrier.error.text)
    const report = await failureDomains(app.metadata)
    return ok({ hasDomains: report.domains.length > 0, critical: criticalDomains(report) })
  },
})

/** With `includesMinority`, also the queues whose leader has too few in-sync replicas. */
export const listLeaderlessQueues = defineAction({
  name: 'listLeaderlessQueues',
  summary: 'Check that quorum queues have a leader',
  input: z.object({ vhosts: VHOSTS.optional(), includesMinority: z.boolean().default(false) }),
  destroys: false,
  permission: { tag: 'management' },
  run(place, { vhosts, includesMinority }) {
    const members = membersOf(place)
    const isLeaderless = (queue: QueueRecord) =>
      isQueueDown(queue, members) || (includesMinority && isBelowMinimum(queue))
    const queues = [...place.app.metadata.queues()].filter(
      (queue) => queue.settings.type === 'quorum' && isLeaderless(queue),
    )
    return ok(queues.filter(({ vhost }) => vhosts?.includes(vhost) ?? true))
  },
})
