/** Adds the nodes of a site to the cluster, with the checks of Raft and of the roles attached to them. */
import { FEATURE_FLAG_NAMES, type MemberRole } from '@warren/model'
import { ClusterSafety } from '../checkers/cluster-safety.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import { RaftWatch } from './checks/raft-watch.ts'
import type { SiteCheck } from './checks/site-check.ts'
import type { Sites } from './scenario/sites.ts'

export class SiteBuilder {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #sites: Sites
  readonly #siteCheck: SiteCheck
  readonly safety: ClusterSafety
  readonly #onStandby: (host: SimBroker) => void
  /** Otherwise the clocks differ by minutes, and the times in dry runs promise little. */
  readonly #hasSynchronisedClocks: boolean
  /** By the id of the node. */
  readonly #watches = new Map<string, RaftWatch>()
  /** The nodes whose next start is forced. */
  readonly #forced = new Set<SimNode>()

  constructor(
    world: World,
    cluster: SimCluster,
    sites: Sites,
    siteCheck: SiteCheck,
    onStandby: (host: SimBroker) => void,
  ) {
    const safety = new ClusterSafety(world)
    this.#world = world
    this.#cluster = cluster
    this.#sites = sites
    this.#siteCheck = siteCheck
    this.safety = safety
    this.#onStandby = onStandby
    this.#hasSynchronisedClocks = world.chance(0.7)
    cluster.control.onSend = (from, _to, message) => {
      const sender = this.#watches.get(from)
      if (sender === undefined) return
      if (message.kind === 'raft') safety.sent(sender, message.lineage, message.message)
      else if (message.kind === 'heartbeat') safety.follows(sender, message.lineage)
    }
  }

  /** The nodes are named after their site: `e1`, `e2`. Resolves once all of them have started. */
  async add(site: string, roles: readonly MemberRole[]): Promise<void> {
    const before = [...this.#watches.keys()].filter((name) => name[0] === site[0]).length
    for (const [index, role] of roles.entries()) this.#start(`${site[0]}${before + index + 1}`, site, role)
    await this.#cluster.poll(`the site ${site} has joined`, 60_000, () => this.#cluster.areServing())
  }

  /** Allows these nodes to begin a lineage until `promote` has ended. */
  async whilePromoting<Report>(nodes: readonly SimNode[], promote: () => Promise<Report>): Promise<Report> {
    const watches = nodes.flatMap(({ id }) => this.#watches.get(id) ?? [])
    for (const watch of watches) watch.isPromoting = true
    const report = await promote()
    for (const watch of watches) watch.isPromoting = false
    return report
  }

  /** Runs force_boot on a broken node, and waits until it serves. */
  forceBoot(node: SimNode): Promise<void> {
    this.#forced.add(node)
    node.startForCommand(async () => node.startApp())
    return this.whilePromoting([node], () => this.#cluster.poll('the forced node serves', 60_000, () => node.isServing))
  }

  #start(name: string, site: string, role: MemberRole): void {
    const watch = new RaftWatch(name, this.safety, () => node)
    const seed = () => this.#world.pick(this.#sites.all.filter(({ isServing }) => isServing))?.peer
    const node: SimNode = this.#cluster.add(name, {
      role,
      site,
      seed: this.#watches.size === 0 ? undefined : seed,
      hooks: {
        ...watch.hooks,
        featureFlags: FEATURE_FLAG_NAMES,
        onMetadata: (service) => {
          watch.observe(service)
          this.#siteCheck.observe(service)
        },
        prepare: async ({ now }) => (this.#forced.delete(node) && now.isStandby !== true ? { forget: [] } : undefined),
        onServing: () => {},
        onStandby: this.#onStandby,
        onStopping: () => this.#siteCheck.nodeStopping(),
      },
    })
    this.#watches.set(name, watch)
    this.#sites.add(node, site)
    if (this.#hasSynchronisedClocks) node.process.synchroniseClock()
    node.start()
  }
}
