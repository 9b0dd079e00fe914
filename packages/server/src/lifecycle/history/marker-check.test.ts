import { DiskFullError, SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { MarkerCheck } from './marker-check.ts'

const STREAM = { uid: 7, syncSet: ['a'], quorum: [] }

/** Starts the node `a`, whose Raft log ends at `lastIndex`. `announced` is its incarnation in the metadata. `files` are those of its directory `streams`. */
async function start({
  lastIndex,
  markedIndex = 0,
  incarnation = 2,
  announced = 1,
  lostHistory = undefined,
  files = new Map(),
}) {
  const directory = {
    readFile: async (name) => files.get(name),
    replaceFile: async (name, bytes) => void files.set(name, bytes),
    list: async () => [...files.keys()],
    remove: async (name) => void files.delete(name),
    syncDirectory: async () => {},
  }
  const disk = { subdirectory: async () => directory, readFile: async () => lostHistory }
  const dependencies = { disk, self: { id: 'a', incarnation }, contacts: ['b', 'c'], log: SILENT_LOG }
  const check = await MarkerCheck.open(dependencies, { entries: [{ index: lastIndex }] })

  const metadata = {
    member: () => ({ incarnation: announced }),
    markedIndexOf: () => markedIndex,
    streams: () => [STREAM],
  }
  return {
    provesLoss: check.provesLoss(metadata),
    async markStreams({ isDiskFull = false } = {}) {
      const marked = []
      const markUnverified = async (name) => {
        if (isDiskFull) throw new DiskFullError('no space')
        marked.push(name)
      }
      await check.markStreams(metadata, { markUnverified })
      return marked
    },
  }
}

test('a marker proves a loss only if it names an index beyond the recovered log (MARKER-1)', async () => {
  const intact = await start({ lastIndex: 10, markedIndex: 10 })
  expect([intact.provesLoss, await intact.markStreams()]).toEqual([false, []])

  const restored = await start({ lastIndex: 10, markedIndex: 11 })
  expect([restored.provesLoss, await restored.markStreams()]).toEqual([true, ['7']])
})

test('the index that a full disk has left repeats the marks of the streams, but proves no loss (MARKER-2)', async () => {
  const files = new Map()
  const first = await start({ lastIndex: 10, markedIndex: 11, files })
  await first.markStreams({ isDiskFull: true })

  const { provesLoss, markStreams } = await start({
    lastIndex: 20,
    markedIndex: 19,
    incarnation: 3,
    announced: 2,
    files,
  })

  expect(provesLoss).toBe(false)
  expect(await markStreams()).toEqual(['7'])
})

test('the index of a start that was never announced still proves a loss (MARKER-2)', async () => {
  const files = new Map()
  await start({ lastIndex: 10, files })

  const { provesLoss } = await start({ lastIndex: 20, markedIndex: 19, incarnation: 3, files })

  expect(provesLoss).toBe(true)
})

test('a node that has left a lineage proves no loss with a part of its new log', async () => {
  const lostHistory = Buffer.from('{"formatVersion":1}')
  const { provesLoss, markStreams } = await start({ lastIndex: 10, markedIndex: 19, lostHistory })

  expect([provesLoss, await markStreams()]).toEqual([false, []])
})
