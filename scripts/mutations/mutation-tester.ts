/**
 * Decides whether the tests catch a mutation, with as few runs as possible.
 *
 * A test file is first *probed*: it runs once without a mutation, and reports the mutations that each test reaches. Only
 * those tests then run with the mutation. A file is probed when the first mutation needs it, and the result serves all
 * others.
 */
import { detectsFault } from '../planted-faults/planted-fault.ts'
import type { RunResult, TestSelection } from '../planted-faults/test-runner.ts'
import type { Catch, Journal, ProbedTest } from './journal.ts'
import type { RunnerProcess } from './runner-process.ts'
import { NO_MUTATION } from './switch.ts'
import type { Times } from './time-meter.ts'

const PROBE_LIMIT: Times = { cpuMs: 600_000, idleMs: 300_000 }
/** Most mutations are caught by the first few tests, so the first round is short. Each later one is longer. */
const FIRST_ROUND_MS = 1000
const ROUND_GROWTH = 4
/** Loading a test file costs about this much, once the worker has loaded the sources. */
const FILE_MS = 100
/** A round times out after this margin for the worker's start, plus a multiple of the time that its tests took before. */
const TIMEOUT_MARGIN_MS = 10_000
const TIMEOUT_FACTOR = 4

export class MutationTester {
  readonly #journal: Journal
  readonly #stageMs: number
  readonly #probing = new Map<string, Promise<void>>()

  /** `stageMs` limits the CPU time of the tests that one mutation gets in one stage. */
  constructor(journal: Journal, stageMs: number) {
    this.#journal = journal
    this.#stageMs = stageMs
  }

  /** Probes those of the files that need it. The files of a batch share a worker, which loads the sources once. */
  async probe(runner: RunnerProcess, files: readonly string[], batchSize: number): Promise<void> {
    for (;;) {
      const unprobed = files.filter((file) => !this.#journal.probes.has(file) && !this.#probing.has(file))
      if (unprobed.length === 0) break
      const batch = unprobed.slice(0, batchSize)
      const probed = this.#probeBatch(runner, batch)
      for (const file of batch) this.#probing.set(file, probed)
      await probed
      console.log(`probed ${batch.length} of ${unprobed.length} test files, up to ${batch.at(-1)}`)
    }
    await Promise.all(files.map((file) => this.#probing.get(file)))
  }

  /** The tests that reach the mutation, among those of `files` that have been probed. */
  reaching(number: number, files: readonly string[]): readonly ProbedTest[] {
    return files
      .flatMap((file) => this.#journal.probes.get(file) ?? [])
      .filter(({ reached }) => reached.includes(number))
  }

  /** Returns undefined if the mutation survives the probed `files`. Tests that it has survived before are skipped. */
  async test(
    runner: RunnerProcess,
    number: number,
    source: string,
    files: readonly string[],
  ): Promise<Catch | undefined> {
    for (const round of roundsOf(source, this.reaching(number, files), this.#stageMs)) {
      const tests = round.filter(({ id }) => !this.#journal.survivals.get(number)?.has(id))
      const caught = await runRound(runner, number, tests)
      if (caught !== undefined) {
        this.#journal.add({ kind: 'catch', number, ...caught })
        return caught
      }
      for (const { file, ids } of selectionsOf(tests))
        this.#journal.add({ kind: 'survival', files: [file], number, ids })
    }
    return undefined
  }

  async #probeBatch(runner: RunnerProcess, files: readonly string[]): Promise<void> {
    const selections = files.map((file) => ({ file }))
    const result = await runner.run(selections, NO_MUTATION, PROBE_LIMIT)
    const isComplete = result?.errors.length === 0
    if (result === undefined) console.log(`WARNING tests do not end without a mutation, near ${files[0]}`)
    for (const error of result?.errors ?? [])
      console.log(`WARNING error without a mutation, near ${files[0]}: ${error}`)

    for (const file of files) {
      const results = result?.tests.filter((test) => test.file === file) ?? []
      if (!isComplete && results.length === 0 && files.length > 1) {
        await this.#probeBatch(runner, [file]) // Another file of the batch may have stopped the worker.
        continue
      }

      // A test that has only exceeded its own timeout remains usable, because the machine may be less busy later.
      const broken = results.filter((test) => !test.isPassed && detectsFault(test))
      for (const { test } of broken)
        console.log(`WARNING ignoring a test that fails without a mutation: ${file} > ${test}`)
      const tests = results
        .filter((test) => !broken.includes(test))
        .map(({ id, durationMs, meta }) => ({ file, id, durationMs, cpuMs: durationMs, reached: [], ...meta }))
        .filter(({ reached }) => reached.length > 0)
      this.#journal.add({ kind: 'probe', files: [file], tests })
    }
  }
}

/** The number of leading folders and names that two paths share. `foo.test.ts` shares all with `foo.ts`. */
function nearness(source: string, testFile: string): number {
  const [sourceParts = [], testParts = []] = [source, testFile].map((path) => path.split(/[/.]/))
  return sourceParts.findIndex((part, index) => part !== testParts[index])
}

/** Orders the tests by nearness and then by CPU time, and divides as many as fit into `limitMs` into growing rounds. */
export function roundsOf(source: string, tests: readonly ProbedTest[], limitMs: number): readonly ProbedTest[][] {
  const ordered = tests.toSorted((a, b) => nearness(source, b.file) - nearness(source, a.file) || a.cpuMs - b.cpuMs)
  const rounds: ProbedTest[][] = []
  let totalMs = 0
  let roundEndMs = 0
  for (const test of ordered) {
    const isLoaded = rounds.at(-1)?.some(({ file }) => file === test.file) ?? false
    const costMs = test.cpuMs + (isLoaded ? 0 : FILE_MS)
    if (totalMs + costMs > limitMs) continue

    if (totalMs >= roundEndMs) {
      roundEndMs = totalMs + FIRST_ROUND_MS * ROUND_GROWTH ** rounds.length
      rounds.push([])
    }
    totalMs += costMs
    rounds.at(-1)?.push(test)
  }
  return rounds
}

/**
 * Returns undefined if the mutation survives the tests. A failure counts only if the same tests then pass without the
 * mutation, because a test may depend on others. They must also fail again, because the first failure may have come
 * from chance, from a slow start of the worker, or from another file that shared the worker.
 */
async function runRound(
  runner: RunnerProcess,
  number: number,
  tests: readonly ProbedTest[],
): Promise<(Catch & { readonly files: readonly string[] }) | undefined> {
  if (tests.length === 0) return undefined
  const limit = limitOf(tests)
  const firstResult = await runner.run(selectionsOf(tests), number, limit)
  if (hasPassed(firstResult)) return undefined

  const suspects = suspectsOf(tests, firstResult)
  const files = selectionsOf(suspects).map(({ file }) => file)
  const ignore = (reason: string): ReturnType<typeof runRound> => {
    console.log(`WARNING ignoring ${reason}, near ${files[0]}`)
    const others = tests.filter((test) => !suspects.includes(test))
    return runRound(runner, number, others)
  }
  if (!hasPassed(await runner.run(selectionsOf(suspects), NO_MUTATION, limit))) {
    return ignore('tests that fail without the mutation too')
  }

  const result = await runner.run(selectionsOf(suspects), number, limit)
  if (hasPassed(result)) return ignore('a failure that did not repeat')
  if (result === undefined) return { files, verdict: 'timeout', detail: `tests do not end, near ${files[0]}` }

  const failed = result.tests.find(({ isPassed }) => !isPassed)
  const [error] = result.errors
  if (failed === undefined && error === undefined) return ignore('tests that did not run')

  const failure = failed ?? { test: '', errors: result.errors.map((message) => ({ message })) }
  if (!detectsFault(failure)) return ignore('a failure that load or a broken mutation can cause')
  const detail = failed === undefined ? `error: ${error}` : `${failed.file} > ${failed.test}`
  return { files, verdict: 'caught', detail }
}

/** The failed test and those of its file that ran before it, or all tests if none is to blame. */
function suspectsOf(tests: readonly ProbedTest[], result: RunResult | undefined): readonly ProbedTest[] {
  const failedFile = result?.tests.find(({ isPassed }) => !isPassed)?.file
  const ran = new Set(result?.tests.filter(({ file }) => file === failedFile).map(({ id }) => id))
  const suspects = tests.filter(({ id }) => ran.has(id))
  return suspects.length > 0 ? suspects : tests
}

function limitOf(tests: readonly ProbedTest[]): Times {
  const loadMs = selectionsOf(tests).length * FILE_MS
  const limitMs = (time: 'cpuMs' | 'durationMs'): number =>
    TIMEOUT_MARGIN_MS + TIMEOUT_FACTOR * tests.reduce((sum, test) => sum + test[time], loadMs)
  return { cpuMs: limitMs('cpuMs'), idleMs: limitMs('durationMs') }
}

function hasPassed(result: RunResult | undefined): boolean {
  return result?.errors.length === 0 && result.tests.length > 0 && result.tests.every(({ isPassed }) => isPassed)
}

function selectionsOf(tests: readonly ProbedTest[]): readonly Required<TestSelection>[] {
  return [...Map.groupBy(tests, ({ file }) => file)].map(([file, inFile]) => ({
    file,
    ids: inFile.map(({ id }) => id),
  }))
}
