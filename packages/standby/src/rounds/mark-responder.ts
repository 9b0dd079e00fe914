/**
 * A primary node's part in a round: marks all its sources, and combines their reports.
 *
 * MARK-1 A node marks only after it has applied every command that was committed when the round began. It has then
 * begun to lead each queue that the Raft leader expects it to answer for.
 * MARK-2 A node's marks ascend, and belong to one incarnation. A source releases the changes before a round's mark, so
 * a late request with a lower number would have later changes released with it.
 * MARK-3 An answer is clean only if no gap was counted between the mark and the report, because a queue that the node
 * began to lead in that time is not covered by the mark.
 */
import type { MarkReport, StandbySource } from '@warren/broker'
import { answerPeers } from '@warren/cluster'
import { fail, ok, type Result, type Timer } from '@warren/kernel'
import type { Dependencies } from '../interfaces/dependencies.ts'
import { MARK, MARK_TIMEOUT_MS, type MarkAnswer, type MarkQuestion } from './mark-request.ts'

/** A follower learns of a commit about one round trip after the leader. */
const APPLY_POLL_MS = 10

interface MarkResponderOptions extends Dependencies {
  readonly sources: readonly StandbySource[]
  /** As in `MarkAnswer`. */
  isPaused(): boolean
  isSalvaging(): boolean
}

interface PendingMark {
  readonly question: MarkQuestion
  readonly respond: (answer: Result<MarkAnswer, string>) => void
  readonly deadline: Timer
  poll: Timer | undefined
}

export class MarkResponder {
  readonly #options: MarkResponderOptions
  #lastRound = 0
  #pending: PendingMark | undefined = undefined
  #isStopped = false

  constructor(options: MarkResponderOptions) {
    this.#options = options
    answerPeers(options.cluster, MARK, (question, respond) => this.#asked(question, respond))
  }

  stop(): void {
    this.#isStopped = true
    this.#end(fail('this node is stopping'))
  }

  #asked(question: MarkQuestion, respond: PendingMark['respond']): void {
    const { incarnation, timers } = this.#options
    if (this.#isStopped || question.incarnation !== incarnation) {
      respond(fail('the incarnation has ended')) // MARK-2
      return
    }
    if (question.round <= this.#lastRound) {
      respond(ok(this.#uncleanAnswer())) // A late mark would release later changes with it.
      return
    }

    this.#end(fail('a later round has begun'))
    this.#lastRound = question.round
    const deadline = timers.after(MARK_TIMEOUT_MS, () => this.#end(ok(this.#uncleanAnswer())))
    this.#pending = { question, respond, deadline, poll: undefined }
    this.#markWhenApplied(this.#pending)
  }

  /** Marks only after this node leads every queue that the Raft leader expects it to answer for. */
  #markWhenApplied(pending: PendingMark): void {
    const { cluster, timers } = this.#options
    const { lineage, appliedIndex } = cluster.current
    const isApplied = lineage === pending.question.lineage && appliedIndex >= pending.question.index
    if (isApplied) this.#mark(pending)
    else pending.poll = timers.after(APPLY_POLL_MS, () => this.#markWhenApplied(pending))
  }

  #mark(pending: PendingMark): void {
    const { sources } = this.#options
    const { round, mayRelease, releasedRound } = pending.question
    const atMark = { isPaused: this.#options.isPaused(), isSalvaging: this.#options.isSalvaging() }
    const gapsAtMark = this.#reportNow().gaps

    const reports: MarkReport[] = []
    const reported = (report: MarkReport): void => {
      reports.push(report)
      if (reports.length < sources.length || this.#pending !== pending) return

      const combined = combine(reports)
      // The mark does not cover a queue that this node has begun to lead since.
      const isClean = combined.isClean && combined.gaps === gapsAtMark
      this.#end(ok({ ...combined, ...atMark, isClean, lastRound: round, writeCount: this.#writeCount }))
    }
    for (const source of sources) source.mark({ round, mayRelease, releasedRound }, reported)
  }

  get #writeCount(): number {
    return this.#options.sources.reduce((sum, { writeCount }) => sum + writeCount, 0)
  }

  #reportNow(): MarkReport {
    return combine(this.#options.sources.map((source) => source.reportNow()))
  }

  #uncleanAnswer(): MarkAnswer {
    const counts = { lastRound: this.#lastRound, writeCount: this.#writeCount }
    return { ...this.#reportNow(), ...counts, isClean: false, isPaused: false, isSalvaging: false }
  }

  /** Answers the pending request, if there is one. */
  #end(answer: Result<MarkAnswer, string>): void {
    const pending = this.#pending
    this.#pending = undefined
    pending?.deadline.cancel()
    pending?.poll?.cancel()
    pending?.respond(answer)
  }
}

/** Gaps never decrease, so their sum changes whenever one of them does. */
export function combine(reports: readonly MarkReport[]): MarkReport {
  const sum = (field: 'gaps' | 'behindCount' | 'pendingBytes'): number =>
    reports.reduce((total, report) => total + report[field], 0)
  const isClean = reports.every((report) => report.isClean)
  return { isClean, gaps: sum('gaps'), behindCount: sum('behindCount'), pendingBytes: sum('pendingBytes') }
}
