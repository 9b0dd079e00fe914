/** The commands that show messages without consuming them, and those on the jobs that move or delete messages. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { QueueRecord } from '@warren/model'
import {
  type ActionInput,
  browseMessages,
  findJob,
  forgetDamaged,
  type JobFacts,
  jobShortfall,
  listDamaged,
  listJobs,
  type MessageFilter,
  type MoveDestination,
  type MoveForecast,
  moveMessages,
  parseSelection,
  restoreDropped,
  scheduleQueue,
  showMessage,
  stopJob,
} from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { accepted, actionCommand, exchangeArgument, queueArgument, rowsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  allowOptions,
  CommandRefusal,
  type ControlCommand,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  numberOption,
  textOption,
} from '../../adapter/command.ts'
import { badArgument, refused } from '../../adapter/failures.ts'

const FILTER_OPTIONS = ['contains', 'routing-key', 'header']
const SELECTION_OPTIONS = ['all', 'first', 'indexes', ...FILTER_OPTIONS]
const JOB_OPTIONS: readonly string[] = [...SELECTION_OPTIONS, 'rate', 'dry-run', 'wait']
const DESTINATION_OPTIONS: readonly string[] = ['to-queue', 'to-exchange', 'to-key', 'to-origin', 'delete']
const POLL_MS = 100
const PROGRESS_EVERY_MS = 1_000

const MOVE = moveCommand(destinationOf, DESTINATION_OPTIONS)
const RESTORE = actionCommand(restoreDropped, {
  arguments: 1,
  input: ({ request }) => jobOptions(request, 'all'),
  reply: jobReply,
  refused: (error) => (error.kind === 'missing' ? refused(error.text.replace(/^queue/, 'Queue')) : undefined),
})

export const MESSAGE_COMMANDS: ControlCommandTable = {
  list_messages: browseCommand(queueArgument),
  list_scheduled_messages: browseCommand(scheduleArgument),
  show_message: actionCommand(showMessage, {
    arguments: 2,
    input: ({ request }, _queue, index) => ({ index: Number(index), ...payloadForm(request) }),
    reply: done,
    refused: ({ kind }) => (kind === 'invalid' ? badArgument('the index must be an integer') : undefined),
  }),
  list_damaged_messages: {
    needs: 'running',
    arguments: 0,
    async run(context) {
      const { rows, warnings } = await listDamaged(context)
      for (const row of rows) context.emitRow(row)
      return done({ warnings })
    },
  },
  forget_damaged_messages: actionCommand(forgetDamaged, { arguments: 1, input: () => ({}), reply: done }),
  move_messages: MOVE,
  redrive: moveCommand(() => ({ kind: 'origin' }), []),
  restore_dropped: RESTORE,
  // ctl uses these names for options that an older node would misread.
  move_messages_strict: MOVE,
  restore_dropped_strict: RESTORE,
  cancel_scheduled_messages: actionCommand(moveMessages, {
    arguments: 1,
    queue: scheduleArgument,
    input: ({ request }) => ({ ...jobOptions(request, 'refuse'), to: { kind: 'nowhere' } as const, isCopy: false }),
    reply: jobReply,
  }),
  list_jobs: { needs: 'running', arguments: 0, run: async (context) => rowsReply(context, await listJobs(context)) },
  stop_job: {
    needs: 'running',
    arguments: 1,
    async run(context, id) {
      return accepted(await stopJob(context, id)) === null ? refused(`Job ${id} not found`) : DONE
    },
  },
}

/** The queue of the delayed-message exchange that the first argument names. Throws CommandRefusal. */
async function scheduleArgument(context: AppContext): Promise<QueueRecord> {
  const exchange = await exchangeArgument(context)
  return accepted(scheduleQueue(context.app.metadata, exchange))
}

function browseCommand(queue: (context: AppContext) => Promise<QueueRecord>): ControlCommand {
  return actionCommand(browseMessages, {
    arguments: 1,
    queue,
    input: ({ request }) => ({
      ...filterOptions(request),
      ...payloadForm(request),
      from: textOption(request, 'from'),
      count: numberOption(request, 'count'),
      isBackwards: flagOption(request, 'newest-first'),
    }),
    reply: ({ items, next, scanned }, context) =>
      rowsReply(
        context,
        items,
        next === null ? [] : [`${scanned} messages were scanned; continue with --from ${next}`],
      ),
    // The text begins with the name of the option.
    refused: (error) => (error.kind === 'invalid' ? badArgument(`--${error.text}`) : undefined),
  })
}

function filterOptions(request: ControlRequest): MessageFilter {
  const [contains, routingKey, header] = ['contains', 'routing-key', 'header'].map((name) => textOption(request, name))
  return { contains, routingKey, headers: header === undefined ? undefined : headerOf(header) }
}

/** `name=value`, or a name alone. */
function headerOf(text: string): { readonly [name: string]: string } {
  const at = text.indexOf('=')
  return at < 0 ? { [text]: '' } : { [text.slice(0, at)]: text.slice(at + 1) }
}

function payloadForm(request: ControlRequest): { readonly truncate: number | undefined; readonly isBase64: boolean } {
  return { truncate: numberOption(request, 'truncate'), isBase64: flagOption(request, 'base64') }
}

function moveCommand(to: (request: ControlRequest) => MoveDestination, options: readonly string[]): ControlCommand {
  return actionCommand(moveMessages, {
    arguments: 1,
    input: ({ request }) => ({
      to: to(request),
      ...jobOptions(request, 'all', [...options, 'copy']),
      isCopy: flagOption(request, 'copy'),
    }),
    reply: jobReply,
  })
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
function jobOptions(
  request: ControlRequest,
  withoutSelection: 'all' | 'refuse',
  otherOptions: readonly string[] = [],
): ActionInput<typeof restoreDropped> {
  allowOptions(request, [...JOB_OPTIONS, ...otherOptions])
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
  return { select: select.value, isDryRun: flagOption(request, 'dry-run'), rate }
}

function filterOf(request: ControlRequest): MessageFilter | undefined {
  if (FILTER_OPTIONS.every((name) => request.options[name] === undefined)) return undefined
  const header = textOption(request, 'header')
  // `--header customer=$UNSET` must not select the messages of all customers.
  if (header !== undefined && /^[^=]+=$/.test(header)) {
    throw new CommandRefusal(
      badArgument(`--header ${header} has no value; use --header ${header.slice(0, -1)} to match any value`),
    )
  }
  return filterOptions(request)
}

function destinationOf(request: ControlRequest): MoveDestination {
  const [queue, exchange, routingKey] = ['to-queue', 'to-exchange', 'to-key'].map((name) => textOption(request, name))
  const isOrigin = flagOption(request, 'to-origin')
  const isDeletion = flagOption(request, 'delete')
  if ([queue !== undefined, exchange !== undefined, isOrigin, isDeletion].filter(Boolean).length !== 1) {
    throw new CommandRefusal(badArgument('specify exactly one of --to-queue, --to-exchange, --to-origin and --delete'))
  }
  if (routingKey !== undefined && exchange === undefined) {
    throw new CommandRefusal(badArgument('--to-key requires --to-exchange'))
  }
  if (isDeletion) return { kind: 'nowhere' }
  if (queue !== undefined) return { kind: 'queue', name: queue }
  if (exchange === undefined) return { kind: 'origin' }
  return {
    kind: 'exchange',
    name: exchange === 'amq.default' ? '' : exchange,
    ...(routingKey === undefined ? {} : { routingKey }),
  }
}
