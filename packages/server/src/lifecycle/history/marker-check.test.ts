import { DiskFullError, SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { MarkerCheck } from './marker-check.ts'

const STREAM = { uid: 7, syncSet: ['a'], quorum: [] }

/** Starts the node `a`, whose Raft log ends at `lastIndex`. `files` are those of its directory `streams`. */
async function start({ lastIndex, incarnation = 2, files = new Map() }) {
  const directory = {
    readFile: async (name) => files.get(name),
    replaceFile: async (name, bytes) => void files.set(name, bytes),
    list: async () => [...files.keys()],
    remove: async (name) => void files.delete(name),
    syncDirectory: async () => {},
  }
  const disk = { subdirectory: async () => directory }
  const dependencies = { disk, self: { id: 'a', incarnation }, contacts: ['b', 'c'], log: SILENT_LOG }
  const check = await MarkerCheck.open(dependencies, { entries: [{ index: lastIndex }] })

  const member = { running: true, incarnation: 1 }
  const featureFlags = new Set(['warren_0.6.0'])
  const metadata = { appliedIndex: 0, markedIndex: 0, featureFlags, member: () => member, streams: () => [STREAM] }
  const listeners = []
  const subscribe = (listener) => {
    listeners.push(listener)
    return () => {}
  }
  check.watch({ metadata, onEvents: subscribe, onRestored: () => () => {} })
  return {
    check,
    apply(appliedIndex, { markedIndex = metadata.markedIndex, ...changed }) {
      Object.assign(metadata, { appliedIndex, markedIndex })
      Object.assign(member, changed)
      for (const listener of listeners) listener()
    },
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

test('a marker from before the leader had applied the start of the node proves nothing (MARKER-1)', async () => {
  const { check, apply } = await start({ lastIndex: 10 })
  apply(11, { running: false })
  apply(12, {})
  apply(13, { running: true })
  apply(14, { markedIndex: 12 })
  expect(check.provesLoss, 'a marker that has not counted the node').toBe(false)

  apply(15, { markedIndex: 14 })
  expect(check.provesLoss, 'a marker that has').toBe(true)
})

test('the index that a full disk has left repeats the marks of the streams, but proves no loss (MARKER-2)', async () => {
  const files = new Map()
  const first = await start({ lastIndex: 10, files })
  first.apply(12, { markedIndex: 11 })
  await first.markStreams({ isDiskFull: true })

  const { check, apply, markStreams } = await start({ lastIndex: 20, incarnation: 3, files })
  apply(13, { incarnation: 2 })
  apply(20, { markedIndex: 19 })

  expect(check.provesLoss).toBe(false)
  expect(await markStreams()).toEqual(['7'])
})

test('the index of a start that was never announced still proves a loss (MARKER-2)', async () => {
  const files = new Map()
  await start({ lastIndex: 10, files })

  const { check, apply } = await start({ lastIndex: 20, incarnation: 3, files })
  apply(20, { markedIndex: 19 })

  expect(check.provesLoss).toBe(true)
})
