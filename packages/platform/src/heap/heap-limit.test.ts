import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

/** The process ids and heap limits, in MiB, of each start of a program with this watermark. */
function startsWith(watermarkMib: number, NODE_OPTIONS = '', args: readonly string[] = []) {
  const folder = mkdtempSync(join(tmpdir(), 'warren-heap-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const program = join(folder, 'program.mjs')
  writeFileSync(
    program,
    `import { writeSync } from 'node:fs'
    import { heapFlagsFor, heapLimitBytes, restartWithFlags } from '${new URL('heap-limit.ts', import.meta.url)}'
    writeSync(1, JSON.stringify({ id: process.pid, mib: heapLimitBytes() / 2 ** 20 }) + '\\n')
    restartWithFlags(heapFlagsFor(${watermarkMib} * 2 ** 20))`,
  )
  const output = execFileSync(process.execPath, [program, ...args], {
    encoding: 'utf8',
    env: { ...process.env, NODE_OPTIONS },
  })
  return output.trim().split('\n').map(JSON.parse)
}

test('a watermark above the default heap starts the same process again with a heap that fits it', () => {
  const [first, ...later] = startsWith(20_000)
  expect(later).toEqual([{ id: first.id, mib: 30_000 }])
})

test("a small watermark keeps the default heap, and an operator's limit is kept", () => {
  expect(startsWith(100)).toHaveLength(1)
  expect(startsWith(20_000, '--max-old-space-size=300')).toMatchObject([{ mib: 300 }])
})

test('a process that names an inherited descriptor does not start again, which would close it', () => {
  expect(startsWith(20_000, '', ['--config', '/dev/fd/3'])).toHaveLength(1)
})
