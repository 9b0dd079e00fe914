/** Which messages are to go where; JSON both ways between nodes. */
import type { MessageFilter } from '../messages/message-view.ts'

export type MoveSelection =
  | { readonly kind: 'indexes'; readonly indexes: readonly number[] }
  | { readonly kind: 'found'; readonly filter: MessageFilter }
  /** With a filter: the oldest `count` messages that match it. */
  | { readonly kind: 'first'; readonly count: number; readonly filter?: MessageFilter }
  | { readonly kind: 'all' }

/** `origin`: the queue that each message has died in last. */
export type MoveDestination =
  | { readonly kind: 'queue'; readonly name: string }
  /** Without a key each message keeps its own. */
  | { readonly kind: 'exchange'; readonly name: string; readonly routingKey?: string }
  | { readonly kind: 'origin' }
  /** They are deleted. */
  | { readonly kind: 'nowhere' }

export type MoveOrder = {
  /** `moveFirstMatching` makes an older leader refuse the order: it would ignore the filter of a `first` selection. */
  readonly kind: 'move' | 'moveFirstMatching'
  readonly uid: number
  readonly select: MoveSelection
  readonly to: MoveDestination
  /** They stay where they are, too. */
  readonly isCopy: boolean
  /** Messages a second at most. */
  readonly rate?: number
  /** Absent: from the command line. */
  readonly user?: string
  /** Permissions of that user hold for each place that a message goes to. */
  readonly isLimited: boolean
  /** Only tells what would go where. */
  readonly isDryRun: boolean
}

/** Why a message has no destination. `refused`: the user lacks the write permission. */
export type MoveObstacle = 'no_origin' | 'gone' | 'unroutable' | 'refused' | 'invalid_deliver_at'

/** Why a job left a message in its queue; see `SKIP_REASON_TEXTS`. */
export type SkipReason = MoveObstacle | 'not_matched' | 'unacked' | 'not_found'

export type JobState = 'running' | 'done' | 'stopped' | 'failed'

export type JobFacts = {
  /** Ends in the name of its node. */
  readonly id: string
  readonly kind: 'move'
  readonly vhost: string
  readonly queue: string
  readonly to: MoveDestination
  readonly copy: boolean
  /** Null for one of the command line. */
  readonly user: string | null
  readonly state: JobState
  /** Why it failed. */
  readonly reason: string | null
  readonly done: number
  /** They are back in the queue. */
  readonly failed: number
  /** Messages that the job left untouched. */
  readonly skipped: number
  /** The `skipped` messages by reason. Absent in the job of an older node. */
  readonly skipped_reasons?: { readonly [reason in SkipReason]?: number }
  /** As far as it is known: messages that were there at the beginning. */
  readonly total: number
  /** A second, since it began. */
  readonly rate: number
  /** Milliseconds since 1970. */
  readonly started: number
  readonly ended: number | null
}

/** What would become of the messages. */
export type MoveForecast = {
  readonly targets: readonly { readonly queue: string; readonly messages: number }[]
  /** Those that would be dropped. */
  readonly deleted?: number
  /** Without a place to go: no origin, one that is gone, no queue behind the exchange, or no right to write there. */
  readonly skipped: { readonly [reason in MoveObstacle]?: number }
  readonly scanned: number
  /** All were looked at. */
  readonly end: boolean
}
