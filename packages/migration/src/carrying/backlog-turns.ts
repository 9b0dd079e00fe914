/**
 * Which queues that nobody consumes wait with their way home. A RabbitMQ that writes to hundreds of queues at once syncs each for a few messages,
 * and its clients wait for seconds behind them; so long backlogs go a few at a time.
 */
import { ok, type Result } from '@warren/kernel'
import { type Place, queueNumbers } from '@warren/operations'
import type { OldBroker } from '../rabbitmq/old-broker.ts'
import { keyOf } from '../state/name-key.ts'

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

/** Messages by `keyOf` vhost and queue. */
export type Backlogs = ReadonlyMap<string, number>

/** A RabbitMQ on two cores hands them out in a third of a second. */
const UNDER_WAY_MAX = 4_000
const PREFETCH_MIN = 20
/** The prefetch count of any shovel: a queue that holds no more is through at once. */
export const SHORT_MAX = 1_000

/**
 * How many messages the shovel of a queue may have under way from the RabbitMQ. Whatever clients ask of the RabbitMQ waits behind all of them, so queues that
 * nobody consumes share a small number, each by what it holds: they are through at about the same time.
 * Of queues that nobody consumes; those that are not named need no share.
 */
export function backlogShares(idle: Backlogs): ReadonlyMap<string, number> {
  const long = [...idle].filter(([, messages]) => messages > SHORT_MAX)
  const total = long.reduce((sum, [, messages]) => sum + messages, 0)
  const shareOf = (messages: number): number => Math.floor((UNDER_WAY_MAX * messages) / total)
  return new Map(long.map(([key, count]) => [key, Math.min(SHORT_MAX, Math.max(PREFETCH_MIN, shareOf(count)))]))
}

export async function backlogsHere(place: Place): Promise<Backlogs> {
  const records = [...place.app.metadata.queues()]
  const numbers = await queueNumbers(place, records, { contents: false, warnings: [] })
  return new Map(records.map(({ vhost, name, uid }) => [keyOf(vhost, name), numbers.get(uid)?.messagesReady ?? 0]))
}

export async function backlogsThere(old: OldBroker): Promise<Result<Backlogs, string>> {
  const queues = await old.queues()
  return queues.ok ? ok(new Map(queues.value.map((one) => [keyOf(one.vhost, one.name), one.messages]))) : queues
}
