import { execFileSync } from 'node:child_process'
import { closeSync, constants, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { LogThread } from './log-thread.ts'

function temporaryPath() {
  const directory = mkdtempSync(join(tmpdir(), 'warren-log-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return join(directory, 'log')
}

test('a blocked write does not block the caller, and each line is written or counted', async () => {
  // A write to a full pipe blocks, like one to a hung disk.
  const path = temporaryPath()
  execFileSync('mkfifo', [path])
  const descriptor = openSync(path, constants.O_RDWR)
  onTestFinished(() => closeSync(descriptor))
  let dropped = 0
  const write = new LogThread().open({ descriptor }, expect.unreachable, (lines) => (dropped += lines))
  const line = `${'x'.repeat(9_999)}\n`
  for (let i = 0; i < 1_000; i += 1) write(line)

  let bytes = 0
  const reader = new Socket({ fd: openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), writable: false })
  onTestFinished(() => void reader.destroy())
  reader.on('data', (chunk) => (bytes += chunk.length))
  await expect.poll(() => bytes).toBeGreaterThan(4_000_000)
  write(line)
  expect(dropped).toBeGreaterThan(500)
  await expect.poll(() => bytes / line.length + dropped).toBe(1_001)
})

test('a process that exits at once writes its lines first', () => {
  const path = temporaryPath()
  const program = `
    const { LogThread } = await import(${JSON.stringify(join(import.meta.dirname, 'log-thread.ts'))})
    const write = new LogThread().open({ path: ${JSON.stringify(path)}, rotation: { bytesMax: 0 } })
    for (const line of 'abc') write(line)
    process.exit()`
  execFileSync(process.execPath, ['--input-type=module', '--eval', program])
  expect(readFileSync(path, 'utf8')).toBe('abc')
})
