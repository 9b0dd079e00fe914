/** Shows a node's Raft log and metadata to `ClusterSafety`. Only an operator's command may begin a lineage. */
import type { MetadataService } from '@warren/cluster'
import type { Lineage } from '@warren/kernel'
import { FOUNDING_LINEAGE } from '@warren/model'
import { changedQueues } from '../../checkers/changed-queues.ts'
import type { ClusterSafety, WatchedNode } from '../../checkers/cluster-safety.ts'
import { DurableRaftLog } from '../../checkers/durable-raft-log.ts'
import { isBehindSlowDisk } from '../../cluster/degraded/write-behind.ts'
import type { NodeHooks, SimNode } from '../../cluster/sim-node.ts'

export class RaftWatch implements WatchedNode {
  readonly name: string
  /** An operator has asked this node for a promotion or a forced start. */
  isPromoting = false
  readonly #safety: ClusterSafety
  readonly #node: () => SimNode
  #durable = new DurableRaftLog()

  constructor(name: string, safety: ClusterSafety, node: () => SimNode) {
    this.name = name
    this.#safety = safety
    this.#node = node
  }

  readonly hooks: Pick<NodeHooks, 'onRaftRemoved' | 'onRaftSource'> = {
    onRaftRemoved: () => {
      this.#durable = new DurableRaftLog()
    },
    onRaftSource: (source) => {
      if (this.durable === undefined) return
      const stored = (): void => {
        const node = this.#node()
        node.wasDiskFull = node.isDiskFull
      }
      stored()
      this.#durable = DurableRaftLog.observe(source, (...appended) => this.#safety.appended(this, ...appended), stored)
    },
  }

  /** DRIVER-7. The disk can also fill up while a write is under way. */
  get mayWriteBehind(): boolean {
    return this.#node().wasDiskFull || isBehindSlowDisk(this.#node())
  }

  get lineage(): Lineage {
    return this.#node().service?.status().lineage ?? this.remembered ?? FOUNDING_LINEAGE
  }

  get remembered(): Lineage | undefined {
    return this.#node().identity.lineage
  }

  get commitIndex(): number {
    return this.#node().service?.status().commitIndex ?? 0
  }

  get term(): number {
    return this.#node().service?.status().term ?? 0
  }

  get durable(): DurableRaftLog | undefined {
    return this.#node().identity.role === 'disc' ? this.#durable : undefined
  }

  mayGoAlone(): string | undefined {
    return this.isPromoting ? 'promotion' : undefined
  }

  /** Call it before the service starts. */
  observe(service: MetadataService): void {
    const safety = this.#safety
    safety.started(this)
    service.onEvents((events, index) => {
      if (service.current.unfinished === undefined) safety.applied(this, index, service.current)
      for (const queue of events.flatMap((event) => changedQueues(event, service.current)))
        safety.metadata.queueLed(safety.lineageOf(this), index, queue)
    })
    service.onRestored((metadata) => safety.applied(this, service.status().appliedIndex, metadata))
  }
}
