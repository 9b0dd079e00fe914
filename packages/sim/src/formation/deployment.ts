/** The machines of a cluster, configured in one of the ways in which deployments for RabbitMQ form theirs. */
import { type NodeName, ok, withoutPort } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { type DiscoveryDependencies, isBlank, type PeerState } from '@warren/server/lifecycle'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { NodeHooks, SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'

export const SHAPES = ['full-list', 'peers-only', 'seed-only', 'dns', 'sized-pods', 'pods', 'join-script'] as const
export type Shape = (typeof SHAPES)[number]
type Formation = DiscoveryDependencies['config']['formation']

export const FIRST_HOSTS = ['a', 'b', 'c']
const SEED = nameOf('a')
const PROBE_MS_MAX = 30
const JOIN_RETRY_MS = 250

export class Deployment {
  readonly nodes: SimNode[] = []
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #shape: Shape

  constructor(world: World, cluster: SimCluster, shape: Shape) {
    this.#world = world
    this.#cluster = cluster
    this.#shape = shape
  }

  /** Adds a machine with an empty disk, and does not start it. */
  add(host: string, onServing: (broker: SimBroker) => void, hooks: Partial<NodeHooks> = {}): SimNode {
    const nodeName = nameOf(host)
    const node: SimNode = this.#cluster.add(host, {
      role: 'disc',
      seed: undefined,
      hooks: {
        featureFlags: FEATURE_FLAG_NAMES,
        discovery: {
          config: {
            nodeName,
            formation: formationOf(this.#shape, nodeName),
            formationRefusal: undefined,
            site: undefined,
          },
          discoverPeers: async ({ nodes }) => ok({ nodes }),
          probePeer: (peer) => this.#probe(node, peer),
        },
        onRefused: () => {},
        onServing,
        ...hooks,
      },
    })
    this.nodes.push(node)
    return node
  }

  /** Starts the process, as the container's entry point does. */
  start(node: SimNode): void {
    if (this.#shape !== 'join-script' || node.identity.name === SEED) {
      node.start()
      return
    }
    if (node.process.isAlive) return
    node.startForCommand(async (membership) => {
      while (!(await membership.join(SEED, 'disc')).ok) await sleep(node, JOIN_RETRY_MS)
      node.startApp()
    })
  }

  async #probe(caller: SimNode, name: NodeName): Promise<PeerState> {
    await sleep(caller, this.#world.between(0, PROBE_MS_MAX))
    const peer = this.nodes.find(({ identity }) => identity.name === withoutPort(name))
    peer?.discovery?.callers.note(caller.identity.name)
    const state = this.#stateOf(peer)
    await sleep(caller, this.#world.between(0, PROBE_MS_MAX))
    return state
  }

  #stateOf(node: SimNode | undefined): PeerState {
    const reason = this.#shape === 'pods' ? 'unknownHost' : 'refused' // A pod that does not run has no DNS record.
    if (node?.discovery === undefined) return { kind: 'silent', reason, responds: false }
    const { identity, peer: address, isRunning, discovery } = node
    const formation = formationOf(this.#shape, identity.name)
    if (isBlank(identity))
      return { kind: 'blank', ...(formation?.backend === 'classic_config' && { listed: formation.nodes }) }
    return {
      kind: 'member',
      address,
      isRunning,
      membership: discovery.storedMembership,
      hasDiscovery: formation !== undefined,
    }
  }
}

function formationOf(shape: Shape, self: NodeName): Formation {
  const nodes = FIRST_HOSTS.map(nameOf)
  const list = {
    backend: 'classic_config',
    nodes,
    hostname: '',
    nodeType: 'disc',
    retryLimit: 3,
    retryIntervalMs: 300,
  } as const
  const formations: Record<Shape, Formation> = {
    'full-list': list,
    'peers-only': { ...list, nodes: nodes.filter((name) => name !== self) },
    'seed-only': { ...list, nodes: [SEED] },
    dns: { ...list, backend: 'dns' },
    'sized-pods': { ...list, founder: SEED, targetSize: nodes.length, possibleNodes: [] },
    pods: { ...list, founder: SEED, nodes: nodes.slice(0, 2), possibleNodes: nodes.slice(2) },
    'join-script': undefined,
  }
  return formations[shape]
}

function nameOf(host: string): NodeName {
  return `rabbit@${host}` as NodeName
}

function sleep(node: SimNode, delayMs: number): Promise<void> {
  return new Promise((resolve) => node.process.after(delayMs, resolve))
}
