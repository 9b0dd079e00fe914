/** One request to an endpoint. */

import type { IncomingMessage } from 'node:http'
import type { Log, VhostName } from '@warren/kernel'
import type { AppControl, NodeControl } from '@warren/operations'
import type { Restrictions } from '../access/restrictions.ts'
import type { Visitor } from '../access/visitor.ts'
import type { GrowthOf } from '../answers/rates.ts'

export interface Call {
  readonly node: NodeControl
  readonly app: AppControl
  readonly growthOf: GrowthOf
  /** Of everything, on this node. */
  forgetGrowth(): void
  readonly log: Log
  readonly visitor: Visitor
  readonly restrictions: Restrictions
  /** Parts of the path, decoded. */
  readonly parameters: Readonly<Record<string, string>>
  /** Of the path, if it names one; it exists, and the visitor may see it. */
  readonly vhost: VhostName
  readonly query: URLSearchParams
  readonly request: IncomingMessage
  readonly raw: Buffer
}

/** A part of the path; its route has it. */
export function parameter({ parameters }: Pick<Call, 'parameters'>, name: string): string {
  return parameters[name] ?? ''
}
