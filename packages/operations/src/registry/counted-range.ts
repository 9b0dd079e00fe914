/**
 * The position that a dry run reports for the messages that it has counted. A confirmed purge or move acts only on that
 * range of the queue, however many messages have arrived since.
 */
import { type MessageRange, UNACKED_SPANS_MAX } from '@warren/broker'
import { ok } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { z } from 'zod'
import { type ActionContext, type Outcome, refusal } from './action.ts'
import { type FoundEffects, type QueuePosition, queueObject } from './effects.ts'
import { objectText } from './effects-report.ts'

const NUMBER = z.int().nonnegative()
export const MESSAGE_RANGE = z.object({
  first: NUMBER,
  last: NUMBER,
  count: NUMBER,
  unacked: z
    .array(z.tuple([NUMBER, NUMBER]).readonly())
    .max(UNACKED_SPANS_MAX)
    .readonly()
    .optional(),
})

export const EMPTY_RANGE: MessageRange = { first: 1, last: 0, count: 0 }

export function positionOf(queue: QueueRecord, { first, last, count, unacked = [] }: MessageRange): QueuePosition {
  const position = [first, last, count, ...unacked.map((span) => span.join('-'))].join('.')
  return { uid: queue.uid, object: queueObject(queue), position }
}

/** Undefined for a request without a confirmation, and if the confirmed dry run could not count this queue. */
export function confirmedRange({ confirmed }: ActionContext, { uid }: QueueRecord): Outcome<MessageRange | undefined> {
  const position = confirmed?.positionOf(uid)
  if (position === undefined) return ok(undefined)
  const parts = position.split('.')
  const [first, last, count] = parts.map(Number)
  const unacked = parts.slice(3).map((span) => span.split('-').map(Number))
  const range = MESSAGE_RANGE.safeParse({ first, last, count, unacked })
  return range.success ? ok(range.data) : refusal('invalid', 'the confirmation is not one that a dry run has returned')
}

/** The effects on a queue whose leader has not counted its messages. */
export function uncounted(queue: QueueRecord): FoundEffects {
  const object = queueObject(queue)
  return {
    unknown: [
      {
        object,
        text: `the number of affected messages in ${objectText(object)}, because its leader is not responding`,
      },
    ],
    notes: ['Without a count, the action has no limit, and also affects the messages that arrive in the meantime.'],
  }
}

export function messagesText(count: number): string {
  return `${count.toLocaleString('en-US')} ${count === 1 ? 'message' : 'messages'}`
}

export function unackedNotes(count: number): readonly string[] {
  return count === 0 ? [] : [`${messagesText(count).replace(' ', ' unacknowledged ')} will stay in the queue.`]
}
