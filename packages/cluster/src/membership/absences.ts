/**
 * Follows the members that were declared unreachable and may return (ABSENCE-1 in the model's apply/node.ts). It times
 * their absence for `LeaderDuties`, and proposes the return of this node.
 *
 * ABSENCE-7 An absence is overdue only after the whole timeout. Every node times it from the moment at which it applied
 * the declaration, so a new Raft leader continues the count, and neither a restart nor a stall of this node shortens it.
 * ABSENCE-8 A node proposes its return only after it has applied its absence and caught up. It has then given up the
 * leaderships that have moved, and closed the clients that cannot continue (ABSENCE-6).
 */
import type { NodeId } from '@warren/kernel'
import { type MemberRecord, mayMemberReturn } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { ClusterSettings } from '../interfaces/metadata-access.ts'
import { MISSED_HEARTBEATS_MAX, type PeerSettings } from '../peers/peer-settings.ts'

/** A longer gap between two ticks is a stall of this node, in which no member could have returned through it. */
const TICK_GAP_MS_MAX = 1000
/** A member that is reachable again gets this much more time to catch up and propose its return. */
const CATCH_UP_MS = 10_000

interface Absence {
  readonly incarnation: number
  readonly returns: number
  elapsedMs: number
}

/** An early failover does not shorten the time for which a high `net_ticktime` keeps a stalled node's transient queues. */
export function absenceTimeoutMs(settings: ClusterSettings, { configuredMs }: PeerSettings): number {
  return settings.unreachableTimeoutMs + Math.max(0, settings.ticktimeMs - MISSED_HEARTBEATS_MAX * configuredMs)
}

export class Absences {
  readonly #host: ClusterHost
  readonly #timeoutMs: () => number
  readonly #absences = new Map<NodeId, Absence>()
  #tickAtMs = 0
  #isReturning = false

  constructor(host: ClusterHost, timeoutMs: () => number) {
    this.#host = host
    this.#timeoutMs = timeoutMs
  }

  tick(nowMs: number): void {
    const { metadata } = this.#host
    const gapMs = Math.min(nowMs - this.#tickAtMs, TICK_GAP_MS_MAX)
    this.#tickAtMs = nowMs

    for (const id of this.#absences.keys()) if (!mayMemberReturn(metadata.member(id))) this.#absences.delete(id)
    for (const member of metadata.members()) {
      if (!mayMemberReturn(member)) continue
      const absence = this.#absenceOf(member)
      const { id, incarnation, returns } = member
      if (absence === undefined) this.#absences.set(id, { incarnation, returns, elapsedMs: 0 })
      else absence.elapsedMs += gapMs
    }
  }

  /**
   * Counts from the moment at which this node applied the declaration, so that no restart or stall shortens the wait.
   */
  isOverdue(member: MemberRecord): boolean {
    const elapsedMs = this.#absenceOf(member)?.elapsedMs ?? 0
    const isBack = this.#host.vitals(member.id) !== undefined
    return elapsedMs >= this.#timeoutMs() + (isBack ? CATCH_UP_MS : 0)
  }

  /** ABSENCE-8. Called at each tick while this node's incarnation is announced. */
  proposeOwnReturn(): void {
    const { self, log } = this.#host
    const record = this.#host.metadata.member(self.id)
    if (this.#isReturning || record === undefined || !mayMemberReturn(record) || !this.#host.hasLeader()) return

    this.#isReturning = true
    const command = {
      kind: 'nodeReturned',
      node: self.id,
      incarnation: self.incarnation,
      returns: record.returns,
    } as const
    this.#host.barrier((error) => {
      if (error !== undefined) {
        this.#isReturning = false
        return
      }
      this.#host.propose(command, (outcome) => {
        this.#isReturning = false
        if (outcome.ok && this.#host.metadata.member(self.id)?.running === true)
          log.warn('node was declared unreachable and has returned: its unreplicated queues are available again')
      })
    })
  }

  #absenceOf({ id, incarnation, returns }: MemberRecord): Absence | undefined {
    const absence = this.#absences.get(id)
    return absence?.incarnation === incarnation && absence.returns === returns ? absence : undefined
  }
}
