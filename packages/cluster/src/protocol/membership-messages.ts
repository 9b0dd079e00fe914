/** Membership requests and responses. They are rare and small, so they are JSON in a control message's payload. */

import type { Lineage, NodeId, NodeName } from '@warren/kernel'
import { type Actor, DEFAULT_SITE, type HistoryPoint, type MemberRole } from '@warren/model'
import type { Peer } from '../interfaces/control.ts'
import { jsonObject, type RequestType } from './request-type.ts'

export interface JoinQuestion {
  readonly id: NodeId
  /** The joining node's id before the reset that joining implies. It shows whether the node already is a member. */
  readonly formerId: NodeId
  readonly name: NodeName
  readonly role: MemberRole
  readonly host: string
  readonly clusterPort: number
  /** The feature flags that the joining node supports. */
  readonly featureFlags: readonly string[]
  /** Where the node joined the other side of a partition. If this side includes that entry, it has removed the node. */
  readonly joined?: HistoryPoint
  /** Default: `DEFAULT_SITE`. */
  readonly site?: string | undefined
  /** Set by an additional node of a node group. */
  readonly firstNode?: NodeName | undefined
  /** The operator, for the history of changes. The leader checks it with `parseActor`. */
  readonly actor?: Actor | undefined
}
export type JoinAnswer =
  /** `lineage` is the lineage to follow. */
  | {
      readonly kind: 'joined' | 'alreadyMember'
      readonly members: readonly Peer[]
      readonly lineage: Lineage
      readonly isStandby?: boolean
    }
  | { readonly kind: 'refused'; readonly refusal: JoinRefusal }
  /** There is no leader, or the request timed out. It may be retried on any member. */
  | { readonly kind: 'unavailable'; readonly text: string }

export interface LeaveQuestion {
  readonly id: NodeId
  readonly isForget: boolean
  /** The node joins again under its name, and then gets its replicas back. */
  readonly willRejoin?: true
  /** As in `JoinQuestion`. */
  readonly actor?: Actor | undefined
}
export type LeaveAnswer =
  | { readonly kind: 'left' }
  | { readonly kind: 'refused'; readonly refusal: LeaveRefusal }
  | { readonly kind: 'unavailable'; readonly text: string }
  /** The leaving node has the last copy of a queue (RESORT-7). */
  | { readonly kind: 'unavailable'; readonly text: string; readonly hasLastCopy: true }

export interface MembershipQuestion {
  readonly id: NodeId
}
/** `members` is the responder's list, from which a node that was stopped for long learns which peers to dial. */
export interface MembershipAnswer {
  readonly kind: 'member' | 'stranger' | 'unknown'
  readonly members: readonly Peer[]
  /** The node is no member because another has replaced it, so it may return (WIPED-5). */
  readonly wasReplaced?: true
  /** The responder's lineage and its forced promotions. Both are absent if there are none. */
  readonly lineage?: Lineage
  readonly promotions?: number
}

/** Announces a planned stop and asks the leader to ensure a quorum without this node. */
export interface StoppingQuestion {
  readonly id: NodeId
  readonly incarnation: number
}
export type StoppingAnswer = { readonly kind: 'done' } | { readonly kind: 'unavailable'; readonly text: string }

/** Asks the leader, through any member, to add the sender. */
export const JOIN: RequestType<JoinQuestion, JoinAnswer> = {
  name: 'cluster.join',
  question: jsonObject((question) => {
    const { id, formerId, name, host, role, featureFlags, site = DEFAULT_SITE, firstNode = name } = question
    const hasFlags = Array.isArray(featureFlags) && featureFlags.every(isText)
    return (
      isPeer(question) &&
      [id, formerId, name, host, site, firstNode].every(isText) &&
      (role === 'disc' || role === 'ram') &&
      hasFlags &&
      hasValidJoin(question)
    )
  }),
  answer: jsonObject((answer) =>
    isOneOf(answer, ['joined', 'alreadyMember'])
      ? hasMembersAndLineage(answer)
      : isRefused(answer) || isUnavailable(answer),
  ),
  timeoutMs: 10_000,
}

/** Asks the leader, through any member, to remove a member. */
export const LEAVE: RequestType<LeaveQuestion, LeaveAnswer> = {
  name: 'cluster.leave',
  question: jsonObject(({ id, isForget }) => isText(id) && typeof isForget === 'boolean'),
  answer: jsonObject((answer) => answer.kind === 'left' || isRefused(answer) || isUnavailable(answer)),
  timeoutMs: 10_000,
}

/** Asks whether a node is a member. */
export const MEMBERSHIP: RequestType<MembershipQuestion, MembershipAnswer> = {
  name: 'cluster.membership',
  question: jsonObject(({ id }) => isText(id)),
  answer: jsonObject((answer) => {
    if (!Number.isInteger(answer.promotions ?? 0)) return false
    return isOneOf(answer, ['member', 'stranger', 'unknown']) && arePeers(answer.members)
  }),
  timeoutMs: 5000,
}

/** Announces a planned stop to the leader. */
export const STOPPING: RequestType<StoppingQuestion, StoppingAnswer> = {
  name: 'cluster.stopping',
  question: jsonObject(({ id, incarnation }) => isText(id) && isNumber(incarnation)),
  answer: jsonObject((answer) => answer.kind === 'done' || isUnavailable(answer)),
  timeoutMs: 3000,
}

/** The requests that a non-member may send. */
export const NON_MEMBER_REQUESTS: readonly string[] = [JOIN.name, LEAVE.name, MEMBERSHIP.name]

/** Whether the field `joined` is absent or a point in the history. */
export function hasValidJoin(value: unknown): boolean {
  const joined = fieldOf(value, 'joined')
  return joined === undefined || (isNumber(fieldOf(joined, 'lineage')) && isNumber(fieldOf(joined, 'index')))
}

export function hasMembersAndLineage(answer: object): boolean {
  return arePeers(fieldOf(answer, 'members')) && isNumber(fieldOf(answer, 'lineage'))
}

export function isUnavailable(answer: object): boolean {
  return fieldOf(answer, 'kind') === 'unavailable' && typeof fieldOf(answer, 'text') === 'string'
}

function isRefused(answer: object): boolean {
  return fieldOf(answer, 'kind') === 'refused' && isText(fieldOf(fieldOf(answer, 'refusal'), 'kind'))
}

function arePeers(value: unknown): boolean {
  return Array.isArray(value) && value.every(isPeer)
}

function isPeer(value: unknown): boolean {
  return (
    ['id', 'name', 'host'].every((name) => typeof fieldOf(value, name) === 'string') &&
    isNumber(fieldOf(value, 'clusterPort'))
  )
}

function fieldOf(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined
}

function isText(value: unknown): boolean {
  return typeof value === 'string' && value !== ''
}

function isNumber(value: unknown): boolean {
  return Number.isInteger(value)
}

function isOneOf(answer: { readonly kind?: unknown }, kinds: readonly string[]): boolean {
  return typeof answer.kind === 'string' && kinds.includes(answer.kind)
}

export type JoinRefusal =
  /** A member has the same name but another id: the node has lost its data, or the name is used twice. */
  | {
      readonly kind: 'inconsistentCluster'
      readonly thinks: NodeName
      readonly clusteredWith: NodeName
      readonly advice?: string
    }
  /** The cluster has enabled feature flags that the joining node does not support. */
  | { readonly kind: 'featureFlagsMissing'; readonly missing: readonly string[] }
  /** The cluster cannot accept a node of this site. `text` is for the operator. */
  | { readonly kind: 'siteRefused'; readonly text: string }

export type LeaveRefusal =
  | { readonly kind: 'onlyDiscNode' }
  | { readonly kind: 'notMember' }
  /** forget_cluster_node named a node whose application is running. */
  | { readonly kind: 'running'; readonly node: NodeName }
