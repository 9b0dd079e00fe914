/** Records since when each peer has been unreachable. The wall-clock times are for display only. */
import type { MetadataAccess } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'

export class UnreachablePeers {
  readonly #sinceMs = new Map<NodeId, number>()

  /** Listens for as long as `service` runs. */
  constructor(service: Pick<MetadataAccess, 'onReachable'>, now: () => number) {
    service.onReachable((node, isReachable) => {
      if (isReachable) this.#sinceMs.delete(node)
      else if (!this.#sinceMs.has(node)) this.#sinceMs.set(node, now())
    })
  }

  /**
   * In milliseconds since 1970. Undefined if the peer is reachable, or became unreachable before this object existed.
   */
  sinceMs(node: NodeId): number | undefined {
    return this.#sinceMs.get(node)
  }
}
