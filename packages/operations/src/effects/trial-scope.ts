/** Lets a trial copy only the queues that its command concerns, so that its cost does not grow with the vhost. */
import {
  type Command,
  compilePolicyPattern,
  type Metadata,
  type MetadataEvent,
  type QueueRecord,
  type QueueSelection,
} from '@warren/model'
import { linkSubjectsOf } from '@warren/shovel'
import { deadLetterTargets } from './dead-letter-targets.ts'

/** Undefined if the trial needs all queues. Otherwise its result holds only if it `staysWithinQueues`. */
export function concernedQueues(
  metadata: Metadata,
  commands: readonly Command[],
  only?: QueueSelection,
): QueueSelection | undefined {
  const [command] = commands
  const isChanged = command === undefined || commands.length > 1 ? undefined : (only ?? changedBy(command))
  if (isChanged === undefined) return undefined
  // A federated queue that the copy lacked would appear to lose its link.
  const federated = new Set<string>(Array.from(linkSubjectsOf(metadata), ({ name }) => name))
  return (queue) => isChanged(queue) || federated.has(queue.name)
}

function changedBy(command: Command): QueueSelection | undefined {
  if (command.kind === 'deleteQueue') return ({ name }) => name === command.name
  const hasPolicy =
    (name: string): QueueSelection =>
    ({ policy, operatorPolicy }) =>
      policy === name || operatorPolicy === name
  if (command.kind === 'clearPolicy' || command.kind === 'clearOperatorPolicy') return hasPolicy(command.name)
  if (command.kind !== 'setPolicy' && command.kind !== 'setOperatorPolicy') return undefined

  const pattern = compilePolicyPattern(command.pattern)
  const hadPolicy = hasPolicy(command.name)
  return (queue) => hadPolicy(queue) || (pattern.ok && pattern.value.matches(queue.name))
}

/**
 * False if the effects depend on queues that a partial copy may lack: an auto-delete exchange may have other bindings,
 * and dead-lettered messages may have other sources and targets. `remaining` are the copy's queues after the `events`.
 */
export function staysWithinQueues(
  metadata: Metadata,
  remaining: readonly QueueRecord[],
  events: readonly MetadataEvent[],
): boolean {
  if (remaining.some(({ settings }) => settings.deadLetterExchange !== undefined)) return false
  const isDeadLetterTarget = deadLetterTargets(metadata)
  return events.every((event) => {
    if (event.kind === 'queueDeleted') return !isDeadLetterTarget(event.queue)
    if (event.kind === 'exchangeChanged') return event.exchange.alternateExchange === event.before.alternateExchange
    return event.kind !== 'exchangeDeleted'
  })
}
