// `.ci/run [NAME...]`: plans the run, prepares the machine, runs the steps and prints the summary.
import { execFileSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { mkdirSync, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { RETRY_VARIABLE, UNRELIABLE_PREFIX } from '@warren/testkit/retries'
import { exitOnSignals, stop, wholeNumber } from '../command-line.ts'
import { CHANGE_HOURS, type ChangedFile, changedFiles } from './changed-files.ts'
import { executeStep } from './execute-step.ts'
import { hasLoopDevice, missingRequirements, prepareMachine } from './machine.ts'
import { type Plan, planForNames, planMergeChecks } from './plan.ts'
import { type Outcome, runPlan } from './run-plan.ts'
import type { Step } from './step.ts'
import { SEARCH_SEEDS, stepsFor } from './steps.ts'

const LOGS = '.warren/ci'
/** CI services truncate long output, so this many lines of each failed step are repeated before the summary. */
const FAILURE_LINES = 60
/** New seeds begin above the fixed ones, and end below the simulator's blocks of seeds with fixed conditions. */
const SEED_RANGE = { min: 1_000_000, max: 372_000_000 - SEARCH_SEEDS }

// The launcher has put its own Node.js first. The steps must start npm on the machine's, as a user does.
process.env['PATH'] = (process.env['PATH'] ?? '')
  .split(delimiter)
  .filter((folder) => !folder.startsWith(join(process.cwd(), 'node_modules')))
  .join(delimiter)

const startedSeconds = Number(process.env['WARREN_CI_STARTED'] ?? Date.now() / 1000)
const firstSeed = wholeNumber(process.env['WARREN_CI_SEED'] || String(randomInt(SEED_RANGE.min, SEED_RANGE.max)), {
  min: 0,
  max: SEED_RANGE.max,
  usage: `WARREN_CI_SEED must be a whole number from 0 to ${SEED_RANGE.max}.`,
})
const steps = stepsFor(firstSeed)
const names = process.argv.slice(2)

const USAGE = [
  'Usage: .ci/run            the merge checks: fixed seeds, and the steps that the changed files require',
  '       .ci/run NAME...    the named jobs or steps; the job search draws new seeds',
  '       .ci/run all        every step; run this before a release',
  '',
  ...[...Map.groupBy(steps, ({ job }) => job)].map(
    ([job, members]) => `  ${job.padEnd(14)}${members.map(({ name }) => name).join(' ')}`,
  ),
  '',
  'WARREN_CI_BASE names the commit with which files are compared. The default is the merge base with origin/main,',
  `or the commit ${CHANGE_HOURS} hours before HEAD if origin/main already has HEAD.`,
  'WARREN_CI_SEED repeats a search. Only the merge checks run a failed test of real processes once more.',
].join('\n')

if (names.includes('--help')) console.log(USAGE)
else {
  // The changed files and the released versions come from the history.
  if (git('rev-parse', '--is-shallow-repository') === 'true') git('fetch', '--quiet', '--unshallow')
  const changed = (): ChangedFile[] => changedFiles(process.cwd(), process.env['WARREN_CI_BASE'] || undefined)
  const plan = names.length === 0 ? planMergeChecks(possibleSteps(), changed()) : planForNames(steps, names)
  await run(plan ?? stop(USAGE))
}

/** Many sandboxes have no loop device. Only a run that names such a step, its job or `all` fails without one. */
function possibleSteps(): readonly Step[] {
  const skipped = hasLoopDevice() ? [] : steps.filter(({ needs }) => needs?.includes('loopDevice'))
  for (const { name } of skipped) console.log(`== ${name}: skipped, because this machine has no loop device with ext4`)
  return steps.filter((step) => !skipped.includes(step))
}

async function run(plan: Plan): Promise<void> {
  const missing = missingRequirements(plan.steps)
  if (missing.length > 0) stop(missing.join('\n'))

  exitOnSignals()
  mkdirSync(LOGS, { recursive: true })
  process.env[RETRY_VARIABLE] = plan.allowsRetries ? '1' : ''
  const environmentOf = prepareMachine(plan.steps)
  const preparationSeconds = elapsedSeconds()

  const execute = async (step: Step, attempt: 'first' | 'retry'): Promise<boolean> => {
    const name = attempt === 'first' ? step.name : `${step.name}-retry`
    console.log(`== ${name}: started at ${elapsedSeconds()} s: ${step.command.join(' ')} > ${logFileOf(name)}`)
    const isOk = await executeStep(step, environmentOf(step), logFileOf(name))
    console.log(outputOf(name))
    console.log(`== ${name}: ${isOk ? 'ok' : 'FAILED'} at ${elapsedSeconds()} s`)
    return isOk
  }
  summarize(await runPlan(plan, { execute, elapsedSeconds }), plan.deferred, preparationSeconds)
}

function summarize(outcomes: readonly Outcome[], deferred: readonly Step[], preparationSeconds: number): void {
  const printRow = (name: string, result: string, seconds: number): void =>
    console.log(`${name.padEnd(20)}${result.padEnd(11)}${String(seconds).padStart(5)} s`)
  const failed = outcomes.filter(({ result }) => result === 'FAILED').map(({ step }) => step)

  for (const { name } of failed) {
    console.log(`\n== ${name}: the end of its output`)
    console.log(outputOf(name).split('\n').slice(-FAILURE_LINES).join('\n'))
  }

  console.log('\n== summary')
  printRow('installation', 'ok', preparationSeconds)
  for (const { step, result, seconds } of outcomes) printRow(step.name, result, seconds)
  printRow('total', '', elapsedSeconds())

  for (const line of outcomes.flatMap(unreliableLines)) console.log(line)
  for (const step of failed) console.log(`To repeat ${step.name}: ${repeatCommand(step)}`)
  if (deferred.length > 0)
    console.log(
      `The change also requires steps that did not fit: .ci/run ${deferred.map(({ name }) => name).join(' ')}`,
    )
  console.log(`${outcomes.length - failed.length} passed, ${failed.length} failed, ${deferred.length} skipped`)
  if (failed.length > 0) process.exitCode = 1
}

function unreliableLines({ step, result }: Outcome): string[] {
  if (result === 'unreliable') return [`${UNRELIABLE_PREFIX}the step ${step.name}; see ${logFileOf(step.name)}`]
  return outputOf(step.name)
    .split('\n')
    .filter((line) => line.startsWith(UNRELIABLE_PREFIX))
}

function repeatCommand(step: Step): string {
  if (!steps.includes(step)) return step.command.join(' ') // The step of the changed tests has no name in `steps`.
  return `${step.job === 'search' ? `WARREN_CI_SEED=${firstSeed} ` : ''}.ci/run ${step.name}`
}

function logFileOf(stepName: string): string {
  return join(LOGS, `${stepName}.log`)
}

/** Omits the simulator's averages, which are thousands of lines. */
function outputOf(stepName: string): string {
  return readFileSync(logFileOf(stepName), 'utf8').replace(/^.* a run\n/gm, '')
}

function elapsedSeconds(): number {
  return Math.round(Date.now() / 1000 - startedSeconds)
}

function git(...args: string[]): string {
  return execFileSync('git', args, { encoding: 'utf8' }).trim()
}
