/** An authenticated request, as a route receives it. */
import type { IncomingMessage } from 'node:http'
import type { Log, VhostName } from '@warren/kernel'
import type { AppControl, Intent, NodeControl } from '@warren/operations'
import type { Caller } from '../access/caller.ts'
import type { Restrictions } from '../access/restrictions.ts'
import type { GrowthOf } from '../views/rates.ts'

export interface Call {
  readonly node: NodeControl
  readonly app: AppControl
  readonly growthOf: GrowthOf
  /** Clears all rates and their history on this node. */
  clearRates(): void
  /** Charges a part of the response until it is sent. Returns false if the node has no memory for a further part. */
  holdResponse(bytes: number): boolean
  readonly log: Log
  readonly caller: Caller
  /** The console never receives a stored password, and sends a placeholder to keep one. */
  readonly isConsole: boolean
  readonly restrictions: Restrictions
  /** The decoded path parameters. */
  readonly parameters: Readonly<Record<string, string>>
  /** The vhost in the path, which exists and is visible to the caller. Empty if the path has none. */
  readonly vhost: VhostName
  readonly query: URLSearchParams
  readonly request: IncomingMessage
  readonly raw: Buffer
  /** Always `run`, unless the endpoint has a dry run. */
  readonly intent: Intent
}

/** Returns a path parameter that the route declares. */
export function parameter({ parameters }: Pick<Call, 'parameters'>, name: string): string {
  return parameters[name] ?? ''
}
