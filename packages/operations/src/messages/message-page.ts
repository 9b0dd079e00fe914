/** The request for a page of a queue's or a stream's messages, its limits and its result. */
import { z } from 'zod'
import { MESSAGE_FILTER, type MessageView } from './message-view.ts'

/** The time limit of one request. The response has the index at which to continue. */
export const SEARCH_MS = 200
/** A page ends when its payloads exceed this size. */
export const PAGE_BYTES_MAX = 1024 ** 2

export const MESSAGES_QUERY = MESSAGE_FILTER.extend({
  /** The first index to scan. Absent: the oldest message, or the newest with `isBackwards`. */
  from: z.number().optional(),
  /** Instead of `from`: an arrival time in milliseconds since 1970. */
  fromMs: z.number().optional(),
  isBackwards: z.boolean(),
  count: z.number(),
  bytesMax: z.number(),
  isBase64: z.boolean(),
})
export type MessagesQuery = z.output<typeof MESSAGES_QUERY>

export type MessagesPage = {
  readonly items: readonly MessageView[]
  /** The index to continue from; null at the end. */
  readonly next: number | null
  readonly scanned: number
  readonly end: boolean
}
