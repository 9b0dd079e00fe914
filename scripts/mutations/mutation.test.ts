import { stripTypeScriptTypes } from 'node:module'
import { resolve } from 'node:path'
import { parseAst } from 'rolldown/parseAst'
import { expect, onTestFinished, test, vi } from 'vitest'
import { drawMutations, findMutations, instrument } from './mutation.ts'
import { MutationTester, roundsOf } from './mutation-tester.ts'
import { safetyCode } from './safety-code.ts'
import * as switches from './switch.ts'

const SOURCE = `function clamp(a: number, b: number) { // An umlaut, ä, must not shift the positions.
  assert(a > 0)
  log.info('clamping', { sum: a + b })
  if (a < b && (b > 9 || a === 3)) a += 1
  return Math.min(a, b) - 1
}`
const MUTATIONS = findMutations('clamp.ts', SOURCE)

test('conditions, operands, statements and operators are mutated, but not logging and assertions', () => {
  expect(MUTATIONS.map(({ line, change }) => `${line} ${change}`)).toEqual([
    '4 always true: a < b && (b > 9 || a === 3)',
    '4 always false: a < b && (b > 9 || a === 3)',
    '4 always true: a < b',
    '4 always true: (b > 9 || a === 3)',
    '4 <= for <: a < b',
    '4 always false: b > 9',
    '4 always false: a === 3',
    '4 >= for >: b > 9',
    '4 removed: a += 1',
    '5 + for -: Math.min(a, b) - 1',
    '5 max for min: Math.min(a, b)',
  ])
})

test('inactive mutations change no result, and count as reached only where they would change a value', () => {
  const code = stripTypeScriptTypes(instrument('clamp.ts', SOURCE, MUTATIONS, 'url').replace(/^import .*?;/, ''))
  const clamp = new Function('__mutation', 'assert', 'log', `return ${code}`)(switches, () => {}, { info() {} })
  expect(clamp(3, 5)).toBe(3)
  expect([...switches.reached].sort((a, b) => a - b)).toEqual([1, 6, 8, 9, 10])
  expect([clamp(2, 5), clamp(2, 10), clamp(7, 5)]).toEqual([1, 2, 4])
})

test('the safety code still parses with all its mutations', () => {
  const sources = safetyCode(resolve(import.meta.dirname, '../..'))
  expect([...sources.keys()]).toContainEqual(expect.stringContaining('stream-leader.ts'))
  for (const [file, source] of sources) {
    const code = instrument(file, source, findMutations(file, source), 'url')
    expect(() => parseAst(code, { lang: 'ts' }, file), file).not.toThrow()
  }
})

test('a seed always draws the same sample, and a larger sample extends it', () => {
  expect(drawMutations(MUTATIONS, 1, 8).slice(0, 4)).toEqual(drawMutations(MUTATIONS, 1, 4))
  expect(drawMutations(MUTATIONS, 2, 4)).not.toEqual(drawMutations(MUTATIONS, 1, 4))
})

test('the nearest and then the shortest tests run first, up to the time limit', () => {
  const probed = (id: string, file: string, durationMs: number) => ({ id, file, durationMs, reached: [0] })
  const tests = [
    probed('far', 'b/x.test.ts', 1),
    probed('long', 'a/y.test.ts', 9000),
    probed('short', 'a/z.test.ts', 1),
    probed('own', 'a/x.test.ts', 600),
  ]
  const rounds = roundsOf('a/x.ts', tests, 5000)
  expect(rounds.map((round) => round.map(({ id }) => id))).toEqual([['own'], ['short', 'long']])
})

test.each([
  ['caught', ['fails', 'passes', 'fails']],
  ['timeout', ['hangs', 'passes', 'hangs']],
  ['survived', ['fails', 'fails']],
  ['survived', ['fails', 'passes', 'passes']],
  ['survived', ['hangs', 'passes', 'passes']],
])('the verdict is %s if, with, without and with the mutation, a test %j', async (verdict, runs) => {
  const log = vi.spyOn(console, 'log').mockReturnValue()
  onTestFinished(() => log.mockRestore())
  const probed = { id: '1', file: 'a/x.test.ts', durationMs: 1, reached: [0] }
  const results = runs.map((run) =>
    run === 'hangs' ? undefined : { errors: [], tests: [{ ...probed, isPassed: run === 'passes', errors: [] }] },
  )
  const run = vi.fn(async () => results.shift())
  const tester = new MutationTester({ probes: new Map([[probed.file, [probed]]]) }, [probed.file], 1000)
  expect((await tester.test({ run }, 0, 'a/x.ts')).verdict).toBe(verdict)
  expect(run.mock.calls.map(([, mutation]) => mutation)).toEqual([0, switches.NO_MUTATION, 0].slice(0, runs.length))
})
