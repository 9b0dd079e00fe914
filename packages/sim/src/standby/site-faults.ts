/**
 * Injects faults into one site, both sites or the link between them. Unlike `ClusterFaults` it knows whom each fault
 * hits and when it ends, so that the history shows exactly when the primary site had none.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import type { SiteHistory } from './scenario/site-history.ts'
import { between, type Direction, type Sites } from './scenario/sites.ts'
import type { FaultScope } from './scenario/standby-plan.ts'

const GAP_MS_MAX = 900
/** Longer than both timeouts of failure detection. */
const LENGTH_MS_MAX = 2_500
const SHORT_MS_MAX = 300
/** Enough for the batches in flight to fill a lane's window. */
const LATENCY_MS_MAX = 700
/** A node may yet be declared unreachable for a fault that has ended, and delayed messages may yet arrive. */
const AFTERMATH_MS = 600
/** Longer than most phases. A switchover waits for every disk, so a hang must end by itself. */
const DEGRADED_MS_MAX = 8_000

interface Fault {
  /** The nodes that it disturbs. A fault of the link has none. */
  readonly nodes: readonly SimNode[]
  readonly end: () => void
}

export class SiteFaults {
  readonly counts = { crashes: 0, stops: 0, cuts: 0, diskFaults: 0 }
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #sites: Sites
  readonly #history: SiteHistory
  readonly #active = new Set<Fault>()
  #scope: FaultScope = 'none'
  #lastHitMs = Number.NEGATIVE_INFINITY

  constructor(world: World, cluster: SimCluster, sites: Sites, history: SiteHistory) {
    this.#world = world
    this.#cluster = cluster
    this.#sites = sites
    this.#history = history
    const strike = (): void => (world.chance(0.35) ? this.#strikeLink() : this.#strikeNode())
    world.repeat(
      GAP_MS_MAX,
      () => false,
      () => this.#scope === 'none' || strike(),
    )
  }

  /** Whether a fault disturbs the primary site, or has just done so. */
  get isPrimaryDisturbed(): boolean {
    return (
      this.#world.nowMs < this.#lastHitMs + AFTERMATH_MS || [...this.#active].some((each) => this.#hitsPrimary(each))
    )
  }

  begin(scope: FaultScope): void {
    this.#world.note('faults', scope)
    this.#scope = scope
    const { degraded } = this.#cluster.faults
    const node = degraded.isDrawn && !degraded.isActive ? this.#pickNode() : undefined
    if (node === undefined) return
    degraded.begin([node])
    this.#add(`degraded ${node.id}`, [node], DEGRADED_MS_MAX, () => degraded.end())
  }

  heal(): void {
    this.begin('none')
    for (const fault of this.#active) this.#end(fault)
  }

  /** Call it when the primary site has changed. The present faults may now concern the new one. */
  rolesChanged(): void {
    for (const fault of this.#active) this.#record(fault)
  }

  /** Records a disaster, which ends with the promotion. */
  strikeSite(): void {
    this.#add('disaster', this.#sites.primary, 0, () => {})
  }

  /** The node fails for good. */
  breakNode(node: SimNode): void {
    this.#add(`break ${node.id}`, [node], 0, () => {})
    node.break()
  }

  /** Call it before time is skipped, which every node experiences as a stall. */
  suspendAll(): void {
    this.#add('suspension', this.#sites.all, 0, () => {})
  }

  /** Takes the whole standby site away, in one of three ways. */
  loseStandby(lengthMs: number): void {
    const way = this.#world.random.below(3)
    if (way === 0) this.#cut(this.#sites.link, [], lengthMs)
    else for (const node of this.#sites.standby) way === 1 ? this.#freeze(node, lengthMs) : this.#crash(node, lengthMs)
  }

  /** Crashes a node within the scope of the faults, for the phases that random timing rarely meets. */
  crashAny(): void {
    const node = this.#pickNode()
    if (node !== undefined) this.#crash(node, this.#drawLengthMs())
  }

  /**
   * One primary node marks later than the others, and keeps its link when they lose theirs a moment later. It then sends
   * the standby site acknowledgements whose results do not arrive.
   */
  cutLinkPartly(): void {
    const [world, { primary, standby }] = [this.#world, this.#sites]
    const late = world.pick(primary.filter(({ service }) => service?.isLeader !== true))
    if (late !== undefined) {
      late.setLag(SHORT_MS_MAX)
      this.#add(`lag ${late.id}`, [late], LENGTH_MS_MAX, () => late.setLag(0))
    }

    const outgoing = between(primary, standby).filter(([from]) => from !== late && primary.includes(from))
    const cut = world.schedule(world.between(0, SHORT_MS_MAX) + SHORT_MS_MAX / 2, () =>
      this.#cut(outgoing, [], LENGTH_MS_MAX),
    )
    this.#add('link about to fail', [], LENGTH_MS_MAX, () => {
      cut.run = undefined
    })
  }

  #pickNode(): SimNode | undefined {
    if (this.#scope === 'none') return undefined
    return this.#world.pick(this.#scope === 'both' ? this.#sites.all : this.#sites.standby)
  }

  #strikeNode(): void {
    const world = this.#world
    const node = this.#pickNode()
    if (node === undefined || !node.isHealthy) return
    const ownSite = this.#sites.all.filter((other) => this.#sites.siteOf(other) === this.#sites.siteOf(node))
    const neighbours = ownSite.filter((other) => other !== node)
    const lengthMs = this.#drawLengthMs()

    const choice = world.random.below(100)
    if (choice < 32) this.#crash(node, lengthMs)
    else if (choice < 38) for (const each of ownSite) this.#crash(each, lengthMs)
    else if (choice < 54) this.#freeze(node, lengthMs)
    else if (choice < 64) this.#cut(between([node], neighbours), [node], lengthMs)
    else if (choice < 70) this.#cut(between([node], neighbours).slice(0, 1), [node], lengthMs)
    else if (choice < 80) {
      node.setLag(world.between(20, SHORT_MS_MAX))
      this.#add(`lag ${node.id}`, [node], lengthMs, () => node.setLag(0))
    } else this.#strikeDisk(node, lengthMs)
  }

  #strikeDisk(node: SimNode, lengthMs: number): void {
    this.counts.diskFaults += 1
    if (this.#sites.isPrimary(node) || this.#world.chance(0.5)) {
      node.slowDisk(this.#world.between(5, SHORT_MS_MAX))
      this.#add(`slow disk ${node.id}`, [node], lengthMs, () => node.slowDisk(0))
    } else {
      node.fillDisk()
      this.#add(`full disk ${node.id}`, [node], lengthMs, () => node.repairDisk())
    }
  }

  #strikeLink(): void {
    const [world, sites] = [this.#world, this.#sites]
    const { link } = sites
    const [from, to] = world.pick(link) ?? []
    if (from === undefined || to === undefined) return
    const oneWay = link.filter(([sender]) => sites.siteOf(sender) === sites.siteOf(from))
    const directions = world.pick([link, oneWay, between([from], [to]), [[from, to] as const]]) ?? link

    const choice = world.random.below(100)
    if (choice < 50) this.#cut(directions, [], this.#drawLengthMs())
    else if (choice < 80) {
      sites.congest(directions, world.between(0, LATENCY_MS_MAX))
      this.#add(`latency ${textOf(directions)}`, [], this.#drawLengthMs(), () => sites.congest(directions, 0))
    } else {
      this.#cluster.fabric.break(from.id, to.id)
      this.#add('broken lane', [], 0, () => {})
    }
  }

  /** Half of the crashes lose power. */
  #crash(node: SimNode, lengthMs: number): void {
    if (!node.process.isAlive) return
    this.counts.crashes += 1
    this.#add(`crash ${node.id}`, [node], lengthMs, () => node.start())
    node.crash()
  }

  #freeze(node: SimNode, lengthMs: number): void {
    this.counts.stops += 1
    node.process.stop()
    this.#add(`freeze ${node.id}`, [node], lengthMs, () => node.process.resume())
  }

  #cut(directions: readonly Direction[], nodes: readonly SimNode[], lengthMs: number): void {
    if (directions.length === 0) return
    this.counts.cuts += 1
    this.#add(`cut ${textOf(directions)}`, nodes, lengthMs, this.#sites.cut(directions))
  }

  #drawLengthMs(): number {
    return this.#world.between(1, this.#world.chance(0.6) ? SHORT_MS_MAX : LENGTH_MS_MAX)
  }

  #add(name: string, nodes: readonly SimNode[], lengthMs: number, undo: () => void): void {
    const end = (): void => {
      this.#world.note('fault ends', name)
      undo()
    }
    const fault = { nodes, end }
    this.#world.note('fault', name)
    this.#active.add(fault)
    this.#record(fault)
    this.#world.schedule(lengthMs, () => this.#end(fault))
  }

  #end(fault: Fault): void {
    if (!this.#active.delete(fault)) return
    this.#record(fault)
    fault.end()
  }

  #record(fault: Fault): void {
    this.#history.lastFaultMs = this.#world.nowMs
    if (!this.#hitsPrimary(fault)) return
    this.#lastHitMs = this.#world.nowMs
    this.#history.failures.open(this.#world.nowMs)
  }

  /** Just after a switchover the former primary site still has the votes, so the new one depends on it and on the link. */
  #hitsPrimary({ nodes }: Fault): boolean {
    const { current, transitions } = this.#history
    const isSwitching = transitions.isOpen && current.parent !== undefined && current.promotion === undefined
    return nodes.some((node) => this.#sites.isPrimary(node)) || (isSwitching && !this.#sites.hasPrimaryAllVotes())
  }
}

function textOf(directions: readonly Direction[]): string {
  return directions.map(([from, to]) => `${from.id}>${to.id}`).join(' ')
}
