/**
 * A node's start, stop, absence, return, drain or removal may change every queue, and so may a policy or a new lineage.
 * All nodes apply such a command at the same moment, so a long stall would be taken for the next failure. The command is
 * applied in slices (decision 0078).
 *
 * SLICED-1 The final state and the events are the same for every size of a slice. No other command is applied, and no
 * snapshot begins, until the last slice.
 * SLICED-2 Between two slices, the member's record has changed, and each queue has the record of its latest event. For
 * the queues that the command has yet to reach, the node is like one that lags.
 * SLICED-3 The command counts as applied only after its last slice, so no barrier, lease or response depends on a part.
 * SLICED-4 A starting node does not lead a queue until the command has begun that queue's new epoch.
 * SLICED-5 A queue that waits for an unreachable node keeps waiting until the node's return has reached the queue.
 * SLICED-6 Every slice invalidates the cached routes.
 * SLICED-7 A peer that must wait for this node's records waits for the unfinished command too (`begunIndex`).
 * SLICED-8 A member that is being removed is only down until the last slice, but must not take that for a failure.
 */
import type { NodeId } from '@warren/kernel'
import type { Command, Proposal } from '../../schema/command.ts'
import type { MetadataEvent } from '../../schema/metadata-event.ts'
import type { QueueRecord } from '../../schema/record.ts'
import type { Change } from '../change.ts'
import type { Steps } from '../decision.ts'

export class SlicedCommand {
  readonly index: number
  readonly proposal: Proposal
  readonly command: Command
  /** The node of a `nodeUp`. */
  readonly startingNode: NodeId | undefined
  /** The node of a `nodeReturned`. */
  readonly returningNode: NodeId | undefined
  readonly #change: Change
  readonly #steps: Steps
  #isFinished = false

  constructor(proposal: Proposal, change: Change, steps: Steps) {
    const { command } = proposal
    this.proposal = proposal
    this.index = change.index
    this.command = command
    this.startingNode = command.kind === 'nodeUp' ? command.node : undefined
    this.returningNode = command.kind === 'nodeReturned' ? command.node : undefined
    this.#change = change
    this.#steps = steps
  }

  get isFinished(): boolean {
    return this.#isFinished
  }

  /** Visits at most `queueCount` queues, and returns the events of this slice. */
  applySlice(queueCount: number): readonly MetadataEvent[] {
    for (let left = queueCount; left > 0 && !this.#isFinished; left -= 1)
      this.#isFinished = this.#steps.next().done === true
    return this.#change.events.splice(0)
  }
}

/** SLICED-7. The index of the latest command that may have changed a record. */
export function begunIndex(metadata: {
  readonly appliedIndex: number
  readonly unfinished: { readonly index: number } | undefined
}): number {
  return metadata.unfinished?.index ?? metadata.appliedIndex
}

/**
 * Whether the metadata is recent enough for `node` to accept a replication session that began at `mirrorsChangedAt`. A
 * mirror whose queue has had its slice does not wait for the other slices, because that would stop its whole lane.
 */
export function hasAppliedMirrors(
  { appliedIndex }: { readonly appliedIndex: number },
  queue: QueueRecord,
  { node, mirrorsChangedAt }: { readonly node: NodeId; readonly mirrorsChangedAt: number },
): boolean {
  if (appliedIndex >= mirrorsChangedAt) return true
  // A restart changes a queue twice at one index, and only the second change may add the mirror.
  return queue.mirrorsChangedAt === mirrorsChangedAt && queue.mirrors.includes(node)
}
