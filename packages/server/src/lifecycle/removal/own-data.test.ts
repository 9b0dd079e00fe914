// The starts of a provisional node. Its metadata and its file are lists of queue names.
import { expect, test, vi } from 'vitest'
import { OwnData } from './own-data.ts'

function provisionalNode(stored = {}, queues = []) {
  const identity = {
    now: { contacts: [], ...stored },
    keep: async (next) => {
      identity.now = next
    },
  }
  const metadata = new Set(queues)
  let file = []
  const log = { info: vi.fn() }
  const ownData = new OwnData({
    identity,
    log,
    whyNotConfigured: async () => [...metadata].find((name) => !file.includes(name)),
    hasOnlyDefaults: () => metadata.size === 0,
    hashOf: () => [...metadata].join(),
  })
  const start = async (names, { isInterrupted = false } = {}) => {
    file = names
    await ownData.beginImport(metadata)
    for (const name of names) metadata.add(name)
    if (!isInterrupted) await ownData.endImport(metadata)
    return (await ownData.whyDefinitionsAreKept(metadata)) === undefined
  }
  return { start, metadata, log }
}

test('SEPARATE-4: an unchanged file leaves the node without data of its own, also after an interrupted import', async () => {
  const { start } = provisionalNode()
  for (const isInterrupted of [true, false, true, false]) expect(await start(['a', 'b'], { isInterrupted })).toBe(true)
})

test.each([false, true])(
  "SEPARATE-4: the definitions that the file has lost are the node's own (interrupted import: %s)",
  async (isInterrupted) => {
    const { start } = provisionalNode()
    await start(['a', 'b'])
    expect(await start(['a'], { isInterrupted })).toBe(false)
    expect(await start(['a']), 'after another start').toBe(false)
  },
)

test('SEPARATE-4: so are the definitions that an older version has imported from an unknown file', async () => {
  const { start } = provisionalNode({ configuredHash: 'a,b' }, ['a', 'b'])
  expect(await start(['a'])).toBe(false)
})

test('a node whose definitions have all been deleted may import another file', async () => {
  const { start, metadata } = provisionalNode()
  await start(['a'])
  metadata.clear()
  expect(await start(['b'])).toBe(true)
})

test('SEPARATE-4: a node that 0.7.0 has started, or whose file has grown, has no data of its own', async () => {
  const { start } = provisionalNode({ configuredHash: 'a,b' }, ['a', 'b'])
  expect(await start(['a', 'b']), 'after the upgrade').toBe(true)
  expect(await start(['a', 'b', 'c']), 'with another queue').toBe(true)
})

test('the log says why a node keeps its definitions', async () => {
  const { start, log } = provisionalNode()
  await start(['a', 'b'])
  await start(['a'])
  expect(log.info).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('keeps its definitions'), { reason: 'b' })
})
