/** The results of a switchover, for the operator who has asked for it. */
import { assertNever, type NodeName } from '@warren/kernel'
import type { CancelReason, Metadata } from '@warren/model'
import { type Obstacle, obstacleText } from '../interfaces/status.ts'

/** Plain data, so that a caller can keep it while its node restarts. */
export interface SwitchoverAttempt {
  /** As in `Switchover`. */
  readonly begunAt: number
  /** The site that becomes the primary. */
  readonly to: string
}

export type SwitchoverOutcome =
  | { readonly kind: 'inProgress'; readonly phase: 'copying' | 'paused' }
  | { readonly kind: 'finished' }
  /** The reason is unknown once another switchover has begun. */
  | { readonly kind: 'cancelled'; readonly reason: CancelReason | undefined }

export type SwitchoverError =
  | { readonly kind: 'noStandby' | 'noStandbyDisc' | 'inProgress' | 'notInProgress' | 'alreadyFinished' }
  | { readonly kind: 'obstacle'; readonly obstacle: Obstacle }
  | { readonly kind: 'durableQueuesDown'; readonly queues: number }
  | { readonly kind: 'nodesUnresponsive'; readonly nodes: readonly NodeName[] }
  /** Each problem names a standby node, and a listener that it cannot open. */
  | { readonly kind: 'cannotServe'; readonly problems: readonly string[] }
  | { readonly kind: 'standbyAlarm'; readonly nodes: readonly NodeName[] }
  /** `isForced` overrides only these errors and the next. */
  | { readonly kind: 'durableQueuesDeleted' | 'belowMinimum'; readonly queues: number }
  | { readonly kind: 'nonDurableMessages'; readonly messages: number }
  /** The command may or may not take effect. */
  | { readonly kind: 'unavailable'; readonly text: string }

/** Any node's metadata gives the outcome, also after the node has restarted in its new role. */
export function switchoverOutcome(metadata: Metadata, { begunAt, to }: SwitchoverAttempt): SwitchoverOutcome {
  const { primary, switchover, cancelled } = metadata.sites
  if (metadata.appliedIndex < begunAt) return { kind: 'inProgress', phase: 'copying' }
  if (switchover?.begunAt === begunAt) return { kind: 'inProgress', phase: switchover.phase }
  if (cancelled?.begunAt === begunAt) return { kind: 'cancelled', reason: cancelled.reason }
  return primary === to ? { kind: 'finished' } : { kind: 'cancelled', reason: undefined }
}

const CANCEL_TEXTS: Readonly<Record<CancelReason, string>> = {
  operator: 'an operator cancelled it',
  timeout: 'the standby site did not catch up in time while clients were disconnected',
  nonDurableMessages: 'non-durable queues have messages that would be lost',
  membership: 'the standby members changed, or the cluster was partitioned',
  queuesAtRisk: 'queues would now be deleted or reject every publish, which a dry run names',
  cannotServe: 'a standby node cannot open a client listener, which a dry run names',
}

export function cancelReasonText(reason: CancelReason): string {
  return CANCEL_TEXTS[reason]
}

export function switchoverErrorText(error: SwitchoverError): string {
  switch (error.kind) {
    case 'noStandby':
      return 'the cluster has no standby site'
    case 'noStandbyDisc':
      return 'the standby site has no disc node'
    case 'inProgress':
      return 'a switchover is already in progress: wait until it has finished, or cancel it'
    case 'notInProgress':
      return 'no switchover is in progress'
    case 'alreadyFinished':
      return 'the switchover finished before it could be cancelled'
    case 'obstacle':
      return obstacleText(error.obstacle)
    case 'durableQueuesDown':
      return `durable queues are down: ${error.queues}; start their nodes, or delete the queues`
    case 'nodesUnresponsive':
      return `primary nodes do not respond: ${error.nodes.join(', ')}`
    case 'cannotServe':
      return `the standby site could not serve clients: ${error.problems.join('; ')}`
    case 'standbyAlarm':
      return `standby nodes have a memory or disk alarm, which would block publishers: ${error.nodes.join(', ')}`
    case 'durableQueuesDeleted':
      return `durable queues would be deleted: ${error.queues}; move their messages, and force the switchover`
    case 'belowMinimum':
      return `queues would reject every publish: ${error.queues}; lower their min-in-sync, add standby nodes, or force the switchover`
    case 'nonDurableMessages':
      return `messages in non-durable queues would be lost: ${error.messages}; consume them, or force the switchover`
    case 'unavailable':
      return error.text
    default:
      return assertNever(error)
  }
}
