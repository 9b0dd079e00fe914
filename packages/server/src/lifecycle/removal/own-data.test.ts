// The starts of a provisional node. Its metadata is a list of queue names, and a file's content is its hash.
import { expect, test } from 'vitest'
import { OwnData } from './own-data.ts'

function provisionalNode(stored = {}, queues = []) {
  const identity = {
    now: { contacts: [], ...stored },
    keep: async (next) => {
      identity.now = next
    },
  }
  const metadata = new Set(queues)
  let file = ''
  const ownData = new OwnData({
    identity,
    hasDefinitionsFile: true,
    readFileHash: async () => file,
    hasOnlyDefaults: () => metadata.size === 0,
    hashOf: () => [...metadata].join(),
  })
  const start = async (names, { isInterrupted = false } = {}) => {
    file = names.join()
    await ownData.beginImport(metadata)
    for (const name of names) metadata.add(name)
    if (!isInterrupted) await ownData.endImport(metadata, file)
    return ownData.isOnlyConfigured(metadata)
  }
  return { start, metadata }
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
