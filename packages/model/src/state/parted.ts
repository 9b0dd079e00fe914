/**
 * Who led or mirrored a queue in step, and does so no more: a node that is down, or has to catch up. When nobody of the sync set is
 * left in the cluster, whoever left it last has all that the others before had, but for what was consumed meanwhile; so the queue waits for
 * that one, and no replica that has less may lead instead.
 *
 * A member that does not mirror the queue any more is one of them until it has said itself that it lets go what it had (`shrinkSyncSet`): the
 * leader may have crashed without anybody knowing, and that member have the last copy. So it first hears the leader (broker's parted-replicas.ts).
 */
import type { NodeId } from '@warren/kernel'
import { REPLICA_SUCCESSION } from '../schema/feature-flags.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { MetadataState } from './state.ts'

/** `queue`, which takes the place of `before`, with its parted replicas. `gone`: a member that is being taken out of the cluster. */
export function withParted(state: MetadataState, before: QueueRecord, queue: QueueRecord, gone?: NodeId): QueueRecord {
  if (before.syncSet === queue.syncSet && queue.parted.length === 0) return queue // Of thousands most.
  if (!queue.durable || !state.featureFlags.has(REPLICA_SUCCESSION.name)) return queue
  const left = before.syncSet.filter((node) => !queue.syncSet.includes(node))
  const known = queue.parted.filter((node) => !left.includes(node) && !queue.syncSet.includes(node))
  const parted = [...known, ...left].filter((node) => node !== gone)
  const isSame = parted.length === queue.parted.length && parted.every((node, i) => node === queue.parted[i])
  return isSame ? queue : { ...queue, parted }
}

/** When the flag is enabled, who was in step once is not known: a mirror that is down may have been. */
export function partedBefore(state: MetadataState, queue: QueueRecord): QueueRecord {
  const { mirrors, syncSet } = queue
  const away = mirrors.filter((node) => !syncSet.includes(node) && !state.isRunning(node))
  return !queue.durable || away.length === 0 ? queue : { ...queue, parted: away }
}
