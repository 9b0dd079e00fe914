/** Applies the age that a seed has drawn to the nodes of a cluster. A cluster of a scripted test stays young. */
import { EPOCH_INDEXES, type NodeId, present } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { CoreOptions } from '@warren/server/lifecycle'
import type { World } from '../../world/world.ts'
import { type AgePlan, drawAge, hasPassedRaftLimit, YOUNG } from './age-plan.ts'
import { type AgingNode, ageQueues } from './old-queues.ts'

/** A start takes from a few pages to a few hundred, so these cycles of page numbers end during the workload. */
const PAGE_CYCLES = [2, 16, 64]

export interface AgeReport {
  /** 1 if the Raft index has passed a multiple of 2^32 during the workload. */
  readonly raftLimits: number
  /** The skipped queue indexes, in units of an epoch's range. */
  readonly agedEpochs: number
}

export class ClusterAge {
  plan: AgePlan = YOUNG
  /**
   * Whether a queue may use up its indexes while its reservation waits (RESERVE-2). In a real cluster that takes over an
   * hour without a metadata quorum, so only a workload whose faults stand for such outages sets this.
   */
  mayRefusePublishes = false
  /** Only with `mayRefusePublishes`. The queue is about to run out of indexes. */
  onLimitReached: (queue: QueueRecord) => void = () => {}
  readonly #world: World
  readonly #hosts = new Map<NodeId, AgingNode>()
  #skippedIndexes = 0

  constructor(world: World) {
    this.#world = world
  }

  /** Call before the cluster forms. */
  draw(): void {
    this.plan = drawAge(this.#world.seed)
    this.#world.note('age', this.plan)
  }

  /** The options for one start of a message log. */
  messageLog(): CoreOptions['messageLog'] {
    return this.plan.hasOldPages ? { pageNumbers: present(this.#world.pick(PAGE_CYCLES)) } : {}
  }

  /** Call for each start of each node. */
  observe(host: AgingNode): void {
    if (!this.plan.hasOldQueues) return
    this.#hosts.set(host.id, host)
    ageQueues(this.#world, host, {
      hosts: this.#hosts,
      mayRefusePublishes: this.mayRefusePublishes,
      onSkipped: (indexes, queue, isAtLimit) => {
        this.#skippedIndexes += indexes
        if (isAtLimit) this.onLimitReached(queue)
      },
    })
  }

  report(raftIndex: number): AgeReport {
    return {
      raftLimits: Number(hasPassedRaftLimit(this.plan, raftIndex)),
      agedEpochs: this.#skippedIndexes / EPOCH_INDEXES,
    }
  }
}
