/**
 * Runs a workload on machines with several nodes, which crash, lose power and start together. It moves replicas within
 * their groups during the faults, and checks SIBLING-1 after every command.
 */
import type { NodeId } from '@warren/kernel'
import { type Command, groupNodes, type Metadata, type QueueRecord } from '@warren/model'
import { FIRST_SLICED_SEED } from '../../process/sliced-commands.ts'
import type { World } from '../../world/world.ts'

interface CommittedMetadata {
  readonly committed: Metadata
  onCommitted(listener: (command: Command) => void): void
  propose(command: Command): void
}

/** The seeds from this one up to the sliced ones have node groups. */
export const FIRST_GROUPED_SEED = 2_500_000_000
const MOVE_GAP_MS_MAX = 800

export function isGrouped({ seed }: World): boolean {
  return seed >= FIRST_GROUPED_SEED && seed < FIRST_SLICED_SEED
}

/** The number of nodes on each machine. A workload that asks for no size also gets single machines. */
export function drawGroups(world: World, size: number | undefined): readonly number[] {
  if (size === undefined) return world.pick([[4], [2, 2], [2, 2, 2], [3, 1, 2]]) ?? []
  return Array.from({ length: size }, (_, machine) => (size <= 3 || machine < 2 ? 2 : 1))
}

export function operateGroups(world: World, metadata: CommittedMetadata, faults: { readonly isActive: boolean }): void {
  metadata.onCommitted(({ kind }) => {
    for (const queue of metadata.committed.queues()) {
      const crowded = crowdedNodes(metadata.committed, queue)
      if (crowded.length > 0) world.fail(`SIBLING-1: after ${kind}, queue ${queue.name} has replicas on ${crowded}`)
    }
  })
  const move = (): void => {
    const [queue, member] = [
      world.pick([...metadata.committed.queues()]),
      world.pick([...metadata.committed.members()]),
    ]
    if (faults.isActive && queue !== undefined && member !== undefined)
      metadata.propose({ kind: 'moveReplica', uid: queue.uid, node: member.id })
    if (!world.hasWorkloadEnded) world.schedule(world.between(0, MOVE_GAP_MS_MAX), move)
  }
  move()
}

function crowdedNodes(metadata: Metadata, { state, syncSet, mirrors, move }: QueueRecord): readonly NodeId[] {
  const counted = new Set([...syncSet, ...mirrors.filter((node) => state === 'running' && node !== move?.to)])
  return [...counted].filter((node) => groupNodes(metadata, node).some((other) => other !== node && counted.has(other)))
}
