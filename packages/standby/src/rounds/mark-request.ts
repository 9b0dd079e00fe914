/** The Raft leader's request for a mark. Only a cluster with standby members sends it. */
import type { Mark, MarkReport } from '@warren/broker'
import { jsonObject, type RequestType } from '@warren/cluster'
import type { Incarnation, Lineage } from '@warren/kernel'

/** A node answers with an unclean report after this time. A link that is slower has no useful lag. */
export const MARK_TIMEOUT_MS = 3_000

export interface MarkQuestion extends Mark {
  readonly lineage: Lineage
  /** The index of the last command that was committed when the round began. */
  readonly index: number
  /** The incarnation of the node that is asked. */
  readonly incarnation: Incarnation
}

export interface MarkAnswer extends MarkReport {
  /** The highest round that the node has been asked for. It has not marked if that is a later one. */
  readonly lastRound: number
  /** A switchover had disconnected all clients of the node before it marked. */
  readonly isPaused: boolean
  /** The node is republishing messages from the losing side of a partition. */
  readonly isSalvaging: boolean
  /** The sum for the node's sources, at the time of the answer. */
  readonly writeCount: number
}

export const MARK: RequestType<MarkQuestion, MarkAnswer> = {
  name: 'standbyMark',
  question: jsonObject(({ round, releasedRound, index, incarnation }) =>
    [round, releasedRound, index, incarnation].every(Number.isSafeInteger),
  ),
  answer: jsonObject(({ lastRound, gaps, behindCount, pendingBytes }) =>
    [lastRound, gaps, behindCount, pendingBytes].every(Number.isFinite),
  ),
  timeoutMs: MARK_TIMEOUT_MS + 1_000,
}
