import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fail, ok } from '@warren/kernel'
import type { ControlFailure } from '@warren/rpc/client'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { type CapturedRun, captureRun } from '../../test-support/captured-run.ts'

const DOWN: ControlFailure = { kind: 'unreachable', host: 'hare', port: 25672, reason: 'refused', text: '' }
const BOOTING: ControlFailure = { kind: 'commandFailed', exitCode: 75, text: 'timed out' }
const STOPPED: ControlFailure = { kind: 'commandFailed', exitCode: 69, text: 'Error:\nrabbit_is_not_running' }
const UNTIL_IT_ANSWERS = "Waiting for erlang distribution on node 'rabbit@hare' while OS process '123' is running\n"
const UNTIL_IT_RUNS = "Waiting for applications 'rabbit_and_plugins' to start on node 'rabbit@hare'\n"

let home: string
/** What the pid file has, one look after the other; then what the last one had. */
let contents: (string | undefined)[]
/** How the node answers, one question after the other; then it runs. */
let answers: ControlFailure[]
let alive: number[]
/** What else happens while it sleeps. */
let asleep: () => void

beforeAll(() => {
  home = mkdtempSync(join(tmpdir(), 'ctl-'))
  writeFileSync(join(home, '.erlang.cookie'), 'SECRET\n', { mode: 0o400 })
})
afterAll(() => rmSync(home, { recursive: true, force: true }))
beforeEach(() => {
  contents = ['123\n']
  answers = []
  alive = [123]
  asleep = () => undefined
})

function wait(...argv: readonly string[]): Promise<CapturedRun> {
  return captureRun({
    argv: ['wait', ...argv],
    homeDirectory: home,
    processes: {
      readFile: () => (contents.length > 1 ? contents.shift() : contents[0]),
      isAlive: (id) => alive.includes(id),
      sleep: async () => asleep(),
    },
    executeControl: async ({ request }) => {
      expect(request).toMatchObject({ command: 'await_startup', options: { timeout: 1 } })
      const failure = answers.shift()
      return failure === undefined ? ok(undefined) : fail(failure)
    },
  })
}

test('wait follows a node from its pid file to its start', async () => {
  contents = [undefined, '99\n', '{"pid":123,"host":"hare"}\n'] // Not there, of an earlier life, and as Warren's nodes write it.
  answers = [DOWN, DOWN, BOOTING, BOOTING]
  expect(await wait('/run/pid')).toEqual({
    exitCode: 0,
    out: `Waiting for pid file '/run/pid' to appear\npid is 123\n${UNTIL_IT_ANSWERS}${UNTIL_IT_RUNS}Applications 'rabbit_and_plugins' are running on node 'rabbit@hare'\n`,
    err: '',
  })
  expect(await wait('--pid', '123', '-q')).toEqual({ exitCode: 0, out: '', err: '' })
})

test('wait ends with the process, and where the application was stopped', async () => {
  alive = []
  answers = [DOWN]
  expect(await wait('-P', '123')).toEqual({ exitCode: 69, out: UNTIL_IT_ANSWERS, err: 'Error:\nprocess_not_running\n' })
  // Another process of that node answers: the one that was started beside it has given up.
  expect(await wait('-P', '123')).toMatchObject({ exitCode: 69, err: 'Error:\nprocess_not_running\n' })
  alive = [123]
  answers = [STOPPED]
  const stopped = { exitCode: 69, out: UNTIL_IT_ANSWERS + UNTIL_IT_RUNS, err: 'Error:\nrabbit_is_not_running\n' }
  expect(await wait('-P', '123')).toEqual(stopped)
})

test('wait gives a file and a silent process ten seconds', async () => {
  const err = 'Error: operation wait on node rabbit@hare timed out. Timeout value used: 10000\n'
  answers = Array.from({ length: 1000 }, () => DOWN)
  expect(await wait('-P', '123')).toMatchObject({ exitCode: 75, err })
  contents = [undefined]
  expect(await wait('/run/pid')).toMatchObject({ exitCode: 75, err })
  contents = ['junk']
  expect(await wait('/run/pid')).toMatchObject({ exitCode: 69, err: 'Error:\n{:garbage_in_pid_file, "/run/pid"}\n' })
})

test('wait needs no cookie until the node has made one', async () => {
  const file = join(home, 'made-by-the-node')
  const noCookie = { exitCode: 78, err: expect.stringContaining(`Cookie file ${file} does not exist`) }
  expect(await wait('/run/pid', '--cookie-file', file)).toMatchObject(noCookie)
  contents = [undefined, '123\n']
  asleep = () => {
    if (contents.length === 1) writeFileSync(file, 'SECRET', { mode: 0o400 })
  }
  expect(await wait('/run/pid', '--cookie-file', file)).toMatchObject({ exitCode: 0, err: '' })
})

test('a wait that is in vain says what was missing last', async () => {
  const file = join(home, 'made-late')
  answers = Array.from({ length: 1000 }, () => DOWN)
  asleep = () => writeFileSync(file, 'SECRET', { mode: 0o600 })
  expect(await wait('-P', '123', '--cookie-file', file)).toMatchObject({ exitCode: 75 })
})

test('wait retries a TLS mismatch, because a starting node listens before it publishes its TLS files', async () => {
  const mismatch: ControlFailure = { kind: 'tlsMismatch', host: 'hare', port: 25672, text: 'the node requires TLS' }
  answers = [DOWN, mismatch, BOOTING]
  expect(await wait('-P', '123')).toMatchObject({ exitCode: 0, err: '' })
  answers = Array.from({ length: 1000 }, () => mismatch)
  expect(await wait('-P', '123')).toMatchObject({ exitCode: 69, err: expect.stringContaining(mismatch.text) })
})

test('wait wants either a file or a process id', async () => {
  expect((await wait()).err).toMatch(/^Error \(argument validation\): "No pid or pidfile specified"\n/)
  const both = await wait('/run/pid', '--pid', '1')
  expect(both.exitCode).toBe(64)
  expect(both.err).toMatch(/^Error \(argument validation\): "Cannot specify both pid and pidfile"\n/)
})
