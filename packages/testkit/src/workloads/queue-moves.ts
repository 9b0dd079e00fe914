// Moves mirrored queues at random under load: leaders are transferred, policies changed and removed, and one node is
// drained, stopped, killed and frozen. Publishers and consumers on the other two nodes must not be affected.
import { copyFileSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { errorMessage, SeededRandom } from '@warren/kernel'
import { ConfirmedLoad, OrderedConsumer, open } from '../clients/index.ts'
import { type LocalNode, type ProcessCluster, startCluster, until } from '../nodes/index.ts'

/** The nodes of each queue's publisher and consumer. Node 1 has no clients, so that it can be taken down. */
const ENDS = { 'ha.there': [2, 3], 'ha.back': [3, 2], 'ha.beside': [2, 2] } as const
const MOVES = [
  'transfer',
  'transfer',
  'policy',
  'policy',
  'policy',
  'rebalance',
  'drain',
  'stop',
  'kill',
  'freeze',
] as const
/** Changes of a queue in place, in addition to the moves. */
const CHANGES = ['change', 'change', 'change', 'transfer', 'kill'] as const
const ARGUMENTS = [
  '{"x-max-priority":null,"x-message-group-key":"customer"}',
  '{"x-max-length":1000000,"x-max-priority":null,"x-message-group-key":null}',
  '{"x-single-active-consumer":true,"x-message-ttl":600000}',
  '{"x-single-active-consumer":null,"x-message-ttl":null}',
]
const PAUSE_MS = 1_000
/** Freezes range from barely noticed to long enough for the node to be declared down. */
const FREEZE_MS = 8_000
const CONFIRMS = 50

interface MovesOptions {
  readonly moves: number
  readonly seed: number
  /** Makes changes in place more frequent than moves. */
  readonly areChanging?: boolean
  readonly log?: (text: string) => void
}

interface MovesResult {
  readonly confirmed: number
  readonly violations: readonly string[]
}

/** Starts and closes its own cluster. */
export async function moveQueues(options: MovesOptions): Promise<MovesResult> {
  const cluster = await startCluster(3, { joined: true })
  try {
    const result = await new QueueMoves(cluster, options).run()
    if (result.violations.length > 0) keepLogs(cluster, options)
    return result
  } finally {
    await cluster.close()
  }
}

function keepLogs(cluster: ProcessCluster, { seed, log }: MovesOptions): void {
  const folder = mkdtempSync(join(tmpdir(), `warren-moves-${seed}-`))
  for (const { logFile } of cluster.nodes) copyFileSync(logFile, join(folder, basename(logFile)))
  log?.(`the nodes' logs are in ${folder}`)
}

interface Flow {
  readonly queue: string
  readonly load: ConfirmedLoad
  readonly consumer: OrderedConsumer
}

class QueueMoves {
  readonly #options: MovesOptions
  readonly #random: SeededRandom
  readonly #moving: LocalNode
  readonly #operator: LocalNode
  readonly #nodes: readonly LocalNode[]
  readonly #flows: Flow[] = []

  constructor(cluster: ProcessCluster, options: MovesOptions) {
    this.#options = options
    this.#random = new SeededRandom(options.seed)
    this.#moving = cluster.node(1)
    this.#operator = cluster.node(2)
    this.#nodes = cluster.nodes
  }

  async run(): Promise<MovesResult> {
    await this.#start()
    for (let move = 1; move <= this.#options.moves; move += 1) {
      const done = await this.#move()
      await Promise.all(this.#flows.map(({ load }) => load.flows(CONFIRMS)))
      const wrong = this.#flows.flatMap(broken).join(', ')
      this.#options.log?.(`${new Date().toISOString()} move ${move}: ${done} ${wrong}`)
      await new Promise((wake) => setTimeout(wake, this.#random.below(PAUSE_MS)))
    }
    const violations = (await Promise.all(this.#flows.map(settle))).flat()
    return { confirmed: this.#flows.reduce((sum, { load }) => sum + load.confirmed.size, 0), violations }
  }

  async #start(): Promise<void> {
    await this.#policy('{"ha-mode":"all"}')
    const declaring = await open(this.#moving.uri)
    const channel = await declaring.createChannel()
    for (const queue of Object.keys(ENDS)) await channel.assertQueue(queue, { durable: true })
    await declaring.close()
    for (const [queue, [publisherAt, consumerAt]] of Object.entries(ENDS)) {
      const flow = { queue, load: new ConfirmedLoad(queue), consumer: new OrderedConsumer(queue) }
      await flow.consumer.start((this.#nodes[consumerAt - 1] as LocalNode).uri) // The cluster has three nodes.
      await flow.load.start((this.#nodes[publisherAt - 1] as LocalNode).uri)
      this.#flows.push(flow)
    }
  }

  /** Makes one random move and describes it. */
  async #move(): Promise<string> {
    const move = this.#pick<(typeof MOVES | typeof CHANGES)[number]>(this.#options.areChanging ? CHANGES : MOVES)
    switch (move) {
      case 'change':
        return this.#change()
      case 'transfer': {
        const { queue } = this.#pick(this.#flows)
        const { name } = this.#pick(this.#nodes)
        // This is refused if that node has no synchronised mirror.
        const { exitCode } = await this.#operator.ctl('transfer_leader', queue, name)
        return `transfer_leader ${queue} ${name}: ${exitCode}`
      }
      case 'policy':
        return this.#changePolicy()
      case 'rebalance':
        return this.#rebalance()
      case 'drain':
        await this.#manages('drain')
        await new Promise((wake) => setTimeout(wake, this.#random.below(PAUSE_MS)))
        await this.#manages('revive')
        return move
      default:
        return this.#takeNodeDown(move)
    }
  }

  /** The command reports the replicas of a node that has not recovered from the previous move yet. */
  async #rebalance(): Promise<string> {
    const { exitCode, stderr } = await this.#operator.ctl('rebalance', 'all')
    if (exitCode !== 0) throw new Error(`rebalance failed: ${stderr}`)
    return `rebalance: ${exitCode}`
  }

  /** Clients are not affected, because the queue keeps its name. */
  async #change(): Promise<string> {
    const { queue } = this.#pick(this.#flows)
    const wishes = this.#pick([
      ['--name', `${queue}.${this.#random.below(3)}`],
      ['--name', queue],
      ['--type', 'quorum', '--arguments', '{"x-max-priority":null}'],
      ['--type', 'classic'],
      ...ARGUMENTS.map((json) => ['--arguments', json]),
    ])
    await this.#pick(this.#nodes).mustCtl('change_queue', queue, ...wishes)
    return `change_queue ${queue} ${wishes.join(' ')}`
  }

  async #changePolicy(): Promise<string> {
    const names = JSON.stringify(this.#nodes.slice(1).map(({ name }) => name))
    const definition = this.#pick([
      '{"ha-mode":"all"}',
      '{"ha-mode":"exactly","ha-params":2}',
      '{"ha-mode":"exactly","ha-params":1}',
      `{"ha-mode":"nodes","ha-params":${names}}`,
      undefined,
    ])
    if (definition === undefined)
      await this.#operator.ctl('clear_policy', 'ha') // This is refused if the policy does not exist.
    else await this.#policy(definition)
    return `policy ${definition ?? 'removed'}`
  }

  /** The node may hold the only copy of a queue, so the queues get mirrors first, as an operator would arrange. */
  async #takeNodeDown(move: 'stop' | 'kill' | 'freeze'): Promise<string> {
    await this.#policy('{"ha-mode":"all"}')
    await until('it may be stopped', async () => {
      const checks = ['check_if_node_is_mirror_sync_critical', 'check_if_node_is_quorum_critical']
      for (const check of checks) if ((await this.#moving.ctl(check)).exitCode !== 0) return false
      return true
    })
    if (move === 'freeze') {
      this.#moving.signal('SIGSTOP')
      await new Promise((wake) => setTimeout(wake, this.#random.below(FREEZE_MS)))
      this.#moving.signal('SIGCONT')
      return move
    }
    if (move === 'stop') await this.#moving.stop()
    else await this.#moving.kill()
    await new Promise((wake) => setTimeout(wake, this.#random.below(PAUSE_MS)))
    this.#moving.start()
    await this.#moving.ready()
    return move
  }

  /** After a freeze the node may restart its application, and it refuses commands meanwhile. */
  async #manages(command: 'drain' | 'revive'): Promise<void> {
    await until(command, async () => {
      await this.#moving.mustCtl(command) // A refusal becomes the cause of the timeout.
      return true
    })
  }

  async #policy(definition: string): Promise<void> {
    const withSync = JSON.stringify({ ...JSON.parse(definition), 'ha-sync-mode': 'automatic' })
    await this.#operator.mustCtl('set_policy', 'ha', '^ha', withSync)
  }

  #pick<Value>(values: readonly Value[]): Value {
    return values[this.#random.below(values.length)] as Value // Within bounds.
  }
}

/** Stops publisher and consumer once all confirmed messages are delivered. Returns the violations. */
async function settle({ queue, load, consumer }: Flow): Promise<string[]> {
  await load.stop()
  const missing = await consumer.catchUp(load.confirmed).then(
    () => [],
    (error: unknown) => [`${queue}: ${errorMessage(error)}`],
  )
  await consumer.stop()
  return [...missing, ...broken({ queue, load, consumer })]
}

/** The violations that can be detected while both clients run. */
function broken({ queue, load, consumer }: Flow): string[] {
  const counts = {
    nacked: load.nacked.size,
    'out of order': consumer.late.length,
    'redelivered without a mark': consumer.unmarked.length,
    'consumer cancelled': Number(consumer.isCancelled),
  }
  const found = Object.entries(counts).filter(([, count]) => count > 0)
  return found.map(([what, count]) => `${queue}: ${count} ${what}`)
}
