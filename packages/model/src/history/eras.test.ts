import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { startLineage } from '../builders.arbitrary.ts'
import { clusterOf, hare, mole, nodeDown, nodeUp, type Replica } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { begunAt, historyPointOf, isIdOfIndex } from './lineage.ts'

const ERA = 2 ** 32
/** A century at 100,000 metadata changes per second. */
const CENTURY = 100 * 365 * 86_400 * 100_000

function clusterAt(index: number): Replica {
  const replica = clusterOf(hare, mole)
  replica.index = index - 1
  replica.declareExchange('aged')
  return replica
}

function copyOf(replica: Replica): Replica {
  const copy = clusterOf()
  copy.metadata = Metadata.restore(replica.metadata.snapshot())
  copy.index = replica.index
  return copy
}

function historyOf(lineages: readonly { lineage: number; since: number }[], appliedIndex: number) {
  return { lineage: lineages.at(-1)?.lineage ?? 0, lineages, appliedIndex }
}

test.each([ERA, 2 * ERA, Math.ceil(CENTURY / ERA) * ERA])('queues are declared across index %i', (boundary) => {
  const replica = clusterAt(boundary - 2)
  const uids = ['a', 'b', 'c'].map((name) => replica.declareQueue(name).uid)
  const { metadata } = copyOf(replica)

  expect(uids.map((uid) => metadata.queueByUid(uid)?.name)).toEqual(['a', 'b', 'c'])
  expect(uids.map((uid) => historyPointOf(metadata, uid).index)).toEqual([boundary - 1, boundary, boundary + 1])
  expect(uids.filter((uid) => metadata.mayBeDeclaredLater(uid))).toEqual([])
})

test('a restart of its leader begins an epoch of an older queue', () => {
  const replica = clusterOf(hare, mole)
  replica.declareQueue('q', { leader: hare })
  replica.index = ERA + 5
  replica.do(nodeDown(hare, 1))
  replica.do(nodeUp(hare, 2))

  const id = replica.queue('q').epochs.at(-1).begunAt
  expect(historyPointOf(replica.metadata, id)).toEqual({ lineage: 0, index: replica.index })
  expect(isIdOfIndex(id, replica.index)).toBe(true)
  expect(isIdOfIndex(id, replica.index - 1)).toBe(false)
})

test('the ids of earlier releases keep their meaning, and no later id equals one (ERA-4)', () => {
  const highest = 2 ** 20 - 1
  const history = historyOf([{ lineage: highest, since: 10 }], 3 * ERA)

  expect(begunAt(history, ERA - 1)).toBe(2 ** 52 - 1)
  expect(historyPointOf(history, 2 ** 52 - 1)).toEqual({ lineage: highest, index: ERA - 1 })
  expect(historyPointOf(history, ERA + 5)).toEqual({ lineage: 1, index: 5 })
  expect(begunAt(historyOf([], ERA), ERA + 5)).toBeGreaterThanOrEqual(2 ** 52)
})

test('the derivation of tags is part of the stored format (ERA-2)', () => {
  const tagAt = (lineages, index) => Math.floor((begunAt(historyOf(lineages, index), index) - 2 ** 52) / ERA)

  expect(tagAt([], ERA)).toBe(607_549)
  expect(tagAt([], 2 * ERA)).toBe(232_058)
  expect(tagAt([{ lineage: 7, since: 10 }], ERA)).toBe(607_556)
  expect(tagAt([{ lineage: 607_549, since: ERA + 1 }], ERA + 2), 'the next free tag').toBe(232_059)
})

test('a lineage does not reuse the tag of an earlier era (ERA-1)', () => {
  // In era 2, this lineage would first choose the tag that the founding lineage had in era 1.
  const lineage = 983_040 - 607_549
  const replica = clusterAt(ERA + 99)
  const first = replica.declareQueue('first')
  replica.index = 2 * ERA + 98
  replica.do(startLineage(hare, { lineage }))
  const second = replica.declareQueue('second')

  expect(historyPointOf(replica.metadata, first.uid)).toEqual({ lineage: 0, index: ERA + 100 })
  expect(historyPointOf(replica.metadata, second.uid)).toEqual({ lineage, index: 2 * ERA + 100 })
})

test.each([ERA - 2, ERA + 50, 900 * ERA - 1])('sides that part at index %i give their queues different uids', (at) => {
  const [staying, left, right] = [clusterAt(at), clusterAt(at), clusterAt(at)]
  staying.declareExchange('same index')
  left.do(startLineage(hare, { lineage: 7 }))
  right.do(startLineage(mole, { lineage: 9 }))
  const uids = [staying, left, right].map((side) => side.declareQueue('q').uid)

  expect(new Set(uids).size).toBe(3)
  expect(uids.map((uid) => left.metadata.includes(historyPointOf(left.metadata, uid)))).toEqual([false, true, false])
  expect(uids.map((uid) => left.metadata.mayBeDeclaredLater(uid))).toEqual([false, false, true])
})

test('a side recognises a queue that the other side declared in the next era (ERA-3)', () => {
  const [lost, winner] = [clusterAt(ERA - 100), clusterAt(ERA - 100)]
  winner.do(startLineage(hare))
  lost.index = ERA + 4
  const { uid } = lost.declareQueue('q')

  expect(historyPointOf(winner.metadata, uid)).toEqual({ lineage: 0, index: ERA + 5 })
  expect(winner.metadata.mayBeDeclaredLater(uid)).toBe(false)
})

test.each([0, ERA - 1, 5 * ERA - 1, 5 * ERA])('a node that has applied index %i waits for a later queue', (index) => {
  const { uid } = clusterAt(5 * ERA).declareQueue('q')
  const metadata = index === 0 ? new Metadata() : clusterAt(index).metadata

  expect(metadata.mayBeDeclaredLater(uid)).toBe(true)
})

test('every later state of a history reads an id as the point at which it was made (ERA-1, ERA-2)', async () => {
  const step = fc.record({
    entries: fc.oneof(fc.integer({ min: 1, max: 3 }), fc.integer({ min: 1, max: 40 * ERA })),
    // Numbers that differ by a multiple of the step compete for the same tags.
    fork: fc.option(fc.integer({ min: 1, max: 50 }).map((multiple) => (multiple * 607_549) % 983_040)),
  })
  const property = fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
    const lineages = []
    const points = new Map()
    let index = 0
    for (const { entries, fork } of steps) {
      index += entries
      if (fork !== null) lineages.push({ lineage: fork, since: index })
      const history = historyOf(lineages, index)
      const id = begunAt(history, index)
      expect(id, 'below the uids of unlisted queues').toBeLessThan(2 ** 53 - 2 ** 48)
      points.set(id, { lineage: history.lineage, index })

      const restored = historyOf([...lineages], index)
      for (const [known, point] of points) expect(historyPointOf(restored, known)).toEqual(point)
    }
    expect(points.size).toBe(steps.length)
  })
  await fc.assert(property)
})
