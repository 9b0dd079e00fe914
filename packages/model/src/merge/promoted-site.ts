/**
 * Limits what a lineage with fewer promotions merges into a promoted site (decision 0069). Its changes may be days old,
 * and were made without knowledge of the messages that the promoted site has accepted since.
 *
 * MERGE-3 Such a merge adds queues and vhosts, but never deletes, replaces or changes one that the promoted site has.
 * MERGE-4 A site remembers each change until the other site has it too, and has merged its own changes. So both sites
 * satisfy MERGE-1 after a promotion, however long they were apart.
 */
import { checkedPolicy } from '../apply/policy.ts'
import { parseOperatorPolicyDefinition, parsePolicyDefinition } from '../policies/policy-definition.ts'
import { PolicyTable } from '../policies/policy-table.ts'
import type { ChangeQueue, Command, MergeDefinition, SetOperatorPolicy, SetPolicy } from '../schema/command.ts'
import { internalQueueName } from '../schema/names.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { MetadataState } from '../state/state.ts'

/** MERGE-3. Any change of a policy counts, because it can replace another one and so lower a limit. */
export function mayHarmQueues(state: MetadataState, { command, isRecreated }: MergeDefinition): boolean {
  switch (command.kind) {
    case 'deleteQueue':
    case 'deleteVhost':
    case 'addReplica':
    case 'removeReplica':
      return true
    case 'declareQueue':
    case 'addVhost':
      return isRecreated
    case 'setQueuePaused':
      return state.queue(command.vhost, command.name) !== undefined
    case 'changeQueue':
      return changesExistingQueue(state, command)
    case 'declareExchange':
      return isRecreated && mayDeleteInternalQueue(state, command)
    case 'deleteExchange':
    case 'unbind':
      return mayDeleteInternalQueue(state, command)
    case 'setPolicy':
    case 'setOperatorPolicy':
      return concernsQueue(state, command)
    case 'clearPolicy':
      return hasQueue(state, command.vhost, ({ policy }) => policy === command.name)
    case 'clearOperatorPolicy':
      return hasQueue(state, command.vhost, ({ operatorPolicy }) => operatorPolicy === command.name)
    default:
      return false
  }
}

/** Whether a queue matches the policy, or follows an earlier version of it. An invalid policy is refused later. */
function concernsQueue(state: MetadataState, command: SetPolicy | SetOperatorPolicy): boolean {
  const isOperators = command.kind === 'setOperatorPolicy'
  const parse = isOperators ? parseOperatorPolicyDefinition : parsePolicyDefinition
  const checked = checkedPolicy(state, command, parse(command.definition))
  if (!checked.ok) return false

  const policy = new PolicyTable(command.vhost, state.featureFlags).put(checked.value)
  return hasQueue(state, command.vhost, (queue) => {
    const followed = isOperators ? queue.operatorPolicy : queue.policy
    return followed === command.name || policy.isFor(queue.settings.type, queue.name)
  })
}

/** A change without a result is a deletion. */
function changesExistingQueue(state: MetadataState, { uid, result }: ChangeQueue): boolean {
  if (result === undefined || state.queueByUid(uid) !== undefined) return true
  return [...(result.former?.names ?? []), result.name].some((name) => state.queue(result.vhost, name) !== undefined)
}

/** An exchange takes its internal queue with it, and an auto-delete exchange goes with its last binding. */
function mayDeleteInternalQueue(
  state: MetadataState,
  command: Extract<Command, { kind: 'declareExchange' | 'deleteExchange' | 'unbind' }>,
): boolean {
  for (const { record } of state.vhosts.get(command.vhost)?.exchanges.values() ?? []) {
    const isNamed = command.kind !== 'unbind' && record.name === command.name
    if ((isNamed || record.autoDelete) && internalQueueName(record) !== undefined) return true
  }
  return false
}

function hasQueue(state: MetadataState, vhost: QueueRecord['vhost'], fits: (queue: QueueRecord) => boolean): boolean {
  for (const { record } of state.vhosts.get(vhost)?.queues.values() ?? []) if (fits(record)) return true
  return false
}
