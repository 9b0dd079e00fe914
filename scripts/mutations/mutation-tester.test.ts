import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, test, vi } from 'vitest'
import { Journal } from './journal.ts'
import { MutationTester, roundsOf } from './mutation-tester.ts'
import { filesOf, kindOf, STAGES } from './stages.ts'
import { NO_MUTATION } from './switch.ts'
import { TimeMeter } from './time-meter.ts'

const SOURCE = 'packages/raft/src/x.ts'
const VIRTUAL = 'packages/raft/src/x.test.ts'
const REAL = 'packages/server/src/x.test.ts'
const IDENTITY = { sample: 'one', testFiles: { [VIRTUAL]: 'a', [REAL]: 'b' } }
let path: string

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-journal-'))
  const log = vi.spyOn(console, 'log').mockReturnValue()
  path = join(folder, 'journal.jsonl')
  return () => {
    log.mockRestore()
    rmSync(folder, { recursive: true })
  }
})

const probed = (id: string, file: string, cpuMs = 1) => ({ id, file, cpuMs, durationMs: cpuMs, reached: [0] })

/** A runner whose only test behaves as listed in successive runs. */
function runnerOf(file: string, runs: string[]) {
  const results = runs.map((run) => {
    if (run === 'starves in a hook') return { errors: ['Hook timed out in 5000ms.'], tests: [] }
    if (run === 'crashes') return { errors: ['Worker exited unexpectedly'], tests: [] }
    const errors = run === 'starves' ? [{ message: 'Test timed out in 5000ms.' }] : []
    return run === 'hangs' ? undefined : { errors: [], tests: [{ file, id: '1', isPassed: run === 'passes', errors }] }
  })
  return { run: vi.fn(async () => results.shift()) }
}

test('the nearest and then the shortest tests run first, as far as they fit into the time limit', () => {
  const tests = [
    probed('far', 'b/x.test.ts'),
    probed('too long', 'a/y.test.ts', 9000),
    probed('long', 'a/y.test.ts', 2000),
    probed('short', 'a/z.test.ts'),
    probed('own', 'a/x.test.ts', 1200),
  ]
  const rounds = roundsOf('a/x.ts', tests, 5000)
  expect(rounds.map((round) => round.map(({ id }) => id))).toEqual([['own'], ['short', 'long', 'far']])
})

test.each([
  ['caught', REAL, ['fails', 'passes', 'fails']],
  ['timeout', REAL, ['hangs', 'passes', 'hangs']],
  [undefined, REAL, ['fails', 'fails']],
  [undefined, REAL, ['fails', 'passes', 'passes']],
  [undefined, REAL, ['hangs', 'passes', 'passes']],
  [undefined, REAL, ['starves', 'passes', 'starves']],
  [undefined, REAL, ['starves in a hook', 'passes', 'starves in a hook']],
  ['caught', REAL, ['crashes', 'passes', 'crashes']],
  [undefined, VIRTUAL, ['fails', 'passes', 'passes']],
  [undefined, VIRTUAL, ['hangs', 'passes', 'passes']],
])('the verdict is %s if, with, without and with the mutation, %s %j', async (verdict, file, runs) => {
  const journal = new Journal(path, IDENTITY, false)
  journal.add({ kind: 'probe', files: [file], tests: [probed('1', file)] })
  const runner = runnerOf(file, runs)

  await new MutationTester(journal, 1000).test(runner, 0, SOURCE, [file])
  expect(journal.catches.get(0)?.verdict).toBe(verdict)
  expect(runner.run.mock.calls.map(([, mutation]) => mutation)).toEqual([0, NO_MUTATION, 0].slice(0, runs.length))
})

test('a resumed run repeats neither a probe nor a test that the mutation has survived', async () => {
  const journal = new Journal(path, IDENTITY, false)
  journal.add({ kind: 'probe', files: [VIRTUAL], tests: [probed('1', VIRTUAL)] })
  await new MutationTester(journal, 1000).test(runnerOf(VIRTUAL, ['passes']), 0, SOURCE, [VIRTUAL])
  appendFileSync(path, '{"kind":"interrupted wri')

  const runner = runnerOf(VIRTUAL, [])
  const tester = new MutationTester(new Journal(path, IDENTITY, true), 1000)
  await tester.probe(runner, [VIRTUAL], 1)
  await tester.test(runner, 0, SOURCE, [VIRTUAL])
  expect(runner.run).not.toHaveBeenCalled()
})

test('a resumed run forgets the results of a changed test file, and refuses changed code', () => {
  const journal = new Journal(path, IDENTITY, false)
  journal.add({ kind: 'catch', files: [VIRTUAL], number: 0, verdict: 'caught', detail: '' })
  journal.add({ kind: 'catch', files: [REAL], number: 1, verdict: 'caught', detail: '' })

  const testFiles = { ...IDENTITY.testFiles, [VIRTUAL]: 'changed' }
  expect([...new Journal(path, { ...IDENTITY, testFiles }, true).catches.keys()]).toEqual([1])
  expect(() => new Journal(path, { ...IDENTITY, sample: 'two' }, true)).toThrow('was written for other code')
})

test('each in-process test file is in one stage, and tests of real processes are in none', () => {
  const testFiles = [
    ['simulator', 'test/sim/raft.test.ts', ''],
    ['isolated', 'packages/mqtt/src/heap.test.ts', ''],
    ['processes', 'test/conformance/embedded.test.ts', 'await startBroker()'],
    ['processes', 'test/conformance/real.test.ts', 'await startCluster()'],
    ['exhaustive', 'packages/raft/src/long.test.ts', ''],
    ['mocking', REAL, ''],
    ['unit', VIRTUAL, ''],
  ].map(([project, file, text]) => ({ file, kind: kindOf(project, file, text) }))

  expect(STAGES.map((stage) => filesOf(stage, SOURCE, testFiles))).toEqual([
    [VIRTUAL],
    [REAL],
    ['packages/raft/src/long.test.ts'],
    ['test/conformance/embedded.test.ts'],
    ['packages/mqtt/src/heap.test.ts'],
    ['test/sim/raft.test.ts'],
  ])
})

test.each([
  ['waits for a CPU', { cpuMs: 5100, isBusy: true }, false],
  ['computes', { cpuMs: 7000, isBusy: true }, true],
  ['sleeps', { cpuMs: 5000, isBusy: false }, true],
])('for a process group that %s for a minute, %j, the timeout is %s', (_name, state, isExceeded) => {
  const meter = new TimeMeter({ cpuMs: 5000, isBusy: false })
  meter.add(state, 60_000)
  expect(meter.exceeds({ cpuMs: 1000, idleMs: 1000 })).toBe(isExceeded)
})
