import { expect, test } from 'vitest'
import { PageLocation } from '../segments/addresses/page-location.ts'
import { EvictedMessages } from '../segments/evicted-messages.ts'
import { EvictedPage } from '../segments/evicted-page.ts'
import { Page } from '../segments/page.ts'
import { RunReader } from './run-reader.ts'

const FILE = Buffer.alloc(400_000, 'the quick brown fox jumps over a lazy dog')

/** Reads a page whose runs have `runBytes` each and lie at these file offsets. */
async function readPage(offsets: readonly number[], used: number, reader = new RunReader(), runBytes = 100) {
  const location = new PageLocation()
  for (const [run, offset] of offsets.entries()) location.add(run * runBytes, offset)
  const page = new Page(Buffer.alloc(offsets.length * runBytes), undefined)
  const reads: string[] = []
  let memory: ArrayBufferLike | undefined
  const read = async (target: Uint8Array, offset: number) => {
    reads.push(`${offset}-${offset + target.length}`)
    memory = target.buffer
    FILE.copy(target, 0, offset)
  }

  await reader.read(read, new EvictedPage({ location, used }, new EvictedMessages(0)), page)

  const expected = Buffer.concat(
    offsets.map((offset) => FILE.subarray(offset, offset + runBytes)),
    used,
  )
  return { reads, memory, page, isCorrect: page.buffer.subarray(0, used).equals(expected) }
}

test.each([
  ['runs with small gaps take one read', [100_000, 100_124, 100_300], 300, ['100000-100400']],
  ['a gap of 64 KiB is read along with its runs', [1000, 1124, 66_760], 300, ['1000-66860']],
  ['a larger gap is skipped', [1000, 1124, 66_761], 300, ['1000-1224', '66761-66861']],
  ['a run that lies earlier in the file takes its own read', [1000, 600], 200, ['1000-1100', '600-700']],
  ['a run after the last live message is not read', [1000, 1124, 1300], 200, ['1000-1224']],
  ['the read ends with the last live message', [1000, 1124, 1300], 150, ['1000-1174']],
])('%s', async (_, offsets, used, expected) => {
  const { reads, isCorrect } = await readPage(offsets, used)

  expect(reads).toEqual(expected)
  expect(isCorrect).toBe(true)
})

test('a page is read correctly after a smaller or a larger one', async () => {
  const reader = new RunReader()

  for (const runBytes of [100, 5000, 200]) {
    const { isCorrect } = await readPage([0, runBytes + 24], 2 * runBytes, reader, runBytes)
    expect(isCorrect).toBe(true)
  }
})

test('the buffer for runs with gaps is reused until the periodic call', async () => {
  const reader = new RunReader()
  const first = await readPage([0, 124], 200, reader)

  const second = await readPage([0, 124], 200, reader)
  reader.maintain()
  const third = await readPage([0, 124], 200, reader)

  expect(second.memory === first.memory).toBe(true)
  expect(third.memory === first.memory).toBe(false)
})

test('a single run is read directly into its page', async () => {
  const { memory, page } = await readPage([1000], 100)

  expect(memory === page.buffer.buffer).toBe(true)
})
