/** Since when this node has not heard another, for people: by the wall clock, and of no decision's concern. */
import type { MetadataAccess } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'

export class PeerSilences {
  readonly #sinceMs = new Map<NodeId, number>()

  /** Listens for as long as `service` runs. */
  constructor(service: Pick<MetadataAccess, 'onReachable'>, now: () => number) {
    service.onReachable((node, isReachable) => {
      if (isReachable) this.#sinceMs.delete(node)
      else if (!this.#sinceMs.has(node)) this.#sinceMs.set(node, now())
    })
  }

  /** When it was missed, in milliseconds since 1970; undefined while it is heard, and if it was missed before this node listened. */
  sinceMs(node: NodeId): number | undefined {
    return this.#sinceMs.get(node)
  }
}
