/**
 * Requests between the sides of a partition. They are rare and small, so they are JSON in a control message's payload.
 */

import type { Lineage, NodeId, NodeName } from '@warren/kernel'
import type { HistoryPoint, LineageStart } from '@warren/model'
import type { Peer } from '../interfaces/control.ts'
import { hasMembersAndLineage, hasValidJoin, isUnavailable } from './membership-messages.ts'
import { jsonObject, NO_PAYLOAD, type RequestType } from './request-type.ts'

export const REJOIN_TIMEOUT_MS = 9000

export interface PositionAnswer {
  readonly lineage: Lineage
  readonly isCutOff: boolean
  readonly term: number
  readonly index: number
  /** The voters according to the responder's log. */
  readonly voters: readonly NodeId[]
}

/** The figures by which two sides are compared. `leader` is null if the side has none or is yielding. */
export interface SideAnswer {
  readonly lineage: Lineage
  /** The forced promotions of the lineage. Absent if there are none, here and in the messages below. */
  readonly promotions?: number | undefined
  readonly leader: NodeId | null
  readonly connections: number
  readonly nodes: number
  readonly firstName: NodeName
  /** All members, and where the recent ones joined. */
  readonly members: readonly {
    readonly id: NodeId
    readonly running: boolean
    readonly joined: HistoryPoint | undefined
  }[]
  /** The lineages that this side can never join, because it has forgotten changes that they lack. */
  readonly apartFrom: readonly Lineage[]
}

export interface YieldQuestion {
  readonly to: Lineage
  readonly promotions?: number | undefined
}
export interface YieldAnswer {
  /** True if the responder's side has removed the winning side, and therefore does not join it. */
  readonly isRefused?: boolean
}

export interface RejoinQuestion {
  readonly id: NodeId
  /** The lineage that the requester leaves, and whether it is serving in it. */
  readonly lineage: Lineage
  readonly isRunning: boolean
  /** Set if the requester could keep its log and its incarnation. */
  readonly position?: LogPosition | undefined
}

export interface LogPosition {
  readonly incarnation: number
  readonly commitIndex: number
  /** A committed configuration. */
  readonly voters: readonly NodeId[]
}

/**
 * `come` means that the requester is not a voter in this lineage and may start in it with a blank log. With `keepsLog` it
 * may follow the lineage without a restart instead (LINEAGE-2).
 */
export type RejoinAnswer = RejoinVerdict | { readonly kind: 'unavailable'; readonly text: string }

export type RejoinVerdict = (
  | { readonly kind: 'come'; readonly lineage: Lineage; readonly members: readonly Peer[]; readonly keepsLog?: boolean }
  | { readonly kind: 'stranger' }
) & {
  /** The lineages of the responder's history after the founding one. */
  readonly lineages: readonly LineageStart[]
  readonly promotions?: number | undefined
}

/** Asks a disc node of the same lineage for its log position. */
export const POSITION: RequestType<undefined, PositionAnswer> = {
  name: 'cluster.position',
  question: NO_PAYLOAD,
  answer: jsonObject(({ lineage, isCutOff, term, index, voters }) => {
    return [lineage, term, index].every(Number.isInteger) && typeof isCutOff === 'boolean' && Array.isArray(voters)
  }),
  timeoutMs: 1000,
}

/** Asks a member of another lineage to describe its side. */
export const SIDE: RequestType<undefined, SideAnswer> = {
  name: 'cluster.side',
  question: NO_PAYLOAD,
  answer: jsonObject(({ lineage, connections, nodes, firstName, members, apartFrom, promotions = 0 }) => {
    if (!Array.isArray(apartFrom)) return false
    if (!Array.isArray(members) || !members.every((one) => typeof one?.id === 'string' && hasValidJoin(one)))
      return false
    return [lineage, connections, nodes, promotions].every(Number.isInteger) && typeof firstName === 'string'
  }),
  timeoutMs: 3000,
}

/** The log position of a disc node that has lost the other one. */
export interface ClaimQuestion {
  readonly lineage: Lineage
  readonly lastIndex: number
  readonly commitIndex: number
}

/** Asks the witness of a pair for the right to continue alone (PAIR-4). */
export const CLAIM: RequestType<ClaimQuestion, { readonly isGranted: boolean }> = {
  name: 'cluster.claim',
  question: jsonObject(({ lineage, lastIndex, commitIndex }) =>
    [lineage, lastIndex, commitIndex].every(Number.isInteger),
  ),
  answer: jsonObject(({ isGranted }) => typeof isGranted === 'boolean'),
  timeoutMs: 1000,
}

/** Asks a ram node to give up the lease that it has from a leader that has exited (PAIR-5). */
export const RELEASE: RequestType<undefined, undefined> = {
  name: 'cluster.release',
  question: NO_PAYLOAD,
  answer: NO_PAYLOAD,
  timeoutMs: 1000,
}

/** Tells the losing side to join the other lineage. Its leader forwards the request to its members. */
export const YIELD: RequestType<YieldQuestion, YieldAnswer> = {
  name: 'cluster.yield',
  question: jsonObject(({ to, promotions = 0 }) => Number.isInteger(to) && Number.isInteger(promotions)),
  answer: jsonObject(({ isRefused = false }) => typeof isRefused === 'boolean'),
  timeoutMs: 3000,
}

/** Asks a member of another lineage to readmit the sender, which will discard its Raft state. */
export const REJOIN: RequestType<RejoinQuestion, RejoinAnswer> = {
  name: 'cluster.rejoin',
  question: jsonObject(
    ({ id, lineage, position }) =>
      typeof id === 'string' && id !== '' && Number.isInteger(lineage) && isAbsentOrPosition(position),
  ),
  answer: jsonObject((answer: Partial<Record<keyof RejoinVerdict, unknown>>) => {
    if (isUnavailable(answer)) return true
    if (!Number.isInteger(answer.promotions ?? 0) || !areLineages(answer.lineages)) return false
    return answer.kind === 'come' ? hasMembersAndLineage(answer) : answer.kind === 'stranger'
  }),
  timeoutMs: REJOIN_TIMEOUT_MS,
}

function isAbsentOrPosition(value: unknown): boolean {
  if (value === undefined) return true
  const { incarnation, commitIndex, voters } = Object(value)
  return Number.isInteger(incarnation) && Number.isInteger(commitIndex) && Array.isArray(voters)
}

export function areLineages(value: unknown): value is readonly LineageStart[] {
  return Array.isArray(value) && value.every((one) => Number.isInteger(one?.lineage) && Number.isInteger(one?.since))
}

/**
 * Whether `a` wins: by more promotions (PROMOTE-6), and then by RabbitMQ's autoheal rule of most client connections, most
 * nodes and a fixed order.
 */
export function winsOver(a: SideAnswer, b: SideAnswer): boolean {
  const lead = (a.promotions ?? 0) - (b.promotions ?? 0)
  if (lead !== 0) return lead > 0
  if (a.connections !== b.connections) return a.connections > b.connections
  if (a.nodes !== b.nodes) return a.nodes > b.nodes
  return a.firstName < b.firstName
}

export interface Superseded {
  readonly lineage: Lineage
  /** The forced promotions of that lineage. With more than the node's own, the node's primary site was lost. */
  readonly promotions?: number | undefined
  /** Set if the lineage is the node's own, whose majority has other entries from this Raft index on (MAJORITY-3). */
  readonly divergedAt?: number | undefined
  /** The members to dial in the new lineage. */
  readonly members: readonly Peer[]
}
