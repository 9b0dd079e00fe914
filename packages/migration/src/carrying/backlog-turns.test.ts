import { expect, test } from 'vitest'
import { type Backlog, BacklogTurns } from './backlog-turns.ts'

const long = (key: string, more: Partial<Backlog> = {}): Backlog => {
  return { key, messages: 5_000, isConsumed: false, isGoing: false, ...more }
}
const GOING = ['a', 'b', 'c', 'd'].map((key) => long(key, { isGoing: true }))

test('long backlogs go a few at a time, short ones at once', () => {
  const all = [...['a', 'b', 'c', 'd', 'e', 'f'].map((key) => long(key)), long('short', { messages: 10 })]
  expect([...new BacklogTurns().waiting(all, 0)]).toEqual(['e', 'f'])
})

test('one that is through gives its place to the next', () => {
  const all = [long('a', { isGoing: true, messages: 0 }), ...GOING.slice(1), long('e'), long('f')]
  expect([...new BacklogTurns().waiting(all, 0)]).toEqual(['f'])
})

test('one that does not become shorter gives up its place, one that does keeps it', () => {
  const turns = new BacklogTurns()
  expect([...turns.waiting([...GOING, long('e'), long('f')], 0)]).toEqual(['e', 'f'])
  const later = GOING.map((one) => (one.key === 'a' ? one : { ...one, messages: 4_000 }))
  expect([...turns.waiting([...later, long('e'), long('f')], 60_000)]).toEqual(['f'])
})

test('a queue whose consumer has left does not wait', () => {
  const turns = new BacklogTurns()
  turns.waiting([...GOING, long('e', { isConsumed: true })], 0)
  expect([...turns.waiting([...GOING, long('e'), long('f')], 1)]).toEqual(['f'])
})
