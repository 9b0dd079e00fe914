/**
 * One seed of the commit workload: real nodes, whose clients consume and publish in AMQP
 * transactions, also with streams and a consumer group. One queue is often full. Clients and nodes crash, leaders move and
 * links break. At the end all queues are read, and the group's remaining messages. The rules are in `commit-ledger.ts`.
 */
import { plainToTable } from '@warren/codec'
import type { NodeId, PolicyName, QueueName } from '@warren/kernel'
import { COMMIT_QUEUE } from '@warren/model'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { AmqpClient } from '../combined/amqp-client.ts'
import { VHOST } from '../combined/queue-plan.ts'
import { consumeMethod } from '../transactional/service-client.ts'
import { World } from '../world/world.ts'
import { CommitClient, FROM_FIRST, GROUPED, IN_GROUP, STREAMS, TARGETS } from './commit-client.ts'
import { CommitLedger } from './commit-ledger.ts'

/** The clients connect and commit before the first fault, so that no seed is without commits. */
const LEAD_IN_MS = 100
const FAULT_MS = 2_000
/** Includes the two minutes for which a coordinator remembers a commit whose client's node has crashed. */
const RECOVERY_MS_MAX = 240_000
const COMMIT_GAP_MS_MAX = 40
const TRANSFER_GAP_MS_MAX = 400
const CLIENTS_PER_NODE = 2
const LINGER_MS = 1_000

export class CommitRun {
  readonly faultMode: FaultMode
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger: CommitLedger
  /** All queues are classic ones on the first node, where most commits are then one block of the log. */
  readonly #isSingle: boolean
  #phase: 'founding' | 'running' | 'draining' = 'founding'

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new SimCluster(world)
    this.faultMode = world.pick<FaultMode>(['none', 'crashes', 'crashes', 'all-faults', 'all-faults']) ?? 'none'
    this.#isSingle = world.chance(0.2)
    this.#ledger = new CommitLedger(world)
  }

  async run(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster] = [this.#world, this.#cluster]
    await cluster.form({
      onServing: (host) => this.#phase === 'running' && this.#serve(host),
    })
    this.#declare()
    await cluster.settle('all nodes know the queues')
    this.#phase = 'running'
    for (const host of cluster.hosts) this.#serve(host)
    this.#moveLeaders()
    await cluster.pass(LEAD_IN_MS)
    cluster.faults.begin(this.faultMode)
    if (this.faultMode === 'all-faults') cluster.faults.crashOnReconnect()
    await cluster.pass(FAULT_MS)
    this.#phase = 'draining'
    await cluster.heal()
    do {
      await cluster.until('all commits have ended', RECOVERY_MS_MAX, () => this.#isQuiet())
      await cluster.pass(LINGER_MS)
    } while (!this.#isQuiet())
    await this.#readQueues()
    this.#ledger.checkAll(this.faultMode === 'all-faults')
    const { crashes, stops, cuts } = this.#cluster.faults
    return { seed: world.seed, events: world.ran, ...this.#ledger.counts, crashes, stops, cuts }
  }

  #declare(): void {
    const { metadata, nodes } = this.#cluster
    const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2, 'ha-sync-mode': 'automatic' })
    const policy = { name: 'mirrored' as PolicyName, pattern: '^mirrored$', applyTo: 'queues', priority: 0 } as const
    if (!this.#isSingle) metadata.propose({ kind: 'setPolicy', vhost: VHOST, ...policy, definition })
    for (const name of TARGETS) {
      const stream = STREAMS.includes(name) ? { 'x-queue-type': 'stream' } : {}
      const limit = name === 'limited' ? { 'x-max-length': 5, 'x-overflow': 'reject-publish' } : {}
      // Without a delivery limit, no message is dropped however often its consumers crash.
      const type = name === 'quorum' && !this.#isSingle ? { 'x-queue-type': 'quorum', 'x-delivery-limit': -1 } : {}
      const leader = this.#world.pick([...nodes.keys()].slice(0, this.#isSingle ? 1 : undefined)) as NodeId // Not empty.
      const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
      const queue = {
        name: name as QueueName,
        arguments: plainToTable({ ...limit, ...type, ...stream }),
        leader,
        mirrors: [],
      }
      metadata.propose({ kind: 'declareQueue', vhost: VHOST, ...flags, ...queue })
    }
  }

  #serve(host: SimBroker): void {
    const world = this.#world
    for (let count = 0; count < CLIENTS_PER_NODE; count += 1) {
      let client: CommitClient | undefined
      const step = (): void => {
        if (this.#phase !== 'running') {
          client?.crash()
          return
        }
        if (client?.isClosed !== false) client = new CommitClient(host, world, this.#ledger)
        else if (world.chance(0.03)) client.crash()
        else client.commit()
        host.timers.after(world.between(1, COMMIT_GAP_MS_MAX), step)
      }
      step()
    }
  }

  #moveLeaders(): void {
    const [world, { metadata }] = [this.#world, this.#cluster]
    world.schedule(world.between(1, TRANSFER_GAP_MS_MAX), () => {
      if (this.#phase !== 'running') return
      const queue = metadata.committed.queue(
        VHOST,
        world.pick(['mirrored', 'quorum', ...STREAMS, COMMIT_QUEUE]) as QueueName,
      )
      const to = world.pick(queue?.syncSet ?? [])
      if (queue !== undefined && to !== undefined) metadata.propose({ kind: 'transferLeader', uid: queue.uid, to })
      this.#moveLeaders()
    })
  }

  /** No node has a client, a part or a decision of a commit, or memory that is charged to one. */
  #isQuiet(): boolean {
    const isIdle = ({ broker }: SimBroker): boolean =>
      broker.connectionCount + broker.commits.size + broker.memory.shares.transaction.bytes === 0
    return this.#cluster.hosts.every(isIdle) && this.#cluster.isSettled()
  }

  async #readQueues(): Promise<void> {
    const host = this.#world.pick(this.#cluster.hosts) as SimBroker // All nodes serve.
    const client: AmqpClient = new AmqpClient(host, {
      opened: () => {
        client.send(1, { kind: 'channel.open' })
        client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 10_000, global: false })
        for (const name of TARGETS)
          client.send(1, consumeMethod(name, name === GROUPED ? IN_GROUP : name === 'stream' ? FROM_FIRST : {}))
      },
      received: (_channel, method, content) => {
        if (method.kind === 'basic.deliver') this.#ledger.left(String(content?.body))
      },
      closed: (reason) => this.#world.fail(`the queues cannot be read: ${reason}`),
    })
    const { counts } = this.#ledger
    for (let before = -1; before < counts.left; ) {
      before = counts.left
      await this.#cluster.pass(3 * LINGER_MS)
    }
  }
}
