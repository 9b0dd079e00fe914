/** The part of a page that is needed to find its live messages. */
export interface LiveEntries {
  readonly view: DataView
  readonly liveMessages: number
  isLive(offset: number): boolean
}

/** Visits the live messages in offset order. `head` is the offset of the message head. */
import { ENTRY_COUNT, ENTRY_KIND, KIND_MESSAGE, MESSAGE_TARGETS, TARGET_BYTES } from '../entries/entry.ts'

export function forEachLive(page: LiveEntries, take: (at: number, head: number) => void): void {
  const { view } = page
  let left = page.liveMessages
  for (let at = 0; left > 0; at += view.getUint32(at)) {
    if (view.getUint8(at + ENTRY_KIND) !== KIND_MESSAGE || !page.isLive(at)) continue
    take(at, at + MESSAGE_TARGETS + view.getUint16(at + ENTRY_COUNT) * TARGET_BYTES)
    left -= 1
  }
}
