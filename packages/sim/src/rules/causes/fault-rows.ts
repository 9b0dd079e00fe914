/** Applies `CAUSE_TABLE` to a cluster, and counts the rows that it has used and the time in which any row applied. */
import { assertNever, type NodeId } from '@warren/kernel'
import type { SimBroker } from '../../cluster/sim-broker.ts'
import type { SimCluster } from '../../cluster/sim-cluster.ts'
import { FaultHistory, type Place, placeOfLane } from '../../faults/fault-history.ts'
import type { World } from '../../world/world.ts'
import {
  CAUSE_TABLE,
  type CauseRow,
  type PathPart,
  type RowCause,
  type RowName,
  type RowOutcome,
} from './cause-table.ts'
import { MessagePaths, type MessageSite } from './message-paths.ts'

const ROWS = Object.entries(CAUSE_TABLE) as [RowName, CauseRow][] // The keys are those of the table.
/** Far shorter than the time for which a row applies after its fault. */
const SAMPLE_MS = 50

export class FaultRows {
  readonly history: FaultHistory
  readonly paths: MessagePaths
  readonly #world: World
  #sampledAtMs = 0
  #excusedMs = 0

  /** Create it before the cluster forms. */
  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.history = new FaultHistory(world, cluster)
    this.paths = new MessagePaths(world)
    cluster.brokerWatchers.push((host) => this.#follow(host))
    world.eventWatchers.push(() => this.#observe())
  }

  /** The share of the workload's time in which a row has applied to any path. */
  get excusedPercent(): number {
    return this.#excusedMs === 0 ? 0 : Math.ceil((100 * this.#excusedMs) / this.#sampledAtMs)
  }

  /** The first row that explains the outcome now. */
  find(cause: RowCause, outcome: RowOutcome, site: MessageSite): RowName | undefined {
    this.history.observe() // A refusal occurs in the middle of an event.
    return ROWS.find(
      ([, row]) => row.causes.includes(cause) && row.outcomes.includes(outcome) && this.applies(row, site),
    )?.[0]
  }

  /** Whether one of the faults lies on these parts of the site's path, or has done so within `afterMs`. */
  applies({ faults, on, afterMs }: Pick<CauseRow, 'faults' | 'on' | 'afterMs'>, site: MessageSite): boolean {
    const sinceMs = this.#world.nowMs - afterMs
    return on.some((part) =>
      part === 'majority'
        ? this.history.hadInMajority(faults, sinceMs)
        : this.history.had(faults, this.#placesOf(part, site, sinceMs), sinceMs),
    )
  }

  #placesOf(part: Exclude<PathPart, 'majority'>, site: MessageSite, sinceMs: number): readonly Place[] {
    const own = this.history.placeOf(site.node)
    if (part === 'node') return [own]
    if (part === 'raftLeader') return this.history.raftLeaders(sinceMs)

    const { queues, leaders, replicas } = this.paths.pathOf(site, own, sinceMs, part === 'transientLeader')
    const placesOf = (nodes: readonly NodeId[]): Place[] => [...new Set(nodes)].map((id) => this.history.placeOf(id))
    const lanes = (ends: readonly Place[]): Place[] =>
      placesOf(leaders).flatMap((leader) => ends.map((end) => placeOfLane(leader, end)))
    switch (part) {
      case 'leader':
      case 'transientLeader':
        return [...queues, ...placesOf(leaders), ...lanes([own])]
      case 'replicas':
        return [...queues, ...placesOf(replicas), ...lanes([own, ...placesOf(replicas)])]
      default:
        return assertNever(part)
    }
  }

  #follow(host: SimBroker): void {
    const viewer = host.process.name
    const readAllQueues = (): void => {
      for (const queue of host.metadata().queues()) this.paths.applied(viewer, queue)
    }
    readAllQueues()
    host.service.onRestored(readAllQueues)
    host.service.onEvents((events) => {
      for (const event of events) {
        if (event.kind === 'queueDeclared' || event.kind === 'queueChanged') this.paths.applied(viewer, event.queue)
        if (event.kind === 'queueDeleted') this.paths.deleted(viewer, event.queue)
      }
    })
  }

  #observe(): void {
    this.history.observe()
    const { nowMs, hasWorkloadEnded } = this.#world
    if (hasWorkloadEnded || nowMs < this.#sampledAtMs + SAMPLE_MS) return

    const sinceMs = this.#sampledAtMs
    if (ROWS.some(([, { faults, afterMs }]) => this.history.hadAnywhere(faults, sinceMs - afterMs)))
      this.#excusedMs += nowMs - sinceMs
    this.#sampledAtMs = nowMs
  }
}
