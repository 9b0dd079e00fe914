import { sized } from '@warren/testkit/streams'
import { expect, test, vi } from 'vitest'
import { EntryChecker } from './entry-checker.ts'

/** Message annotations with an array of 1,000 nulls, which have no width, and a body. */
const ENTRY = sized(Buffer.from('005372c10e02a30178f000000005000003e840005375a00161', 'hex'))

test('a publisher waits for the next turn after several batches with many values without width', () => {
  const begin = vi.fn()
  const checker = new EntryChecker({ begin, broker: { config: { messageBytesMax: 100 }, timers: { soon: vi.fn() } } })
  for (let batch = 0; batch < 5; batch += 1) {
    expect(begin).not.toHaveBeenCalled()
    for (let i = 0; i < 1_000; i += 1) expect(checker.check(ENTRY, 0, ENTRY.length)).toBeUndefined()
    checker.endBatch()
  }
  expect(begin).toHaveBeenCalledOnce()
})
