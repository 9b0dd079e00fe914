/**
 * How many messages the shovel of a queue may have under way from the RabbitMQ. Whatever clients ask of the RabbitMQ waits behind all of them, so queues that
 * nobody consumes share a small number, each by what it holds: they are through at about the same time.
 */
import type { Result } from '@warren/kernel'
import { ok } from '@warren/kernel'
import type { Place } from '@warren/operations'
import { queueNumbers } from '@warren/operations'
import type { OldBroker } from '../rabbitmq/old-broker.ts'
import { keyOf } from '../state/name-key.ts'

/** Messages by `keyOf` vhost and queue. */
export type Backlogs = ReadonlyMap<string, number>

/** A RabbitMQ on two cores hands them out in a third of a second. */
const UNDER_WAY_MAX = 4_000
const PREFETCH_MIN = 20
/** The prefetch count of any shovel: a queue that holds no more is through at once. */
export const SHORT_MAX = 1_000

/** Of queues that nobody consumes; those that are not named need no share. */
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
