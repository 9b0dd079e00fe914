/** Which messages a job moves, and where to. The order is sent to the leader of the queue. */

import { fail, ok, type Result } from '@warren/kernel'
import { z } from 'zod'
import { MESSAGE_FILTER, type MessageFilter } from '../messages/message-view.ts'
import type { MoveDestination, MoveObstacle, SkipReason } from '../node/jobs.ts'
import { MESSAGE_RANGE } from '../registry/counted-range.ts'
import { exchangeName } from '../registry/fields.ts'

const SELECTION = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('indexes'), indexes: z.array(z.number()).readonly() }),
  z.object({ kind: z.literal('found'), filter: MESSAGE_FILTER }),
  // With a filter: the oldest `count` messages that match it.
  z.object({ kind: z.literal('first'), count: z.number(), filter: MESSAGE_FILTER.optional() }),
  z.object({ kind: z.literal('all') }),
])
export type MoveSelection = z.output<typeof SELECTION>

const DESTINATION = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('queue'), name: z.string() }),
  z.object({ kind: z.literal('exchange'), name: z.string(), routingKey: z.string().exactOptional() }),
  z.object({ kind: z.enum(['origin', 'nowhere']) }),
]) as z.ZodType<MoveDestination, MoveDestination>

/** `rate` is in messages per second. With `isDryRun`, the result is a `MoveForecast`. */
export const JOB_INPUT = z.object({ select: SELECTION, rate: z.number().optional(), isDryRun: z.boolean() })
export const MOVE_INPUT = JOB_INPUT.extend({ to: DESTINATION, isCopy: z.boolean() })

/**
 * ctl has no `user`. With `isLimited`, the permissions of the user apply to the destination of each message. `range`
 * limits the selection to the messages that a confirmed dry run has counted.
 */
export const MOVE_ORDER = MOVE_INPUT.extend({
  user: z.string().optional(),
  /** For the history of changes. */
  actor: z
    .object({ user: z.string(), protocol: z.string(), address: z.string(), connection: z.string(), client: z.string() })
    .optional(),
  isLimited: z.boolean(),
  range: MESSAGE_RANGE.optional(),
})
export type MoveOrder = z.output<typeof MOVE_ORDER>

/** The result of a request with `dry_run` in its body. Unlike `Effects`, it ignores the limits of the targets. */
export type MoveForecast = {
  readonly targets: readonly { readonly queue: string; readonly messages: number }[]
  /** The messages that would be deleted. */
  readonly deleted?: number
  /** The messages without a destination, by reason. */
  readonly skipped: { readonly [reason in MoveObstacle]?: number }
  readonly scanned: number
  /** False if the time limit ended the scan. */
  readonly end: boolean
}

/** Messages that do not match the filter were never selected, so they are no shortfall. */
export const SKIP_REASON_TEXTS: Readonly<Record<Exclude<SkipReason, 'not_matched'>, string>> = {
  no_origin: 'never dead-lettered, so the original queue is unknown',
  gone: 'the destination queue no longer exists',
  unroutable: 'not routed to any queue',
  refused: 'no write permission on the destination',
  invalid_deliver_at: 'the delayed-message exchange cannot read the x-deliver-at header',
  excluded: 'excluded by the selector of the destination queue',
  unacked: 'delivered to a consumer and not yet acknowledged',
  not_found: 'not in the queue',
}

export interface SelectionCriteria {
  readonly all?: boolean | undefined
  readonly first?: number | undefined
  readonly indexes?: readonly number[] | undefined
  readonly filter?: MessageFilter | undefined
}

/** Far more than anyone picks by hand, and small enough for one request between nodes. */
const INDEXES_MAX = 10_000

/** Shared by ctl and the HTTP API. `first` may be combined with a filter; any other combination is contradictory. */
export function parseSelection({ all, first, indexes, filter }: SelectionCriteria): Result<MoveSelection, string> {
  const isLimited = first !== undefined || filter !== undefined
  if (all === true) {
    return isLimited || indexes !== undefined
      ? fail('all cannot be combined with another selection')
      : ok({ kind: 'all' })
  }
  if (indexes !== undefined) {
    return isLimited ? fail('indexes cannot be combined with first or a filter') : indexSelection(indexes)
  }
  const problem = filter === undefined ? undefined : filterProblem(filter)
  if (problem !== undefined) return fail(problem)
  if (first === undefined) {
    return filter === undefined
      ? fail('select messages with all, first, indexes or a filter')
      : ok({ kind: 'found', filter })
  }
  if (!Number.isSafeInteger(first) || first < 1) return fail('first must be a positive integer')
  return ok({ kind: 'first', count: first, ...(filter === undefined ? {} : { filter }) })
}

function indexSelection(indexes: readonly number[]): Result<MoveSelection, string> {
  if (indexes.length === 0 || indexes.length > INDEXES_MAX)
    return fail(`indexes must list 1 to ${INDEXES_MAX} messages`)
  if (!indexes.every((index) => Number.isSafeInteger(index) && index >= 0)) {
    return fail('indexes must be non-negative integers')
  }
  return ok({ kind: 'indexes', indexes: [...new Set(indexes)] })
}

/** An empty criterion usually comes from an unset variable, and would match every message. */
function filterProblem({ contains, routingKey, headers }: MessageFilter): string | undefined {
  if (contains === undefined && routingKey === undefined && headers === undefined) return 'the filter is empty'
  if (contains === '') return 'contains must not be empty'
  const names = Object.keys(headers ?? {})
  if (headers !== undefined && (names.length === 0 || names.includes(''))) return 'a header filter must name a header'
  return undefined
}

type DestinationChoice = Partial<
  Record<'queue' | 'exchange' | 'routingKey', string | undefined> & Record<'origin' | 'nowhere', boolean | undefined>
>

/** Shared by ctl and the HTTP API, which word the errors. */
export function parseDestination(choice: DestinationChoice): Result<MoveDestination, 'notOne' | 'keyWithoutExchange'> {
  const { queue, exchange, routingKey, origin, nowhere } = choice
  if ([queue !== undefined, exchange !== undefined, origin, nowhere].filter(Boolean).length !== 1) return fail('notOne')
  if (exchange !== undefined) {
    return ok({ kind: 'exchange', name: exchangeName(exchange), ...(routingKey !== undefined && { routingKey }) })
  }
  if (routingKey !== undefined) return fail('keyWithoutExchange')
  return ok(queue === undefined ? { kind: origin === true ? 'origin' : 'nowhere' } : { kind: 'queue', name: queue })
}
