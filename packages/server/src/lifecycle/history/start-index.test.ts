import { DiskFullError, SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { DiskRecovery } from './disk-recovery.ts'
import { storeStartIndex } from './start-index.ts'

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
  const dependencies = { disk, self: { id: 'a', incarnation }, contacts: ['b', 'c'], startRecord: {}, log: SILENT_LOG }
  const startIndex = await storeStartIndex(dependencies, { entries: [{ index: lastIndex }] })

  const metadata = {
    member: () => ({ incarnation: announced }),
    markedIndexOf: () => markedIndex,
    streams: () => [STREAM],
  }
  return {
    /** Resolves with the commands that were proposed, and the streams that became unverified. */
    async check({ isDiskFull = false } = {}) {
      const effects = []
      const propose = ({ kind }, done) => {
        effects.push(kind)
        done({ ok: true })
      }
      const markUnverified = async (name, file) => {
        if (isDiskFull) throw new DiskFullError('no space')
        effects.push(`${name} ${file}`)
      }
      await new DiskRecovery({ current: metadata, propose }, { markUnverified }, dependencies).checkMarkers(startIndex)
      return effects
    },
  }
}

test('a marker proves a loss only if it names an index beyond the recovered log (MARKER-1)', async () => {
  const intact = await start({ lastIndex: 10, markedIndex: 10 })
  expect(await intact.check()).toEqual([])

  const restored = await start({ lastIndex: 10, markedIndex: 11 })
  expect(await restored.check()).toEqual(['reportLogLoss', '7 cut'])
})

test('the index that a full disk has left makes the streams unverified, but proves no loss (MARKER-2)', async () => {
  const files = new Map()
  const first = await start({ lastIndex: 10, markedIndex: 11, files })
  await first.check({ isDiskFull: true })

  const second = await start({ lastIndex: 20, markedIndex: 19, incarnation: 3, announced: 2, files })

  expect(await second.check()).toEqual(['7 cut'])
  expect(files.size).toBe(0)
})

test('the index of a start that was never announced still proves a loss (MARKER-2)', async () => {
  const files = new Map()
  await start({ lastIndex: 10, files })

  const second = await start({ lastIndex: 20, markedIndex: 19, incarnation: 3, files })

  expect(await second.check()).toContain('reportLogLoss')
})

test('a node that has left a lineage proves no loss with a part of its new log', async () => {
  const lostHistory = Buffer.from('{"formatVersion":1}')
  const rejoining = await start({ lastIndex: 10, markedIndex: 19, lostHistory })

  expect(await rejoining.check()).toEqual([])
})

test('a start that has nothing to check removes the index of an interrupted one (MARKER-3)', async () => {
  const files = new Map()
  await start({ lastIndex: 10, files })
  await start({ lastIndex: 10, incarnation: 3, lostHistory: Buffer.from('{"formatVersion":1}'), files })

  const intact = await start({ lastIndex: 20, markedIndex: 19, incarnation: 4, announced: 3, files })

  expect(await intact.check()).toEqual([])
})
