// `npm run soak -- mutations`: draws mutations of the decision code, and reports those that the in-process tests miss.
import { createHash } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { readFlags, wholeNumber } from '../command-line.ts'
import { copyTree } from '../planted-faults/tree-copy.ts'
import { decisionCode } from './decision-code.ts'
import { Journal } from './journal.ts'
import { drawMutations, findMutations, instrument, type Mutation } from './mutation.ts'
import { MutationTester } from './mutation-tester.ts'
import { RunnerProcess } from './runner-process.ts'
import { filesOf, kindOf, packageOf, STAGES, type Stage, type TestFile, type TestKind } from './stages.ts'

const ROOT = resolve(import.meta.dirname, '../..')
const SCORE_PERCENT_MIN = 90
/** The files that are probed together. An interruption loses one batch, which takes up to about a minute. */
const BATCH_SIZES: Readonly<Record<TestKind, number>> = { short: 50, long: 6, embedded: 6, simulation: 1 }
const USAGE = `Usage: npm run soak -- mutations [OPTION...]
  --seed N        selects the sample (default 1)
  --count N       the number of mutations (default 200)
  --sources PATH  draws only from the files whose paths start with PATH; may be repeated
  --tests PATH    uses only the test files whose paths start with PATH; may be repeated
  --stages N      uses only the first N stages of tests (default ${STAGES.length})
  --seconds N     the CPU time of the tests that one mutation gets in each stage (default 20)
  --only N        tests only the mutation with this number; may be repeated
  --jobs N        mutations that are tested at once (default: one per core)
  --resume        continues the last run of this sample, also with other tests, stages or seconds
  --list          prints the possible mutations by package and the sample, and runs nothing
Exits with 1 if less than ${SCORE_PERCENT_MIN} % of the mutations are caught.`

const flags = readFlags(USAGE, {
  seed: { type: 'string', default: '1' },
  count: { type: 'string', default: '200' },
  sources: { type: 'string', multiple: true, default: [''] },
  tests: { type: 'string', multiple: true, default: [''] },
  stages: { type: 'string', default: String(STAGES.length) },
  seconds: { type: 'string', default: '20' },
  only: { type: 'string', multiple: true },
  jobs: { type: 'string', default: String(availableParallelism()) },
  resume: { type: 'boolean', default: false },
  list: { type: 'boolean', default: false },
})
const parse = (text: string, min: number, max: number): number => wholeNumber(text, { min, max, usage: USAGE })
const seed = parse(flags.seed, 0, Number.MAX_SAFE_INTEGER)
const count = parse(flags.count, 1, 100_000)
const jobs = parse(flags.jobs, 1, 256)
const stages = STAGES.slice(0, parse(flags.stages, 1, STAGES.length))
const stageMs = parse(flags.seconds, 1, 3600) * 1000

const sources = decisionCode(ROOT, flags.sources)
const possible = [...sources].flatMap(([file, source]) => findMutations(file, source))
if (possible.length === 0) exitWith(`No decision code is in ${flags.sources.join(' or ')}.`)
const sample = drawMutations(possible, seed, count)
const numbers = flags.only?.map((text) => parse(text, 0, sample.length - 1)) ?? [...sample.keys()]
console.log(`seed ${seed}: ${sample.length} of ${possible.length} possible mutations in ${sources.size} files`)
if (flags.list) list()
else {
  // A signal would otherwise skip the exit handler, which ends the runners and removes the copy.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => process.exit(130))
  process.exit((await testSample()) ? 0 : 1)
}

function list(): void {
  for (const [name, { length }] of Map.groupBy(possible, ({ file }) => packageOf(file))) {
    console.log(`${String(length).padStart(6)} in ${name}`)
  }
  for (const number of numbers) console.log(describe(number))
}

/** Every mutation passes a stage before any enters the next, so an interrupted run has done the cheapest work. */
async function testSample(): Promise<boolean> {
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

  const allFiles = await inProcessTests(copy, runners[0] as RunnerProcess)
  const testFiles = allFiles.filter(({ file }) => flags.tests.some((prefix) => file.startsWith(prefix)))
  if (testFiles.length === 0) exitWith(`No in-process test is in ${flags.tests.join(' or ')}.`)
  const journal = openJournal(copy, allFiles)
  const tester = new MutationTester(journal, stageMs)
  const alive = (): number[] => numbers.filter((number) => !journal.catches.has(number))
  const progress = (): string => {
    const cpuMinutes = runners.reduce((sum, { cpuMs }) => sum + cpuMs, 0) / 60_000
    return `${numbers.length - alive().length} of ${numbers.length} caught, ${cpuMinutes.toFixed(1)} min of CPU time`
  }

  async function work(runner: RunnerProcess, stage: Stage, waiting: number[]): Promise<void> {
    for (let number = waiting.shift(); number !== undefined; number = waiting.shift()) {
      const source = (sample[number] as Mutation).file
      const files = filesOf(stage, source, testFiles)
      await tester.probe(runner, files, BATCH_SIZES[stage.kind])
      const caught = await tester.test(runner, number, source, files)
      const reaching = tester.reaching(number, files).length
      if (reaching === 0) continue

      const detail = caught?.detail ?? `${reaching} tests of this stage reach it`
      console.log(`${(caught?.verdict ?? 'alive').padEnd(7)} ${describe(number)}\n        ${detail} (${progress()})`)
    }
  }

  for (const [index, stage] of stages.entries()) {
    const waiting = alive()
    if (waiting.length === 0) break
    console.log(`\nstage ${index + 1}, ${stage.name}: ${progress()}`)
    await Promise.all(runners.map((runner) => work(runner, stage, waiting)))
  }
  console.log(`\nend: ${progress()}`)
  return report(journal, tester, alive())
}

async function inProcessTests(copy: string, runner: RunnerProcess): Promise<readonly TestFile[]> {
  const testFiles = (await runner.files()).flatMap(({ project, file }) => {
    const kind = kindOf(project, file, readFileSync(join(copy, file), 'utf8'))
    return kind === undefined ? [] : [{ file, kind }]
  })
  return testFiles.sort((a, b) => (a.file < b.file ? -1 : 1))
}

function openJournal(copy: string, testFiles: readonly TestFile[]): Journal {
  const digest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16)
  const identity = {
    sample: digest(JSON.stringify([...sources, ...sample])),
    testFiles: Object.fromEntries(testFiles.map(({ file }) => [file, digest(readFileSync(join(copy, file), 'utf8'))])),
  }
  // A new run of single mutations must not replace the journal of the whole sample.
  const suffix = flags.only === undefined || flags.resume ? '' : '-only'
  const name = `seed-${seed}-count-${count}-${digest(flags.sources.join())}${suffix}.jsonl`
  return new Journal(join(ROOT, 'node_modules/.cache/mutations', name), identity, flags.resume)
}

function describe(number: number): string {
  const { file, line, change } = sample[number] as Mutation
  return `#${number} ${file}:${line} ${change}`
}

/** Prints the survivors and the score. Returns true if the score is high enough. */
function report(journal: Journal, tester: MutationTester, survivors: readonly number[]): boolean {
  const reaching = (number: number): number => tester.reaching(number, [...journal.probes.keys()]).length
  if (survivors.length > 0) console.log('\nSurvivors, including any that do not change behaviour:')
  for (const number of survivors) {
    const ran = journal.survivals.get(number)?.size ?? 0
    console.log(`${describe(number)} (ran ${ran} of the ${reaching(number)} tests that reach it)`)
  }

  const caught = numbers.length - survivors.length
  const percent = (100 * caught) / numbers.length
  const timeouts = numbers.filter((number) => journal.catches.get(number)?.verdict === 'timeout').length
  const unreached = survivors.filter((number) => reaching(number) === 0).length
  console.log(
    `\nscore: ${caught} of ${numbers.length} caught (${percent.toFixed(1)} %), ${timeouts} of them by a timeout; ` +
      `${survivors.length} survived, ${unreached} of them reached by no test`,
  )
  return percent >= SCORE_PERCENT_MIN
}

function exitWith(problem: string): never {
  console.error(`${problem} Paths start at the root of the repository, as in packages/raft.`)
  process.exit(2)
}
