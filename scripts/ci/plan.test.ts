import { globSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect, test } from 'vitest'
import { planForCommit, planForNames } from './plan.ts'
import { stepsFor } from './steps.ts'

const root = resolve(import.meta.dirname, '../..')
const steps = stepsFor('abcdef')
const namesOf = (list) => list.map(({ name }) => name)

test('every commit requires the unit tests, the simulator and the comparisons with the last release', () => {
  expect(namesOf(planForCommit(steps, 'abcdef', []).required)).toEqual(
    expect.arrayContaining(['npm-test', 'checks', 'long-unit-tests', 'fixed-seeds', 'new-seeds-1', 'upgrade']),
  )
})

test('a step is required when one of its files changes, and rotates otherwise', () => {
  const plan = planForCommit(steps, 'abcdef', ['deploy/warren.service'])
  expect(namesOf(plan.required)).toContain('service')
  expect(namesOf(plan.rotating)).not.toContain('service')
  expect(namesOf(plan.rotating)).toContain('docker')
})

test("a package's new version does not require the steps of its code", () => {
  const plan = planForCommit(steps, 'abcdef', ['package.json', 'packages/console/package.json'])
  expect(namesOf(plan.required)).toContain('installed')
  expect(namesOf(plan.rotating)).toContain('browser')
})

test('every rotating step comes first for some commit', () => {
  const plans = Array.from({ length: 200 }, (_, commit) => planForCommit(steps, String(commit), []))
  expect(new Set(plans.map(({ rotating }) => rotating[0]))).toEqual(new Set(plans[0].rotating))
})

test('a name selects a job, a step or everything', () => {
  expect(namesOf(planForNames(steps, ['unit', 'kill']).required)).toEqual([
    'npm-test',
    'checks',
    'long-unit-tests',
    'kill',
  ])
  expect(planForNames(steps, ['all']).required).toHaveLength(steps.length)
  expect(planForNames(steps, ['unit', 'unknown'])).toBeUndefined()
})

test('the paths that require a step exist', () => {
  const prefixes = steps.flatMap(({ when = [] }) => (when === 'always' ? [] : when))
  expect(prefixes.filter((prefix) => globSync(`${prefix}*`, { cwd: root }).length === 0)).toEqual([])
})

test('the GitHub workflow runs every job', () => {
  const jobs = [...new Set(steps.map(({ job }) => job))]
  expect(readFileSync(`${root}/.github/workflows/ci.yml`, 'utf8')).toContain(`job: [${jobs.join(', ')}]`)
})

test('every project of the slow suite is in a step', () => {
  const [, slowProjects] = readFileSync(`${root}/test/vitest.config.ts`, 'utf8').split('const SLOW_PROJECTS')
  const commands = steps.flatMap(({ command }) => command).join(' ')
  const captures = (text, pattern) => new Set([...text.matchAll(pattern)].map(([, name]) => name))
  expect(captures(commands, /--project (\S+)/g)).toEqual(captures(slowProjects, /project\('(.+?)'/g))
})
