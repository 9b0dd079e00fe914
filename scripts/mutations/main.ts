// `npm run soak -- mutations`: draws mutations of the safety code, and reports those that the in-process tests miss.
import { createHash } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { readFlags, wholeNumber } from '../command-line.ts'
import { copyTree } from '../planted-faults/tree-copy.ts'
import { Journal, type Outcome } from './journal.ts'
import { drawMutations, findMutations, instrument, type Mutation } from './mutation.ts'
import { MutationTester } from './mutation-tester.ts'
import { RunnerProcess } from './runner-process.ts'
import { safetyCode } from './safety-code.ts'

const ROOT = resolve(import.meta.dirname, '../..')
const SCORE_PERCENT_MIN = 90
const USAGE = `Usage: npm run soak -- mutations [OPTION...]
  --seed N        selects the sample (default 1)
  --count N       the number of mutations (default 200)
  --jobs N        mutations that are tested at once (default: one per core)
  --seconds N     the test time for one mutation in each stage: its package, other packages, the simulator (default 20)
  --tests PATH    uses only the test files whose paths start with PATH; may be repeated
  --only N        tests only the mutation with this number; may be repeated
  --resume        continues the last run with the same options, code and tests
  --list          prints the sample and runs nothing
Exits with 1 if less than ${SCORE_PERCENT_MIN} % of the mutations are caught.`

const flags = readFlags(USAGE, {
  seed: { type: 'string', default: '1' },
  count: { type: 'string', default: '200' },
  jobs: { type: 'string', default: String(availableParallelism()) },
  seconds: { type: 'string', default: '20' },
  tests: { type: 'string', multiple: true, default: [''] },
  only: { type: 'string', multiple: true },
  resume: { type: 'boolean', default: false },
  list: { type: 'boolean', default: false },
})
const parse = (text: string, min: number, max: number): number => wholeNumber(text, { min, max, usage: USAGE })
const seed = parse(flags.seed, 0, Number.MAX_SAFE_INTEGER)
const count = parse(flags.count, 1, 100_000)
const jobs = parse(flags.jobs, 1, 256)
const stageMs = parse(flags.seconds, 1, 3600) * 1000

const sources = safetyCode(ROOT)
const possible = [...sources].flatMap(([file, source]) => findMutations(file, source))
const sample = drawMutations(possible, seed, count)
const numbers = flags.only?.map((text) => parse(text, 0, sample.length - 1)) ?? [...sample.keys()]
console.log(`seed ${seed}: ${sample.length} of ${possible.length} possible mutations in ${sources.size} files`)
if (flags.list) for (const number of numbers) console.log(describe(number))
else {
  // A signal would otherwise skip the exit handler, which ends the runners and removes the copy.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => process.exit(130))
  process.exit(report(await testSample()) ? 0 : 1)
}

async function testSample(): Promise<ReadonlyMap<number, Outcome>> {
  const copy = copyTree(ROOT)
  const runners = Array.from({ length: jobs }, (_, job) => new RunnerProcess(copy, job))
  process.once('exit', () => {
    for (const runner of runners) runner.stop()
    rmSync(copy, { recursive: true, force: true, maxRetries: 3 })
  })
  const switchUrl = pathToFileURL(join(copy, 'scripts/mutations/switch.ts')).href
  for (const [file, source] of sources) {
    if (sample.some((each) => each.file === file))
      writeFileSync(join(copy, file), instrument(file, source, sample, switchUrl))
  }
  const files = ((await runners[0]?.files()) ?? []).filter((file) => isUsed(copy, file))
  if (files.length === 0) throw new Error(`no in-process test of the safety code is in ${flags.tests.join(' or ')}`)
  const journal = openJournal(copy, files)
  const tester = new MutationTester(journal, files, stageMs)
  const waiting = numbers.filter((number) => !journal.outcomes.has(number))
  const work = async (runner: RunnerProcess): Promise<void> => {
    for (let number = waiting.shift(); number !== undefined; number = waiting.shift()) {
      const startedMs = performance.now()
      const outcome = await tester.test(runner, number, (sample[number] as Mutation).file)
      journal.add({ kind: 'outcome', number, outcome })
      const seconds = ((performance.now() - startedMs) / 1000).toFixed(1)
      console.log(`${outcome.verdict.padEnd(9)} ${describe(number)}\n          ${outcome.detail} (${seconds} s)`)
    }
  }
  await Promise.all(runners.map(work))
  return journal.outcomes
}

/** A journal names tests by their positions in their files, so it is valid only for the same sources and tests. */
function openJournal(copy: string, testFiles: readonly string[]): Journal {
  const identity = createHash('sha256').update(JSON.stringify([stageMs, ...sources]))
  for (const file of testFiles.toSorted()) identity.update(file).update(readFileSync(join(copy, file)))
  const name = `seed-${seed}-count-${count}${flags.only === undefined ? '' : '-only'}.jsonl`
  return new Journal(join(ROOT, 'node_modules/.cache/mutations', name), identity.digest('hex'), flags.resume)
}

/** A package that depends on none of the mutated ones cannot reach a mutation, so its tests are not even probed. */
function isUsed(copy: string, file: string): boolean {
  if (!flags.tests.some((prefix) => file.startsWith(prefix))) return false
  const [top, name] = file.split('/')
  if (top !== 'packages') return top === 'test'
  const manifest = readFileSync(join(copy, `packages/${name}/package.json`), 'utf8')
  return [...sources.keys()].some((source) => manifest.includes(`"@warren/${source.split('/')[1]}"`))
}

function describe(number: number): string {
  const { file, line, change } = sample[number] as Mutation
  return `#${number} ${file}:${line} ${change}`
}

/** Prints the survivors and the score. Returns true if the score is high enough. */
function report(outcomes: ReadonlyMap<number, Outcome>): boolean {
  const withVerdict = (...verdicts: Outcome['verdict'][]): number[] =>
    numbers.filter((number) => verdicts.some((verdict) => verdict === outcomes.get(number)?.verdict))
  const survivors = withVerdict('survived', 'unreached')
  if (survivors.length > 0) console.log('\nSurvivors, including any that do not change behaviour:')
  for (const number of survivors) console.log(`${describe(number)} (${outcomes.get(number)?.detail})`)
  const caught = numbers.length - survivors.length
  const percent = (100 * caught) / numbers.length
  console.log(
    `\nscore: ${caught} of ${numbers.length} caught (${percent.toFixed(1)} %), ${withVerdict('timeout').length} of them ` +
      `by a timeout; ${survivors.length} survived, ${withVerdict('unreached').length} of them reached by no test`,
  )
  return percent >= SCORE_PERCENT_MIN
}
