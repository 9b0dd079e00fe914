/** Requests among the nodes of a standby site for its forced promotion, and the results that the operator receives. */

import { assertNever, type NodeId, type NodeName, type Result, type VhostName } from '@warren/kernel'
import type { Actor } from '@warren/model'
import type { PeerMismatch } from '../interfaces/control.ts'
import type { PositionAnswer } from './partition-messages.ts'
import { jsonObject, NO_PAYLOAD, type RequestType } from './request-type.ts'

export interface PromotionRequest {
  /** The operator accepts the loss of the messages that the site has not received. */
  readonly isForced: boolean
  /** Reports what a promotion would do, and changes nothing. It needs no `isForced`. */
  readonly isDryRun: boolean
  /** The operator, for the history of changes. */
  readonly actor?: Actor | undefined
}

/** The last lag that a standby node has stored. */
export interface PromotionLag {
  /** As in `SitesRecord`. With another value there, the first copy is not known to be complete. */
  readonly assignedAt: number
  /** The site has every message that was confirmed before this time, in milliseconds since 1970. */
  readonly confirmedBeforeMs: number
}

export type ReadLag = (done: (lag: PromotionLag | undefined) => void) => void

export interface PromotionReport {
  /** The site to promote. */
  readonly site: string
  /** The node that starts the new lineage. */
  readonly starter: NodeName
  /**
   * The site has every message that was confirmed before this time, by the most recent lag among its reachable nodes.
   * Absent if the first copy was incomplete, and after a switchover.
   */
  readonly confirmedBeforeMs?: number | undefined
  /** A switchover to the site is committed, so it has every message. Only the Raft votes have not moved yet. */
  readonly isSwitchedOver: boolean
  /** The site has every message from before the last switchover, because it was the primary site until then. */
  readonly isFormerPrimary?: boolean
  /** The nodes of the site that did not respond. */
  readonly unreachableNodes: readonly NodeName[]
  /** The number of queues whose new leader is an unreachable node. They are down until it returns. */
  readonly downQueueCount: number
  /** The number of durable queues that the site has not copied, because their vhosts are not covered. */
  readonly emptyQueueCount: number
  /** The first of those queues. */
  readonly emptyQueues: readonly { readonly vhost: VhostName; readonly name: string }[]
}

export type PromotionRefusal =
  /** The node belongs to the primary site, which has never been promoted. */
  | { readonly kind: 'notStandby' }
  /** These nodes of the primary site are running, and respond to a node of this site. */
  | {
      readonly kind: 'primaryAnswers'
      readonly nodes: readonly NodeName[]
      readonly mismatch?: PeerMismatch | undefined
    }
  /** No reachable node of the site is a disc node that has the metadata. */
  | { readonly kind: 'noDiscNode' }
  | { readonly kind: 'notForced'; readonly report: PromotionReport }
  /** A node is restarting or has not responded. The request can be repeated. */
  | { readonly kind: 'unavailable'; readonly text: string }

export type PromotionOutcome =
  | { readonly kind: 'dryRun'; readonly report: PromotionReport }
  | { readonly kind: 'promoted'; readonly report: PromotionReport }
  /** An earlier or concurrent request has promoted the site. */
  | { readonly kind: 'alreadyPromoted' }

export type PromotionResult = Result<PromotionOutcome, PromotionRefusal>

/**
 * - `standby`: the site can be promoted.
 * - `primary`: the site is the primary site, and has the Raft votes.
 * - `changing`: a promotion or a switchover is about to take effect.
 */
export type SiteStanding = 'standby' | 'primary' | 'changing'

export interface SiteView {
  readonly site: string
  readonly name: NodeName
  readonly standing: SiteStanding
  readonly promotions: number
  /** Absent unless the node is a disc node whose log is complete enough to start a lineage. */
  readonly position?: PositionAnswer | undefined
  /** The running nodes of the other site that have just responded to this node. */
  readonly answering: readonly {
    readonly id: NodeId
    readonly name: NodeName
    readonly mismatch?: PeerMismatch | undefined
  }[]
  readonly lag?: PromotionLag | undefined
}

/** Asks a node for its view of both sites. It may first wait for responses from the other site. */
export const SITE_VIEW: RequestType<undefined, SiteView> = {
  name: 'cluster.siteView',
  question: NO_PAYLOAD,
  answer: jsonObject(({ site, name, standing, promotions, answering }) => {
    const areTexts = [site, name, standing].every((text) => typeof text === 'string')
    return areTexts && Number.isInteger(promotions) && Array.isArray(answering)
  }),
  timeoutMs: 2500,
}

/** Passes an operator's request to the node with the longest log. */
export const PROMOTE: RequestType<PromotionRequest, PromotionResult> = {
  name: 'cluster.promote',
  question: jsonObject(({ isForced, isDryRun }) => typeof isForced === 'boolean' && typeof isDryRun === 'boolean'),
  answer: jsonObject(({ ok }) => typeof ok === 'boolean'),
  timeoutMs: 4000,
}

export const MISMATCH_TEXTS: Readonly<Record<PeerMismatch, string>> = {
  unauthenticated: 'the Erlang cookies or the inter-node TLS settings do not match',
  otherVersion: 'the versions are incompatible',
  diverged: 'the metadata has diverged, because nodes were restored from an older copy',
}

/** A failed handshake does not prove which server has responded. */
const OTHER_SERVER_ADVICE =
  "If those nodes are down and another server has their address, block that address in the standby nodes' firewalls."

/** Describes a refusal for the operator. */
export function promotionRefusalText(refusal: PromotionRefusal): string {
  switch (refusal.kind) {
    case 'notStandby':
      return 'This node belongs to the primary site. Run the command on a node of the standby site.'
    case 'primaryAnswers':
      if (refusal.mismatch !== undefined) {
        const advice = refusal.mismatch === 'diverged' ? '' : ` ${OTHER_SERVER_ADVICE}`
        return `The primary site still responds (${refusal.nodes.join(', ')}) and may be serving clients, but ${MISMATCH_TEXTS[refusal.mismatch]}. Correct that, or stop every node of that site first.${advice}`
      }
      return `The primary site is still running (${refusal.nodes.join(', ')}). Use a switchover, which loses nothing, or stop every node of that site first.`
    case 'noDiscNode':
      return 'No reachable disc node of this site has the metadata. Start one, and run the command again.'
    case 'notForced':
      return 'A promotion loses the messages that the standby site has not received. Check the dry run, and run the command again with force.'
    case 'unavailable':
      return `The promotion was not confirmed: ${refusal.text}. It is safe to run the command again.`
    default:
      return assertNever(refusal)
  }
}
