// `npm test` runs the checks and the fast tests, `npm run check` only the checks, and `npm run slow-tests` the other
// tests. Further arguments go to vitest. With a path, `npm test` runs the tests of both suites below it.
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { join, resolve } from 'node:path'

type Step = { readonly name: string; readonly command: string; readonly args: readonly string[] }
type Outcome = { readonly name: string; readonly isOk: boolean; readonly seconds: number; readonly output: string }

const root = resolve(import.meta.dirname, '..')
const bin = (name: string): string => join(root, 'node_modules', '.bin', name)
const node = process.execPath

const checksOnly = process.argv.includes('--checks-only')
const isSlow = process.argv[2] === '--slow'
if (isSlow) process.env['WARREN_TESTS'] = 'slow'
else if (process.argv.slice(2).some((argument) => existsSync(argument))) process.env['WARREN_TESTS'] = 'all'
const colors = `--colors=${process.stdout.isTTY ? 'force' : 'off'}`

/** Parallel type checkers repeat much of each other's work, and the other steps already keep the cores busy. */
const TSC_FLAGS = ['--singleThreaded']

const CHECKS: readonly Step[] = [
  { name: 'types', command: bin('tsc'), args: ['-p', '.', ...TSC_FLAGS] },
  { name: 'types of the console', command: bin('tsc'), args: ['-p', 'packages/console', ...TSC_FLAGS] },
  { name: 'format and lint', command: bin('biome'), args: ['ci', '--error-on-warnings', colors, '.'] },
  { name: 'layers', command: node, args: ['scripts/check-layers.ts'] },
  { name: 'style', command: node, args: ['scripts/check-style.ts'] },
  { name: 'manual', command: node, args: ['scripts/docs/check-docs.ts'] },
  { name: 'generated codec', command: node, args: ['scripts/generate/generate-codec.ts', '--check'] },
  { name: 'generated actions', command: node, args: ['scripts/generate/generate-actions.ts', '--check'] },
]
const TESTS: Step = {
  name: 'tests',
  command: bin('vitest'),
  args: ['run', '--config', 'test/vitest.config.ts', ...process.argv.slice(isSlow ? 3 : 2)],
}

// All steps run at once. The output of the checks is printed at the end, so that it does not mix with vitest's.
const outcomes = await Promise.all([...(isSlow ? [] : CHECKS.map(runCheck)), ...(checksOnly ? [] : [runTests()])])
for (const { name, isOk, seconds, output } of outcomes) {
  console.log(`${output}== ${name}: ${isOk ? 'ok' : 'FAILED'} (${seconds.toFixed(1)} s)`)
}
const failed = outcomes.filter(({ isOk }) => !isOk).map(({ name }) => name)
console.log(`\n${outcomes.length - failed.length} passed, ${failed.length} failed`)
if (failed.length > 0) {
  console.error(`failed: ${failed.join(', ')}`)
  process.exitCode = 1
}

function runTests(): Promise<Outcome> {
  return outcomeOf(TESTS, spawn(TESTS.command, TESTS.args, { cwd: root, stdio: 'inherit' }))
}

function runCheck(step: Step): Promise<Outcome> {
  const child = spawn(step.command, step.args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] })
  // Beside the tests, a check uses the CPU time that they leave while they wait, and does not delay their nodes.
  if (!checksOnly && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW)
  return outcomeOf(step, child)
}

function outcomeOf({ name, command }: Step, child: ChildProcess): Promise<Outcome> {
  const startedMs = performance.now()
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => (output += text))
  }
  child.on('error', (error) => (output += `${command} cannot be started (${error.message}); run 'npm install'\n`))
  return new Promise((done) => {
    child.on('close', (code) =>
      done({ name, isOk: code === 0, seconds: (performance.now() - startedMs) / 1000, output }),
    )
  })
}
