/** The definition and the status of a federation link. */
import type { NodeId } from '@warren/kernel'
import type { LinkParts } from '../shovels/link-parts.ts'
import type { Upstream } from './upstream-parameter.ts'

export interface LinkSubject {
  readonly kind: 'exchange' | 'queue'
  readonly vhost: string
  /** The name of the local exchange or queue. */
  readonly name: string
  /** The oldest former name of a queue that was renamed in place, which is still its name upstream. */
  readonly formerName?: string | undefined
  readonly upstream: Upstream
  readonly policy: string
}

/** The status is JSON, because other nodes request it. */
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
  /** Whether a local queue, on any node, has consumers that are waiting for messages. */
  isHungry(vhost: string, queue: string): Promise<boolean>
}

export function upstreamNameOf({ kind, name, formerName, upstream }: LinkSubject): string {
  return (kind === 'exchange' ? upstream.exchange : upstream.queue) ?? formerName ?? name
}
