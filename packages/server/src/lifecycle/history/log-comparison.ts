/**
 * Compares a starting node's logs of replicated queues with those of the other nodes (decision 0088). The metadata promotes
 * by the sync set, and cannot know that a disk is an older copy. Streams compare their logs themselves (LEAD-5).
 *
 * COMPARE-1 Before a node announces its start, it yields each queue that it may have to lead to the reachable replica whose
 * log is furthest ahead. A queue with a running replica in sync needs no comparison, and none is opened for one.
 * COMPARE-2 An answer describes only entries that are synced.
 * COMPARE-3 A quorum queue without a majority in sync keeps a restarted node among its complete replicas (QUORUM-3). The
 * node could succeed the leader before it has caught up, so it also compares its log with the other complete replicas.
 * COMPARE-4 A node that has yielded a queue watches it until it can confirm again. If all its complete replicas fail before
 * that, the node compares its log with the other replicas that have yielded, and takes over unless it is behind (YIELD-3).
 */
import { isAhead, isNotBehind, type LogPosition, provesSettlements, wholePart, withRestart } from '@warren/broker'
import { answerPeers, askPeer, jsonPayload, type MetadataService, type RequestType } from '@warren/cluster'
import {
  type Clock,
  type Log,
  type NodeId,
  ok,
  type QueueUid,
  type Result,
  type Timer,
  type Timers,
} from '@warren/kernel'
import {
  type Command,
  completeReplicas,
  hasCapability,
  isStream,
  needsMajority,
  type QueueRecord,
  replicasMin,
  wasInSync,
} from '@warren/model'
import type { MessageLog, RecoveredQueues } from '@warren/storage'

/** The queues of one question, whose answer takes a few milliseconds and about 100 kB. */
const QUEUES_MAX = 1_000
/** A reachable node answers once it has recovered its message log, which can take this long. */
const WAIT_MS_MAX = 60_000
const RETRY_MS = 50
/** Questions fail in this way while a connection is being opened, and for good once this node stops. */
const UNAVAILABLE_MAX = 20
/** As many as for the announcement of the start. */
const PROPOSAL_ATTEMPTS = 6

/** COMPARE-4. Short beside the time in which a failure is detected. */
const WATCH_MS = 500

type Yield = Extract<Command, { kind: 'yieldReplica' }>

const isLogEnd = (value: Partial<LogPosition> | null): boolean =>
  [value?.epoch, value?.lastIndex, value?.newestIndex, value?.count].every(Number.isSafeInteger)
const isPosition = (value: Partial<LogPosition> | null): boolean =>
  isLogEnd(value) && typeof value?.restarts === 'string' && (value.lastWhole === undefined || isLogEnd(value.lastWhole))

const LOG_POSITIONS: RequestType<readonly QueueUid[], readonly LogPosition[]> = {
  name: 'log-positions',
  question: jsonPayload((uids) => Array.isArray(uids) && uids.length <= QUEUES_MAX && uids.every(Number.isSafeInteger)),
  answer: jsonPayload((positions) => Array.isArray(positions) && positions.every(isPosition)),
  timeoutMs: 2_000,
}

interface Dependencies {
  readonly self: { readonly id: NodeId }
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

interface OwnLogs {
  readonly messageLog: MessageLog
  logPosition(uid: QueueUid): LogPosition
}

export class LogComparison {
  readonly #service: MetadataService
  readonly #dependencies: Dependencies
  /** The nodes that this start no longer waits for. */
  readonly #unresponsive = new Set<NodeId>()

  constructor(service: MetadataService, dependencies: Dependencies) {
    this.#service = service
    this.#dependencies = dependencies
  }

  /** POSITION-4. Call it before the broker takes `recovered`. */
  async noteRestarts(messageLog: MessageLog, recovered: RecoveredQueues): Promise<void> {
    const service = this.#service
    if (![...service.current.members()].some(({ id, role }) => role === 'disc' && !service.reachable(id))) return

    for (const [at, { uid, epoch }] of this.#queuesWhere((queue) => this.#isLeaderless(queue)).entries()) {
      const queue = recovered.get(uid)
      if (queue !== undefined) recovered.set(uid, withRestart(messageLog, uid, queue, epoch))
      if ((at + 1) % QUEUES_MAX === 0) await this.#pause(0)
    }
  }

  /** Returns the function that ends the answers. */
  serve(own: OwnLogs): () => void {
    const { messageLog } = own
    const { clock, timers } = this.#dependencies
    let isStopped = false
    answerPeers(this.#service, LOG_POSITIONS, (uids, answer) => {
      if (isStopped) return
      const positions = uids.map((uid) => own.logPosition(uid))
      const { appendedSequence } = messageLog
      const deadlineMs = clock.nowMs() + LOG_POSITIONS.timeoutMs / 2
      const answerWhenSynced = (): void => {
        if (messageLog.durableSequence >= appendedSequence)
          answer(ok(positions)) // COMPARE-2
        else if (messageLog.isDiskFull) answer(ok([]))
        else if (clock.nowMs() < deadlineMs) timers.after(RETRY_MS, answerWhenSynced)
      }
      messageLog.flush()
      answerWhenSynced()
    })
    return () => {
      isStopped = true
    }
  }

  /** COMPARE-1. Rejects if the cluster does not record the result. */
  async yieldToNewerLogs(own: OwnLogs): Promise<void> {
    const { clock, log } = this.#dependencies
    const all = this.#queuesWhere((queue) => this.#mayHaveToLead(queue)).map(({ uid }) => uid)
    let queues = 0
    let failures = 0
    for (let at = 0; at < all.length; at += QUEUES_MAX) {
      let yields = await this.#compare(own, all.slice(at, at + QUEUES_MAX))
      queues += yields.length

      // YIELD-2. A command has no effect while the failure of the other nodes is still changing the queue.
      for (const deadlineMs = clock.nowMs() + WAIT_MS_MAX; yields.length > 0; ) {
        const areApplied = await Promise.all(yields.map((command) => this.#propose(command)))
        if (areApplied.includes(false)) failures += 1
        if (failures >= PROPOSAL_ATTEMPTS || clock.nowMs() > deadlineMs)
          throw new Error('cannot announce this node to the cluster: other nodes have newer replicas of its queues')
        if (areApplied.includes(false)) continue // A new comparison could miss a replica that has become unreachable.
        yields = await this.#compare(
          own,
          yields.map(({ uid }) => uid),
        )
        if (yields.length > 0) await this.#pause(4 * RETRY_MS)
      }
    }
    if (queues > 0) log.warn('other nodes have newer replicas: this node will synchronise with them', { queues })
  }

  /** COMPARE-4. Call it after the announcement. Returns the function that ends the watch. */
  watchYieldedQueues(own: OwnLogs): () => void {
    const { self, timers } = this.#dependencies
    const hasYielded = (queue: QueueRecord): boolean => queue.yielded?.includes(self.id) === true
    let queues = this.#queuesWhere(hasYielded)
    let timer: Timer | undefined
    let isStopped = false
    const check = (): void => {
      queues = queues.flatMap(({ uid }) => this.#service.current.queueByUid(uid) ?? []).filter(hasYielded)
      void this.#takeOver(
        own,
        queues.filter((queue) => this.#mayTakeOver(queue)),
      ).then(() => {
        if (!isStopped && queues.length > 0) timer = timers.after(WATCH_MS, check)
      })
    }
    check()
    return () => {
      isStopped = true
      timer?.cancel()
    }
  }

  /** A complete replica that is still starting is reachable, and will lead. A single yielded replica can only wait. */
  #mayTakeOver(queue: QueueRecord): boolean {
    if (queue.state !== 'down' || queue.isRestoring === true) return false
    const isReachable = (node: NodeId): boolean => node !== this.#dependencies.self.id && this.#service.reachable(node)
    return queue.yielded?.some(isReachable) === true && !completeReplicas(queue).some(isReachable)
  }

  /** YIELD-3. The next check repeats a proposal that fails. */
  async #takeOver(own: OwnLogs, all: readonly QueueRecord[]): Promise<void> {
    const { self, log } = this.#dependencies
    for (let at = 0; at < all.length; at += QUEUES_MAX) {
      this.#unresponsive.clear()
      const queues = all.slice(at, at + QUEUES_MAX)
      const answers = await this.#askReplicas(queues, ({ yielded }, node) => yielded?.includes(node) === true)
      const commands = queues.flatMap(({ uid, epoch }): Yield[] => {
        const position = wholePart(own.logPosition(uid))
        const others = answers(uid).map(([node, other]) => [node, wholePart(other)] as const)
        const [node] = others.find(([, other]) => isNotBehind(position, other)) ?? []
        const isFurthest = !others.some(([, other]) => isAhead(other, position))
        return node !== undefined && isFurthest ? [{ kind: 'yieldReplica', uid, epoch, node, to: self.id }] : []
      })
      if (commands.length === 0) continue
      log.warn('the newest replicas have failed: continuing with the other replicas', { queues: commands.length })
      await Promise.all(commands.map((command) => this.#propose(command)))
    }
  }

  /** The positions of the node's logs, as far as it answers. */
  async positionsOn(node: NodeId, uids: readonly QueueUid[]): Promise<ReadonlyMap<QueueUid, LogPosition>> {
    const positions = new Map<QueueUid, LogPosition>()
    for (let at = 0; at < uids.length; at += QUEUES_MAX) {
      const asked = uids.slice(at, at + QUEUES_MAX)
      const answer = await this.#ask(node, asked)
      for (const [ordinal, uid] of asked.entries()) {
        const position = answer[ordinal]
        if (position !== undefined) positions.set(uid, position)
      }
    }
    return positions
  }

  /** The matching queues among the replicated ones that this node has had in sync. */
  #queuesWhere(matches: (queue: QueueRecord) => boolean): readonly QueueRecord[] {
    const { current: metadata, isStandby } = this.#service
    if (isStandby || !hasCapability(metadata.featureFlags, 'comparesLogs')) return []
    return metadata.queuesNotAlone().filter((queue) => {
      const isReplicated = queue.durable && queue.syncSet.length + queue.parted.length > 1
      return isReplicated && !isStream(queue) && wasInSync(queue, this.#dependencies.self.id) && matches(queue)
    })
  }

  /** The number of other nodes that are running and in sync. */
  #inSyncCount({ state, syncSet }: QueueRecord): number {
    const { id } = this.#dependencies.self
    return state === 'down' ? 0 : syncSet.filter((node) => node !== id && isThere(this.#service, node)).length
  }

  #isLeaderless(queue: QueueRecord): boolean {
    return this.#inSyncCount(queue) === 0
  }

  #mayHaveToLead(queue: QueueRecord): boolean {
    if (queue.isRestoring === true || !completeReplicas(queue).includes(this.#dependencies.self.id)) return false
    return this.#inSyncCount(queue) < (needsMajority(queue) ? replicasMin(queue) : 1) // COMPARE-3
  }

  /** YIELD-2. While another node can lead, only a complete replica takes this node's place. */
  #mayYieldTo(queue: QueueRecord, node: NodeId): boolean {
    return this.#isLeaderless(queue) ? wasInSync(queue, node) : completeReplicas(queue).includes(node)
  }

  /** Resolves with a function that returns the answers about one queue. */
  async #askReplicas(
    queues: readonly QueueRecord[],
    isAsked: (queue: QueueRecord, node: NodeId) => boolean,
  ): Promise<(uid: QueueUid) => readonly (readonly [NodeId, LogPosition])[]> {
    const peers = [...this.#service.current.members()].filter(({ id }) => id !== this.#dependencies.self.id)
    const answers = await Promise.all(
      peers.map(async ({ id }) => {
        const held = queues.flatMap((queue) => (isAsked(queue, id) ? queue.uid : []))
        return { id, positions: await this.positionsOn(id, held) }
      }),
    )
    return (uid) =>
      answers.flatMap(({ id, positions }) => {
        const position = positions.get(uid)
        return position === undefined ? [] : [[id, position] as const]
      })
  }

  async #compare(own: OwnLogs, uids: readonly QueueUid[]): Promise<readonly Yield[]> {
    const { current: metadata } = this.#service
    const { id: node } = this.#dependencies.self
    const queues = uids.flatMap((uid) => metadata.queueByUid(uid) ?? []).filter((queue) => this.#mayHaveToLead(queue))
    const answers = await this.#askReplicas(queues, (queue, id) => this.#mayYieldTo(queue, id))
    const peers = this.#service.reachablePeers()

    return queues.flatMap((queue) => {
      const { uid, epoch } = queue
      const ownPosition = own.logPosition(uid)
      let [to, furthest] = [node, ownPosition]
      for (const [id, answer] of answers(uid)) {
        if (answer.epoch > epoch) continue // A later epoch is from a lost history.

        // POSITION-8. Only a complete replica may disregard the entries that a log has beyond a hole.
        const position = wholePart(answer)
        const compared = completeReplicas(queue).includes(id) ? wholePart(furthest) : furthest
        if (isAhead(position, compared, provesSettlements(queue, id))) [to, furthest] = [id, position]
      }
      if (to === node) return []
      const reachableNodes = peers.filter((peer) => queue.syncSet.includes(peer.node))
      const notBehind = answers(uid).flatMap(([id, answer]) =>
        answer.epoch <= epoch && isNotBehind(wholePart(answer), ownPosition) ? id : [],
      )
      return { kind: 'yieldReplica', uid, epoch, node, to, reachableNodes, notBehind } as const
    })
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#dependencies.timers.after(delayMs, resolve))
  }

  #propose(command: Command): Promise<boolean> {
    return new Promise((resolve) => this.#service.propose(command, (outcome) => resolve(outcome.ok)))
  }

  async #ask(node: NodeId, uids: readonly QueueUid[]): Promise<readonly LogPosition[]> {
    const { clock, log } = this.#dependencies
    const deadlineMs = clock.nowMs() + WAIT_MS_MAX
    let unavailable = 0
    while (this.#service.reachable(node) && !this.#unresponsive.has(node)) {
      const answer = await new Promise<Result<readonly LogPosition[], { readonly kind: string }>>((resolve) =>
        askPeer(this.#service, node, LOG_POSITIONS, uids, resolve),
      )
      if (answer.ok) return answer.value

      if (answer.error.kind === 'unavailable') unavailable += 1
      if (unavailable < UNAVAILABLE_MAX && clock.nowMs() < deadlineMs) await this.#pause(RETRY_MS)
      else {
        this.#unresponsive.add(node)
        const name = this.#service.current.member(node)?.name
        log.warn('node did not respond: starting without a comparison with its replicas', { node: name })
      }
    }
    return []
  }
}

/** Whether the node is reachable in the incarnation that the metadata lists as running. */
export function isThere(service: MetadataService, node: NodeId): boolean {
  const member = service.current.member(node)
  return member?.running === true && service.reachable(node, member.incarnation)
}
