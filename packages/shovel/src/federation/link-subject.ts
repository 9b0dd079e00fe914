/** What a federation link is for, and what it tells of itself. */
import type { NodeId } from '@warren/kernel'
import type { LinkParts } from '../shovels/link-parts.ts'
import type { Upstream } from './upstream-parameter.ts'

export interface LinkSubject {
  readonly kind: 'exchange' | 'queue'
  readonly vhost: string
  /** Of the exchange or queue here. */
  readonly name: string
  /** Of a queue that was renamed in place: its oldest former name, which is still the queue's name upstream. */
  readonly formerName?: string | undefined
  readonly upstream: Upstream
  readonly policy: string
}

/** JSON: other nodes ask for it. */
export type FederationLinkStatus = {
  readonly id: string
  readonly kind: 'exchange' | 'queue'
  readonly vhost: string
  readonly name: string
  readonly upstream: string
  readonly upstreamName: string
  readonly consumerTag: string
  readonly state: 'starting' | 'running' | 'error'
  readonly reason: string | null
  readonly sinceMs: number
  /** Without credentials. */
  readonly uri: string
}

export interface FederationParts extends LinkParts {
  readonly self: NodeId
  /** Whether a queue here has consumers of its own that wait for messages, wherever it lives. */
  isHungry(vhost: string, queue: string): Promise<boolean>
}

export function upstreamNameOf({ kind, name, formerName, upstream }: LinkSubject): string {
  return (kind === 'exchange' ? upstream.exchange : upstream.queue) ?? formerName ?? name
}
