/** Browses a stream. A message's index is its offset, and its arrival time is the time of its chunk. */
import type { PeekedMessage, StreamStatus } from '@warren/broker'
import { errorMessage, ok } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import { type Outcome, unavailable } from '../registry/action.ts'
import { askStream } from '../streams/stream-access.ts'
import { streamMessages } from '../streams/stream-messages.ts'
import { type MessagesPage, type MessagesQuery, PAGE_BYTES_MAX, SEARCH_MS } from './message-page.ts'
import { type MessageView, matchesFilter, messageView } from './message-view.ts'

/** A stream is read only forwards, so a backward search reads ranges of offsets that double up to this size. */
const RANGE_MAX = 16_384

type Read = (from: number, end: number) => AsyncIterable<PeekedMessage>

export async function scanStream(
  place: Place,
  queue: QueueRecord,
  query: MessagesQuery,
): Promise<Outcome<MessagesPage>> {
  const status = await askStream<StreamStatus>(place, queue, (stream, done) => stream.status(done))
  if (!status.ok) return status
  const [first, end] = [status.value.firstOffset, status.value.committed.endOffset]
  const { isBackwards, fromMs } = query
  let from = query.from ?? (isBackwards ? end : first)
  if (fromMs !== undefined) {
    const spec = { kind: 'timestamp', timeMs: isBackwards ? fromMs + 1 : fromMs } as const
    const found = await askStream<number>(place, queue, (stream, done) => stream.resolve(spec, done))
    if (!found.ok) return found
    from = isBackwards ? found.value - 1 : found.value
  }
  return reading(place, queue, (read) =>
    isBackwards
      ? scanBackwards(read, status.value, Math.min(from + 1, end), query)
      : scanForwards(read(Math.max(from, first), end), query),
  )
}

/** Applies `take` to a message while its content is valid. The result is undefined if the stream has no such message. */
export async function peekStream<Found>(
  place: Place,
  queue: QueueRecord,
  offset: number,
  take: (message: PeekedMessage) => Found,
): Promise<Outcome<Found | undefined>> {
  const status = await askStream<StreamStatus>(place, queue, (stream, done) => stream.status(done))
  if (!status.ok) return status
  if (offset < 0 || offset >= status.value.committed.endOffset) return ok(undefined)
  return reading(place, queue, async (read) => {
    for await (const message of read(offset, offset + 1)) return take(message)
    return undefined
  })
}

async function reading<Value>(
  { app }: Place,
  queue: QueueRecord,
  run: (read: Read) => Promise<Value>,
): Promise<Outcome<Value>> {
  const stream = app.streams.queue(queue)
  if (stream.kind !== 'stream') return unavailable(`'${queue.name}' is no longer a stream`)
  try {
    return ok(await run((from, end) => streamMessages(stream, { from, end }, app.streams.decompress)))
  } catch (error) {
    return unavailable(errorMessage(error))
  }
}

async function scanForwards(messages: AsyncIterable<PeekedMessage>, query: MessagesQuery): Promise<MessagesPage> {
  const endMs = performance.now() + SEARCH_MS
  const items: MessageView[] = []
  let [scanned, payloads] = [0, 0]
  for await (const message of messages) {
    if (items.length === query.count || payloads > PAGE_BYTES_MAX || (scanned > 0 && performance.now() > endMs))
      return { items, next: message.index, scanned, end: false }
    scanned += 1
    if (!matchesFilter(message, query)) continue
    const view = messageView(message, query)
    items.push(view)
    payloads += view.payload.length
  }
  return { items, next: null, scanned, end: true }
}

/** Returns the newest matches of the first range before `end` that has any. */
async function scanBackwards(
  read: Read,
  status: StreamStatus,
  end: number,
  query: MessagesQuery,
): Promise<MessagesPage> {
  const { firstOffset: first, committed } = status
  const endMs = performance.now() + SEARCH_MS
  const found: MessageView[] = []
  let [from, scanned, payloads] = [end, 0, 0]
  for (let range = query.count; from > first && found.length === 0 && performance.now() <= endMs; range *= 2) {
    const gap = committed.gaps?.find(([gapStart, gapEnd]) => gapStart < from && from <= gapEnd)
    const rangeEnd = gap?.[0] ?? from
    from = Math.max(first, rangeEnd - Math.min(range, RANGE_MAX))
    for await (const message of read(from, rangeEnd)) {
      scanned += 1
      if (!matchesFilter(message, query)) continue
      const view = messageView(message, query)
      found.push(view)
      payloads += view.payload.length
      while (found.length > query.count || (payloads > PAGE_BYTES_MAX && found.length > 1)) {
        const dropped = found.shift()
        payloads -= dropped?.payload.length ?? 0
        from = (dropped?.index ?? from) + 1
      }
    }
  }
  return { items: found.reverse(), next: from > first ? from - 1 : null, scanned, end: from <= first }
}
