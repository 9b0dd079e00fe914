/** The parts that the actions on a standby site share. */

import { z } from 'zod'
import type { ActionContext } from '../registry/action.ts'

const POLL_MS = 200
/** A report names this many queues of one kind, and counts the others. */
export const NAMED_MAX = 20

export const DRY_RUN = z.boolean().default(false).describe('Only report what would happen')
export const DRY_RUN_OPTION = {
  flags: '--dry-run',
  text: 'reports what would happen, and changes nothing',
  field: 'dry_run',
} as const

/** Every change prints its `message`, or the whole result with `--formatter json`. */
export const CHANGE_COMMAND = {
  section: 'Standby site',
  output: { kind: 'json', text: '{value.message}' },
  refusesUnknownOptions: true,
  hasJsonErrors: true,
} as const

export type QueueExample = { readonly vhost: string; readonly name: string }

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

/** Indented lines that name the first of `count` queues. */
export function queueLines(count: number, examples: readonly QueueExample[], max = NAMED_MAX): readonly string[] {
  const lines = examples.slice(0, max).map(({ vhost, name }) => `  '${name}' in vhost '${vhost}'`)
  return count > lines.length ? [...lines, `  and ${count - lines.length} more`] : lines
}

/** A line that counts the objects, followed by all examples. Empty if there are none. */
export function consequenceLines(
  { count, examples }: { readonly count: number; readonly examples: readonly QueueExample[] },
  noun: string,
  consequence: string,
): readonly string[] {
  return count === 0 ? [] : [`${counted(count, noun)} ${consequence}:`, ...queueLines(count, examples, count)]
}

/** One observation of a wait: its result, or a description of what is still in progress. */
export type WaitStep<Value> = { readonly value: Value } | { readonly progress: string }

/** Reports each new progress text once. Resolves to undefined when the caller has stopped waiting. */
export async function pollUntilDone<Value>(
  { app }: ActionContext,
  { timeoutMs, report }: NonNullable<ActionContext['waiter']>,
  observe: () => Promise<WaitStep<Value>>,
): Promise<Value | undefined> {
  const deadlineMs = performance.now() + timeoutMs
  let reported: string | undefined
  while (performance.now() < deadlineMs) {
    const step = await observe()
    if ('value' in step) return step.value

    if (step.progress !== reported) report(step.progress)
    reported = step.progress
    await new Promise<void>((resolve) => app.timers.after(POLL_MS, resolve))
  }
  return undefined
}
