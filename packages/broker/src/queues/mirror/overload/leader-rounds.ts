/**
 * Passes the periodic tick and the opening of a lane to the open replicated queues. Both may start a replication session
 * for each queue, and every connected MQTT session is such a queue.
 *
 * ROUNDS-1 A turn visits a bounded number of queues. Until its visit, a queue treats a new lane as closed.
 */
import type { Clock, NodeId, Timers } from '@warren/kernel'
import type { Turn } from '../../../turn.ts'
import type { MirrorLeader } from '../mirror-leader.ts'
import { SessionBacklogs } from './session-backlogs.ts'

interface OpenQueue {
  readonly isClosed: boolean
  readonly mirrors: MirrorLeader | undefined
}

interface LeaderRoundsDependencies {
  readonly turn: Pick<Turn, 'sliceQueues'>
  readonly clock: Clock
  readonly timers: Timers
  readonly localQueues: () => Iterable<OpenQueue>
}

export class LeaderRounds {
  readonly backlogs = new SessionBacklogs()
  readonly #dependencies: LeaderRoundsDependencies
  #isTicking = false
  #isStopped = false

  constructor(dependencies: LeaderRoundsDependencies) {
    this.#dependencies = dependencies
  }

  /** `stalledMs` is as in `MirrorRegistry.tick`. Does nothing while the previous tick has queues left. */
  tick(stalledMs: number): void {
    if (this.#isTicking) return
    this.#isTicking = true
    this.backlogs.beginRound()
    const nowMs = this.#dependencies.clock.nowMs()
    this.#visitAll(
      (mirrors) => mirrors.tick(nowMs - stalledMs, this.backlogs),
      () => {
        this.#isTicking = false
      },
    )
  }

  opened(node: NodeId): void {
    // By a later turn, a tick or a metadata change may have started the session.
    this.#visitAll((mirrors, isLater) => (isLater ? mirrors.ensureSession(node) : mirrors.opened(node)))
  }

  dropLateReplicas(): void {
    this.#visitAll((mirrors) => mirrors.dropLateReplicas())
  }

  /** The application stops. */
  stop(): void {
    this.#isStopped = true
  }

  #visitAll(visit: (mirrors: MirrorLeader, isLater: boolean) => void, done?: () => void): void {
    const { turn, timers, localQueues } = this.#dependencies
    const queues = [...localQueues()]
    const visitFrom = (start: number): void => {
      if (this.#isStopped) return
      const end = start + turn.sliceQueues
      for (const { isClosed, mirrors } of queues.slice(start, end))
        if (!isClosed && mirrors !== undefined) visit(mirrors, start > 0)

      if (end < queues.length) timers.soon(() => visitFrom(end))
      else done?.()
    }
    visitFrom(0)
  }
}
