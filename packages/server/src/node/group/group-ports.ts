/** How a node's runtime uses the other processes of its node group. `src/group/` implements both sides. */
import type { Result } from '@warren/kernel'
import type { StartRefusal } from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import type { OwnMembership } from '../../lifecycle/own-membership.ts'
import type { RunningApp } from '../../operator/app-control.ts'

/** The additional nodes, for the first node. */
export interface AdditionalNodes {
  /** Starts those that do not run yet, without clients. Rejects with a text for the operator. */
  start(app: RunningApp, signal: AbortSignal): Promise<void>
  /** Opens their client listeners. Rejects with a text for the operator. */
  serve(app: RunningApp, signal: AbortSignal): Promise<void>
  /** Closes the clients of the whole group, including those of `app`, and resolves when the processes have exited. */
  stop(app?: RunningApp): Promise<void>
  /** The names of the nodes that should serve clients, but are not running or do not respond. */
  unavailable(app: RunningApp): readonly string[]
  /** Runs a ctl command on the first node, and also on the others if it changes only one process. */
  execute(request: ControlRequest, runOnFirst: () => Promise<ControlReply>): Promise<ControlReply>
  /** The metrics of each node. `target` is the path and query of the request. */
  scrape(target: string): Promise<Result<readonly string[], string>>
}

/** The first node, for an additional node. */
export interface FirstNode {
  /** Whether the group accepts clients on this node. */
  readonly allowsClients: boolean
  /** Joins the first node's cluster, unless this node is already a member. */
  join(membership: OwnMembership, signal: AbortSignal): Promise<Result<void, StartRefusal>>
  /** Called when the application stops, and will not start again by itself. */
  onHalt(): void
  /** The response to a command that only the first node may receive. */
  refusalOf(request: ControlRequest): ControlReply | undefined
}
