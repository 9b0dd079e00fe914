/**
 * Messages that came back and rest: nobody is handed them before their time, and those behind them do not wait, but for those of their group.
 * Then they are ready again, at their old places. One whose time to live is over by then ends when it is.
 */
import type { LogIndex } from '@warren/kernel'
import { MESSAGE_REDELIVERED } from '../messages/message-meta.ts'
import type { GroupOrder } from '../order/group-order.ts'
import type { PriorityOf } from '../order/order-choice.ts'
import type { ReadyOrder } from '../order/ready-order.ts'
import { DueTimes } from './due-times.ts'
import type { Ending, Endings } from './endings.ts'
import type { HeldMessages } from './held-messages.ts'
import { ReturnableMessages } from './returnable-messages.ts'
import type { Returns } from './returns.ts'

/** At a time: the next ones have their turn a moment later. */
const WAKES_MAX = 4096

/** The other parts of the queue. */
interface Dependencies {
  readonly ready: ReadyOrder
  readonly endings: Endings
  readonly held: HeldMessages
  readonly groups: GroupOrder | undefined
  readonly returns: Returns
}

/** Those that rest; there are none before the first one does. */
class Rest {
  readonly messages = new ReturnableMessages()
  /** When each is ready again, or expires if that comes first. */
  readonly times = new DueTimes()
}

export class RestingMessages {
  #dependencies: Dependencies
  #rest: Rest | undefined = undefined
  /** The queue has no such rule any more: nothing rests. */
  isOver = false
  /** So many have rested enough, those first whose time comes first. */
  #endedCount = 0

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies
  }

  get size(): number {
    return this.#rest === undefined ? 0 : this.#rest.messages.table.size
  }
  /** Body bytes of all of them. */
  get bytes(): number {
    return this.#rest === undefined ? 0 : this.#rest.messages.table.bytes
  }
  /** When `wake` has something to do next; Infinity for never. */
  get nextMs(): number {
    if (this.#rest === undefined) return Number.POSITIVE_INFINITY
    return (this.isOver || this.#endedCount > 0) && this.size > 0 ? 0 : this.#rest.times.nextMs
  }

  /** When the message is ready again, or expires; Infinity for one that does not rest. */
  untilMs(index: LogIndex): number {
    return this.#rest?.times.timeOf(index) ?? Number.POSITIVE_INFINITY
  }

  /** The message that `from` has just let go. `group`: of one whose contents nobody has looked at. */
  add(index: number, from: ReturnableMessages, untilMs: number, group: number): void {
    if (this.#rest === undefined) {
      this.#rest = new Rest()
      this.#dependencies.held.include(this, this.#rest.messages.table)
    }
    const { table, takenPriority, takenDeadlineMs } = from
    const meta = (table.takenMeta | MESSAGE_REDELIVERED) >>> 0
    this.#rest.messages.add(index, table.takenPosition, meta, takenPriority, takenDeadlineMs)
    this.#rest.times.set(index, Math.min(untilMs, takenDeadlineMs))
    this.#dependencies.groups?.rest(index, group)
  }

  /** All that rest now have rested enough: `wake` makes them ready. Returns how many. */
  endPauses(): number {
    this.#endedCount = this.size
    return this.size
  }

  /** As `ReturnableMessages.reorder`. */
  reorder(ready: ReadyOrder, groups: GroupOrder | undefined, priorityOf: PriorityOf): void {
    this.#dependencies = { ...this.#dependencies, ready, groups }
    this.#rest?.messages.reorder(priorityOf, groups)
  }

  /** Those whose time has come are ready again. */
  wake(nowMs: number): void {
    for (let left = WAKES_MAX; left > 0; left -= 1) {
      const isEnded = this.#endedCount > 0
      const index = this.#rest?.times.takeDue(isEnded || this.isOver ? Number.POSITIVE_INFINITY : nowMs)
      if (index === undefined) {
        this.#endedCount = 0
        return
      }
      if (isEnded) {
        this.#endedCount -= 1
        this.#dependencies.returns.restedEnough(index)
      }
      this.#end(index, nowMs, 'expired')
    }
  }

  /** It is ready at once, if it is one of them. */
  wakeOne(index: LogIndex): void {
    if (this.#rest === undefined || !this.#rest.messages.table.has(index)) return
    this.#rest.times.delete(index)
    this.#end(index, Number.NEGATIVE_INFINITY, 'expired')
  }

  /** Of what is to go those that rest go first, for they have been at the head. False when there is none. */
  endFirst(ending: Ending): boolean {
    const index = this.#rest?.times.takeDue(Number.POSITIVE_INFINITY)
    if (index !== undefined) this.#end(index, Number.POSITIVE_INFINITY, ending)
    return index !== undefined
  }

  /** It ends if its time to live is over by then, and is ready otherwise. */
  #end(index: number, nowMs: number, ending: Ending): void {
    const { messages } = this.#rest as Rest // It was one of them.
    messages.take(index)
    const { takenDeadlineMs: deadlineMs, takenPriority: priority } = messages
    const { takenPosition: position, takenMeta: meta } = messages.table
    if (deadlineMs <= nowMs) this.#dependencies.endings.end(index, position, meta, ending)
    else this.#dependencies.ready.giveBack(index, position, meta, priority, deadlineMs)
  }
}
