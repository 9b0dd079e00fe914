/** What the parts of a random run share: nodes, a queue, the choices of the seed, and what is known of the messages. */
import { type NodeId, type PolicyName, type QueueName, SeededRandom, type VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { BrokerCluster } from '../broker-cluster.ts'

export const NODES: readonly NodeId[] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]
const VHOST = '/' as VhostName
export const QUEUE = 'q' as QueueName

export class Scene {
  readonly cluster: BrokerCluster
  /** The nodes that are not frozen. */
  running = NODES
  /** Bodies that the broker has confirmed. */
  readonly confirmed = new Set<string>()
  /** Bodies that a consumer has acknowledged: they need not come again. */
  readonly acknowledged = new Set<string>()
  readonly #random: SeededRandom
  readonly #steps: string[]
  #bodies = 0

  private constructor(cluster: BrokerCluster, random: SeededRandom, steps: string[]) {
    this.cluster = cluster
    this.#random = random
    this.#steps = steps
  }

  /** Three nodes and a queue with one or two mirrors. `steps` gets a line for whatever is done. */
  static async open(seed: number, steps: string[]): Promise<Scene> {
    const cluster = await BrokerCluster.open(NODES)
    const scene = new Scene(cluster, new SeededRandom(seed), steps)
    if (scene.below(2) === 0) cluster.network.windowBytes = 500 + scene.below(5_000)
    scene.note(`lanes take ${cluster.network.windowBytes} bytes at once`)
    const mirrors = NODES.slice(1, 2 + scene.below(2))
    await cluster.commit({
      kind: 'declareQueue',
      vhost: VHOST,
      name: QUEUE,
      durable: true,
      autoDelete: false,
      exclusive: false,
      serverNamed: false,
      arguments: [],
      leader: NODES[0] as NodeId,
      mirrors, // There are three.
    })
    const syncMode = scene.pick(['manual', 'automatic'])
    scene.setPolicy(`{"ha-mode":"exactly","ha-params":${1 + mirrors.length},"ha-sync-mode":"${syncMode}"}`)
    return scene
  }

  below(below: number): number {
    return this.#random.below(below)
  }

  /** One of several; there must be one. */
  pick<Value>(from: readonly Value[]): Value {
    if (from.length === 0) throw new Error('nothing to pick from')
    return from[this.below(from.length)] as Value // Below its length.
  }

  note(step: string): void {
    this.#steps.push(step)
  }

  /** Like no other. */
  newBody(bytes = 0): string {
    this.#bodies += 1
    return `m${this.#bodies}`.padEnd(bytes, '.')
  }

  setPolicy(definition: string): void {
    this.note(`policy ${definition}`)
    this.cluster.shared.commit({
      kind: 'setPolicy',
      vhost: VHOST,
      name: 'ha' as PolicyName,
      pattern: '',
      applyTo: 'queues',
      priority: 0,
      definition,
    })
  }

  /** The queue as `node` knows it, which may be behind. */
  queueAt(node: NodeId): QueueRecord {
    const [queue] = this.cluster.node(node).metadata.current.queues(VHOST)
    if (queue === undefined) throw new Error(`no queue at ${node}`)
    return queue
  }
}
