/** Describes the messages that wait in a queue now, so that a later purge or move can be limited to them. */
import type { QueueMachine, StoredMessage } from '@warren/queue'
import type { IndexSpan, LocalRequest, MessageRange } from '../../../queue-operations.ts'

/** A confirmation carries the spans in an HTTP header, in which this many take about 1 KiB. */
export const UNACKED_SPANS_MAX = 32
/** Bounds the work in one turn, because consumers without a prefetch limit can hold millions of messages. */
const EXAMINED_MAX = 4096

type CountedMachine = Pick<QueueMachine<LocalRequest>, 'stored' | 'readyCount' | 'delayed' | 'lastIndex'>

export function waitingRangeOf({ stored, readyCount, delayed, lastIndex }: CountedMachine): MessageRange {
  const [first = lastIndex + 1] = stored.waitingFrom(0, 1)
  const unacked: IndexSpan[] = []
  for (const index of stored.unackedNear(first, false, EXAMINED_MAX)) {
    const previous = unacked.at(-1)
    if (previous?.[1] === index - 1) unacked[unacked.length - 1] = [previous[0], index]
    else if (unacked.length < UNACKED_SPANS_MAX) unacked.push([index, index])
  }

  // The last span also covers the unacknowledged messages for which no span is left.
  const tail = unacked.pop()
  if (tail !== undefined) unacked.push([tail[0], stored.unackedNear(lastIndex, true, 1)[0] ?? tail[1]])
  return { first, last: lastIndex, count: readyCount + delayed.size, unacked }
}

/** Whether a consumer may have held the message when the range was counted. `peek` is called only within a span. */
export function wasUnacked(
  { unacked = [] }: MessageRange,
  index: number,
  peek: () => Pick<StoredMessage, 'state' | 'isRedelivered'> | undefined,
): boolean {
  const message = unacked.some(([first, last]) => index >= first && index <= last) ? peek() : undefined
  return message !== undefined && (message.isRedelivered || message.state !== 'ready')
}
