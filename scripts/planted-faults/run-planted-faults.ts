/** `npm run soak -- faults`: plants each fault in a copy of the tree, runs its test file and names the test that fails. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { stop } from '../command-line.ts'
import { PLANTED_FAULTS } from './lists/index.ts'
import { applyFault, detectsFault, type PlantedFault, sampleFaults, type TestFailure } from './planted-fault.ts'
import { TestRunner } from './test-runner.ts'
import { copyTree } from './tree-copy.ts'

const ROOT = resolve(import.meta.dirname, '../..')
const USAGE = `Usage: npm run soak -- faults [--sample COUNT [--seed SEED]] [NAME...]
NAME selects the faults whose names start with it, such as raft/. --sample selects COUNT faults by SEED (default 1).`

/** Returns true if every selected fault was caught. */
export async function runPlantedFaults(args: readonly string[]): Promise<boolean> {
  const faults = selectFaults(args)
  const copy = copyTree(ROOT)
  process.once('exit', () => rmSync(copy, { recursive: true, force: true }))
  const runner = await TestRunner.open(copy)
  try {
    const baselines = new Map<string, readonly TestFailure[]>()
    let caught = 0
    for (const fault of faults) {
      const failing = baselines.get(fault.test) ?? (await failingTests(runner, fault.test))
      baselines.set(fault.test, failing)
      if (failing[0] !== undefined) {
        console.log(`ERROR  ${fault.name}: ${fault.test} fails without the fault: ${failing[0].test}`)
        console.log(`       ${failing[0].errors[0]?.message}`)
        continue
      }
      if (report(fault, await failingTestsWith(fault, runner, copy))) caught += 1
    }
    console.log(`${caught} of ${faults.length} planted faults were caught`)
    return caught === faults.length
  } finally {
    await runner.close()
  }
}

/** Prints the result for one fault. Returns true if it was caught. */
function report({ name, test }: PlantedFault, failures: readonly TestFailure[]): boolean {
  const catcher = failures.find(detectsFault)
  const [first] = failures
  if (catcher !== undefined) console.log(`caught ${name}: ${test} > ${catcher.test}`)
  else if (first === undefined) console.log(`MISSED ${name}: ${test} passes`)
  else console.log(`ERROR  ${name}: ${test} > ${first.test} fails for another reason: ${first.errors[0]?.message}`)
  return catcher !== undefined
}

function selectFaults(args: readonly string[]): readonly PlantedFault[] {
  const { values, positionals: prefixes } = parseOptions(args)
  const unknown = prefixes.find((prefix) => !PLANTED_FAULTS.some(({ name }) => name.startsWith(prefix)))
  if (unknown !== undefined) stop(`No planted fault has a name that starts with "${unknown}".\n${USAGE}`)
  const named = PLANTED_FAULTS.filter(
    ({ name }) => prefixes.length === 0 || prefixes.some((each) => name.startsWith(each)),
  )
  if (values.sample === undefined) return named
  const count = Number(values.sample)
  if (!Number.isInteger(count) || count < 1) stop(`COUNT must be a whole number from 1 up.\n${USAGE}`)
  return sampleFaults(named, count, values.seed)
}

function parseOptions(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      allowPositionals: true,
      options: { sample: { type: 'string' }, seed: { type: 'string', default: '1' } },
    })
  } catch {
    return stop(USAGE)
  }
}

async function failingTestsWith(
  fault: PlantedFault,
  runner: TestRunner,
  copy: string,
): Promise<readonly TestFailure[]> {
  const file = join(copy, fault.file)
  const source = readFileSync(file, 'utf8')
  const write = (text: string): void => {
    writeFileSync(file, text)
    runner.invalidate(file)
  }
  write(applyFault(source, fault))
  try {
    return await failingTests(runner, fault.test)
  } finally {
    write(source)
  }
}

/**
 * Stops at the first failure, which saves most of a workload's seeds. A file that does not load throws: a patch with a
 * syntax error must not count as caught.
 */
async function failingTests(runner: TestRunner, file: string): Promise<readonly TestFailure[]> {
  const { tests, errors } = await runner.run([{ file }], { stopsAtFailure: true })
  if (tests.length === 0) throw new Error(`${file} ran no tests: ${errors[0] ?? 'not a test file'}`)
  return tests.filter(({ isPassed }) => !isPassed)
}
