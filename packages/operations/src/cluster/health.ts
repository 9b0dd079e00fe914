/** The health checks that ctl (exit codes) and the HTTP API (status 503) share. */

import { ok } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import type { ListenerSnapshot, LocalAlarm, NodeSnapshot } from '../node/node-reports.ts'
import { isMirrored } from '../queues/queue-view.ts'
import { defineAction } from '../registry/action.ts'
import { snapshotsOf } from './cluster-nodes.ts'

export interface NodeAlarm {
  readonly node: string
  readonly resource: LocalAlarm
  /** Milliseconds since 1970; undefined for an older node. */
  readonly sinceMs: number | undefined
}

export function alarmsOf(snapshots: readonly NodeSnapshot[]): readonly NodeAlarm[] {
  return snapshots.flatMap(({ name: node, alarms, alarmsSinceMs }) =>
    alarms.map((resource) => ({ node, resource, sinceMs: alarmsSinceMs?.[resource] })),
  )
}

/** The alarms of all running nodes. A node that does not respond adds a warning, because it may have an alarm. */
export async function clusterAlarms(
  place: Place,
): Promise<{ readonly alarms: readonly NodeAlarm[]; readonly warnings: readonly string[] }> {
  const warnings: string[] = []
  return { alarms: alarmsOf(await snapshotsOf(place, warnings)), warnings }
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

/** The mirrored queues whose only in-sync replica is on this node. O(queues). */
export function mirrorCriticalQueues({ app, node }: Place): readonly QueueRecord[] {
  return [...app.metadata.queues()].filter(
    (queue) => queue.leader === node.id && queue.state === 'running' && isMirrored(queue) && queue.syncSet.length === 1,
  )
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
  permission: { tag: 'management' },
  async run(context) {
    const { alarms } = await clusterAlarms(context)
    return ok(alarms.map(({ node, resource, sinceMs = null }): Alarm => ({ node, resource, since: sinceMs })))
  },
  route: { at: 'GET /alarms', section: 'Troubleshooting', responds: 'list' },
})
