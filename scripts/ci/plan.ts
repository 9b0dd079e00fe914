// Decides which steps a run has, and in which order.
import type { ChangedFile } from './changed-files.ts'
import type { Step } from './step.ts'
import { changedTestsStep } from './steps.ts'

export interface Plan {
  readonly steps: readonly Step[]
  /** Whether a failed test of real processes runs once more. Only the merge checks allow that. */
  readonly allowsRetries: boolean
}

/** The test files of real processes, as in test/vitest.config.ts. Those of the browser have a step of their own. */
const PROCESS_TEST = /^(?:test\/(?:cluster|conformance)\/.+|packages\/rpc\/src\/.+-process)\.test\.ts$/

/** The steps depend only on the changed files. */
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
  return { steps: packed(required), allowsRetries: true }
}

/** Each name is a job, a step or `all`. Returns undefined if a name is unknown. */
export function planForNames(steps: readonly Step[], names: readonly string[]): Plan | undefined {
  const selects = (name: string, step: Step): boolean => name === 'all' || name === step.job || name === step.name
  if (!names.every((name) => steps.some((step) => selects(name, step)))) return undefined
  return { steps: packed(steps.filter((step) => names.some((name) => selects(name, step)))), allowsRetries: false }
}

/** The steps with one core run last and longest first, so that both cores finish at about the same time. */
function packed(steps: readonly Step[]): Step[] {
  const narrow = steps.filter(({ cores }) => cores === 1).sort((one, other) => other.seconds - one.seconds)
  return [...steps.filter(({ cores }) => cores === 2), ...narrow]
}
