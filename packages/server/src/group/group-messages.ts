/** The messages on the IPC channel between the first node of a group and each additional node. */
import type { Peer } from '@warren/cluster'
import type { Config, LogLevel } from '@warren/config'
import type { Result } from '@warren/kernel'
import type { LogEvent } from '@warren/platform'
import type { ControlRequest } from '@warren/rpc'

/** The only argument of an additional node's process. Its configuration has secrets, and arrives on the channel. */
export const ADDITIONAL_NODE_FLAG = '--additional-node'

/** An additional node's descriptor for the first node's standard error. Inheriting it as 0 to 2 would make it blocking. */
export const FIRST_NODE_STDERR = 4

/** The response to a start if the cluster has removed the node. */
export const NOT_A_MEMBER = 'notMember'

export interface StartRequest {
  readonly kind: 'start'
  readonly version: string
  readonly config: Config
  readonly cookie: Uint8Array
  /** The level that an operator has set, if any. */
  readonly logLevel: LogLevel | undefined
  /** The present address of the first node. */
  readonly first: Peer
  /** The `process` of the group's `PeerIdentity`. */
  readonly groupProcess: string
  /** The inodes of the first node's sockets at the spawn. */
  readonly parentSockets: readonly number[]
}

export type GroupRequest =
  | StartRequest
  | { readonly kind: 'serve' }
  | { readonly kind: 'command'; readonly request: ControlRequest }
  | { readonly kind: 'scrape'; readonly target: string }
  | { readonly kind: 'divideMemory'; readonly count: number }
  | { readonly kind: 'closeClients' }
  /** The process exits after its response. */
  | { readonly kind: 'stop' }

/** A failure is a text for the operator. The value has the metrics of a scrape, or the warnings of a command. */
export type GroupResponse = Result<string, string>

export interface ToAdditionalNode {
  readonly id: number
  readonly request: GroupRequest
}

export type ToFirstNode =
  | { readonly kind: 'response'; readonly id: number; readonly response: GroupResponse }
  | { readonly kind: 'log'; readonly event: LogEvent }
  /** The process has received SIGTERM or SIGINT. */
  | { readonly kind: 'signalled' }
  /** The application has stopped by itself, and will not start again. */
  | { readonly kind: 'halted' }
