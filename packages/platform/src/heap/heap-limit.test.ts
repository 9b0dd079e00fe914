import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

/** The process ids and heap limits, in MiB, of each start of a program with this watermark. */
function startsWith(watermarkMib: number, NODE_OPTIONS = '', args: readonly string[] = [], variables = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'warren-heap-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const program = join(folder, 'program.mjs')
  writeFileSync(
    program,
    `import { writeSync } from 'node:fs'
    import { heapFlagsFor, heapLimitBytes, restartWithFlags } from '${new URL('heap-limit.ts', import.meta.url)}'
    import { allocatorVariablesFor } from '${new URL('allocator.ts', import.meta.url)}'
    if (process.env.IS_SECURE_MODE) delete process.env.MALLOC_MMAP_THRESHOLD_
    process.env.STARTS = Number(process.env.STARTS ?? 0) + 1
    if (process.env.STARTS > 3) process.exit()
    const threshold = process.env.MALLOC_MMAP_THRESHOLD_
    writeSync(1, JSON.stringify({ id: process.pid, mib: heapLimitBytes() / 2 ** 20, threshold, arenas: process.env.MALLOC_ARENA_MAX }) + '\\n')
    restartWithFlags(heapFlagsFor(${watermarkMib} * 2 ** 20), allocatorVariablesFor(${watermarkMib} * 2 ** 20))`,
  )
  const output = execFileSync(process.execPath, [program, ...args], {
    encoding: 'utf8',
    env: { ...process.env, NODE_OPTIONS, MALLOC_ARENA_MAX: '4', ...variables },
  })
  return output.trim().split('\n').map(JSON.parse)
}

test('a watermark above the default heap starts the same process again with a heap that fits it', () => {
  const [first, ...later] = startsWith(20_000)
  expect(later).toEqual([{ id: first.id, mib: 30_000, arenas: '4' }])
})

test("a small watermark keeps the default heap, and an operator's limit is kept", () => {
  expect(new Set(startsWith(100).map(({ mib }) => mib)).size).toBe(1)
  expect(startsWith(20_000, '--max-old-space-size=300')).toMatchObject([{ mib: 300 }])
})

test.runIf(process.platform === 'linux')(
  'a small watermark makes glibc map large buffers, unless it has a threshold',
  () => {
    expect(startsWith(100).map(({ threshold }) => threshold)).toEqual([undefined, '262144'])
    expect(startsWith(100, '', [], { MALLOC_MMAP_THRESHOLD_: '1' })).toMatchObject([{ threshold: '1' }])
    expect(startsWith(100, '', [], { GLIBC_TUNABLES: 'glibc.malloc.mmap_threshold=1' })).toHaveLength(1)
  },
)

test.runIf(process.platform === 'linux')(
  'a process from which glibc removes the threshold starts again only once',
  () => {
    expect(startsWith(100, '', [], { IS_SECURE_MODE: '1' })).toHaveLength(2)
  },
)

test.runIf(process.platform === 'linux')('glibc gets two arenas at any watermark, unless it has a limit', () => {
  const unset = { MALLOC_ARENA_MAX: undefined }
  expect(startsWith(20_000, '', [], unset).map(({ arenas }) => arenas)).toEqual([undefined, '2'])
  const tuned = startsWith(20_000, '', [], { ...unset, GLIBC_TUNABLES: 'glibc.malloc.arena_max=8' })
  expect(tuned.map(({ arenas }) => arenas)).toEqual([undefined, undefined])
})

test('a process that names an inherited descriptor does not start again, which would close it', () => {
  expect(startsWith(20_000, '', ['--config', '/dev/fd/3'])).toHaveLength(1)
})
