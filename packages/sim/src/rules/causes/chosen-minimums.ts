/**
 * A policy's `min-in-sync` may ask for more in-sync replicas than a queue has: until its new mirrors are synchronised, which
 * the policy may leave to an operator. The nacks until then are that policy's choice. They are not if a change of placement
 * has removed a replica that was in sync (PLACE-15).
 */
import type { QueueUid } from '@warren/kernel'
import {
  hostsReplica,
  isBelowMinimum,
  type Metadata,
  type QueueRecord,
  syncsAutomatically,
  wasInSync,
} from '@warren/model'

/** The leader's nack can reach a node that has already applied the new mirror's synchronisation. */
const NACK_DELAY_MS = 1_000

export class ChosenMinimums {
  readonly #clock: { readonly nowMs: number }
  /** Why a queue has fallen below its minimum, if a policy was the reason. */
  readonly #reasons = new Map<QueueUid, 'policy' | 'removedTooEarly'>()
  /** When a chosen shortage of each queue last ended. */
  readonly #endedAtMs = new Map<QueueUid, number>()
  /** The latest change of each queue that any node has applied. */
  readonly #latest = new Map<QueueUid, { readonly index: number; readonly isChosen: boolean }>()

  constructor(clock: { readonly nowMs: number }) {
    this.#clock = clock
  }

  /** Call it for each node that applies the change. `before` is undefined for a declaration. */
  queueChanged(metadata: Metadata, before: QueueRecord | undefined, queue: QueueRecord): void {
    const { uid } = queue
    const latest = this.#latest.get(uid)
    if (metadata.appliedIndex < (latest?.index ?? 0)) return

    const isByPolicy = JSON.stringify(before?.settings.mirroring) !== JSON.stringify(queue.settings.mirroring)
    if (!isBelowMinimum(queue)) this.#reasons.delete(uid)
    else if (before !== undefined && hasLostStandIn(metadata, before, queue)) this.#reasons.set(uid, 'removedTooEarly')
    else if (isByPolicy && queue.settings.mirroring !== undefined) this.#reasons.set(uid, 'policy')

    const reason = this.#reasons.get(uid)
    const isChosen = reason === undefined ? awaitsOperator(queue) : reason === 'policy'
    if (latest?.isChosen === true && !isChosen) this.#endedAtMs.set(uid, this.#clock.nowMs)
    this.#latest.set(uid, { index: metadata.appliedIndex, isChosen })
  }

  isChosen(uid: QueueUid | undefined): boolean {
    if (uid === undefined) return false
    const endedAtMs = this.#endedAtMs.get(uid) ?? Number.NEGATIVE_INFINITY
    return this.#latest.get(uid)?.isChosen === true || this.#clock.nowMs <= endedAtMs + NACK_DELAY_MS
  }
}

/** Whether the queue can reach its minimum only with a new mirror, which its policy does not synchronise. */
function awaitsOperator(queue: QueueRecord): boolean {
  const { mirroring } = queue.settings
  if (mirroring === undefined || queue.move !== undefined || syncsAutomatically(queue)) return false
  const newCount = queue.mirrors.filter((node) => !wasInSync(queue, node)).length
  return newCount > 0 && 1 + queue.mirrors.length - newCount < mirroring.minInSync
}

function hasLostStandIn(metadata: Metadata, before: QueueRecord, queue: QueueRecord): boolean {
  const { mirroring } = queue.settings
  if (mirroring?.mode !== 'nodes' || mirroring.nodes.length < mirroring.minInSync) return false
  return before.syncSet.some((node) => metadata.member(node)?.running === true && !hostsReplica(queue, node))
}
