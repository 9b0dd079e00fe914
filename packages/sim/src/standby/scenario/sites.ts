/** The nodes of the two sites, and the link between them. */
import type { Clock } from '@warren/kernel'
import { areAllCopiesInSync, COMMIT_QUEUE } from '@warren/model'
import type { SimBroker } from '../../cluster/sim-broker.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { VHOST } from '../../combined/queue-plan.ts'
import type { SimNetwork } from '../../network/sim-network.ts'
import type { SiteHistory } from './site-history.ts'

export const SITE_NAMES = ['east', 'west'] as const

export type Direction = readonly [from: SimNode, to: SimNode]

export class Sites {
  readonly #network: SimNetwork
  readonly #history: SiteHistory
  readonly #sites = new Map<SimNode, string>()
  /** Includes the clocks of removed nodes. */
  readonly #clocks: Clock[] = []
  /** By `from>to`: the number of faults that cut the direction now. */
  readonly #cuts = new Map<string, number>()

  constructor(network: SimNetwork, history: SiteHistory) {
    this.#network = network
    this.#history = history
  }

  get all(): readonly SimNode[] {
    return [...this.#sites.keys()]
  }

  get primary(): readonly SimNode[] {
    return this.all.filter((node) => this.isPrimary(node))
  }

  get standby(): readonly SimNode[] {
    return this.all.filter((node) => !this.isPrimary(node))
  }

  /** Both directions between each pair of nodes of different sites. */
  get link(): readonly Direction[] {
    return between(this.primary, this.standby)
  }

  add(node: SimNode, site: string): void {
    this.#sites.set(node, site)
    this.#clocks.push(node.process)
  }

  remove(node: SimNode): void {
    this.#sites.delete(node)
  }

  /** The earliest true time at which the wall clock of any node showed `wallMs`. Minus infinity if that is unknown. */
  earliestTimeOf(wallMs: number | undefined): number {
    const ageMs = Math.max(...this.#clocks.map((clock) => clock.wallMs())) - (wallMs ?? Number.NEGATIVE_INFINITY)
    return this.#history.now(this.#history.current).atMs - ageMs
  }

  siteOf(node: SimNode): string | undefined {
    return this.#sites.get(node)
  }

  isPrimary(node: SimNode): boolean {
    return this.#sites.get(node) === this.#history.current.site
  }

  congest(directions: readonly Direction[], delayMs: number): void {
    for (const [from, to] of directions) this.#network.setCongestion(from.id, to.id, delayMs)
  }

  /** Cuts the directions until the returned function is called. Overlapping cuts do not heal each other. */
  cut(directions: readonly Direction[]): () => void {
    const count = (change: number): void => {
      for (const [{ id: from }, { id: to }] of directions) {
        const cuts = (this.#cuts.get(`${from}>${to}`) ?? 0) + change
        this.#cuts.set(`${from}>${to}`, cuts)
        if (cuts > 0) this.#network.cut(from, to)
        else this.#network.heal(from, to)
      }
    }
    count(1)
    return () => count(-1)
  }

  /** Whether the primary site's nodes serve with equal metadata and have all votes, and all its mirrors are in sync. */
  isPrimarySettled(): boolean {
    const nodes = this.primary
    const metadata = nodes[0]?.metadata
    if (metadata === undefined || this.#history.tenureOf(metadata) !== this.#history.current) return false
    if (metadata.sites.switchover?.phase === 'paused' || !this.hasPrimaryAllVotes()) return false

    const commits = metadata.queue(VHOST, COMMIT_QUEUE)
    for (const { id, application, incarnation, isRunning } of nodes) {
      const member = metadata.member(id)
      if (!isRunning || application?.takesRequests !== true) return false
      if (member?.running !== true || member.incarnation !== incarnation) return false
      if (application.metadata().appliedIndex !== metadata.appliedIndex) return false
      // A new leader of the commit queue rolls back commits until it has read that queue.
      if (commits !== undefined && application.broker.transactions.of(commits.uid)?.isLoaded === false) return false
      if (nodes.some((other) => !application.service.reachable(other.id))) return false
    }
    return [...metadata.queues()].every((queue) => queue.state !== 'down' && areAllCopiesInSync(queue))
  }

  hasPrimaryAllVotes(): boolean {
    const discNodes = this.primary.filter(({ identity }) => identity.role === 'disc')
    return this.primary.every(({ service }) => {
      const voters = service?.status().voters ?? []
      return voters.length === discNodes.length && discNodes.every(({ id }) => voters.includes(id))
    })
  }

  /** The applications of these nodes that have started and are not frozen. They take operators' commands. */
  running(nodes: readonly SimNode[]): readonly SimBroker[] {
    return nodes.flatMap((node) => (node.isHealthy && node.isRunning ? (node.application ?? []) : []))
  }
}

export function between(group: readonly SimNode[], others: readonly SimNode[]): readonly Direction[] {
  return group.flatMap((a) => others.flatMap((b) => [[a, b] as const, [b, a] as const]))
}
