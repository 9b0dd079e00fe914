/**
 * The faults of a trio: the mirrored queue's leader freezes for about as long as the failure detection takes, and the
 * classic queue's node crashes or loses power later. Each fault comes just after a successful commit.
 */
import { present, type QueueName } from '@warren/kernel'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { VHOST } from '../combined/queue-plan.ts'
import type { World } from '../world/world.ts'
import type { CommitLedger } from './commit-ledger.ts'

const STALL_MS = { min: 800, max: 1_600 } as const
const GAP_MS_MAX = 2_000
const OUTAGE_MS_MAX = 1_000
/** The workers commit for this long before a fault, and after the last one. */
const BUSY_MS = 200
const COMMIT_WAIT_MS = 1_000
/** A node writes and replicates acknowledgements within 10 ms, even if nothing waits for them. */
const AFTER_COMMIT_MS_MAX = 10

export class StallAndOutage {
  /** No fault is imminent, so commits would only make the seed expensive. */
  isWaiting = false
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger: CommitLedger

  constructor(world: World, cluster: SimCluster, ledger: CommitLedger) {
    this.#world = world
    this.#cluster = cluster
    this.#ledger = ledger
  }

  async run(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    const [stalled, failed] = [this.#leaderOf('mirrored'), this.#leaderOf('classic')]

    await this.#awaitCommit()
    world.note('stop', stalled.id)
    stalled.process.stop()
    await this.#wait(world.between(STALL_MS.min, STALL_MS.max))
    world.note('resume', stalled.id)
    stalled.process.resume()
    await this.#wait(world.between(0, GAP_MS_MAX))

    await this.#awaitCommit()
    failed.crash()
    await this.#wait(world.between(1, OUTAGE_MS_MAX))
    failed.start()
    await cluster.settle('the node has restarted')
    await cluster.pass(BUSY_MS)
  }

  #leaderOf(queue: string): SimNode {
    const { leader } = present(this.#cluster.newestMetadata.queue(VHOST, queue as QueueName))
    return present(this.#cluster.nodes.get(leader))
  }

  async #awaitCommit(): Promise<void> {
    const [world, cluster, { counts }] = [this.#world, this.#cluster, this.#ledger]
    await cluster.pass(BUSY_MS)
    const before = counts.committed
    await world.runSettled(world.nowMs + COMMIT_WAIT_MS, () => counts.committed > before, cluster.check)
    await cluster.pass(world.between(0, AFTER_COMMIT_MS_MAX))
  }

  async #wait(ms: number): Promise<void> {
    this.isWaiting = true
    await this.#cluster.pass(ms)
    this.isWaiting = false
  }
}
