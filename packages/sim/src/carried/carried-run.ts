/**
 * One seed of messages that the broker itself forwards, under the faults of `mirror`. An exchange delays some messages,
 * and operators release or delete them, or move others out of a parking queue. One run in five has no faults.
 * `CarriedLedger` lists the invariants.
 */

import { EMPTY_TABLE, plainToTable } from '@warren/codec'
import type { PolicyName, QueueName, RoutingKey } from '@warren/kernel'
import { delayQueueName } from '@warren/model'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { watchFailures } from '../faults/watch-failures.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import {
  CarriedClients,
  type CarriedDependencies,
  DELAY_MS_MAX,
  DUE,
  FULL,
  LATER,
  PARKED,
  VHOST,
} from './carried-clients.ts'
import { CarriedLedger } from './carried-ledger.ts'

const FAULT_MS = 6_000
const RECOVERY_MS_MAX = 60_000

export class CarriedRun {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #isFaultless: boolean
  readonly #dependencies: CarriedDependencies

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new SimCluster(world)
    this.#isFaultless = world.chance(0.2)
    const ledger = new CarriedLedger(world, watchFailures(world, this.#cluster), {
      isFaultless: this.#isFaultless,
    })
    this.#dependencies = { world, ledger, isEnding: false }
  }

  run(): Promise<Readonly<Record<string, number>>> {
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, { ledger }] = [this.#world, this.#cluster, this.#dependencies]
    await cluster.form({ onServing: (host) => new CarriedClients(host, this.#dependencies).begin() })
    this.#define()
    await cluster.settle('all nodes know the queues')
    cluster.faults.begin(this.#isFaultless ? 'none' : 'all-faults')
    await cluster.pass(FAULT_MS)
    const recoveryMs = await cluster.heal()
    this.#dependencies.isEnding = true
    await this.#empty()
    const { crashes, stops, cuts } = this.#cluster.faults
    return {
      seed: world.seed,
      events: world.ran,
      ...world.dormancy,
      ...ledger.counts,
      crashes,
      stops,
      cuts,
      recoveryMs,
    }
  }

  #define(): void {
    const { metadata } = this.#cluster
    const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
    const policy = { vhost: VHOST, name: 'all' as PolicyName, pattern: '.*', applyTo: 'queues', priority: 0 } as const
    metadata.propose({ kind: 'setPolicy', ...policy, definition })
    for (const name of [DUE, PARKED]) this.#declare(name, this.#world.chance(0.5) ? { 'x-queue-type': 'quorum' } : {})
    this.#declare(FULL, { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
    metadata.propose({
      kind: 'declareExchange',
      vhost: VHOST,
      name: LATER,
      type: 'x-delayed-message',
      durable: true,
      autoDelete: false,
      internal: false,
      arguments: plainToTable({ 'x-delayed-type': 'direct' }),
    })
    metadata.propose({
      kind: 'bind',
      vhost: VHOST,
      source: LATER,
      routingKey: `${DUE}` as RoutingKey,
      arguments: EMPTY_TABLE,
      destination: { kind: 'queue', name: DUE },
    })
    metadata.onCommitted(() => {
      this.#dependencies.ledger.leaders = 1 + (metadata.committed.queue(VHOST, delayQueueName(LATER))?.epoch ?? 0)
    })
  }

  #declare(name: QueueName, table: Readonly<Record<string, string | number>>): void {
    const leader = this.#cluster.pickNode()
    this.#cluster.metadata.declareQueue({ vhost: VHOST, name, durable: true, arguments: plainToTable(table), leader })
  }

  /** Runs until all owed messages have arrived and all queues are empty. */
  async #empty(): Promise<void> {
    const { ledger } = this.#dependencies
    for (let waitedMs = 0; waitedMs < RECOVERY_MS_MAX; waitedMs += DELAY_MS_MAX) {
      await this.#cluster.pass(DELAY_MS_MAX)
      if (ledger.owed().length === 0 && this.#left() === 0) return
    }
    this.#world.fail(
      `SIM-SHOVEL-2: ${this.#left()} messages are left, and these have never come: ${ledger.owed().slice(0, 20)}`,
    )
  }

  #left(): number {
    const directories = this.#cluster.hosts.map(({ directory }) => directory)
    const dormant = directories.reduce((sum, each) => sum + each.dormantTotals.messages, 0)
    return directories
      .flatMap((each) => [...each.localQueues()])
      .reduce((sum, queue) => sum + queue.storedRuns().total, dormant)
  }
}
