/** The state of a standby site, as operators see it. */
import { MISMATCH_TEXTS, type PeerMismatch } from '@warren/cluster'
import { assertNever, type NodeId, type NodeName, type VhostName } from '@warren/kernel'
import type { CancelledSwitchover, MemberRole, Switchover } from '@warren/model'

export interface StandbyStatus {
  readonly primarySite: string
  /** Undefined without standby members. */
  readonly standbySite: string | undefined
  /** Whether the node that reports belongs to the standby site. */
  readonly isStandby: boolean
  /** The members of both sites. */
  readonly members: readonly SiteMember[]
  /** The covered vhosts. Undefined means all. */
  readonly vhosts: readonly VhostName[] | undefined
  /** The switchover that is in progress, with its phase. */
  readonly switchover: Switchover | undefined
  /** The latest switchover, if it was cancelled. */
  readonly cancelled: CancelledSwitchover | undefined
  /** Undefined without standby members. */
  readonly lag: StandbyLag | undefined
  /** The resource alarms of the reachable standby members. They block no publisher. */
  readonly alarms: readonly StandbyAlarm[]
}

export interface StandbyAlarm {
  readonly node: NodeName
  readonly resource: 'memory' | 'disk'
}

export interface SiteMember {
  readonly id: NodeId
  readonly name: NodeName
  readonly site: string
  readonly isStandby: boolean
  readonly role: MemberRole
  /** From the node that reports. */
  readonly isReachable: boolean
}

export interface StandbyLag {
  /**
   * The standby site has every message that was confirmed more than this long ago. Undefined until the first copy is
   * known to be complete, and after a restart with a clock that was set back (AGE-3).
   */
  readonly ageMs: number | undefined
  /** The same moment as Unix time, by the clock of a primary node. */
  readonly confirmedBeforeMs: number | undefined
  /** An estimate of the bytes that the standby site lacks, as last reported. */
  readonly pendingBytes: number
  /** The reason why the standby site makes no progress. Undefined while it does. */
  readonly obstacle: Obstacle | undefined
}

export type Obstacle =
  /** This node gets no report, because the primary site is unreachable or has no Raft leader. */
  | { readonly kind: 'noReport' }
  | { readonly kind: 'standbyUnreachable'; readonly nodes: readonly NodeName[] }
  | { readonly kind: 'primaryUnresponsive'; readonly nodes: readonly NodeName[] }
  /** These nodes of the other site respond, but cannot be used. */
  | { readonly kind: 'mismatch'; readonly mismatch: PeerMismatch; readonly nodes: readonly NodeName[] }
  | { readonly kind: 'standbyAlarm'; readonly alarms: readonly StandbyAlarm[]; readonly queues: number }
  | { readonly kind: 'queuesDown'; readonly queues: number }
  /** Another side of a partition may be serving clients, or its messages are still being republished. */
  | { readonly kind: 'partition' }
  /** `queues` are those that remain. */
  | { readonly kind: 'firstCopy' | 'catchingUp'; readonly queues: number }
  | { readonly kind: 'linkTooSlow' }
  /** The lag is short, but a switchover waits until these standby members have verified their copies. */
  | { readonly kind: 'verifying' | 'repairing'; readonly nodes: readonly NodeName[] }
  /** The rounds succeed, but too few in a row have seen the same nodes and queue leaders. */
  | { readonly kind: 'changing' }

export function obstacleText(obstacle: Obstacle): string {
  switch (obstacle.kind) {
    case 'noReport':
      return 'the primary site is unreachable or has no metadata leader'
    case 'standbyUnreachable':
      return `standby nodes are unreachable: ${obstacle.nodes.join(', ')}`
    case 'primaryUnresponsive':
      return `primary nodes do not respond: ${obstacle.nodes.join(', ')}`
    case 'mismatch':
      return `${MISMATCH_TEXTS[obstacle.mismatch]}: ${obstacle.nodes.join(', ')}`
    case 'standbyAlarm': {
      const alarms = obstacle.alarms.map(({ node, resource }) => `${resource} alarm on ${node}`)
      return `standby nodes cannot store messages: ${alarms.join(', ')}`
    }
    case 'queuesDown':
      return `queues are down: ${obstacle.queues}`
    case 'partition':
      return 'a network partition in the primary site has not been resolved'
    case 'firstCopy':
      return `the first copy is in progress, queues left: ${obstacle.queues}`
    case 'catchingUp':
      return `the standby site is catching up, queues left: ${obstacle.queues}`
    case 'linkTooSlow':
      return 'the link to the standby site, or a standby node, is too slow'
    case 'verifying':
      return `standby nodes are still reading their messages back from disk: ${obstacle.nodes.join(', ')}`
    case 'repairing':
      return `standby nodes must verify again, because messages were damaged or rewritten: ${obstacle.nodes.join(', ')}`
    case 'changing':
      return 'nodes or queue leaders have just changed'
    default:
      return assertNever(obstacle)
  }
}
