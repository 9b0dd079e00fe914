/** A queue's leader and its number of in-sync replicas. */
import type { JSX } from 'preact'
import { Tag } from '../../parts/name.tsx'
import type { Queue } from '../../state/api-types.ts'

interface ReplicaCount {
  readonly inSync: number
  readonly all: number
}

/** Excludes the leader. Returns undefined for an unreplicated queue. */
export function replicasOf(queue: Queue): ReplicaCount | undefined {
  const { members, online, slave_nodes: mirrors, synchronised_slave_nodes: inSync } = queue
  if (members !== undefined) return { all: members.length - 1, inSync: Math.max(0, (online?.length ?? 0) - 1) }
  return mirrors === undefined ? undefined : { all: mirrors.length, inSync: inSync?.length ?? 0 }
}

export function Replicas({ queue }: { readonly queue: Queue }): JSX.Element {
  const count = replicasOf(queue)
  // A mirror on a node that is down is not listed, so the counts alone would look healthy.
  const isComplete =
    count?.inSync === count?.all &&
    queue.findings?.some(({ code }) => code === 'lacks_replicas' || code === 'not_served') !== true
  return (
    <span class="tags">
      {queue.node}
      {count === undefined ? null : (
        <Tag
          text={count.inSync === count.all ? `+${count.all}` : `+${count.inSync} of ${count.all}`}
          tone={isComplete ? 'good' : 'bad'}
          title={`${count.inSync} of ${count.all} other replicas are in sync`}
        />
      )}
    </span>
  )
}
