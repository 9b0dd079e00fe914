/**
 * Describes what the removal of a member costs, from a dry run of its command. `forget_cluster_node` and the commands
 * that wipe a node use it.
 *
 * RESORT-7 Unless it is forced, a removal is refused if it would discard a standby replica that is a queue's last copy.
 */
import type { NodeId } from '@warren/kernel'
import {
  losesEveryCopy,
  type MemberRecord,
  type Metadata,
  namedNodes,
  previewRemoval,
  promotedReplicasOf,
  type QueueRecord,
  type RemovalPreview,
  removalLoss,
  standbySourcesOf,
} from '@warren/model'
import { nextSlice } from './activity.ts'
import { type DeletedQueue, isTiedToClients } from './deleted-queues.ts'
import { RESTORE_ADVICE, unrestorableCopies } from './formats/unrestorable-copies.ts'

const FORCE_ADVICE = 'To accept the loss, use --force.'

/** Omits the queues that end with their clients' connections. */
export async function removalLosses(metadata: Metadata, node: NodeId): Promise<RemovalPreview> {
  const previewed = await previewRemoval(metadata, node, nextSlice)
  if (previewed.ok)
    return { ...previewed.value, deleted: previewed.value.deleted.filter((queue) => !isTiedToClients(queue)) }

  // The last disc node cannot be removed, but its data can be wiped.
  const wiped = namedNodes(metadata, node)
  const deleted = [...metadata.queues()].filter((queue) => {
    // No removal is committed, so a standby replica keeps its copy.
    return queue.durable && queue.standby === undefined && losesEveryCopy(removalLoss(metadata, queue, wiped))
  })
  return { deleted, deletedExchanges: [], restored: [], incomplete: [], withoutStandby: [] }
}

/** Refuses a removal that would discard a standby replica which is a queue's last copy. */
export function lastCopyRefusal(
  metadata: Metadata,
  { deleted, incomplete, withoutStandby }: RemovalPreview,
): string | undefined {
  const down = withoutStandby.filter(({ state }) => state === 'down')
  if (down.length > 0) {
    return `The node may have the last copy of ${queuesText(down)}. Start the node, and wait until no queue is down. ${FORCE_ADVICE}`
  }

  const copied = unrestorableCopies(metadata, [...deleted, ...incomplete])
  if (copied.length === 0) return undefined
  return `The standby site would delete the last copy of ${queuesText(copied)}. ${RESTORE_ADVICE} ${FORCE_ADVICE}`
}

export function deletionCause({ standby }: QueueRecord, node: string): string {
  return standby === undefined ? `it existed only on node ${node}` : 'its standby replica is deleted too'
}

/** `confirmedBeforeMs` is as in the standby status. */
export function standbyWarnings(
  metadata: Metadata,
  { restored, withoutStandby }: RemovalPreview,
  confirmedBeforeMs?: number,
): readonly string[] {
  const sourceOf = (queue: QueueRecord): string | undefined =>
    [...promotedReplicasOf(queue), ...standbySourcesOf(metadata, queue)].map((node) => metadata.member(node)?.name)[0]
  const warnings = restored.map((queue) => {
    const source = sourceOf(queue)
    return source === undefined
      ? `${queueText(queue)} keeps its bindings, but its messages can be missing until the old site returns and you republish them`
      : `${queueText(queue)} is restored from standby node ${source}, and is down until then`
  })
  if (restored.some(sourceOf)) warnings.push(lagText(confirmedBeforeMs))

  const down = withoutStandby.filter(({ state }) => state === 'down')
  return [
    ...warnings,
    ...down.map((queue) => `${queueText(queue)} is down and loses its standby replica, which may be its last copy`),
  ]
}

function lagText(confirmedBeforeMs: number | undefined): string {
  const missing =
    confirmedBeforeMs === undefined
      ? 'the lag of the standby site is unknown: a restored queue lacks the messages that the site has not received'
      : `a restored queue has the persistent messages that were confirmed before ${new Date(confirmedBeforeMs).toISOString()}, and later ones can be missing`
  return `${missing}; recently acknowledged messages are delivered again`
}

export interface OfflineRemoval {
  /** Applies unless the removal is forced. */
  readonly refusal: string | undefined
  readonly warnings: readonly string[]
}

/** For `forget_cluster_node --offline`, which takes effect at the next start. */
export async function offlineRemoval(metadata: Metadata, { id, name }: MemberRecord): Promise<OfflineRemoval> {
  const losses = await removalLosses(metadata, id)
  const deletions = losses.deleted
    .filter(({ durable }) => durable)
    .map((queue) => {
      const places = queue.standby === undefined ? `on node ${name}` : `on node ${name} and in the standby site`
      return `${queueText(queue)} exists only ${places}, and is deleted when this node starts`
    })
  const warnings = [...deletions, ...losses.incomplete.map(incompleteText), ...standbyWarnings(metadata, losses)]
  return { refusal: lastCopyRefusal(metadata, losses), warnings }
}

export function incompleteText(queue: DeletedQueue): string {
  return `${queueText(queue)} continues on a replica that was not in sync, and may have lost messages`
}

function queueText({ vhost, name }: DeletedQueue): string {
  return `queue '${name}' in vhost '${vhost}'`
}

function queuesText(queues: readonly QueueRecord[]): string {
  return `${queues.slice(0, 1).map(queueText).join()}${queues.length > 1 ? ` and of ${queues.length - 1} more` : ''}`
}
