/**
 * Decides whether the tests catch a mutation, with as few runs as possible.
 *
 * A test file is first *probed*: it runs once without a mutation, and reports the mutations that each test reaches. Only
 * those tests then run with the mutation: first the tests of its package, then those of other packages, and then the
 * simulator's. A file is probed when the first mutation needs it, and the result serves all others.
 */
import { detectsFault } from '../planted-faults/planted-fault.ts'
import type { RunResult, TestSelection } from '../planted-faults/test-runner.ts'
import type { Journal, Outcome, ProbedTest } from './journal.ts'
import type { RunnerProcess } from './runner-process.ts'
import { NO_MUTATION } from './switch.ts'

/** The files of one probe share a worker, which loads the sources once. An interruption loses at most one probe. */
const PROBE_FILES_MAX = 12
const PROBE_MS_MAX = 900_000
/** Most mutations are caught by the first few tests, so the first round is short. Each later one is longer. */
const FIRST_ROUND_MS = 500
const ROUND_GROWTH = 4
/** Loading a test file costs about this much, once the worker has loaded the sources. */
const FILE_MS = 100
/** A round times out after this margin for the worker's start, plus a multiple of the time that its tests took before. */
const TIMEOUT_MARGIN_MS = 15_000
const TIMEOUT_FACTOR = 4

export class MutationTester {
  readonly #journal: Journal
  readonly #files: readonly string[]
  readonly #stageMs: number
  readonly #probing = new Map<string, Promise<void>>()

  /** `stageMs` limits the tests of each of the three stages. A mutation that outlasts them counts as a survivor. */
  constructor(journal: Journal, testFiles: readonly string[], stageMs: number) {
    this.#journal = journal
    this.#files = testFiles.toSorted()
    this.#stageMs = stageMs
  }

  async test(runner: RunnerProcess, number: number, source: string): Promise<Outcome> {
    let reaching = 0
    let passed = 0
    for (const files of stagesOf(source, this.#files)) {
      await this.#probe(runner, files)
      const tests = files
        .flatMap((file) => this.#journal.probes.get(file) ?? [])
        .filter(({ reached }) => reached.includes(number))
      reaching += tests.length
      for (const round of roundsOf(source, tests, this.#stageMs)) {
        const outcome = await runRound(runner, number, round)
        if (outcome !== undefined) return outcome
        passed += round.length
      }
    }
    if (reaching === 0) return { verdict: 'unreached', detail: 'no test reaches it' }
    return { verdict: 'survived', detail: `ran ${passed} of the ${reaching} tests that reach it` }
  }

  async #probe(runner: RunnerProcess, files: readonly string[]): Promise<void> {
    for (;;) {
      const unprobed = files.filter((file) => !this.#journal.probes.has(file) && !this.#probing.has(file))
      const [first] = unprobed
      if (first === undefined) break
      const batch = unprobed.slice(0, isSimulation(first) ? 1 : PROBE_FILES_MAX)
      const probed = this.#probeBatch(runner, batch)
      for (const file of batch) this.#probing.set(file, probed)
      await probed
    }
    await Promise.all(files.map((file) => this.#probing.get(file)))
  }

  async #probeBatch(runner: RunnerProcess, files: readonly string[]): Promise<void> {
    const selections = files.map((file) => ({ file }))
    const result = await runner.run(selections, NO_MUTATION, PROBE_MS_MAX)
    if (result === undefined) throw new Error(`these tests do not end without a mutation: ${files.join(', ')}`)
    for (const error of result.errors) console.log(`WARNING error without a mutation, near ${files[0]}: ${error}`)
    for (const { file, test, isPassed } of result.tests) {
      if (!isPassed) console.log(`WARNING ignoring a test that fails without a mutation: ${file} > ${test}`)
    }
    for (const file of files) {
      const tests = result.tests
        .filter((test) => test.file === file && test.isPassed)
        .map(({ id, durationMs, meta }) => ({ file, id, durationMs, reached: [], ...meta }))
        .filter(({ reached }) => reached.length > 0)
      this.#journal.add({ kind: 'probe', file, tests })
    }
  }
}

function isSimulation(file: string): boolean {
  return /^(?:test|packages)\/sim\//.test(file)
}

/** The number of leading folders and names that two paths share. `foo.test.ts` shares all with `foo.ts`. */
function nearness(source: string, testFile: string): number {
  const [sourceParts = [], testParts = []] = [source, testFile].map((path) => path.split(/[/.]/))
  return sourceParts.findIndex((part, index) => part !== testParts[index])
}

function stagesOf(source: string, files: readonly string[]): readonly (readonly string[])[] {
  const stageOf = (file: string): number => {
    if (isSimulation(file)) return 2
    return nearness(source, file) >= 2 ? 0 : 1
  }
  return [0, 1, 2].map((stage) => files.filter((file) => stageOf(file) === stage))
}

/** Orders the tests by nearness and then by duration, and divides as many as fit into `limitMs` into growing rounds. */
export function roundsOf(source: string, tests: readonly ProbedTest[], limitMs: number): readonly ProbedTest[][] {
  const ordered = tests.toSorted(
    (a, b) => nearness(source, b.file) - nearness(source, a.file) || a.durationMs - b.durationMs,
  )
  const rounds: ProbedTest[][] = []
  let totalMs = 0
  let roundEndMs = 0
  for (const test of ordered) {
    if (totalMs >= limitMs) break
    if (totalMs >= roundEndMs) {
      roundEndMs = totalMs + FIRST_ROUND_MS * ROUND_GROWTH ** rounds.length
      rounds.push([])
    }
    const round = rounds.at(-1) ?? []
    totalMs += test.durationMs + (round.some(({ file }) => file === test.file) ? 0 : FILE_MS)
    round.push(test)
  }
  return rounds
}

/**
 * Returns undefined if the mutation survives the tests. A failure counts only if the same tests then pass without the
 * mutation and fail with it again, because a test may depend on other tests, or fail by chance on a busy machine.
 */
async function runRound(
  runner: RunnerProcess,
  number: number,
  tests: readonly ProbedTest[],
): Promise<Outcome | undefined> {
  if (tests.length === 0) return undefined
  const expectedMs = tests.reduce((sum, { durationMs }) => sum + durationMs, 0) + selectionsOf(tests).length * FILE_MS
  const timeoutMs = TIMEOUT_MARGIN_MS + TIMEOUT_FACTOR * expectedMs
  const first = await runner.run(selectionsOf(tests), number, timeoutMs)
  if (hasPassed(first)) return undefined
  const failedFile = first?.tests.find(({ isPassed }) => !isPassed)?.file
  const suspects = tests.filter(({ file }) => failedFile === undefined || file === failedFile)
  const others = tests.filter((test) => !suspects.includes(test))
  if (!hasPassed(await runner.run(selectionsOf(suspects), NO_MUTATION, timeoutMs))) {
    console.log(`WARNING ignoring tests that fail without the mutation too, in ${suspects[0]?.file}`)
    return runRound(runner, number, others)
  }
  const result = await runner.run(selectionsOf(suspects), number, timeoutMs)
  if (hasPassed(result)) {
    console.log(`WARNING ignoring a failure that did not repeat, near ${suspects[0]?.file}`)
    return runRound(runner, number, others)
  }
  const failed = result?.tests.find(({ isPassed }) => !isPassed)
  if (result === undefined) return { verdict: 'timeout', detail: `no result within ${Math.round(timeoutMs / 1000)} s` }
  if (failed === undefined && result.errors.length === 0) throw new Error(`no test ran in ${suspects[0]?.file}`)
  if (failed === undefined) return { verdict: 'caught', detail: `uncaught error: ${result.errors[0]}` }
  return { verdict: detectsFault(failed) ? 'caught' : 'timeout', detail: `${failed.file} > ${failed.test}` }
}

function hasPassed(result: RunResult | undefined): boolean {
  return result?.errors.length === 0 && result.tests.length > 0 && result.tests.every(({ isPassed }) => isPassed)
}

function selectionsOf(tests: readonly ProbedTest[]): readonly TestSelection[] {
  return [...Map.groupBy(tests, ({ file }) => file)].map(([file, inFile]) => ({
    file,
    ids: inFile.map(({ id }) => id),
  }))
}
