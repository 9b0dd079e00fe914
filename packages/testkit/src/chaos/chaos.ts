// Three nodes under mixed load are killed, frozen, stopped and restarted at random. At the end all nodes are started,
// the queues are drained, and the ledger reports any violation.
import { copyFileSync, mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { SeededRandom } from '@warren/kernel'
import { open } from '../clients/index.ts'
import { type LocalNode, type ProcessCluster, startCluster, until } from '../nodes/index.ts'
import { STOP_MS } from '../nodes/local-node.ts'
import { type ChaosClient, ChaosConsumer, ChaosPublisher, pause } from './chaos-clients.ts'
import { ChaosDefiner } from './chaos-definer.ts'
import { drain, within } from './chaos-drain.ts'
import { ChaosLedger, type LedgerTotals } from './chaos-ledger.ts'

const NODES = 3
const QUEUES_PER_NODE = 3
/** A client may not wait longer than this on a node that has been healthy for as long. */
const STUCK_MS = 30_000
const EXCHANGE = 'chaos.fanout'
const READY_MS = 60_000
/** Logged errors that the faults are expected to cause, such as refused or disconnected clients. */
const EXPECTED_ERRORS = /(?:connection|channel) error|declared down|connection to node rejected/
const CRASH = /^\s+at |^\S+ fatal |INTERNAL_ERROR/
const FAULTS = ['kill', 'kill', 'kill two', 'kill all', 'freeze', 'freeze', 'stop_app', 'terminate', 'storm'] as const
/** In a storm each node gets one of these faults at about the same time. */
const STORM = ['kill', 'freeze', 'stop_app', 'terminate'] as const
type Fault = (typeof FAULTS)[number]

interface ChaosOptions {
  readonly rounds: number
  readonly seed: number
  /** All queues have mirrors on all nodes. */
  readonly isMirrored?: boolean
  readonly log?: (text: string) => void
}

interface ChaosResult extends LedgerTotals {
  readonly violations: readonly string[]
}

/** Starts its own cluster and closes it at the end. */
export async function chaos(options: ChaosOptions): Promise<ChaosResult> {
  const cluster = await startCluster(NODES, { joined: true })
  try {
    const result = await new Chaos(cluster, options).run()
    if (result.violations.length > 0) keepLogs(cluster, options)
    return result
  } finally {
    for (const node of cluster.nodes) node.signal('SIGCONT')
    await cluster.close()
  }
}

function keepLogs(cluster: ProcessCluster, { seed, log }: ChaosOptions): void {
  const folder = mkdtempSync(join(tmpdir(), `warren-chaos-${seed}-`))
  for (const { logFile } of cluster.nodes) copyFileSync(logFile, join(folder, basename(logFile)))
  log?.(`the nodes' logs are in ${folder}`)
}

class Chaos {
  readonly #cluster: ProcessCluster
  readonly #random: SeededRandom
  readonly #rounds: number
  readonly #seed: number
  readonly #isMirrored: boolean
  readonly #log: (text: string) => void
  readonly #ledger: ChaosLedger
  readonly #clients: ChaosClient[] = []
  readonly #definers: ChaosDefiner[] = []
  /** Queues with several consumers, and queues with one consumer each. */
  readonly #shared: string[] = []
  readonly #ordered: string[] = []
  /** The queues that are bound to the fanout exchange, one on each node. */
  readonly #bound: string[] = []
  /** The nodes that may hold the only copy of each queue's transient messages. */
  readonly #holders = new Map<string, readonly LocalNode[]>()
  /** The time since which each node has run without a fault. */
  readonly #upSinceMs = new Map<LocalNode, number>()

  constructor(cluster: ProcessCluster, options: ChaosOptions) {
    this.#cluster = cluster
    this.#random = new SeededRandom(options.seed)
    this.#rounds = options.rounds
    this.#seed = options.seed
    this.#isMirrored = options.isMirrored === true
    this.#log = options.log ?? (() => {})
    this.#ledger = new ChaosLedger({ forgetsSettlements: this.#isMirrored })
  }

  async run(): Promise<ChaosResult> {
    await this.#declare()
    for (const node of this.#cluster.nodes) this.#upSinceMs.set(node, performance.now())
    const runs = this.#startClients()
    const watch = setInterval(() => this.#checkForStuck(), 1_000)
    try {
      for (let round = 1; round <= this.#rounds; round += 1) await this.#round(round)
      await this.#bringBack()
      for (const { state } of this.#clients) state.isStopping = true
      await within('all clients end', Promise.all(runs), STUCK_MS).catch((error: Error) => {
        const stuck = this.#clients.filter(({ state }) => state.sinceMs !== undefined)
        const waiting = stuck.map(({ name, state }) => `${name}: ${state.waitingFor}`).join(', ')
        this.#ledger.violation(`${error.message} (${waiting})`)
      })
    } finally {
      clearInterval(watch)
      // After an error, the clients would reconnect forever.
      for (const { state } of this.#clients) state.isStopping = true
    }
    // The final drain would hide that the consumers' barriers have covered no settlement.
    const { settledForGood } = this.#ledger.totals
    await this.#settleAll()
    this.#checkLogs()
    return { ...this.#ledger.totals, settledForGood, violations: this.#ledger.violations }
  }

  async #declare(): Promise<void> {
    if (this.#isMirrored) {
      const definition = '{"ha-mode":"all","ha-sync-mode":"automatic"}'
      await this.#cluster.node(1).mustCtl('set_policy', 'ha', '^chaos', definition)
    }
    for (const [n, node] of this.#cluster.nodes.entries()) {
      const connection = await open(node.uri)
      const channel = await connection.createChannel()
      for (let q = 1; q <= QUEUES_PER_NODE; q += 1) {
        const queue = `chaos.${n + 1}.${q}`
        await channel.assertQueue(queue, { durable: true })
        if (!this.#isMirrored) this.#ledger.faults.leaders.set(queue, node.name)
        // A client cannot tell whether a mirrored queue had another replica in sync when a node failed.
        this.#holders.set(queue, this.#isMirrored ? this.#cluster.nodes : [node])
        await channel.assertExchange(EXCHANGE, 'fanout', { durable: true })
        await channel.assertExchange(`${EXCHANGE}.defined`, 'direct', { durable: true })
        if (q === 2) {
          await channel.bindQueue(queue, EXCHANGE, '')
          this.#bound.push(queue)
        }
        if (q === 1) this.#ordered.push(queue)
        else this.#shared.push(queue)
      }
      await connection.close()
    }
  }

  #startClients(): Promise<void>[] {
    const { nodes } = this.#cluster
    const all = [...this.#ordered, ...this.#shared]
    const of = (name: string, where: readonly LocalNode[], queues: readonly string[]) => {
      const random = new SeededRandom(this.#seed * 1_000 + this.#clients.length + 1)
      const fanout = { exchange: EXCHANGE, queues: this.#bound }
      return { name, nodes: where, queues, random, fanout, ledger: this.#ledger }
    }
    for (const node of nodes) {
      const at = node.name.replace(/@.*/, '')
      const definer = new ChaosDefiner(of(`defined.${at}`, [node], []))
      this.#definers.push(definer)
      this.#clients.push(definer)
      for (const n of [1, 2]) this.#clients.push(new ChaosPublisher(of(`publisher${n}.${at}`, [node], all)))
      for (const n of [1, 2, 3])
        this.#clients.push(new ChaosConsumer(of(`consumer${n}.${at}`, [node], this.#shared), false))
    }
    for (const queue of this.#ordered) this.#clients.push(new ChaosConsumer(of(`only.${queue}`, nodes, [queue]), true))
    return this.#clients.map((client) => client.run())
  }

  async #round(round: number): Promise<void> {
    const random = this.#random
    const fault = FAULTS[random.below(FAULTS.length)] as Fault // Within bounds.
    const first = random.below(NODES)
    const count = fault === 'kill all' || fault === 'storm' ? NODES : fault === 'kill two' ? 2 : 1
    const victims = Array.from({ length: count }, (_, i) => this.#cluster.node(((first + i) % NODES) + 1))
    await pause(random.below(2_500))
    const names = victims.map(({ name }) => name).join(' ')
    this.#log(`round ${round}: ${fault} ${names}; ${JSON.stringify(this.#ledger.totals)}`)
    const faults = victims.map(async (victim) => {
      const own = fault === 'storm' ? (STORM[random.below(STORM.length)] as Fault) : fault // Within bounds.
      const downtimeMs = random.below(2_000)
      if (fault === 'storm') await pause(random.below(1_000))
      await this.#fault(own, victim, downtimeMs)
    })
    await Promise.all(faults)
    // Half of the time the next fault comes while the nodes are still starting.
    if (random.below(2) === 0) await Promise.all(victims.map((victim) => this.#ready(victim)))
  }

  async #fault(fault: Fault, victim: LocalNode, downtimeMs: number): Promise<void> {
    if (!victim.isRunning) {
      this.#ledger.violation(`${victim.name} ended by itself`)
      victim.start()
      return
    }
    const endFault = this.#ledger.faults.begin(victim.name)
    if (fault !== 'terminate') this.#upSinceMs.delete(victim)
    switch (fault) {
      case 'freeze':
        victim.signal('SIGSTOP')
        await pause(1_000 + 1.5 * downtimeMs)
        victim.signal('SIGCONT')
        break
      case 'stop_app':
        await victim.ready(READY_MS)
        if ((await victim.control('stop_app', [], STUCK_MS)) === undefined)
          this.#ledger.violation(`stop_app failed on ${victim.name}`)
        await pause(downtimeMs)
        if ((await victim.control('start_app', [], READY_MS)) === undefined)
          this.#ledger.violation(`start_app failed on ${victim.name}`)
        break
      case 'terminate':
        await this.#terminate(victim)
        await pause(downtimeMs)
        victim.start()
        break
      default:
        await victim.kill()
        await pause(downtimeMs)
        victim.start()
    }
    void this.#ready(victim).then(endFault)
  }

  /** A process that has just started has no signal handlers yet, so its exit code cannot be checked. */
  async #terminate(victim: LocalNode): Promise<void> {
    const hasStarted = this.#upSinceMs.has(victim)
    this.#upSinceMs.delete(victim)
    const startMs = performance.now()
    const code = await victim.stop()
    const tookMs = performance.now() - startMs
    const mayHaveHung = tookMs >= STOP_MS
    if (code !== 0 && (hasStarted || mayHaveHung))
      this.#ledger.violation(`${victim.name} ended with ${code}, ${tookMs.toFixed(0)} ms after SIGTERM`)
  }

  async #ready(node: LocalNode): Promise<void> {
    const { processId } = node
    try {
      await node.ready(READY_MS)
      if (node.processId === processId) this.#upSinceMs.set(node, performance.now())
    } catch (error) {
      if (node.isRunning) this.#ledger.violation(String(error))
    }
  }

  async #bringBack(): Promise<void> {
    for (const node of this.#cluster.nodes) {
      if (!node.isRunning) this.#ledger.violation(`${node.name} ended by itself`)
      node.start()
    }
    await Promise.all(this.#cluster.nodes.map((node) => this.#ready(node)))
  }

  #checkForStuck(): void {
    const nowMs = performance.now()
    for (const { name, state } of this.#clients) {
      const upSinceMs = this.#upSinceMs.get(state.node)
      if (upSinceMs === undefined || state.sinceMs === undefined) continue
      const stuckMs = nowMs - Math.max(upSinceMs, state.sinceMs)
      if (stuckMs < STUCK_MS) continue
      this.#ledger.violation(`${name} at ${state.node.name} waits ${stuckMs.toFixed(0)} ms for ${state.waitingFor}`)
      state.sinceMs = undefined
    }
  }

  /** Drains all queues, checks for loss, and checks that they stay empty after all nodes are killed and restarted. */
  async #settleAll(): Promise<void> {
    try {
      await this.#drain()
      this.#checkLoss()

      await Promise.all(this.#cluster.nodes.map((node) => node.kill()))
      for (const node of this.#cluster.nodes) node.start()
      await Promise.all(this.#cluster.nodes.map((node) => node.ready(READY_MS)))
      await this.#drain()
      for (const node of this.#cluster.nodes) {
        await this.#checkDefinitions(node)
        const connections = JSON.parse(await node.mustCtl('list_connections', '--formatter', 'json')) as unknown[]
        if (connections.length > 0) this.#ledger.violation(`${connections.length} connections on ${node.name}`)
      }
    } catch (error) {
      this.#ledger.violation(`after the rounds: ${error}`)
    }
  }

  async #drain(): Promise<void> {
    await until('all nodes know of one another', () => this.#canReachAll(), STUCK_MS)
    const { nodes } = this.#cluster
    await drain({ nodes, queues: [...this.#ordered, ...this.#shared], ledger: this.#ledger, random: this.#random })
  }

  #checkLoss(): void {
    const restartedMs = new Map<string, number>()
    for (const [queue, nodes] of this.#holders)
      restartedMs.set(queue, Math.max(...nodes.map((node) => node.lastStartMs())))
    this.#ledger.checkLoss(restartedMs)
  }

  async #canReachAll(): Promise<boolean> {
    const text = await this.#cluster.node(1).mustCtl('list_queues', '--formatter', 'json', 'name', 'state')
    const queues = JSON.parse(text) as { state: string }[]
    return queues.length >= NODES * QUEUES_PER_NODE && queues.every(({ state }) => state === 'running')
  }

  async #checkDefinitions(node: LocalNode): Promise<void> {
    const queues = JSON.parse(await node.mustCtl('list_queues', '--formatter', 'json', 'name')) as { name: string }[]
    const present = new Set(queues.map(({ name }) => name))
    for (const definer of this.#definers) definer.check(present)
  }

  /** The `error` level means that an operator must act, which a crash must never require. */
  #checkLogs(): void {
    for (const node of this.#cluster.nodes) {
      for (const line of readFileSync(node.logFile, 'utf8').split('\n')) {
        if (CRASH.test(line) || (/^\S+ error /.test(line) && !EXPECTED_ERRORS.test(line)))
          this.#ledger.violation(`${node.name} logs: ${line.slice(0, 300)}`)
      }
    }
  }
}
