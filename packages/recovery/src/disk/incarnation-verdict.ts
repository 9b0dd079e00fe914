/**
 * Recognises a data directory that was restored from an older copy while the cluster kept its newer data (decision 0077).
 *
 * RESTORED-1 Before a node announces a start, it records that in its data directory. So if the metadata has a later
 * incarnation, the directory is older than the node's last start. Interrupted and refused starts do not change that.
 * RESTORED-2 Such a node reports that its logs have lost data, so its queues wait for their other replicas (RESORT-9).
 */
import type { Incarnation, NodeId } from '@warren/kernel'
import type { Metadata } from '@warren/model'

/** Peers ignore an incarnation below one that they have seen, and the metadata omits the starts that have failed. */
const FAILED_STARTS_MAX = 1000

interface IncarnationEvidence {
  /** It must be current, and must not have this start yet. */
  readonly metadata: Metadata
  readonly self: { readonly id: NodeId; readonly incarnation: Incarnation }
  /** According to its data directory, the node has announced neither this incarnation nor a later one. */
  readonly firstUnannounced: Incarnation
}

export type IncarnationVerdict =
  | { readonly kind: 'continue' }
  /** The node records that its disk is older, and starts again in an incarnation that it has never had. */
  | { readonly kind: 'restart'; readonly incarnation: Incarnation }

export function decideIncarnation({ metadata, self, firstUnannounced }: IncarnationEvidence): IncarnationVerdict {
  const recorded = metadata.member(self.id)?.incarnation ?? 0
  // Only a later incarnation in the metadata shows that the directory is an older copy.
  if (recorded < firstUnannounced) return { kind: 'continue' }

  return { kind: 'restart', incarnation: (Math.max(recorded, self.incarnation) + FAILED_STARTS_MAX) as Incarnation }
}
