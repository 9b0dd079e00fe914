/** Lists the history of changes. Every node has the whole history, so no other node is asked. */

import { ok } from '@warren/kernel'
import {
  CHANGE_ACTIONS,
  CHANGE_CAUSES,
  type ChangeEntry,
  type ChangeFacts,
  changeFacts,
  OBJECT_KINDS,
  type ObjectKind,
  parseIsoTime,
  recordedText,
} from '@warren/model'
import { z } from 'zod'
import { type ActionContext, defineAction, type Outcome, refusal, seesUser, seesVhost } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'
import { VHOST } from '../registry/fields.ts'

export type ChangeRow = ChangeFacts & {
  /** In milliseconds since 1970, by the clock of `node`. */
  readonly time: number
  /** The node that proposed or reported the change. */
  readonly node: string
  /** Explains `cause`. */
  readonly cause_text: string | null
}

export type ChangeReport = {
  /** The newest first. */
  readonly changes: readonly ChangeRow[]
  /** The number of matching changes, including those beyond the limit. */
  readonly total: number
  /** Always empty. */
  readonly warnings: readonly string[]
}

const LIMIT_DEFAULT = 100
/** The size of the history. */
const LIMIT_MAX = 10_000
const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }
const TIME_FORMS = 'an ISO 8601 time with an offset, such as 2026-01-31T12:00Z, or an age, such as 30m, 12h or 7d'
const LOSING_SIDE_TEXT =
  'some changes were made on the losing side of a partition and may have been discarded: see the column losing_side'
const TOPOLOGY: readonly ObjectKind[] = ['queue', 'exchange', 'binding']
const POLICIES: readonly ObjectKind[] = ['policy', 'operator_policy']

const FILTER = z.object({
  vhost: VHOST.optional(),
  kind: z.enum(OBJECT_KINDS).optional().describe('Only objects of this kind'),
  name: z.string().optional().describe('Only the objects with this name, and the bindings from and to them'),
  action: z.enum(CHANGE_ACTIONS).optional().describe('Only this action'),
  outcome: z.enum(['ok', 'refused', 'unknown']).optional().describe('Only this outcome'),
  user: z.string().optional().describe('Only the changes of this user; rmq-cli stands for ctl'),
  since: z.string().optional().describe(`The earliest time: ${TIME_FORMS}`),
  until: z.string().optional().describe('The latest time, in the same forms as since'),
  lasting: z.boolean().optional().describe('Omits temporary queues and exchanges, and their bindings'),
  limit: z.number().int().min(1).max(LIMIT_MAX).optional().describe(`The most changes. Default: ${LIMIT_DEFAULT}`),
})

export const listChanges = defineAction({
  name: 'listChanges',
  summary: 'List who created, changed, purged and deleted objects',
  input: FILTER,
  destroys: false,
  permission: { tag: 'management' },
  run(context, filter): Outcome<ChangeReport> {
    const sinceMs = timeOf('since', filter.since, Number.NEGATIVE_INFINITY)
    if (!sinceMs.ok) return sinceMs
    const untilMs = timeOf('until', filter.until, Number.POSITIVE_INFINITY)
    if (!untilMs.ok) return untilMs

    const { changes } = context.app.metadata
    const [matches, isVisible] = [matcherOf(filter), visibilityFor(context)]
    const found = changes
      .all()
      .filter(
        ({ entry }) => entry.atMs >= sinceMs.value && entry.atMs <= untilMs.value && matches(entry) && isVisible(entry),
      )
      .reverse()
      .sort((one, other) => other.entry.atMs - one.entry.atMs || other.index - one.index)
    return ok({
      changes: found.slice(0, filter.limit ?? LIMIT_DEFAULT).map(({ entry }) => rowOf(context, entry)),
      total: found.length,
      warnings: [],
    })
  },
  route: { at: 'GET /changes /changes/:vhost', section: 'Troubleshooting', responds: 'json', withoutVhost: 'runs' },
  commands: [
    {
      name: 'list_changes',
      section: MONITORING,
      summary: 'Lists who created, changed, purged and deleted objects, the newest first',
      coversAllVhosts: true,
      catchesUp: 'orWarns',
      options: [
        { flags: '--kind <kind>', text: `one of: ${OBJECT_KINDS.join(', ')}` },
        { flags: '--name <name>', text: 'only the objects with this name, and the bindings from and to them' },
        { flags: '--action <action>', text: `one of: ${CHANGE_ACTIONS.join(', ')}` },
        { flags: '--outcome <outcome>', text: 'one of: ok, refused, unknown' },
        { flags: '--user <user>', text: 'only the changes of this user; rmq-cli stands for ctl' },
        { flags: '--since <time>', text: TIME_FORMS },
        { flags: '--until <time>', text: 'the latest time, in the same forms' },
        { flags: '--lasting', text: 'omits temporary queues and exchanges, and their bindings' },
        { flags: '--limit <limit>', text: `maximum number of changes (default: ${LIMIT_DEFAULT})`, isNumber: true },
      ],
      banner: 'Listing changes ...',
      output: {
        kind: 'list',
        preset: 'time action kind vhost name outcome cause messages user protocol address',
        columns:
          'time node action kind vhost name related detail temporary outcome error losing_side cause cause_text messages user protocol address connection client',
        kinds: { time: 'time' },
        rows({ changes: rows, total }) {
          const more = `showing the newest ${rows.length} of ${total} changes: use --limit or a filter for the others`
          const notes = rows.some((row) => row.losing_side) ? [LOSING_SIDE_TEXT] : []
          return { rows, warnings: rows.length < total ? [...notes, more] : notes }
        },
      },
    },
  ],
})

function timeOf(field: string, text: string | undefined, presetMs: number): Outcome<number> {
  if (text === undefined) return ok(presetMs)
  const [, count, unit = ''] = /^(\d{1,9})([smhd])$/.exec(text) ?? []
  const timeMs = count === undefined ? parseIsoTime(text) : Date.now() - Number(count) * (UNIT_MS[unit] ?? 0)
  return timeMs === undefined ? refusal('invalid', `${field} must be ${TIME_FORMS}`) : ok(timeMs)
}

/** The texts of the filter are shortened and redacted like those of the entries. */
function matcherOf(filter: z.output<typeof FILTER>): (entry: ChangeEntry) => boolean {
  const { kind, action, outcome, lasting } = filter
  const [vhost, name, user] = [filter.vhost, filter.name, filter.user].map((text) => text && recordedText(text))
  return (entry) =>
    (vhost === undefined || entry.vhost === vhost || (entry.kind === 'vhost' && entry.name === vhost)) &&
    (kind === undefined || entry.kind === kind) &&
    (name === undefined || entry.name === name || entry.related === name) &&
    (action === undefined || entry.action === action) &&
    (user === undefined || entry.actor?.user === user) &&
    (lasting !== true || entry.isTemporary !== true) &&
    (outcome === undefined || changeFacts(entry).outcome === outcome)
}

/** A user sees the changes of the objects that the user can list. Parameters, users and nodes need an administrator. */
function visibilityFor(context: ActionContext): (entry: ChangeEntry) => boolean {
  const { user } = context
  if (user === undefined || user.isAdministrator) return () => true
  const kinds = user.principal.tags.includes('policymaker') ? [...TOPOLOGY, ...POLICIES] : TOPOLOGY
  const vhosts = new Map<string, boolean>()
  return ({ kind, vhost, error, actor, isOfDeletedVhost }) =>
    kinds.includes(kind) &&
    isOfDeletedVhost !== true &&
    (error === undefined || seesUser(context, actor?.user)) &&
    vhosts.getOrInsertComputed(vhost, () => seesVhost(context, vhost))
}

/** As in the list of connections, the clients of other users need the monitoring tag. */
function rowOf(context: ActionContext, entry: ChangeEntry): ChangeRow {
  const { atMs: time, node, cause, actor } = entry
  const hidden = seesUser(context, actor?.user) ? {} : { address: null, connection: null, client: null }
  // A newer release may have recorded a cause that this one does not know.
  const explanation = cause !== undefined && Object.hasOwn(CHANGE_CAUSES, cause) ? CHANGE_CAUSES[cause] : null
  return { time, node, ...changeFacts(entry), cause_text: explanation, ...hidden }
}
