import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { runPlan } from './run-plan.ts'

const step = (name, seconds, more = {}) => ({ name, seconds, cores: 2, failures: 0, ...more })

/** Runs a plan on virtual time. A step fails as many times as its `failures` say. */
async function simulate(steps, allowsRetries = true) {
  let now = 0
  const starts = {}
  const running = []
  const execute = ({ name, seconds, failures }) =>
    new Promise((settle) => {
      starts[name] = [...(starts[name] ?? []), now]
      running.push({ at: now + seconds, end: () => settle(starts[name].length > failures) })
    })
  const outcomes = runPlan({ steps, allowsRetries }, { execute, elapsedSeconds: () => now })
  while (running.length > 0) {
    const { at, end } = running.sort((one, other) => one.at - other.at).shift()
    now = at
    end()
    await nextTurn()
  }
  return { starts, lines: (await outcomes).map(({ step, result, seconds }) => `${step.name} ${result} ${seconds}`) }
}

test('a failed step does not hide the later ones, and a step that cannot race is not repeated', async () => {
  const { lines } = await simulate([step('broken', 10, { failures: 1 }), step('later', 20)])
  expect(lines).toEqual(['broken FAILED 10', 'later ok 20'])
})

test('two steps with one core run side by side, and a step with two cores runs alone', async () => {
  const narrow = (name, seconds) => step(name, seconds, { cores: 1 })
  const { starts } = await simulate([step('wide', 10), narrow('long', 200), narrow('short', 50), narrow('last', 20)])
  expect(starts).toEqual({ wide: [0], long: [10], short: [10], last: [60] })
})

test('a step of real processes runs once more, and is unreliable if it then passes', async () => {
  const racing = (name, failures) => step(name, 10, { mayRace: true, failures })
  const { lines } = await simulate([racing('sound', 0), racing('racing', 1), racing('broken', 2)])
  expect(lines).toEqual(['sound ok 10', 'racing unreliable 20', 'broken FAILED 20'])
})

test('a plan without retries repeats nothing', async () => {
  const { lines } = await simulate([step('racing', 10, { mayRace: true, failures: 1 })], false)
  expect(lines).toEqual(['racing FAILED 10'])
})
