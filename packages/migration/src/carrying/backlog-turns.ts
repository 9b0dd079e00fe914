/**
 * Which queues that nobody consumes wait with their way home. A RabbitMQ that writes to hundreds of queues at once syncs each for a few messages,
 * and its clients wait for seconds behind them; so long backlogs go a few at a time.
 */
import { SHORT_MAX } from './backlog-shares.ts'

export interface Backlog {
  readonly key: string
  readonly messages: number
  readonly isConsumed: boolean
  /** Its shovel points home. */
  readonly isGoing: boolean
}

const AT_ONCE = 4
/** One that has not become shorter for so long gives up its place: it may be refused there, or fed here. */
const STUCK_MS = 15_000

export class BacklogTurns {
  readonly #going = new Map<string, { readonly least: number; readonly sinceMs: number }>()
  /** Their consumers may be on the other side, and not be seen yet. */
  readonly #consumed = new Set<string>()

  /** The keys of those that wait. One that goes is never held again. */
  waiting(all: readonly Backlog[], nowMs: number): ReadonlySet<string> {
    for (const { key, isConsumed } of all) if (isConsumed) this.#consumed.add(key)
    const long = all.filter(({ key, messages }) => messages > SHORT_MAX && !this.#consumed.has(key))
    const moving = long.filter((backlog) => backlog.isGoing && this.#isMoving(backlog, nowMs))
    const others = long.filter(({ isGoing }) => !isGoing)
    return new Set(others.slice(Math.max(0, AT_ONCE - moving.length)).map(({ key }) => key))
  }

  #isMoving({ key, messages }: Backlog, nowMs: number): boolean {
    const known = this.#going.get(key)
    if (known !== undefined && messages >= known.least) return nowMs - known.sinceMs < STUCK_MS
    this.#going.set(key, { least: messages, sinceMs: nowMs })
    return true
  }
}
