/** The steps of a confirmation, one for each object: their dry runs, their requests and their outcomes. */
import type { Effects } from '@warren/operations/types'
import { reasonOf } from '../state/api.ts'
import { dryRun, sendConfirmed } from '../state/effects.ts'
import { counted } from '../text/amounts.ts'
import type { ApiRequest } from '../text/shell.ts'

/** An action that destroys no messages and no access, and so has no dry run. */
interface PlainStep {
  readonly name: string
  readonly run: () => Promise<unknown>
}

/** A request whose dry run the dialog shows, and which is then sent with that confirmation. */
interface CheckedStep {
  readonly name: string
  readonly request: ApiRequest
  /** The result of the dry run, if the caller already has it. */
  readonly effects?: Effects
  /** Called when the request is sent, so that a header can have a value from the dialog. */
  readonly headers?: () => Readonly<Record<string, string>>
  /** Receives the response. */
  readonly after?: (answer: unknown) => unknown
}

export type Step = PlainStep | CheckedStep

export interface StepState {
  readonly step: Step
  /** `unchecked`: the dry run has failed, so the step cannot run. `changed`: the user must confirm new effects. */
  readonly status: 'checking' | 'unchecked' | 'ready' | 'changed' | 'failed' | 'done'
  readonly effects?: Effects | undefined
  readonly failure?: string
}

export function firstState(step: Step): StepState {
  if ('run' in step) return { step, status: 'ready' }
  return { step, status: step.effects === undefined ? 'checking' : 'ready', effects: step.effects }
}

export function canRun({ status }: StepState): boolean {
  return status === 'ready' || status === 'changed' || status === 'failed'
}

/** Never rejects. */
export async function checked(state: StepState): Promise<StepState> {
  const { step } = state
  if (state.status !== 'checking' || 'run' in step) return state
  try {
    return { step, status: 'ready', effects: await dryRun(step.request) }
  } catch (error) {
    return { step, status: 'unchecked', failure: reasonOf(error) }
  }
}

/** Never rejects. */
export async function attempted(state: StepState): Promise<StepState> {
  const { step, effects } = state
  try {
    if ('run' in step) await step.run()
    else if (effects === undefined) return state
    else {
      const attempt = await sendConfirmed(step.request, effects, step.headers?.())
      if (attempt.kind === 'refused') return { step, status: 'changed', effects: attempt.effects }
      await step.after?.(attempt.answer)
    }
    return { step, status: 'done' }
  } catch (error) {
    return { step, status: 'failed', effects, failure: reasonOf(error) }
  }
}

/** The broker's sentences about the steps that are still to run. */
export function effectLines(states: readonly StepState[]): readonly string[] {
  const known = states.flatMap(({ step: { name }, effects }) => (effects === undefined ? [] : [{ name, effects }]))
  if (states.length === 1) return known[0]?.effects.summary ?? []

  const lost = known.reduce((sum, { effects }) => sum + effects.totals.lost, 0)
  const isLimit = known.some(({ effects }) => effects.messages.some(({ fate, at_most }) => fate === 'lost' && at_most))
  const isPartial = known.some(({ effects }) => effects.unknown.length > 0)
  const number = `${isLimit ? 'up to ' : ''}${counted(lost, 'message')}${isPartial ? ' and an unknown number of others' : ''}`
  const worstFirst = known.toSorted(
    (a, b) => b.effects.unknown.length - a.effects.unknown.length || b.effects.totals.lost - a.effects.totals.lost,
  )
  return [
    ...(lost > 0 ? [`In total, ${number} will be lost.`] : []),
    ...worstFirst.map(({ name, effects }) => `${name}: ${effects.summary.join(' ')}`),
  ]
}
