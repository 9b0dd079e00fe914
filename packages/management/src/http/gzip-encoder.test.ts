import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { gzipChunks, inflatedChunks } from './gzip-encoder.ts'

test.each([
  ['no chunks', []],
  ['empty chunks', ['', 'a', '']],
  ['large chunks', ['é'.repeat(100_000), 'queue\n'.repeat(50_000)]],
])('%s form one gzip member, and can be inflated one by one', async (_, chunks) => {
  const gzipped = await gzipChunks(chunks)
  expect(gunzipSync(gzipped.bytes).toString()).toBe(chunks.join(''))
  expect([...inflatedChunks(gzipped)].map(String)).toEqual(chunks)
})
