/** Which messages a job moves, and where to. The order is sent to the leader of the queue. */

import { z } from 'zod'
import { MESSAGE_FILTER } from '../messages/message-view.ts'
import type { MoveDestination, MoveObstacle } from '../node/jobs.ts'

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

/** `rate` is in messages per second. A dry run only reports where the messages would go. */
export const JOB_INPUT = z.object({ select: SELECTION, rate: z.number().optional(), isDryRun: z.boolean() })
export const MOVE_INPUT = JOB_INPUT.extend({ to: DESTINATION, isCopy: z.boolean() })

/** ctl has no `user`. With `isLimited`, the permissions of the user apply to the destination of each message. */
export const MOVE_ORDER = MOVE_INPUT.extend({ user: z.string().optional(), isLimited: z.boolean() })
export type MoveOrder = z.output<typeof MOVE_ORDER>

/** The result of a dry run. */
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
