import { expect, test } from 'vitest'
import { checkRules } from './rule-labels.ts'

const HEADER = { path: 'a.ts', text: '/**\n * DEMO-1 A rule.\n */\nrun() // It must run (DEMO-1).' }
const UNEXECUTED = 'a.ts: no test, assertion, simulator check or planted fault cites the rule DEMO-1'

test.each([
  ['b.test.ts', "test('it holds (DEMO-1)', () => {})", []],
  ['transcript.txt', '# It holds (DEMO-1).', []],
  ['b.ts', 'assert(isSafe) // DEMO-1', []],
  ['b.ts', "world.fail('DEMO-1: lost')", []],
  ['b.ts', "rules: ['DEMO-1'],", []],
  ['b.ts', '/** Upholds DEMO-1. */', [UNEXECUTED]],
  ['README.md', 'See DEMO-1.', [UNEXECUTED]],
])('whether %s with `%s` executes a rule', (path, text, problems) => {
  expect(checkRules([HEADER, { path, text }])).toEqual(problems)
})

test('a label that is stated twice, or cited but not stated, is a problem', () => {
  const files = [
    HEADER,
    { path: 'b.ts', text: ' * DEMO-1 Another rule.\n// OTHER-1, UTF-8 and MQTT-3.3.4-6' },
    { path: 'b.test.ts', text: "test('(DEMO-1, DEMO-2)', () => connect('WORKER-2'))" },
  ]
  expect(checkRules(files)).toEqual([
    'b.ts: states the rule DEMO-1, which a.ts states too',
    'b.ts: cites the rule OTHER-1, which no file header states',
    'b.test.ts: cites the rule DEMO-2, which no file header states',
  ])
})

test.each(['DE-MO', 'DEMOS'])('the prefix %s is refused beside DEMO', (prefix) => {
  const files = [HEADER, { path: 'b.ts', text: ` * ${prefix}-1 Another rule.` }]
  expect(checkRules(files)).toContain(`the rule prefixes DEMO and ${prefix} are too similar: rename one`)
})

test.each([
  ['run() // DEMO-1', true],
  ['/** Hot. DEMO-1 and DEMO-1. */', true],
  ['run() // It runs once (DEMO-1).', false],
  ['assert(isSafe) // DEMO-1', false],
  ['decode() // UTF-8', false],
])('whether the comment of `%s` lacks words', (text, isWordless) => {
  const problems = checkRules([HEADER, { path: 'b.ts', text }])
  expect(problems.some((problem) => problem.startsWith('b.ts:1: the comment is only'))).toBe(isWordless)
})
