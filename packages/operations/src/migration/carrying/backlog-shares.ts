/**
 * How many messages the shovel of a queue may have under way. Whatever clients ask of the RabbitMQ waits behind all of them, so queues that
 * nobody consumes share a small number, each by what it holds: they are through at about the same time.
 */
import type { Result } from '@warren/kernel'
import { ok } from '@warren/kernel'
import type { Place } from '../../peers/gather.ts'
import { queueNumbers } from '../../queues/queue-numbers.ts'
import type { Side } from '../migration-record.ts'
import { keyOf } from '../name-key.ts'
import type { OldBroker } from '../rabbitmq/old-broker.ts'

/** Messages by `keyOf` vhost and queue. */
export type Backlogs = ReadonlyMap<string, number>

/** A RabbitMQ on two cores takes them in a third of a second. */
const UNDER_WAY_MAX = 4_000
const PREFETCH_MIN = 20
/** That of any shovel: a queue that holds no more is through at once, and needs no share. */
const PREFETCH_MAX = 1_000

/** Of queues that nobody consumes; those that are not named need no share. */
export function backlogShares(idle: Backlogs): ReadonlyMap<string, number> {
  const long = [...idle].filter(([, messages]) => messages > PREFETCH_MAX)
  const total = long.reduce((sum, [, messages]) => sum + messages, 0)
  const shareOf = (messages: number): number => Math.floor((UNDER_WAY_MAX * messages) / total)
  return new Map(long.map(([key, count]) => [key, Math.min(PREFETCH_MAX, Math.max(PREFETCH_MIN, shareOf(count)))]))
}

/** On the side that is given up. */
export async function backlogsFor(place: Place, old: OldBroker, goal: Side): Promise<Result<Backlogs, string>> {
  if (goal === 'here') {
    const queues = await old.queues()
    return queues.ok ? ok(new Map(queues.value.map((one) => [keyOf(one.vhost, one.name), one.messages]))) : queues
  }
  const records = [...place.app.metadata.queues()]
  const numbers = await queueNumbers(place, records, { contents: false, warnings: [] })
  return ok(new Map(records.map(({ vhost, name, uid }) => [keyOf(vhost, name), numbers.get(uid)?.messagesReady ?? 0])))
}
