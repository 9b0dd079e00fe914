/**
 * Scans the messages of a queue on its leader. The scan yields regularly, so that it delays neither clients nor
 * heartbeats.
 */

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { MessagePeek, PeekedMessage } from '@warren/broker'
import type { LogIndex } from '@warren/kernel'
import { z } from 'zod'
import { isWanted, MESSAGE_FILTER, type MessageView, messageView } from './message-view.ts'

/** The time limit of one request. The response has the index at which to continue. */
const SEARCH_MS = 200
const SLICE_MS = 4
const INDEXES_AT_ONCE = 256
/** A page ends when its payloads exceed this size. */
const PAGE_BYTES_MAX = 1024 ** 2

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

export async function scanMessages(peek: MessagePeek, query: MessagesQuery): Promise<MessagesPage> {
  const { isBackwards, count } = query
  const endMs = performance.now() + SEARCH_MS
  let pauseMs = performance.now() + SLICE_MS
  const items: MessageView[] = []
  let scanned = 0
  let payloads = 0
  for (let from = await firstIndex(peek, query); ; ) {
    const indexes = peek.near(from, isBackwards, INDEXES_AT_ONCE)
    for (const index of indexes) {
      const isOver = scanned > 0 && performance.now() > endMs
      if (items.length === count || payloads > PAGE_BYTES_MAX || isOver)
        return { items, next: index, scanned, end: false }
      const view = await peekMessage(peek, index, (message) =>
        isWanted(message, query) ? messageView(message, query) : undefined,
      )
      scanned += 1
      if (view !== undefined) {
        items.push(view)
        payloads += view.payload.length
      }
      if (performance.now() < pauseMs) continue
      await nextTurn()
      pauseMs = performance.now() + SLICE_MS
    }
    const last = indexes.at(-1)
    if (last === undefined || indexes.length < INDEXES_AT_ONCE) return { items, next: null, scanned, end: true }
    from = isBackwards ? last - 1 : last + 1
  }
}

/** Applies `take` to a message while its content is valid. Resolves to undefined if the message is not in the queue. */
export function peekMessage<Found>(
  peek: MessagePeek,
  index: LogIndex,
  take: (message: PeekedMessage) => Found,
): Promise<Found | undefined> {
  return new Promise((resolve, reject) => {
    peek.read(index, (message) => {
      try {
        resolve(message === undefined ? undefined : take(message))
      } catch (error) {
        reject(error)
      }
    })
  })
}

async function firstIndex(peek: MessagePeek, { from, fromMs, isBackwards }: MessagesQuery): Promise<number> {
  if (fromMs === undefined) return from ?? (isBackwards ? Number.POSITIVE_INFINITY : 0)
  return isBackwards ? (await firstArrivedFrom(peek, fromMs + 1)) - 1 : firstArrivedFrom(peek, fromMs)
}

/**
 * The lowest index of a message that arrived at `timeMs` or later, or an index past the last message. The search is
 * binary, because arrival times ascend with the index.
 */
export async function firstArrivedFrom(peek: MessagePeek, timeMs: number): Promise<number> {
  let low = peek.near(0, false, 1)[0] ?? 0
  let high = (peek.near(Number.POSITIVE_INFINITY, true, 1)[0] ?? 0) + 1
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    const [index] = peek.near(middle, false, 1)
    const arrivedMs = index === undefined ? undefined : await peekMessage(peek, index, (message) => message.arrivedMs)
    if (index === undefined || arrivedMs === undefined || arrivedMs >= timeMs) high = middle
    else low = index + 1
  }
  return low
}
