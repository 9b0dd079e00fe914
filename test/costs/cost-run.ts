/**
 * Runs one shape on simulated nodes with the production slice size, and counts what its messages cost. All nodes take
 * their turns in lockstep. A client's response, a batch on a lane, a disk write and a sync each take one turn, and the
 * virtual time advances by the counted work. No count depends on the machine or its load.
 */
import { setImmediate } from 'node:timers/promises'
import { GCProfiler, type GCProfilerResult, getHeapSpaceStatistics } from 'node:v8'
import { plainToTable } from '@warren/codec'
import type { MemoryDisk } from '@warren/fakes'
import { UNITS_PER_MS } from '@warren/kernel'
import { SteppedCluster } from '../../packages/sim/test-support/stepped-cluster.ts'
import { DIALECTS } from '../sim/greedy/dialects.ts'
import type { Costs } from './cost-table.ts'
import { FANOUT } from './dialogues.ts'
import { Load, queueName } from './load.ts'
import { PolledSocket } from './polled-socket.ts'
import type { Shape } from './shapes.ts'

const MESSAGE_LOG_SIZES = { segmentBytes: 16 * 1024 ** 2, pageBytes: 1024 ** 2 }
const EMPTY_TURN_MS = 0.05
/** Several times the turns of the longest shape. */
const TURNS_MAX = 5000
/** These further messages are not counted. They open the queues, and fill the caches and pools. */
const WARM_UP_PART = 1 / 8
/** Every object begins in these spaces. The others also hold compiled code, whose size varies between runs. */
const YOUNG_SPACES = ['new_space', 'new_large_object_space']

export class CostRun {
  readonly #shape: Shape
  readonly #cluster = new SteppedCluster({ isObserved: false, messageLog: MESSAGE_LOG_SIZES })
  readonly #readable = new Set<PolledSocket>()
  readonly #diskCompletions: (() => void)[] = []
  #counts = { syncs: 0, laneWrites: 0, turns: 0, heapBytes: 0, longestTurn: 0 }
  /** The work of the busiest node in the current turn. */
  #turnUnits = 0

  constructor(shape: Shape) {
    this.#shape = shape
  }

  async run(nodeCount: number): Promise<Costs> {
    const { messagesPerQueue, queues } = this.#shape
    await this.#cluster.form(['a', 'b', 'c'].slice(0, nodeCount))
    await this.#declare()
    const load = await this.#connect()
    await this.#endTurns()
    await this.#observe()
    await this.#send(load, Math.ceil(WARM_UP_PART * messagesPerQueue))

    this.#counts = { syncs: 0, laneWrites: 0, turns: 0, heapBytes: 0, longestTurn: 0 }
    for (const { socket } of load.clients) socket.writes = 0
    await this.#send(load, messagesPerQueue)

    const { syncs, laneWrites, turns, heapBytes, longestTurn } = this.#counts
    const perMessage = (count: number): number => Number((count / (messagesPerQueue * queues)).toPrecision(3))
    return {
      socketWrites: perMessage(load.clients.reduce((sum, { socket }) => sum + socket.writes, 0)),
      syncs: perMessage(syncs),
      laneWrites: perMessage(laneWrites),
      turns: perMessage(turns),
      heapBytes: perMessage(heapBytes),
      backlogP99: load.backlogs.toSorted((a, b) => a - b)[Math.floor(0.99 * load.backlogs.length)],
      longestTurn,
    }
  }

  async #declare(): Promise<void> {
    const { queues, queueType, publishers } = this.#shape
    const { nodes, shared } = this.#cluster
    if (queueType === 'session') return
    if (queueType === 'mirrored') {
      const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
      shared.commit({
        kind: 'setPolicy',
        vhost: '/',
        name: 'ha',
        pattern: '',
        applyTo: 'queues',
        priority: 0,
        definition,
      })
    }

    const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
    const table = plainToTable({ 'x-queue-type': queueType === 'mirrored' ? 'classic' : queueType })
    for (let index = 0; index < queues; index += 1) {
      const [name, leader] = [queueName(index), nodes[index % nodes.length].id]
      shared.commit({ kind: 'declareQueue', vhost: '/', name, ...flags, arguments: table, leader, mirrors: [] })
      if (publishers !== 'fanout') continue
      const destination = { kind: 'queue', name }
      shared.commit({ kind: 'bind', vhost: '/', source: FANOUT, destination, routingKey: '', arguments: [] })
    }
    await this.#cluster.pass(1000)
  }

  async #connect(): Promise<Load> {
    const { nodes } = this.#cluster
    const { protocol } = DIALECTS[this.#shape.protocol]
    const connect = (place: number) => new PolledSocket(nodes[place % nodes.length].broker, protocol, this.#readable)
    const load = new Load(this.#shape, connect)

    for (let step = 0; load.clients.some(({ opening }) => step < opening.length); step += 1) {
      for (const { socket, opening } of load.clients) socket.send(opening.slice(step, step + 1))
      for (const socket of this.#readable) socket.poll()
      await this.#cluster.pass(100)
    }
    for (const { socket } of load.clients) socket.take()
    return load
  }

  /**
   * A scheduler adds a turn with hardly any work to the next turn. Such a remainder from the setup would change the order
   * in which the first turn ends, and with it the clients that share each later batch.
   */
  async #endTurns(): Promise<void> {
    for (const { turn } of this.#cluster.nodes) turn.scheduler.charge(turn.scheduler.sliceUnits)
    await this.#cluster.quiet()
  }

  async #observe(): Promise<void> {
    const { network, nodes } = this.#cluster
    network.isStrict = false
    network.onSend = () => {
      this.#counts.laneWrites += 1
    }
    for (const { turn, disk, dataDisk } of nodes) {
      turn.scheduler.onTurnEnd = (units) => {
        this.#counts.turns += 1
        this.#counts.longestTurn = Math.max(this.#counts.longestTurn, units)
        this.#turnUnits = Math.max(this.#turnUnits, units)
      }
      await this.#observeDisk(disk)
      await this.#observeDisk(await dataDisk.subdirectory('streams'))
    }
  }

  async #observeDisk(disk: MemoryDisk): Promise<void> {
    disk.complete = (done, kind) => {
      if (kind === 'sync') this.#counts.syncs += 1
      this.#diskCompletions.push(done)
    }
    for (const name of await disk.listDirectories()) await this.#observeDisk(await disk.subdirectory(name))
  }

  async #send(load: Load, messagesPerQueue: number): Promise<void> {
    load.start(messagesPerQueue)
    for (let turn = 0; !load.isFinished; turn += 1) {
      if (turn === TURNS_MAX) throw new Error(`the load has stalled after ${load.backlogs.length} deliveries`)
      this.#counts.heapBytes += await allocatedBy(() => this.#turn())
      load.respond()
    }
  }

  async #turn(): Promise<void> {
    const { time, network, shared } = this.#cluster
    const completions = this.#diskCompletions.splice(0)
    time.advance(EMPTY_TURN_MS + this.#turnUnits / UNITS_PER_MS)
    this.#turnUnits = 0

    for (const socket of this.#readable) socket.poll()
    while (network.step());
    for (const done of completions) done()
    time.step()
    if (shared.isBusy) await shared.step()
    await setImmediate()
  }
}

/** The bytes that `work` allocates in the young generation, whether or not they are collected meanwhile. */
async function allocatedBy(work: () => Promise<void>): Promise<number> {
  const profiler = new GCProfiler()
  profiler.start()
  const before = youngBytes()
  await work()
  let bytes = youngBytes() - before
  for (const { beforeGC, afterGC } of profiler.stop().statistics)
    bytes += youngBytesAt(beforeGC) - youngBytesAt(afterGC)
  return bytes
}

function youngBytes(): number {
  const spaces = getHeapSpaceStatistics().filter((space) => YOUNG_SPACES.includes(space.space_name))
  return spaces.reduce((sum, space) => sum + space.space_used_size, 0)
}

function youngBytesAt({ heapSpaceStatistics }: GCProfilerResult['statistics'][number]['beforeGC']): number {
  const spaces = heapSpaceStatistics.filter((space) => YOUNG_SPACES.includes(space.spaceName))
  return spaces.reduce((sum, space) => sum + space.spaceUsedSize, 0)
}
