import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'

const LINES = 50_000 // Of some 60 bytes: more than a pipe holds and what may wait in memory.
const PROGRAM = `
  const { openLog } = await import(${JSON.stringify(join(import.meta.dirname, 'logging.ts'))})
  const log = openLog({ level: 'info', format: 'text' })
  for (let i = 0; i < ${LINES}; i += 1) log.info('hello', { i })
  process.stderr.write('not held up')
  process.stdin.once('data', () => {
    log.info('last')
    process.exit(0)
  })`

let directory = ''
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'log-output-'))
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

function start(standardOutput: 'pipe' | number): ChildProcess {
  const flags = ['--no-warnings', '--input-type=module', '-e', PROGRAM]
  return spawn(process.execPath, flags, { stdio: ['pipe', standardOutput, 'pipe'] })
}

async function isNotHeldUp(child: ChildProcess): Promise<void> {
  let said = ''
  child.stderr?.on('data', (bytes: Buffer) => {
    said += bytes.toString()
  })
  await vi.waitFor(() => expect(said).toBe('not held up'), 20_000)
}

/** Every line is there, or counted where it was left out. */
function check(log: string): void {
  const lines = log.trimEnd().split('\n')
  const dropped = Number(/lines=(\d+)/.exec(log)?.[1])
  expect(lines.at(-1)).toContain('last')
  expect(dropped).toBeGreaterThan(1000)
  expect(lines.length - 2 + dropped).toBe(LINES)
  const kept = LINES - dropped
  expect(lines[kept - 1]).toMatch(new RegExp(` i=${kept - 1}$`))
  expect(lines[kept]).toContain('dropped')
}

test('a socket that nobody reads does not hold up the process; what was dropped is counted', async () => {
  const child = start('pipe') // Node makes a pair of sockets.
  await isNotHeldUp(child)
  if (child.stdout === null) throw new Error('no standard output')
  let log = ''
  child.stdout.setEncoding('utf8').on('data', (chunk) => {
    log += chunk
  })
  await vi.waitFor(() => expect(log).toContain('dropped'), 20_000)
  child.stdin?.write('end')
  await finished(child.stdout)
  check(log)
}, 60_000)

test('nor does a pipe that nobody reads, as the shell makes one', async () => {
  const path = join(directory, 'pipe')
  expect(spawnSync('mkfifo', [path]).status).toBe(0)
  const pipe = openSync(path, constants.O_RDWR)
  const child = start(pipe)
  await isNotHeldUp(child)
  const ended = new Promise<void>((resolve) => child.on('exit', () => resolve()))
  const reading = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK)
  closeSync(pipe)
  const log = new PipeReader(reading)
  await vi.waitFor(() => expect(log.more()).toContain('dropped'), 20_000)
  child.stdin?.write('end')
  await ended
  check(log.more())
  closeSync(reading)
}, 60_000)

class PipeReader {
  readonly #file: number
  #text = ''

  constructor(file: number) {
    this.#file = file
  }

  /** All that has come so far. */
  more(): string {
    const piece = Buffer.alloc(65_536)
    try {
      for (let bytes = 1; bytes > 0;) {
        bytes = readSync(this.#file, piece)
        this.#text += piece.toString('latin1', 0, bytes)
      }
    } catch {
      // EAGAIN: nothing there as yet.
    }
    return this.#text
  }
}
