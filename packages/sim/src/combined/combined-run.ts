/**
 * One seed of the combined workload: AMQP clients on real nodes, queues with random combinations
 * of features, operator actions and faults. After the faults the queues are drained. The invariants are listed in
 * `message-ledger.ts` (loss, deduplication, timing) and `order-checker.ts`.
 */

import type { NodeId, QueueUid } from '@warren/kernel'
import { areAllCopiesInSync, cannotForm } from '@warren/model'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { watchFailures } from '../faults/watch-failures.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import type { ClientContext } from './client-context.ts'
import { Disturbances } from './disturbances.ts'
import { MemoryLosses } from './memory-losses.ts'
import { MessageLedger } from './message-ledger.ts'
import { NodeClients } from './node-clients.ts'
import { Operator } from './operator.ts'
import { OrderChecker } from './order-checker.ts'
import { drawQueuePlans } from './queue-plan.ts'

const FAULT_MS = 4_000
/** A full target queue accepts a few dead-lettered messages per retry, so a long backlog drains slowly. */
const DRAIN_MS_MAX = 300_000
const DRAIN_STEP_MS = 500
/** Longer than any TTL or delay: if the queues stay empty for this long, nothing is in flight. */
const EMPTY_MS = 3_000

export class CombinedRun {
  readonly faultMode: FaultMode
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #disturbances: Disturbances
  readonly #context: ClientContext
  readonly #clients = new Map<NodeId, NodeClients>()
  readonly #epochs = new Map<QueueUid, number>()
  /** The names of the queues whose last leader change some node has not applied. */
  readonly #queuesChangingLeader = new Map<QueueUid, string>()
  #leaderChanges = 0
  #hasBegun = false

  constructor(seed: number, traceEvents?: number, ioLagMs = 0) {
    const world = new World(seed, traceEvents)
    world.ioLagMs = ioLagMs
    this.#world = world
    this.#cluster = new SimCluster(world)
    this.faultMode = world.pick<FaultMode>(['none', 'crashes', 'all-faults']) ?? 'all-faults'
    const memoryLosses = new MemoryLosses(world, this.#cluster.nodes)
    this.#disturbances = new Disturbances(world, this.faultMode, memoryLosses, watchFailures(world, this.#cluster))
    this.#context = {
      world,
      plans: drawQueuePlans(world),
      ledger: new MessageLedger(world, this.#disturbances),
      order: new OrderChecker(world, this.#disturbances, (queue) => this.#hasAllReplicas(queue)),
      disturbances: this.#disturbances,
      isDraining: false,
    }
  }

  run(): Promise<Readonly<Record<string, number>>> {
    this.#cluster.clocks.isLimitedToHours = true
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, { ledger, order }] = [this.#world, this.#cluster, this.#context]
    const operator = new Operator(cluster, this.#context)
    await this.#form()
    operator.declare()
    await cluster.settle('all nodes know the queues')
    this.#hasBegun = true
    for (const clients of this.#clients.values()) clients.begin()
    operator.begin()
    cluster.faults.begin(this.faultMode)
    if (this.faultMode === 'all-faults') cluster.faults.crashOnReconnect()
    await cluster.pass(FAULT_MS)
    operator.stop()
    const recoveryMs = await cluster.heal()
    await this.#drain()
    const { crashes, stops, cuts } = this.#cluster.faults
    const faults = { leaderChanges: this.#leaderChanges, crashes, stops, cuts }
    return {
      seed: world.seed,
      events: world.ran,
      ...world.dormancy,
      ...ledger.counts,
      ...order.counts,
      ...faults,
      recoveryMs,
    }
  }

  #form(): Promise<void> {
    const { metadata, fabric } = this.#cluster
    const { memoryLosses } = this.#disturbances
    metadata.onCommitted(() => {
      this.#noteLeaderChanges()
      memoryLosses.observe(metadata.committed)
    })
    fabric.lanes.onBroken = (node, peer) => this.#laneBroke(node, peer)
    this.#cluster.check = () => {
      this.#noteUnreachableNodes()
      this.#noteQueuesUnableToForm()
      this.#noteUnappliedLeaderChanges()
    }

    return this.#cluster.form({
      onStopping: () => memoryLosses.observe(metadata.committed),
      onServing: (host) => {
        const clients = new NodeClients(host, this.#context)
        this.#clients.set(host.id, clients)
        if (this.#hasBegun) clients.begin()
      },
      onEnded: ({ id }) => {
        this.#disturbances.nodeEnded(id)
        this.#clients.get(id)?.end()
        this.#clients.delete(id)
      },
    })
  }

  /** A node does not become unreachable by losing its lane to a peer that has crashed. */
  #laneBroke(node: NodeId, peer: NodeId): void {
    const { nodes, network } = this.#cluster
    const isReachable = nodes.get(node)?.isHealthy === true && !network.hasFaults
    if (isReachable && nodes.get(peer)?.process.isAlive === false) this.#disturbances.peerLost(peer)
    else this.#disturbances.laneBroke(node, peer)
  }

  #noteLeaderChanges(): void {
    for (const { uid, name, epoch } of this.#cluster.metadata.committed.queues()) {
      if (epoch !== (this.#epochs.get(uid) ?? epoch)) {
        this.#leaderChanges += 1
        this.#disturbances.leaderChanged(name)
        this.#queuesChangingLeader.set(uid, name)
      }
      this.#epochs.set(uid, epoch)
    }
  }

  #noteQueuesUnableToForm(): void {
    for (const { host } of this.#clients.values()) {
      const metadata = host.metadata()
      const isRunning = (node: NodeId): boolean => metadata.member(node)?.running === true
      for (const queue of metadata.queues()) {
        if (cannotForm(queue, isRunning)) this.#disturbances.unableToForm(queue.name)
      }
    }
  }

  #noteUnappliedLeaderChanges(): void {
    for (const [uid, name] of this.#queuesChangingLeader) {
      this.#disturbances.leaderChanging(name)
      const epoch = this.#cluster.metadata.committed.queueByUid(uid)?.epoch
      const isApplied = [...this.#clients.values()].every(
        ({ host }) => host.metadata().queueByUid(uid)?.epoch === epoch,
      )
      if (isApplied) this.#queuesChangingLeader.delete(uid)
    }
  }

  /** The metadata lists a failed mirror as in sync until the failure is detected, so the nodes are checked too. */
  #hasAllReplicas(queue: string): boolean {
    const { metadata, nodes } = this.#cluster
    const record = [...metadata.committed.queues()].find(({ name }) => name === queue)
    if (record === undefined || !areAllCopiesInSync(record)) return false
    return record.mirrors.every((id) => {
      const node = nodes.get(id)
      return node?.isServing === true && node.incarnation === metadata.committed.member(id)?.incarnation
    })
  }

  #noteUnreachableNodes(): void {
    const { committed } = this.#cluster.metadata
    for (const id of this.#clients.keys())
      if (committed.member(id)?.running !== true) this.#disturbances.nodeUnreachable(id)
  }

  /** Waits until every publish is answered and every queue is empty, then checks SIM-MESSAGE-1. */
  async #drain(): Promise<void> {
    const [world, { ledger }] = [this.#world, this.#context]
    this.#context.isDraining = true
    let emptyMs = 0
    for (let waitedMs = 0; emptyMs < (ledger.owed.length === 0 ? DRAIN_STEP_MS : EMPTY_MS); waitedMs += DRAIN_STEP_MS) {
      await this.#cluster.pass(DRAIN_STEP_MS)
      const left = this.#leftOver()
      emptyMs = left.length === 0 ? emptyMs + DRAIN_STEP_MS : 0
      if (waitedMs > DRAIN_MS_MAX) world.fail(`the queues do not drain: ${left.join(', ')}`)
    }
    const lost = ledger.owed.map(({ name, message }) => `${name} (${message.queue.name})`)
    if (lost.length > 0)
      world.fail(`SIM-MESSAGE-1: ${lost.length} confirmed messages are lost: ${lost.slice(0, 10).join(', ')}`)
  }

  #leftOver(): readonly string[] {
    const left = this.#cluster.isSettled() ? [] : ['mirrors are not in sync']
    for (const { host, unansweredCount } of this.#clients.values()) {
      const { id, broker } = host
      if (unansweredCount > 0) left.push(`${unansweredCount} publishes on ${id} are unanswered`)
      for (const queue of broker.directory.localQueues()) {
        const { total } = queue.storedRuns()
        if (total > 0) left.push(`${queue.record.name} on ${id} holds ${total}`)
      }
      for (const { record, size } of broker.directory.dormant.all())
        if (size > 0) left.push(`${record.name} on ${id} is dormant and holds ${size}`)
    }
    return left
  }
}
