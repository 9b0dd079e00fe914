/** Jobs that move or delete messages: move_messages redrive restore_dropped cancel_scheduled_messages list_jobs stop_job. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import {
  findJob,
  isInvalidMove,
  type JobFacts,
  jobShortfall,
  listJobs,
  type MoveDestination,
  type MoveForecast,
  type MoveRefusal,
  type MoveSelection,
  moveMessages,
  moveRefusalText,
  restoreRetained,
  stopJob,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type AppContext,
  allowOptions,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  flagOption,
} from '../../adapter/command.ts'
import { badArgument, queueRefusal, refused } from '../../adapter/failures.ts'
import { findQueue } from '../queues/queue-commands.ts'
import { findScheduleQueue } from './message-commands.ts'
import { DESTINATION_OPTIONS, destinationOf, JOB_OPTIONS, jobOptions } from './move-options.ts'

export const MOVE_COMMANDS: ControlCommandTable = {
  move_messages: { needs: 'running', run: moveToDestination },
  redrive: { needs: 'running', run: (context) => move(context, { kind: 'origin' }, ['copy']) },
  restore_dropped: { needs: 'running', run: restoreDropped },
  // ctl uses these names for options that an older node would misread.
  move_messages_strict: { needs: 'running', run: moveToDestination },
  restore_dropped_strict: { needs: 'running', run: restoreDropped },
  cancel_scheduled_messages: { needs: 'running', run: cancelScheduled },
  list_jobs: {
    needs: 'running',
    async run(context) {
      exactArguments(context.request, 0)
      for (const job of await listJobs(context)) context.emitRow(job)
      return DONE
    },
  },
  stop_job: {
    needs: 'running',
    async run(context) {
      const [id = ''] = exactArguments(context.request, 1)
      const stopped = await stopJob(context, id)
      if (!stopped.ok) return refused(stopped.error.text)
      return stopped.value === null ? refused(`Job ${id} not found`) : DONE
    },
  },
}

const POLL_MS = 100
const PROGRESS_EVERY_MS = 1_000

function moveToDestination(context: AppContext): Promise<ControlReply> {
  return move(context, destinationOf(context.request), [...DESTINATION_OPTIONS, 'copy'])
}

async function move(context: AppContext, to: MoveDestination, options: readonly string[]): Promise<ControlReply> {
  const { request } = context
  allowOptions(request, [...JOB_OPTIONS, ...options])
  const order = { ...jobOptions(request, 'all'), to, isCopy: flagOption(request, 'copy') }
  return answer(context, order.select, await moveMessages(context, await sourceQueue(context), order))
}

async function restoreDropped(context: AppContext): Promise<ControlReply> {
  allowOptions(context.request, JOB_OPTIONS)
  const order = jobOptions(context.request, 'all')
  const record = await sourceQueue(context)
  const outcome = await restoreRetained(context, record, order)
  if (outcome.ok) return answer(context, order.select, outcome)
  const { error } = outcome
  if (error.kind === 'nothingKept') return refused(`Queue '${record.name}' has no retained dropped messages`)
  return answer(context, order.select, { ok: false, error })
}

async function cancelScheduled(context: AppContext): Promise<ControlReply> {
  allowOptions(context.request, JOB_OPTIONS)
  exactArguments(context.request, 1)
  const order = { ...jobOptions(context.request, 'refuse'), to: { kind: 'nowhere' } } as const
  return answer(context, order.select, await moveMessages(context, await findScheduleQueue(context), order))
}

async function sourceQueue(context: AppContext): Promise<QueueRecord> {
  exactArguments(context.request, 1)
  const record = await findQueue(context)
  if (record === undefined) throw new CommandRefusal(queueRefusal('Queue not found'))
  return record
}

async function answer(
  context: AppContext,
  select: MoveSelection,
  outcome: Result<JobFacts | MoveForecast, MoveRefusal>,
): Promise<ControlReply> {
  if (!outcome.ok) return (isInvalidMove(outcome.error) ? badArgument : refused)(moveRefusalText(outcome.error))
  if (!('id' in outcome.value) || !flagOption(context.request, 'wait')) return done(outcome.value)
  const job = await awaitJob(context, outcome.value)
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
    if (found?.ok !== true || found.value === null) {
      const text = `Lost track of job ${job.id} after ${job.done} messages: a node stopped or did not respond. Check list_jobs before retrying.`
      throw new CommandRefusal(refused(text))
    }
    job = found.value
  }
  return job
}
