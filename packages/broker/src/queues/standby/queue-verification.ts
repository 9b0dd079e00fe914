/**
 * Verifies the standby replicas of queues for a switchover (decision 0069).
 *
 * COPYCHECK-3 A pass succeeds only if no replica had a damaged message when the pass began, and none was found since. The
 * copy that replaces a damaged message is thus synced and read back too. Damage outside the replicas delays nothing.
 */
import type { QueueUid } from '@warren/kernel'
import type { LogVerification, MessageLog } from '@warren/storage'
import type { Turn } from '../../turn.ts'
import type { Replica } from '../mirror/replica/replica.ts'
import type { StandbyCopy } from './standby-copy.ts'

/** Waking a small replica takes about as long as checking this many messages. */
const WAKE_COST = 512

export interface QueueVerificationHost {
  readonly messageLog: MessageLog
  readonly turn: Turn
  /** Increases whenever the log finds damage. */
  readonly damageCount: number
  copies(): Iterable<StandbyCopy>
  /** The copy's replica, which is woken if it is dormant. */
  replicaOf(copy: StandbyCopy): Replica
  /** Asks the queue's leader for the damaged messages. */
  repair(uid: QueueUid): void
}

export class QueueVerification implements LogVerification {
  readonly #host: QueueVerificationHost
  readonly #log: LogVerification

  constructor(host: QueueVerificationHost) {
    this.#host = host
    this.#log = host.messageLog.verification()
  }

  async *pass(): AsyncGenerator<number, boolean> {
    const host = this.#host
    const countBefore = host.damageCount
    const hadDamage = host.messageLog.damage.hasAny && (yield* this.#repairKnownDamage())

    const isRead = yield* this.#log.pass()
    // A repaired copy must be read back by a later pass.
    return isRead && !hadDamage && host.damageCount === countBefore
  }

  /** Returns true if a replica has a damaged message. Its leader may have been unable to send the message before. */
  *#repairKnownDamage(): Generator<number, boolean> {
    const host = this.#host
    let hasDamage = false
    let checked = 0
    for (const copy of host.copies()) {
      const replica = host.replicaOf(copy)
      if (replica.undamagedRuns().total < replica.size) {
        hasDamage = true
        host.repair(copy.uid)
      }

      checked += WAKE_COST + replica.size
      if (checked < host.turn.sliceMessages) continue
      checked = 0
      yield 0
    }
    return hasDamage
  }
}
