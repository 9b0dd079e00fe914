/** Decides whether a request may run its action: a dry run never does, and a confirmed one only within its bound. */
import { isDeepStrictEqual } from 'node:util'
import { ok } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { z } from 'zod'
import { type ActionContext, type EntryAction, type Outcome, refusal } from './action.ts'
import { parseConfirmation } from './confirmation.ts'
import { type Confirmed, combinedEffects, type Effects, type FoundEffects, type NamedObject } from './effects.ts'
import { reportEffects } from './effects-report.ts'
import { parseActionInput } from './run-action.ts'

export type Intent =
  { readonly kind: 'run' } | { readonly kind: 'dryRun' } | { readonly kind: 'confirmed'; readonly confirmation: string }

export type Verdict =
  /** The action runs with `confirmed` in its context. */
  | { readonly kind: 'run'; readonly confirmed: Confirmed | undefined }
  | { readonly kind: 'dryRun' | 'exceeded'; readonly effects: Effects }

export const EXCEEDED_TEXT = 'The action would now do more than was confirmed, so nothing was changed.'

/** The caller has checked the action's permission. `queue` is the subject of a queue action. */
export async function checkEffects<Schema extends z.ZodObject, Output>(
  context: ActionContext,
  action: EntryAction<Schema, Output>,
  request: { readonly intent: Intent; readonly input: z.input<Schema>; readonly queue?: QueueRecord | undefined },
): Promise<Outcome<Verdict>> {
  const { intent, input, queue } = request
  if (intent.kind === 'run') return ok({ kind: 'run', confirmed: undefined })
  const { dryRun } = action
  if (dryRun === undefined) return refusal('invalid', 'this action has no dry run')
  const parsed = parseActionInput<Schema>(action.input, input)
  if (!parsed.ok) return parsed

  const subject = queue as QueueRecord & undefined // Present exactly for a queue action.
  return verdictOn(intent, async (confirmed) => dryRun({ ...context, confirmed }, parsed.value, subject))
}

/** For an operation that is not an action, such as the removal of a node. */
export async function verdictOn(
  intent: Exclude<Intent, { kind: 'run' }>,
  dryRun: (confirmed: Confirmed | undefined) => Promise<Outcome<FoundEffects>>,
): Promise<Outcome<Verdict>> {
  const confirmed = intent.kind === 'confirmed' ? parseConfirmation(intent.confirmation) : undefined
  if (intent.kind === 'confirmed' && confirmed === undefined) {
    return refusal('invalid', 'the confirmation is not one that a dry run has returned')
  }
  const found = await dryRun(confirmed)
  if (!found.ok) return found
  if (confirmed === undefined) return ok({ kind: 'dryRun', effects: reportEffects(found.value) })
  const all = combinedEffects(found.value)
  if (confirmed.covers(all)) {
    // The confirmation of many harms names no object, but it has just covered these messages.
    const namesMessagesOf = (named: NamedObject): boolean =>
      confirmed.namesMessagesOf(named) ||
      [...all.messages, ...all.unknown].some(({ object }) => isDeepStrictEqual(object, named))
    return ok({ kind: 'run', confirmed: { positionOf: confirmed.positionOf, namesMessagesOf } })
  }

  // The next confirmation starts from the present, not from the positions of the refused one.
  const fresh = (found.value.positions ?? []).length === 0 ? found : await dryRun(undefined)
  return fresh.ok ? ok({ kind: 'exceeded', effects: reportEffects(fresh.value) }) : fresh
}
