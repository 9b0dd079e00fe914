import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import {
  BLOCK_HEADER_BYTES,
  type BlockFile,
  type BlockOwner,
  findLaterBlock,
  isBlockHeader,
  isCutOff,
  ownersNamedIn,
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

/** Ten bytes of padding, and a block with the given payload size. By default the block ends at byte 42. */
function paddedBlock(payloadBytes = 8, id = OWNER.id): Buffer {
  const bytes = Buffer.alloc(10 + BLOCK_HEADER_BYTES + payloadBytes)
  sealBlock(bytes.subarray(10), [Buffer.alloc(payloadBytes)], bytes.length - 10, 1, { ...OWNER, id })
  return bytes
}

test('a block with a wrong magic is invalid, although the checksum does not cover the magic', () => {
  const bytes = paddedBlock().fill(0, 10, 11)

  expect(validBlockBytes(bytes, 10, bytes.length, OWNER)).toBe(0)
  expect(isBlockHeader(bytes, 10, OWNER)).toBe(false)
})

test('a block of another owner is invalid even if the seeds are equal', () => {
  expect(validBlockBytes(paddedBlock(8, 4), 10, 42, OWNER)).toBe(0)
})

test('a block that ends beyond the given range is invalid', () => {
  expect(validBlockBytes(paddedBlock(), 10, 41, OWNER)).toBe(0)
})

test('a block that claims to be shorter than its header is invalid', () => {
  const bytes = paddedBlock()
  bytes.writeUInt32BE(BLOCK_HEADER_BYTES - 1, 14)

  expect(validBlockBytes(bytes, 10, 42, { ...OWNER, isIntact: () => true })).toBe(0)
})

test.each([
  [8, 0, false],
  [0, 0, false],
  [8, 1, true],
  [0, 18, true],
])('a block with a payload of %i bytes that lacks %i bytes is cut off: %s', (payloadBytes, missing, expected) => {
  const bytes = paddedBlock(payloadBytes)

  expect(isCutOff(bytes.subarray(0, bytes.length - missing))).toBe(expected)
})

test('an owner id is taken only from a complete block header', () => {
  const header = paddedBlock(0).subarray(10)

  expect([...ownersNamedIn(header)]).toEqual([OWNER.id])
  expect([...ownersNamedIn(header.subarray(0, -1))]).toEqual([])
})

test('a file full of block headers yields only the first few owner ids', () => {
  const bytes = Buffer.concat(Array.from({ length: 50 }, (_, id) => paddedBlock(0, id)))

  expect([...ownersNamedIn(bytes)].slice(0, 2)).toEqual([0, 1])
  expect(ownersNamedIn(bytes).size).toBeLessThan(10)
})
