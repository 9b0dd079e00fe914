import type { LogIndex } from '@warren/kernel'
import { type TransactionOutcome, transactionSettings } from '@warren/model'
import { expect, test } from 'vitest'
import { TransactionTable } from './transaction-table.ts'

function tableWith(settings = {}) {
  const table = new TransactionTable({ ...transactionSettings([]), decisionTtlMs: 100, ...settings })
  let lastIndex = 0
  const apply = (id: string, outcome?: TransactionOutcome, atMs = 0) =>
    table.apply({ id, outcome }, ++lastIndex as LogIndex, atMs)
  const forget = (wallMs: number): number[] => {
    const removed: number[] = []
    table.forget(wallMs, (index) => removed.push(index))
    return removed
  }
  return { table, apply, forget }
}

test('the first decision takes all messages of its transaction, also later ones (TRANSACTION-1, TRANSACTION-2)', () => {
  const { table, apply } = tableWith()
  const results = [apply('t'), apply('u'), apply('t'), apply('t', 'commit', 7), apply('t', 'rollback'), apply('t')]
  const decision = { outcome: 'commit', index: 4, atMs: 7, open: 3, unreleased: 3 }
  expect(results).toEqual([true, true, true, true, false, true])
  expect([table.decided, table.pending.size]).toEqual([[1, 3, 6].map((index) => ({ index, decision })), 1])
})

test('an admitted decision may precede its messages, but not contradict a decision (STAGED-6)', () => {
  const { table, apply } = tableWith()
  const commit = { id: 't', outcome: 'commit' } as const
  expect([table.admit(commit), table.admit(commit, true)]).toEqual(['refused', 'taken'])
  apply('t', 'rollback')
  expect([table.admit(commit, true), table.decided]).toEqual(['refused', []])
})

test.each([
  [3_999_999, 'taken'],
  [4_000_000, 'refused'],
])('with %i pending transactions a new one is %s, and the others continue', (size, admittance) => {
  const { table, apply } = tableWith()
  apply('old')
  Object.defineProperty(table.pending, 'size', { value: size })
  const admit = (id: string, isAdmitted = false) => table.admit({ id, outcome: undefined }, isAdmitted)
  expect([admit('new'), admit('old'), admit('new', true)]).toEqual([admittance, 'taken', 'taken'])
})

test('decisions are forgotten in order when their time has passed', () => {
  const { table, apply, forget } = tableWith()
  for (let atMs = 1; atMs <= 9; atMs += 1) apply(`t${atMs}`, 'commit', atMs)
  expect([100, 101, 101, 103, 104, 200, 200].map(forget)).toEqual([[], [1], [], [2, 3], [4], [5, 6, 7, 8, 9], []])
  expect(table.decisions.size).toBe(0)
})

test('the oldest decisions beyond the limit are forgotten early', () => {
  const { apply, forget } = tableWith({ decisionsMax: 2 })
  for (const id of 'abcd') apply(id, 'commit')
  expect(forget(0)).toEqual([1, 2])
})

test('a decision stays until the removal of its messages is safe, and delays no other (TRANSACTION-3)', () => {
  const { table, apply, forget } = tableWith()
  apply('t')
  for (const id of 'tu') apply(id, 'commit')
  expect([forget(100), forget(100)]).toEqual([[3], []])
  table.decided[0].decision.open = 0
  expect(forget(100)).toEqual([2])
})

test('one call forgets at most 32,768 decisions', () => {
  const { apply, forget } = tableWith()
  for (let id = 0; id <= 32_768; id += 1) apply(String(id), 'commit')
  expect([forget(100).length, forget(100)]).toEqual([32_768, [32_769]])
})
