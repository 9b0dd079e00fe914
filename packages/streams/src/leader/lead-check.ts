/**
 * Decides whether the replica that the metadata has promoted may lead (STREAM-8). A log that is
 * unverified, or whose state is damaged, is first compared with those of the other complete replicas.
 *
 * Each complete replica once had every confirmed chunk, and a log loses chunks only at its end. Of two such logs, one
 * can therefore lack confirmed chunks that the other has only if it is a prefix of the other.
 *
 * LEAD-1 One answer from a replica that is verified and undamaged decides. Without one, all must have answered.
 * Two logs that were only cut need no unreachable replica: unless two disks have failed, one of the cuts is a torn write.
 * A replica that has become unreachable since its answer counts only if the other answers do not decide.
 * LEAD-2 An unverified log yields to a log that extends it. If it was only cut, and the other log has damage in the
 * part that extends it, the cut counts as a torn write: that part was never confirmed, unless two disks have failed.
 * LEAD-3 A log with a damaged state yields to an undamaged one. It stays if that one is unverified, ends earlier, and
 * has a good copy of the damaged chunks, because LEAD-2 would then hand the stream back.
 * LEAD-4 A log that was lost or is being copied again may lack any number of confirmed chunks, so a log that extends it
 * is better even with damage. A log without files counts as lost, except at the first leader of a stream.
 * LEAD-5 Any log may be an older copy until it has led or caught up since its node started. It waits for the reachable
 * replicas that were once in sync, and for a second complete one if every majority has two. It yields to an undamaged
 * log that extends it or has chunks of a later epoch.
 * LEAD-6 If a majority may have only one complete replica, one that is behind its leader after a start counts as cut until
 * it has caught up. The chunks that it lacks may be unconfirmed, but nothing tells that from an older disk. A node that
 * knows its disk to be older sets the same mark before it starts (MARKER-1).
 */
import type { NodeId } from '@warren/kernel'
import {
  type Command,
  completeReplicas,
  type HistoryPoint,
  hasCapability,
  historyPointOf,
  type QueueRecord,
  standbySourcesOf,
  wasInSync,
} from '@warren/model'
import type { StreamLog } from '@warren/storage'
import type { LogSummary } from '../protocol/stream-messages.ts'
import type { Reply } from '../protocol/stream-network.ts'
import { hasSpareReplica, type LocalReplica } from '../replica/local-replica.ts'
import type { StreamNode } from '../replica/stream-node.ts'

/** LEAD-5. A reachable node answers once it has recovered its message log, which can take this long. */
const STARTING_MS_MAX = 60_000
/** A replica refuses while it has not applied the epoch, but also if it cannot open its log. */
const REFUSALS_MAX = 3

interface Candidate {
  readonly log: StreamLog
  readonly own: LogSummary
  /** The log is the standby replica of a forced promotion, which has an offset gap of its own. */
  readonly isPromoted: boolean
}

interface Answer extends LogSummary {
  readonly node: NodeId
  /** The index up to which the log equals this node's. */
  readonly commonIndex: number
}

export class LeadCheck {
  readonly #node: StreamNode
  readonly #replica: LocalReplica
  readonly #candidate: Candidate
  readonly #lead: () => void
  /** An answer stays true for the whole epoch, because no replica changes its log without a leader. */
  readonly #answers = new Map<NodeId, Answer>()
  readonly #asked = new Set<NodeId>()
  readonly #earlierRestores: number
  readonly #refusals = new Map<NodeId, number>()
  readonly #startedMs: number
  #isProposing = false
  #isClosed = false

  constructor(node: StreamNode, replica: LocalReplica, candidate: Candidate, lead: () => void) {
    this.#node = node
    this.#replica = replica
    this.#candidate = candidate
    this.#lead = lead
    this.#startedMs = node.clock.nowMs()
    this.#earlierRestores = node.metadata.current.sites.streamRestores ?? 0
  }

  /** Acts if the answers suffice, and otherwise asks for the missing ones. Call it until `lead` has been called. */
  run(): void {
    const { record } = this.#replica
    if (this.#isClosed || record === undefined || this.#decide(record)) return
    for (const node of record.mirrors) if (!this.#answers.has(node) && !this.#asked.has(node)) this.#ask(node, record)
  }

  close(): void {
    this.#isClosed = true
  }

  #ask(node: NodeId, { uid, epoch }: QueueRecord): void {
    if (!this.#node.network.isOpen(node)) return
    const answered: Reply<LogSummary> = (result) => {
      const { record } = this.#replica
      this.#asked.delete(node)
      if (!result.ok) this.#refusals.set(node, (this.#refusals.get(node) ?? 0) + 1)
      if (!result.ok || this.#isClosed || record === undefined) return
      const { epochs, endIndex } = result.value
      this.#answers.set(node, { ...result.value, node, commonIndex: this.#candidate.log.commonIndex(epochs, endIndex) })
      this.#decide(record)
    }
    this.#asked.add(node)
    this.#node.network.askNode(node, uid, { kind: 'logSummary' }, answered, epoch)
  }

  /** Returns whether this node leads now. */
  #decide(record: QueueRecord): boolean {
    const { nodeId, metadata, log } = this.#node
    const best = this.#bestLeader(record)
    const to = best === nodeId ? this.#furthestReplica(record) : best
    if (to === nodeId && this.#needsRestore(record)) {
      this.#proposeRestore(record)
      return false
    }

    if (to === nodeId) {
      this.#isClosed = true
      this.#lead()
    } else if (to !== undefined && !this.#isProposing && metadata.current.member(to)?.running === true) {
      log.warn('stream replica may lack confirmed messages: handing the stream to another', this.#replica.logFields)
      this.#isProposing = true
      const { uid, epoch } = record
      const command: Command = completeReplicas(record).includes(to)
        ? { kind: 'transferLeader', uid, to, isRescue: true }
        : { kind: 'yieldReplica', uid, epoch, node: nodeId, to }
      metadata.propose(command, () => {
        this.#isProposing = false
      })
    }
    return to === nodeId
  }

  /** RESORT-11. Without a standby replica, a stream that has no file left cannot be told from a new one. */
  #needsRestore(record: QueueRecord): boolean {
    const { current: metadata } = this.#node.metadata
    const { own, isPromoted } = this.#candidate
    if (!isLost(own) || record.epoch === 1 || isPromoted) return false
    if (!completeReplicas(record).every((node) => isLost(this.#answers.get(node) ?? own))) return false

    const isOnlyReplica =
      record.mirrors.length === 0 && own.endIndex > 0 && hasCapability(metadata.featureFlags, 'reportsLogLoss')
    return isOnlyReplica || standbySourcesOf(metadata, record).length > 0
  }

  #proposeRestore({ uid, epoch }: QueueRecord): void {
    if (this.#isProposing) return
    const { metadata, log } = this.#node
    log.warn('stream log is missing or incomplete: the stream is down until it is restored', this.#replica.logFields)
    this.#isProposing = true
    metadata.propose({ kind: 'restoreStream', uid, epoch, earlierRestores: this.#earlierRestores }, () => {
      this.#isProposing = false
    })
  }

  /** LEAD-5. Undefined while answers are missing. */
  #furthestReplica(record: QueueRecord): NodeId | undefined {
    const { nodeId, metadata, clock } = this.#node
    const isExempt = this.#replica.isCompared || record.epoch === 1 || this.#candidate.isPromoted
    if (isExempt || !hasCapability(metadata.current.featureFlags, 'comparesLogs')) return nodeId

    const reachable = record.mirrors.filter((node) => wasInSync(record, node) && metadata.reachable(node))
    const isAwaited = (node: NodeId): boolean =>
      !this.#answers.has(node) && (this.#refusals.get(node) ?? 0) < REFUSALS_MAX
    if (reachable.some(isAwaited) && clock.nowMs() - this.#startedMs < STARTING_MS_MAX) return undefined

    // This wait delays no confirm, because the stream has no majority without one of these replicas. Refusals do not end it:
    // a replica that is slow to apply the epoch may have confirmed chunks that this log lacks.
    const others = completeReplicas(record).filter((node) => node !== nodeId)
    if (hasSpareReplica(record) && !others.some((node) => this.#answers.has(node))) return undefined

    const ahead = reachable.flatMap((node) => this.#answers.get(node) ?? []).filter((other) => this.#isAhead(other))
    ahead.sort((a, b) => this.#lastEpochOf(b).index - this.#lastEpochOf(a).index || b.endIndex - a.endIndex)
    return ahead[0]?.node ?? nodeId
  }

  #isAhead(other: Answer): boolean {
    const { own } = this.#candidate
    const hasDamage = isDamaged(own) || isDamaged(other) || (other.gapEndIndex ?? 0) > 0
    if (hasDamage || (isLost(other) && !isLost(own)) || other.commonIndex >= other.endIndex) return false

    // The chunks of another history are republished instead (STREAM-6).
    const lastEpoch = this.#lastEpochOf(other)
    if (!this.#node.metadata.current.includes(lastEpoch)) return false
    return other.commonIndex >= own.endIndex || lastEpoch.index > this.#lastEpochOf(own).index
  }

  #lastEpochOf({ epochs }: LogSummary): HistoryPoint {
    return historyPointOf(this.#node.metadata.current, epochs.at(-1)?.epoch ?? 0)
  }

  /** Undefined while answers are missing. */
  #bestLeader(record: QueueRecord): NodeId | undefined {
    const { nodeId, metadata } = this.#node
    const others = completeReplicas(record).filter((node) => node !== nodeId)
    const answers = others.flatMap((node) => this.#answers.get(node) ?? [])
    const reachable = answers.filter(({ node }) => metadata.reachable(node))
    return this.#bestAmong(record, others, reachable) ?? this.#bestAmong(record, others, answers) // LEAD-1
  }

  #bestAmong(record: QueueRecord, others: readonly NodeId[], answers: Answer[]): NodeId | undefined {
    const { nodeId } = this.#node
    const { own } = this.#candidate
    const isNewStream = record.epoch === 1 && own.endIndex === 0 // LEAD-4. A restart of the leader begins a new epoch.
    const isUnverified = own.isUnverified && !isNewStream
    if (!isUnverified && !isDamaged(own)) return nodeId
    const isLonger = (other: Answer): boolean => isUnverified && isExtension(other, own, other.commonIndex) // LEAD-2
    const trusted = answers.find((other) => !other.isUnverified && !isDamaged(other))
    if (trusted !== undefined) return isDamaged(own) || isLonger(trusted) ? trusted.node : nodeId // LEAD-1
    if (answers.length < others.length && !this.#mayDecideAmongCuts(others, answers)) return undefined
    answers.sort((a, b) => b.endIndex - a.endIndex)
    const isWorse = (other: Answer): boolean => isLost(other) && isExtension(own, other, other.commonIndex) // LEAD-4
    const undamaged = answers.filter((other) => !isDamaged(other) && !isWorse(other))
    const mustYield = isDamaged(own) && !undamaged.some((other) => isExtension(own, other, other.commonIndex)) // LEAD-3
    return ((mustYield ? undamaged[0] : undefined) ?? answers.find(isLonger))?.node ?? nodeId
  }

  /** LEAD-1. A power loss under load often leaves a torn write on every node. */
  #mayDecideAmongCuts(others: readonly NodeId[], answers: readonly Answer[]): boolean {
    if (!isOnlyCut(this.#candidate.own) || !answers.some(isOnlyCut)) return false
    return others.every((node) => this.#answers.has(node) || !this.#node.metadata.reachable(node))
  }
}

function isOnlyCut(log: LogSummary): boolean {
  return log.isOnlyCut === true && !isDamaged(log)
}

function isDamaged(log: LogSummary): boolean {
  return log.damageEndIndex !== undefined
}

function isLost(log: LogSummary): boolean {
  return log.isUnverified && log.isOnlyCut !== true
}

/**
 * Whether `longer` has all of `shorter` and more. Unless `shorter` was lost (LEAD-4), damage in `longer` must end
 * before the logs part: only then are its epochs known to be right, and can it be repaired from `shorter`.
 */
function isExtension(longer: LogSummary, shorter: LogSummary, commonIndex: number): boolean {
  const isPrefix = commonIndex >= shorter.endIndex && longer.endIndex > shorter.endIndex
  const isIntact = commonIndex > (longer.damageEndIndex ?? -1) && commonIndex >= (longer.gapEndIndex ?? 0)
  return isPrefix && (isIntact || isLost(shorter))
}
