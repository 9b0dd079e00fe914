/** Explains why publishes were nacked, messages dropped and clients disconnected, from the history of each node. */

import { CAUSES, type CauseGroup, ok, type RefusalCount, type RefusalEntry, type RefusalOutcome } from '@warren/kernel'
import { z } from 'zod'
import { mayReadRefused, permitted } from '../access/read-permissions.ts'
import { labelOf, type MessageLabel } from '../messages/message-criteria.ts'
import { type ActionContext, defineAction, type Outcome, seesUser, seesVhost } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'
import { VHOST } from '../registry/fields.ts'
import { runOnAllNodes, visibleMembers } from '../registry/run-action.ts'

/** For each cause, so that a frequent cause hides no other. */
const EVENTS_PER_CAUSE_MAX = 100

type CauseText = { readonly group: CauseGroup; readonly meaning: string; readonly remedy: string }

/** A count for each outcome, since each node's process started. */
export type RefusalCauseRow = CauseText & {
  readonly cause: string
  readonly nacked: number
  readonly dropped: number
  readonly connections_closed: number
  readonly channels_closed: number
  readonly consumers_cancelled: number
}

/** The refusals of one client and queue. A field that is unknown, or does not apply, is null. */
export type RefusalRow = {
  /** The latest and the first refusal, in milliseconds since 1970. */
  readonly time: number
  readonly first_time: number
  readonly node: string
  readonly cause: string
  readonly group: CauseGroup
  readonly remedy: string
  readonly outcome: (typeof OUTCOMES)[RefusalOutcome]['name']
  readonly count: number
  readonly vhost: string | null
  readonly queue: string | null
  readonly user: string | null
  readonly connection: string | null
  /** The name or client id that the client has given itself. */
  readonly client_name: string | null
  readonly protocol: string | null
  readonly detail: string | null
  /** Of the latest message that was kept. They are null too unless the caller may read that message. */
  readonly exchange: string | null
  readonly routing_key: string | null
  readonly message_id: string | null
  readonly correlation_id: string | null
}

export type RefusalReport = {
  readonly causes: readonly RefusalCauseRow[]
  /** The newest first. */
  readonly events: readonly RefusalRow[]
  readonly warnings: readonly string[]
}

const OUTCOMES = {
  nack: { name: 'nacked', total: 'nacked' },
  drop: { name: 'dropped', total: 'dropped' },
  close: { name: 'connection closed', total: 'connections_closed' },
  closeChannel: { name: 'channel closed', total: 'channels_closed' },
  cancel: { name: 'consumer cancelled', total: 'consumers_cancelled' },
} as const
const NO_COUNTS = { nacked: 0, dropped: 0, connections_closed: 0, channels_closed: 0, consumers_cancelled: 0 }
/** The causes that need attention come first. */
const GROUP_ORDER: readonly CauseGroup[] = ['failure', 'defence', 'choice']

interface NodeRefusals {
  /** A node sends the texts of its causes, because a node of another version may lack some. */
  readonly texts: Readonly<Record<string, CauseText>>
  readonly counts: readonly RefusalCount[]
  readonly entries: readonly ListedEntry[]
}

/** `latest` is absent if the entry has kept no message. */
type ListedEntry = RefusalEntry & { readonly latest?: MessageLabel }

const NO_LABEL = { exchange: null, routing_key: null, message_id: null, correlation_id: null }

export const refusalsOnNode = defineAction({
  name: 'refusals',
  summary: "List a node's nacks, dropped messages and disconnects",
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'allNodes',
  run({ app }): Outcome<NodeRefusals> {
    const { refusalHistory } = app.clients
    const counts = [...refusalHistory.counts()]
    const texts = Object.fromEntries(counts.map(({ cause }) => [cause, CAUSES[cause]]))
    const entries = [...refusalHistory.withMessages()].flatMap(({ entry, messages }): readonly ListedEntry[] => {
      const latest = messages?.latest()
      if (entry.count === 0) return []
      return [latest === undefined ? entry : { ...entry, latest: labelOf(latest) }]
    })
    return ok({ texts, counts, entries })
  },
})

export const listRefusals = defineAction({
  name: 'listRefusals',
  summary: 'List why publishes were nacked, messages dropped, and clients disconnected',
  input: z.object({
    vhost: VHOST.optional(),
    cause: z.string().optional().describe('Only this cause'),
  }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhost, cause }): Promise<Outcome<RefusalReport>> {
    const { answers, warnings } = await runOnAllNodes(context, refusalsOnNode, {})
    const isAsked = (row: RefusalCount): boolean =>
      (vhost === undefined || row.vhost === vhost) && (cause === undefined || row.cause === cause)

    const readable = await permitted(
      context,
      answers.flatMap(({ value }) => value.entries).filter((entry) => isAsked(entry) && seesEntry(context, entry)),
      (entry) => entry.latest === undefined || mayReadRefused(context, entry, entry.latest),
    )

    const causes = new Map<string, RefusalCauseRow>()
    const events: RefusalRow[] = []
    for (const { member, value } of answers) {
      for (const row of value.counts) if (isAsked(row) && seesCount(context, row)) addCount(causes, row, value)
      for (const entry of value.entries) {
        const text = value.texts[entry.cause]
        if (text === undefined || !isAsked(entry) || !seesEntry(context, entry)) continue
        events.push({ ...rowOf(entry, text, member.name), ...(readable.has(entry) ? entry.latest : undefined) })
        // The total includes other users' clients, so the caller's own entries are counted instead.
        if (!seesCount(context, entry)) addCount(causes, entry, value)
      }
    }
    const down = visibleMembers(context).filter(({ id, running }) => !running && id !== context.node.id)
    return ok({
      causes: [...causes.values()].sort(byGroupAndName),
      events: newest(events),
      warnings: [...warnings, ...down.map(({ name }) => `node ${name} is down, so its refusals are not included`)],
    })
  },
  route: { at: 'GET /refusals /refusals/:vhost', section: 'Troubleshooting', responds: 'json' },
  commands: [
    {
      name: 'list_refusals',
      section: MONITORING,
      summary: 'Lists recent nacks, dropped messages and disconnects with their causes, the newest first',
      coversAllVhosts: true,
      options: [{ flags: '--cause <cause>', text: 'only this cause' }],
      banner: 'Listing refusals ...',
      output: {
        kind: 'list',
        preset: 'time outcome count cause vhost queue user connection remedy',
        columns:
          'time first_time node outcome count cause group vhost queue user connection client_name protocol detail remedy exchange routing_key message_id correlation_id',
        kinds: { time: 'time', first_time: 'time' },
        rows: ({ events, warnings }) => ({ rows: events, warnings }),
      },
    },
  ],
})

/** Only a monitoring user sees the totals outside of any vhost, such as failed logins, and those of ended clients. */
function seesCount(context: ActionContext, { vhost, outcome }: RefusalCount): boolean {
  const isMonitor = context.user?.isMonitor !== false
  if (vhost === '') return isMonitor
  return seesVhost(context, vhost) && (isMonitor || outcome === 'nack' || outcome === 'drop')
}

/** As in the list of connections, other users' clients need the monitoring tag. */
export function seesEntry(context: ActionContext, entry: RefusalEntry): boolean {
  const { vhost, connection, user } = entry
  // A queue's leader names the message that it has nacked for another node, but does not know whose client sent it.
  const isOfUnknownClient = entry.outcome === 'nack' && entry.count === 0
  if (isOfUnknownClient && context.user?.isMonitor === false) return false
  if (vhost !== '') return seesVhost(context, vhost) && (connection === '' || seesUser(context, user))
  // The caller may have had no permission for a deleted vhost, whose queues the entry and its detail can name.
  return entry.isOfDeletedVhost ? context.user?.isAdministrator !== false : seesUser(context, user)
}

function addCount(
  causes: Map<string, RefusalCauseRow>,
  { cause, outcome, count }: RefusalCount,
  node: NodeRefusals,
): void {
  const text = node.texts[cause]
  if (text === undefined) return
  const row = causes.get(cause) ?? { cause, ...text, ...NO_COUNTS }
  const { total } = OUTCOMES[outcome]
  causes.set(cause, { ...row, [total]: row[total] + count })
}

function rowOf(entry: RefusalEntry, { group, remedy }: CauseText, node: string): RefusalRow {
  return {
    time: entry.lastAtMs,
    first_time: entry.firstAtMs,
    node,
    cause: entry.cause,
    group,
    remedy,
    outcome: OUTCOMES[entry.outcome].name,
    count: entry.count,
    vhost: entry.vhost || null,
    queue: entry.queue || null,
    user: entry.user || null,
    connection: entry.connection || null,
    client_name: entry.clientName || null,
    protocol: entry.protocol || null,
    detail: entry.detail || null,
    ...NO_LABEL,
  }
}

function byGroupAndName(one: RefusalCauseRow, other: RefusalCauseRow): number {
  return GROUP_ORDER.indexOf(one.group) - GROUP_ORDER.indexOf(other.group) || (one.cause < other.cause ? -1 : 1)
}

function newest(events: readonly RefusalRow[]): readonly RefusalRow[] {
  const counts = new Map<string, number>()
  const kept: RefusalRow[] = []
  for (const event of events.toSorted((one, other) => other.time - one.time)) {
    const count = (counts.get(event.cause) ?? 0) + 1
    counts.set(event.cause, count)
    if (count <= EVENTS_PER_CAUSE_MAX) kept.push(event)
  }
  return kept
}
