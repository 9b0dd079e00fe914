import { ProducerTable } from '@warren/queue'
import { expect, test } from 'vitest'
import { QueueNotes } from '../../records/notes/queue-notes.ts'
import { ReturnsRecall } from './returns-recall.ts'

/** Recalls the note of message 1 at the wall time 9000, in a queue with a delivery limit of 2 and delays up to 500 ms. */
function recall(text: string, { isStored = true, isDeadLettering = true, isReady = true } = {}) {
  const events: string[] = []
  const notes = new QueueNotes(7, false, {}, new ProducerTable(1))
  notes.set('returns 1', text)
  const machine = {
    stored: { has: () => isStored },
    lastIndex: 1,
    returns: {
      max: 2,
      longestMs: 500,
      has: () => false,
      recall: (_index, returns) => events.push(`${returns} returns`),
    },
    endings: { isDeadLettering },
    pull: () => isReady,
    settle: () => events.push('dead-lettered'),
    restoreDelay: (_index, untilMs, group) => events.push(`group ${group} delayed until ${untilMs}`),
  }
  const queue = { machine, notes, pump: { writeSettlements() {} }, note: (key, text) => notes.set(key, text) }
  new ReturnsRecall(queue, { nowMs: 100, wallMs: 9000 }).recallSlice(1)
  return notes.get('returns 1') === undefined ? [...events, 'note deleted'] : events
}

test.each([
  ['is gone', '1', { isStored: false }, ['note deleted']],
  ['is at the delivery limit', '2', {}, ['2 returns']],
  ['is beyond the limit', '3', {}, ['3 returns', 'dead-lettered']],
  ['is beyond the limit without a dead-letter target', '3', { isDeadLettering: false }, ['3 returns']],
  ['is beyond the limit but not ready', '3', { isReady: false }, ['3 returns']],
  ['has reached the end of its delay', '1 9000 4', {}, ['1 returns']],
  ['is delayed', '1 9200 4', {}, ['1 returns', 'group 4 delayed until 300']],
  ['is delayed beyond the longest delay', '1 99000 4', {}, ['1 returns', 'group 4 delayed until 600']],
])('a new leader recalls a message that %s', (_, text, queue, expected) => {
  expect(recall(text, queue)).toEqual(expected)
})
