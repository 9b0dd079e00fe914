import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import {
  BLOCK_HEADER_BYTES,
  type BlockFile,
  type BlockOwner,
  findLaterBlock,
  sealBlock,
  validBlockBytes,
  validLargeBlockBytes,
} from './block.ts'
import { NO_PAUSE, STEP_BYTES } from './pause.ts'

const OWNER: BlockOwner = { id: 3, seed: 7, crc32 }

/** A file of zeroes with one block of eight bytes in it. */
function fileWithBlockAt(offset: number): BlockFile {
  const bytes = Buffer.alloc(2 * STEP_BYTES + 100)
  const payload = bytes.subarray(offset + BLOCK_HEADER_BYTES, offset + BLOCK_HEADER_BYTES + 8).fill('x')
  sealBlock(bytes.subarray(offset), [payload], BLOCK_HEADER_BYTES + payload.length, 1, OWNER)
  return { bytes, usedBytes: bytes.length, owner: OWNER }
}

test('a later block is found wherever it begins, also across two steps of the search', async () => {
  const from = 10
  for (const offset of [from, 500, ...[-5, -4, -3, -2, -1, 0, 1].map((by) => from + STEP_BYTES + by)]) {
    expect(await findLaterBlock(fileWithBlockAt(offset), from, NO_PAUSE)).toBe(offset)
  }
})

test('a search that finds nothing pauses at each step', async () => {
  let pauses = 0
  const found = await findLaterBlock(fileWithBlockAt(0), 1, async () => {
    pauses += 1
  })
  expect(found).toBe(-1)
  expect(pauses).toBe(3)
})

test('a large block is checked in steps, to its last byte', async () => {
  const blockBytes = 2 * STEP_BYTES + 100
  const bytes = Buffer.alloc(blockBytes + 50, 'x')
  sealBlock(bytes, [bytes.subarray(BLOCK_HEADER_BYTES, blockBytes)], blockBytes, 1, OWNER)
  let pauses = 0
  const check = () =>
    validLargeBlockBytes(bytes, 0, OWNER, async () => {
      pauses += 1
    })
  expect(await check()).toBe(blockBytes)
  expect(pauses).toBe(2)
  expect(validBlockBytes(bytes, 0, bytes.length, OWNER)).toBe(blockBytes)
  for (const at of [BLOCK_HEADER_BYTES, STEP_BYTES + 50, blockBytes - 1]) {
    bytes[at] = 0
    expect(await check()).toBe(0)
    bytes[at] = 'x'.charCodeAt(0)
  }
  expect(await validLargeBlockBytes(bytes.subarray(0, -51), 0, OWNER, NO_PAUSE)).toBe(0)
})
