/**
 * Records when a queue may have lost its transient messages. The guarantees allow that only if no member of its sync
 * set has kept its memory, because each of them has crashed or restarted its application. A queue that has always
 * been a quorum queue has every message on disk.
 */
import type { NodeId } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'

type NodeState = Pick<SimNode, 'application' | 'incarnation'>

export class MemoryLosses {
  readonly #world: Pick<World, 'nowMs'>
  readonly #nodes: ReadonlyMap<NodeId, NodeState>
  /** By the name of the queue: the last time at which its messages were in no memory. */
  readonly #lostAtMs = new Map<string, number>()
  readonly #everClassic = new Set<string>()

  constructor(world: Pick<World, 'nowMs'>, nodes: ReadonlyMap<NodeId, NodeState>) {
    this.#world = world
    this.#nodes = nodes
  }

  /** Call it with the newest metadata whenever that changes, and whenever an application stops. */
  observe(metadata: Metadata): void {
    const hasMemory = (id: NodeId): boolean => {
      const node = this.#nodes.get(id)
      return node?.application !== undefined && node.incarnation === metadata.member(id)?.incarnation
    }
    for (const { name, settings, syncSet } of metadata.queues()) {
      if (settings.type === 'classic') this.#everClassic.add(name)
      if (this.#everClassic.has(name) && !syncSet.some(hasMemory)) this.#lostAtMs.set(name, this.#world.nowMs)
    }
  }

  hasLostSince(queue: string, sinceMs: number): boolean {
    return (this.#lostAtMs.get(queue) ?? Number.NEGATIVE_INFINITY) >= sinceMs
  }
}
