/** Messages that consumers cannot receive yet: retained dropped messages, scheduled messages and retry delays. */

import { ok } from '@warren/kernel'
import {
  delayQueueName,
  droppedQueueName,
  type ExchangeRecord,
  type Metadata,
  type QueueRecord,
  retainedFrom,
  SCHEDULE_QUEUE,
  servedResource,
} from '@warren/model'
import { z } from 'zod'
import { browseMessages, pageRows } from '../messages/browse-messages.ts'
import { BROWSE_OPTIONS, BROWSE_USAGE, JOB_OPTIONS, MESSAGE_COLUMNS } from '../messages/message-options.ts'
import type { MoveDestination } from '../node/jobs.ts'
import type { Place } from '../node/node-control.ts'
import { messagesIn, queueNumbers } from '../queues/queue-view.ts'
import { defineAction, defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import { VHOSTS } from '../registry/fields.ts'
import { runOnQueue } from '../registry/run-action.ts'
import { JOB_FORM, RESTORE_FORM } from './move-bodies.ts'
import { dryRunOfMove, moveMessages, toPublishTo } from './move-messages.ts'
import { JOB_INPUT, type MOVE_INPUT } from './move-order.ts'

type RetainedRow = {
  readonly vhost: string
  readonly queue: string
  /** Null if the leader does not respond. */
  readonly messages: number | null
  readonly message_bytes: number | null
  /** The internal queue that holds the messages. */
  readonly internal_queue: string
  /** The former name of `internal_queue`. */
  readonly kept_in: string
}

/** One row for each of the queues that has retained a dropped message. */
async function listRetained(
  place: Place,
  queues: Iterable<QueueRecord>,
): Promise<{ readonly rows: readonly RetainedRow[]; readonly warnings: readonly string[] }> {
  const warnings: string[] = []
  const records = [...queues].filter(({ name }) => retainedFrom(name) !== undefined)
  const numbers = await queueNumbers(place, records, { contents: false, warnings })
  const rows = records.map(({ uid, vhost, name }) => {
    const found = numbers.get(uid)
    const messages = found === undefined ? null : messagesIn(found)
    const bytes = found === undefined ? null : found.messageBytesReady + found.messageBytesUnacknowledged
    return {
      vhost,
      queue: retainedFrom(name) ?? '',
      messages,
      message_bytes: bytes,
      internal_queue: name,
      kept_in: name,
    }
  })
  return { rows, warnings }
}

/** Nothing can be published to the queue of a delayed or transactional exchange, so its messages go to that exchange. */
function originOf(name: string): MoveDestination {
  if (name === SCHEDULE_QUEUE) return { kind: 'origin' } // Each message has an exchange of its own.
  const served = servedResource(name)
  return served?.kind === 'exchange' ? { kind: 'exchange', name: served.name } : { kind: 'queue', name }
}

type JobInput = z.output<typeof JOB_INPUT>

function restoring(input: JobInput, { name }: QueueRecord): z.output<typeof MOVE_INPUT> {
  return { ...input, to: originOf(name), isCopy: false }
}

function cancelling(input: JobInput): z.output<typeof MOVE_INPUT> {
  return { ...input, to: { kind: 'nowhere' }, isCopy: false }
}

/** Calls `act` with the internal queue that has the retained dropped messages of a queue. */
async function withRetained<Value>(
  { app }: Place,
  { vhost, name }: QueueRecord,
  act: (retained: QueueRecord) => Promise<Outcome<Value>>,
): Promise<Outcome<Value>> {
  const retained = app.metadata.queue(vhost, droppedQueueName(name))
  return retained === undefined ? refusal('missing', `queue '${name}' has no retained dropped messages`) : act(retained)
}

export const restoreDropped = defineQueueAction({
  name: 'restoreDropped',
  summary: 'Restore retained dropped messages to their queue',
  input: JOB_INPUT,
  changesMessages: true,
  destroys: true,
  permission: {
    tag: 'management',
    queue: 'read',
    resources: (_input, _metadata, { name }) => toPublishTo(originOf(name)),
    text: 'read and publish to the queue',
  },
  dryRun: (context, input, queue) =>
    withRetained(context, queue, (retained) => dryRunOfMove(context, restoring(input, queue), retained)),
  run: (context, input, queue) =>
    withRetained(context, queue, (retained) => runOnQueue(context, moveMessages, retained, restoring(input, queue))),
  route: { at: 'POST /queues/:vhost/:name/dropped/restore', section: 'Messages', body: RESTORE_FORM, responds: 'json' },
  commands: [
    {
      name: 'restore_dropped',
      section: 'Queues',
      summary: 'Returns retained dropped messages to their queue',
      subject: { name: 'queue', text: 'Name of the queue that dropped the messages' },
      options: JOB_OPTIONS,
      banner: "Restoring dropped messages of queue '<queue>' in vhost '{vhost}' ...",
      output: { kind: 'json' },
      refusesUnknownOptions: true,
    },
  ],
})

/** The result is the number of messages that became ready. */
export const endRetryDelays = defineQueueAction({
  name: 'endPauses', // The name is sent to other nodes, so it must not change.
  summary: 'End the retry delay of all delayed messages in a queue',
  changesMessages: true,
  destroys: false,
  permission: { tag: 'management', queue: 'read' },
  runsOn: 'queueLeader',
  run: ({ app }, _input, uid) => ok(app.leaderQueue(uid)?.endRetryDelays() ?? 0),
  route: {
    at: 'DELETE /queues/:vhost/:name/retry-delays',
    section: 'Messages',
    responds: 'json',
    wrapIn: 'messages',
  },
  commands: [
    {
      name: 'end_retry_delays',
      aliases: ['end_pauses'],
      sentAs: 'end_pauses',
      section: 'Queues',
      summary: 'Ends the retry delay of all delayed messages in a queue (delayed-retry)',
      banner: "Ending retry delays in queue '<queue>' in vhost '{vhost}' ...",
      output: { kind: 'text', text: '{value} messages are ready' },
    },
  ],
})

/** The internal queue that holds the messages of a delayed-message exchange until they are due. */
function scheduleQueue(metadata: Metadata, { vhost, name, type }: ExchangeRecord): Outcome<QueueRecord> {
  const queue = type === 'x-delayed-message' ? metadata.queue(vhost, delayQueueName(name)) : undefined
  return queue === undefined
    ? refusal('invalid', `exchange '${name}' in vhost '${vhost}' is not a delayed-message exchange`)
    : ok(queue)
}

export const listDropped = defineAction({
  name: 'listDropped',
  summary: 'List retained dropped messages',
  input: z.object({ vhosts: VHOSTS }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhosts }) {
    const queues = vhosts.toSorted().flatMap((vhost) => {
      const retaining = [...context.app.metadata.queues(vhost)].filter(({ name }) => retainedFrom(name) !== undefined)
      return retaining.sort((one, other) => (one.name < other.name ? -1 : 1))
    })
    return ok(await listRetained(context, queues))
  },
  route: { at: 'GET /dropped /dropped/:vhost', section: 'Messages', responds: 'paged', field: 'rows' },
  commands: [
    {
      name: 'list_dropped',
      section: 'Queues',
      summary: 'Lists queues that retain dropped messages (retain-dropped), with message counts',
      banner: "Listing retained dropped messages in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        field: 'rows',
        preset: 'queue messages message_bytes internal_queue',
        columns: 'queue messages message_bytes internal_queue kept_in',
        formerNames: { internal_queue: 'kept_in' },
      },
      catchesUp: 'orWarns',
    },
  ],
})

/** Listing and cancelling need the read permission on the exchange, as getting and purging do on a queue. */
export const browseScheduled = defineQueueAction({
  name: 'browseScheduled',
  summary: 'Browse the scheduled messages of a delayed exchange',
  input: browseMessages.input,
  destroys: false,
  permission: { tag: 'management', exchange: 'read' },
  queueOf: scheduleQueue,
  run: (context, input, queue) => runOnQueue(context, browseMessages, queue, input),
  commands: [
    {
      name: 'list_scheduled_messages',
      section: 'Queues',
      summary: 'Lists the scheduled messages of a delayed-message exchange with their due times',
      usage: `[--vhost <vhost>] <exchange> ${BROWSE_USAGE}`,
      subject: { name: 'exchange', text: 'Name of the delayed-message exchange' },
      options: BROWSE_OPTIONS,
      banner: "Listing scheduled messages of exchange '<exchange>' in vhost '{vhost}' ...",
      output: {
        kind: 'list',
        preset: 'index state due routing_key payload_bytes payload',
        columns: MESSAGE_COLUMNS,
        kinds: { due: 'time', arrived: 'time', expires: 'time' },
        rows: pageRows,
      },
      errors: { invalid: '--{error}' },
    },
  ],
})

export const cancelScheduled = defineQueueAction({
  name: 'cancelScheduled',
  summary: 'Cancel scheduled messages',
  input: JOB_INPUT,
  changesMessages: true,
  destroys: true,
  permission: { tag: 'management', exchange: 'read' },
  queueOf: scheduleQueue,
  dryRun: (context, input, queue) => dryRunOfMove(context, cancelling(input), queue),
  run: (context, input, queue) => runOnQueue(context, moveMessages, queue, cancelling(input)),
  route: { at: 'POST /exchanges/:vhost/:name/scheduled/cancel', section: 'Messages', body: JOB_FORM, responds: 'json' },
  commands: [
    {
      name: 'cancel_scheduled_messages',
      section: 'Queues',
      summary: 'Deletes scheduled messages of a delayed-message exchange; requires --all or another selection',
      subject: { name: 'exchange', text: 'Name of the delayed-message exchange' },
      options: JOB_OPTIONS,
      banner: "Cancelling scheduled messages of exchange '<exchange>' in vhost '{vhost}' ...",
      output: { kind: 'json' },
      refusesUnknownOptions: true,
    },
  ],
})
