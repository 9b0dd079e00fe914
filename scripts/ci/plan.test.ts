import { globSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect, test } from 'vitest'
import { PLANNED_SECONDS_MAX, planForNames, planMergeChecks, plannedSeconds } from './plan.ts'
import { stepsFor } from './steps.ts'

const root = resolve(import.meta.dirname, '../..')
const steps = stepsFor(1_234_567)
const prefixes = steps.flatMap(({ when = [] }) => (when === 'always' ? [] : when))
const namesOf = (plan) => plan.steps.map(({ name }) => name)
const changed = (...paths) => paths.map((path) => ({ path, isDeleted: false }))
const changedTestsOf = (plan) => plan.steps.find(({ name }) => name === 'changed-tests')?.command.slice(4)

test('every commit requires the unit tests, the fixed seeds, the stored data and the comparisons with the last release', () => {
  expect(namesOf(planMergeChecks(steps, []))).toEqual(
    expect.arrayContaining(['npm-test', 'checks', 'long-unit-tests', 'fixed-seeds', 'stored-data', 'upgrade']),
  )
})

test('the merge checks do not depend on the seed of the search, whichever files have changed', () => {
  const everything = changed(...prefixes)
  expect(stepsFor(7_654_321)).not.toEqual(steps)
  expect(planMergeChecks(stepsFor(7_654_321), everything)).toEqual(planMergeChecks(steps, everything))
})

test('the steps that every commit requires are planned to take at most 30 minutes', () => {
  expect(plannedSeconds(planMergeChecks(steps, []).steps)).toBeLessThanOrEqual(30 * 60)
})

test('a change of one part defers no step', () => {
  for (const prefix of prefixes) expect(planMergeChecks(steps, changed(prefix)).deferred, prefix).toEqual([])
})

test('a change of every part defers the longest steps, but no changed test and no step of every commit', () => {
  const plan = planMergeChecks(
    steps,
    changed(...prefixes, 'test/cluster/alarms.test.ts', 'test/cluster/exhaustion.test.ts'),
  )
  expect(plannedSeconds(plan.steps)).toBeLessThanOrEqual(PLANNED_SECONDS_MAX)
  expect(namesOf(plan)).toEqual(
    expect.arrayContaining([...namesOf(planMergeChecks(steps, [])), 'changed-tests', 'exhaustion']),
  )
  expect(plan.deferred.map(({ name }) => name)).toContain('docker')
})

test('a step is a merge check only when one of its files changes', () => {
  const names = namesOf(planMergeChecks(steps, changed('deploy/warren.service')))
  expect(names).toContain('service')
  expect(names).not.toContain('docker')
})

test('a changed test of real processes is a merge check, unless it is deleted or another step runs it', () => {
  const others = [
    ...changed('test/cluster/stored-data.test.ts', 'test/cluster/fixture-checks.ts', 'test/sim/raft.test.ts'),
    { path: 'test/cluster/removed.test.ts', isDeleted: true },
  ]
  expect(changedTestsOf(planMergeChecks(steps, others))).toBeUndefined()
  const tests = ['test/cluster/alarms.test.ts', 'test/conformance/tls/clients.test.ts']
  // The steps that this file requires run both tests too, but only with I/O threads.
  const listener = 'packages/server/src/listeners/served-client.ts'
  expect(changedTestsOf(planMergeChecks(steps, [...others, ...changed(listener, ...tests)]))).toEqual(tests)
})

test('a name selects a job, a step or everything', () => {
  expect(namesOf(planForNames(steps, ['unit', 'kill']))).toEqual(['npm-test', 'checks', 'long-unit-tests', 'kill'])
  expect(planForNames(steps, ['all']).steps).toHaveLength(steps.length)
  expect(planForNames(steps, ['unit', 'unknown'])).toBeUndefined()
})

test('only the merge checks allow retries', () => {
  expect(planMergeChecks(steps, []).allowsRetries).toBe(true)
  expect(planForNames(steps, ['all']).allowsRetries).toBe(false)
})

test('every step has a name of its own', () => {
  expect(new Set(steps.map(({ name }) => name)).size).toBe(steps.length)
})

test('the paths that require a step exist', () => {
  expect(prefixes.filter((prefix) => globSync(`${prefix}*`, { cwd: root }).length === 0)).toEqual([])
})

test('the nightly workflow runs every job', () => {
  const jobs = [...new Set(steps.map(({ job }) => job))]
  expect(readFileSync(`${root}/.github/workflows/nightly.yml`, 'utf8')).toContain(`job: [${jobs.join(', ')}]`)
})

test('every project of the slow suite is in a step', () => {
  const [, slowProjects] = readFileSync(`${root}/test/vitest.config.ts`, 'utf8').split('const SLOW_PROJECTS')
  const commands = steps.flatMap(({ command }) => command).join(' ')
  const captures = (text, pattern) => new Set([...text.matchAll(pattern)].map(([, name]) => name))
  expect(captures(commands, /--project (\S+)/g)).toEqual(captures(slowProjects, /project\('(.+?)'/g))
})
