/**
 * Queues with length limits, streams with retention or compaction, and changes of definitions, in a vhost of their own.
 * The standby and salvage workloads take a probe through one fork and its merge. The rules are in `loss-ledger.ts`.
 *
 * Clients publish only before the merge, and never overfill a queue. A message that a queue's limit drops was therefore
 * displaced by the broker.
 */
import { present, type UserName } from '@warren/kernel'
import { MAY_UNDO_DELETION } from '@warren/salvage'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import { LONG_JOBS, startBusyWorker } from './busy-worker.ts'
import { DefinitionChanges, permissionFor } from './definition-changes.ts'
import { type Expectation, LossLedger, type ProbeMessage, SHARED } from './loss-ledger.ts'
import { ProbeConnection } from './probe-connection.ts'
import {
  declarationOf,
  drawProbeQueues,
  expiresWithinDay,
  LOSS_VHOST,
  type ProbeQueue,
  policyOf,
  RETAINED_MIN,
} from './probe-queues.ts'

const DAY_MS = 86_400_000
/** Clients give up after this time, because their side may have no quorum. */
const PUBLISH_MS_MAX = 400
/** Without faults, this is enough to read a short stream, or to delete some of its segments. */
const DISK_WORK_MS = 80
const READ_MS_MAX = 20_000
const FORCE_GAP_MS_MAX = 1_000

interface Reader {
  readonly connection: ProbeConnection
  readonly read: readonly ProbeMessage[]
}

export class LossProbe {
  readonly ledger: LossLedger
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #queues: readonly ProbeQueue[]
  readonly #changes: DefinitionChanges
  #worker: ProbeConnection | undefined = undefined
  /** The queues that `makeCapacity` has chosen to consume. */
  readonly #consumers = new Map<ProbeQueue, ProbeConnection | undefined>()
  #hasSkippedDay = false
  #isFinished = false

  /** `number` distinguishes the probes of one run. */
  constructor(world: World, cluster: SimCluster, queueCount: number, number: number) {
    this.ledger = new LossLedger(world)
    this.#world = world
    this.#cluster = cluster
    this.#queues = drawProbeQueues(world, queueCount, number)
    this.#changes = new DefinitionChanges(world, this.#queues, number)
  }

  /** Declares the queues, and gives them their first messages. `nodes` must serve clients. */
  async start(nodes: readonly SimNode[]): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    const early = this.#queues.filter(({ isLate }) => !isLate)
    world.note('loss probe', this.#queues)
    await cluster.commit([{ kind: 'addVhost', name: LOSS_VHOST, description: '', tags: [] }])
    await cluster.commit([
      permissionFor('guest' as UserName),
      ...this.#changes.setUp,
      ...this.#queues.map((queue) => policyOf(queue, queue.limits)),
      ...early.map((queue) => declarationOf(queue, present(world.pick(nodes), 'a node serves').id)),
    ])
    await this.#publish(SHARED, nodes, early)
  }

  /** Publishes more messages before the fork. */
  publish(nodes: readonly SimNode[]): Promise<void> {
    const queues = this.#queues.filter(({ isLate, kind }) => !isLate && kind !== 'jobs')
    return this.#publish(SHARED, nodes, queues)
  }

  /** Only the first call has an effect, because a worker may leave its last jobs in the queue. */
  startWorker(nodes: readonly SimNode[]): void {
    const queue = this.#queues.find(({ kind }) => kind === 'jobs')
    if (queue === undefined || this.#worker !== undefined) return
    this.#worker = this.#connect(nodes, queue)
    if (this.#worker !== undefined) startBusyWorker(this.#worker)
  }

  stopWorker(): void {
    this.#worker?.close()
  }

  /** Changes definitions and publishes on one side of the fork, as far as its nodes serve. */
  async useSide(side: string, nodes: readonly SimNode[]): Promise<void> {
    const world = this.#world
    const host = world.pick(servingHosts(nodes))
    if (host === undefined) return

    this.#changes.makeOn(host)
    const undeclared = new Set(this.#queues.filter(({ isLate }) => isLate && world.chance(0.8)))
    for (const queue of undeclared) host.service.propose(declarationOf(queue, host.id), () => undeclared.delete(queue))
    await world.runSettled(world.nowMs + PUBLISH_MS_MAX, () => undeclared.size === 0)

    const queues = this.#queues.filter(({ kind }) => kind !== 'jobs')
    await this.#publish(side, nodes, queues)
  }

  /** Lets a day pass in one step. A starting node is off for that day, or else its start would time out. */
  skipDay(): void {
    this.ledger.allowLoss(({ queue }) => expiresWithinDay(queue))
    const starting = [...this.#cluster.nodes.values()].filter(({ process, isRunning }) => process.isAlive && !isRunning)
    for (const node of starting) node.crash()
    this.#world.skip(DAY_MS)
    this.#hasSkippedDay = true
    for (const node of starting) node.start()
  }

  /**
   * Lets the saved messages continue that wait for capacity: the operator removes a limit, or a consumer empties the
   * queue until `finish`. Call it when republishing has had the time to exceed the limits.
   */
  async makeCapacity(nodes: readonly SimNode[]): Promise<void> {
    await this.#cleanStreams(nodes)
    for (const queue of this.#queues) {
      if (Object.keys(queue.limits).length === 0) continue
      if (queue.type !== 'stream' && this.#world.chance(0.5)) this.#consumers.set(queue, undefined)
      else this.#cluster.metadata.propose(policyOf(queue, {}))
    }

    const consume = (): void => {
      for (const [queue, former] of this.#consumers) {
        if (former?.isClosed === false) continue
        const connection = this.#connect(nodes, queue)
        connection?.consume((_message, acknowledge) => acknowledge())
        this.#consumers.set(queue, connection)
      }
    }
    this.#world.repeat(DISK_WORK_MS, () => this.#consumers.size === 0, consume)

    const force = (): void => void this.#forceOldValues(nodes).catch((error: unknown) => this.#world.abort(error))
    if (this.#hasSkippedDay) this.#world.repeat(FORCE_GAP_MS_MAX, () => this.#isFinished, force)
  }

  /** After a day, a compacted stream may keep its saved values for the operator (NEWER-3), who has deleted no key. */
  async #forceOldValues(nodes: readonly SimNode[]): Promise<void> {
    const compacted = this.#queues.find(({ kind }) => kind === 'compacted')
    const saved = this.#world.pick(servingHosts(nodes))?.savedMessages
    if (compacted === undefined || saved === undefined) return

    const selection = { vhost: LOSS_VHOST, queue: compacted.name }
    const list = await saved.list(selection)
    if (!list.entries.some(({ reason }) => reason === MAY_UNDO_DELETION)) return
    this.#world.note('force', selection)
    await saved.republish(selection, { isForced: true })
  }

  /** Reads all queues without acknowledging, until they have delivered the expected messages. */
  async expect(nodes: readonly SimNode[], expectation: Expectation): Promise<void> {
    const readers = new Map<ProbeQueue, Reader | undefined>()
    const problemsOf = (queue: ProbeQueue): readonly string[] => {
      const [host] = servingHosts(nodes)
      if (host === undefined) return [`${expectation.cause}: no node serves clients`]
      if (readers.get(queue)?.connection.isClosed !== false) readers.set(queue, this.#read(nodes, queue))
      return this.ledger.problems(queue, readers.get(queue)?.read ?? [], expectation, host.metadata())
    }

    // A compacted stream must be read to its end, where an old value may follow the expected one.
    for (const queue of this.#queues) readers.set(queue, this.#read(nodes, queue))
    await this.#cluster.pass(DISK_WORK_MS)
    await this.#cluster.eventually(READ_MS_MAX, () => this.#queues.flatMap(problemsOf))
    for (const reader of readers.values()) reader?.connection.close()
  }

  /** The last check, when no saved message is left. */
  async finish(nodes: readonly SimNode[], expectation: Expectation): Promise<void> {
    this.#isFinished = true
    this.stopWorker()
    await this.expect(nodes, expectation)
    for (const [queue, connection] of this.#consumers) {
      connection?.close()
      this.#cluster.metadata.propose(policyOf(queue, {})) // A later fork must not wait for this queue.
    }
    this.#consumers.clear()
    await this.#cluster.eventually(READ_MS_MAX, () => this.#changes.problems(this.#cluster.newestMetadata))
  }

  async #publish(side: string, nodes: readonly SimNode[], queues: readonly ProbeQueue[]): Promise<void> {
    const connections = queues.flatMap((queue) => this.#startPublisher(side, nodes, queue) ?? [])
    const isDone = (): boolean => connections.every(({ isClosed }) => isClosed)
    await this.#world.runSettled(this.#world.nowMs + PUBLISH_MS_MAX, isDone)
    for (const connection of connections) connection.close()
    await this.#cleanStreams(nodes)
  }

  /** The connection closes when all its messages are confirmed. */
  #startPublisher(side: string, nodes: readonly SimNode[], queue: ProbeQueue): ProbeConnection | undefined {
    const count = this.#drawCount(queue, side)
    const connection = count === 0 ? undefined : this.#connect(nodes, queue)
    // A batch would be one chunk, which retention keeps or deletes as a whole.
    const batch = queue.kind === 'sized' ? 1 : count
    const publish = (left: number): void => {
      if (left === 0) connection?.close()
      else connection?.publish(side, batch, () => publish(left - batch))
    }
    publish(count)
    return connection
  }

  #drawCount(queue: ProbeQueue, side: string): number {
    const few = this.#world.random.below(5)
    const isFilling = this.#world.chance(side === SHARED ? 0.15 : 0.6)
    if (queue.kind === 'jobs') return LONG_JOBS
    if (queue.kind === 'sized') return isFilling ? 3 * RETAINED_MIN : few
    if (queue.kind !== 'limited') return few + 1
    const capacity = this.ledger.capacity(queue, side)
    return isFilling ? capacity : Math.min(few, capacity)
  }

  /** Applies retention now, rather than within a second, and sometimes compacts. */
  async #cleanStreams(nodes: readonly SimNode[]): Promise<void> {
    const compacted = this.#queues.find(({ kind }) => kind === 'compacted')
    for (const host of servingHosts(nodes)) {
      host.streams.store.maintain()
      const record = compacted && host.metadata().queue(LOSS_VHOST, compacted.name)
      if (record?.leader === host.id && this.#world.chance(0.4)) host.directory.streams.get(record).compact(() => {})
    }
    if (this.#queues.some(({ kind }) => kind === 'sized')) await this.#cluster.pass(DISK_WORK_MS)
  }

  #read(nodes: readonly SimNode[], queue: ProbeQueue): Reader | undefined {
    const connection = this.#connect(nodes, queue)
    const read: ProbeMessage[] = []
    connection?.consume((message) => read.push(message))
    return connection && { connection, read }
  }

  /** Undefined unless one of the nodes serves clients and knows the queue. */
  #connect(nodes: readonly SimNode[], queue: ProbeQueue): ProbeConnection | undefined {
    const hosts = servingHosts(nodes).filter((host) => host.metadata().queue(LOSS_VHOST, queue.name) !== undefined)
    const host = this.#world.pick(hosts)
    return host && new ProbeConnection(this.#world, this.ledger, host, queue)
  }
}

function servingHosts(nodes: readonly SimNode[]): readonly SimBroker[] {
  return nodes.flatMap(({ isHealthy, application }) => (isHealthy && application?.takesRequests ? application : []))
}
