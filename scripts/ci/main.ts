// `.ci/run [NAME...]`: plans the run, prepares the machine, runs the steps and prints the summary.
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { exitOnSignals, stop } from '../command-line.ts'
import { executeStep } from './execute-step.ts'
import { hasLoopDevice, missingRequirements, prepareMachine } from './machine.ts'
import { type Plan, planForCommit, planForNames } from './plan.ts'
import { type Outcome, runPlan } from './run-plan.ts'
import type { Step } from './step.ts'
import { stepsFor } from './steps.ts'

const LOGS = '.warren/ci'
/** A clone does not show which commits were pushed together, so those of this period count as one change. */
const CHANGE_HOURS = 4
/** CI services truncate long output, so this many lines of each failed step are repeated before the summary. */
const FAILURE_LINES = 60

// The launcher has put its own Node.js first. The steps must start npm on the machine's, as a user does.
process.env['PATH'] = (process.env['PATH'] ?? '')
  .split(delimiter)
  .filter((folder) => !folder.startsWith(join(process.cwd(), 'node_modules')))
  .join(delimiter)

const startedSeconds = Number(process.env['WARREN_CI_STARTED'] ?? Date.now() / 1000)
const commit = git('rev-parse', 'HEAD')
const steps = stepsFor(commit)
const names = process.argv.slice(2)

const USAGE = [
  'Usage: .ci/run            the steps that this commit requires, then others in rotation, within 45 minutes',
  '       .ci/run NAME...    the named jobs or steps',
  '       .ci/run all        every step; run this before a release',
  '',
  ...[...Map.groupBy(steps, ({ job }) => job)].map(
    ([job, members]) => `  ${job.padEnd(14)}${members.map(({ name }) => name).join(' ')}`,
  ),
  '',
  `WARREN_CI_BASE names the commit with which files are compared. The default is ${CHANGE_HOURS} hours before HEAD.`,
].join('\n')

if (names.includes('--help')) console.log(USAGE)
else {
  // The changed files and the released versions come from the history.
  if (git('rev-parse', '--is-shallow-repository') === 'true') git('fetch', '--quiet', '--unshallow')
  const plan = names.length === 0 ? planForCommit(possibleSteps(), commit, changedFiles()) : planForNames(steps, names)
  await run(plan ?? stop(USAGE))
}

/** Many sandboxes have no loop device. Only a run that names such a step, its job or `all` fails without one. */
function possibleSteps(): readonly Step[] {
  const skipped = hasLoopDevice() ? [] : steps.filter(({ needs }) => needs?.includes('loopDevice'))
  for (const { name } of skipped) console.log(`== ${name}: skipped, because this machine has no loop device with ext4`)
  return steps.filter((step) => !skipped.includes(step))
}

async function run(plan: Plan): Promise<void> {
  const planned = [...plan.required, ...plan.rotating]
  const missing = missingRequirements(planned)
  if (missing.length > 0) stop(missing.join('\n'))

  exitOnSignals()
  mkdirSync(LOGS, { recursive: true })
  const environmentOf = prepareMachine(planned)
  const preparationSeconds = elapsedSeconds()

  const execute = async (step: Step): Promise<boolean> => {
    const logFile = logFileOf(step.name)
    console.log(`== ${step.name}: started at ${elapsedSeconds()} s: ${step.command.join(' ')} > ${logFile}`)
    const isOk = await executeStep(step, environmentOf(step), logFile)
    console.log(outputOf(step.name))
    console.log(`== ${step.name}: ${isOk ? 'ok' : 'FAILED'} at ${elapsedSeconds()} s`)
    return isOk
  }
  summarize(await runPlan(plan, { execute, elapsedSeconds }), preparationSeconds)
}

function summarize(outcomes: readonly Outcome[], preparationSeconds: number): void {
  const printRow = (name: string, result: string, seconds: number): void =>
    console.log(`${name.padEnd(20)}${result.padEnd(8)}${String(seconds).padStart(5)} s`)
  const namesOf = (wanted: Outcome['result']): string[] =>
    outcomes.filter(({ result }) => result === wanted).map(({ step }) => step.name)
  const failed = namesOf('FAILED')
  const deferred = namesOf('deferred')

  for (const name of failed) {
    console.log(`\n== ${name}: the end of its output`)
    console.log(outputOf(name).split('\n').slice(-FAILURE_LINES).join('\n'))
  }

  console.log('\n== summary')
  printRow('installation', 'ok', preparationSeconds)
  for (const { step, result, seconds } of outcomes) if (result !== 'deferred') printRow(step.name, result, seconds)
  printRow('total', '', elapsedSeconds())

  if (deferred.length > 0) console.log(`Not in this commit's rotation: .ci/run ${deferred.join(' ')}`)
  if (failed.length > 0) console.log(`To repeat the failed steps: .ci/run ${failed.join(' ')}`)
  console.log(`${namesOf('ok').length} passed, ${failed.length} failed, ${deferred.length} skipped`)
  if (failed.length > 0) process.exitCode = 1
}

function logFileOf(stepName: string): string {
  return join(LOGS, `${stepName}.log`)
}

/** Omits the simulator's averages, which are thousands of lines. */
function outputOf(stepName: string): string {
  return readFileSync(logFileOf(stepName), 'utf8').replace(/^.* a run\n/gm, '')
}

function changedFiles(): string[] {
  const sinceSeconds = Number(git('log', '-1', '--format=%ct')) - CHANGE_HOURS * 3600
  const base = process.env['WARREN_CI_BASE'] || git('rev-list', '-1', `--min-age=${sinceSeconds}`, 'HEAD')
  const files = base === '' ? git('ls-files') : git('diff', '--name-only', '--no-renames', base, '--')
  return files.split('\n')
}

function elapsedSeconds(): number {
  return Math.round(Date.now() / 1000 - startedSeconds)
}

function git(...args: string[]): string {
  return execFileSync('git', args, { encoding: 'utf8' }).trim()
}
