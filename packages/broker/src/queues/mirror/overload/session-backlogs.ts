/**
 * Tells a mirror that is working through many new replication sessions from one that has failed. A broadcast or a new
 * lane starts thousands of sessions, which the mirror answers in order. Removing it from their sync sets would cost two
 * metadata changes and another session for each queue, and so cause the next timeouts.
 *
 * ROUNDS-2 A starting session has a longer timeout only while many sessions wait for the same kind of answer from its
 * mirror, and such answers keep arriving. A mirror whose disk hangs reports its messages, but completes no session.
 */
import type { NodeId } from '@warren/kernel'
import type { MirrorProgress } from '@warren/queue'

/** A mirror answers fewer sessions within tens of milliseconds. */
const BACKLOG_SESSIONS = 128
/** A mirror may ignore one session while it answers the others. */
const EXTENSION_MS = 30_000

/** The phases in which a session waits for the mirror's report, and for its sync. */
type WaitingPhase = 'comparing' | 'closing'
type Waits = Record<WaitingPhase, { sessionCount: number; isAnswered: boolean }>

export class SessionBacklogs {
  /** Since the current round began. */
  readonly #waits = new Map<NodeId, Waits>()
  readonly #busyMirrors = new Set<NodeId>()

  /** Called before the periodic tick reviews the mirrors of all queues. */
  beginRound(): void {
    this.#busyMirrors.clear()
    for (const [node, waits] of this.#waits) {
      const isBusy = Object.values(waits).some((wait) => wait.isAnswered && wait.sessionCount >= BACKLOG_SESSIONS)
      if (isBusy) this.#busyMirrors.add(node)
    }
    this.#waits.clear()
  }

  /** Counts a session in this round, and returns the time that is added to its timeout. */
  review(node: NodeId, phase: MirrorProgress['phase']): number {
    if (phase === 'streaming') return 0
    if (phase === 'comparing' || phase === 'closing') this.#waitsOf(node)[phase].sessionCount += 1
    return this.#busyMirrors.has(node) ? EXTENSION_MS : 0
  }

  answered(node: NodeId, phase: WaitingPhase): void {
    this.#waitsOf(node)[phase].isAnswered = true
  }

  #waitsOf(node: NodeId): Waits {
    const waits = this.#waits.get(node) ?? {
      comparing: { sessionCount: 0, isAnswered: false },
      closing: { sessionCount: 0, isAnswered: false },
    }
    this.#waits.set(node, waits)
    return waits
  }
}
