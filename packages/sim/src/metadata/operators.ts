/**
 * The operators' actions during a run. Nodes join, leave, change their role and name, and are stopped and upgraded one
 * by one. A node breaks permanently and is forgotten, or the cluster is force-started. Removed nodes are reset and
 * rejoin.
 */
import type { NodeId } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import type { World } from '../world/world.ts'
import type { MetadataNode } from './metadata-node.ts'

interface OperatorsOptions {
  /** All nodes that have ever existed. */
  readonly nodes: readonly MetadataNode[]
  /** Adds a new node that asks to join. */
  readonly addJoining: () => void
  readonly isOver: () => boolean
  /** No node joins, leaves, breaks or is forgotten. */
  readonly isSteady: boolean
}

const NODES_MAX = 7
const PAUSE_MS_MIN = 500
const PAUSE_MS_MAX = 6000
const CLIENTS_MAX = 5
const FORGETTING_MS = 1000
/** The number of voters that must remain after one breaks. */
const VOTERS_TO_BREAK_ONE = 2

export class Operators {
  readonly #world: World
  readonly #options: OperatorsOptions
  /** The number of forced starts. */
  forced = 0
  enabledFlags = 0
  /**
   * Nodes that a forced start removed and that were not reset since. Forcing them too would create a second cluster.
   */
  readonly #cutLoose = new Set<NodeId>()

  constructor(world: World, options: OperatorsOptions) {
    this.#world = world
    this.#options = options
  }

  start(): void {
    this.#world.schedule(this.#world.between(PAUSE_MS_MIN, PAUSE_MS_MAX), () => {
      if (this.#options.isOver()) return
      this.#act()
      this.start()
    })
  }

  /** Runs after the faults. A node is not stopped until it has finished forgetting others. */
  cleanUp(): void {
    this.#retireSeparated(({ isReady }) => isReady)
    this.forgetTheDead()
    this.#world.schedule(FORGETTING_MS, () => this.#leaveAgain())
  }

  /** Retires the nodes that a forced start removed and that serve as a separate cluster (decision 0018). */
  #retireSeparated(serves: (node: MetadataNode) => boolean): void {
    const remaining = this.#members().filter(({ id, isReady }) => isReady && !this.#cutLoose.has(id))
    if (remaining.length === 0) return
    for (const node of this.#members().filter((each) => this.#cutLoose.has(each.id) && serves(each))) {
      if (remaining.some((other) => other.lists(node.id) || other.lineage === node.lineage)) continue
      this.#world.note(node.name, 'is retired as a separate cluster')
      node.retire()
    }
  }

  #leaveAgain(): void {
    for (const node of this.#members()) {
      if (!node.hasUnansweredLeave) continue
      const others = this.#members().filter((other) => other !== node)
      if (others.some((other) => other.lists(node.id))) continue
      // An operator retries a failed reset. A node that is alone is reset without asking the cluster.
      if (node.identity.contacts.length > 0) node.reset()
      else if (others.some(({ isServing }) => isServing)) node.retire()
    }
  }

  /** Retires the removed nodes that cannot learn of their removal, because all their contacts are gone. */
  giveUpTheLost(): void {
    // A removed side that has won the comparison keeps reporting the partition, so it is never ready.
    this.#retireSeparated(({ isServing }) => isServing)
    const members = this.#members()
    const served = members.find(({ isReady }) => isReady)
    for (const node of members) {
      if (node.isServing || served?.service === undefined || served.service.current.member(node.id)) continue
      if (node.identity.contacts.some(({ id }) => members.some((member) => member.id === id))) continue
      this.#world.note(node.name, 'is given up')
      node.retire()
    }
  }

  /** Removes the listed members that no longer exist. */
  forgetTheDead(): void {
    // A paused node still responds to ctl.
    const node = this.#world.pick(this.#members().filter(({ isServing }) => isServing))
    if (node?.service === undefined) return
    for (const { id, name } of node.service.current.members()) {
      if (this.#members().some((member) => member.id === id)) continue
      node.service.forget(id, (forgotten) => this.#world.note(node.name, 'forgets', name, id, forgotten))
    }
  }

  /** The voters in a node's Raft configuration that no longer exist. */
  deadVoters(node: MetadataNode): readonly NodeId[] {
    const voters = node.service?.status().voters ?? []
    return voters.filter((voter) => !this.#members().some(({ id }) => id === voter))
  }

  #act(): void {
    const world = this.#world
    const { isSteady } = this.#options
    const node = world.pick(this.#members())
    if (node !== undefined) node.node.idleConnections = world.random.below(CLIENTS_MAX)
    const roll = world.random.next()
    if (this.#isUpgrading() && world.chance(0.4)) this.#upgrade()
    else if (roll < 0.36 && isSteady) node?.stopGracefully(world.between(100, 5000))
    else if (roll < 0.18 && this.#options.nodes.length < NODES_MAX) this.#options.addJoining()
    else if (roll < 0.26) node?.reset()
    else if (roll < 0.36) this.#changeRole(node)
    else if (roll < 0.41) this.#rename(node)
    else if (roll < 0.55) this.#enableFlag()
    else if (roll < 0.64) this.#force()
    else if (roll < 0.68 && !isSteady) this.#break(node)
    else if (roll < 0.76) this.#resetOne()
    else if (roll < 0.83) this.forgetTheDead()
    else node?.stopGracefully(world.between(100, 5000))
  }

  #changeRole(node: MetadataNode | undefined): void {
    const role = node?.role === 'disc' ? 'ram' : 'disc'
    if (this.#world.chance(0.5)) node?.changeRole(role, () => node.restart())
    else node?.reset(() => node.rejoin(role))
  }

  #rename(node: MetadataNode | undefined): void {
    if (node?.service !== undefined) node.stopGracefully(this.#world.between(100, 2000), () => node.rename())
  }

  #isUpgrading(): boolean {
    return this.#members().some(({ node }) => !isNewest(node.featureFlags))
  }

  /** Upgrades the next node to the newest software. */
  #upgrade(): void {
    const node = this.#members().find(({ node, isServing }) => isServing && !isNewest(node.featureFlags))
    node?.stopGracefully(this.#world.between(100, 2000), () => {
      node.node.featureFlags = FEATURE_FLAG_NAMES
    })
  }

  /** This may come too early, in which case it is refused. */
  #enableFlag(): void {
    const node = this.#world.pick(this.#members().filter(({ takesClients }) => takesClients))
    const flag = FEATURE_FLAG_NAMES.find((name) => node?.service?.current.featureFlags.has(name) === false)
    if (node?.service === undefined || flag === undefined) return
    node.service.propose({ kind: 'enableFeatureFlag', name: flag }, (outcome) => {
      this.#world.note(node.name, 'enables', flag, outcome)
      if (outcome.ok) this.enabledFlags += 1
    })
  }

  /** force_boot and forget_cluster_node --offline are used only while all nodes are down. */
  #force(): void {
    const members = this.#members()
    const node = this.#world.pick(
      members.filter(({ process, role, id }) => !process.isAlive && role === 'disc' && !this.#cutLoose.has(id)),
    )
    if (node === undefined || members.some(({ isServing }) => isServing)) return
    const other = this.#world.pick(members.filter((member) => member !== node))
    const forget = other !== undefined && this.#world.chance(0.3) && !this.#options.isSteady ? [other.id] : []
    this.#world.note(node.name, 'is forced at its next start', { forget })
    this.forced += 1
    for (const id of forget) this.#cutLoose.add(id)
    node.force(forget)
  }

  /** The node loses its disk without notice. It never holds the only copy of any data. */
  #break(node: MetadataNode | undefined): void {
    if (node === undefined) return
    const voters = node.service?.status().voters ?? []
    const others = this.#members().filter((other) => other !== node && other.isReady && voters.includes(other.id))
    if (node.role === 'disc' && others.length < VOTERS_TO_BREAK_ONE) return
    this.#world.note(node.name, 'breaks')
    node.retire()
  }

  #resetOne(): void {
    const node = this.#world.pick(this.#options.nodes.filter(({ membership }) => membership === 'gone'))
    if (node === undefined) return
    if (!this.#isUpgrading()) node.node.featureFlags = FEATURE_FLAG_NAMES
    node.rejoin(this.#world.chance(0.5) ? 'disc' : 'ram')
  }

  #members(): readonly MetadataNode[] {
    return this.#options.nodes.filter(({ membership }) => membership === 'member')
  }
}

function isNewest(software: readonly string[]): boolean {
  return FEATURE_FLAG_NAMES.every((flag) => software.includes(flag))
}
