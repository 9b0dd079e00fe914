import { expect, test } from 'vitest'
import { compare, OCCURRENCES, type Runs } from './compare.ts'
import { drawScript } from './draw-script.ts'
import { changes, intended } from './intended-difference.ts'

const script = drawScript(1)
const FENCED = intended(
  'one owner',
  changes('owners', ['2', '1'], () => true),
)

/** The timings go through the values in a cycle. */
function owners(...values: readonly (string | undefined)[]): Runs {
  return async (timing) => {
    const value = values[timing % values.length]
    if (value === 'crash') return { facts: new Map(), failure: 'assertion' }
    return { facts: new Map(value === undefined ? [] : [['owners', { kind: 'owners', contenders: [], value }]]) }
  }
}

test('a value that the release never shows is a difference, also if half of the timings hide it', async () => {
  expect((await compare(script, owners('1'), owners('2'), [])).problems).toEqual(['owners: was 1, is 2'])
  expect((await compare(script, owners('1'), owners('2', '1'), [])).problems).toEqual(['owners: was 1, is 2'])
})

test('a value that the release shows with another timing is a race', async () => {
  const release = owners(...Array(OCCURRENCES - 1).fill('1'), '2')
  expect(await compare(script, release, owners('2'), [])).toMatchObject({ races: 1, problems: [] })
})

test('a rare value is a race, because the release may have it as rarely', async () => {
  expect(await compare(script, owners('1'), owners('2', '1', '1', '1'), [])).toMatchObject({ races: 1, problems: [] })
})

test('a fact that only one version has is not compared', async () => {
  expect(await compare(script, owners(undefined), owners('2'), [])).toMatchObject({ facts: 0, problems: [] })
})

test('an intended difference passes only in its direction', async () => {
  const forwards = await compare(script, owners('2'), owners('1'), [FENCED])
  expect(forwards).toMatchObject({ intended: new Set([FENCED]), problems: [] })
  expect((await compare(script, owners('1'), owners('2'), [FENCED])).problems).toEqual(['owners: was 1, is 2'])
})

test('a failed run of the candidate is reported, even if the release fails too', async () => {
  const { problems } = await compare(script, owners('crash'), owners('crash'), [])
  expect(problems).toEqual(['the run with timing 0 fails: assertion'])
})

test('a failed run of the release is skipped, unless it keeps failing', async () => {
  expect(await compare(script, owners('crash', '1'), owners('1'), [])).toMatchObject({ facts: 1, problems: [] })
  const { problems } = await compare(script, owners('crash'), owners('1'), [])
  expect(problems).toEqual(['the release keeps failing: assertion'])
})

test.each([
  ['a much larger loss is a difference', [1], [40, 50], 1],
  ['a similar loss is not', [30], [40], 0],
  ['a smaller loss is not', [40], [1], 0],
  ['a loss that the release has with another timing is not', [1, 1, 40], [40], 0],
])('%s', async (_, before, after, count) => {
  const losing = (counts: number[]) => async (timing: number) => ({
    facts: new Map([['batch', { kind: 'loss', value: String(counts[timing % counts.length]) }]]),
  })
  expect((await compare({}, losing(before), losing(after), [])).problems).toHaveLength(count)
})
