import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import { fastCrc32 } from './fast-crc32.ts'

const BYTES = createHash('shake256', { outputLength: 1_100_000 }).digest()

test("the checksum equals zlib's for any length, alignment and seed", () => {
  // The lengths surround the smallest input that is folded, and the ends of the first two blocks.
  const edges = [20, 32_768, 49_152, 53_952, 58_752, 103_104, 1_048_576]
  const lengths = edges.flatMap((edge) => Array.from({ length: 41 }, (_, n) => edge - 20 + n))
  for (const [n, length] of lengths.entries()) {
    const input = BYTES.subarray(n, n + length)
    for (const seed of [undefined, 0xffff_ffff, BYTES.readUInt32LE(n)])
      expect(fastCrc32(input, seed), `${length} bytes, seed ${seed}`).toBe(crc32(input, seed))
  }
})

test('the input is not changed', () => {
  const input = Buffer.from(BYTES)
  fastCrc32(input, 7)
  expect(input.equals(BYTES)).toBe(true)
})

test('a runtime without WebAssembly gets the same checksum', () => {
  const program = `import { fastCrc32 } from ${JSON.stringify(new URL('fast-crc32.ts', import.meta.url))}
    delete globalThis.WebAssembly
    console.log(String(fastCrc32(Buffer.alloc(100_000, 'abc'))))`
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' })
  expect(Number(printed)).toBe(crc32(Buffer.alloc(100_000, 'abc')))
})
