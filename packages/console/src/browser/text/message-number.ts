/**
 * Short numbers for the messages of a queue. The API's index is the number of a range times 2^32, plus a count within
 * that range. The first range's messages are shown as `1`, `2` and so on, and the third range's as `3-1`, `3-2`.
 */

const EPOCH_INDEXES = 2 ** 32
const FIRST_EPOCH = 1

export function messageNumber(index: number): string {
  const epoch = Math.floor(index / EPOCH_INDEXES)
  const count = index % EPOCH_INDEXES
  return epoch === FIRST_EPOCH ? String(count) : `${epoch}-${count}`
}

/** Converts a message number to an index. Any other text, such as an index or a time, is returned unchanged. */
export function indexOfNumber(text: string): string {
  const [, epoch = FIRST_EPOCH, count] = /^\s*(?:(\d+)-)?(\d+)\s*$/.exec(text) ?? []
  if (count === undefined || Number(count) >= EPOCH_INDEXES) return text
  return String(Number(epoch) * EPOCH_INDEXES + Number(count))
}
