import type { LogIndex } from '@warren/kernel'
import { transactionSettings } from '@warren/model'
import { expect, test } from 'vitest'
import { PendingTransactions } from './pending-transactions.ts'

const SETTINGS = { ...transactionSettings([]), checkAfterMs: 100, checkIntervalMs: 50 }

test('a transaction keeps its messages and its place in the order after a check', () => {
  const pending = new PendingTransactions()
  for (const [at, id] of ['a', 'b', 'a', 'c', 'c'].entries()) pending.add(id, (at + 1) as LogIndex, at)
  const dueAt = (wallMs: number) => pending.takeDue(wallMs, 10, SETTINGS).map(({ id }) => id)
  expect([dueAt(99), dueAt(100), dueAt(101)]).toEqual([[], ['a'], ['b']])
  pending.add('a', 6 as LogIndex, 102)
  expect([...pending.values()]).toMatchObject([
    { id: 'a', first: 1, more: [3, 6], sinceMs: 0 },
    { id: 'b', first: 2, more: undefined, sinceMs: 1 },
    { id: 'c', first: 4, more: [5], sinceMs: 3 },
  ])
  expect(dueAt(150)).toEqual(['c', 'a'])
  pending.take('a')
  expect([pending.size, dueAt(200)]).toEqual([2, ['b', 'c']])
})

test('transactions stay intact when the slots of decided ones are reused or freed', () => {
  const pending = new PendingTransactions()
  const first = (serial: number) => (2 ** 32 + serial) as LogIndex
  for (const count of [3, 5_000, 3]) {
    const serials = Array.from({ length: count }, (_, serial) => serial)
    for (const serial of serials) pending.add(`t${serial}`, first(serial), serial)
    const taken = serials.map((serial) => pending.take(`t${serial}`))
    expect(taken.map((each) => [each?.first, each?.sinceMs])).toEqual(serials.map((serial) => [first(serial), serial]))
    expect(pending.size).toBe(0)
  }
})

test('an id that is used again begins a new transaction, which can grow after its check', () => {
  const pending = new PendingTransactions()
  pending.add('a', 1, 10)
  pending.add('a', 2, 10)
  pending.take('a')

  pending.add('a', 3, 20)
  expect(pending.get('a')).toMatchObject({ first: 3, more: undefined, sinceMs: 20 })

  pending.takeDue(200, 10, SETTINGS)
  pending.add('a', 4, 200)
  expect(pending.get('a')).toMatchObject({ first: 3, more: [4], sinceMs: 20 })
})

test('first checks take at most half of a batch, and repeated checks take turns', () => {
  const pending = new PendingTransactions()
  for (const [at, id] of ['a', 'b', 'c'].entries()) pending.add(id, at + 1, 0)
  const dueAt = (wallMs: number) => pending.takeDue(wallMs, 2, SETTINGS).map(({ id }) => id)

  for (const id of ['a', 'b', 'c']) expect(dueAt(100)).toEqual([id])
  expect(dueAt(150)).toEqual(['a', 'b'])
  expect(dueAt(150)).toEqual(['c'])
})

test('transactions from a clock that was ahead do not block later checks', () => {
  const pending = new PendingTransactions()
  const dueAt = (wallMs: number) => pending.takeDue(wallMs, 10, SETTINGS).map(({ id }) => id)
  pending.add('asked', 1, 1e9)
  pending.add('unasked', 2, 1e9 + 100)
  expect(dueAt(1e9 + 100)).toEqual(['asked'])

  pending.add('later', 3, 0)
  expect(dueAt(0)).toEqual([])
  expect(dueAt(100)).toEqual(['unasked', 'later', 'asked'])
})
