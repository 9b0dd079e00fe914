// Runs the workloads beside the queue workload, and checks their histories after each round.
import { assertNever, SeededRandom } from '@warren/kernel'
import { pause } from '../../chaos/chaos-clients.ts'
import type { LocalNode } from '../../nodes/index.ts'
import { type Anomaly, isPending } from '../histories/history.ts'
import { CONSUMER_GROUP, Groups, messageGroups } from './groups.ts'
import { MqttSessions } from './mqtt-sessions.ts'
import { NamedPublishers } from './named-publishers.ts'
import { Transactions } from './transactions.ts'
import { Clients, CONNECTION_MS_MAX, type Workload } from './workload.ts'

export const WORKLOAD_KINDS = ['streams', 'groups', 'mqtt', 'transactions'] as const
export type WorkloadKind = (typeof WORKLOAD_KINDS)[number]

/** A broker may take 30 s to resolve a commit, and 20 s to reassign a group. */
const DEADLINE_MS = 90_000
const POLL_INTERVAL_MS = 500
const EXAMPLES_MAX = 4
/** Without a delivery limit, because the faults may requeue a message any number of times. */
const QUORUM = { 'x-queue-type': 'quorum', 'x-delivery-limit': -1 }

export interface WorkloadCounts {
  readonly workload: string
  /** Confirmed publishes, or successful commits. */
  readonly confirmed: number
  /** The number of anomalies by kind that violate a guarantee. */
  readonly violations: Readonly<Record<string, number>>
  /** The same for the anomalies that a merge allows. */
  readonly allowed: Readonly<Record<string, number>>
}

/** Whether the sides of a partition have served separately, or were being merged, since this wall-clock time. */
type HasMergedSince = (timeMs: number, assumesSplit: boolean) => boolean

interface WorkloadOptions {
  readonly kinds: readonly WorkloadKind[]
  readonly nodes: readonly LocalNode[]
  readonly seed: number
  readonly hasMergedSince: HasMergedSince
  /** A policy mirrors the classic queues whose names begin with this. */
  readonly mirroredPrefix: string
}

export function workloadRuns(options: WorkloadOptions): WorkloadRun[] {
  const { kinds, nodes, seed, hasMergedSince, mirroredPrefix } = options
  const random = new SeededRandom(seed)
  return kinds
    .flatMap((kind) => workloadsOf(kind, mirroredPrefix))
    .map((create) => {
      const clients = new Clients(nodes, new SeededRandom(random.below(2 ** 32)))
      return new WorkloadRun(create(clients), clients, hasMergedSince)
    })
}

function workloadsOf(kind: WorkloadKind, mirrored: string): ((clients: Clients) => Workload)[] {
  switch (kind) {
    case 'streams':
      return [(clients) => new NamedPublishers(clients)]
    case 'groups':
      return [
        messageGroups('message groups, quorum', 'groups', QUORUM),
        messageGroups('message groups, mirrored', `${mirrored}groups`),
        CONSUMER_GROUP,
      ].map((source) => (clients) => new Groups(clients, source))
    case 'mqtt':
      return [(clients) => new MqttSessions(clients)]
    case 'transactions':
      return [
        {
          name: 'transactions, replicated',
          orders: { name: 'orders', node: 0, settings: QUORUM },
          outputs: [
            { name: `${mirrored}debit`, node: 1 },
            { name: 'credit', node: 2, settings: QUORUM },
          ],
        },
        {
          // A worker on the queues' node commits with one write, and the others in two phases.
          name: 'transactions, one node',
          orders: { name: 'local.orders', node: 0 },
          outputs: ['local.debit', 'local.credit'].map((name) => ({ name, node: 0 })),
        },
        {
          name: 'transactions, batches',
          orders: { name: 'batch.orders', node: 0, settings: QUORUM },
          outputs: [{ name: 'batch.results', node: 1, settings: QUORUM }],
          isOnlyBatching: true,
        },
        {
          name: 'transactions, consumer group',
          orders: { name: 'group.orders', node: 0 },
          group: 'workers',
          outputs: [
            { name: `${mirrored}group.debit`, node: 1 },
            { name: 'group.credit', node: 2, settings: QUORUM },
          ],
        },
        {
          // With autoheal, both nodes of a pair continue with the mirrored queues, and each has an output that the other cannot reach.
          name: 'transactions, classic queues',
          orders: { name: `${mirrored}classic.orders`, node: 0 },
          outputs: [
            { name: `${mirrored}classic.debit`, node: 0 },
            { name: 'classic.credit', node: 1 },
            { name: 'classic.audit', node: 0 },
          ],
          producers: 16,
        },
      ].map((pipeline) => (clients) => new Transactions(clients, pipeline))
    default:
      return assertNever(kind)
  }
}

export class WorkloadRun {
  readonly #workload: Workload
  readonly #clients: Clients
  readonly #hasMergedSince: HasMergedSince
  /** The violations of earlier rounds, by kind and text. */
  readonly #reported = new Map<string, Anomaly>()
  /** The anomalies that appeared during a merge, by kind and text. */
  #allowed = new Map<string, Anomaly>()
  #roundStartMs = 0
  /** The duplicates of a merge can still be queued at the end of its round, so a merge also covers the next round. */
  #previousStartMs = 0

  constructor(workload: Workload, clients: Clients, hasMergedSince: HasMergedSince) {
    this.#workload = workload
    this.#clients = clients
    this.#hasMergedSince = hasMergedSince
  }

  get counts(): WorkloadCounts {
    const { name, history } = this.#workload
    const count = (anomalies: Iterable<Anomaly>): Record<string, number> =>
      Object.fromEntries([...Map.groupBy(anomalies, ({ kind }) => kind)].map(([kind, { length }]) => [kind, length]))
    const [violations, allowed] = [count(this.#reported.values()), count(this.#allowed.values())]
    return { workload: name, confirmed: history.confirmed, violations, allowed }
  }

  start(): Promise<void> {
    return this.#workload.start()
  }

  stop(): void {
    this.#clients.isStopped = true
  }

  beginRound(isPiling: boolean): void {
    this.#previousStartMs = this.#roundStartMs
    this.#roundStartMs = Date.now()
    this.#clients.isPublishing = true
    this.#clients.isPiling = isPiling
  }

  setFaultNear(isFaultNear: boolean): void {
    this.#clients.isFaultNear = isFaultNear
  }

  /**
   * Call this once the cluster has recovered. Waits for a further success of each client, pauses the publishers, and
   * waits until the consumers have received everything. Returns the round's violations.
   */
  async endRound(): Promise<string[]> {
    const { name } = this.#workload
    const clients = this.#clients
    const violations: string[] = []
    clients.isPiling = false
    clients.expectProgress()
    if (!(await poll(async () => clients.stalled.size)))
      violations.push(
        `${[...clients.stalled].join(', ')} stalled after the recovery (last error: ${clients.lastError})`,
      )
    clients.isPublishing = false
    let found: Anomaly[] | undefined
    // A loss that a merge would allow looks like a message in transit, so it is awaited too, but only in its own round.
    const earlier = this.#allowed
    const isNewLoss = (anomaly: Anomaly): boolean => anomaly.kind === 'lost' && !earlier.has(keyOf(anomaly))
    await poll(async () => {
      found = (await this.#newViolations()) ?? found
      if (found === undefined) return Number.POSITIVE_INFINITY
      return found.filter(isPending).length + [...this.#allowed.values()].filter(isNewLoss).length
    })
    if (found === undefined) violations.push(`cannot be read (last error: ${clients.lastError})`)
    for (const [kind, anomalies] of Map.groupBy(found ?? [], (anomaly) => anomaly.kind)) {
      for (const anomaly of anomalies) this.#reported.set(keyOf(anomaly), anomaly)
      const examples = anomalies.slice(0, EXAMPLES_MAX).map(({ text }) => text)
      violations.push(`${anomalies.length} ${kind} (${examples.join(', ')})`)
    }
    return violations.map((text) => `${name}: ${text}`)
  }

  /** Returns undefined if the broker's state cannot be read. */
  async #newViolations(): Promise<Anomaly[] | undefined> {
    try {
      await this.#workload.readBack?.()
    } catch (error) {
      this.#clients.lastError = String(error)
      return undefined
    }
    const anomalies = this.#workload.history.anomalies().filter((anomaly) => !this.#reported.has(keyOf(anomaly)))
    const { assumesSplit = false } = this.#workload
    // A session's exchanges start again at its first reconnect after the split, which can be several short rounds later.
    const sinceMs = this.#previousStartMs - (assumesSplit ? CONNECTION_MS_MAX : 0)
    let hasMerged: boolean | undefined
    const isAllowed = (anomaly: Anomaly): boolean => {
      if (!anomaly.isAllowedByMerge) return false
      if (this.#allowed.has(keyOf(anomaly))) return true
      hasMerged ??= this.#hasMergedSince(sinceMs, assumesSplit)
      return hasMerged
    }
    this.#allowed = new Map(anomalies.filter(isAllowed).map((anomaly) => [keyOf(anomaly), anomaly]))
    return anomalies.filter((anomaly) => !isAllowed(anomaly))
  }
}

function keyOf({ kind, text }: Anomaly): string {
  return `${kind}: ${text}`
}

/** Waits until nothing remains. Progress extends the deadline, so that a slow machine does not look like a loss. */
async function poll(countRemaining: () => Promise<number>): Promise<boolean> {
  let deadlineMs = performance.now() + DEADLINE_MS
  let fewest = Number.POSITIVE_INFINITY
  while (performance.now() < deadlineMs) {
    await pause(POLL_INTERVAL_MS)
    const remaining = await countRemaining()
    if (remaining === 0) return true
    if (remaining < fewest) deadlineMs = performance.now() + DEADLINE_MS
    fewest = Math.min(fewest, remaining)
  }
  return false
}
