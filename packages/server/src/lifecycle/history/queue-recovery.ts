/**
 * Carries out the verdicts on a starting node's replicas of queues: steps 6 and 7 in the package `recovery`. Each stream
 * gets its verdict when it is about to lead (lead-check.ts in the package `streams`).
 */
import { withRestart } from '@warren/broker'
import type { MetadataService, Unavailable } from '@warren/cluster'
import type { Clock, Log, NodeId, QueueUid, Timer, Timers } from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import {
  type ClusterView,
  comparedQueues,
  decideQueue,
  decideYieldedQueue,
  mustCompareAgain,
  type QueueDecision,
  queuesThatRestart,
} from '@warren/recovery'
import type { MessageLog, RecoveredQueues } from '@warren/storage'
import { sleep } from '../timing/waits.ts'
import { LogPositions, type OwnLogs, QUEUES_MAX } from './log-positions.ts'

/** The time for which the failure of the other nodes may keep changing the queues. */
const YIELD_MS_MAX = 60_000
const YIELD_RETRY_MS = 200
/** As many as for the announcement of the start. */
const PROPOSAL_ATTEMPTS = 6
/** COMPARE-5. Enough for both other nodes of three to restart. A node that keeps restarting must not prevent this start. */
const COMPARISONS_MAX = 4
/** COMPARE-4. Short beside the time in which a failure is detected. */
const WATCH_MS = 500

interface Dependencies {
  readonly self: { readonly id: NodeId }
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

export class QueueRecovery {
  readonly positions: LogPositions
  readonly #service: MetadataService
  readonly #dependencies: Dependencies

  constructor(service: MetadataService, dependencies: Dependencies) {
    this.positions = new LogPositions(service, dependencies)
    this.#service = service
    this.#dependencies = dependencies
  }

  /** POSITION-4. Call it before the broker takes `recovered`. */
  async noteRestarts(messageLog: MessageLog, recovered: RecoveredQueues): Promise<void> {
    for (const [at, { uid, epoch }] of queuesThatRestart(this.#view()).entries()) {
      const queue = recovered.get(uid)
      if (queue !== undefined) recovered.set(uid, withRestart(messageLog, uid, queue, epoch))
      if ((at + 1) % QUEUES_MAX === 0) await sleep(this.#dependencies.timers, 0)
    }
  }

  /** Step 6 (COMPARE-1). Rejects if the cluster does not record the result. */
  async yieldToNewerLogs(own: OwnLogs): Promise<void> {
    const service = this.#service
    let queues = 0
    for (let pass = 0; pass < COMPARISONS_MAX; pass += 1) {
      const batches = this.#batchesToCompare(decideQueue, comparedQueues(this.#view()))
      if (batches.length === 0) break
      const peers = service.reachablePeers()
      queues += await this.#yield(own, batches)

      // A node that has missed the comparison may have a log that is ahead.
      const compared = peers.filter(
        ({ node, incarnation }) => service.reachable(node, incarnation) && !this.positions.wasDisconnected(node),
      )
      await this.#awaitMajority()
      if (!mustCompareAgain(compared, service.reachablePeers())) break
      this.positions.retryUnresponsiveNodes()
    }
    const { log } = this.#dependencies
    if (queues > 0) log.warn('other nodes have newer replicas: this node will synchronise with them', { queues })
  }

  /** Step 7 (COMPARE-4). Call it after the announcement. Returns the function that ends the watch. */
  watchYieldedQueues(own: OwnLogs): () => void {
    let queues = comparedQueues(this.#view())
    let timer: Timer | undefined
    let isStopped = false
    const check = (): void => {
      const view = this.#view()
      queues = this.#records(queues.map(({ uid }) => uid)).filter(
        (queue) => decideYieldedQueue(view, queue).kind !== 'follow',
      )
      void this.#takeOver(own, queues).then(() => {
        if (!isStopped && queues.length > 0) timer = this.#dependencies.timers.after(WATCH_MS, check)
      })
    }
    check()
    return () => {
      isStopped = true
      timer?.cancel()
    }
  }

  /** Resolves with the number of queues that this node has yielded. */
  async #yield(own: OwnLogs, batches: readonly (readonly QueueUid[])[]): Promise<number> {
    const { clock, timers } = this.#dependencies
    let queues = 0
    let failures = 0
    for (const batch of batches) {
      let yields = await this.#compare(decideQueue, own, batch)
      queues += yields.size

      // YIELD-2. A command has no effect while the failure of the other nodes is still changing the queue.
      for (const deadlineMs = clock.nowMs() + YIELD_MS_MAX; yields.size > 0;) {
        const areApplied = await this.#propose(yields)
        if (!areApplied) failures += 1
        if (failures >= PROPOSAL_ATTEMPTS || clock.nowMs() > deadlineMs)
          throw new Error('cannot announce this node to the cluster: other nodes have newer replicas of its queues')
        if (!areApplied) continue // A new comparison could miss a replica that has become unreachable.
        yields = await this.#compare(decideQueue, own, [...yields.keys()])
        if (yields.size > 0) await sleep(timers, YIELD_RETRY_MS)
      }
    }
    return queues
  }

  /** Waits as long as the announcement would, and then rejects. */
  async #awaitMajority(): Promise<void> {
    let text = ''
    for (let attempt = 0; attempt < PROPOSAL_ATTEMPTS; attempt += 1) {
      const error = await new Promise<Unavailable | undefined>((resolve) => this.#service.barrier(resolve))
      if (error === undefined) return
      text = error.text
    }
    throw new Error(`cannot announce this node to the cluster: ${text}`)
  }

  /** YIELD-3. The next check repeats a proposal that fails. */
  async #takeOver(own: OwnLogs, queues: readonly QueueRecord[]): Promise<void> {
    const { log } = this.#dependencies
    for (const batch of this.#batchesToCompare(decideYieldedQueue, queues)) {
      this.positions.retryUnresponsiveNodes()
      const commands = await this.#compare(decideYieldedQueue, own, batch)
      if (commands.size === 0) continue
      log.warn('the newest replicas have failed: continuing with the other replicas', { queues: commands.size })
      await this.#propose(commands)
    }
  }

  /** Returns the queues whose verdict needs their logs, in batches that fit one question. */
  #batchesToCompare(decide: QueueDecision, queues: readonly QueueRecord[]): readonly (readonly QueueUid[])[] {
    const view = this.#view()
    const uids = queues.flatMap((queue) => (decide(view, queue).kind === 'compare' ? queue.uid : []))
    const length = Math.ceil(uids.length / QUEUES_MAX)
    return Array.from({ length }, (_, batch) => uids.slice(batch * QUEUES_MAX, (batch + 1) * QUEUES_MAX))
  }

  /** Collects the logs that the queues' verdicts ask for. Resolves with the commands of the final verdicts. */
  async #compare(decide: QueueDecision, own: OwnLogs, uids: readonly QueueUid[]): Promise<Map<QueueUid, Command>> {
    const view = this.#view()
    const questions = this.#records(uids).flatMap((queue) => {
      const verdict = decide(view, queue)
      return verdict.kind === 'compare' ? { queue, replicas: verdict.replicas } : []
    })
    const byNode = await Promise.all(
      [...view.reachable].map(async (node) => {
        const asked = questions.flatMap(({ queue, replicas }) => (replicas.includes(node) ? queue.uid : []))
        return { node, positions: await this.positions.positionsOn(node, asked) }
      }),
    )

    const peers = this.#service.reachablePeers()
    const commands = new Map<QueueUid, Command>()
    for (const { queue } of questions) {
      const answers = byNode.flatMap(({ node, positions }) => {
        const position = positions.get(queue.uid)
        return position === undefined ? [] : { node, position }
      })
      const { command } = decide(view, queue, { own: own.logPosition(queue.uid), answers, peers })
      if (command !== undefined) commands.set(queue.uid, command)
    }
    return commands
  }

  /** Resolves with true if the cluster has applied all the commands. */
  async #propose(commands: ReadonlyMap<QueueUid, Command>): Promise<boolean> {
    const propose = (command: Command): Promise<boolean> =>
      new Promise((resolve) => this.#service.propose(command, (outcome) => resolve(outcome.ok)))
    return !(await Promise.all([...commands.values()].map(propose))).includes(false)
  }

  /** Returns the current records, without those of deleted queues. */
  #records(uids: readonly QueueUid[]): readonly QueueRecord[] {
    return uids.flatMap((uid) => this.#service.current.queueByUid(uid) ?? [])
  }

  #view(): ClusterView {
    const service = this.#service
    const self = this.#dependencies.self.id
    const others = [...service.current.members()].flatMap(({ id }) => (id === self ? [] : id))
    return {
      metadata: service.current,
      self,
      isStandby: service.isStandby,
      reachable: new Set(others.filter((node) => service.reachable(node))),
      running: new Set(others.filter((node) => isThere(service, node))),
    }
  }
}

/** Whether the node is reachable in the incarnation that the metadata lists as running. */
export function isThere(service: MetadataService, node: NodeId): boolean {
  const member = service.current.member(node)
  return member?.running === true && service.reachable(node, member.incarnation)
}
