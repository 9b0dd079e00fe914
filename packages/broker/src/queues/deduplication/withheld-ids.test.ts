import { IndexRuns } from '@warren/queue'
import { expect, test } from 'vitest'
import type { Note } from '../records/notes/note-kinds.ts'
import type { QueueNotes } from '../records/notes/queue-notes.ts'
import { WithheldIds } from './withheld-ids.ts'

const PRESENT: Note = ['id 0 ', '+1 - a']
const OF_QUEUE: Note = ['id 1 ', '+2 - b']
const OF_EXCHANGE: Note = ['id 0 9', '+2 - b']
const LATER: Note = ['id 2 ', '+3 - c']
const WATERMARK: Note = ['delivered', '2 0:1']
const NOTES = [PRESENT, OF_QUEUE, OF_EXCHANGE, LATER, WATERMARK]
const EMPTY_MIRROR = { notes: new Map<string, string>(), lastIndex: 0 }

/** The messages 2 and 3 are missing. */
function open() {
  const stored: Note[] = []
  const notes = { set: (key: string, text: string) => stored.push([key, text]) } as unknown as QueueNotes
  const withheld = new WithheldIds()
  return { withheld, notes, stored, passed: withheld.withhold(NOTES, IndexRuns.of([2, 3]), EMPTY_MIRROR) }
}

test('the ids of a missing message are stored when it arrives, and only once (DEDUP-1)', () => {
  const { withheld, notes, stored, passed } = open()
  expect(passed).toEqual([PRESENT, WATERMARK])
  expect([1, 2, 2].map((index) => withheld.release(index, notes))).toEqual([false, true, false])
  expect([stored, withheld.isEmpty]).toEqual([[OF_QUEUE, OF_EXCHANGE], false])
})

test('a synchronised mirror stores the remaining ids, except those that the leader has replaced', () => {
  const { withheld, notes, stored } = open()
  withheld.supersede(OF_QUEUE[0])
  withheld.releaseAll(notes)
  expect([stored, withheld.isEmpty]).toEqual([[OF_EXCHANGE, LATER], true])
})

test.each([
  [[], NOTES],
  [[1], [OF_QUEUE, OF_EXCHANGE, LATER, WATERMARK]],
])('a new replication session withholds only the ids of its own missing messages: %j', (missing, passed) => {
  const { withheld, notes } = open()
  expect(withheld.withhold(NOTES, IndexRuns.of(missing), EMPTY_MIRROR)).toEqual(passed)
  expect(withheld.release(2, notes)).toBe(false)
})

test.each([
  ['keeps the id of a message that it has settled', '3 - c', 3, [LATER]],
  ['keeps an id that is valid without a message', '+3 - c', 2, [LATER]],
  ['withholds an id whose message never arrived', '3 - c', 2, []],
  ['withholds an id that it has for an earlier message', '1 - c', 3, []],
  ['withholds an id if it has another one for that index', '3 - d', 3, []],
])('a mirror that lacks a message %s (REPLICA-5)', (_name, ownText, lastIndex, passed) => {
  const mirror = { notes: new Map([[LATER[0], ownText]]), lastIndex }
  expect(new WithheldIds().withhold([LATER], IndexRuns.of([3]), mirror)).toEqual(passed)
})

test('the ids that one replica withholds do not affect another', () => {
  open()
  const other = new WithheldIds()
  expect(other.isEmpty).toBe(true)
  expect(other.withhold(NOTES, IndexRuns.of([9]), EMPTY_MIRROR)).toEqual(NOTES)
})
