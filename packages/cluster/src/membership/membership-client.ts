/**
 * The requests that join, leave and list a cluster, and that remove a member. `membership-coordinator.ts` answers them.
 */

import { fail, type Lineage, type NodeId, ok, type Result } from '@warren/kernel'
import { type Actor, FEATURE_FLAG_NAMES } from '@warren/model'
import type { RaftNode } from '@warren/raft'
import type { AskError, ControlLanes, DuplicateRefusal, Peer, PeerAddress } from '../interfaces/control.ts'
import type { LocalMember } from '../interfaces/metadata-access.ts'
import type { PeerRequests } from '../peers/peer-requests.ts'
import {
  JOIN,
  type JoinQuestion,
  type JoinRefusal,
  LEAVE,
  type LeaveQuestion,
  type LeaveRefusal,
  MEMBERSHIP,
} from '../protocol/membership-messages.ts'
import { askPeer, nonMemberQuestion } from '../protocol/request-type.ts'

export type JoinError =
  | AskError
  | { readonly kind: 'joinRefused'; readonly refusal: JoinRefusal }
  | { readonly kind: 'unavailable'; readonly text: string }

export interface Joined {
  readonly kind: 'joined' | 'alreadyMember'
  /** All members, including the joining node. They are the contacts for its next start. */
  readonly members: readonly Peer[]
  /** The lineage to follow: `MetadataServiceOptions.lineage` for later starts. */
  readonly lineage: Lineage
  readonly isStandby?: boolean
}

/**
 * Asks the seed to add this node, whose application is stopped. `self.id` is the new identity for this cluster, and
 * `formerId` the previous one. On success the caller wipes the node, stores `self.id` and the members, and starts the
 * application. A failed join may be retried with the same id.
 */
export function joinCluster(
  options: {
    readonly lanes: Pick<ControlLanes, 'ask'>
    readonly self: LocalMember
    readonly formerId: NodeId
    /** See `Question`. */
    readonly asId?: NodeId | undefined
    /** If `id` is given, only that node may answer. Another node may have its address by now. */
    readonly seed: PeerAddress & { readonly id?: NodeId }
    readonly actor?: Actor | undefined
  },
  done: (joined: Result<Joined, JoinError>) => void,
): void {
  const { id, name, role, host, clusterPort, site, firstNode, featureFlags = FEATURE_FLAG_NAMES } = options.self
  const where = { host, clusterPort, featureFlags, site, firstNode }
  const question: JoinQuestion = { id, formerId: options.formerId, name, role, ...where, actor: options.actor }
  const request = { ...nonMemberQuestion(JOIN, question), expectedId: options.seed.id, asId: options.asId }
  options.lanes.ask(options.seed, request, (response) => {
    if (!response.ok) return done(response)
    const answer = JOIN.answer.decode(response.value.payload)
    if (!answer.ok) return done(fail({ kind: 'unavailable', text: answer.error }))
    switch (answer.value.kind) {
      case 'joined':
      case 'alreadyMember':
        return done(ok(answer.value))
      case 'refused':
        return done(fail({ kind: 'joinRefused', refusal: answer.value.refusal }))
      case 'unavailable':
        return done(fail({ kind: 'unavailable', text: answer.value.text }))
    }
  })
}

export type LeaveError =
  | DuplicateRefusal
  | { readonly kind: 'leaveRefused'; readonly refusal: LeaveRefusal }
  | { readonly kind: 'lastCopy'; readonly text: string }
  /** No other member answered, or none could commit it. */
  | { readonly kind: 'noRunningClusterNodes'; readonly text: string }

/**
 * Asks one contact after another to remove this node, for `reset`. The answer "not a member" counts as success, unless
 * it comes from a former member that was reset and still has its old address.
 */
export function leaveCluster(
  options: Pick<LeaveQuestion, 'id' | 'willRejoin' | 'actor'> & {
    readonly lanes: Pick<ControlLanes, 'ask'>
    readonly contacts: readonly Peer[]
  },
  done: (left: Result<undefined, LeaveError>) => void,
): void {
  const { id, actor, willRejoin } = options
  const question: LeaveQuestion = { id, isForget: false, actor, ...(willRejoin && { willRejoin }) }
  const contacts = options.contacts.filter((contact) => contact.id !== options.id)
  const askFrom = (i: number, text: string): void => {
    const contact = contacts[i]
    if (contact === undefined) {
      done(fail({ kind: 'noRunningClusterNodes', text }))
      return
    }
    options.lanes.ask(contact, nonMemberQuestion(LEAVE, question), (response) => {
      if (!response.ok && response.error.kind === 'duplicate') return done(fail(response.error))
      if (!response.ok) return askFrom(i + 1, response.error.kind)
      const answer = LEAVE.answer.decode(response.value.payload)
      if (!answer.ok) return askFrom(i + 1, answer.error)
      if (answer.value.kind === 'left') return done(ok(undefined))
      if ('hasLastCopy' in answer.value) return done(fail({ kind: 'lastCopy', text: answer.value.text }))
      if (answer.value.kind === 'unavailable') return askFrom(i + 1, answer.value.text)
      if (answer.value.refusal.kind === 'notMember') {
        if (response.value.from.id === contact.id) return done(ok(undefined))
        return askFrom(i + 1, 'no other member of this cluster responds')
      }
      done(fail({ kind: 'leaveRefused', refusal: answer.value.refusal }))
    })
  }
  askFrom(0, 'no other member is known')
}

export type AskMembersError =
  /** The seed is running, and this node is not a member of its cluster. */
  | { readonly kind: 'notMember' }
  /** The seed is running, but has no majority or can reach another side of a partition. */
  | { readonly kind: 'unavailable'; readonly text: string }
  | AskError

const ASK_MS = 10_000 // The seed waits for its leader before it answers.

/**
 * Asks the seed for all members, including this node, whose application is stopped and whose own list may be outdated.
 */
export function askMembers(
  options: { readonly lanes: Pick<ControlLanes, 'ask'>; readonly id: NodeId; readonly seed: PeerAddress },
  done: (members: Result<readonly Peer[], AskMembersError>) => void,
): void {
  const question = nonMemberQuestion({ ...MEMBERSHIP, timeoutMs: ASK_MS }, { id: options.id })
  options.lanes.ask(options.seed, question, (response) => {
    if (!response.ok) return done(response)
    const answer = MEMBERSHIP.answer.decode(response.value.payload)
    if (!answer.ok) return done(fail({ kind: 'unavailable', text: answer.error }))
    switch (answer.value.kind) {
      case 'member':
        return done(ok(answer.value.members))
      case 'stranger':
        return done(fail({ kind: 'notMember' }))
      case 'unknown':
        return done(
          fail({ kind: 'unavailable', text: 'that node has no metadata quorum, or a partition has not healed' }),
        )
    }
  })
}

export type ForgetError = LeaveRefusal | { readonly kind: 'unavailable'; readonly text: string }

/** Removes a member that will not come back (forget_cluster_node). */
export function forgetMember(
  host: { readonly self: { readonly id: NodeId }; readonly node: RaftNode; readonly requests: PeerRequests },
  id: NodeId,
  done: (forgotten: Result<undefined, ForgetError>) => void,
  actor?: Actor,
): void {
  const question: LeaveQuestion = { id, isForget: true, actor }
  // The request goes to this node's own coordinator, which forwards it to the leader.
  askPeer(host.requests, host.self.id, LEAVE, question, (answer) => {
    if (!answer.ok) return done(fail({ kind: 'unavailable', text: answer.error.text }))
    if (answer.value.kind === 'left') return done(ok(undefined))
    done(fail(answer.value.kind === 'refused' ? answer.value.refusal : answer.value))
  })
}
