import { stripTypeScriptTypes } from 'node:module'
import { resolve } from 'node:path'
import { parseAst } from 'rolldown/parseAst'
import { expect, test } from 'vitest'
import { decisionCode } from './decision-code.ts'
import { drawMutations, findMutations, instrument } from './mutation.ts'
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

const ROOT = resolve(import.meta.dirname, '../..')

test('decision code is the product code of the pure packages and of operations', () => {
  const files = [...decisionCode(ROOT).keys()]
  const packages = new Set(files.map((file) => file.split('/')[1]))
  for (const name of ['raft', 'cluster', 'queue', 'shovel', 'operations', 'amqp', 'stomp'])
    expect(packages).toContain(name)
  for (const name of ['sim', 'testkit', 'server']) expect(packages).not.toContain(name)
  expect(files.filter((file) => /\.test\.|\.arbitrary\.|test-support|generated/.test(file))).toEqual([])
  expect([...decisionCode(ROOT, ['packages/raft/']).keys()]).toEqual(
    files.filter((file) => file.startsWith('packages/raft/')),
  )
})

test('the decision code still parses with all its mutations', () => {
  for (const [file, source] of decisionCode(ROOT)) {
    const code = instrument(file, source, findMutations(file, source), 'url')
    expect(() => parseAst(code, { lang: 'ts' }, file), file).not.toThrow()
  }
})

test('a seed always draws the same sample, and a larger sample extends it', () => {
  expect(drawMutations(MUTATIONS, 1, 8).slice(0, 4)).toEqual(drawMutations(MUTATIONS, 1, 4))
  expect(drawMutations(MUTATIONS, 2, 4)).not.toEqual(drawMutations(MUTATIONS, 1, 4))
})
