/**
 * A member whose disk hangs, or whose disk or CPU stays slow, is demoted (decision 0092). It still runs, and keeps its
 * clients, its replicas and the queues that have no other replica.
 *
 * DEMOTION-1 A demoted member hands each durable queue to a member of its sync set, as in a planned transfer. A queue
 * without a suitable one follows when its sync set grows.
 * DEMOTION-2 A queue moves only if enough healthier replicas remain for its confirms.
 * DEMOTION-3 A demoted member leads no new durable queue that another member can lead, and is the last choice in a failover.
 */
import type { NodeId } from '@warren/kernel'
import type { SetDemotion } from '../../schema/command.ts'
import { replicasMin } from '../../schema/quorum.ts'
import type { QueueRecord } from '../../schema/record.ts'
import { AlikeQueues } from '../../state/alike-queues.ts'
import { changeInSteps, type Decision, keep, refuse } from '../../state/decision.ts'
import { isWanted, place, placesOf, promote } from '../../state/placement.ts'
import type { MetadataState } from '../../state/state.ts'

export function decideSetDemotion(state: MetadataState, { node, incarnation, demotion }: SetDemotion): Decision {
  const member = state.members.get(node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node })
  if (!member.running || member.incarnation !== incarnation || member.demotion === demotion) return keep()
  return changeInSteps(function* (target) {
    target.replaceMember('memberChanged', { ...member, demotion })
    // A member that has recovered can take over from one that is still demoted, or that was drained meanwhile.
    const alike = new AlikeQueues(target)
    yield* state.visitNotAlone((queue) => {
      const isLeaderDemoted = state.isDemoted(queue.leader)
      if (!(isLeaderDemoted || member.demotion === 'hung') || alike.repeat(queue)) return
      const moved = (isLeaderDemoted ? withoutDemotedLeader : place)(state, queue, target.index)
      if (moved === queue) return
      target.replaceQueue(moved)
      alike.remember(queue)
    })
  })
}

/** DEMOTION-1. Returns the same object if the leader stays. */
export function withoutDemotedLeader(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  const demotion = state.members.get(queue.leader)?.demotion
  if (demotion === undefined || !queue.durable || queue.state === 'down') return queue

  const isHealthier = (node: NodeId): boolean => !state.isDemoted(node) || (demotion === 'hung' && !state.isHung(node))
  const inSync = queue.syncSet.filter(isHealthier)
  // DEMOTION-2. A hung leader confirms nothing anyway, so the replicas that must first catch up count too.
  const remaining =
    demotion === 'hung' ? queue.mirrors.filter((node) => state.isRunning(node) && isHealthier(node)) : inSync
  if (remaining.length < replicasMin(queue)) return queue

  const successor = state.healthiest(inSync.filter((node) => mayLead(state, queue, node)))
  return successor === undefined ? queue : place(state, promote(state, queue, { successor, index }), index)
}

/** DEMOTION-3, for a queue whose mirrors are not placed yet. */
export function withHealthyLeader(state: MetadataState, queue: QueueRecord): QueueRecord {
  if (!state.isDemoted(queue.leader) || !queue.durable || queue.mirrors.length > 0) return queue
  const [leader] = state
    .memberIds('primary')
    .filter((node) => !state.isDemoted(node) && mayLead(state, queue, node))
    .sort((a, b) => state.leaderCount(a) - state.leaderCount(b))
  return leader === undefined ? queue : { ...queue, leader, syncSet: [leader] }
}

function mayLead(state: MetadataState, queue: QueueRecord, node: NodeId): boolean {
  const places = placesOf(state, queue)
  return state.takesReplicas(node) && (places === undefined || isWanted(state, node, places))
}
