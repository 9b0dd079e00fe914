/**
 * Records the history behind the charts from the moment the node starts: a day for the cluster and its nodes, an
 * hour for queues and ten minutes for exchanges. Every node samples the whole cluster with the same peer queries as a
 * request, so any node can serve the history, and it survives a change of queue leader. Nothing is done per message.
 */
import { ITEM_US, type Log, type QueueUid } from '@warren/kernel'
import type { Metadata, QueueRecord } from '@warren/model'
import { Activity, inSlices, type NodeControl, type NodeTotals, type Place, queueNumbers } from '@warren/operations'
import { exchangeSums } from './views/exchange-counters.ts'
import {
  churn,
  lengthsOf,
  messageCounters,
  nodeFacts,
  nodeJson,
  OVERVIEW,
  sumOf,
  withAdditionalNodes,
} from './views/node-json.ts'
import { hasActivity, queueCounters, queueKey, queueLengths } from './views/queue-json.ts'
import { QueueRound } from './views/queue-round.ts'
import { DAY_MS, HOUR_MS, INTERVAL_MS, Rates, RECENT_MS } from './views/rates.ts'

/**
 * Queues are sampled in turn, so that the CPU time per tick does not depend on their number. This also bounds the
 * memory: an hour has at most 720 ticks, or 360,000 queue samples.
 */
const QUEUES_PER_TICK = 500
/** The exchanges with traffic are sampled together, and less often if there are more than this. */
const EXCHANGES_PER_TICK = 500
/** Each node visits all of its open queues and channels to sum them. A larger cluster is therefore sampled less often. */
const OBJECTS_PER_TICK = 5_000

export class StatisticsSampler {
  readonly rates: Rates
  readonly #node: NodeControl
  readonly #log: Log
  /** The queues that the current round has yet to sample. */
  #round: QueueRound | undefined = undefined
  /** The queues that have a history in `rates`. */
  readonly #recorded = new Set<QueueUid>()
  #ticksUntilCluster = 0
  #ticksUntilExchanges = 0
  #timer: NodeJS.Timeout | undefined

  constructor(node: NodeControl, log: Log, now: () => number = Date.now) {
    this.#node = node
    this.#log = log
    this.rates = new Rates(now)
  }

  /** Does nothing if the sampler is already running. */
  start(): void {
    const activity = new Activity(this.#node.scheduler, 'statistics')
    // Timers can fire a millisecond early, and `Rates` would ignore such a sample.
    this.#timer ??= setTimeout(() => void activity.run(() => this.#tick()), INTERVAL_MS + 5).unref()
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  /** Takes one sample. Does nothing while the application is stopped. */
  async sample(): Promise<void> {
    const app = this.#node.app()
    if (app === undefined) return
    const place = { node: this.#node, app }
    await Promise.all([this.#sampleCluster(place), this.#sampleQueues(place), this.#sampleExchanges(place)])
  }

  /** The next tick is only scheduled after this one, so that samples do not pile up behind an unresponsive node. */
  async #tick(): Promise<void> {
    await this.sample().catch((error: unknown) => this.#log.warn('statistics could not be sampled', { error }))
    this.#timer?.refresh()
  }

  async #sampleCluster(place: Place): Promise<void> {
    this.#ticksUntilCluster -= 1
    if (this.#ticksUntilCluster > 0) return
    const nodes = await nodeFacts(place)
    for (const facts of withAdditionalNodes(nodes)) {
      nodeJson(facts, (key, counters) => {
        this.rates.record(key, counters, DAY_MS)
        return this.rates.of(key, counters)
      })
    }
    const processes = nodes.flatMap((facts) => facts.processes)
    const totals = processes.flatMap((facts) => facts.totals ?? [])
    const sum = (pick: (one: NodeTotals) => number): number => totals.reduce((count, one) => count + pick(one), 0)
    // This node's open queues stand for those of each other node.
    const objects =
      place.app.queueActivity().openCount * processes.length + sum((one) => one.channels + one.connections)
    this.#ticksUntilCluster = Math.ceil(objects / OBJECTS_PER_TICK)
    // Without one running node's counters, the sums would dip now and show a false peak in the next sample.
    if (processes.some(({ member, totals }) => member.running && totals === undefined)) return
    this.rates.record(OVERVIEW, { ...lengthsOf(sum), ...messageCounters(sum), ...sumOf(totals.map(churn)) }, DAY_MS)
  }

  async #sampleQueues(place: Place): Promise<void> {
    const { metadata } = place.app
    const queues = this.#takeDue(metadata).filter(({ leader }) => metadata.member(leader)?.running === true)
    const numbers = await queueNumbers(place, queues, { contents: false, warnings: [] })
    for (const queue of queues) {
      const statistics = numbers.get(queue.uid)
      if (statistics === undefined) continue
      const counters = { ...queueLengths(statistics), ...queueCounters(statistics) }
      // A queue that has never been used takes no memory.
      const key = queueKey(queue)
      if (!hasActivity(counters) && !this.rates.has(key)) continue
      this.rates.record(key, counters, HOUR_MS)
      this.#recorded.add(queue.uid)
    }
  }

  /** Without these samples, a chart would spread a burst over the whole time since the exchange was last viewed. */
  async #sampleExchanges(place: Place): Promise<void> {
    this.#ticksUntilExchanges -= 1
    if (this.#ticksUntilExchanges > 0) return
    const { sums, isPartial } = await exchangeSums(place)
    this.#ticksUntilExchanges = Math.ceil(sums.size / EXCHANGES_PER_TICK)
    if (isPartial) return
    await inSlices().each(sums, ITEM_US.apiObject, ([key, counters]) => this.rates.record(key, counters, RECENT_MS))
  }

  #takeDue(metadata: Metadata): readonly QueueRecord[] {
    if (this.#round?.metadata !== metadata || this.#round.isFinished) {
      this.#forgetDeleted(metadata)
      this.#round = new QueueRound(metadata)
    }
    return this.#round.take(QUEUES_PER_TICK)
  }

  #forgetDeleted(metadata: Metadata): void {
    for (const uid of this.#recorded) {
      if (metadata.queueByUid(uid) !== undefined) continue
      this.rates.forget(queueKey({ uid }))
      this.#recorded.delete(uid)
    }
  }
}
