/**
 * Applies `quorum_queue.initial_cluster_size` to every quorum queue that this node declares or converts, whatever the
 * entry point. The size travels in the command, so nodes with different values still place the queue alike.
 */
import type { ProposalFilter } from '@warren/cluster'
import { hasCapability, queueTypeOf, retainedFrom } from '@warren/model'

export function quorumGroupSizeFilter(groupSize: number | undefined): ProposalFilter {
  return (command, done, { metadata, propose }) => {
    if (groupSize === undefined || (command.kind !== 'declareQueue' && command.kind !== 'changeQueue')) {
      return propose(command, done)
    }
    // The queue of dropped messages is replicated like its source, which may have another size.
    if (retainedFrom(command.name) !== undefined) return propose(command, done)

    // An older node would ignore the size, and place the queue on other nodes than the rest of the cluster does.
    const applies =
      queueTypeOf(command.arguments) === 'quorum' && hasCapability(metadata.featureFlags, 'storesQuorumDefaults')
    return propose(applies ? { ...command, quorumDefaults: { groupSize, ...command.quorumDefaults } } : command, done)
  }
}
