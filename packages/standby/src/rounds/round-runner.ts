/**
 * Runs the rounds while this node is the Raft leader, one at a time.
 *
 * SERIES-4 A round takes its start time first, then passes a read barrier, and only then reads the metadata. It therefore
 * knows every node and queue that had confirmed a message by that time, also if this node was deposed unnoticed.
 * SERIES-5 A round is clean only if every running node gave a clean answer, no covered queue is down, no other side of a
 * partition may exist, and the view of the cluster has not changed meanwhile.
 * DIVERGENCE-5 A round that finds new messages appends a Raft entry. A primary site that is restored from a snapshot
 * without those messages also lacks that entry, so the standby site can tell the restore from a crash.
 *
 * A new Raft leader begins a new series. A lost request or answer ends the series, and the next one releases the same
 * changes together with later ones.
 */
import { askPeer } from '@warren/cluster'
import type { Timer } from '@warren/kernel'
import type { MemberRecord, SitesRecord } from '@warren/model'
import type { Dependencies } from '../interfaces/dependencies.ts'
import type { Obstacle } from '../interfaces/status.ts'
import { uncoveredMessages, unreachableStandbys, viewOf } from './cluster-view.ts'
import { MARK, MARK_TIMEOUT_MS, type MarkAnswer } from './mark-request.ts'
import { combine } from './mark-responder.ts'
import { type CleanRound, RoundSeries } from './round-series.ts'

/** The lag is about four times this, plus two round trips between the sites. */
export const ROUND_INTERVAL_MS = 200
/** Enough for 27 years of one Raft term. A longer term continues into the numbers of the next. */
const ROUNDS_PER_TERM = 2 ** 32
/** Later terms would leave the safe integers. Their leaders continue above the rounds that the nodes report. */
const NUMBERED_TERM_MAX = 2 ** 20

export interface RoundResult {
  /** As they were when the round began. */
  readonly sites: SitesRecord
  /** The round that this one has completed. */
  readonly complete: CleanRound | undefined
  /** As in `RoundSeries`. */
  readonly isCompleteWhilePaused: boolean
  readonly pendingBytes: number
  /** Undefined if a round was completed. */
  readonly obstacle: Obstacle | undefined
}

interface RoundRunnerOptions extends Dependencies {
  onRound(result: RoundResult): void
}

interface Round extends Omit<CleanRound, 'series' | 'isPaused'> {
  readonly view: string
  readonly sites: SitesRecord
  readonly uncovered: Obstacle | undefined
  readonly members: readonly MemberRecord[]
  /** By member. Undefined for a node that has not answered. */
  readonly answers: (MarkAnswer | undefined)[]
}

export class RoundRunner {
  readonly #options: RoundRunnerOptions
  readonly #series = new RoundSeries()
  #lastRound = 0
  /** The nodes' write counts at the last entry of DIVERGENCE-5. */
  #markedWrites = ''
  #timer: Timer | undefined = undefined
  #isStopped = false

  constructor(options: RoundRunnerOptions) {
    this.#options = options
    this.#beginAfter(0)
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  #beginAfter(delayMs: number): void {
    this.#timer = this.#options.timers.after(delayMs, () => this.#begin())
  }

  #begin(): void {
    const { cluster, clock } = this.#options
    if (!cluster.isLeader) {
      this.#skip()
      return
    }

    // The start time precedes the read barrier, so the round knows every queue that had confirmed a message by then.
    const start = { startedAtMs: clock.nowMs(), startedAtWallMs: clock.wallMs() }
    cluster.barrier((error) => {
      if (this.#isStopped) return
      if (error === undefined && cluster.isLeader) this.#ask(start)
      else this.#skip()
    })
  }

  #skip(): void {
    this.#series.end()
    this.#beginAfter(ROUND_INTERVAL_MS)
  }

  #ask(start: Pick<Round, 'startedAtMs' | 'startedAtWallMs'>): void {
    const { cluster } = this.#options
    const { current: metadata } = cluster
    const members = [...metadata.members()].filter(({ running }) => running)
    if (members.length === 0) {
      this.#skip()
      return
    }

    const termStart = Math.min(cluster.status().term, NUMBERED_TERM_MAX) * ROUNDS_PER_TERM
    this.#lastRound = Math.max(this.#lastRound, termStart) + 1
    const facts = { view: viewOf(metadata), sites: metadata.sites, uncovered: uncoveredMessages(cluster) }
    const round: Round = { ...start, ...facts, round: this.#lastRound, members, answers: [] }
    const question = { ...this.#series.markFor(round.round), lineage: metadata.lineage, index: metadata.appliedIndex }

    let left = members.length
    for (const [position, { id, incarnation }] of members.entries()) {
      askPeer(cluster, id, MARK, { ...question, incarnation }, (answer) => {
        round.answers[position] = answer.ok ? answer.value : undefined
        left -= 1
        if (left === 0 && !this.#isStopped) this.#end(round)
      })
    }
  }

  #end(round: Round): void {
    const { clock, onRound } = this.#options
    const answers = round.answers.filter((answer) => answer !== undefined)
    // A node that has followed another lineage may have seen higher numbers than those of this term.
    this.#lastRound = Math.max(this.#lastRound, ...answers.map(({ lastRound }) => lastRound))

    this.#markNewMessages(round)

    const obstacle = this.#whyNotClean(round, answers)
    if (obstacle === undefined) {
      const { startedAtMs, startedAtWallMs } = round
      const series = `${round.view} ${answers.map(({ gaps }) => gaps).join()}`
      const isPaused = answers.every((answer) => answer.isPaused)
      this.#series.add({ round: round.round, series, startedAtMs, startedAtWallMs, isPaused })
    } else this.#series.end()

    this.#beginAfter(Math.max(0, round.startedAtMs + ROUND_INTERVAL_MS - clock.nowMs()))
    const { complete, isCompleteWhilePaused } = this.#series
    onRound({
      sites: round.sites,
      complete,
      isCompleteWhilePaused,
      pendingBytes: combine(answers).pendingBytes,
      obstacle: complete === undefined ? (obstacle ?? { kind: 'changing' }) : undefined,
    })
  }

  /** DIVERGENCE-5. An unreachable standby site gets no messages, so one entry at its return covers them all. */
  #markNewMessages({ answers }: Round): void {
    const { cluster } = this.#options
    const writes = answers.map((answer) => answer?.writeCount).join()
    const hasStandby = [...cluster.current.standbyMembers()].some(({ id }) => cluster.reachable(id))
    if (writes === this.#markedWrites || !hasStandby) return

    const isMarked = cluster.markLog()
    if (isMarked) this.#markedWrites = writes
  }

  /** SERIES-5. Of several reasons, returns the one that an operator should address first. */
  #whyNotClean(round: Round, answers: readonly MarkAnswer[]): Obstacle | undefined {
    const { cluster } = this.#options
    const outage = unreachableStandbys(cluster) ?? round.uncovered ?? uncoveredMessages(cluster)
    if (outage !== undefined) return outage

    const nodes = round.members.filter((_, position) => round.answers[position] === undefined).map(({ name }) => name)
    if (nodes.length > 0) return { kind: 'primaryUnresponsive', nodes }
    if (answers.some(({ isSalvaging }) => isSalvaging)) return { kind: 'partition' }

    const { isClean, behindCount } = combine(answers)
    if (!isClean && behindCount > 0) return { kind: 'catchingUp', queues: behindCount }
    if (viewOf(cluster.current) !== round.view) return { kind: 'changing' }
    if (isClean) return undefined

    const hasTimedOut = this.#options.clock.nowMs() - round.startedAtMs >= MARK_TIMEOUT_MS
    return { kind: hasTimedOut ? 'linkTooSlow' : 'changing' }
  }
}
