/**
 * Decides whether the replica that the metadata has promoted may lead (STREAM-8). A log that is
 * unverified, or whose state is damaged, is first compared with those of the other complete replicas.
 *
 * Each complete replica once had every confirmed chunk, and a log loses chunks only at its end. Of two such logs, one
 * can therefore lack confirmed chunks that the other has only if it is a prefix of the other.
 *
 * LEAD-1 One answer from a replica that is verified and undamaged decides. Without one, all must have answered.
 * LEAD-2 An unverified log yields to a log that extends it. If it was only cut, and the other log has damage in the
 * part that extends it, the cut counts as a torn write: that part was never confirmed, unless two disks have failed.
 * LEAD-3 A log with a damaged state yields to an undamaged one. It stays if that one is unverified, ends earlier, and
 * has a good copy of the damaged chunks, because LEAD-2 would then hand the stream back.
 * LEAD-4 A log that was lost or is being copied again may lack any number of confirmed chunks, so a log that extends it
 * is better even with damage. A log without files counts as lost, except at the first leader of a stream.
 */
import type { NodeId } from '@warren/kernel'
import { completeReplicas, hasCapability, type QueueRecord, standbySourcesOf } from '@warren/model'
import type { StreamLog } from '@warren/storage'
import type { LogSummary } from '../protocol/stream-messages.ts'
import type { Reply } from '../protocol/stream-network.ts'
import type { LocalReplica } from '../replica/local-replica.ts'
import type { StreamNode } from '../replica/stream-node.ts'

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
  #isProposing = false
  #isClosed = false

  constructor(node: StreamNode, replica: LocalReplica, candidate: Candidate, lead: () => void) {
    this.#node = node
    this.#replica = replica
    this.#candidate = candidate
    this.#lead = lead
    this.#earlierRestores = node.metadata.metadata.sites.streamRestores ?? 0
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
    const to = this.#bestLeader(record)
    if (to === nodeId && this.#needsRestore(record)) {
      this.#proposeRestore(record)
      return false
    }

    if (to === nodeId) {
      this.#isClosed = true
      this.#lead()
    } else if (to !== undefined && !this.#isProposing && metadata.metadata.member(to)?.running === true) {
      log.warn('stream replica may lack confirmed messages: handing the stream to another', this.#replica.logFields)
      this.#isProposing = true
      metadata.propose({ kind: 'transferLeader', uid: record.uid, to, isRescue: true }, () => {
        this.#isProposing = false
      })
    }
    return to === nodeId
  }

  /** RESORT-11. Without a standby replica, a stream that has no file left cannot be told from a new one. */
  #needsRestore(record: QueueRecord): boolean {
    const { metadata } = this.#node.metadata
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

  /** Undefined while answers are missing. */
  #bestLeader(record: QueueRecord): NodeId | undefined {
    const { nodeId } = this.#node
    const { own } = this.#candidate
    const isNewStream = record.epoch === 1 && own.endIndex === 0 // LEAD-4. A restart of the leader begins a new epoch.
    const isUnverified = own.isUnverified && !isNewStream
    if (!isUnverified && !isDamaged(own)) return nodeId
    const others = completeReplicas(record).filter((node) => node !== nodeId)
    const answers = others.flatMap((node) => this.#answers.get(node) ?? [])
    const isLonger = (other: Answer): boolean => isUnverified && isExtension(other, own, other.commonIndex) // LEAD-2
    const trusted = answers.find((other) => !other.isUnverified && !isDamaged(other))
    if (trusted !== undefined) return isDamaged(own) || isLonger(trusted) ? trusted.node : nodeId // LEAD-1
    if (answers.length < others.length) return undefined
    answers.sort((a, b) => b.endIndex - a.endIndex)
    const isWorse = (other: Answer): boolean => isLost(other) && isExtension(own, other, other.commonIndex) // LEAD-4
    const undamaged = answers.filter((other) => !isDamaged(other) && !isWorse(other))
    const mustYield = isDamaged(own) && !undamaged.some((other) => isExtension(own, other, other.commonIndex)) // LEAD-3
    return ((mustYield ? undamaged[0] : undefined) ?? answers.find(isLonger))?.node ?? nodeId
  }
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
