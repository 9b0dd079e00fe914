/**
 * Keeps the lag on every node of both sites. The Raft leader learns it from its rounds, and the other nodes ask the
 * leader in the background, so that reading the lag never waits for another node.
 *
 * AGE-1 A node never reports a lag that is too short. The leader sends an age, not a time, and the node counts it back
 * from the moment at which it asked. Neither a delayed answer nor a difference between the clocks shortens the lag.
 * AGE-2 A lag holds only for the assignment of standby replicas under which it was measured (`assignedAt`).
 * AGE-3 Only the wall clock spans a restart. A node stores its lag again when that clock is set back, and a stored time
 * that is still in the future leaves the age unknown.
 */
import { answerPeers, askPeer, jsonObject, NO_PAYLOAD, type RequestType } from '@warren/cluster'
import { fail, ok, type Timer } from '@warren/kernel'
import type { Dependencies } from '../interfaces/dependencies.ts'
import type { Obstacle, StandbyLag } from '../interfaces/status.ts'
import { ROUND_INTERVAL_MS, type RoundResult } from '../rounds/round-runner.ts'
import type { StoredLag } from './lag-file.ts'

/** Longer than a round that times out. */
const REPORT_LIFETIME_MS = 5_000
/** AGE-3. The precision with which the lag is shown. */
const SETBACK_MS_MIN = 100

/** The moment before which the standby site has every confirmed message. */
interface SafePoint extends Omit<StoredLag, 'localWallMs'> {
  /** By this node's monotonic clock. Minus infinity if that is unknown (AGE-3). */
  readonly atMs: number
}

interface LagReport extends StandbyLag {
  readonly assignedAt: number
}

const LAG: RequestType<undefined, LagReport> = {
  name: 'standbyLag',
  question: NO_PAYLOAD,
  answer: jsonObject(({ assignedAt, pendingBytes }) => [assignedAt, pendingBytes].every(Number.isFinite)),
  timeoutMs: REPORT_LIFETIME_MS,
}

interface LagTrackerOptions extends Dependencies {
  readonly stored: StoredLag | undefined
  onAdvanced(lag: StoredLag): void
}

export class LagTracker {
  readonly #options: LagTrackerOptions
  #point: SafePoint | undefined = undefined
  /** The wall time minus the monotonic time when the point was last passed to `onAdvanced`, or at the start. */
  #offsetMs: number
  #pendingBytes = 0
  #obstacle: Obstacle | undefined = { kind: 'noReport' }
  #reportedAtMs = Number.NEGATIVE_INFINITY
  /** Identifies the current run of requests. Undefined while the cluster has no standby members. */
  #polling: { timer: Timer | undefined } | undefined = undefined

  constructor(options: LagTrackerOptions) {
    const { cluster, clock, stored } = options
    this.#options = options
    this.#offsetMs = clock.wallMs() - clock.nowMs()
    if (stored !== undefined) {
      const ageMs = clock.wallMs() - stored.localWallMs
      // A stored time in the future leaves the age unknown.
      const atMs = ageMs < 0 ? Number.NEGATIVE_INFINITY : clock.nowMs() - ageMs
      this.#point = { assignedAt: stored.assignedAt, confirmedBeforeMs: stored.confirmedBeforeMs, atMs }
    }

    answerPeers(cluster, LAG, (_question, respond) => {
      const { assignedAt } = cluster.current.sites
      respond(cluster.isLeader ? ok({ ...this.lag(), assignedAt }) : fail('this node is not the Raft leader'))
    })
  }

  start(): void {
    this.#polling = { timer: undefined }
    this.#poll(this.#polling)
  }

  stop(): void {
    this.#polling?.timer?.cancel()
    this.#polling = undefined
  }

  lag(): StandbyLag {
    const { cluster, clock } = this.#options
    const nowMs = clock.nowMs()
    // A lag holds only for the replicas for which it was measured.
    const point = this.#point?.assignedAt === cluster.current.sites.assignedAt ? this.#point : undefined
    return {
      ageMs: isDated(point) ? Math.ceil(nowMs - point.atMs) : undefined,
      confirmedBeforeMs: point?.confirmedBeforeMs,
      pendingBytes: this.#pendingBytes,
      obstacle: this.#currentObstacle(nowMs, point !== undefined),
    }
  }

  /** On the Raft leader. */
  roundEnded({ sites, complete, pendingBytes, obstacle }: RoundResult): void {
    this.#reported(pendingBytes, obstacle)
    if (complete === undefined) return

    const { startedAtMs, startedAtWallMs } = complete
    this.#advance({ assignedAt: sites.assignedAt, atMs: startedAtMs, confirmedBeforeMs: Math.floor(startedAtWallMs) })
  }

  #currentObstacle(nowMs: number, hasFirstCopy: boolean): Obstacle | undefined {
    const { cluster } = this.#options
    const hasLeader = cluster.leaderId !== undefined && cluster.reachable(cluster.leaderId)
    if (!hasLeader || nowMs - this.#reportedAtMs > REPORT_LIFETIME_MS) return { kind: 'noReport' }

    const obstacle = this.#obstacle
    if (hasFirstCopy) return obstacle
    return obstacle?.kind === 'catchingUp' ? { ...obstacle, kind: 'firstCopy' } : (obstacle ?? { kind: 'changing' })
  }

  #poll(polling: { timer: Timer | undefined }): void {
    const { cluster, clock, timers, self } = this.#options
    const askedAtMs = clock.nowMs()
    const isSetBack = clock.wallMs() - askedAtMs < this.#offsetMs - SETBACK_MS_MIN
    if (isSetBack && isDated(this.#point)) this.#publish(this.#point)

    const pollLater = (): void => {
      const delayMs = Math.max(0, askedAtMs + ROUND_INTERVAL_MS - clock.nowMs())
      polling.timer = timers.after(delayMs, () => this.#poll(polling))
    }

    const leader = cluster.leaderId
    if (leader === undefined || leader === self) {
      pollLater()
      return
    }
    askPeer(cluster, leader, LAG, undefined, (report) => {
      if (this.#polling !== polling) return
      if (report.ok) this.#received(report.value, askedAtMs)
      pollLater()
    })
  }

  #received({ assignedAt, ageMs, confirmedBeforeMs, pendingBytes, obstacle }: LagReport, askedAtMs: number): void {
    this.#reported(pendingBytes, obstacle)
    if (ageMs === undefined || confirmedBeforeMs === undefined) return
    // Counting from the question never shortens the lag.
    this.#advance({ assignedAt, confirmedBeforeMs, atMs: askedAtMs - ageMs })
  }

  #reported(pendingBytes: number, obstacle: Obstacle | undefined): void {
    this.#pendingBytes = pendingBytes
    this.#obstacle = obstacle
    this.#reportedAtMs = this.#options.clock.nowMs()
  }

  #advance(point: SafePoint): void {
    const { cluster } = this.#options
    const { assignedAt, confirmedBeforeMs, atMs } = point
    if (assignedAt !== cluster.current.sites.assignedAt) return

    const known = this.#point?.assignedAt === assignedAt ? this.#point : undefined
    const isNewer = !isDated(known) || (atMs > known.atMs && confirmedBeforeMs !== known.confirmedBeforeMs)
    if (!isNewer) return

    this.#point = point
    this.#publish(point)
  }

  #publish({ assignedAt, confirmedBeforeMs, atMs }: SafePoint): void {
    const { clock, onAdvanced } = this.#options
    this.#offsetMs = clock.wallMs() - clock.nowMs()
    onAdvanced({ assignedAt, confirmedBeforeMs, localWallMs: Math.floor(atMs + this.#offsetMs) })
  }
}

function isDated(point: SafePoint | undefined): point is SafePoint {
  return point !== undefined && Number.isFinite(point.atMs)
}
