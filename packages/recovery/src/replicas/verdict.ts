import type { Command } from '@warren/model'

/** What a node does with its replica of one queue or stream. The caller proposes `command`, if the verdict has one. */
export type Verdict =
  /** The replica has every confirmed message. A command is needed only if the metadata would not let it lead. */
  | { readonly kind: 'lead'; readonly command?: Command }
  /** Another replica leads, and will synchronise this one. */
  | { readonly kind: 'follow'; readonly command?: never }
  /** Another replica's log is ahead, so the command gives it this replica's place. */
  | { readonly kind: 'yield'; readonly command: Command }
  /** The replica that could decide is not running, or has not answered. */
  | { readonly kind: 'wait'; readonly command?: never }
  /** No complete replica is left, so the leader must first fetch the other copies. A command begins the restore. */
  | { readonly kind: 'restore'; readonly command?: Command }
