import { expect, test } from 'vitest'
import { NOTES } from '../../../broker/src/queues/records/notes/note-kinds.ts'
import { FakeNotes } from '../../../broker/test-support/queue-fakes.ts'
import { ReleasedMessages } from './released-messages.ts'

/** The exchange's queue has the uid 9, and the plan has the lineage 2. */
const SENDER = '9.2'
const METADATA = { queueByUid: (uid: number) => ({ name: `q${uid}` }) }
const has = (floor: number, ...above: number[]) => ({ [SENDER]: { floor, above } })

/** The messages 4, 5 and 6 have the sequences 20, 21 and 22, and the targets 1 and 2. The snapshot ends with 5. */
function planned(): ReleasedMessages {
  const notes = new FakeNotes([[`${NOTES.releasePlan}20 2`, JSON.stringify([4, 5, 6].map((index) => [index, 1, 2]))]])
  const released = new ReleasedMessages()
  released.readPlans({ uid: 9, notes }, 5)
  return released
}

test('only the planned messages of the snapshot are remembered', () => {
  expect([3, 4, 5, 6].map((index) => planned().has(index))).toEqual([false, true, true, false])
})

test.each([
  ['both floors are above it', { 1: has(22), 2: has(22) }, []],
  ['one floor has just reached it', { 1: has(22), 2: has(21) }, ['q2']],
  ['one target has it above its floor', { 1: has(20, 22), 2: has(20, 21) }, ['q1']],
  ['one target has nothing from this exchange', { 1: has(22) }, ['q2']],
  ['no target has it', { 1: has(21) }, undefined],
])('the targets that lack a message follow from its sequence: %s', (_, received, missing) => {
  expect(planned().missingTargets(5, received, METADATA)).toEqual(missing)
})
