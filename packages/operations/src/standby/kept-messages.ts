/** The confirmed messages that only the old site had at a promotion: list, republish and discard. */

import { ok } from '@warren/kernel'
import { MAY_UNDO_DELETION, type SavedEntry, type SavedList, type SavedSelection } from '@warren/salvage'
import { z } from 'zod'
import { type ActionContext, defineAction, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { parseName } from '../registry/entry-points.ts'
import { effectsOf, verdictOn } from './republish-effects.ts'
import { CHANGE_COMMAND, counted, DRY_RUN, DRY_RUN_OPTION, pollUntilDone, type WaitStep } from './standby-parts.ts'
import { STANDBY_SECTION } from './standby-status.ts'

/** A report has this many lines about queues, and counts the others. */
const LINES_MAX = 20

/** The names are not looked up, because the vhost or queue may have been deleted since. */
const SELECTION = z.object({
  vhost: z.string().optional().describe('Default: all virtual hosts'),
  queue: z.string().optional().describe('The name of a queue or stream. Default: all'),
})
const DECISION = SELECTION.extend({
  all: z.boolean().default(false).describe('Select every kept message, instead of a vhost or queue'),
  dry_run: DRY_RUN,
})
const REPUBLISHING = DECISION.extend({
  force: z
    .boolean()
    .default(false)
    .describe('Also republish messages whose compaction key or retained topic may have been deleted since'),
})

const QUEUE_OPTION = { flags: '--queue <queue>', text: 'only this queue or stream', parse: parseName('queue name') }
const ALL_OPTION = { flags: '--all', text: 'the messages of all virtual hosts' }

export type KeptEntry = {
  readonly vhost: string
  readonly queue: string
  readonly kind: 'queue' | 'stream'
  readonly node: string
  readonly messages: number
  readonly bytes: number
  /** The messages republished since the node started. */
  readonly published: number
  /** `comparing`: the number is not final yet. `kept`: an operator must decide. `waiting`: they are republished as soon as possible. */
  readonly state: 'comparing' | 'kept' | 'waiting' | 'publishing'
  /** Why the messages are not being republished, or empty. */
  readonly reason: string
  /** Only in a dry run of republishing, and only if the node could check the messages. */
  readonly effects?: KeptEffects
}

/** What republishing would do now, other than append each message. */
export type KeptEffects = {
  /** The messages that would stay kept until `reason` no longer holds. */
  readonly waiting: number
  readonly reason: string
  /** The messages that would be skipped, because their compaction key has a newer value. */
  readonly superseded: number
  /** The messages whose TTL has passed. */
  readonly expired: number
  /** The stream would exceed its size limit, and lose its oldest messages. */
  readonly removes_older: boolean
  /** A compaction key or retained topic that was deleted since may get its kept value back. */
  readonly may_restore_keys: boolean
  /** The queue or stream would be declared again. */
  readonly declares: boolean
}

export type KeptDecision = {
  readonly outcome: 'dry_run' | 'republishing' | 'republished' | 'discarded'
  /** The selected messages, before the decision. */
  readonly messages: number
  readonly entries: readonly KeptEntry[]
  /** The messages of deleted queues, which are republished only if their queue is named. */
  readonly skipped: readonly KeptEntry[]
  /** The nodes that did not respond. The decision does not cover the messages that only they have. */
  readonly unanswered_nodes: readonly string[]
  readonly message: string
}

export const listKeptMessages = defineAction({
  name: 'listKeptMessages',
  summary: 'List the messages that only the old site had at a promotion, by queue and node',
  input: SELECTION,
  destroys: false,
  permission: { tag: 'administrator' },
  async run({ app }, selection) {
    const list = await app.savedMessages.list(selectionOf(selection))
    const entries: readonly KeptEntry[] = list.entries
    return ok({ entries, warnings: list.unanswered.map(unansweredText) })
  },
  route: { at: 'GET /kept-messages', section: STANDBY_SECTION, responds: 'list', field: 'entries', warns: true },
  commands: [
    {
      name: 'list_kept_messages',
      section: 'Standby site',
      summary: 'Lists the messages that only the old site had at a promotion, by queue and node',
      coversAllVhosts: true,
      options: [QUEUE_OPTION],
      banner: 'Listing kept messages ...',
      output: {
        kind: 'list',
        field: 'entries',
        preset: 'vhost queue node messages bytes state reason',
        columns: 'vhost queue kind node messages bytes published state reason',
        hasHeaderIfEmpty: true,
      },
    },
  ],
})

export const republishKeptMessages = defineAction({
  name: 'republishKeptMessages',
  summary: 'Republish kept messages to the ends of their queues and streams',
  input: REPUBLISHING.extend({ wait: z.boolean().default(false) }),
  destroys: 'withOwnDryRun',
  permission: { tag: 'administrator' },
  changesMessages: 'fromEitherSite',
  async run(context, input): Promise<Outcome<KeptDecision>> {
    const { savedMessages } = context.app
    const { dry_run: isDryRun, force: isForced, wait } = input
    const decided = await decide(input, (selection) => savedMessages.republish(selection, { isDryRun, isForced }))
    if (!decided.ok) return decided

    const list = decided.value
    if (isDryRun) return ok(decision('dry_run', list, `would be republished. ${verdictOn(list.entries)}`, effectsOf))
    if (!list.isRepublishing) return ok(decision('republished', list, 'republished'))
    if (!wait || context.waiter === undefined)
      return ok(decision('republishing', list, 'will be republished in the background'))

    const kept = await pollUntilDone(context, context.waiter, () => observe(context, input, list))
    if (kept === undefined) return unavailable('Republishing has not finished yet. Follow it with list_kept_messages.')
    if (kept.length > 0) {
      const summary = `${counted(messageCount(kept), 'kept message')} not republished, because ${MAY_UNDO_DELETION}:`
      return refusal('conflict', [summary, ...linesOf(kept, () => [])].join('\n'))
    }
    return ok(decision('republished', list, 'republished'))
  },
  route: {
    at: 'POST /kept-messages/republish',
    section: STANDBY_SECTION,
    responds: 'json',
    body: { schema: REPUBLISHING.strict(), toInput: (body) => ok(body as z.input<typeof REPUBLISHING>) }, // Parsed by the schema.
  },
  commands: [
    {
      ...CHANGE_COMMAND,
      name: 'republish_kept_messages',
      summary: 'Republishes kept messages to the ends of their queues and streams',
      usage: '--all | [--vhost <vhost>] [--queue <queue>] [--dry-run] [--force] [--wait]',
      coversAllVhosts: true,
      options: [
        ALL_OPTION,
        QUEUE_OPTION,
        DRY_RUN_OPTION,
        { flags: '--force', text: 'also republishes messages whose key or topic may have been deleted since' },
        { flags: '--wait', text: 'waits until every message is confirmed' },
      ],
    },
  ],
})

export const discardKeptMessages = defineAction({
  name: 'discardKeptMessages',
  summary: 'Delete kept messages permanently',
  input: DECISION,
  destroys: 'withOwnDryRun',
  permission: { tag: 'administrator' },
  async run({ app }, input): Promise<Outcome<KeptDecision>> {
    const { dry_run: isDryRun } = input
    const decided = await decide(input, (selection) => app.savedMessages.discard(selection, { isDryRun }))
    if (!decided.ok) return decided
    if (isDryRun) return ok(decision('dry_run', decided.value, 'would be lost permanently'))
    return ok(decision('discarded', decided.value, 'discarded'))
  },
  route: { at: 'POST /kept-messages/discard', section: STANDBY_SECTION, responds: 'json' },
  commands: [
    {
      ...CHANGE_COMMAND,
      name: 'discard_kept_messages',
      summary: 'Deletes kept messages permanently',
      usage: '--all | [--vhost <vhost>] [--queue <queue>] [--dry-run]',
      coversAllVhosts: true,
      options: [ALL_OPTION, QUEUE_OPTION, DRY_RUN_OPTION],
    },
  ],
})

/** Neither decision can be undone, so the selection must be explicit. */
async function decide(
  input: z.output<typeof DECISION>,
  apply: (selection: SavedSelection) => Promise<SavedList>,
): Promise<Outcome<SavedList>> {
  const isNarrowed = input.vhost !== undefined || input.queue !== undefined
  if (input.all === isNarrowed) return refusal('invalid', 'select either all messages, or a vhost or queue')
  return ok(await apply(selectionOf(input)))
}

/** As in other commands, a queue without a vhost is in the default vhost. */
function selectionOf({ vhost, queue }: SavedSelection): SavedSelection {
  return { vhost: vhost ?? (queue === undefined ? undefined : '/'), queue }
}

/** Ends with the entries that need `force`. A node that took the decision and no longer responds has not finished either. */
async function observe(
  { node }: ActionContext,
  input: SavedSelection,
  decided: SavedList,
): Promise<WaitStep<readonly SavedEntry[]>> {
  const list = await node.app()?.savedMessages.list(selectionOf(input))
  if (list === undefined) return { progress: `Waiting for the application on node ${node.name} to start ...` }

  const { entries, unanswered, isRepublishing } = list
  const missing = unanswered.filter((name) => decided.entries.some((entry) => entry.node === name))
  if (missing.length > 0) return { progress: `Waiting for ${missing.join(', ')} to respond ...` }
  if (!isRepublishing) return { value: entries.filter(({ reason }) => reason === MAY_UNDO_DELETION) }

  const left = entries.filter(({ state }) => state !== 'kept')
  const reason = left.find((entry) => entry.reason !== '')?.reason
  return { progress: `Messages left: ${messageCount(left)}${reason === undefined ? '' : ` (${reason})`} ...` }
}

function decision(
  outcome: KeptDecision['outcome'],
  list: SavedList,
  consequence: string,
  notesOn: Notes = () => [],
): KeptDecision {
  const { entries, unanswered, skipped = [] } = list
  const messages = messageCount(entries)
  const skippedText = `Not included: ${counted(messageCount(skipped), 'kept message')} of deleted queues. Discard them, or republish with --queue to declare a queue again:`

  const lines = [
    ...(entries.length + skipped.length === 0 ? ['No kept messages were found.'] : []),
    ...(entries.length === 0
      ? []
      : [`${counted(messages, 'kept message')} ${consequence}:`, ...linesOf(entries, notesOn)]),
    ...(skipped.length === 0 ? [] : [skippedText, ...linesOf(skipped, () => [])]),
    ...unanswered.map((name) => `Not included: ${unansweredText(name)}.`),
    ...(outcome === 'dry_run' ? ['This was a dry run: nothing was changed.'] : []),
  ]
  return {
    outcome,
    messages,
    entries: entries.map(keptEntryOf),
    skipped,
    unanswered_nodes: unanswered,
    message: lines.join('\n'),
  }
}

type Notes = (entry: SavedEntry) => readonly string[]

/** An entry with a note is never omitted. */
function linesOf(entries: readonly SavedEntry[], notesOn: Notes): readonly string[] {
  const shown = entries.filter((entry, at) => at < LINES_MAX || notesOn(entry).length > 0)
  const lines = shown.flatMap((entry) => [
    `  ${entry.kind} '${entry.queue}' in vhost '${entry.vhost}', on node ${entry.node}: ${entry.messages}`,
    ...notesOn(entry).map((note) => `    ${note}`),
  ])
  return shown.length < entries.length ? [...lines, `  and ${entries.length - shown.length} more`] : lines
}

function keptEntryOf({ preview, ...entry }: SavedEntry): KeptEntry {
  if (preview === undefined) return entry
  const { removesOlder, mayRestoreKeys, ...effects } = preview
  return { ...entry, effects: { ...effects, removes_older: removesOlder, may_restore_keys: mayRestoreKeys } }
}

function messageCount(entries: readonly SavedEntry[]): number {
  return entries.reduce((sum, { messages }) => sum + messages, 0)
}

function unansweredText(node: string): string {
  return `node ${node} did not respond, and may have more kept messages`
}
