/** What the members of consumer groups and a stream's coordinator send to each other, as JSON. */
import type { NodeId, QueueUid } from '@warren/kernel'
import type { OffsetRange } from './offset-ranges.ts'

export interface MemberId {
  readonly node: NodeId
  readonly incarnation: number
  readonly id: number
}

/** The whole state of one member. It is sent after each change, and again to each new coordinator. */
export interface MemberReport {
  /** Unique within an incarnation of the member's node, and never used again. */
  readonly id: number
  readonly group: string
  /** Names the member for operators. */
  readonly label: string
  /** A new group counts against this user's allowance of names. */
  readonly user: string
  /** Orders the members. Only fairness depends on the clocks of the nodes. */
  readonly joinedAtMs: number
  /** The member is leaving. It has left once it no longer holds the stream. */
  readonly isLeaving: boolean
  /** For a single active consumer of a super stream: the index of this partition. */
  readonly partitionIndex?: number | undefined
  /** Identifies the filters of a group's member while it reads with them (GROUP-8). Absent for a single active consumer. */
  readonly filterDigest?: string | undefined
  /** The last grant that the member received, or 0. */
  readonly generation: number
  readonly isHolding: boolean
  readonly progress?: GroupProgress | undefined
  /** Set if the member does not ask for this stream, but for its share of a super stream. */
  readonly share?: ShareReport | undefined
}

export interface GroupProgress {
  /** The lowest offset that is not acknowledged. */
  readonly position: number
  /** The messages that were removed before the group read them, since the group began. */
  readonly missed: number
  /** Messages below this offset may have been delivered. */
  readonly deliveredEnd: number
}

/** The messages at or above a group's position that transactions have settled. */
export interface SettledRanges {
  readonly finished?: readonly OffsetRange[] | undefined
  /** The rejected messages may not have reached their dead-letter exchange yet. */
  readonly rejected?: readonly OffsetRange[] | undefined
}

/** The progress of a group on one stream if a transaction commits. */
export interface GroupSettlement extends Pick<GroupProgress, 'position' | 'missed'> {
  readonly group: string
  readonly member: MemberId
  readonly generation: number
  readonly finished: readonly OffsetRange[]
  readonly rejected: readonly OffsetRange[]
}

/**
 * From the coordinator of a commit, or from the client's node if the stream is the only part (SETTLE-5). `text` is a list of
 * `GroupSettlement`.
 */
export type SettlementRequest = { readonly id: string; readonly attempt: number } & (
  | {
      readonly kind: 'prepare'
      readonly coordinator: QueueUid
      readonly epoch?: number | undefined
      readonly text: string
    }
  | { readonly kind: 'apply'; readonly coordinator: QueueUid }
  | { readonly kind: 'abort' }
  | { readonly kind: 'commit'; readonly text: string }
)

/** A stream's part of a two-phase commit. Its leader stores it as JSON. */
export interface StreamPart {
  readonly id: string
  readonly attempt: number
  readonly coordinator: QueueUid
  /** As in `CommitHead`. */
  readonly epoch?: number | undefined
  readonly settlements: readonly GroupSettlement[]
}

export interface ShareReport {
  readonly superStream: string
  readonly partitions: readonly string[]
  readonly assigned: readonly string[]
  /** The partitions whose leaders the member's node has been unable to reach for a while. */
  readonly unreachable: readonly string[]
}

/** Every request can be repeated without harm. */
export type GroupRequest =
  /** Returns the committed position, after storing `start` if the group has none. */
  | {
      readonly kind: 'position'
      readonly group: string
      readonly start?: number | undefined
      readonly user?: string
      /** That of a consumer that wants to join, which is refused if the members have another one. */
      readonly filterDigest?: string
    }
  | { readonly kind: 'rewind'; readonly group: string; readonly position: number }
  /** Takes the stream from its holder, after which the coordinator chooses the active member again. */
  | { readonly kind: 'activate'; readonly group: string }
  | { readonly kind: 'delete'; readonly group: string }
  | { readonly kind: 'describe' }
  | SettlementRequest

export interface GroupReply {
  readonly position?: number | undefined
  /** The stream's oldest message, which may be beyond the position. */
  readonly firstOffset?: number
  /** The group has or had an offset, or has had a member. */
  readonly isKnown?: boolean
  /** The stream has dropped the group's position, which retention had passed. */
  readonly isForgotten?: true | undefined
  readonly groups?: readonly GroupFacts[]
  readonly refusal?: 'tooManyGroups' | 'inUse' | 'otherFilter'
  /** Why a `SettlementRequest` is refused. */
  readonly obstacle?: 'reassigned' | 'scattered' | 'unavailable'
  /** For `apply`: the stream has no such part, because it has applied or aborted it earlier. */
  readonly isAbsent?: true
}

export interface GroupFacts {
  readonly name: string
  /** The next offset to deliver. It is kept when retention overtakes it. Absent if no offset is stored. */
  readonly position?: number | undefined
  /** The offsets from the position, or from the stream's first offset, to its end. */
  readonly lag: number
  /** Includes the messages between the position and the stream's first offset. */
  readonly missed: number
  readonly members: readonly { readonly label: string; readonly node: string; readonly isActive: boolean }[]
}

/** All members of the sending node. */
export interface NodeReport {
  readonly incarnation: number
  /** Increases with each such report of the incarnation. */
  readonly sequence: number
  readonly members: readonly MemberReport[]
}

export type MemberMessage =
  /** Starts a connection, and replaces the node's members. */
  | ({ readonly kind: 'hello' } & NodeReport)
  /** Relayed by another node. The sender has no connection, and takes no grant before its next `hello`. */
  | ({ readonly kind: 'detached' } & NodeReport)
  | { readonly kind: 'report'; readonly member: MemberReport }
  | { readonly kind: 'request'; readonly id: number; readonly request: GroupRequest }

export type CoordinatorMessage = { readonly incarnation: number; readonly id: number } & CoordinatorNotice

export type CoordinatorNotice =
  | ({ readonly kind: 'grant'; readonly generation: number } & GroupProgress & SettledRanges)
  | { readonly kind: 'revoke'; readonly generation: number }
  | { readonly kind: 'assign'; readonly partitions: readonly string[] }
  /** The member must leave, because the group has other filters (GROUP-8). */
  | { readonly kind: 'otherFilter' }
  /** No coordinator will wait for this member again. */
  | { readonly kind: 'forgotten' }
  | { readonly kind: 'reply'; readonly reply: GroupReply }
