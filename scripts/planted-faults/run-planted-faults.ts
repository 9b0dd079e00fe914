/** `npm run soak -- faults`: plants each fault in a copy of the tree, runs its test file and names the test that fails. */
import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { createVitest, type Vitest } from 'vitest/node'
import { stop } from '../command-line.ts'
import { PLANTED_FAULTS } from './lists/index.ts'
import { applyFault, detectsFault, type PlantedFault, sampleFaults, type TestFailure } from './planted-fault.ts'
import { copyTree } from './tree-copy.ts'

const ROOT = resolve(import.meta.dirname, '../..')
const USAGE = `Usage: npm run soak -- faults [--sample COUNT] [NAME...]
NAME selects the faults whose names start with it, such as raft/. --sample selects COUNT faults by the commit hash.`

/** Returns true if every selected fault was caught. */
export async function runPlantedFaults(args: readonly string[]): Promise<boolean> {
  const faults = selectFaults(args)
  const copy = copyTree(ROOT)
  process.once('exit', () => rmSync(copy, { recursive: true, force: true }))
  process.env['WARREN_TESTS'] = 'all'
  process.env['WARREN_BUNDLE'] = '' // Real nodes run from the sources, because a bundle would be built without the fault.
  const config = join(copy, 'test/vitest.config.ts')
  const vitest = await createVitest('test', {
    root: copy,
    config,
    watch: false,
    silent: true,
    reporters: [{}],
  })
  try {
    await vitest.standalone()
    const baselines = new Map<string, readonly TestFailure[]>()
    let caught = 0
    for (const fault of faults) {
      const failing = baselines.get(fault.test) ?? (await failingTests(vitest, join(copy, fault.test)))
      baselines.set(fault.test, failing)
      if (failing[0] !== undefined) {
        console.log(`ERROR  ${fault.name}: ${fault.test} fails without the fault: ${failing[0].test}`)
        console.log(`       ${failing[0].errors[0]?.message}`)
        continue
      }
      if (report(fault, await failingTestsWith(fault, vitest, copy))) caught += 1
    }
    console.log(`${caught} of ${faults.length} planted faults were caught`)
    return caught === faults.length
  } finally {
    await vitest.close()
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
  return sampleFaults(named, count, execFileSync('git', ['rev-parse', 'HEAD'], { cwd: ROOT, encoding: 'utf8' }).trim())
}

function parseOptions(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], allowPositionals: true, options: { sample: { type: 'string' } } })
  } catch {
    return stop(USAGE)
  }
}

async function failingTestsWith(fault: PlantedFault, vitest: Vitest, copy: string): Promise<readonly TestFailure[]> {
  const file = join(copy, fault.file)
  const source = readFileSync(file, 'utf8')
  const write = (text: string): void => {
    writeFileSync(file, text)
    vitest.invalidateFile(file)
  }
  write(applyFault(source, fault))
  try {
    return await failingTests(vitest, join(copy, fault.test))
  } finally {
    write(source)
  }
}

/** A file that does not load throws: a patch with a syntax error must not count as caught. */
async function failingTests(vitest: Vitest, file: string): Promise<readonly TestFailure[]> {
  const { testModules } = await vitest.runTestSpecifications(vitest.getModuleSpecifications(file))
  const module = testModules.find(({ moduleId }) => moduleId === file)
  const tests = [...(module?.children.allTests() ?? [])]
  if (tests.length === 0) throw new Error(`${file} ran no tests: ${module?.errors()[0]?.message ?? 'not a test file'}`)
  return tests
    .filter((test) => test.result().state === 'failed')
    .map((test) => ({ test: test.fullName, errors: test.result().errors ?? [] }))
}
