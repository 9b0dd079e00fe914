/** Purges queues for ctl. The HTTP API purges through a session of its user, as RabbitMQ does. */

import type { QueueError } from '@warren/broker'
import { assertNever, ok } from '@warren/kernel'
import { type QueueRecord, roleOf } from '@warren/model'
import { reportPurge } from '../changes/report-purge.ts'
import type { AppControl } from '../node/node-control.ts'
import { type ActionContext, defineQueueAction, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { confirmedRange, messagesText } from '../registry/counted-range.ts'
import { combinedEffects, type FoundEffects } from '../registry/effects.ts'
import { purgeCounted, purgeEffects } from './purge-effects.ts'
import { countWaitingPublishes, purgeWaiting, waitingEffect } from './waiting-publishes.ts'

const PURGED = 'the queue is purged'

export const purgeQueue = defineQueueAction({
  name: 'purgeQueue',
  summary: 'Purge a queue',
  changesMessages: true,
  destroys: true,
  permission: { tag: 'management', queue: 'read' },
  dryRun: (context, _input, queue) => purgeRefusal(context, queue) ?? effectsWithWaiting(context, queue),
  run: async (context, _input, queue) => reportPurge(context, queue, await purge(context, queue)),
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

async function purge(context: ActionContext, queue: QueueRecord): Promise<Outcome<number>> {
  const { app } = context
  const range = purgeRefusal(context, queue) ?? confirmedRange(context, queue)
  if (!range.ok) return range
  if (range.value !== undefined) return purgeCounted(context, queue, range.value)

  // The waiting publishes go first, because they would otherwise move into the queue between the two steps.
  const waitingCount = await purgeWaiting(context, queue)
  const outcome = await app.purgeQueue(queue)
  if (outcome.ok) return ok(outcome.value + waitingCount)
  if (waitingCount === 0) return queueRefusal(app, queue, outcome.error)
  return unavailable(
    `dropped ${messagesText(waitingCount)} that waited for the queue, but the queue itself is unavailable`,
  )
}

/** A purge that is confirmed for a counted range leaves the waiting publishes, which are behind that range. */
async function effectsWithWaiting(context: ActionContext, queue: QueueRecord): Promise<Outcome<FoundEffects>> {
  const [found, waiting] = await Promise.all([
    purgeEffects(context, queue, PURGED),
    countWaitingPublishes(context, [queue]),
  ])
  if (!found.ok) return found
  const count = waiting.sums.get(queue.uid)?.messages ?? 0
  if (found.value.positions === undefined)
    return ok(
      combinedEffects(found.value, { messages: [waitingEffect(queue, count, PURGED)], unknown: waiting.unknown }),
    )
  const note = `${messagesText(count)} without confirms will still arrive, unless the queue is purged without a confirmation.`
  return count === 0 ? found : ok(combinedEffects(found.value, { notes: [note] }))
}

function purgeRefusal({ user }: ActionContext, { name, exclusiveOwner }: QueueRecord): Outcome<never> | undefined {
  if (!roleOf(name).isReadable) return refusal('rejected', 'Commit or roll back the transactions instead')
  // As in RabbitMQ, only ctl may purge the exclusive queue of a connection.
  const isLocked = user !== undefined && exclusiveOwner !== undefined
  return isLocked ? refusal('rejected', 'An exclusive queue can only be purged by its own connection') : undefined
}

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
