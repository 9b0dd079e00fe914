/**
 * Two auto-delete queues, one on the node that stalls and one on another. Each has a consumer on the opposite node. A
 * client of the other node publishes to both without confirms, before, during and after the stall.
 *
 * SIM-STALL-5 After a stall that is shorter than both timeouts together, both consumers have received every message, in
 * order. A repeated delivery is marked as redelivered.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { World } from '../world/world.ts'
import type { StallClient } from './stall-client.ts'

const INTERVAL_MS_MAX = 600
const DELIVERY_MS_MAX = 15_000

export class WorkQueues {
  readonly #world: World
  /** On the stalling node, and on the other. */
  readonly #clients: readonly [stalling: StallClient, other: StallClient]
  readonly #names: readonly [string, string]
  #published = 0
  #isStopped = false

  constructor(world: World, clients: readonly [stalling: StallClient, other: StallClient], round: number) {
    this.#world = world
    this.#clients = clients
    this.#names = [`near-${round}`, `far-${round}`]
  }

  async start(): Promise<void> {
    const [[stalling, other], [near, far]] = [this.#clients, this.#names]
    await stalling.declare({ queue: near, durable: this.#world.chance(0.5), autoDelete: true })
    await other.declare({ queue: far, durable: this.#world.chance(0.5), autoDelete: true })
    await stalling.consume(far, true)
    await other.consume(near, true)
    this.#publish()
  }

  /** After a short stall, both consumers must have received every message, in order. */
  async check(cluster: SimCluster): Promise<void> {
    this.#isStopped = true
    for (const { received } of this.#clients) {
      const hasAll = (): boolean => new Set(received.map(({ body }) => body)).size === this.#published
      await cluster.until('SIM-STALL-5: a consumer has received every message', DELIVERY_MS_MAX, hasAll)

      let next = 0
      for (const { body, isRedelivered } of received) {
        if (Number(body) === next) next += 1
        else if (Number(body) > next || !isRedelivered)
          this.#world.fail(`SIM-STALL-5: message ${body} was delivered instead of ${next}`)
      }
    }
  }

  close(): void {
    this.#isStopped = true
    for (const client of this.#clients) client.close()
  }

  #publish(): void {
    const [, other] = this.#clients
    if (this.#isStopped || !other.isConnected) return
    for (const name of this.#names) other.send(name, `${this.#published}`)
    this.#published += 1
    this.#world.schedule(this.#world.between(1, INTERVAL_MS_MAX), () => this.#publish())
  }
}
