import { expect, test } from 'vitest'
import { hare } from '../metadata.arbitrary.ts'
import { INITIAL_SITES } from '../schema/sites/site.ts'
import { placedQueue } from '../state/placement.arbitrary.ts'
import { nextEpoch } from '../state/placement.ts'
import { drawLineage, forkIndex, historyPointAt, includes, mayBeDeclaredLater, queueUid } from './lineage.ts'
import { epochsUpToSiteChange } from './node-life.ts'

const LINEAGES = [
  { lineage: 7, since: 10, node: hare },
  { lineage: 8, since: 20, node: hare },
]

test('the entry that starts a lineage belongs to it', () => {
  expect(historyPointAt(LINEAGES, 10).lineage).toBe(7)
})

test.each([
  [0, 9, true],
  [0, 10, false],
  [7, 19, true],
  [7, 20, false],
  [9, 5, false],
])('the history includes lineage %i at index %i: %s', (lineage, index, expected) => {
  expect(includes(LINEAGES, { lineage, index })).toBe(expected)
})

test('two histories fork where their lineages first differ', () => {
  expect(forkIndex(LINEAGES, [LINEAGES[0], { lineage: 9, since: 25 }])).toBe(20)
  expect(forkIndex(LINEAGES, LINEAGES)).toBe(Number.POSITIVE_INFINITY)
})

test('a queue of an earlier lineage cannot be declared later', () => {
  expect(mayBeDeclaredLater({ lineage: 8, lineages: LINEAGES, appliedIndex: 30 }, queueUid({ lineage: 7 }, 40))).toBe(
    false,
  )
})

test('a drawn lineage fits 20 bits', () => {
  expect(drawLineage({ below: (bound) => bound - 1 }, [])).toBeLessThan(2 ** 20)
})

test('a drawn lineage differs from the earlier ones', () => {
  expect(drawLineage({ below: () => 6 }, LINEAGES)).toBe(9)
  expect(drawLineage({ below: (bound) => bound - 1 }, [{ lineage: 2 ** 20 - 1, since: 5 }])).toBe(1)
})

test.each([
  [undefined, 2],
  [2, 3],
  [4, 5],
  [5, 2],
])('with a site change in epoch %s, a full list of epochs drops epoch %i', (changedIn, dropped) => {
  const { replica, queue } = placedQueue({ mirrors: 'b' })
  const numbers = [2, 3, 4, 5, 6, 7, 8, 9]
  const epochs = numbers.map((epoch) => ({ epoch, begunAt: epoch, leader: 'a' }))
  replica.state.sites = {
    ...INITIAL_SITES,
    lastChange: changedIn && { begunAt: changedIn, isPlanned: false, isPromoted: true },
  }

  const next = nextEpoch(replica.state, { ...queue, epoch: 9, epochs }, { successor: 'b', index: 99 })

  expect(next.epochs.map(({ epoch }) => epoch)).toEqual([...numbers.filter((epoch) => epoch !== dropped), 10])
})

test('no epochs are kept for a site change that no recorded epoch precedes', () => {
  const queue = { ...placedQueue({}).queue, epochs: [{ epoch: 2, begunAt: 5, leader: 'a' }] }

  expect(epochsUpToSiteChange(queue, { begunAt: 5, isPlanned: true, isPromoted: false })).toEqual([])
})
