import { expect, test } from 'vitest'
import { checksumInSteps, checksumOf, joinChecksum } from './checksum.ts'
import { viewOf } from './entry.ts'

const of = (text: string, seed = 0): string => checksumOf(viewOf(Buffer.from(text)), 0, text.length, seed).toString(16)

test('checksums are those of XXH32', () => {
  // Of the reference implementation.
  expect(of('')).toBe('2cc5d05')
  expect(of('a')).toBe('550d7456')
  expect(of('Nobody inspects the spammish repetition')).toBe('e2293b2f')
  expect(of('', 0x9e3779b1)).toBe('36b78ae7')
})

test('any byte that changes is seen, wherever the range lies', () => {
  const bytes = Buffer.from(Array.from({ length: 90 }, (_, i) => (i * 73) & 255))
  const view = viewOf(bytes)
  for (let end = 40; end < 80; end += 1) {
    const before = checksumOf(view, 3, end, 5)
    for (let at = 0; at < bytes.length; at += 1) {
      bytes[at] = (bytes[at] as number) ^ 0x10
      expect(checksumOf(view, 3, end, 5) === before).toBe(at < 3 || at >= end)
      bytes[at] = (bytes[at] as number) ^ 0x10
    }
  }
})

test('joined checksums depend on each and on their order', () => {
  const join = (...sums: number[]): number => sums.reduce(joinChecksum, 1)
  const all = [join(1, 2), join(2, 1), join(1), join(1, 2, 0), join(0, 1, 2), join(0), 1]
  expect(new Set(all).size).toBe(all.length)
})

test.each([16, 31, 2_097_152, 2_097_175])('the checksum of %i bytes is the same in steps', async (bytes) => {
  const { buffer } = Buffer.alloc(bytes + 3, 'some text of 23 letters')
  const view = new DataView(buffer)
  const inSteps = await checksumInSteps(view, 3, bytes + 3, 0xfedcba98, async () => {})
  expect(inSteps).toBe(checksumOf(view, 3, bytes + 3, 0xfedcba98))
})
