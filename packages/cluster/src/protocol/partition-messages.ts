/**
 * Requests between the sides of a partition. They are rare and small, so they are JSON in a control message's payload.
 */

import type { Lineage, NodeId, NodeName, Result } from '@warren/kernel'
import type { LineageStart, PlaceInHistory } from '@warren/model'
import type { Peer } from '../interfaces/control.ts'
import { decodeJson, hasMembersAndLineage, hasValidJoin, isUnavailable } from './membership-messages.ts'

/** Asks a disc node of the same lineage for its log position. */
export const POSITION = 'cluster.position'
/** Asks a member of another lineage to describe its side. */
export const SIDE = 'cluster.side'
/** Tells the losing side to join the other lineage. Its leader forwards the request to its members. */
export const YIELD = 'cluster.yield'
/** Asks a member of another lineage to readmit the sender, which will discard its Raft state. */
export const REJOIN = 'cluster.rejoin'

export interface PositionAnswer {
  readonly lineage: Lineage
  readonly isCutOff: boolean
  readonly term: number
  readonly index: number
  /** The voters according to the responder's log. Older versions omit them. */
  readonly voters?: readonly NodeId[]
}

/** The figures by which two sides are compared. `leader` is null if the side has none or is yielding. */
export interface SideAnswer {
  readonly lineage: Lineage
  readonly leader: NodeId | null
  readonly connections: number
  readonly nodes: number
  readonly firstName: NodeName
  /** All members, and where the recent ones joined. Older versions omit them. */
  readonly members?: readonly {
    readonly id: NodeId
    readonly running?: boolean
    readonly joined: PlaceInHistory | undefined
  }[]
  /** The lineages that this side can never join, because it has forgotten changes that they lack. */
  readonly apartFrom?: readonly Lineage[]
}

export interface YieldQuestion {
  readonly to: Lineage
}
export interface YieldAnswer {
  /** True if the responder's side has removed the winning side, and therefore does not join it. */
  readonly isRefused?: boolean
}

export interface RejoinQuestion {
  readonly id: NodeId
}
/** `come` means that the requester is not a voter in this lineage and may start in it with a blank log. */
export type RejoinAnswer = (
  | { readonly kind: 'come'; readonly lineage: Lineage; readonly members: readonly Peer[] }
  | { readonly kind: 'stranger' }
  | { readonly kind: 'unavailable'; readonly text: string }
) & {
  /** The lineages of the responder's history after the founding one. Older versions omit them. */
  readonly lineages?: readonly LineageStart[]
}

export function decodePositionAnswer(payload: Uint8Array): Result<PositionAnswer, string> {
  return decodeJson<PositionAnswer>(payload, ({ lineage, isCutOff, term, index }) => {
    return [lineage, term, index].every(Number.isInteger) && typeof isCutOff === 'boolean'
  })
}

export function decodeSideAnswer(payload: Uint8Array): Result<SideAnswer, string> {
  return decodeJson<SideAnswer>(payload, ({ lineage, connections, nodes, firstName, members = [], apartFrom = [] }) => {
    if (!Array.isArray(apartFrom)) return false
    if (!Array.isArray(members) || !members.every((one) => typeof one?.id === 'string' && hasValidJoin(one)))
      return false
    return [lineage, connections, nodes].every(Number.isInteger) && typeof firstName === 'string'
  })
}

export function decodeYieldQuestion(payload: Uint8Array): Result<YieldQuestion, string> {
  return decodeJson<YieldQuestion>(payload, ({ to }) => Number.isInteger(to))
}

export function decodeYieldAnswer(payload: Uint8Array): Result<YieldAnswer, string> {
  return decodeJson<YieldAnswer>(payload, ({ isRefused = false }) => typeof isRefused === 'boolean')
}

export function decodeRejoinQuestion(payload: Uint8Array): Result<RejoinQuestion, string> {
  return decodeJson<RejoinQuestion>(payload, ({ id }) => typeof id === 'string' && id !== '')
}

export function decodeRejoinAnswer(payload: Uint8Array): Result<RejoinAnswer, string> {
  return decodeJson<RejoinAnswer>(payload, (answer) => {
    if (answer.lineages !== undefined && !areLineages(answer.lineages)) return false
    return answer.kind === 'come' ? hasMembersAndLineage(answer) : answer.kind === 'stranger' || isUnavailable(answer)
  })
}

export function areLineages(value: unknown): value is readonly LineageStart[] {
  return Array.isArray(value) && value.every((one) => Number.isInteger(one?.lineage) && Number.isInteger(one?.since))
}

/** Whether `a` wins, by RabbitMQ's autoheal rule: most client connections, then most nodes, then a fixed order. */
export function winsOver(a: SideAnswer, b: SideAnswer): boolean {
  if (a.connections !== b.connections) return a.connections > b.connections
  if (a.nodes !== b.nodes) return a.nodes > b.nodes
  return a.firstName < b.firstName
}

export interface Superseded {
  readonly lineage: Lineage
  /** The members to dial in the new lineage. */
  readonly members: readonly Peer[]
}
