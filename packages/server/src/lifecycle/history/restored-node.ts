/**
 * Recognises a data directory that was restored from an older copy while the cluster kept its newer data (decision 0077).
 *
 * RESTORED-1 A node counts each start in its data directory before it announces the start. So if the metadata already has
 * that incarnation, the directory is older than the node's last start.
 * RESTORED-2 Such a node does not start while it would lead a queue that has another replica, because that replica would
 * discard its newer messages. Its other replicas are compared with their leaders, as after any restart.
 */
import type { LocalMember } from '@warren/cluster'
import type { Incarnation, NodeName } from '@warren/kernel'
import { completeReplicas, type Metadata } from '@warren/model'

/** Peers ignore an incarnation below one that they have seen, and the metadata omits the starts that have failed. */
const FAILED_STARTS_MAX = 1000

export interface RestoredNode {
  readonly kind: 'restored'
  /** An incarnation that is later than all that the node has had. */
  readonly unusedIncarnation: Incarnation
  /** Set if the node must not start (RESTORED-2). */
  readonly refusalText: string | undefined
}

/** Must be called before the node announces its start. */
export function findRestoredNode(metadata: Metadata, { id, name, incarnation }: LocalMember): RestoredNode | undefined {
  const recorded = metadata.member(id)?.incarnation ?? 0
  if (recorded < incarnation) return undefined // RESTORED-1

  const endangered = [...metadata.queues()].filter((queue) => {
    const wouldLead = queue.leader === id || (queue.state === 'down' && completeReplicas(queue).includes(id))
    return queue.durable && wouldLead && (queue.mirrors.length > 0 || queue.standby !== undefined)
  })
  const [first] = endangered
  const refusalText =
    first &&
    `this node's data directory was restored from an older copy. Starting it would replace the newer replicas that other nodes have of ${endangered.length} of its queues, such as '${first.name}' in vhost '${first.vhost}'. Start all other nodes first. If this error remains: ${rejoinAdvice(name)}`
  return { kind: 'restored', unusedIncarnation: (recorded + FAILED_STARTS_MAX) as Incarnation, refusalText }
}

/** DIVERGENCE-4 */
export function divergedText(self: NodeName, leader: NodeName): string {
  return `this node's metadata has diverged from that of ${leader}: one of them was restored from an older copy, and the other has newer data. To keep the data of ${leader}: ${rejoinAdvice(self)} To keep this node's data: stop the other nodes, remove them with forget_cluster_node --offline on this node, and join them again as blank nodes.`
}

function rejoinAdvice(self: NodeName): string {
  return `run forget_cluster_node ${self} on a running node, move this node's data directory aside, and join the cluster again.`
}
