/**
 * A cluster of real queue layers over unreliable lanes and a modelled consensus, with membership and failure detection.
 */
import { type Incarnation, type NodeId, type NodeName, ok } from '@warren/kernel'
import { SimNetwork } from '../network/sim-network.ts'
import type { World } from '../world/world.ts'
import { LaneFabric } from './lane-fabric.ts'
import { MirrorNode, type MirrorNodeHooks } from './mirror-node.ts'
import { ModelledConsensus } from './modelled-consensus.ts'
import type { OperatedCluster } from './sim-cluster.ts'

const DETECT_INTERVAL_MS = 70
const WRONG_DETECTION = 0.002
/** The chance, at each look, that refused connections reveal a crash. A machine that loses power refuses none. */
const EXIT_DETECTION = 0.1
/**
 * The number of events between two pauses in which promises settle. While a node starts, there is a pause after each.
 */
const SETTLE_EVENTS = 12

export type MemberHooks = Omit<MirrorNodeHooks, 'isAttached'>

export class MirrorCluster {
  readonly network: SimNetwork
  readonly fabric: LaneFabric
  readonly consensus: ModelledConsensus
  /** The consensus, as the operators that this cluster shares with `SimCluster` use it. */
  readonly metadata: OperatedCluster['metadata']
  readonly nodes = new Map<NodeId, MirrorNode>()
  /** Healthy nodes are no longer declared down by mistake. */
  isHealed = false
  /** Runs after each event. */
  check: () => void = () => {}
  readonly #world: World
  readonly #unreachableSince = new Map<NodeId, number>()
  #joined = 0

  constructor(world: World) {
    this.#world = world
    this.network = new SimNetwork(world)
    this.fabric = new LaneFabric(world, this.network)
    const consensus = new ModelledConsensus(world)
    this.consensus = consensus
    this.metadata = {
      committed: consensus.truth,
      propose: (command, done) => {
        consensus.decide(command)
        done?.(ok({ kind: 'done', changed: false }))
      },
      onCommitted: (listener) => {
        const { onCommitted } = consensus
        consensus.onCommitted = (command, events) => {
          onCommitted(command, events)
          listener(command, events)
        }
      },
    }
  }

  /** Forms a cluster of two to five nodes, or of `size`. */
  found(hooks: MemberHooks, size?: number): void {
    const { featureFlags } = hooks
    this.consensus.decide({ kind: 'bootstrap', clusterName: 'sim', guestPasswordHash: 'none', featureFlags })
    const count = size ?? this.#world.pick([2, 3, 3, 3, 4, 5]) ?? 3
    for (let i = 0; i < count; i += 1) this.join(hooks)
  }

  join(hooks: MemberHooks): void {
    const id = String.fromCharCode(97 + this.#joined) as NodeId
    this.#joined += 1
    const member = { id, name: `rabbit@${id}` as NodeName, role: 'disc', host: id, clusterPort: 1 } as const
    this.consensus.decide({ kind: 'addMember', ...member, featureFlags: hooks.featureFlags })
    const parts = { world: this.#world, consensus: this.consensus, fabric: this.fabric }
    const node = new MirrorNode(id, parts, { ...hooks, isAttached: (which) => this.#isAttached(which) })
    this.nodes.set(id, node)
    node.start()
  }

  /**
   * From now on a node that is unreachable for `detectMs` is declared down, a crashed one often sooner, and sometimes
   * one that is running.
   */
  detect(detectMs: number): void {
    const attached = [...this.nodes.values()].filter((node) => this.#isAttached(node))
    for (const node of this.nodes.values()) {
      const record = this.consensus.truth.member(node.id)
      if (attached.includes(node)) this.#unreachableSince.delete(node.id)
      else if (!this.#unreachableSince.has(node.id)) this.#unreachableSince.set(node.id, this.#world.nowMs)
      const unreachableMs = this.#world.nowMs - (this.#unreachableSince.get(node.id) ?? this.#world.nowMs)
      const isWrong = !this.isHealed && this.#world.chance(WRONG_DETECTION)
      const isRefused = !node.process.isAlive && this.#world.chance(unreachableMs === 0 ? 0.5 : EXIT_DETECTION)
      if (record?.running !== true || attached.length === 0 || !(unreachableMs > detectMs || isWrong || isRefused))
        continue
      this.consensus.decide({ kind: 'nodeDown', node: node.id, incarnation: record.incarnation as Incarnation })
    }
    this.#world.schedule(DETECT_INTERVAL_MS, () => this.detect(detectMs))
  }

  areServing(): boolean {
    for (const node of this.nodes.values()) if (!node.isServing) return false
    return true
  }

  /** Whether all queues run and all their mirrors are in sync. */
  areInSync(): boolean {
    for (const { state, mirrors, parted, syncSet } of this.consensus.truth.queues()) {
      if (state === 'down' || syncSet.length !== mirrors.length + 1 || parted.length > 0) return false
    }
    return true
  }

  /** Runs until `isDone`, and fails the seed after `ms`. */
  async until(what: string, ms: number, isDone: () => boolean): Promise<void> {
    if (!(await this.#run(this.#world.nowMs + ms, isDone))) this.#world.fail(`not within ${ms} ms: ${what}`)
    this.#world.note('now', what)
  }

  async pass(ms: number): Promise<void> {
    await this.#run(this.#world.nowMs + ms, () => false)
  }

  async #run(untilMs: number, isDone: () => boolean): Promise<boolean> {
    let events = 0
    let isEnded = false
    const perEvent = (): boolean => {
      events += 1
      this.check()
      isEnded = isDone()
      return isEnded || events % SETTLE_EVENTS === 0 || this.#isSomeoneStarting() || this.#isSomeoneReading()
    }
    while (this.#world.run(untilMs, perEvent)) {
      await new Promise((resolve) => setImmediate(resolve))
      this.#world.throwIfAborted()
      if (isEnded) return true
    }
    return false
  }

  #isAttached(node: MirrorNode): boolean {
    if (!node.isHealthy) return false
    let reachableCount = 0
    for (const other of this.nodes.values()) {
      if (other === node) reachableCount += 1
      else if (other.isHealthy && !this.#isCut(node, other)) reachableCount += 1
    }
    return reachableCount > this.nodes.size / 2
  }

  #isCut(a: MirrorNode, b: MirrorNode): boolean {
    return this.network.isCut(a.id, b.id) || this.network.isCut(b.id, a.id)
  }

  #isSomeoneStarting(): boolean {
    for (const node of this.nodes.values()) if (node.process.isAlive && node.application === undefined) return true
    return false
  }

  /** Reading a paged-out message depends on promises, so they must settle even if few events occur. */
  #isSomeoneReading(): boolean {
    for (const { application } of this.nodes.values()) if (application?.messageLog.paging.isReading) return true
    return false
  }
}
