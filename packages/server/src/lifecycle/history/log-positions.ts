/**
 * Collects the positions of other nodes' queue logs, and answers their questions about this node's (decision 0088).
 *
 * COMPARE-2 An answer describes only entries that are synced.
 */
import { answerPeers, askPeer, jsonPayload, type MetadataService, type RequestType } from '@warren/cluster'
import { type Clock, type Log, type NodeId, ok, type QueueUid, type Result, type Timers } from '@warren/kernel'
import type { LogPosition } from '@warren/recovery'
import type { MessageLog } from '@warren/storage'
import { sleep } from '../timing/waits.ts'

/** The queues of one question, whose answer takes a few milliseconds and about 100 kB. */
export const QUEUES_MAX = 1_000
/** A reachable node answers once it has recovered its message log, which can take this long. */
const WAIT_MS_MAX = 60_000
const RETRY_MS = 50
/** Questions fail in this way while a connection is being opened, and for good once this node stops. */
const UNAVAILABLE_MAX = 20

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
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

export interface OwnLogs {
  readonly messageLog: MessageLog
  logPosition(uid: QueueUid): LogPosition
}

export class LogPositions {
  readonly #service: MetadataService
  readonly #dependencies: Dependencies
  /** The nodes that are no longer asked, because they have not answered in time. */
  readonly #unresponsive = new Set<NodeId>()
  readonly #disconnected = new Set<NodeId>()

  constructor(service: MetadataService, dependencies: Dependencies) {
    this.#service = service
    this.#dependencies = dependencies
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
          answer(ok(positions)) // An answer describes only synced entries.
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

  /** COMPARE-5. True if a question has failed because the node was unreachable or had no connection. */
  wasDisconnected(node: NodeId): boolean {
    return this.#disconnected.has(node)
  }

  /** Forgets the failed questions, so that the next ones wait again for the nodes that have not answered. */
  retryUnresponsiveNodes(): void {
    this.#unresponsive.clear()
    this.#disconnected.clear()
  }

  async #ask(node: NodeId, uids: readonly QueueUid[]): Promise<readonly LogPosition[]> {
    const { clock, timers, log } = this.#dependencies
    const deadlineMs = clock.nowMs() + WAIT_MS_MAX
    let unavailable = 0
    while (this.#service.reachable(node) && !this.#unresponsive.has(node)) {
      const answer = await new Promise<Result<readonly LogPosition[], { readonly kind: string }>>((resolve) =>
        askPeer(this.#service, node, LOG_POSITIONS, uids, resolve),
      )
      if (answer.ok) return answer.value

      if (answer.error.kind === 'unavailable') unavailable += 1
      if (unavailable < UNAVAILABLE_MAX && clock.nowMs() < deadlineMs) await sleep(timers, RETRY_MS)
      else {
        this.#unresponsive.add(node)
        const name = this.#service.current.member(node)?.name
        log.warn('node did not respond: starting without a comparison with its replicas', { node: name })
      }
    }
    if (unavailable >= UNAVAILABLE_MAX || !this.#service.reachable(node)) this.#disconnected.add(node)
    return []
  }
}
