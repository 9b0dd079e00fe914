/** The commands of ctl and their replies, and the interface that the server implements to run them. */

import type { DataChannel } from './data-channel.ts'

export type ControlReply =
  | { readonly kind: 'ok'; readonly value?: Json }
  | { readonly kind: 'error'; readonly exitCode: number; readonly text: string; readonly reason?: UsageReason }

/** The kinds of usage errors that ctl treats differently. */
export const USAGE_REASONS = ['invalidArguments', 'invalidOptions', 'unknownCommand', 'wrongState', 'starting'] as const
export type UsageReason = (typeof USAGE_REASONS)[number]

export interface ControlHandler {
  /** Rows are sent as they are emitted, and the reply ends the command. A rejection becomes an internal error. */
  execute(
    request: ControlRequest,
    emitRow: (row: Json) => void,
    clientName: string,
    channel?: DataChannel,
  ): Promise<ControlReply>
}

export type Json = null | boolean | number | string | readonly Json[] | { readonly [name: string]: Json }

export interface ControlRequest {
  readonly command: string
  readonly vhost?: string
  readonly arguments: readonly string[]
  readonly options: Readonly<Record<string, string | number | boolean>>
  readonly columns?: readonly string[]
}

/** Begins the command name of a dry run or a confirmed request. An older node would ignore their options, but refuses the name. */
export const CHECKED_PREFIX = 'checked:'
