/**
 * Prepares a queue for a planned change of its leader. The old leader keeps delivering until it learns of the change,
 * and the new leader would deliver those messages again. A consumer without acknowledgements does not expect that.
 *
 * HANDOVER-1 A queue with such a consumer stops delivering, and waits until its mirrors know which messages are gone.
 * Only then is the change proposed.
 * HANDOVER-2 Each wait has a deadline, so neither a slow client nor a change that is never proposed stops the queue.
 */
import type { LogIndex, Timers } from '@warren/kernel'
import type { ConsumerFacts } from '../../../queue-operations.ts'
import { returnsNote } from '../../records/notes/return-notes.ts'
import type { QueuePump } from './queue-pump.ts'

interface LeavingQueue {
  readonly isClosed: boolean
  readonly machine: { readonly unackedCount: number; skipIndex(): LogIndex }
  readonly pump: QueuePump
  readonly consumerRegistry: { facts(): readonly ConsumerFacts[] }
  note(key: string, text: string, index: LogIndex): void
}

interface HandOverDependencies {
  readonly timers: Timers
  /** As `LocalPublisher.whenSafe`. */
  whenSafe(done: () => void): void
  /** Whether a command, such as this node's drain, has yet to reach some queues. */
  hasUnfinishedCommand(): boolean
}

/** Other nodes report within milliseconds what their clients have taken. Other consumers may never settle. */
const SETTLE_WAIT_MS = 250
const POLL_MS = 10
/** After this time the change goes ahead without the mirrors' answers. */
const PREPARE_MS_MAX = 1_000
/** Long enough for the proposal to be applied. */
const HOLD_MS_MAX = 3_000
/** Thousands of queues may wait for the same drain. */
const UNFINISHED_POLL_MS = 500

/** Calls `ready` once, possibly at once. Its argument continues the deliveries, and may be called repeatedly. */
export function prepareHandOver(
  queue: LeavingQueue,
  { timers, whenSafe, hasUnfinishedCommand }: HandOverDependencies,
  ready: (resume: () => void) => void,
): void {
  if (queue.isClosed || !queue.consumerRegistry.facts().some(({ noAck }) => noAck)) {
    ready(() => {})
    return
  }

  let state: 'preparing' | 'ready' | 'resumed' = 'preparing'
  const { pump, machine } = queue
  pump.sliced.block()
  const isOver = (): boolean => queue.isClosed || pump.isStopped
  const resume = (): void => {
    if (state !== 'resumed' && !isOver()) {
      pump.sliced.unblock()
      pump.scheduleFlush()
    }
    state = 'resumed'
  }
  const prepared = (): void => {
    if (state !== 'preparing') return
    state = 'ready'
    ready(resume)
  }
  const endHold = (): void => {
    if (hasUnfinishedCommand() && !isOver()) timers.after(UNFINISHED_POLL_MS, endHold)
    else resume()
  }
  timers.after(PREPARE_MS_MAX, prepared)
  timers.after(HOLD_MS_MAX, endHold)

  const replicateWhenSettled = (leftMs: number): void => {
    if (isOver()) prepared()
    else if (machine.unackedCount > 0 && leftMs > 0) timers.after(POLL_MS, () => replicateWhenSettled(leftMs - POLL_MS))
    else {
      // The mirrors acknowledge no settlement, but they acknowledge a later note. This one changes nothing.
      pump.writeSettlements()
      const index = machine.skipIndex()
      queue.note(returnsNote(index), '', index)
      whenSafe(prepared)
    }
  }
  // The caller may be in the middle of the queue's own work.
  timers.soon(() => replicateWhenSettled(SETTLE_WAIT_MS))
}
