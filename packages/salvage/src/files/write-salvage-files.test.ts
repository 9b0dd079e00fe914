import { MemoryDisk } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { SalvageStore } from './salvage-store.ts'
import { saveMessages } from './write-salvage-files.ts'

/** A log in which every record is one byte. */
const MESSAGE_LOG = {
  isInMemory: () => true,
  damage: new Set(),
  locate: () => {},
  located: { buffer: Buffer.of(7), recordStart: 0, contentEnd: 1 },
}

async function save(indexes: Float64Array, promotion?: string) {
  const [store, warn] = [await SalvageStore.open(new MemoryDisk()), vi.fn()]
  const dependencies = { store, crc32: () => 0, messageLog: MESSAGE_LOG, log: { ...SILENT_LOG, warn } }
  const facts = { vhost: '/', queue: 'q', leader: 'one', lineage: 4, uid: 9, comparedIn: 5, promotion }
  await saveMessages(dependencies, { title: 'a', facts, queue: { indexes, positions: indexes } }, 0, 0)
  return { entries: (await store.entries()).entries, warn }
}

test('a queue with very many gaps is saved in several files, in order and each message once', async () => {
  const indexes = Float64Array.from({ length: 5100 }, (_, at) => 2 * at + 1)

  const { entries } = await save(indexes)

  expect(entries.length).toBeGreaterThan(1)
  expect(entries.flatMap(({ facts }) => facts.runs.map(([first]) => first)).join()).toBe(indexes.join())
})

test.each([
  ['the promoted site', 'oldSite'],
  ['the losing side of a partition', undefined],
])('the warning about saved messages names %s', async (cause, promotion) => {
  const { warn } = await save(Float64Array.of(1), promotion)

  expect(warn.mock.calls[0][0]).toMatch(cause)
})
