// Decides which steps a run has, and in which order.
import type { ChangedFile } from './changed-files.ts'
import type { Step } from './step.ts'
import { changedTestsStep } from './steps.ts'

export interface Plan {
  readonly steps: readonly Step[]
  /** The steps that the changed files require, but that exceed the time of the merge checks. */
  readonly deferred: readonly Step[]
  /** Whether a failed test of real processes runs once more. Only the merge checks allow that. */
  readonly allowsRetries: boolean
}

/** The test files of real processes, as in test/vitest.config.ts. Those of the browser have a step of their own. */
const PROCESS_TEST = /^(?:test\/(?:cluster|conformance)\/.+|packages\/rpc\/src\/.+-process)\.test\.ts$/

/**
 * A usual change plans about 30 minutes, but one that touches many parts would plan two hours. With this limit, a machine
 * that takes twice as long as planned still ends within the 90 minutes that a run may take.
 */
export const PLANNED_SECONDS_MAX = 40 * 60

/** The steps depend only on the changed files, and not on the speed of the machine. */
export function planMergeChecks(steps: readonly Step[], changedFiles: readonly ChangedFile[]): Plan {
  const required = steps.filter(
    ({ when = [] }) =>
      when === 'always' || when.some((prefix) => changedFiles.some(({ path }) => path.startsWith(prefix))),
  )

  const isNamedByStep = (path: string): boolean =>
    required.some(({ command, env }) => env === undefined && command.includes(path))
  const changedTests = changedFiles
    .filter(({ path, isDeleted }) => PROCESS_TEST.test(path) && !isDeleted && !isNamedByStep(path))
    .map(({ path }) => path)
  if (changedTests.length > 0) required.push(changedTestsStep(changedTests))

  // The longest steps are deferred first, so that as many as possible run.
  const namesChangedFile = ({ command, env }: Step): boolean =>
    env === undefined && changedFiles.some(({ path }) => command.includes(path))
  const optional = required.filter((step) => Array.isArray(step.when) && !namesChangedFile(step))
  const deferred: Step[] = []
  let seconds = plannedSeconds(required)
  for (const step of optional.toSorted((one, other) => plannedSeconds([other]) - plannedSeconds([one]))) {
    if (seconds <= PLANNED_SECONDS_MAX) break
    deferred.push(step)
    seconds -= plannedSeconds([step])
  }
  return { steps: packed(required.filter((step) => !deferred.includes(step))), deferred, allowsRetries: true }
}

/** The usual duration of the steps on two cores. */
export function plannedSeconds(steps: readonly Step[]): number {
  return steps.reduce((sum, { seconds, cores }) => sum + (seconds * cores) / 2, 0)
}

/** Each name is a job, a step or `all`. Returns undefined if a name is unknown. */
export function planForNames(steps: readonly Step[], names: readonly string[]): Plan | undefined {
  const selects = (name: string, step: Step): boolean => name === 'all' || name === step.job || name === step.name
  if (!names.every((name) => steps.some((step) => selects(name, step)))) return undefined
  const selected = steps.filter((step) => names.some((name) => selects(name, step)))
  return { steps: packed(selected), deferred: [], allowsRetries: false }
}

/** The steps with one core run last and longest first, so that both cores finish at about the same time. */
function packed(steps: readonly Step[]): Step[] {
  const narrow = steps.filter(({ cores }) => cores === 1).sort((one, other) => other.seconds - one.seconds)
  return [...steps.filter(({ cores }) => cores === 2), ...narrow]
}
