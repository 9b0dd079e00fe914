/** Deletes and purges queues for ctl. The HTTP API does both through a session of its user, as RabbitMQ does. */
import type { QueueError } from '@warren/broker'
import { assertNever } from '@warren/kernel'
import { COMMIT_QUEUE, isTransactionQueue, type QueueRecord, roleOf } from '@warren/model'
import { z } from 'zod'
import { logDeletedQueues } from '../node/deleted-queues.ts'
import type { AppControl } from '../node/node-control.ts'
import { defineQueueAction, type Outcome, refusal, unavailable } from '../registry/action.ts'

/** The result is the number of ready messages that were deleted. */
export const deleteQueue = defineQueueAction({
  name: 'deleteQueue',
  summary: 'Delete a queue',
  input: z.object({ ifUnused: z.boolean(), ifEmpty: z.boolean() }),
  permission: { tag: 'management', queue: 'configure' },
  async run({ app, log }, options, queue) {
    if (queue.name === COMMIT_QUEUE)
      return refusal('rejected', 'This queue holds the messages of commits in progress, and is deleted with its vhost')
    if (!roleOf(queue.name).isDeletable) {
      const contents = isTransactionQueue(queue.name) ? 'transactions' : 'scheduled messages'
      return refusal('rejected', `This queue holds the ${contents} of an exchange, and is deleted with that exchange`)
    }
    const outcome = await app.deleteQueue(queue, options)
    if (outcome.ok) logDeletedQueues(log, 'deleted by an operator', [queue])
    return outcome.ok ? outcome : queueRefusal(app, queue, outcome.error)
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

export const purgeQueue = defineQueueAction({
  name: 'purgeQueue',
  summary: 'Purge a queue',
  changesMessages: true,
  permission: { tag: 'management', queue: 'read' },
  async run({ app }, _input, queue) {
    if (!roleOf(queue.name).isReadable) return refusal('rejected', 'Commit or roll back the transactions instead')
    const outcome = await app.purgeQueue(queue)
    return outcome.ok ? outcome : queueRefusal(app, queue, outcome.error)
  },
  commands: [
    {
      name: 'purge_queue',
      section: 'Queues',
      summary: 'Purges a queue (removes all messages in it)',
      usage: '[--vhost <vhost>] <queue> [--timeout <timeout>]',
      banner: "Purging queue '<queue>' in vhost '{vhost}' ...",
    },
  ],
})

function queueRefusal(app: AppControl, { leader, name, vhost }: QueueRecord, error: QueueError): Outcome<never> {
  switch (error.kind) {
    case 'notFound':
      return refusal('missing', 'Queue not found')
    case 'inUse':
    case 'exclusiveUse':
      return refusal('rejected', 'Queue is in use')
    case 'notEmpty':
      return refusal('rejected', 'Queue is not empty')
    case 'leaderDown': {
      const home = app.metadata.member(leader)?.name ?? leader
      return unavailable(`home node '${home}' of queue '${name}' in vhost '${vhost}' is down or inaccessible`)
    }
    case 'timeout':
      return unavailable(
        'The queue leader did not respond in time. Check whether the command was applied before retrying.',
      )
    case 'unavailable':
    case 'selectorRefused':
      return unavailable(error.text)
    default:
      return assertNever(error)
  }
}
