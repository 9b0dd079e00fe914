/**
 * Applies `quorum_queue.initial_cluster_size` to every quorum queue that this node declares or converts, whatever the
 * entry point. The size travels in the command, so nodes with different values still place the queue alike.
 */
import type { ProposalFilter } from '@warren/cluster'
import { queueTypeOf, retainedFrom } from '@warren/model'

export function quorumGroupSizeFilter(groupSize: number | undefined): ProposalFilter {
  return (command, done, { propose }) => {
    if (groupSize === undefined || (command.kind !== 'declareQueue' && command.kind !== 'changeQueue')) {
      return propose(command, done)
    }
    // The queue of dropped messages is replicated like its source, which may have another size.
    if (retainedFrom(command.name) !== undefined) return propose(command, done)

    const applies = queueTypeOf(command.arguments) === 'quorum'
    return propose(applies ? { ...command, quorumDefaults: { groupSize, ...command.quorumDefaults } } : command, done)
  }
}
