/**
 * Exchanges the cluster time of `WillFences` with each start of each node. That time stays ahead after a clock has been
 * corrected. Without the exchange, a node that has seen no takeover would date its connections before older ones, and a
 * partition would then discard their wills.
 */
import { BatchedRequest, type RequestDependencies } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import type { WillFences } from './will-fences.ts'

type Dependencies = RequestDependencies & { readonly nodeId: NodeId }

export class ClusterTimeExchange {
  readonly #dependencies: Dependencies
  readonly #fences: WillFences
  readonly #request: BatchedRequest<number, number>
  /** The incarnation of each member that has responded, or is being asked. */
  readonly #asked = new Map<NodeId, number>()

  constructor(dependencies: Dependencies, fences: WillFences) {
    this.#dependencies = dependencies
    this.#fences = fences
    this.#request = new BatchedRequest(dependencies, { name: 'mqtt.time', batchMax: 1 }, (clusterMs, done) => {
      if (Number.isFinite(clusterMs)) fences.advanceTo(clusterMs)
      done(fences.clusterMs())
    })
  }

  /** Called every second. */
  tick(): void {
    const { current: metadata } = this.#dependencies.metadata
    for (const id of this.#asked.keys()) if (metadata.member(id) === undefined) this.#asked.delete(id)
    for (const { id, incarnation, running } of metadata.members()) {
      if (id === this.#dependencies.nodeId || !running || this.#asked.get(id) === incarnation) continue
      this.#asked.set(id, incarnation)
      this.#request.ask(id, this.#fences.clusterMs(), (clusterMs) => {
        if (typeof clusterMs === 'number') this.#fences.advanceTo(clusterMs)
        else this.#asked.delete(id)
      })
    }
  }
}
