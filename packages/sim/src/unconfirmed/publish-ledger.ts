/**
 * Accounts for the persistent publishes without confirms that a node has processed.
 *
 * SIM-UNCONFIRMED-1 Each reaches every queue, unless a row of `CAUSE_TABLE` has applied to its path while it was on its way.
 * SIM-UNCONFIRMED-2 In a run without faults, each queue has each connection's messages once, and in order.
 */
import type { NodeId } from '@warren/kernel'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { OUTAGES } from '../faults/fault-history.ts'
import type { CauseCheck } from '../rules/causes/cause-rules.ts'
import type { CauseRow, RowName } from '../rules/causes/cause-table.ts'
import type { MessageSite } from '../rules/causes/message-paths.ts'
import type { World } from '../world/world.ts'

/** A message is on its way until nothing has delayed its path for this long. A waiting one is retried every second. */
const ARRIVAL_MS = 2_000
const DELAYING: Pick<CauseRow, 'faults' | 'on' | 'afterMs'> = {
  faults: [...OUTAGES, 'laneBreak', 'queueDown', 'catchUp', 'fullDisk'],
  on: ['node', 'replicas', 'majority'],
  afterMs: 0,
}

interface Publish {
  readonly label: string
  readonly atMs: number
  /** The row that allows its loss, if any. */
  row: RowName | undefined
}

/** The publishes of one node to one queue. */
interface Path {
  readonly site: MessageSite
  readonly all: Publish[]
  onTheirWay: Publish[]
  delayedAtMs: number
}

export class PublishLedger {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #causes: CauseCheck
  readonly #vhost: string
  /** By queue, the labels that it has delivered. */
  readonly #received: ReadonlyMap<string, Set<string>>
  readonly #paths = new Map<string, Path>()
  readonly #processed = new Set<string>()

  constructor(world: World, cluster: SimCluster, causes: CauseCheck, vhost: string, queues: readonly string[]) {
    this.#world = world
    this.#cluster = cluster
    this.#causes = causes
    this.#vhost = vhost
    this.#received = new Map(queues.map((name) => [name, new Set()]))
  }

  get processedCount(): number {
    return this.#processed.size
  }

  /** A client has sent the message to all queues. Its label is the connection's name and a number from 0. */
  sent(node: NodeId, label: string): void {
    const vhost = this.#vhost
    for (const name of this.#received.keys()) {
      const path = this.#paths.getOrInsertComputed(`${node} ${name}`, () => ({
        site: { node, vhost, queue: { vhost, name } },
        all: [],
        onTheirWay: [],
        delayedAtMs: 0,
      }))
      const publish = { label, atMs: this.#world.nowMs, row: undefined }
      path.all.push(publish)
      path.onTheirWay.push(publish)
    }
  }

  /** The node has answered a later request. Otherwise the message may have ended with its connection. */
  processed(label: string): void {
    this.#processed.add(label)
  }

  /** Call it every few milliseconds, so that it misses no crash. */
  observe(): void {
    const { rows } = this.#causes
    const { faults } = this.#cluster
    const { nowMs } = this.#world
    for (const path of this.#paths.values()) {
      if (path.onTheirWay.length === 0) continue
      const row = rows.find('lost', 'loss', path.site)
      if (row !== undefined) for (const publish of path.onTheirWay.splice(0)) publish.row = row

      if (faults.lastingCount > 0 || faults.degraded.isActive || rows.applies(DELAYING, path.site))
        path.delayedAtMs = nowMs
      path.onTheirWay = path.onTheirWay.filter(({ atMs }) => nowMs < Math.max(atMs, path.delayedAtMs) + ARRIVAL_MS)
    }
  }

  received(queue: string, label: string, isFaultless: boolean): void {
    const received = this.#received.get(queue) ?? this.#world.fail(`${queue} is not a queue of the workload`)
    const [connection, number] = label.split(':')
    const isNext = !received.has(label) && (number === '0' || received.has(`${connection}:${Number(number) - 1}`))
    if (isFaultless && !isNext) this.#world.fail(`SIM-UNCONFIRMED-2: ${queue} has ${label} twice, or too early`)
    received.add(label)
  }

  /** The missing messages that no row explains. */
  problems(): readonly string[] {
    return [...this.#paths].flatMap(([name, path]) => {
      const lost = this.#missingOf(path).filter(({ row }) => row === undefined)
      const [first] = lost
      if (first === undefined) return []
      return `SIM-UNCONFIRMED-1: the path ${name} has lost ${lost.length}, from ${first.label} at ${Math.round(first.atMs)} ms`
    })
  }

  /** Adds the rows that explain the missing messages to the run's report. */
  countLosses(): void {
    for (const path of this.#paths.values())
      for (const { row } of this.#missingOf(path)) if (row !== undefined) this.#causes.countUse(row)
  }

  #missingOf({ site, all }: Path): readonly Publish[] {
    const received = this.#received.get(site.queue?.name ?? '')
    return all.filter(({ label }) => this.#processed.has(label) && received?.has(label) !== true)
  }
}
