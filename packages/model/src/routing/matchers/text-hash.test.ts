import { expect, test } from 'vitest'
import { hashText, mixBits } from './text-hash.ts'

// The published FNV-1a test vectors. A different hash would move keys to other queues in an upgrade.
test.each([
  ['', 0x811c9dc5],
  ['a', 0xe40c292c],
  ['foobar', 0xbf9cf968],
])('the hash of %j is its mixed FNV-1a hash', (text, fnv) => {
  expect(hashText(text)).toBe(mixBits(fnv))
})
