/**
 * Decides which queues without consumers must wait before their backlog is moved. A RabbitMQ that writes to hundreds of
 * queues at once syncs each for a few messages, which stalls its clients for seconds, so only a few long backlogs move
 * at a time.
 */
import { ok, type Result } from '@warren/kernel'
import { type Place, queueNumbers } from '@warren/operations'
import type { RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { keyOf } from '../state/migration-exchanges.ts'

export interface Backlog {
  readonly key: string
  readonly messages: number
  readonly isConsumed: boolean
  /** Whether its shovel already points to the migration's destination. */
  readonly isGoing: boolean
}

const AT_ONCE = 4
/**
 * A backlog that has not shrunk for this long loses its slot. The destination may be refusing it, or publishers
 * refilling it.
 */
const STUCK_MS = 15_000

export class BacklogTurns {
  readonly #going = new Map<string, { readonly least: number; readonly sinceMs: number }>()
  /** The consumers of these queues may be on the other side and not be visible yet. */
  readonly #consumed = new Set<string>()

  /** The keys of the queues that must wait. A queue that has started is never held again. */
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

/** Message counts by `keyOf` vhost and queue. */
type Backlogs = ReadonlyMap<string, number>

/** RabbitMQ on two cores delivers this many messages in a third of a second. */
const UNDER_WAY_MAX = 4_000
const PREFETCH_MIN = 20
/** The default prefetch count of a shovel. A queue with no more messages than this is moved at once. */
const SHORT_MAX = 1_000

/**
 * How many unacknowledged messages the shovel of each queue without consumers may take from RabbitMQ. Clients' requests
 * wait behind all of them, so these queues share a small total in proportion to their length, and finish at about the
 * same time. Queues that are not in the result need no share.
 */
export function backlogShares(idle: Backlogs): ReadonlyMap<string, number> {
  const long = [...idle].filter(([, messages]) => messages > SHORT_MAX)
  const total = long.reduce((sum, [, messages]) => sum + messages, 0)
  const shareOf = (messages: number): number => Math.floor((UNDER_WAY_MAX * messages) / total)
  return new Map(long.map(([key, count]) => [key, Math.min(SHORT_MAX, Math.max(PREFETCH_MIN, shareOf(count)))]))
}

export async function backlogsOnWarren(place: Place): Promise<Backlogs> {
  const records = [...place.app.metadata.queues()]
  const numbers = await queueNumbers(place, records, { contents: false, warnings: [] })
  return new Map(records.map(({ vhost, name, uid }) => [keyOf(vhost, name), numbers.get(uid)?.messagesReady ?? 0]))
}

export async function backlogsOnRabbitmq(rabbitmq: RabbitmqApi): Promise<Result<Backlogs, string>> {
  const queues = await rabbitmq.queues()
  return queues.ok ? ok(new Map(queues.value.map((one) => [keyOf(one.vhost, one.name), one.messages]))) : queues
}
