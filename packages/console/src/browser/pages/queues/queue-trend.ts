/** The lengths that the queue list draws as a trend. */
import type { Queue } from '@warren/operations/types'

/** Returns the node's samples, oldest first, and then the current length. Empty if the trend is not known. */
export function trendOf({ messages, messages_details: details }: Queue): readonly number[] {
  if (messages === undefined) return []
  const earlier = (details?.samples ?? []).map(({ sample }) => sample).reverse()
  // A node without history repeats the current length as its only sample, which would show any backlog as level.
  const isRepeated = earlier.length === 1 && earlier[0] === messages
  return isRepeated && messages > 0 ? [] : [...earlier, messages]
}
