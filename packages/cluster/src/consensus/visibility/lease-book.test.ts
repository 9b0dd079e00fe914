import type { NodeId } from '@warren/kernel'
import { expect, test } from 'vitest'
import { LeaseBook } from './lease-book.ts'

const LEASE_MS = 1000
const b = 'b' as NodeId
const c = 'c' as NodeId

function bookOf(options: { hasPredecessor: boolean }): LeaseBook {
  const book = new LeaseBook({ leaseMs: LEASE_MS, nowMs: 0, ...options })
  book.caughtUp(0)
  return book
}

function report(index: number, awaited = 0) {
  return { index, awaitedFrom: awaited, awaitedTo: awaited, stampMs: 0 }
}

test('seen is what everybody with a lease has applied, this node too', () => {
  const book = bookOf({ hasPredecessor: true })
  book.reported(b, report(7), true)
  book.reported(c, report(5), true)
  expect(book.advance(9, [b, c], 10)).toBe(true)
  expect(book.visibleIndex).toBe(5)
  book.reported(c, report(20), true)
  book.advance(6, [b, c], 10)
  expect(book.visibleIndex).toBe(6)
})

test('after an election everybody may have a lease, for as long as one lasts and a little longer (VISIBLE-3)', () => {
  const book = bookOf({ hasPredecessor: true })
  expect(book.advance(9, [b], LEASE_MS)).toBe(false)
  expect(book.advance(9, [b], LEASE_MS * 1.2)).toBe(true)
  expect(bookOf({ hasPredecessor: false }).advance(9, [b], 0)).toBe(true)
})

test('a member that applies nothing is waited for until its lease ends, however often it reports', () => {
  const book = bookOf({ hasPredecessor: false })
  book.reported(b, report(5), true)
  expect(book.renew(b, 0, 5, LEASE_MS)).toBe(true)
  for (let nowMs = 100; nowMs <= LEASE_MS; nowMs += 100) {
    book.reported(b, report(5), true)
    expect(book.renew(b, nowMs, 6, LEASE_MS)).toBe(false)
    book.advance(8, [b], nowMs)
    expect(book.visibleIndex).toBe(5)
  }
  expect(book.advance(8, [b], LEASE_MS * 1.2)).toBe(true)
})

test('who lacks what was answered without it gets no lease, but is waited for from then on (VISIBLE-4)', () => {
  const book = bookOf({ hasPredecessor: false })
  book.advance(8, [b], 0)
  book.reported(b, report(7), true)
  expect(book.renew(b, 0, 6, LEASE_MS)).toBe(false)
  expect(book.advance(9, [b], 1)).toBe(false)
  book.reported(b, report(8), true)
  expect(book.renew(b, 2, 6, LEASE_MS)).toBe(true)
})

test('nobody gets a lease of a leader that may lack what the one before has answered', () => {
  const book = new LeaseBook({ leaseMs: LEASE_MS, nowMs: 0, hasPredecessor: true })
  book.reported(b, report(7), true)
  expect(book.renew(b, 0, 0, LEASE_MS)).toBe(false)
  book.caughtUp(8)
  expect(book.renew(b, 0, 0, LEASE_MS)).toBe(false)
  book.reported(b, report(8), true)
  expect(book.renew(b, 0, 0, LEASE_MS)).toBe(true)
})

test('who waits is named once for each index that is reached', () => {
  const book = bookOf({ hasPredecessor: false })
  book.reported(b, { index: 9, awaitedFrom: 4, awaitedTo: 6, stampMs: 0 }, true)
  expect(book.takeAwaiting()).toEqual([])
  book.advance(5, [], 0)
  expect([book.takeAwaiting(), book.takeAwaiting()]).toEqual([[b], []])
  book.advance(7, [], 0)
  expect([book.takeAwaiting(), book.takeAwaiting()]).toEqual([[b], []])
})
