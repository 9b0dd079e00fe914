/** Purges queues for ctl. The HTTP API purges through a session of its user, as RabbitMQ does. */
import type { QueueError } from '@warren/broker'
import { assertNever } from '@warren/kernel'
import { type QueueRecord, roleOf } from '@warren/model'
import type { AppControl } from '../node/node-control.ts'
import { defineQueueAction, type Outcome, refusal, unavailable } from '../registry/action.ts'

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

export function queueRefusal(app: AppControl, { leader, name, vhost }: QueueRecord, error: QueueError): Outcome<never> {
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
