/** The commands that start a job which moves or deletes messages, and report its progress. */

import { setTimeout as sleep } from 'node:timers/promises'
import {
  type ActionInput,
  cancelScheduled,
  findJob,
  headerFilter,
  type JobFacts,
  jobShortfall,
  type MessageFilter,
  type MoveDestination,
  type MoveForecast,
  moveMessages,
  parseDestination,
  parseSelection,
  restoreDropped,
} from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { actionCommand } from '../../adapter/action-command.ts'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommandTable,
  done,
  flagOption,
  numberOption,
  textOption,
} from '../../adapter/command.ts'
import { badArgument, refused } from '../../adapter/failures.ts'

const FILTER_OPTIONS = ['contains', 'routing-key', 'header']
const SELECTION_OPTIONS = ['all', 'first', 'indexes', ...FILTER_OPTIONS]
const POLL_MS = 100
const PROGRESS_EVERY_MS = 1_000

const MOVE = actionCommand(moveMessages, {
  input: ({ request }, { isCopy }) => ({ to: destinationOf(request), ...jobOptions(request, 'all'), isCopy }),
  reply: jobReply,
})
const RESTORE = actionCommand(restoreDropped, {
  input: ({ request }) => jobOptions(request, 'all'),
  reply: jobReply,
  refused: (error) => (error.kind === 'missing' ? refused(error.text.replace(/^queue/, 'Queue')) : undefined),
})

export const MESSAGE_COMMANDS: ControlCommandTable = {
  move_messages: MOVE,
  redrive: actionCommand(moveMessages, {
    input: ({ request }, { isCopy }) => ({ to: { kind: 'origin' } as const, ...jobOptions(request, 'all'), isCopy }),
    reply: jobReply,
  }),
  restore_dropped: RESTORE,
  cancel_scheduled_messages: actionCommand(cancelScheduled, {
    input: ({ request }) => jobOptions(request, 'refuse'),
    reply: jobReply,
  }),
}

async function jobReply(
  started: JobFacts | MoveForecast,
  context: AppContext,
  { select }: ActionInput<typeof restoreDropped>,
): Promise<ControlReply> {
  if (!('id' in started) || !flagOption(context.request, 'wait')) return done(started)
  const job = await awaitJob(context, started)
  const warnings = jobShortfall(job, select)
  return done({ ...job, complete: warnings.length === 0, warnings })
}

/** Polls until the job has ended, and reports its progress. Throws CommandRefusal if its outcome cannot be known. */
async function awaitJob(context: AppContext, started: JobFacts): Promise<JobFacts> {
  let job = started
  let reportedAtMs = Number.NEGATIVE_INFINITY
  while (job.state === 'running') {
    if (performance.now() - reportedAtMs >= PROGRESS_EVERY_MS) {
      reportedAtMs = performance.now()
      const { id, done, total, skipped, failed } = job
      context.emitRow({ progress: `Job ${id}: ${done} of ${total} done, ${skipped} skipped, ${failed} failed` })
    }
    await sleep(POLL_MS)
    const found = context.node.app() === undefined ? undefined : await findJob(context, job.id)
    if (found === undefined) {
      const text = `Lost track of job ${job.id} after ${job.done} messages: a node stopped or did not respond. Check list_jobs before retrying.`
      throw new CommandRefusal(refused(text))
    }
    job = found
  }
  return job
}

/** `withoutSelection` is what happens if no option selects messages. */
function jobOptions(request: ControlRequest, withoutSelection: 'all' | 'refuse'): ActionInput<typeof restoreDropped> {
  const hasSelection = SELECTION_OPTIONS.some((name) => request.options[name] !== undefined)
  const select = parseSelection({
    all: hasSelection ? flagOption(request, 'all') : withoutSelection === 'all',
    first: numberOption(request, 'first'),
    indexes: textOption(request, 'indexes')
      ?.split(',')
      .map((index) => (/^\s*\d+\s*$/.test(index) ? Number(index) : Number.NaN)),
    filter: filterOf(request),
  })
  if (!select.ok) throw new CommandRefusal(badArgument(select.error))
  const rate = numberOption(request, 'rate') || undefined
  return { select: select.value, isDryRun: false, rate }
}

function filterOf(request: ControlRequest): MessageFilter | undefined {
  if (FILTER_OPTIONS.every((name) => request.options[name] === undefined)) return undefined
  const [contains, routingKey, header] = FILTER_OPTIONS.map((name) => textOption(request, name))
  // `--header customer=$UNSET` must not select the messages of all customers.
  if (header !== undefined && /^[^=]+=$/.test(header)) {
    throw new CommandRefusal(
      badArgument(`--header ${header} has no value; use --header ${header.slice(0, -1)} to match any value`),
    )
  }
  return { contains, routingKey, headers: header === undefined ? undefined : headerFilter(header) }
}

function destinationOf(request: ControlRequest): MoveDestination {
  const [queue, exchange, routingKey] = ['to-queue', 'to-exchange', 'to-key'].map((name) => textOption(request, name))
  const [origin, nowhere] = [flagOption(request, 'to-origin'), flagOption(request, 'delete')]
  const to = parseDestination({ queue, exchange, routingKey, origin, nowhere })
  if (to.ok) return to.value
  const choice = 'specify exactly one of --to-queue, --to-exchange, --to-origin and --delete'
  throw new CommandRefusal(badArgument(to.error === 'notOne' ? choice : '--to-key requires --to-exchange'))
}
