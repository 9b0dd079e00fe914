// Decides which steps a run has, and in which order.
import { createHash } from 'node:crypto'
import type { Step } from './step.ts'

export interface Plan {
  /** These run however long they take. */
  readonly required: readonly Step[]
  /** Each of these runs if it fits into the remaining time. */
  readonly rotating: readonly Step[]
}

/** A new version changes all of these files. Any change of dependencies also shows in the lock file. */
const WORKSPACE_MANIFEST = /^packages\/[^/]+\/package\.json$/

export function planForCommit(steps: readonly Step[], commit: string, changedFiles: readonly string[]): Plan {
  const inputs = changedFiles.filter((file) => !WORKSPACE_MANIFEST.test(file))
  const isRequired = ({ when = [] }: Step): boolean =>
    when === 'always' || when.some((prefix) => inputs.some((file) => file.startsWith(prefix)))
  const rankOf = ({ name }: Step): number => createHash('sha256').update(`${commit} ${name}`).digest().readUInt32BE()

  return {
    required: packed(steps.filter(isRequired)),
    rotating: steps.filter((step) => !isRequired(step)).sort((one, other) => rankOf(one) - rankOf(other)),
  }
}

/** Each name is a job, a step or `all`. Returns undefined if a name is unknown. */
export function planForNames(steps: readonly Step[], names: readonly string[]): Plan | undefined {
  const selects = (name: string, step: Step): boolean => name === 'all' || name === step.job || name === step.name
  if (!names.every((name) => steps.some((step) => selects(name, step)))) return undefined
  return { required: packed(steps.filter((step) => names.some((name) => selects(name, step)))), rotating: [] }
}

/** The steps with one core run last and longest first, so that both cores finish at about the same time. */
function packed(steps: readonly Step[]): Step[] {
  const narrow = steps.filter(({ cores }) => cores === 1).sort((one, other) => other.seconds - one.seconds)
  return [...steps.filter(({ cores }) => cores === 2), ...narrow]
}
