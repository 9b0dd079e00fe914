/** What health checks find, for whoever says it: ctl by exit codes, the HTTP API by 503. */

import type { QueueRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import type { ListenerSnapshot, LocalAlarm, NodeSnapshot } from '../node/node-snapshot.ts'
import { isMirrored } from '../queues/queue-view.ts'
import { snapshotsOf } from './cluster-nodes.ts'

export interface NodeAlarm {
  readonly node: string
  readonly resource: LocalAlarm
  /** Milliseconds since 1970; undefined where the node does not say. */
  readonly sinceMs: number | undefined
}

export function alarmsOf(snapshots: readonly NodeSnapshot[]): readonly NodeAlarm[] {
  return snapshots.flatMap(({ name: node, alarms, alarmsSinceMs }) =>
    alarms.map((resource) => ({ node, resource, sinceMs: alarmsSinceMs?.[resource] })),
  )
}

/** On all nodes that run. One that does not answer adds a warning, and may have any alarm. */
export async function clusterAlarms(
  place: Place,
): Promise<{ readonly alarms: readonly NodeAlarm[]; readonly warnings: readonly string[] }> {
  const warnings: string[] = []
  return { alarms: alarmsOf(await snapshotsOf(place, warnings)), warnings }
}

/** The name that listeners have for a protocol, as operators call it. */
export function protocolName(given: string): string {
  return /^amqp(?:_?091|0[._-]9[._-]1)?$/i.test(given) ? 'amqp' : given.toLowerCase()
}

const DAY_MS = 86_400_000
const UNIT_DAYS = { days: 1, weeks: 7, months: 30, years: 365 } as const
export type PeriodUnit = keyof typeof UNIT_DAYS
export const PERIOD_UNITS = ['days', 'weeks', 'months', 'years'] as const satisfies readonly PeriodUnit[]

export function isPeriodUnit(unit: string): unit is PeriodUnit {
  return Object.hasOwn(UNIT_DAYS, unit)
}

export type CertifiedListener = ListenerSnapshot & { readonly expiresAtMs: number }

export function certifiedListeners({ listeners }: Pick<NodeSnapshot, 'listeners'>): readonly CertifiedListener[] {
  return listeners.flatMap((one) => (one.expiresAtMs === undefined ? [] : [{ ...one, expiresAtMs: one.expiresAtMs }]))
}

/** Listeners whose certificates end within that time. */
export function expiringListeners(
  snapshot: Pick<NodeSnapshot, 'listeners'>,
  within: { readonly count: number; readonly unit: PeriodUnit },
  nowMs: number,
): readonly CertifiedListener[] {
  const untilMs = nowMs + within.count * UNIT_DAYS[within.unit] * DAY_MS
  return certifiedListeners(snapshot).filter(({ expiresAtMs }) => expiresAtMs < untilMs)
}

/** Mirrored queues whose messages are nowhere but here. Who is in the sync set of a queue that runs is running. O(queues). */
export function mirrorCriticalQueues({ app, node }: Place): readonly QueueRecord[] {
  return [...app.metadata.queues()].filter(
    (queue) => queue.leader === node.id && queue.state === 'running' && isMirrored(queue) && queue.syncSet.length === 1,
  )
}
