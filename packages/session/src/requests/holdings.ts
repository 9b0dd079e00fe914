/**
 * The things that one connection has to itself, and that the cluster can give to another client while this node is
 * unreachable. The code that takes such a thing records it here, and `OwnAbsence` reads the record (ABSENCE-6).
 */
import type { QueueUid } from '@warren/kernel'
import type { Metadata } from '@warren/model'

export interface Holding {
  /** Whether another client may get it once this node is declared unreachable. */
  readonly isReassignable: boolean
}

/** An MQTT or JMS client id. Another node also publishes an MQTT client's will. */
export const CLIENT_ID: Holding = { isReassignable: true }
/** The publisher names and group partitions of a client of the stream protocol. */
export const STREAM_NAMES: Holding = { isReassignable: true }

/** The sets are created on first use, because many connections only publish. */
export class Holdings {
  #held: Set<Holding> | undefined = undefined
  /** An exclusive queue stays with its connection unless another client replaces it (ABSENCE-4). */
  #queues: Set<QueueUid> | undefined = undefined

  take(holding: Holding): void {
    this.#held ??= new Set()
    this.#held.add(holding)
  }

  release(holding: Holding): void {
    this.#held?.delete(holding)
  }

  takeQueue(uid: QueueUid): void {
    this.#queues ??= new Set()
    this.#queues.add(uid)
  }

  releaseQueue(uid: QueueUid): void {
    this.#queues?.delete(uid)
  }

  get isAnyReassignable(): boolean {
    return [...(this.#held ?? [])].some(({ isReassignable }) => isReassignable)
  }

  /** The recorded exclusive queues that no longer exist. */
  missingQueues(metadata: Metadata): readonly QueueUid[] {
    return [...(this.#queues ?? [])].filter((uid) => metadata.queueByUid(uid) === undefined)
  }
}
