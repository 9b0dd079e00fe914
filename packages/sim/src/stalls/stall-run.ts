/**
 * One seed of stalls. In each round one node has a durable, a transient and an exclusive queue with transient messages,
 * and leads a quorum queue. It then stalls for less than the failure detection time, for less than the second timeout, or
 * for longer than both. There are two to five nodes, in any partition mode that lets the others continue.
 *
 * SIM-STALL-1 After a stall that is shorter than both timeouts together, the node has all its queues and messages, and
 * the client that owns the exclusive queue is still connected.
 * SIM-STALL-2 The quorum queue fails over before the second timeout. Its consumer on the stalled node is then closed, and
 * receives nothing after the stall.
 * SIM-STALL-3 A client of another node that declares an auto-delete queue again gets an empty queue before the second
 * timeout. That queue stays when the stalled node returns. The declaration of another transient queue finds its messages.
 * SIM-STALL-4 After both timeouts the transient queues are deleted, also if the Raft leader changes meanwhile.
 */
import type { PartitionHandling } from '@warren/cluster'
import { plainToTable } from '@warren/codec'
import { present, type QueueName, type VhostName } from '@warren/kernel'
import { type QueueRecord, tieBreakerRecord } from '@warren/model'
import { type NodeSettings, unreachableTimeoutMs } from '../cluster/node-options.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { OutageRound } from './outage-round.ts'
import { StallClient, type StallQueue } from './stall-client.ts'
import { WorkQueues } from './work-queues.ts'

const VHOST = '/' as VhostName
const MESSAGES = 3
/** Includes an election, if the stalled node is the Raft leader. */
const VERDICT_MS_MAX = 10_000

/** `brief` and `timed` stalls have a random length. An `absence` lasts until the others have reacted. */
type Stall = 'brief' | 'timed' | 'absence' | 'long'

interface Round {
  readonly victim: SimNode
  readonly other: SimNode
  readonly owner: StallClient
  readonly consumer: StallClient
  readonly work: WorkQueues
  /** The unreplicated queues, of which the first is durable and the second is only transient. */
  readonly queues: readonly StallQueue[]
  readonly contested: StallQueue
  readonly replicated: StallQueue
}

export class StallRun {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #settings: NodeSettings
  readonly #size: number
  #returns = 0

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#size = world.pick([2, 2, 3, 3, 4, 5]) ?? 3
    const kinds = this.#size === 2 ? (['auto', 'autoheal'] as const) : (['auto', 'autoheal', 'ignore'] as const)
    const partitionHandling: PartitionHandling = { kind: world.pick(kinds) ?? 'auto' }
    this.#settings = { ...DEFAULT_SETTINGS, partitionHandling, hasOneHistory: false }
    this.#cluster = new SimCluster(world, this.#settings)
  }

  run(): Promise<Readonly<Record<string, number>>> {
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const world = this.#world
    await this.#cluster.form({ onServing: () => {} }, this.#size)
    this.#cluster.faults.upgrade.schedule(15_000)
    const extra = world.pick<Stall>(['brief', 'timed', 'absence']) ?? 'timed'
    const stalls: readonly Stall[] = ['absence', extra, 'long', 'timed']
    for (const [number, stall] of stalls.entries()) await this.#play(stall, await this.#prepare(number))
    if (this.#size >= 3) await this.#playOutages()
    return { seed: world.seed, events: world.ran, ...world.dormancy, stops: stalls.length, returns: this.#returns }
  }

  #playOutages(): Promise<void> {
    const nodes = [...this.#cluster.nodes.values()]
    const holder = present(this.#world.pick(nodes))
    const leader = present(this.#world.pick(nodes.filter((node) => node !== holder)))
    return new OutageRound(this.#world, this.#cluster, holder, leader).run()
  }

  async #prepare(number: number): Promise<Round> {
    const nodes = [...this.#cluster.nodes.values()]
    const victim = present(this.#world.pick(nodes))
    const other = present(this.#world.pick(nodes.filter((node) => node !== victim)))
    if (this.#size === 2) await this.#cluster.commit([tieBreakerRecord(other.identity.name)])
    const queues = [
      { queue: `durable-${number}`, durable: true },
      { queue: `transient-${number}`, durable: false },
      { queue: `exclusive-${number}`, durable: false, exclusive: true },
    ]
    const contested = { queue: `contested-${number}`, durable: false, autoDelete: true }
    const replicated = {
      queue: `quorum-${number}`,
      durable: true,
      arguments: plainToTable({ 'x-queue-type': 'quorum' }),
    }

    const owner = await this.#connect(victim)
    for (const spec of [...queues, contested, replicated]) {
      await owner.declare(spec)
      for (let i = 0; i < MESSAGES; i += 1)
        if (!(await owner.publish(spec.queue))) this.#world.fail(`a publish to ${spec.queue} was not confirmed`)
    }
    const consumer = await this.#connect(victim)
    await consumer.consume(replicated.queue)
    await this.#cluster.settle('the consumer has its messages', () => consumer.deliveries === MESSAGES)

    const work = new WorkQueues(this.#world, [await this.#connect(victim), await this.#connect(other, false)], number)
    await work.start()
    await this.#cluster.pass(this.#world.between(1, 1000))
    return { victim, other, owner, consumer, work, queues, contested, replicated }
  }

  async #play(stall: Stall, round: Round): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    const { victim, owner, consumer } = round
    const { heartbeatMs } = this.#settings
    // The last heartbeat may be one interval old when the stall begins.
    const keptMsMax = 3 * heartbeatMs + unreachableTimeoutMs(this.#settings)

    world.note('stop', victim.id, stall)
    victim.process.stop()
    let checkDeclaration: (() => Promise<void>) | undefined
    if (stall === 'brief') await cluster.pass(world.between(1, 3 * heartbeatMs))
    else if (stall === 'timed') await cluster.pass(world.between(3 * heartbeatMs, keptMsMax - heartbeatMs))
    else if (stall === 'absence') checkDeclaration = await this.#takeOver(round)
    else await this.#awaitDeletion(round)

    const hasMoved = this.#record(round.other, round.replicated)?.leader !== victim.id
    world.note('resume', victim.id)
    victim.process.resume()
    await cluster.pass(VERDICT_MS_MAX / 10)
    await cluster.settle('the node has returned')
    await checkDeclaration?.()

    if (hasMoved && (consumer.isConnected || consumer.deliveries !== MESSAGES))
      world.fail(`SIM-STALL-2: the consumer of ${round.replicated.queue} has continued on its former leader`)
    if (stall !== 'long') await round.work.check(cluster)
    round.work.close()
    if (stall === 'long') return

    if (hasMoved) this.#returns += 1
    await this.#checkKept(stall, round)
    owner.close()
    consumer.close()
  }

  /**
   * The quorum queue fails over before the second timeout, and an auto-delete queue can be declared again. Returns the check
   * of a declaration that waits for the node.
   */
  async #takeOver(round: Round): Promise<() => Promise<void>> {
    const { victim, other, contested, replicated } = round
    const hasMoved = (): boolean => this.#record(other, replicated)?.leader !== victim.id
    await this.#cluster.until('SIM-STALL-2: the quorum queue has a new leader', VERDICT_MS_MAX, hasMoved)

    const client = await this.#connect(other)
    const count = await client.declare(contested)
    if (count !== 0 || !(await client.publish(contested.queue)))
      this.#world.fail(`SIM-STALL-3: ${contested.queue} was not replaced: ${client.closedWith}`)

    const transient = present(round.queues[1])
    const declared = client.beginDeclare(transient)
    await this.#cluster.pass(this.#world.between(1, 1000))
    return async () => {
      const found = await declared()
      if (found !== MESSAGES)
        this.#world.fail(`SIM-STALL-3: ${transient.queue} was declared with ${found} messages (${client.closedWith})`)
      client.close()
    }
  }

  /** After both timeouts, the transient queues must be deleted. */
  async #awaitDeletion({ victim, other, queues }: Round): Promise<void> {
    const cluster = this.#cluster
    const timeoutMs = unreachableTimeoutMs(this.#settings)
    await cluster.until(
      'the node is absent',
      VERDICT_MS_MAX,
      () => other.metadata?.member(victim.id)?.running === false,
    )

    // With five nodes, a majority remains without the leader.
    const leader = [...cluster.nodes.values()].find((node) => node !== victim && node.service?.isLeader === true)
    const stalled = this.#size === 5 && leader !== other ? leader : undefined
    stalled?.process.stop()
    const areDeleted = (): boolean => queues.every((spec) => spec.durable || this.#record(other, spec) === undefined)
    await cluster.until('SIM-STALL-4: the transient queues are deleted', timeoutMs + VERDICT_MS_MAX, areDeleted)
    stalled?.process.resume()
  }

  /** After a short stall, the node must have all its queues and messages, and its clients. */
  async #checkKept(stall: Stall, { owner, queues, contested }: Round): Promise<void> {
    for (const spec of [...queues, contested]) {
      const isReplaced = spec === contested && stall === 'absence'
      const expected = isReplaced ? 1 : MESSAGES
      const count = owner.isConnected ? await owner.declare(spec, true) : undefined
      if (count === expected) continue
      const rule = isReplaced ? 'SIM-STALL-3' : 'SIM-STALL-1'
      this.#world.fail(`${rule}: ${spec.queue} has ${count} of ${expected} messages (${owner.closedWith})`)
    }
  }

  #connect({ application }: SimNode, hasConfirms = true): Promise<StallClient> {
    return StallClient.open(this.#cluster, present(application, 'the node serves'), hasConfirms)
  }

  #record({ metadata }: SimNode, { queue }: StallQueue): QueueRecord | undefined {
    return metadata?.queue(VHOST, queue as QueueName)
  }
}
