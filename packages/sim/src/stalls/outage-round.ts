/**
 * A publisher without confirms sends persistent messages to a durable queue and to a stream without replicas, while
 * their node stalls, stops or crashes. Its own node has little memory for them, and may restart in order meanwhile.
 *
 * SIM-STALL-6 Both get every message once and in order. Only the messages that were in transit when the outage began may
 * be repeated, and only if the publisher's node has restarted during it (guarantee-limits.md).
 */
import { plainToTable } from '@warren/codec'
import { present, type QueueName, type VhostName } from '@warren/kernel'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import { StallClient } from './stall-client.ts'

const [QUEUE, STREAM] = ['outage-queue', 'outage-stream']
const OUTAGES = 2
/** A few messages fill a file. */
const MEMORY_BYTES = 300_000
const BODY_BYTES_MAX = 30_000
const INTERVAL_MS_MAX = 150
/** On either side of both timeouts together. */
const OUTAGE_MS_MAX = 5_000
/** A receiver reports its publishes once a second, and a stall is detected within another. */
const IN_TRANSIT_MS = 2_500
const RECOVERY_MS_MAX = 30_000

export class OutageRound {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #holder: SimNode
  readonly #leader: SimNode
  /** By message, when it was published. */
  readonly #publishedAtMs: number[] = []
  /** When the outages began in which the holder has restarted. */
  readonly #doubleFailuresMs: number[] = []
  #publisher: StallClient | undefined = undefined

  constructor(world: World, cluster: SimCluster, holder: SimNode, leader: SimNode) {
    this.#world = world
    this.#cluster = cluster
    this.#holder = holder
    this.#leader = leader
  }

  async run(): Promise<void> {
    const owner = await StallClient.open(this.#cluster, present(this.#leader.application))
    await owner.declare({ queue: QUEUE, durable: true })
    const table = { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 }
    await owner.declare({ queue: STREAM, durable: true, arguments: plainToTable(table) })
    owner.close()

    await this.#connect()
    for (let i = 0; i < OUTAGES; i += 1) await this.#outage(this.#world.chance(0.7))
    await this.#disconnect()
    for (const queue of [QUEUE, STREAM]) await this.#check(queue)
  }

  async #outage(restartsHolder: boolean): Promise<void> {
    const [world, cluster, leader] = [this.#world, this.#cluster, this.#leader]
    const kind = present(world.pick(['stall', 'stop', 'crash']))
    await cluster.pass(world.between(1, 1000))
    if (restartsHolder) {
      // The check knows only when a message was published, so none from an earlier outage may still be in transit.
      const { waiting } = present(this.#holder.application).directory.dispatcher
      await cluster.until('SIM-STALL-6: the waiting publishes are sent', RECOVERY_MS_MAX, () => waiting.isEmpty)
      await cluster.pass(IN_TRANSIT_MS)
    }

    const beganMs = world.nowMs
    world.note('outage', leader.id, kind)
    if (kind === 'stall') leader.process.stop()
    else if (kind === 'crash') leader.crash()
    else await this.#stopApp(leader)
    await cluster.pass(world.between(restartsHolder ? IN_TRANSIT_MS : 1, OUTAGE_MS_MAX))

    if (restartsHolder) {
      this.#doubleFailuresMs.push(beganMs)
      await this.#disconnect()
      await this.#stopApp(this.#holder)
      this.#holder.startApp()
      await cluster.until('the holding node runs again', RECOVERY_MS_MAX, () => this.#holder.isRunning)
      await this.#connect()
      await cluster.pass(world.between(1, 1000))
    }

    if (kind === 'stall') leader.process.resume()
    else if (kind === 'crash') leader.start()
    else leader.startApp()
    await cluster.pass(1000)
    await cluster.settle('the node has returned')
  }

  async #stopApp(node: SimNode): Promise<void> {
    let isStopped = false
    node.stopApp(async () => {
      isStopped = true
    })
    await this.#cluster.until(`${node.id} has stopped`, RECOVERY_MS_MAX, () => isStopped)
  }

  async #connect(): Promise<void> {
    const application = present(this.#holder.application)
    application.broker.memory.setLimit('stalled', MEMORY_BYTES)
    this.#publisher = await StallClient.open(this.#cluster, application, false)
    this.#publish(this.#publisher)
  }

  async #disconnect(): Promise<void> {
    const publisher = present(this.#publisher)
    this.#publisher = undefined
    if (!(await publisher.closeInOrder()))
      this.#world.fail(`SIM-STALL-6: the publisher was closed: ${publisher.closedWith}`)
  }

  #publish(publisher: StallClient): void {
    const world = this.#world
    if (publisher !== this.#publisher) return
    const body = `${this.#publishedAtMs.length}`.padEnd(Math.floor(world.between(1, BODY_BYTES_MAX)))
    this.#publishedAtMs.push(world.nowMs)
    for (const queue of [QUEUE, STREAM]) publisher.send(queue, body, { deliveryMode: 2 })
    world.schedule(world.between(1, INTERVAL_MS_MAX), () => this.#publish(publisher))
  }

  async #check(queue: string): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    const consumer = await StallClient.open(cluster, present(this.#leader.application))
    await consumer.consume(queue, queue === QUEUE, queue === STREAM ? { 'x-stream-offset': 'first' } : undefined)
    const last = this.#publishedAtMs.length - 1
    const hasLast = (): boolean => Number(consumer.received.at(-1)?.body) === last
    await cluster.until(`SIM-STALL-6: ${queue} has the last message`, RECOVERY_MS_MAX, hasLast)
    consumer.close()

    let next = 0
    for (const number of consumer.received.map(({ body }) => Number(body))) {
      const atMs = this.#publishedAtMs[number] ?? 0
      const wasInTransit = this.#doubleFailuresMs.some((beganMs) => Math.abs(atMs - beganMs) <= IN_TRANSIT_MS)
      if (number === next) next += 1
      else if (number > next || !wasInTransit)
        world.fail(`SIM-STALL-6: ${queue} has message ${number} instead of ${next}`)
    }
    await cluster.commit([{ kind: 'deleteQueue', vhost: '/' as VhostName, name: queue as QueueName, force: true }])
  }
}
