/** Validates and stores the limits of vhosts and users, and sums their usage over all nodes. */

import { fail, ok, type Result, stringifyJson, type VhostName } from '@warren/kernel'
import {
  type Command,
  erlangTermOfJson,
  type Json,
  LIMITS_NAME,
  type Metadata,
  USER_LIMITS,
  VHOST_LIMITS,
} from '@warren/model'
import { z } from 'zod'
import { effectsOfCommands } from '../effects/command-effects.ts'
import { gatherRows, USAGE_COLUMNS } from '../lists/clients.ts'
import { type Row, toRow } from '../lists/columns.ts'
import type { Place } from '../node/node-control.ts'
import { defineAction, type Outcome, refusal } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'
import { isJsonObject, JSON_VALUE, type JsonObject, USER, VHOSTS } from '../registry/fields.ts'

export type LimitOwner = { readonly kind: 'vhost' | 'user'; readonly name: string }

/** RabbitMQ does not have these limits. */
const VOLUMES = ['max-messages-per-second', 'max-bytes-per-second', 'max-length-bytes']

const LIMIT_NAMES: { readonly [kind in LimitOwner['kind']]: readonly string[] } = {
  vhost: ['max-connections', 'max-queues', ...VOLUMES],
  user: ['max-connections', 'max-channels', ...VOLUMES],
}

/** The key of the parameter that stores the owner's limits. */
export function limitsParameter({ kind, name }: LimitOwner) {
  return kind === 'vhost'
    ? ({ component: VHOST_LIMITS, vhost: name, name: LIMITS_NAME } as const)
    : ({ component: USER_LIMITS, vhost: '', name } as const)
}

export function limitsOf(metadata: Metadata, owner: LimitOwner): JsonObject {
  const { component, vhost, name } = limitsParameter(owner)
  const parameter = metadata.parameter({ component, vhost: vhost as VhostName, name }) // Only looked up.
  return parameter === undefined ? {} : parsedLimits(parameter.value)
}

function parsedLimits(value: string): JsonObject {
  const limits = JSON.parse(value) as Json // Validated when it was set.
  return isJsonObject(limits) ? limits : {}
}

/** Fails with RabbitMQ's error text. */
export function checkLimits(kind: LimitOwner['kind'], limits: Json): Result<JsonObject, string> {
  if (!isJsonObject(limits)) return fail(`Limits should be an object, actually were ${erlangTermOfJson(limits)}`)
  const unknown = Object.entries(limits).filter(([name]) => !LIMIT_NAMES[kind].includes(name))
  if (unknown.length > 0) {
    const terms = unknown.map(([name, value]) => `{${erlangTermOfJson(name)},${erlangTermOfJson(value)}}`)
    return fail(`Unrecognised terms [${terms.join(',')}] in limits`)
  }
  for (const [name, value] of Object.entries(limits)) {
    if (typeof value !== 'number') return fail(`${name} should be a number, actually was ${erlangTermOfJson(value)}`)
  }
  return ok(limits)
}

const OWNER = z.object({ kind: z.enum(['vhost', 'user']), name: z.string() })

/** As in RabbitMQ, this replaces all limits of a vhost, but only the given limits of a user. */
export const setLimits = defineAction({
  name: 'setLimits',
  summary: 'Set the limits of a virtual host or user',
  input: z.object({ owner: OWNER, limits: JSON_VALUE }),
  destroys: true,
  permission: { tag: 'administrator' },
  run({ app }, { owner, limits }) {
    const command = settingCommand(app.metadata, owner, limits)
    return command.ok ? app.propose(command.value) : command
  },
  dryRun(context, { owner, limits }) {
    const command = settingCommand(context.app.metadata, owner, limits)
    return command.ok ? effectsOfCommands(context, [command.value]) : command
  },
  commands: [
    {
      name: 'set_vhost_limits',
      section: 'Virtual hosts',
      summary: 'Sets virtual host limits',
      usage: '[--vhost <vhost>] <definition>',
      arguments: [
        {
          name: 'definition',
          text: 'a JSON document with max-connections, max-queues; a negative value means no limit',
        },
      ],
      banner: 'Setting vhost limits to "<definition>" for vhost "{vhost}" ...',
    },
    {
      name: 'set_user_limits',
      section: 'Users',
      summary: 'Sets user limits',
      arguments: [
        { name: 'username', text: 'name of the user' },
        {
          name: 'definition',
          text: 'a JSON document with max-connections, max-channels; a negative value means no limit',
        },
      ],
      banner: 'Setting user limits to "<definition>" for user "<username>" ...',
    },
  ],
})

export const clearLimits = defineAction({
  name: 'clearLimits',
  summary: 'Clear one or all limits of a virtual host or user',
  input: z.object({ owner: OWNER, limit: z.string().optional() }),
  destroys: false,
  permission: { tag: 'administrator' },
  run: ({ app }, { owner, limit }) => app.propose(clearingCommand(app.metadata, owner, limit)),
  dryRun: (context, { owner, limit }) =>
    effectsOfCommands(context, [clearingCommand(context.app.metadata, owner, limit)]),
  commands: [
    {
      name: 'clear_vhost_limits',
      section: 'Virtual hosts',
      summary: 'Clears virtual host limits',
      usage: '[--vhost <vhost>]',
      banner: 'Clearing vhost "{vhost}" limits ...',
      catchesUp: true,
    },
    {
      name: 'clear_user_limits',
      section: 'Users',
      summary: 'Clears user connection and channel limits',
      usage: '<username> <limit_type> | all',
      arguments: [
        { name: 'username', text: 'name of the user' },
        { name: 'limit_type', text: 'max-connections, max-channels or all', field: 'limit' },
      ],
    },
  ],
})

function settingCommand(metadata: Metadata, owner: LimitOwner, limits: Json): Outcome<Command> {
  const checked = checkLimits(owner.kind, limits)
  if (!checked.ok) return refusal('rejected', `Validation failed\n\n${checked.error}\n`)
  const others = owner.kind === 'user' ? limitsOf(metadata, owner) : {}
  return ok(limitsCommand(owner, { ...others, ...checked.value }))
}

/** Without `limit`, all limits are cleared. */
function clearingCommand(metadata: Metadata, owner: LimitOwner, limit: string | undefined): Command {
  const others = Object.entries(limitsOf(metadata, owner)).filter(([name]) => limit !== undefined && name !== limit)
  return limitsCommand(owner, Object.fromEntries(others))
}

export function limitsCommand(owner: LimitOwner, limits: JsonObject): Command {
  const { component, vhost, name } = limitsParameter(owner)
  const parameter = { component, vhost: vhost as VhostName, name } // Validated with the command.
  return Object.keys(limits).length === 0
    ? { kind: 'clearParameter', ...parameter }
    : { kind: 'setParameter', ...parameter, value: stringifyJson(limits) }
}

type LimitUsage = {
  readonly name: string
  /** The configured limits by name. */
  readonly limits: Readonly<Record<string, number>>
  /** The usage by limit name. A rate is measured only while it is limited. */
  readonly used: Readonly<Record<string, number>>
}

interface LimitUsages {
  readonly usages: readonly LimitUsage[]
  /** One for each node that did not respond, whose usage is missing. */
  readonly warnings: readonly string[]
}

async function limitUsages(place: Place, kind: LimitOwner['kind'], names: readonly string[]): Promise<LimitUsages> {
  const { metadata } = place.app
  const query = { what: 'usage', columns: Object.keys(USAGE_COLUMNS) } as const
  const { rows, warnings } = await gatherRows(place, query)
  const byName = Map.groupBy(
    rows.filter((row) => row['kind'] === kind),
    ({ name }) => name,
  )
  const known = limitsByName(metadata, kind)
  const usages = names.map((name): LimitUsage => {
    const limits = (known.get(name) ?? {}) as LimitUsage['limits'] // Validated when they were set.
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
async function limitRows(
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

/** The limits that are set, with this node's part of their usage. The parts of all running nodes add up to the usage. */
export function localLimitRows(
  { app, node }: Place,
  kind: LimitOwner['kind'],
): readonly { readonly name: string; readonly limit: string; readonly max: number; readonly used: number }[] {
  const { metadata } = app
  const known = limitsByName(metadata, kind)
  if (known.size === 0) return []

  const usages = app.clients.listLimitUsage().filter((usage) => usage.kind === kind)
  const rows = new Map(usages.map((usage) => [usage.name, toRow(usage, USAGE_COLUMNS, Object.keys(USAGE_COLUMNS))]))
  // Every node knows the number of queues, so only one of them reports it.
  const reportsQueues = [...metadata.members()].find(({ running }) => running)?.id === node.id
  return [...known].flatMap(([name, limits]) => {
    const used = usedOf(metadata, { kind, name }, limits, [rows.get(name) ?? {}])
    const isReported = (limit: string): boolean => limit !== 'max-queues' || reportsQueues
    return Object.entries(limits)
      .map(([limit, max]) => ({ name, limit, max: Number(max), used: isReported(limit) ? (used[limit] ?? 0) : 0 }))
      .filter(({ max }) => max >= 0)
  })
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
        ? metadata.clientQueueCountIn(name as VhostName) // Only looked up.
        : rows.reduce((sum, row) => sum + numberOf(row[limit]), 0)
  }
  return used
}

/** The cell is blank if the node does not measure that usage. */
function numberOf(value: Json | undefined): number {
  return typeof value === 'number' ? value : 0
}

export const listLimits = defineAction({
  name: 'listLimits',
  summary: 'Lists the limits of all virtual hosts and users with their usage, highest usage first',
  destroys: false,
  permission: { tag: 'administrator' },
  run: async (place) => ok(await limitRows(place)),
  commands: [
    {
      name: 'list_limits',
      section: MONITORING,
      banner: 'Listing limits ...',
      output: { kind: 'list', field: 'rows', preset: 'kind name limit used max', columns: 'kind name limit used max' },
      catchesUp: true,
    },
  ],
})

export const listVhostUsage = defineAction({
  name: 'listVhostUsage',
  summary: 'List virtual host limits and their usage',
  input: z.object({ vhosts: VHOSTS }),
  destroys: false,
  permission: { tag: 'management' },
  async run(place, { vhosts }) {
    const { usages } = await limitUsages(place, 'vhost', vhosts)
    return ok(usages.map(({ name, ...usage }) => ({ vhost: name, ...usage })))
  },
  route: { at: 'GET /limits/vhosts /limits/vhosts/:vhost', section: 'Parameters and limits', responds: 'sorted' },
})

export const listUserUsage = defineAction({
  name: 'listUserUsage',
  summary: 'List user limits and their usage',
  input: z.object({ user: USER.optional() }),
  destroys: false,
  permission: { tag: 'administrator' },
  async run(place, { user }) {
    const { metadata } = place.app
    if (user !== undefined && metadata.user(user) === undefined) return refusal('missing', `no user '${user}'`)
    const { usages } = await limitUsages(
      place,
      'user',
      user === undefined ? Array.from(metadata.users(), ({ name }) => name) : [user],
    )
    return ok(usages.map(({ name, ...usage }) => ({ user: name, ...usage })))
  },
  route: {
    at: 'GET /limits/users /limits/users/:user',
    section: 'Parameters and limits',
    responds: 'sorted',
    hasPlainNotFound: true,
  },
})
