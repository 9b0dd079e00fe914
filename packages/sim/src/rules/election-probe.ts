/**
 * One instance of a service on each node. The instance that declares an exclusive queue leads until its connection
 * closes, and the others keep trying (SIM-FENCED-1).
 */
import type { RecoveringClient } from '../clients/recovering-client.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { ProbeVhost } from './probe-vhost.ts'

const QUEUE = 'leader'
const ACTION_GAP_MS = 100

interface Term {
  readonly client: RecoveringClient
  /** The number of the client's connection. */
  readonly connection: number
}

export class ElectionProbe {
  readonly #vhost: ProbeVhost
  readonly #clients: readonly RecoveringClient[]
  readonly #terms: Term[] = []

  constructor(vhost: ProbeVhost) {
    this.#vhost = vhost
    vhost.cluster.choices.choose(vhost.name, 'invalidRequest') // The queue is locked for all instances but one.
    const setUp = (client: RecoveringClient): void =>
      client.declare(QUEUE, { exclusive: true }, () => this.#elected(client))
    this.#clients = vhost.nodes.map((node) => vhost.connect(node, { setUp }))
  }

  get elections(): number {
    return this.#terms.length
  }

  /** The node of the instance that was elected last. */
  get leaderNode(): SimNode | undefined {
    return this.#terms.at(-1)?.client.node
  }

  async finish(): Promise<void> {
    await this.#vhost.expect(
      'SIM-FENCED-1: the exclusive queue exists and has one owner',
      () => this.#terms.filter(isLeading).length === 1 && this.#vhost.queue(QUEUE) !== undefined,
    )
    for (const client of this.#clients) client.stop()
  }

  #elected(client: RecoveringClient): void {
    this.#vhost.world.note('owns the exclusive queue', client.node.id)
    const term = { client, connection: client.connections }
    this.#terms.push(term)
    this.#act(term)
  }

  #act(term: Term): void {
    if (!isLeading(term)) return
    const { world } = this.#vhost
    const { node } = term.client
    const owner = this.#vhost.queue(QUEUE)?.leader ?? node.id
    const isReplaced = this.#terms.at(-1) !== term && owner !== node.id
    term.client.setPrefetch(1, () => {
      // guarantee-limits.md, "Unreachable nodes": a node behind a rejecting firewall serves until its lease ends.
      if (isReplaced && world.nowMs > (node.application?.falselyDownUntilMs ?? 0))
        world.fail(
          `SIM-FENCED-1: ${node.id} serves the former owner of an exclusive queue that a client of ${owner} owns`,
        )
      world.schedule(ACTION_GAP_MS, () => this.#act(term))
    })
  }
}

function isLeading({ client, connection }: Term): boolean {
  return client.isOpen && client.connections === connection
}
