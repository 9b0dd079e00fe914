/**
 * One seed of the stream workload: real nodes, with one super stream, publishers, readers,
 * a consumer group, operator actions and faults. Afterwards every node reads everything, and the group catches up. The
 * rules are listed in `stream-ledger.ts`, `group-checker.ts` and `passing-consumers.ts`.
 */

import type { NodeId } from '@warren/kernel'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import { type ClusterHooks, SimCluster } from '../cluster/sim-cluster.ts'
import { MaintenanceOperator } from '../operators/maintenance-operator.ts'
import { ZONED_NODES, ZoneOperator } from '../operators/zone-operator.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { GroupChecker } from './group-checker.ts'
import { PassingConsumers } from './passing-consumers.ts'
import { NamedPublisher } from './publishers.ts'
import { StreamClients } from './stream-clients.ts'
import type { StreamContext } from './stream-context.ts'
import { StreamLedger } from './stream-ledger.ts'
import { partitionName, StreamOperator } from './stream-operator.ts'
import { drawStreamPlan } from './stream-plan.ts'

const FAULT_MS = 4_000
/** Long enough for a node's group members to give up the partitions whose leader it cannot reach. */
const LINK_CUT_MS = 9_000
const RECOVERY_MS_MAX = 60_000
/** Several times the `max-age` of a run. */
const RETENTION_MS_MAX = 15_000
const DRAIN_STEP_MS = 250

export class StreamRun {
  readonly faultMode: FaultMode
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #context: StreamContext
  readonly #clients = new Map<NodeId, StreamClients>()
  readonly #named: NamedPublisher
  readonly #mover: ZoneOperator | MaintenanceOperator | undefined
  #hasBegun = false

  /**
   * With `isZoned`, replicas move between zones, and are rebuilt when their node is down. With `isMaintained`, operators
   * move the leaders to other nodes.
   */
  constructor(seed: number, traceEvents?: number, { isZoned = false, isMaintained = false } = {}) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new SimCluster(world)
    this.faultMode = world.pick<FaultMode>(['none', 'crashes', 'crashes', 'all-faults', 'all-faults']) ?? 'none'
    const latestWallMs = () => Math.max(...[...this.#cluster.nodes.values()].map(({ process }) => process.wallMs()))
    const drawn = drawStreamPlan(world)
    // A move could give up the only intact copy of a corrupt segment, and a stream on all nodes cannot move.
    const isMoving = (isZoned || isMaintained) && drawn.hazard !== 'corruption'
    const ledger = new StreamLedger(world, isMoving ? { ...drawn, replicas: 3 } : drawn, latestWallMs)
    const Mover = isZoned ? ZoneOperator : MaintenanceOperator
    this.#mover = isMoving ? new Mover(world, this.#cluster) : undefined
    // Their offsets add chunks without messages, so most seeds run without them.
    const hasRetention = drawn.bytesMax !== undefined || drawn.ageMsMax !== undefined || drawn.isTruncated
    const passing = hasRetention && seed % 2 === 1 ? new PassingConsumers(world, ledger) : undefined
    this.#context = { world, ledger, group: new GroupChecker(world, ledger), passing, isDraining: false }
    this.#named = new NamedPublisher('named', partitionName(0), this.#context)
  }

  run(): Promise<Readonly<Record<string, number>>> {
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, { ledger, group }] = [this.#world, this.#cluster, this.#context]
    const streamOn = (node: NodeId, name: string) =>
      cluster.nodes.get(node)?.isHealthy === true && cluster.nodes.get(node)?.isServing
        ? this.#clients.get(node)?.stream(name)
        : undefined
    const operator = new StreamOperator(cluster, this.#context, streamOn)
    await this.#form()
    operator.declare()
    await cluster.settle('all nodes know the streams')
    this.#hasBegun = true
    for (const clients of this.#clients.values()) clients.begin(this.#named)
    operator.begin(world.pick([300, 1_000]) ?? 0)
    cluster.faults.begin(this.faultMode)
    if (this.faultMode === 'all-faults') cluster.faults.crashOnReconnect()
    this.#mover?.begin(FAULT_MS)
    await cluster.pass(FAULT_MS)
    if (this.faultMode === 'crashes' && world.chance(0.2)) await this.#cutOneLink()
    this.#context.isDraining = true
    const recoveryMs = await cluster.heal()
    const findUnexpired = this.#watchRetention()
    this.#named.create(1) // The healed cluster must confirm it.
    for (const clients of this.#clients.values()) clients.readEverything()
    await this.#drain()
    await cluster.eventually(RETENTION_MS_MAX, findUnexpired)
    for (const clients of this.#clients.values()) clients.releaseStreams()
    this.#named.leave()
    const { crashes, stops, cuts } = this.#cluster.faults
    const leaderChanges = [...cluster.metadata.committed.queues()].reduce((sum, { epoch }) => sum + epoch - 1, 0)
    const counts = {
      ...ledger.counts,
      ...group.counts,
      ...this.#context.passing?.counts,
      ...operator.counts,
      leaderChanges,
      crashes,
      stops,
      cuts,
    }
    return { seed: world.seed, events: world.ran, ...world.dormancy, ...counts, ...this.#mover?.counts, recoveryMs }
  }

  /** SIM-STREAM-5, for the messages from now on. A later leader applies `max-age` by another clock. */
  #watchRetention(): () => readonly string[] {
    const { metadata } = this.#cluster
    const sinceMs = this.#world.nowMs
    const leaderships = (): string => Array.from(metadata.committed.queues(), ({ epoch }) => epoch).join()
    const before = leaderships()
    return () => (leaderships() === before ? this.#context.ledger.unexpired(sinceMs) : [])
  }

  #form(): Promise<void> {
    const cluster = this.#cluster
    cluster.streams.onLog = ({ name }, log) => this.#context.ledger.observe(name, log)
    const hooks: ClusterHooks = {
      onServing: (host) => {
        const clients = new StreamClients(host, this.#context, cluster.metadata.committed)
        this.#clients.set(host.id, clients)
        if (this.#hasBegun) clients.begin(this.#named)
      },
      onEnded: ({ id }) => {
        this.#clients.get(id)?.end()
        this.#clients.delete(id)
      },
    }
    return cluster.form(hooks, this.#mover && ZONED_NODES)
  }

  /** The healing that follows restores the link. */
  async #cutOneLink(): Promise<void> {
    const { nodes, network, fabric } = this.#cluster
    const [one, other] = nodes.keys()
    if (nodes.size < 3 || one === undefined || other === undefined) return
    this.#world.note('cut for long', one, other)
    network.cut(one, other)
    network.cut(other, one)
    fabric.break(one, other)
    await this.#cluster.pass(LINK_CUT_MS)
  }

  async #drain(): Promise<void> {
    for (let waitedMs = 0; ; waitedMs += DRAIN_STEP_MS) {
      await this.#cluster.pass(DRAIN_STEP_MS)
      const left = [
        ...[...this.#clients.values()].flatMap((clients) => clients.outstanding()),
        ...this.#context.group.outstanding().map((position) => `the group has not acknowledged ${position}`),
        ...(this.#named.unconfirmed > 0 ? ['the named publisher waits for confirms'] : []),
      ]
      if (left.length === 0) return
      if (waitedMs > RECOVERY_MS_MAX) this.#world.fail(`the run does not finish: ${left.join(', ')}`)
    }
  }
}
