/**
 * Brings the queues in line with a change that has no event for each of them: a metadata snapshot, the deletion of a
 * vhost, or the start or stop of a node with unreplicated queues. With many queues, that takes many turns.
 *
 * SWEEP-1 A turn updates a bounded number of queues. For the others, this node is like one that lags.
 * SWEEP-2 A sweep updates each queue once, and before a client, a peer or an event uses the queue's newer record.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { NodeId, QueueUid, Timers } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Turn } from '../../../turn.ts'

/** Opening a queue costs far more than passing one, so a turn also ends after this much counted work. */
const SLICES_PER_TURN = 32

type SweepCause = NodeId | 'snapshot' | 'vhostDeleted'

interface Sweep {
  concerns(record: QueueRecord): boolean
  update(record: QueueRecord): void
  /** Work that follows the updates. It yields once for each queue. */
  readonly rest?: Iterable<undefined>
}

interface RunningSweep extends Sweep {
  readonly updated: Set<QueueUid>
}

interface QueueSweepsDependencies {
  readonly metadata: Pick<MetadataAccess, 'current'>
  readonly turn: Turn
  readonly timers: Timers
  readonly links: { metadataAdvanced(): void }
}

export class QueueSweeps {
  readonly #dependencies: QueueSweepsDependencies
  /** By cause, oldest first. */
  readonly #running = new Map<SweepCause, RunningSweep>()

  constructor(dependencies: QueueSweepsDependencies) {
    this.#dependencies = dependencies
  }

  /** Replaces the sweep of the same cause. The open queues are updated at once, because their users do not look them up. */
  start(cause: SweepCause, sweep: Sweep, open: readonly QueueUid[]): void {
    const running = { ...sweep, updated: new Set<QueueUid>() }
    this.#running.set(cause, running)
    for (const uid of open) this.catchUp(uid)
    this.#continueSoon(cause, running, this.#steps(running))
  }

  /** Hot. SWEEP-2. `eventRecord` replaces the current record, which a later event of the same command may have produced. */
  catchUp(uid: QueueUid, eventRecord?: QueueRecord): void {
    if (this.#running.size === 0) return
    const record = eventRecord ?? this.#dependencies.metadata.current.queueByUid(uid)
    if (record !== undefined) this.#update(record)
  }

  #update(record: QueueRecord): void {
    const { uid } = record
    // An update looks its queue up again, so all sweeps are marked before the first update.
    const due = [...this.#running.values()].filter((sweep) => sweep.concerns(record) && !sweep.updated.has(uid))
    for (const { updated } of due) updated.add(uid)
    for (const sweep of due) sweep.update(record)
  }

  /** The queue is newer than the causes of all sweeps. */
  skip(uid: QueueUid): void {
    for (const { updated } of this.#running.values()) updated.add(uid)
  }

  cancelAll(): void {
    this.#running.clear()
  }

  *#steps({ rest = [] }: Sweep): Iterator<undefined> {
    for (const record of this.#dependencies.metadata.current.queues()) {
      this.#update(record)
      yield
    }
    yield* rest
  }

  /** Continues the sweep in a later turn, so that each turn updates a bounded number of queues. */
  #continueSoon(cause: SweepCause, sweep: RunningSweep, steps: Iterator<undefined>): void {
    const { turn, timers, links } = this.#dependencies
    timers.soon(() => {
      if (this.#running.get(cause) !== sweep) return
      const { scheduler } = turn
      const untilUnits = scheduler.units + SLICES_PER_TURN * scheduler.sliceUnits
      let isDone = false
      for (let left = turn.sliceQueues; left > 0 && !isDone && scheduler.units < untilUnits; left -= 1)
        isDone = steps.next().done === true

      if (isDone) this.#running.delete(cause)
      else this.#continueSoon(cause, sweep, steps)
      links.metadataAdvanced() // A peer's record may have waited for one of these queues.
    })
  }
}
