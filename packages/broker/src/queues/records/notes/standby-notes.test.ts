import { EPOCH_INDEXES } from '@warren/kernel'
import { expect, test } from 'vitest'
import { A, B, NotedQueue, recordWith } from '../../../../test-support/queue-fakes.ts'
import { NOTES } from './note-kinds.ts'
import {
  isRebuiltAfterSiteChange,
  readReceived,
  receivedAtSiteChange,
  receivedText,
  takeOverStandby,
  withoutReceivedFrom,
} from './standby-notes.ts'

/** A replica that has received the messages 4, 6 and 8. */
function replica(text = receivedText(2, 3)) {
  const logged = new NotedQueue()
  logged.note(NOTES.standbyReceived, text)
  const log = { appendNote: (_uid, _epoch, _index, ...note) => logged.note(...note) }
  return { logged, log, recovered: { indexes: [4, 6, 8], lastIndex: 0, notes: new Map(logged.notes) } }
}

test.each([
  [3, 2],
  [4, 4],
])('RECEIVED-1: only a later message raises the received index (last index %i)', (lastIndex, index) => {
  expect(readReceived(replica().logged.notes, lastIndex)).toEqual({ index, hasHole: false })
})

test.each([
  [9, 8],
  [8, 6],
  [4, 0],
])('a replica that gives up the indexes from %i on has received up to %i', (from, index) => {
  const { recovered, log, logged } = replica()

  const { notes } = withoutReceivedFrom(1, recovered, from, log)

  expect(readReceived(notes, 8).index).toBe(index)
  expect([...logged.notes]).toEqual([...notes])
})

test('RECEIVED-2: the new leader stores the received index for this site change alone', () => {
  const { recovered, log, logged } = replica()

  const { notes } = takeOverStandby(recordWith(), recovered, { begunAt: 70 }, log)

  expect(receivedAtSiteChange(notes, 70)).toBe(8)
  expect(receivedAtSiteChange(notes, 71)).toBe(0)
  expect(notes.has(NOTES.standbyReceived)).toBe(false)
  expect([...logged.notes]).toEqual([...notes])
})

test.each([
  ['a site change', '2', undefined],
  ['a standby replica', '', { begunAt: 70 }],
])('a takeover without %s changes nothing', (_, text, change) => {
  const { recovered, log } = replica(text)

  expect(takeOverStandby(recordWith(), recovered, change, log)).toEqual(recovered)
})

test.each([
  ['lacks inherited messages', 3, [A, B], -1, true],
  ['is the first mirror after the change', 2, [A], 0, true],
  ['is a further mirror', 2, [A, B], 0, false],
  ['is added in a later epoch', 3, [A], 0, false],
])('only a mirror that the site change needs is rebuilt: one that %s', (_, epoch, syncSet, offset, isRebuilt) => {
  const notes = new Map([[NOTES.siteChange, '70 8 2']])

  expect(isRebuiltAfterSiteChange(recordWith({ epoch, syncSet }), notes, 2 * EPOCH_INDEXES + offset)).toBe(isRebuilt)
})
