import { expect, test } from 'vitest'
import { blankEntry, blockOf, testSegment } from '../../../test-support/messages/test-memory.ts'
import { isEntryBlockIntact } from './entry-block.ts'

const segment = testSegment()
const isIntact = (block: Buffer): boolean => isEntryBlockIntact(block, 0, block.length, segment.owner)

test('a block may end with an entry that is only a prefix', () => {
  expect(isIntact(blockOf(segment, 1, blankEntry(12, 128)))).toBe(true)
})

test('a block that ends in the middle of a length is not intact, even at the end of the file', () => {
  expect(isIntact(Buffer.concat([blockOf(segment, 1, blankEntry(12, 128)), Buffer.alloc(2)]))).toBe(false)
})

test('a block with an entry shorter than a prefix is not intact, whatever its checksums', () => {
  const short = Buffer.alloc(11)
  short.writeUInt32BE(11)
  expect(isIntact(blockOf(segment, 1, short, blankEntry(12, 128)))).toBe(false)
})
