import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { ROTATION_END_SECONDS, runPlan } from './run-plan.ts'

const step = (name, seconds, cores = 2) => ({ name, seconds, cores })

/** Runs a plan on virtual time. The step named `broken` fails. */
async function simulate(required, rotating = []) {
  let now = 0
  const starts = {}
  const running = []
  const execute = ({ name, seconds }) =>
    new Promise((settle) => {
      starts[name] = now
      running.push({ at: now + seconds, end: () => settle(name !== 'broken') })
    })
  const outcomes = runPlan({ required, rotating }, { execute, elapsedSeconds: () => now })
  while (running.length > 0) {
    const { at, end } = running.sort((one, other) => one.at - other.at).shift()
    now = at
    end()
    await nextTurn()
  }
  return { starts, lines: (await outcomes).map(({ step, result, seconds }) => `${step.name} ${result} ${seconds}`) }
}

test('a failed step does not hide the later ones', async () => {
  const { lines } = await simulate([step('broken', 10), step('later', 20)])
  expect(lines).toEqual(['broken FAILED 10', 'later ok 20'])
})

test('a rotating step runs only if it fits into the remaining time', async () => {
  const { lines } = await simulate([step('first', ROTATION_END_SECONDS - 50)], [step('long', 60), step('short', 40)])
  expect(lines.slice(1)).toEqual(['short ok 40', 'long deferred 0'])
})

test('a required step also runs after the time limit', async () => {
  const { lines } = await simulate([step('first', ROTATION_END_SECONDS), step('late', 60)])
  expect(lines).toContain('late ok 60')
})

test('a later step uses a free core only if that delays no earlier step', async () => {
  const rotating = [step('wide', 10), step('long', 200, 1), step('short', 50, 1)]
  const { starts } = await simulate([step('first', 100, 1)], rotating)
  expect(starts).toEqual({ first: 0, short: 0, wide: 100, long: 110 })
})
