/**
 * Collects the other replicas' logs for a replica that the metadata has promoted, and carries out the verdict on whether
 * it may lead (STREAM-8): step 8 in the package `recovery`.
 */
import { assertNever, type NodeId } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import { decideStream, type StreamEvidence, type StreamLogAnswer, type StreamLogSummary } from '@warren/recovery'
import type { StreamLog } from '@warren/storage'
import type { Reply } from '../protocol/stream-network.ts'
import type { LocalReplica } from '../replica/local-replica.ts'
import type { StreamNode } from '../replica/stream-node.ts'

interface Candidate {
  readonly log: StreamLog
  readonly own: StreamLogSummary
  /** The log is the standby replica of a forced promotion, which has an offset gap of its own. */
  readonly isPromoted: boolean
}

export class LeadCheck {
  readonly #node: StreamNode
  readonly #replica: LocalReplica
  readonly #candidate: Candidate
  readonly #lead: () => void
  /** An answer stays true for the whole epoch, because no replica changes its log without a leader. */
  readonly #answers = new Map<NodeId, StreamLogAnswer>()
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
    const answered: Reply<StreamLogSummary> = (result) => {
      const { record } = this.#replica
      this.#asked.delete(node)
      if (!result.ok) this.#refusals.set(node, (this.#refusals.get(node) ?? 0) + 1)
      if (!result.ok || this.#isClosed || record === undefined) return
      const { epochs, endIndex } = result.value
      this.#answers.set(node, { ...result.value, commonIndex: this.#candidate.log.commonIndex(epochs, endIndex) })
      this.#decide(record)
    }
    this.#asked.add(node)
    this.#node.network.askNode(node, uid, { kind: 'logSummary' }, answered, epoch)
  }

  /** Returns whether this node leads now. */
  #decide(record: QueueRecord): boolean {
    const verdict = decideStream(this.#evidence(record))
    switch (verdict.kind) {
      case 'lead':
        this.#isClosed = true
        this.#lead()
        return true
      case 'yield':
        this.#propose(verdict.command, 'stream replica may lack confirmed messages: handing the stream to another')
        return false
      case 'restore':
        this.#propose(verdict.command, 'stream log is missing or incomplete: the stream is down until it is restored')
        return false
      case 'wait':
        return false
      default:
        return assertNever(verdict)
    }
  }

  #evidence(record: QueueRecord): StreamEvidence {
    const { nodeId, metadata, clock } = this.#node
    return {
      metadata: metadata.current,
      record,
      self: nodeId,
      own: this.#candidate.own,
      isCompared: this.#replica.isCompared,
      isPromoted: this.#candidate.isPromoted,
      reachable: new Set(record.mirrors.filter((node) => metadata.reachable(node))),
      answers: this.#answers,
      refusals: this.#refusals,
      waitedMs: clock.nowMs() - this.#startedMs,
      earlierRestores: this.#earlierRestores,
    }
  }

  /** The next `run` repeats a proposal that fails. */
  #propose(command: Command, warning: string): void {
    if (this.#isProposing) return
    const { metadata, log } = this.#node
    log.warn(warning, this.#replica.logFields)
    this.#isProposing = true
    metadata.propose(command, () => {
      this.#isProposing = false
    })
  }
}
