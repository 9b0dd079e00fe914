/** One request to an endpoint, and the table of endpoints. */

import type { IncomingMessage } from 'node:http'
import type { Log, VhostName } from '@warren/kernel'
import type { AppControl, NodeControl } from '@warren/operations'
import type { Restrictions } from '../access/restrictions.ts'
import type { Need, Visitor } from '../access/visitor.ts'
import type { GrowthOf } from '../answers/rates.ts'
import type { Answer } from './answer.ts'
import type { JsonObject } from './request-body.ts'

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
  /** Throws HttpRefusal when the body is no JSON object. */
  body(): JsonObject
}

export type Run = (call: Call) => Answer | Promise<Answer>
export interface Endpoint {
  readonly needs: Need
  readonly run: Run
}
/** Needs no login, and also responds while the application is stopped. */
export interface PublicEndpoint {
  readonly needs: 'nobody'
  readonly run: (call: Pick<Call, 'node'>) => Answer
}
export type HttpMethod = 'GET' | 'PUT' | 'POST' | 'DELETE'
export type Resource = { readonly [method in HttpMethod]?: Endpoint | PublicEndpoint }
/** By path, with `:name` for the parts that differ. */
export type Resources = Readonly<Record<string, Resource>>

export function endpoint(needs: Need, run: Run): Endpoint {
  return { needs, run }
}

/** A part of the path; its route has it. */
export function parameter({ parameters }: Pick<Call, 'parameters'>, name: string): string {
  return parameters[name] ?? ''
}
