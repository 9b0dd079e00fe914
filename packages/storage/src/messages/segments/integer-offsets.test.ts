/** The two functions from which the buffer offsets of the message path are computed (decision 0048). */
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'

test('V8 represents a body size and an offset in a page as integers', () => {
  const program = `
    import { readU64 } from '@warren/codec'
    import { PageStore } from './page-store.ts'
    const pages = new PageStore(4096)
    const page = { number: 1_000_000 }
    const size = readU64(Buffer.of(0, 0, 0, 0, 0, 0, 4, 0), 0)
    const offset = pages.offsetIn(page, pages.positionOf(page, 64))
    console.log(JSON.stringify([size, %IsSmi(size), offset, %IsSmi(offset)]))`
  const flags = ['--allow-natives-syntax', '--input-type=module', '--eval', program]
  const output = execFileSync(process.execPath, flags, { cwd: import.meta.dirname, encoding: 'utf8' })
  expect(JSON.parse(output)).toEqual([1024, true, 64, true])
})
