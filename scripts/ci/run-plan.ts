// Schedules the steps of a plan on two cores. A failed step does not stop the others.
import type { Plan } from './plan.ts'
import type { Step } from './step.ts'

export interface Outcome {
  readonly step: Step
  readonly result: 'ok' | 'FAILED' | 'deferred'
  readonly seconds: number
}

export interface PlanDependencies {
  /** Resolves with true if the step has passed. */
  execute(step: Step): Promise<boolean>
  elapsedSeconds(): number
}

const CORES = 2
/** A run may take 45 minutes. The other two minutes are for a last step that is slower than usual. */
export const ROTATION_END_SECONDS = 43 * 60

export async function runPlan(plan: Plan, { execute, elapsedSeconds }: PlanDependencies): Promise<Outcome[]> {
  const outcomes: Outcome[] = []
  const waiting = new Set([...plan.required, ...plan.rotating])
  const running = new Map<Step, { readonly endSeconds: number; readonly ended: Promise<void> }>()

  const start = (step: Step): void => {
    const startSeconds = elapsedSeconds()
    const ended = execute(step).then((isOk) => {
      running.delete(step)
      outcomes.push({ step, result: isOk ? 'ok' : 'FAILED', seconds: elapsedSeconds() - startSeconds })
    })
    waiting.delete(step)
    running.set(step, { endSeconds: startSeconds + step.seconds, ended })
  }

  const nextStep = (): Step | undefined => {
    const endsBy = (step: Step, endSeconds: number): boolean => elapsedSeconds() + step.seconds <= endSeconds
    const freeCores = [...running.keys()].reduce((free, { cores }) => free - cores, CORES)
    const [first, ...later] = [...waiting].filter(
      (step) => plan.required.includes(step) || endsBy(step, ROTATION_END_SECONDS),
    )
    if (first === undefined || first.cores <= freeCores) return first

    // A later step may use a free core only if it does not delay the first, which would otherwise never get both.
    const freeAtSeconds = Math.max(...[...running.values()].map(({ endSeconds }) => endSeconds))
    return later.find((step) => step.cores <= freeCores && endsBy(step, freeAtSeconds))
  }

  for (let step = nextStep(); step !== undefined || running.size > 0; step = nextStep()) {
    if (step === undefined) await Promise.race([...running.values()].map(({ ended }) => ended))
    else start(step)
  }
  for (const step of waiting) outcomes.push({ step, result: 'deferred', seconds: 0 })
  return outcomes
}
