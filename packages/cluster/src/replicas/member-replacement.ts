/**
 * Decides whether a node that has lost its data may replace the member of its name (decision 0076). The old disk may
 * only be unmounted, so the replacement must give up nothing that the return of that disk would not restore (WIPED-5).
 *
 * WIPED-1 The old member is removed, and the node then joins under a new id. It inherits no vote and no place in a sync
 * set. As in RabbitMQ, a queue without other replicas keeps its definition and bindings, and is empty.
 * WIPED-2 Each other durable queue of the old member, and each stream, must have a reachable leader on another node. A
 * quorum queue or stream must also have its majority, because the removal makes its group smaller. A classic queue's running
 * mirrors must be in sync, because the new node's mirror may stay empty until an operator synchronises it.
 * WIPED-3 A member that may be in another lineage or site is never replaced. No member is replaced during a known
 * partition, because the other side would refuse the new node.
 * WIPED-4 The replacement is recorded before the removal, so that any later leader restores the member's replicas.
 * WIPED-6 A returning disk waits while its successor has the only replica of a durable queue. The successor's directory is
 * usually temporary, so the operator must first move those queues, or give up their messages.
 */
import { assertNever, type NodeId, type NodeName, type QueueUid } from '@warren/kernel'
import {
  DEFAULT_SITE,
  isBelowMinimum,
  type MemberRecord,
  needsMajority,
  possibleSplitRecord,
  type QueueRecord,
  REPLACED_MEMBER,
  removalLoss,
  wasReplaced,
} from '@warren/model'
import { mayReplaceMembers } from '../formats/disabled-flags.ts'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { JoinQuestion } from '../protocol/membership-messages.ts'

/** A scan continues at the next attempt after this many queues, which take a few milliseconds. */
const QUEUES_PER_ATTEMPT = 10_000
/** A scan that no attempt has continued for this long is outdated. A joining node retries sooner. */
const SCAN_IDLE_MS = 2_000

const MOVE_FIRST =
  "Start this node with that member's data directory, run move_queue for each of its unreplicated queues, and return to the " +
  "present directory. If that member's data is lost, start this node once with an empty directory instead: " +
  'those queues then continue empty on other nodes.'

/** `wait`: the obstacle may end without an operator. `scanning`: the next attempt continues the check. */
export type ReplacementObstacle =
  | { readonly kind: 'wait' | 'refuse'; readonly reason: string; readonly remedy?: string }
  | { readonly kind: 'scanning' }

interface Scan {
  readonly steps: Iterator<undefined, ReplacementObstacle | undefined>
  /** The running members. If they change, a queue that has been checked may have lost a replica. */
  readonly running: string
  readonly isReturn: boolean
  readonly continuedAtMs: number
}

/** The parameter of WIPED-4. */
export function replacementRecord(name: NodeName): {
  readonly component: string
  readonly vhost: ''
  readonly name: string
} {
  return { component: REPLACED_MEMBER, vhost: '', name }
}

export class MemberReplacement {
  readonly #host: ClusterHost
  /** The members that have run beside this node since its start. A forced start does not record the absent members. */
  readonly #companions = new Set<NodeId>()
  /** The queue that last prevented each member's replacement. The joining node may retry for days. */
  readonly #blockingQueues = new Map<NodeId, QueueUid>()
  readonly #scans = new Map<NodeId, Scan>()

  constructor(host: ClusterHost) {
    this.#host = host
  }

  tick(): void {
    const { metadata, canReach, clock } = this.#host
    for (const [id, scan] of this.#scans) if (clock.nowMs() - scan.continuedAtMs > SCAN_IDLE_MS) this.#scans.delete(id)
    for (const { id, running } of metadata.members()) if (running && canReach(id)) this.#companions.add(id)
    for (const id of this.#companions) if (metadata.member(id) === undefined) this.#companions.delete(id)
    for (const id of this.#blockingQueues.keys())
      if (metadata.member(id)?.running !== false) this.#blockingQueues.delete(id)
  }

  /** `member` must be down. Checks one slice of the queues, or only the queue that still is the obstacle. */
  obstacle(member: MemberRecord, { id, site = DEFAULT_SITE }: JoinQuestion): ReplacementObstacle | undefined {
    const { sites, apart } = this.#host.metadata
    if (!mayReplaceMembers(this.#host.metadata))
      return { kind: 'refuse', reason: 'the upgrade of the cluster is unfinished' }
    if (member.isStandby || member.site !== site)
      return { kind: 'refuse', reason: 'only nodes of the primary site are replaced automatically' }
    if (sites.switchover !== undefined) return { kind: 'wait', reason: 'a switchover is in progress' }
    if (this.#mayHaveOtherLineage(member))
      return {
        kind: 'refuse',
        reason: 'it may have messages from a partition, or from before a promotion or a forced start',
      }
    if (apart.length > 0 || this.#host.isPartitioned()) return { kind: 'wait', reason: 'a partition has not healed' }
    return this.#queueObstacle(member.id, wasReplaced(this.#host.metadata, id))
  }

  /** The other side of a partition would refuse the member's replacement. */
  #mayHaveOtherLineage(member: MemberRecord): boolean {
    const { metadata } = this.#host
    if (member.incarnation === 0) return false // The member has never started.
    if (member.hasMissedPromotion === true || metadata.apart.includes(member.id)) return true
    const split = possibleSplitRecord(member) // Its value changes when the member returns.
    if (metadata.parameter(split)?.value === split.value) return true
    return metadata.lineages.length > 0 && !this.#companions.has(member.id)
  }

  /** Each other durable queue and stream of the member needs a reachable leader, and its majority, on other nodes. */
  #queueObstacle(node: NodeId, isReturn: boolean): ReplacementObstacle | undefined {
    const { metadata, clock, runs } = this.#host
    const uid = this.#blockingQueues.get(node)
    const blocking = uid === undefined ? undefined : metadata.queueByUid(uid)
    const known = blocking && this.#obstacleOf(blocking, node, isReturn)
    if (known !== undefined) return known

    const members = metadata.members().filter(({ id }) => runs(id))
    const running = members.map(({ id, incarnation, returns }) => `${id} ${incarnation} ${returns}`).join()
    const scan = this.#scans.get(node)
    const steps =
      scan?.running === running && scan.isReturn === isReturn ? scan.steps : this.#scanQueues(node, isReturn)
    const step = steps.next()
    if (step.done === true) {
      this.#scans.delete(node)
      return step.value
    }
    this.#scans.set(node, { steps, running, isReturn, continuedAtMs: clock.nowMs() })
    return { kind: 'scanning' }
  }

  *#scanQueues(node: NodeId, isReturn: boolean): Scan['steps'] {
    let visited = 0
    for (const queue of this.#host.metadata.queues()) {
      const obstacle = this.#obstacleOf(queue, node, isReturn)
      if (obstacle !== undefined) {
        this.#blockingQueues.set(node, queue.uid)
        return obstacle
      }
      visited += 1
      if (visited % QUEUES_PER_ATTEMPT === 0) yield
    }
    return undefined
  }

  #obstacleOf(queue: QueueRecord, node: NodeId, isReturn: boolean): ReplacementObstacle | undefined {
    if (!queue.durable) return undefined
    const loss = removalLoss(this.#host.metadata, queue, [node])
    switch (loss.kind) {
      case 'nothing':
      case 'standbyReplica': // WIPED-3 has refused a standby member.
        return undefined
      case 'partedCopy':
      case 'replica':
        return this.#replicaObstacle(queue)
      case 'messages':
        return loss.fallback === 'mirror' ? this.#replicaObstacle(queue) : onlyReplicaObstacle(queue, isReturn)
      default:
        return assertNever(loss)
    }
  }

  #replicaObstacle(queue: QueueRecord): ReplacementObstacle | undefined {
    const { mirrors, syncSet } = queue
    if (!this.#isAvailable(queue))
      return { kind: 'wait', reason: `${nameOf(queue)} has too few running replicas in sync` }
    if (!needsMajority(queue) && mirrors.some((mirror) => this.#host.runs(mirror) && !syncSet.includes(mirror)))
      return { kind: 'wait', reason: `${nameOf(queue)} has an unsynchronised mirror (run sync_queue to continue)` }
    return undefined
  }

  #isAvailable(queue: QueueRecord): boolean {
    if (needsMajority(queue) && isBelowMinimum(queue)) return false
    return queue.state === 'running' && this.#host.runs(queue.leader)
  }
}

function onlyReplicaObstacle(queue: QueueRecord, isReturn: boolean): ReplacementObstacle | undefined {
  const { standby } = queue
  if (isReturn) return { kind: 'wait', reason: `it has the only replica of ${nameOf(queue)}`, remedy: MOVE_FIRST }
  // An empty stream would reuse its offsets, and a restore from the standby site is an operator's decision.
  // As in RabbitMQ, a queue without other replicas stays, empty.
  if (standby === undefined && queue.settings.type !== 'stream') return undefined
  const where = standby === undefined ? '' : ' in the primary site'
  return { kind: 'refuse', reason: `it has the only replica of ${nameOf(queue)}${where}` }
}

function nameOf({ name, vhost }: QueueRecord): string {
  return `queue '${name}' in vhost '${vhost}'`
}

/** The text for an operator whose node has not replaced the member of its name. */
export function replacementAdvice(
  name: string,
  { reason, remedy }: Extract<ReplacementObstacle, { reason: string }>,
): string {
  const problem = `The cluster still has a member named ${name}, and ${reason}.`
  if (remedy !== undefined) return `${problem} ${remedy}`
  return (
    `${problem} Start this node with that member's data directory. ` +
    `If that member's data is lost, run 'forget_cluster_node ${name}' on a running member, which deletes the messages that only ${name} had.`
  )
}

/** The text for an operator whose node has joined the losing side under a name that the winning side has too. */
export function nameConflictAdvice(name: string): string {
  return (
    `Do not reset this node: it may have the only copy of confirmed messages. The winning side has another member named ${name}. ` +
    `After a site promotion, if that member's data is lost, run 'forget_cluster_node ${name}' in the promoted site, then start_app. ` +
    'Otherwise block the cluster traffic of this node, run force_boot and start_app, and move its messages before a reset.'
  )
}
