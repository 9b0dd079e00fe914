/**
 * A question that one node's control commands ask another's. The composition root carries it over the control lane
 * (JSON both ways) and lets the other side's `ControlCommands.answerPeer` answer. Only members can ask.
 */

import type { BodiesQuery } from '../messages/find-bodies.ts'
import type { BodyQuery, HoldersQuery, MessagesQuery } from '../messages/message-query.ts'
import type { MoveOrder } from '../node/move-order.ts'
import type { CookieStep } from '../node/node-control.ts'
import type { TakenAnswer } from '../node/taken-messages.ts'

export type PeerQuery =
  | JobQuery
  | LinkQuery
  /** Of messages that somebody has taken over HTTP there: its SettledBatch, or null. */
  | { readonly kind: 'settleTaken'; readonly token: string; readonly user: string; readonly answer: TakenAnswer }
  | MessagesQuery
  | BodyQuery
  /** Messages by their content: FoundBodies, or null where it does not lead the queue. */
  | BodiesQuery
  | HoldersQuery
  /** Its NodeSnapshot. */
  | { readonly kind: 'node' }
  /** Findings of a queue that it leads, or of all those that somebody should look at; what its clients hold of a queue. */
  | { readonly kind: 'findings' | 'heldByConsumer'; readonly uid: number }
  | { readonly kind: 'attention' }
  /** Its NodeView. */
  | { readonly kind: 'view' }
  /** Its NodeTotals. */
  | { readonly kind: 'totals' }
  | ListQuery
  /** Live numbers of queues that it leads; `contents`: those too that take a look at each message. */
  | { readonly kind: 'queueStatistics'; readonly uids: readonly number[]; readonly contents?: boolean }
  /** Messages of the queues that it leads that were damaged on disk; forgets those of one. */
  | { readonly kind: 'damaged' }
  | { readonly kind: 'forgetDamaged'; readonly uid: number }
  /** Of a queue that it leads: fill the mirrors that lag, or stop filling them. */
  | { readonly kind: 'mirrorSync'; readonly uid: number; readonly action: 'sync' | 'cancel' }
  /** A step towards another cookie; null, or what stands in the way. */
  | { readonly kind: 'cookie'; readonly step: CookieStep; readonly sealed: string }
  /** Applies the alarms that the asking node has just reported. Older members refuse it, and follow within 250 ms. */
  | { readonly kind: 'checkResources' }
  /** Begins to count them anew. */
  | { readonly kind: 'forgetLogins' }
  | { readonly kind: 'closeConnection'; readonly incarnation: number; readonly serial: number; readonly reason: string }

/** Starts a job, lists the jobs of the node, or stops one. */
export type JobQuery = MoveOrder | { readonly kind: 'jobs' } | { readonly kind: 'stopJob'; readonly id: string }

/** Of shovels and federation links. */
export type LinkQuery =
  /** Those that run there; whether one did, and begins anew. */
  | { readonly kind: 'shovels' | 'federationLinks' }
  | { readonly kind: 'restartFederationLink'; readonly id: string }
  | { readonly kind: 'restartShovel'; readonly vhost: string; readonly name: string }
  /** What its shovels have carried: a CarriedReport. */
  | { readonly kind: 'carried' }

/** Rows with these columns of what lives there. */
export type ListQuery = {
  readonly kind: 'list'
  /** `exchanges`: what went through them; `logins`: when users came last; `usage`: of limits. Older members refuse these three. */
  readonly what: 'connections' | 'channels' | 'consumers' | 'exchanges' | 'logins' | 'usage'
  readonly columns: readonly string[]
  /** Only those with these process ids; older members tell all. */
  readonly pids?: readonly string[]
}
