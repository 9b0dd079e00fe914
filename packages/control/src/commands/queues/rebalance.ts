/** rebalance: spreads the leaders of mirrored queues evenly. */
import { QUEUE_TYPE_NAMES, type QueueRecord } from '@warren/model'
import { rebalanceQueues } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, done, exactArguments, patternOption } from '../../adapter/command.ts'
import { refused } from '../../adapter/failures.ts'

const TYPES: ReadonlySet<string> = new Set(['all', ...QUEUE_TYPE_NAMES])

/** Value: the nodes that lead mirrored queues, and how many. */
export async function rebalance(context: AppContext): Promise<ControlReply> {
  const { app, log, request } = context
  const [type = ''] = exactArguments(request, 1)
  if (!TYPES.has(type)) return refused(`type ${type} is not supported. Try one of all, classic, quorum.`)
  const [vhosts, names] = [patternOption(context, 'vhost-pattern'), patternOption(context, 'queue-pattern')]
  const isMeant = ({ vhost, name, settings }: QueueRecord): boolean =>
    (type === 'all' || settings.type === type) && vhosts.matches(vhost) && names.matches(name)
  const outcome = await rebalanceQueues(app, isMeant, log)
  return outcome.ok ? done(outcome.value.map((count) => ({ ...count }))) : refused(outcome.error.text)
}
