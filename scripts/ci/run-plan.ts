// Runs the steps of a plan in their order, on two cores. A failed step does not stop the others.
import type { Plan } from './plan.ts'
import type { Step } from './step.ts'

export interface Outcome {
  readonly step: Step
  /** An unreliable step has failed once, and then passed. */
  readonly result: 'ok' | 'unreliable' | 'FAILED'
  readonly seconds: number
}

export interface PlanDependencies {
  /** Resolves with true if the step has passed. */
  execute(step: Step, attempt: 'first' | 'retry'): Promise<boolean>
  elapsedSeconds(): number
}

const CORES = 2

export async function runPlan(plan: Plan, { execute, elapsedSeconds }: PlanDependencies): Promise<Outcome[]> {
  const outcomes: Outcome[] = []
  const running = new Map<Step, Promise<void>>()
  const freeCores = (): number => running.keys().reduce((free, { cores }) => free - cores, CORES)

  const resultOf = async (step: Step): Promise<Outcome['result']> => {
    if (await execute(step, 'first')) return 'ok'
    if (!plan.allowsRetries || !step.mayRace) return 'FAILED'
    return (await execute(step, 'retry')) ? 'unreliable' : 'FAILED'
  }

  const run = async (step: Step): Promise<void> => {
    const startSeconds = elapsedSeconds()
    const result = await resultOf(step)
    outcomes.push({ step, result, seconds: elapsedSeconds() - startSeconds })
    running.delete(step)
  }

  for (const step of plan.steps) {
    while (step.cores > freeCores()) await Promise.race(running.values())
    running.set(step, run(step))
  }
  await Promise.all(running.values())
  return outcomes
}
