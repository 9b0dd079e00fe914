/** Decides whether the winning side of a partition may have used a queue. */
import type { Command, MergeDefinition } from '../schema/command.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { MetadataState } from '../state/state.ts'

/**
 * A queue or vhost that the losing side deleted survives if the winning side may be using it. Only queues that have
 * been down, waiting for a node of the losing side, are deleted.
 */
export function isInUse(state: MetadataState, command: Command, side: MergeDefinition['side']): boolean {
  const isUsed = (queue: QueueRecord | undefined): boolean => queue !== undefined && !waitsFor(state, queue, side)
  if (command.kind === 'deleteQueue') return isUsed(state.queue(command.vhost, command.name))
  if (command.kind !== 'deleteVhost') return false
  return [...(state.vhosts.get(command.name)?.queues.values() ?? [])].some(({ record }) => isUsed(record))
}

/** True if the queue is down and its leader belonged to the losing side, or may have and has crashed since. */
export function waitsFor(state: MetadataState, queue: QueueRecord, side: MergeDefinition['side']): boolean {
  if (queue.state !== 'down') return false
  const incarnation = state.members.get(queue.leader)?.incarnation ?? 0
  if (state.apart().includes(queue.leader)) return true
  return side.some((there) => there.node === queue.leader && there.incarnation >= incarnation)
}
