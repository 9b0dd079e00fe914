/**
 * One seed of the stream workload: whole brokers on the cluster of `mirror`, with one super stream, publishers, readers,
 * a consumer group, operator actions and faults. Afterwards every node reads everything, and the group catches up. The
 * rules are listed in `stream-ledger.ts` and `group-checker.ts`.
 */
import type { NodeId, QueueUid } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import type { StreamStore } from '@warren/storage'
import { MaintenanceOperator } from '../cluster/maintenance-operator.ts'
import { type MemberHooks, MirrorCluster } from '../cluster/mirror-cluster.ts'
import { MirrorFaults } from '../cluster/mirror-faults.ts'
import { ZONED_NODES, ZoneOperator } from '../cluster/zone-operator.ts'
import type { FaultMode } from '../combined/disturbances.ts'
import { World } from '../world/world.ts'
import { GroupChecker } from './group-checker.ts'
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
const DRAIN_STEP_MS = 250

export class StreamRun {
  readonly faultMode: FaultMode
  readonly #world: World
  readonly #cluster: MirrorCluster
  readonly #faults: MirrorFaults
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
    this.#cluster = new MirrorCluster(world)
    this.#cluster.settleEvents = 1
    const { network, fabric, nodes } = this.#cluster
    this.#faults = new MirrorFaults(world, network, fabric, () => [...nodes.values()])
    this.faultMode = world.pick<FaultMode>(['none', 'crashes', 'crashes', 'all-faults', 'all-faults']) ?? 'none'
    const latestWallMs = () =>
      Math.max(...[...nodes.values()].map(({ process }) => process.wallMs())) + this.#faults.jumpedMs
    const drawn = drawStreamPlan(world)
    // A move could give up the only intact copy of a corrupt segment, and a stream on all nodes cannot move.
    const isMoving = (isZoned || isMaintained) && drawn.hazard !== 'corruption'
    const ledger = new StreamLedger(world, isMoving ? { ...drawn, replicas: 3 } : drawn, latestWallMs)
    const Mover = isZoned ? ZoneOperator : MaintenanceOperator
    this.#mover = isMoving ? new Mover(world, this.#cluster) : undefined
    this.#context = { world, ledger, group: new GroupChecker(world, ledger), isDraining: false }
    this.#named = new NamedPublisher('named', partitionName(0), this.#context)
  }

  async run(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, { ledger, group }] = [this.#world, this.#cluster, this.#context]
    const streamOn = (node: NodeId, name: string) =>
      cluster.nodes.get(node)?.isHealthy === true ? this.#clients.get(node)?.stream(name) : undefined
    const operator = new StreamOperator(cluster, this.#context, streamOn, (nodes) => {
      if (this.faultMode !== 'none') this.#faults.crash(nodes)
    })
    this.#found()
    await cluster.until('all nodes serve', RECOVERY_MS_MAX, () => cluster.areServing())
    operator.declare()
    await cluster.until('all nodes know the streams', RECOVERY_MS_MAX, () => this.#isSettled())
    this.#hasBegun = true
    for (const clients of this.#clients.values()) clients.begin(this.#named)
    operator.begin(world.pick([300, 1_000]) ?? 0)
    this.#beginFaults()
    this.#mover?.begin(FAULT_MS)
    await cluster.pass(FAULT_MS)
    if (this.faultMode === 'crashes' && world.chance(0.2)) await this.#cutOneLink()
    const healedMs = world.nowMs
    this.#context.isDraining = true
    cluster.isHealed = true
    this.#faults.heal()
    await cluster.until('the cluster has recovered', RECOVERY_MS_MAX, () => cluster.areServing() && this.#isSettled())
    const recoveryMs = world.nowMs - healedMs
    this.#named.create(1) // The healed cluster must confirm it.
    for (const clients of this.#clients.values()) clients.readEverything()
    await this.#drain()
    const { crashes, stops, cuts } = this.#faults
    const leaderChanges = [...cluster.consensus.truth.queues()].reduce((sum, { epoch }) => sum + epoch - 1, 0)
    const counts = { ...ledger.counts, ...group.counts, ...operator.counts, leaderChanges, crashes, stops, cuts }
    return { seed: world.seed, events: world.ran, ...counts, ...this.#mover?.counts, recoveryMs }
  }

  #found(): void {
    const hooks: MemberHooks = {
      featureFlags: FEATURE_FLAG_NAMES,
      onStreamStore: (store) => this.#observe(store),
      open: (node, parts) => {
        const clients = new StreamClients(node, parts, this.#context)
        this.#clients.set(node.id, clients)
        return clients.host.broker
      },
      onServing: ({ id }) => this.#hasBegun && this.#clients.get(id)?.begin(this.#named),
      onEnded: ({ id }) => {
        this.#clients.get(id)?.end()
        this.#clients.delete(id)
      },
    }
    this.#cluster.found(hooks, this.#mover && ZONED_NODES)
  }

  #observe(store: StreamStore): void {
    const openLog = store.openLog.bind(store)
    store.openLog = async (name, settings) => {
      const log = await openLog(name, settings)
      const record = this.#cluster.consensus.truth.queueByUid(Number(name) as QueueUid)
      if (record !== undefined && !Object.hasOwn(log, 'commit')) this.#context.ledger.observe(record.name, log)
      return log
    }
  }

  #beginFaults(): void {
    if (this.faultMode === 'none') return
    this.#faults.begin(this.faultMode === 'crashes' ? 'crashes' : 'all')
    if (this.faultMode === 'crashes')
      this.#cluster.isHealed = true // No false failure detection.
    else this.#faults.crashOnReconnect()
    this.#cluster.detect(this.#world.between(200, 1_500))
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

  #isSettled(): boolean {
    const { nodes, consensus } = this.#cluster
    const isApplied = [...nodes.values()].every(({ metadata }) => metadata?.appliedIndex === consensus.length)
    return isApplied && this.#cluster.areInSync()
  }

  async #drain(): Promise<void> {
    for (let waitedMs = 0; ; waitedMs += DRAIN_STEP_MS) {
      await this.#cluster.pass(DRAIN_STEP_MS)
      const left = [
        ...[...this.#clients.values()].flatMap((clients) => clients.outstanding()),
        ...this.#context.group.outstanding().map((place) => `the group has not acknowledged ${place}`),
        ...(this.#named.unconfirmed > 0 ? ['the named publisher waits for confirms'] : []),
      ]
      if (left.length === 0) return
      if (waitedMs > RECOVERY_MS_MAX) this.#world.fail(`the run does not finish: ${left.join(', ')}`)
    }
  }
}
