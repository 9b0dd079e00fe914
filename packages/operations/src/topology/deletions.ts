/** Deletes queues and exchanges. The HTTP API takes only the dry runs from here: it deletes in a session, as RabbitMQ does. */
import { COMMIT_QUEUE, isStream, isTransactionQueue, type QueueRecord, roleOf } from '@warren/model'
import { z } from 'zod'
import { effectsOfCommands } from '../effects/command-effects.ts'
import { countsOf } from '../effects/queue-counts.ts'
import { logDeletedQueues } from '../node/deleted-queues.ts'
import { queueRefusal } from '../queues/queue-removal.ts'
import { defineAction, defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import { type Confirmed, queueObject } from '../registry/effects.ts'
import { EXCHANGE, VHOST } from '../registry/fields.ts'

/** The result is the number of ready messages that were deleted. */
export const deleteQueue = defineQueueAction({
  name: 'deleteQueue',
  summary: 'Delete a queue',
  input: z.object({ ifUnused: z.boolean(), ifEmpty: z.boolean() }),
  destroys: true,
  permission: { tag: 'management', queue: 'configure' },
  async run({ app, log, confirmed }, options, queue) {
    const refused = undeletable(queue)
    if (refused !== undefined) return refused
    const outcome = await app.deleteQueue(queue, {
      ...options,
      ifEmpty: options.ifEmpty || mustBeEmpty(queue, confirmed),
    })
    if (outcome.ok) logDeletedQueues(log, 'deleted by an operator', [queue])
    return outcome.ok ? outcome : queueRefusal(app, queue, outcome.error)
  },
  async dryRun(context, { ifUnused, ifEmpty }, queue) {
    const refused = undeletable(queue)
    if (refused !== undefined) return refused
    const numbers = ifUnused || ifEmpty ? (await countsOf(context, [queue])).get(queue.uid) : undefined
    const { consumers = 0, messagesReady = 0, messagesDeadLettered = 0 } = numbers ?? {}
    if (ifUnused && consumers > 0) return queueRefusal(context.app, queue, { kind: 'inUse' })
    if (ifEmpty && messagesReady + messagesDeadLettered > 0)
      return queueRefusal(context.app, queue, { kind: 'notEmpty' })
    const { vhost, name, uid } = queue
    return effectsOfCommands(context, [{ kind: 'deleteQueue', vhost, name, uid, force: true }])
  },
  commands: [
    {
      name: 'delete_queue',
      section: 'Queues',
      summary: 'Deletes a queue',
      usage: '[--vhost <vhost>] <queue_name> [--if-empty|-e] [--if-unused|-u] [--timeout <timeout>]',
      subject: { name: 'queue_name', text: 'Name of the queue' },
      options: [
        { flags: '-e, --if-empty', text: 'only when it has no messages ready for delivery' },
        { flags: '-u, --if-unused', text: 'only when it has no consumers' },
      ],
      output: { kind: 'text', text: 'Queue was successfully deleted with {value.ready_messages} ready messages' },
      refusesEmpty: 'queue name',
    },
  ],
})

function undeletable({ name }: QueueRecord): Outcome<never> | undefined {
  if (name === COMMIT_QUEUE)
    return refusal('rejected', 'This queue holds the messages of commits in progress, and is deleted with its vhost')
  if (roleOf(name).isDeletable) return undefined
  const contents = isTransactionQueue(name) ? 'transactions' : 'scheduled messages'
  return refusal('rejected', `This queue holds the ${contents} of an exchange, and is deleted with that exchange`)
}

/**
 * True if the deletion of an empty queue was confirmed. Its leader then checks that again, so a message that arrives
 * after the dry run is not lost. A stream has no such check.
 */
export function mustBeEmpty(queue: QueueRecord, confirmed: Confirmed | undefined): boolean {
  return confirmed !== undefined && !isStream(queue) && !confirmed.namesMessagesOf(queueObject(queue))
}

export const deleteExchange = defineAction({
  name: 'deleteExchange',
  summary: 'Delete an exchange',
  input: z.object({ vhost: VHOST, name: EXCHANGE, ifUnused: z.boolean() }),
  destroys: true,
  permission: {
    tag: 'management',
    resources: ({ name }) => [{ access: 'configure', kind: 'exchange', name }],
    text: 'configure the exchange',
  },
  run: ({ app }, exchange) => app.propose({ kind: 'deleteExchange', ...exchange }),
  dryRun: (context, exchange) => effectsOfCommands(context, [{ kind: 'deleteExchange', ...exchange }]),
})
