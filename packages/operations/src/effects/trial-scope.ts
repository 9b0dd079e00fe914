/** Lets a trial copy only the queues that its command concerns, so that its cost does not grow with the vhost. */
import type { ExchangeName, VhostName } from '@warren/kernel'
import {
  type Command,
  compilePolicyPattern,
  type ExchangeRecord,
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
  const changed = command === undefined || commands.length > 1 ? undefined : (only ?? changedBy(metadata, command))
  if (changed === undefined) return undefined
  // A federated queue that the copy lacked would appear to lose its link.
  return new Set([...changed, ...Array.from(linkSubjectsOf(metadata), ({ name }) => name)])
}

function changedBy(metadata: Metadata, command: Command): Iterable<string> | undefined {
  if (command.kind === 'deleteQueue') return [command.name]
  if (command.kind === 'changeQueue') return [command.name, metadata.queueByUid(command.uid)?.name ?? command.name]
  const isSet = command.kind === 'setPolicy' || command.kind === 'setOperatorPolicy'
  if (!isSet && command.kind !== 'clearPolicy' && command.kind !== 'clearOperatorPolicy') return undefined

  const pattern = isSet ? compilePolicyPattern(command.pattern) : undefined
  const isChanged = ({ name, policy, operatorPolicy }: QueueRecord): boolean =>
    policy === command.name || operatorPolicy === command.name || (pattern?.ok === true && pattern.value.matches(name))
  return [...metadata.queues(command.vhost)].filter(isChanged).map(({ name }) => name)
}

/**
 * False if the effects depend on queues that a partial copy may lack: an auto-delete exchange may have other bindings,
 * and a changed route of dead-lettered messages may have other sources and targets. `copy` is the state after `events`.
 */
export function staysWithinQueues(metadata: Metadata, copy: Metadata, events: readonly MetadataEvent[]): boolean {
  const isDeadLetterTarget = deadLetterTargets(metadata)
  const isNamedAsTarget = ({ vhost, name, former }: QueueRecord): boolean =>
    [metadata, copy].some((state) =>
      [name, ...(former?.names ?? [])].some((each) => state.deadLetterTargets(vhost)?.queues.has(each)),
    )
  const onRoutes = new Map<VhostName, ReadonlySet<string>>()
  const mayGetDeadLetters = ({ vhost, name }: ExchangeRecord): boolean =>
    onRoutes.getOrInsertComputed(vhost, () => deadLetterExchanges(metadata, copy, vhost)).has(name)

  return events.every((event) => {
    if (event.kind === 'queueDeleted') return !isDeadLetterTarget(event.queue)
    if (event.kind === 'queueChanged') {
      const { before, queue } = event
      const hasSameNames = before.name === queue.name && before.former?.names.length === queue.former?.names.length
      return hasSameNames || !(isNamedAsTarget(before) || isNamedAsTarget(queue))
    }
    if (event.kind === 'exchangeChanged')
      return event.exchange.alternateExchange === event.before.alternateExchange || !mayGetDeadLetters(event.exchange)
    return event.kind !== 'exchangeDeleted'
  })
}

/** The exchanges through which a dead-lettered message may pass, before or after the command. */
function deadLetterExchanges(metadata: Metadata, copy: Metadata, vhost: VhostName): ReadonlySet<string> {
  const states = [metadata, copy]
  const reached = new Set(states.flatMap((state) => [...(state.deadLetterTargets(vhost)?.exchanges.keys() ?? [])]))
  // The copy has all bindings between exchanges.
  const bindings = [...copy.bindings(vhost)].filter(({ destination }) => destination.kind === 'exchange')
  const bySource = Map.groupBy(bindings, ({ source }): string => source)
  for (const name of reached) {
    for (const { destination } of bySource.get(name) ?? []) reached.add(destination.name)
    for (const state of states) {
      const alternate = state.exchange(vhost, name as ExchangeName)?.alternateExchange // Only looked up.
      if (alternate !== undefined) reached.add(alternate)
    }
  }
  return reached
}
