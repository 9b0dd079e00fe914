import { expect, test, vi } from 'vitest'
import { addVhost } from '../../../test-support/test-cluster.ts'
import { ProposalBook } from './proposal-book.ts'

function booked(isConfiguration = false) {
  const book = new ProposalBook({ proposer: 'a', pendingMax: 1 })
  return { book, pending: book.add(addVhost('v'), 1000, vi.fn(), isConfiguration) }
}

test('an entry of another proposer with the same number settles nothing', () => {
  const { book, pending } = booked()

  expect(book.take('b', pending.sequence)).toBeUndefined()
})

test('a configuration change is never sent to a later leader', () => {
  expect([...booked(true).book.due(9, 0)]).toEqual([])
})

test('a proposal fails and leaves the book at its deadline', () => {
  const { book, pending } = booked()
  book.tick(1000)

  expect(pending.done).toHaveBeenCalledTimes(1)
  expect(book.size).toBe(0)
})

test('behind a backlog of entries, only a change of a sync set outlasts its deadline', () => {
  const book = new ProposalBook({ proposer: 'test', pendingMax: 10 })
  const failed = []
  for (const kind of ['growSyncSet', 'shrinkSyncSet', 'addVhost']) book.add({ kind }, 100, () => failed.push(kind))

  book.tick(100, 10_000)
  expect(failed).toEqual(['addVhost'])
  book.tick(200, 0)
  expect(failed).toEqual(['addVhost', 'growSyncSet', 'shrinkSyncSet'])
})
