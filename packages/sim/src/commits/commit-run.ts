/**
 * One seed of the commit workload: real nodes, whose clients consume and publish in AMQP transactions, also with streams
 * and a consumer group. One queue is often full. Clients and nodes crash, leaders move and links break, and the nodes of
 * a pair are partitioned in the middle of commits. At the end all queues are read, and the group's remaining messages.
 * Each node has a crowd of workers whose commits form groups. The rules are in `commit-ledger.ts`.
 */

import type { QueueName } from '@warren/kernel'
import { COMMIT_QUEUE } from '@warren/model'
import { AmqpClient } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { AUTOHEAL_SETTINGS, DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { VHOST } from '../combined/queue-plan.ts'
import { watchFailures } from '../faults/watch-failures.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { isRepublished } from '../salvage/salvage-stream.ts'
import { consumeMethod } from '../transactional/service-client.ts'
import { World } from '../world/world.ts'
import { CommitClient, FROM_FIRST, IN_GROUP, type WorkerStyle } from './commit-client.ts'
import { CommitLedger } from './commit-ledger.ts'
import {
  CLASSIC_TARGETS,
  type CommitPlan,
  declareTargets,
  drawCommitPlan,
  GROUPED,
  QUEUES,
  STREAMS,
  TARGETS,
  TRIO_TARGETS,
  UNREPLICATED,
} from './commit-plan.ts'
import { CROWD_SIZE, countGroups } from './group-counts.ts'
import { StallAndOutage } from './stall-and-outage.ts'

/** The clients connect and commit before the first fault, so that no seed is without commits. */
const LEAD_IN_MS = 100
const FAULT_MS = 2_000
/** Includes the two minutes for which a coordinator remembers a commit whose client's node has crashed. */
const RECOVERY_MS_MAX = 240_000
/** A batch stays open for longer than a leader transfer or the failover after a crash takes. */
const COMMIT_GAP_MS_MAX: Readonly<Record<WorkerStyle, number>> = {
  mixing: 40,
  batching: 500,
  relaying: 10,
  crowding: 300,
}
const TRANSFER_GAP_MS_MAX = 400
const WORKERS: readonly WorkerStyle[] = ['mixing', 'mixing', 'batching']
const TRIO_WORKERS: readonly WorkerStyle[] = ['relaying', 'relaying']
const NODE_COUNTS: Partial<Record<CommitPlan['layout'], number>> = { pair: 2, trio: 3 }
const LINGER_MS = 1_000
/** These workers commit together just before a pair is partitioned. */
const BURST_WORKERS_PER_NODE = 8
/** A commit across two nodes takes about this long, so the partition meets the commits of a burst in every phase. */
const BURST_MS = 12
/** The side with more connections wins a merge, and no node has this many workers. */
const WINNER_CONNECTIONS = 100
/** Both nodes continue alone after about two seconds, so some partitions end before that and most after it. */
const PARTITION_MS = { min: 1_500, max: 5_000 } as const

export class CommitRun {
  readonly plan: CommitPlan
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger: CommitLedger
  readonly #trioFaults: StallAndOutage
  #phase: 'founding' | 'running' | 'draining' = 'founding'
  #isPartitioned = false

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.plan = drawCommitPlan(world)
    const pairSettings = {
      ...AUTOHEAL_SETTINGS,
      mayMixPartitionHandling: true,
    } as const
    this.#cluster = new SimCluster(world, this.plan.layout === 'pair' ? pairSettings : DEFAULT_SETTINGS)
    this.#ledger = new CommitLedger(world, watchFailures(world, this.#cluster))
    this.#trioFaults = new StallAndOutage(world, this.#cluster, this.#ledger)
  }

  /** `pair`, `trio`, or the faults of another cluster. */
  get mode(): string {
    const { layout, faults } = this.plan
    return layout === 'pair' || layout === 'trio' ? layout : faults
  }

  run(): Promise<Readonly<Record<string, number>>> {
    // Workers reject some deliveries in their transactions.
    this.#cluster.choices.choose('/', 'consumerRejected')
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, { layout, faults }] = [this.#world, this.#cluster, this.plan]
    world.note('plan', this.plan)
    const groupCounts = countGroups(cluster)
    await cluster.form({ onServing: (host) => this.#onServing(host) }, NODE_COUNTS[layout])
    declareTargets(world, cluster, this.plan)
    await cluster.settle('all nodes know the queues')

    this.#phase = 'running'
    for (const host of cluster.hosts) this.#onServing(host)
    if (layout !== 'trio') this.#moveLeaders()
    await cluster.pass(LEAD_IN_MS)
    this.#cluster.faults.upgrade.schedule()
    if (layout === 'pair') await this.#partitionPair()
    else if (layout === 'trio') await this.#trioFaults.run()
    else {
      cluster.faults.begin(faults)
      if (faults === 'all-faults') cluster.faults.crashOnReconnect()
      await cluster.pass(FAULT_MS)
    }

    this.#phase = 'draining'
    await cluster.heal()
    do {
      await cluster.poll('all commits have ended', RECOVERY_MS_MAX, () => this.#isQuiet())
      await cluster.pass(LINGER_MS)
    } while (!this.#isQuiet())
    await this.#readQueues()
    this.#ledger.checkAll()

    const { crashes, stops, cuts } = cluster.faults
    const splits = Number(this.#ledger.hasSplit)
    return {
      seed: world.seed,
      events: world.ran,
      ...world.dormancy,
      ...this.#ledger.counts,
      ...groupCounts(),
      crashes,
      stops,
      cuts,
      splits,
    }
  }

  /** Cuts the pair during a burst of commits, whose clients wait for the outcome until after the partition. */
  async #partitionPair(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    const { lineage } = cluster.newestMetadata
    cluster.check = () => {
      this.#ledger.hasSplit ||= cluster.hosts.some((host) => host.metadata().lineage !== lineage)
    }

    const burst = cluster.hosts.flatMap((host) =>
      Array.from({ length: BURST_WORKERS_PER_NODE }, () => [host, this.#connect(host, 'mixing', 0.9)] as const),
    )
    await cluster.pass(world.between(50, 400))
    for (const [host, client] of burst)
      host.timers.after(world.between(0, BURST_MS), () => (world.chance(0.6) ? client.commitToAll() : client.commit()))
    await cluster.pass(BURST_MS)

    await this.#cutPair()
    cluster.faults.begin(this.plan.faults)
    await cluster.pass(world.between(PARTITION_MS.min, PARTITION_MS.max))

    world.note('partition ends')
    cluster.network.healAll()
    await cluster.pass(world.between(0, LINGER_MS))
    await cluster.heal()
    this.#isPartitioned = false
    this.#ledger.hasMerged = true
    this.#ledger.winnerQueues = this.#winnerQueues()
    await cluster.pass(world.between(0, LEAD_IN_MS))
    for (const [host, client] of burst) this.#leave(host, client)
  }

  /** The winner is the node that has started every surviving lineage. After several partitions there may be none. */
  #winnerQueues(): readonly string[] {
    const metadata = this.#cluster.newestMetadata
    return UNREPLICATED.filter((name) => {
      const leader = metadata.queue(VHOST, name as QueueName)?.leader
      return metadata.lineages.every(({ node }) => node === leader)
    })
  }

  /**
   * Cuts one direction a moment before the other. The mirrored queue coordinates most commits, so if its leader's node is
   * cut off first, that node still learns of prepared parts, but its decisions no longer reach the mirror.
   */
  async #cutPair(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    const leader = cluster.newestMetadata.queue(VHOST, 'mirrored' as QueueName)?.leader
    const first = leader !== undefined && world.chance(0.7) ? leader : cluster.pickNode()
    const winner = world.chance(0.6) ? first : cluster.pickNode()
    world.note('cut', first, 'winner', winner)
    this.#isPartitioned = true
    this.#ledger.cutAtMs = world.nowMs
    for (const [id, node] of cluster.nodes) {
      node.idleConnections = id === winner ? WINNER_CONNECTIONS : 0
      if (id !== first) cluster.network.cut(first, id)
    }

    await cluster.pass(world.between(0, BURST_MS))
    cluster.isolate([first])
  }

  #onServing(host: SimBroker): void {
    const styles = this.plan.layout === 'trio' ? TRIO_WORKERS : WORKERS
    if (this.#phase !== 'running') return
    for (const style of styles) this.#work(host, style)
    this.#workInCrowd(host)
  }

  /** Until the faults end, the workers of a crowd commit at the same moments on the same two queues. */
  #workInCrowd(host: SimBroker): void {
    const world = this.#world
    const queues = this.plan.layout === 'pair' ? CLASSIC_TARGETS : QUEUES
    const source = world.pick(queues) ?? ''
    const targets = [source, world.pick(queues.filter((name) => name !== source)) ?? '']
    const options = { style: 'crowding', targets, consumeChance: Number(!this.plan.hasOneConsumer) } as const
    let crowd: CommitClient[] = []
    const step = (): void => {
      if (this.#phase !== 'running') {
        for (const client of crowd) this.#leave(host, client)
        return
      }

      crowd = crowd.filter(({ isClosed }) => !isClosed)
      if (!this.#trioFaults.isWaiting) for (const client of crowd) client.commit()
      // The crash may meet a commit that waits for its group.
      const crashing = world.chance(0.2) ? world.pick(crowd) : undefined
      if (crashing !== undefined) host.timers.after(world.between(0, BURST_MS), () => crashing.crash())
      while (crowd.length < CROWD_SIZE) crowd.push(new CommitClient(host, world, this.#ledger, options))
      host.timers.after(world.between(1, COMMIT_GAP_MS_MAX.crowding), step)
    }
    step()
  }

  /** Runs one worker after another until the faults end. */
  #work(host: SimBroker, style: WorkerStyle): void {
    const world = this.#world
    let client: CommitClient | undefined
    const step = (): void => {
      if (this.#phase !== 'running') {
        if (client !== undefined) this.#leave(host, client)
        return
      }
      if (client?.isClosed !== false) client = this.#connect(host, style, this.plan.layout === 'pair' ? 0.5 : 0)
      else if (world.chance(0.03)) client.crash()
      else if (!this.#trioFaults.isWaiting) client.commit()
      // A side of a partition commits quickly, and more commits there would only make the seed expensive.
      const slowdown = (this.#isPartitioned && style === 'mixing') || this.#trioFaults.isWaiting ? 5 : 1
      host.timers.after(world.between(1, COMMIT_GAP_MS_MAX[style] * slowdown), step)
    }
    step()
  }

  /** `classicChance`: how likely the worker is to use only the queues that each node of a pair can serve alone. */
  #connect(host: SimBroker, style: WorkerStyle, classicChance: number): CommitClient {
    const allTargets = this.plan.layout === 'trio' ? TRIO_TARGETS : TARGETS
    const targets = this.#world.chance(classicChance) ? CLASSIC_TARGETS : allTargets
    const isTheConsumer = style === 'batching' && host === this.#cluster.hosts[0]
    const consumeChance = this.plan.hasOneConsumer ? Number(isTheConsumer) : 0.5
    return new CommitClient(host, this.#world, this.#ledger, { style, targets, consumeChance })
  }

  /** Disconnects the worker once its commit has an outcome, because a reported outcome is checked more strictly. */
  #leave(host: SimBroker, client: CommitClient): void {
    if (client.isCommitting) host.timers.after(LEAD_IN_MS, () => this.#leave(host, client))
    else client.crash()
  }

  #moveLeaders(): void {
    const [world, cluster] = [this.#world, this.#cluster]
    const names = ['mirrored', 'quorum', ...(this.plan.hasOneConsumer ? [] : [...STREAMS, COMMIT_QUEUE])]
    const transfer = (): void => {
      const queue = cluster.newestMetadata.queue(VHOST, world.pick(names) as QueueName)
      const to = world.pick(queue?.syncSet ?? [])
      if (queue === undefined || to === undefined || this.#isPartitioned) return
      cluster.metadata.propose({ kind: 'transferLeader', uid: queue.uid, to })
    }
    world.repeat(TRANSFER_GAP_MS_MAX, () => this.#phase !== 'running', transfer)
  }

  /** No node has a client, memory that is charged to a commit, or messages to republish after a partition. */
  #isQuiet(): boolean {
    const isIdle = (host: SimBroker): boolean => {
      const { connectionCount, commits, memory } = host.broker
      if (this.plan.awaitsForgetting && commits.size > 0) return false
      if (host.salvager?.facts().length !== 0 || !isRepublished(host)) return false
      return connectionCount + memory.shares.transaction.bytes === 0
    }
    return this.#cluster.hosts.every(isIdle) && this.#cluster.isSettled()
  }

  async #readQueues(): Promise<void> {
    const host = this.#world.pick(this.#cluster.hosts) as SimBroker // All nodes serve.
    let isRead = false
    const client: AmqpClient = new AmqpClient(host, {
      opened: () => {
        client.send(1, { kind: 'channel.open' })
        client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 10_000, global: false })
        for (const name of QUEUES) client.send(1, consumeMethod(name))
        client.send(1, consumeMethod('stream', FROM_FIRST))
        client.send(1, consumeMethod(GROUPED, IN_GROUP))
      },
      received: (_channel, method, content) => {
        if (method.kind === 'basic.deliver') this.#ledger.left(String(content?.body))
      },
      closed: (reason) => isRead || this.#world.fail(`the queues cannot be read: ${reason}`),
    })
    const { counts } = this.#ledger
    for (let before = -1; before < counts.left;) {
      before = counts.left
      await this.#cluster.pass(3 * LINGER_MS)
    }
    isRead = true
    client.destroy()
  }
}
