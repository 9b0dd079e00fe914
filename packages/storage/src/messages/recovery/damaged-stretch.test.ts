import { expect, test } from 'vitest'
import {
  blankEntry,
  blockOf,
  damaged,
  messageEntry,
  noteEntry,
  settleEntry,
  testSegment,
} from '../../../test-support/messages/test-memory.ts'
import { BLOCK_HEADER_BYTES } from '../../block.ts'
import { ENTRY_KIND, KIND_NOTE, KIND_OPTIONAL_MIN, viewOf } from '../entries/entry.ts'
import { endOfDamaged, readStretch } from './damaged-stretch.ts'

const SEGMENT = testSegment()
/** The range starts at this offset. The expected offsets are relative to it. */
const FROM = 1000

const sealed = (entry: Buffer) => blockOf(SEGMENT, 1, entry).subarray(BLOCK_HEADER_BYTES)
const message = () => sealed(messageEntry([[7, 1]], 100))
const header = () => blockOf(SEGMENT, 1)
const noise = (bytes: number) => Buffer.alloc(bytes, 0xee)
/** The smallest entry, of a kind that a later version may write. */
const optional = () => sealed(blankEntry(12, KIND_OPTIONAL_MIN))

function withLength(length: number): Buffer {
  const entry = message()
  entry.writeUInt32BE(length)
  return entry
}

test.each([
  ['a message after one byte of noise', [noise(1), message()], 'damaged 0-1, intact 1'],
  ['a settle after noise', [noise(30), sealed(settleEntry(7, 1, [1, 1]))], 'damaged 0-30, intact 30'],
  ['the deletion of a note after noise', [noise(30), sealed(noteEntry(7, 1, 'key', ''))], 'damaged 0-30, intact 30'],
  ['a block after noise', [noise(30), header(), message()], 'damaged 0-30, intact 54'],
  ['less than a prefix at its end', [message(), noise(3)], 'intact 0, damaged 100-103'],
  ['an optional entry after a damaged one', [damaged(message()), optional()], 'damaged 0-100, intact 100'],
  ['a zeroed length', [withLength(0), message()], 'damaged 0-100, intact 100'],
  ['a length that is too small', [withLength(60), message()], 'damaged 0-100, intact 100'],
  ['a length that is too large', [withLength(160), message()], 'damaged 0-100, intact 100'],
  ['a length that leads to its last bytes', [withLength(198), message()], 'damaged 0-100, intact 100'],
  ['two damaged messages', [damaged(message()), damaged(message())], 'damaged 0-100, damaged 100-200'],
  ['a damaged message after noise', [noise(30), damaged(message()), message()], 'damaged 0-130, intact 130'],
  ['a damaged kind before a damaged message', [damaged(message(), ENTRY_KIND), damaged(message())], 'damaged 0-200'],
  ['an overlong message after a damaged one', [damaged(message()), withLength(101)], 'damaged 0-200'],
  ['an impossible note after a damaged message', [damaged(message()), blankEntry(40, KIND_NOTE, 9)], 'damaged 0-140'],
])('a range with %s is split into its intact and damaged parts', (_, parts, expected) => {
  const bytes = Buffer.concat([Buffer.alloc(FROM), ...parts])
  const found: string[] = []

  readStretch(
    { bytes, owner: SEGMENT.owner, from: FROM, to: bytes.length },
    (at) => found.push(`intact ${at - FROM}`),
    (at, end) => found.push(`damaged ${at - FROM}-${end - FROM}`),
  )

  expect(found.join(', ')).toBe(expected)
})

test.each([
  ['only its length is damaged', [withLength(60)]],
  ['other damage follows it', [damaged(message()), noise(50)]],
  ['its length leads beyond the damage', [damaged(withLength(500))]],
])('the end of a damaged message is found if %s', (_, parts) => {
  const bytes = Buffer.concat(parts)

  expect(endOfDamaged(viewOf(bytes), 0, bytes.length, SEGMENT.owner.seed)).toBe(100)
})
