/**
 * Finds a message by its id, correlation id or header, in all queues of a vhost and in the latest refusals. The search is
 * no snapshot: a message that moves between two queues meanwhile can be found in both, or in neither.
 */
import { CAUSES, ITEM_US, isCause, type NodeId, ok, present, type QueueName, type VhostName } from '@warren/kernel'
import { isStream, type MemberRecord, type QueueRecord } from '@warren/model'
import { z } from 'zod'
import { mayReadQueue, mayReadRefused, permitted } from '../access/read-permissions.ts'
import { MESSAGE_CRITERIA, type MessageCriteria, type MessageLabel } from '../messages/message-criteria.ts'
import { inSlices } from '../node/activity.ts'
import { isQueueDown } from '../queues/queue-view.ts'
import { seesEntry } from '../refusals/list-refusals.ts'
import { type ActionContext, actionErrorText, defineAction, type Outcome, refusal } from '../registry/action.ts'
import type { CommandRows } from '../registry/entry-points.ts'
import { VHOST } from '../registry/fields.ts'
import { membersOf, runOnNode, visibleMembers } from '../registry/run-action.ts'
import { type FoundMessage, searchQueues } from './search-queues.ts'
import { type RefusedMatch, searchRefusals } from './search-refusals.ts'

const FOUND_DEFAULT = 100
const FOUND_MAX = 500
const SECONDS_DEFAULT = 20
/** The console and most proxies wait a minute for a response. */
const SECONDS_MAX = 45
/** For each reason. */
const SKIPPED_LISTED_MAX = 20
const QUEUES_PER_REQUEST = 250

/** `refused`: the publish ended with an error. A field that is unknown, or does not apply, is null. */
export type FoundRefusal = MessageLabel & {
  readonly state: 'nacked' | 'dropped' | 'refused'
  /** In milliseconds since 1970. */
  readonly time: number
  readonly cause: string
  readonly meaning: string | null
  readonly queue: string | null
  readonly node: string
  readonly user: string | null
  readonly connection: string | null
}

type SkipReason = 'no_permission' | 'unavailable' | 'limit' | 'not_kept'

/** `queue` is null if refusals were skipped, or if the row stands for further queues. */
export type SkippedPart = { readonly reason: SkipReason; readonly queue: string | null; readonly detail: string }

export type MessageSearch = {
  /** Both lists have the oldest first. */
  readonly messages: readonly FoundMessage[]
  readonly refusals: readonly FoundRefusal[]
  readonly skipped: readonly SkippedPart[]
  /** `queues` counts those that were searched to their end. */
  readonly searched: { readonly queues: number; readonly messages: number; readonly refusals: number }
}

const INPUT = MESSAGE_CRITERIA.extend({
  vhost: VHOST,
  queue: z.string().optional().describe('Only this queue'),
  from: z.int().min(0).optional().describe('The index at which the search of that queue starts'),
  limit: z.int().min(1).max(FOUND_MAX).default(FOUND_DEFAULT).describe('The most messages, and the most refusals'),
  seconds: z.int().min(1).max(SECONDS_MAX).default(SECONDS_DEFAULT).describe('The time limit'),
})
type Input = z.output<typeof INPUT>

export const findMessage = defineAction({
  name: 'findMessage',
  summary: 'Find a message in the queues and the latest refusals of a virtual host',
  input: INPUT,
  destroys: false,
  permission: { tag: 'management' },
  async run(context, input): Promise<Outcome<MessageSearch>> {
    const { vhost, queue, messageId, correlationId, header, from } = input
    if ((messageId ?? correlationId ?? header) === undefined)
      return refusal('invalid', 'a message id, a correlation id or a header is required')
    if (header?.startsWith('=') === true) return refusal('invalid', 'the header has no name')
    if (from !== undefined && queue === undefined) return refusal('invalid', 'a start index requires a queue')
    const records = queuesOf(context, vhost, queue)
    if (!records.ok) return records

    const search = new ClusterSearch(context, input)
    const [refusals] = await Promise.all([search.throughRefusals(), search.throughQueues(records.value)])
    const messages = search.found.sort((one, other) => one.time - other.time)
    return ok({ messages, refusals, skipped: search.skipped(), searched: search.searched })
  },
  route: {
    at: 'GET /vhosts/:vhost/messages',
    section: 'Messages',
    query: {
      message_id: 'messageId',
      correlation_id: 'correlationId',
      header: 'header',
      queue: 'queue',
      from: 'from',
      limit: 'limit',
      seconds: 'seconds',
    },
    responds: 'json',
  },
  commands: [
    {
      name: 'find_message',
      section: 'Queues',
      summary: 'Finds a message in all queues and the latest refusals, without consuming it',
      options: [
        { flags: '--message-id <id>', text: 'the message id' },
        { flags: '--correlation-id <id>', text: 'the correlation id' },
        { flags: '--header <name=value>', text: 'a header value; <name> alone matches any value' },
        { flags: '--queue <queue>', text: 'searches only this queue' },
        { flags: '--from <index>', text: 'starts at this message index of the queue', isNumber: true },
        { flags: '--limit <count>', text: 'maximum number of messages (default: 100, at most 500)', isNumber: true },
        { flags: '--seconds <seconds>', text: 'time limit of the search (default: 20, at most 45)', isNumber: true },
      ],
      banner: "Searching for messages in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        preset: 'time state queue index cause exchange routing_key message_id',
        columns:
          'time state queue index cause exchange routing_key message_id correlation_id due deaths node user connection',
        kinds: { time: 'time', due: 'time' },
        rows: searchRows,
      },
      catchesUp: 'orWarns',
    },
  ],
})

function queuesOf(
  { app: { metadata } }: ActionContext,
  vhost: VhostName,
  name?: string,
): Outcome<readonly QueueRecord[]> {
  if (metadata.vhost(vhost) === undefined) return refusal('missing', `no vhost '${vhost}'`)
  if (name === undefined) return ok([...metadata.queues(vhost)])
  const record = metadata.queue(vhost, name as QueueName) // Only looked up.
  return record === undefined ? refusal('missing', `no queue '${name}' in vhost '${vhost}'`) : ok([record])
}

/** The `cause` of a queued message is the reason of its latest death. */
function searchRows({ messages, refusals, skipped }: MessageSearch): CommandRows {
  const rows = [
    ...messages.map((one) => ({
      ...one,
      cause: one.deaths.at(-1)?.reason ?? null,
      node: null,
      user: null,
      connection: null,
    })),
    ...refusals.map((one) => ({ ...one, index: null, due: null, deaths: [] })),
  ]
  return {
    rows: rows.sort((one, other) => one.time - other.time),
    warnings: skipped.map(({ queue, detail }) => `skipped ${queue === null ? '' : `queue '${queue}': `}${detail}`),
  }
}

interface Cursor {
  readonly record: QueueRecord
  readonly from: number
  /** The end offset of a stream whose search has begun. */
  readonly end?: number | undefined
}

class ClusterSearch {
  readonly found: FoundMessage[] = []
  readonly searched = { queues: 0, messages: 0, refusals: 0 }
  readonly #context: ActionContext
  readonly #input: Input
  readonly #criteria: MessageCriteria
  readonly #endMs: number
  readonly #skippedQueues = new Map<SkipReason, { readonly listed: SkippedPart[]; count: number }>()
  readonly #skippedRefusals: SkippedPart[] = []

  constructor(context: ActionContext, input: Input) {
    const { messageId, correlationId, header, seconds } = input
    this.#context = context
    this.#input = input
    this.#criteria = { messageId, correlationId, header }
    this.#endMs = performance.now() + seconds * 1000
  }

  skipped(): readonly SkippedPart[] {
    const ofQueues = [...this.#skippedQueues].flatMap(([reason, { listed, count }]) => {
      const detail = `${count - listed.length} more queues for the same reason`
      return count === listed.length ? listed : [...listed, { reason, queue: null, detail }]
    })
    return [...ofQueues, ...this.#skippedRefusals]
  }

  async throughQueues(records: readonly QueueRecord[]): Promise<void> {
    const context = this.#context
    const members = membersOf(context)
    const readable = await permitted(context, records, ({ vhost, name }) => mayReadQueue(context, vhost, name))
    const byLeader = new Map<NodeId, { readonly queues: Cursor[]; readonly streams: Cursor[] }>()
    await inSlices().each(records, ITEM_US.queueRecord, (record) => {
      if (!readable.has(record)) return this.#skip('no_permission', record, 'no read permission')
      if (isQueueDown(record, members)) return this.#skip('unavailable', record, 'it is down')
      const led = byLeader.getOrInsertComputed(record.leader, () => ({ queues: [], streams: [] }))
      led[isStream(record) ? 'streams' : 'queues'].push({ record, from: this.#input.from ?? 0 })
    })
    await Promise.all(Array.from(byLeader, ([leader, led]) => this.#onLeader(leader, [...led.queues, ...led.streams])))
  }

  /** An interrupted queue goes to the end of `cursors`, so that a long one cannot use up the time of the others. */
  async #onLeader(leader: NodeId, cursors: Cursor[]): Promise<void> {
    const { limit, seconds } = this.#input
    while (cursors.length > 0 && this.found.length < limit && performance.now() < this.#endMs) {
      const queues = cursors
        .slice(0, QUEUES_PER_REQUEST)
        .map(({ record, from, end }) => ({ uid: record.uid, from, end }))
      const request = { ...this.#criteria, queues, limit: limit - this.found.length }
      const answer = await runOnNode(this.#context, searchQueues, leader, request)
      if (!answer.ok) {
        const detail = actionErrorText(answer.error)
        for (const { record } of cursors) this.#skip('unavailable', record, detail)
        return
      }

      // Another leader may have filled the result meanwhile. A queue then continues at its first surplus message.
      const { progress, found, scanned } = answer.value
      const space = limit - this.found.length
      const surplus = Map.groupBy(found.slice(space), ({ queue }) => queue)
      this.found.push(...found.slice(0, space))
      this.searched.messages += scanned
      for (const [at, { record }] of cursors.splice(0, progress.length).entries()) {
        const reached = present(progress[at])
        const interrupted = reached.kind === 'interrupted' ? reached : undefined
        const next = surplus.get(record.name)?.[0]?.index ?? interrupted?.next
        if (next !== undefined) cursors.push({ record, from: next, end: interrupted?.end })
        else if (reached.kind === 'failed') this.#skip('unavailable', record, reached.text)
        else this.searched.queues += 1
      }
    }

    const reachedLimit = this.found.length >= limit ? `limit of ${limit} messages` : `time limit of ${seconds} s`
    for (const { record, from } of cursors.reverse())
      this.#skip('limit', record, `the ${reachedLimit} was reached${from === 0 ? '' : `; continue from index ${from}`}`)
  }

  #skip(reason: SkipReason, { name }: QueueRecord, detail: string): void {
    const skipped = this.#skippedQueues.getOrInsertComputed(reason, () => ({ listed: [], count: 0 }))
    skipped.count += 1
    if (skipped.listed.length < SKIPPED_LISTED_MAX) skipped.listed.push({ reason, queue: name, detail })
  }

  async throughRefusals(): Promise<readonly FoundRefusal[]> {
    const context = this.#context
    const { header, limit } = this.#input
    if (header !== undefined) {
      this.#skipRefusals('not_kept', 'refusals, because their headers are not recorded')
      return []
    }

    const answers = await Promise.all(visibleMembers(context).map((member) => this.#refusalsOn(member)))
    const matches = answers.flatMap(({ matches }) => matches)
    this.searched.refusals = answers.reduce((sum, { kept }) => sum + kept, 0)
    const lacking = answers.reduce((sum, { total }) => sum + total, 0) - this.searched.refusals
    if (lacking > 0)
      this.#skipRefusals('not_kept', `${lacking} nacked or dropped messages: only the ids of the latest are kept`)

    // This does not depend on the matches, or it would reveal that a hidden refusal has the id.
    if (context.user?.isMonitor === false)
      this.#skipRefusals('no_permission', "the refusals of other users' clients: they need the monitoring tag")
    const visible = await permitted(
      context,
      matches,
      ({ entry, label }) => seesEntry(context, entry) && mayReadRefused(context, entry, label),
    )
    if (visible.size > limit) this.#skipRefusals('limit', `older refusals: the limit of ${limit} was reached`)
    return [...visible]
      .sort((one, other) => one.atMs - other.atMs)
      .slice(-limit)
      .map(foundRefusal)
  }

  async #refusalsOn({ id, name: node, running }: MemberRecord) {
    const { vhost, queue } = this.#input
    const nothing = { matches: [], kept: 0, total: 0 }
    if (!running && id !== this.#context.node.id) {
      this.#skipRefusals('unavailable', `refusals: node ${node} is down`)
      return nothing
    }

    const request = { ...this.#criteria, vhost, queue, limit: FOUND_MAX + 1 }
    const answer = await runOnNode(this.#context, searchRefusals, id, request)
    if (answer.ok)
      return { ...answer.value, matches: answer.value.matches.map((match) => ({ ...match, node })).reverse() }
    this.#skipRefusals('unavailable', `refusals: ${actionErrorText(answer.error)}`)
    return nothing
  }

  #skipRefusals(reason: SkipReason, detail: string): void {
    this.#skippedRefusals.push({ reason, queue: null, detail })
  }
}

function foundRefusal({ entry, atMs, label, node }: RefusedMatch & { readonly node: string }): FoundRefusal {
  const { outcome, cause } = entry
  return {
    ...label,
    state: outcome === 'nack' ? 'nacked' : outcome === 'drop' ? 'dropped' : 'refused',
    time: atMs,
    cause,
    meaning: isCause(cause) ? CAUSES[cause].meaning : null,
    queue: entry.queue || null,
    node,
    user: entry.user || null,
    connection: entry.connection || null,
  }
}
