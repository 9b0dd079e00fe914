/** The usage of vhost and user limits, summed over all nodes. */

import { grouped, type VhostName } from '@warren/kernel'
import { type Json, type Metadata, USER_LIMITS, VHOST_LIMITS } from '@warren/model'
import { gatherRows } from '../lists/clients.ts'
import type { Row } from '../lists/columns.ts'
import { USAGE_COLUMNS } from '../lists/live-columns.ts'
import type { Place } from '../node/node-control.ts'
import type { JsonObject } from '../registry/fields.ts'
import { LIMIT_NAMES, type LimitOwner, parsedLimits } from './limits.ts'

export type LimitUsage = {
  readonly name: string
  /** The configured limits by name. */
  readonly limits: JsonObject
  /** The usage by limit name. A rate is measured only while it is limited. */
  readonly used: Readonly<Record<string, number>>
}

export interface LimitUsages {
  readonly usages: readonly LimitUsage[]
  /** One for each node that did not respond, whose usage is missing. */
  readonly warnings: readonly string[]
}

export async function limitUsages(
  place: Place,
  kind: LimitOwner['kind'],
  names: readonly string[],
): Promise<LimitUsages> {
  const { metadata } = place.app
  const query = { what: 'usage', columns: Object.keys(USAGE_COLUMNS) } as const
  const { rows, warnings } = await gatherRows(place, query)
  const byName = grouped(
    rows.filter((row) => row['kind'] === kind),
    ({ name }) => name,
  )
  const known = limitsByName(metadata, kind)
  const usages = names.map((name): LimitUsage => {
    const limits = known.get(name) ?? {}
    return { name, limits, used: usedOf(metadata, { kind, name }, limits, byName.get(name) ?? []) }
  })
  return { usages, warnings }
}

/** Reads all limits in one pass, because there may be a parameter for each vhost or user. */
function limitsByName(metadata: Metadata, kind: LimitOwner['kind']): ReadonlyMap<string, JsonObject> {
  const found = new Map<string, JsonObject>()
  for (const { component, vhost, name, value } of metadata.parameters())
    if (component === (kind === 'vhost' ? VHOST_LIMITS : USER_LIMITS))
      found.set(kind === 'vhost' ? vhost : name, parsedLimits(value))
  return found
}

/** One row for each configured limit, highest relative usage first. */
export async function limitRows(
  place: Place,
): Promise<{ readonly rows: readonly Row[]; readonly warnings: readonly string[] }> {
  const { metadata } = place.app
  const owners: Readonly<Record<LimitOwner['kind'], Iterable<{ readonly name: string }>>> = {
    vhost: metadata.vhosts(),
    user: metadata.users(),
  }
  const found = await Promise.all(
    (['vhost', 'user'] as const).map(async (kind) => {
      const names = Array.from(owners[kind], ({ name }) => name)
      const { usages, warnings } = await limitUsages(place, kind, names)
      const rows = usages.flatMap(({ name, limits, used }) =>
        Object.entries(limits).map(([limit, max]) => ({ kind, name, limit, used: used[limit] ?? 0, max })),
      )
      return { rows, warnings }
    }),
  )
  // A negative limit means no limit.
  const share = ({ used, max }: { readonly used: number; readonly max: Json }): number =>
    Number(max) < 0 ? 0 : used / Math.max(1, Number(max))
  const rows = found.flatMap((one) => one.rows).sort((one, other) => share(other) - share(one))
  return { rows, warnings: found[0]?.warnings ?? [] }
}

function usedOf(
  metadata: Metadata,
  { kind, name }: LimitOwner,
  limits: JsonObject,
  rows: readonly Row[],
): Readonly<Record<string, number>> {
  const used: Record<string, number> = {}
  for (const limit of LIMIT_NAMES[kind]) {
    if (limit.endsWith('-per-second') && limits[limit] === undefined) continue
    used[limit] =
      limit === 'max-queues'
        ? metadata.queueCountIn(name as VhostName) // Only looked up.
        : rows.reduce((sum, row) => sum + numberOf(row[limit]), 0)
  }
  return used
}

/** The cell is blank if the node does not measure that usage. */
function numberOf(value: Json | undefined): number {
  return typeof value === 'number' ? value : 0
}
