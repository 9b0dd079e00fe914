/**
 * Verifies the standby replicas of streams for a switchover (decision 0069). `DamageRepair` replaces the damaged chunks.
 *
 * COPYCHECK-4 A pass fails while a replica has damaged chunks, unless every replica of the primary site has answered that it
 * has no intact copy either.
 */
import type { NodeId } from '@warren/kernel'
import { isStandbyOf } from '@warren/model'
import type { LogVerification, StreamLog } from '@warren/storage'
import type { LocalReplica } from '../replica/local-replica.ts'

/** Visiting this many streams that have nothing new takes about one slice. */
const STREAMS_PER_SLICE = 128

export class ReplicaVerification implements LogVerification {
  readonly #nodeId: NodeId
  readonly #hosted: ReadonlyMap<unknown, { readonly replica: LocalReplica }>
  readonly #logs = new WeakMap<StreamLog, LogVerification>()

  constructor(nodeId: NodeId, hosted: ReadonlyMap<unknown, { readonly replica: LocalReplica }>) {
    this.#nodeId = nodeId
    this.#hosted = hosted
  }

  async *pass(): AsyncGenerator<number, boolean> {
    let isIntact = true
    let visited = 0
    for (const { replica } of [...this.#hosted.values()]) {
      const isVerified = !this.#isStandby(replica) || (yield* this.#verify(replica))
      if (!isVerified && this.#isStandby(replica)) isIntact = false // The stream may have been deleted meanwhile.

      visited += 1
      if (visited % STREAMS_PER_SLICE === 0) yield 0
    }
    return isIntact
  }

  #isStandby({ record }: LocalReplica): boolean {
    return isStandbyOf(record, this.#nodeId)
  }

  async *#verify({ log, repair }: LocalReplica): AsyncGenerator<number, boolean> {
    if (log === undefined || repair === undefined) return false
    const verification = this.#logs.get(log) ?? log.verification()
    this.#logs.set(log, verification)

    const isRead = yield* verification.pass()
    // Damage is accepted only if no replica has an intact copy.
    return isRead && log.damaged.every((damage) => repair.isLost(damage))
  }
}
