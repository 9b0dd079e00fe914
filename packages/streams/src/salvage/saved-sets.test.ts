import { expect, test } from 'vitest'
import { chunkOf } from '../../test-support/stream-fakes.ts'
import { SavedSets, summaryOf } from './saved-sets.ts'

const STREAM = { uid: 7, vhost: '/', name: 's', fork: { offset: 0, checksum: 1 } }
const summary = (first: number, messages: number) => ({
  contents: { 1: [[first, messages]] },
  messages,
  bytes: 10 * messages,
})

function twoFiles(): SavedSets {
  const sets = new SavedSets()
  sets.add('first', STREAM, summary(0, 2))
  sets.add('second', STREAM, summary(2, 3))
  return sets
}

test('a chunk without messages adds no offsets to a summary', () => {
  expect(summaryOf(chunkOf(4, [], [{ kind: 'offset', name: 'g', value: 1n }])).contents).toEqual({})
})

test('a file that is saved again counts once', () => {
  const sets = twoFiles()
  sets.add('second', STREAM, summary(2, 3))
  expect(sets.all()).toMatchObject([{ messages: 5, bytes: 50, isStarted: false }])
})

test('a removed file is subtracted from the totals of its set, but its offsets stay in the contents', () => {
  const sets = twoFiles()
  sets.remove('first')
  expect(sets.all()).toMatchObject([{ messages: 3, bytes: 30, isStarted: true, contents: { 1: [[0, 5]] } }])
  expect(sets.setOf('first')).toBeUndefined()
})

test('a file that another history overwrites moves to the set of that history', () => {
  const sets = twoFiles()
  sets.add('second', { ...STREAM, fork: { offset: 2, checksum: 2 } }, summary(2, 1))
  expect(sets.all().map((set) => set.files())).toEqual([['first'], ['second']])
})

test.each([
  ['takes the earlier fork of a later set', 3, [3, 3]],
  ['passes no fork on to a later set', 9, [5, 9]],
])('a set %s, in whichever order they are loaded', (_, laterIndex, expected) => {
  const forks = [5, laterIndex].map((index, at) => ({ index, offset: index, checksum: at, incarnation: at + 1 }))
  for (const order of [forks, forks.toReversed()]) {
    const sets = new SavedSets()
    for (const fork of order)
      sets.add(`file ${fork.checksum}`, { uid: 7, fork }, { contents: {}, messages: 1, bytes: 1 })

    expect(['file 0', 'file 1'].map((file) => sets.setOf(file).fork.index)).toEqual(expected)
  }
})
