/**
 * Decides what a starting node does with its replica of each queue (decision 0088). The metadata promotes by the sync set,
 * and cannot know that a disk is an older copy, so the logs decide.
 *
 * COMPARE-1 Before a node announces its start, it yields each queue that it may have to lead to the reachable replica whose
 * log is furthest ahead. A queue with a running replica in sync needs no comparison, and none is opened for one.
 * COMPARE-3 A quorum queue without a majority in sync keeps a restarted node among its complete replicas (QUORUM-3). The
 * node could succeed the leader before it has caught up, so it also compares its log with the other complete replicas.
 * COMPARE-4 A node that has yielded a queue watches it until it can confirm again. If all its complete replicas fail before
 * that, the node compares its log with the other replicas that have yielded, and takes over unless it is behind (YIELD-3).
 * COMPARE-5 A comparison needs no majority, but the announcement does. A node compares again if, once it has a majority, it
 * can reach a node that missed the comparison. For example, restored A starts with B, and B fails before it answers. A's
 * announcement then waits for C, so A must compare its logs with C's first.
 */
import type { NodeId } from '@warren/kernel'
import {
  completeReplicas,
  isStream,
  type Metadata,
  type NodeIncarnation,
  needsMajority,
  type QueueRecord,
  replicasMin,
  wasInSync,
} from '@warren/model'
import { compareQueueLogs, isNotBehind, type LogPosition, provesSettlements, wholePart } from '../logs/queue-logs.ts'
import type { Verdict } from './verdict.ts'

/** The cluster as one node sees it at one moment. */
export interface ClusterView {
  readonly metadata: Metadata
  readonly self: NodeId
  readonly isStandby: boolean
  /** The other members that are reachable. They may still be starting. */
  readonly reachable: ReadonlySet<NodeId>
  /** The other members that are reachable in the incarnation that the metadata lists as running. */
  readonly running: ReadonlySet<NodeId>
}

/** The evidence that the verdict `compare` has asked for. */
export interface QueueLogs {
  readonly own: LogPosition
  /** The logs of the replicas that have answered. */
  readonly answers: readonly { readonly node: NodeId; readonly position: LogPosition }[]
  /** The incarnations that were reachable after the last answer. */
  readonly peers: readonly NodeIncarnation[]
}

/** `compare`: the caller must ask these replicas for their logs, and then call the function again with the answers. */
type QueueVerdict =
  Verdict | { readonly kind: 'compare'; readonly replicas: readonly NodeId[]; readonly command?: never }

export type QueueDecision = (view: ClusterView, queue: QueueRecord, logs?: QueueLogs) => QueueVerdict

/** Returns the queues that need a verdict: the replicated ones that this node has had in sync. */
export function comparedQueues({ metadata, self, isStandby }: ClusterView): readonly QueueRecord[] {
  if (isStandby) return []
  return metadata.queuesNotAlone().filter((queue) => {
    const isReplicated = queue.durable && queue.syncSet.length + queue.parted.length > 1
    return isReplicated && !isStream(queue) && wasInSync(queue, self)
  })
}

/** POSITION-4. Returns the queues that may restart from this node's log while a disc node with newer data is absent. */
export function queuesThatRestart(view: ClusterView): readonly QueueRecord[] {
  const { metadata, self, reachable } = view
  const isAnyAbsent = metadata.members().some(({ id, role }) => role === 'disc' && id !== self && !reachable.has(id))
  return isAnyAbsent ? comparedQueues(view).filter((queue) => othersInSync(view, queue) === 0) : []
}

/** COMPARE-1. Only `yield` has a command. The node's announcement has the metadata carry out the other verdicts. */
export function decideQueue(view: ClusterView, queue: QueueRecord, logs?: QueueLogs): QueueVerdict {
  if (queue.isRestoring === true) return { kind: 'restore' }

  const complete = completeReplicas(queue)
  const inSync = othersInSync(view, queue)
  const isLeaderless = inSync === 0
  if (!complete.includes(view.self)) return { kind: isLeaderless ? 'wait' : 'follow' }
  if (inSync >= (needsMajority(queue) ? replicasMin(queue) : 1)) return { kind: 'follow' }

  if (logs === undefined) {
    // YIELD-2. While another node can lead, only a complete replica takes this node's place.
    const mayTakePlace = (node: NodeId): boolean => (isLeaderless ? wasInSync(queue, node) : complete.includes(node))
    return { kind: 'compare', replicas: [...view.reachable].filter(mayTakePlace) }
  }
  return yieldToFurthest(view.self, queue, logs) ?? { kind: isLeaderless ? 'lead' : 'follow' }
}

/** Returns undefined if no log is ahead of this node's. */
function yieldToFurthest(self: NodeId, queue: QueueRecord, logs: QueueLogs): Verdict | undefined {
  const { uid, epoch } = queue
  // An epoch that the metadata has not reached is from a lost history. Salvage republishes the messages of such a log.
  const answers = logs.answers.filter(({ position }) => position.epoch <= epoch)

  let furthest = { node: self, position: logs.own }
  for (const answer of answers) {
    const { node } = answer
    const position = wholePart(answer.position)

    // POSITION-8. Only a complete replica may disregard the entries that a log has beyond a hole.
    const rival = completeReplicas(queue).includes(node) ? wholePart(furthest.position) : furthest.position
    if (compareQueueLogs(position, rival, provesSettlements(queue, node)) === 'ahead') furthest = { node, position }
  }
  if (furthest.node === self) return undefined

  const reachableNodes = logs.peers.filter(({ node }) => queue.syncSet.includes(node))
  // At most one of two disks is older, so a log that is not behind is complete.
  const notBehind = answers.flatMap(({ node, position }) => (isNotBehind(wholePart(position), logs.own) ? node : []))
  return {
    kind: 'yield',
    command: { kind: 'yieldReplica', uid, epoch, node: self, to: furthest.node, reachableNodes, notBehind },
  }
}

/** COMPARE-5. `compared` were connected throughout the comparison, and `reachable` are so now that there is a majority. */
export function mustCompareAgain(compared: readonly NodeIncarnation[], reachable: readonly NodeIncarnation[]): boolean {
  return reachable.some(
    (peer) => !compared.some(({ node, incarnation }) => node === peer.node && incarnation === peer.incarnation),
  )
}

/** COMPARE-4. The verdict `follow` ends the watch. */
export function decideYieldedQueue(view: ClusterView, queue: QueueRecord, logs?: QueueLogs): QueueVerdict {
  const { self, reachable } = view
  const { uid, epoch, yielded = [] } = queue
  if (!yielded.includes(self)) return { kind: 'follow' }
  if (queue.isRestoring === true) return { kind: 'restore' }

  // A complete replica that is still starting is reachable, and will lead.
  if (queue.state !== 'down' || completeReplicas(queue).some((node) => reachable.has(node))) return { kind: 'wait' }

  // A single replica that has yielded can only wait, because its disk may be the older one.
  const replicas = yielded.filter((node) => reachable.has(node))
  if (replicas.length === 0) return { kind: 'wait' }
  if (logs === undefined) return { kind: 'compare', replicas }

  const own = wholePart(logs.own)
  const witness = logs.answers.find(({ position }) => isNotBehind(own, wholePart(position)))
  const isOvertaken = logs.answers.some(({ position }) => compareQueueLogs(wholePart(position), own) === 'ahead')
  if (witness === undefined || isOvertaken) return { kind: 'wait' }
  return { kind: 'lead', command: { kind: 'yieldReplica', uid, epoch, node: witness.node, to: self } }
}

/** Returns the number of other nodes that are running and in sync. */
function othersInSync({ running }: ClusterView, { state, syncSet }: QueueRecord): number {
  return state === 'down' ? 0 : syncSet.filter((node) => running.has(node)).length
}
