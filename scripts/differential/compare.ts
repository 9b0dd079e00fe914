/**
 * Compares two versions on one script.
 *
 * A run is deterministic, but two versions draw different delays from one timing seed, so a race can end differently in
 * two correct versions. A value that differs is therefore checked with further timings. It is a difference only if the
 * candidate shows it in `OCCURRENCES` of them, and the release in none.
 */
import type { Change, IntendedDifference } from './intended-difference.ts'
import type { Outcome } from './outcome.ts'
import type { Script } from './script.ts'

/** Two versions that behave alike pass this by chance less than once in 100,000 races, whatever the race's odds. */
export const OCCURRENCES = 12
/** A value is dropped as rare once its absences outnumber its occurrences by this many. */
const ABSENCES_LEAD_MAX = 2
/** Two versions rarely lose exactly the same number of messages in a failure. */
const LOSS_RATIO_MAX = 1.5

/** Returns the outcome of the script with the timing of this number, from 0 on. */
export type Runs = (timing: number) => Promise<Outcome>

export interface Comparison {
  /** The number of facts that both versions have in their first run. */
  readonly facts: number
  readonly races: number
  readonly intended: ReadonlySet<IntendedDifference>
  /** One line for each difference that is not intended, and for a run that has failed. */
  readonly problems: readonly string[]
}

export async function compare(
  script: Script,
  release: Runs,
  candidate: Runs,
  allowed: readonly IntendedDifference[],
): Promise<Comparison> {
  const pairs = new RunPairs(release, candidate)
  const intended = new Set<IntendedDifference>()
  const problems: string[] = []
  let facts = 0
  let races = 0
  try {
    const { before, after } = await pairs.at(0)
    for (const [title, { kind, value }] of after) {
      const was = before.get(title)?.value
      if (was !== undefined) facts += 1
      if (was === undefined || was === value) continue

      const explain = (change: Omit<Change, 'script'>) => allowed.find(({ covers }) => covers({ ...change, script }))
      const verdict = kind === 'loss' ? await judgeLoss(pairs, title) : await judge(pairs, title, value, explain)
      if (verdict === 'race') races += 1
      else if (verdict === 'difference') problems.push(`${title}: was ${was}, is ${value}`)
      else intended.add(verdict)
    }
  } catch (error) {
    if (!(error instanceof RunFailure)) throw error
    problems.push(error.message)
  }
  return { facts, races, intended, problems }
}

async function judge(
  pairs: RunPairs,
  title: string,
  value: string,
  explain: (change: Omit<Change, 'script'>) => IntendedDifference | undefined,
): Promise<'race' | 'difference' | IntendedDifference> {
  let occurrences = 0
  let absences = 0
  while (occurrences < OCCURRENCES) {
    const { before, after } = await pairs.at(occurrences + absences)
    const [was, fact] = [before.get(title)?.value, after.get(title)]
    if (was === value) return 'race'
    if (was !== undefined && fact?.value === value) {
      const explanation = explain({ fact, was, before, after })
      if (explanation !== undefined) return explanation
      occurrences += 1
    } else absences += 1
    if (absences - occurrences >= ABSENCES_LEAD_MAX) return 'race'
  }
  return 'difference'
}

/** Where both versions lose messages, the candidate's smallest loss must not be far above the release's largest. */
async function judgeLoss(pairs: RunPairs, title: string): Promise<'race' | 'difference'> {
  let [releaseMax, candidateMin] = [0, Number.POSITIVE_INFINITY]
  for (let index = 0; index < OCCURRENCES; index += 1) {
    const { before, after } = await pairs.at(index)
    releaseMax = Math.max(releaseMax, Number(before.get(title)?.value ?? 0))
    candidateMin = Math.min(candidateMin, Number(after.get(title)?.value ?? 0))
    if (candidateMin <= Math.ceil(releaseMax * LOSS_RATIO_MAX)) return 'race'
  }
  return 'difference'
}

class RunFailure extends Error {}

type Pair = Pick<Change, 'before' | 'after'>

/** A release cannot be fixed, so a timing with which it fails is skipped. */
const RELEASE_FAILURES_MAX = 3

class RunPairs {
  readonly #release: Runs
  readonly #candidate: Runs
  readonly #pairs: Pair[] = []
  #skipped = 0

  constructor(release: Runs, candidate: Runs) {
    this.#release = release
    this.#candidate = candidate
  }

  async at(index: number): Promise<Pair> {
    for (;;) {
      const pair = this.#pairs[index]
      if (pair !== undefined) return pair

      const timing = this.#pairs.length + this.#skipped
      const [before, after] = await Promise.all([this.#release(timing), this.#candidate(timing)])
      if (after.failure !== undefined) throw new RunFailure(`the run with timing ${timing} fails: ${after.failure}`)
      if (before.failure === undefined) this.#pairs.push({ before: before.facts, after: after.facts })
      else this.#skipped += 1
      if (this.#skipped > RELEASE_FAILURES_MAX) throw new RunFailure(`the release keeps failing: ${before.failure}`)
    }
  }
}
