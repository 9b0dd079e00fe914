// `npm test` runs the fast checks and tests, `npm run check` all checks, and `npm run slow-tests` the other tests.
// Further arguments go to vitest. With a path, `npm test` runs the tests of both suites below it.
import { spawn } from 'node:child_process'
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import {
  FAILURES_VARIABLE,
  filesToRetry,
  RETRY_VARIABLE,
  type TestFailure,
  UNRELIABLE_PREFIX,
} from '@warren/testkit/retries'

interface Step {
  readonly name: string
  readonly command: string
  readonly args: readonly string[]
  /** At a low priority, a long check would finish after the tests, on one core. */
  readonly isLong?: true
  /** The tests print as they run, and have the normal priority. */
  readonly isTests?: true
  readonly env?: NodeJS.ProcessEnv
}

interface Outcome {
  readonly name: string
  readonly isOk: boolean
  readonly seconds: number
  readonly cpuSeconds: number
  readonly output: string
}

const root = resolve(import.meta.dirname, '..')
const bin = (name: string): string => join(root, 'node_modules', '.bin', name)
const node = process.execPath

const checksOnly = process.argv.includes('--checks-only')
const isSlow = process.argv[2] === '--slow'
// Vitest silently skips a named file that belongs to the other suite.
const namesFile = process.argv.some((argument) => argument.endsWith('.test.ts'))
if (isSlow) process.env['WARREN_TESTS'] = namesFile ? 'all' : 'slow'
else if (process.argv.slice(2).some((argument) => existsSync(argument))) process.env['WARREN_TESTS'] = 'all'
const colors = `--colors=${process.stdout.isTTY ? 'force' : 'off'}`
/** The rule against floating promises infers the types of every file, which takes longer than all other rules together. */
const lintRules = `--config-path=${checksOnly ? '.biome-typed.json' : '.biome.json'}`

/** Parallel type checkers repeat much of each other's work, and the other steps already keep the cores busy. */
function typeCheck(project: string, cacheName: string): readonly string[] {
  const cache = join(root, 'node_modules', '.cache', `${cacheName}.tsbuildinfo`)
  return ['-p', project, '--singleThreaded', '--incremental', '--tsBuildInfoFile', cache]
}

const CHECKS: readonly Step[] = [
  { name: 'types', command: bin('tsc'), args: typeCheck('.', 'source'), isLong: true },
  { name: 'types of the console', command: bin('tsc'), args: typeCheck('packages/console', 'console') },
  { name: 'format and lint', command: bin('biome'), args: ['ci', lintRules, '--error-on-warnings', colors, '.'] },
  { name: 'layers', command: node, args: ['scripts/check-layers.ts'] },
  { name: 'style', command: node, args: ['scripts/check-style.ts'] },
  { name: 'manual', command: node, args: ['scripts/docs/check-docs.ts'] },
  { name: 'generated codec', command: node, args: ['scripts/generate/generate-codec.ts', '--check'] },
  { name: 'generated actions', command: node, args: ['scripts/generate/generate-actions.ts', '--check'] },
]

// All steps run at once. The output of the checks is printed at the end, so that it does not mix with vitest's.
const outcomes = await Promise.all([...(isSlow ? [] : CHECKS.map(run)), ...(checksOnly ? [] : [runTests()])])
for (const { name, isOk, seconds, cpuSeconds, output } of outcomes) {
  console.log(
    `${output}== ${name}: ${isOk ? 'ok' : 'FAILED'} (${seconds.toFixed(1)} s, ${cpuSeconds.toFixed(1)} s of CPU time)`,
  )
}
const failed = outcomes.filter(({ isOk }) => !isOk).map(({ name }) => name)
console.log(`\n${outcomes.length - failed.length} passed, ${failed.length} failed`)
if (failed.length > 0) {
  console.error(`failed: ${failed.join(', ')}`)
  process.exitCode = 1
}

async function runTests(): Promise<Outcome> {
  const args = process.argv.slice(isSlow ? 3 : 2)
  if (process.env[RETRY_VARIABLE] !== '1') return run(testsStep(args, {}))

  using folder = mkdtempDisposableSync(join(tmpdir(), 'warren-failures-'))
  const failuresFile = join(folder.path, 'failures.json')
  const first = await run(testsStep(args, { [FAILURES_VARIABLE]: failuresFile }))
  if (first.isOk || !existsSync(failuresFile)) return first
  const failures: readonly TestFailure[] = JSON.parse(readFileSync(failuresFile, 'utf8'))
  const files = filesToRetry(failures)
  if (files.length === 0) return first

  console.log(`== tests: running the failed files of real processes once more: ${files.join(' ')}`)
  const retry = await run(testsStep(files, { WARREN_TESTS: 'all' }))
  const unreliable = failures.map(({ file, title }) => `${UNRELIABLE_PREFIX}${file} > ${title}\n`)
  return {
    ...retry,
    seconds: first.seconds + retry.seconds,
    cpuSeconds: first.cpuSeconds + retry.cpuSeconds,
    output: retry.isOk ? unreliable.join('') : '',
  }
}

function testsStep(args: readonly string[], env: NodeJS.ProcessEnv): Step {
  const config = ['--config', 'test/vitest.config.ts']
  return { name: 'tests', command: bin('vitest'), args: ['run', ...config, ...args], isTests: true, env }
}

function run(step: Step): Promise<Outcome> {
  const startedMs = performance.now()
  // Node.js does not report the CPU time of a child process, but the shell's `times` does.
  const script = '"$@" 3>&-; status=$?; times >&3; exit $status'
  const stdio = step.isTests ? (['inherit', 'inherit', 'inherit'] as const) : (['ignore', 'pipe', 'pipe'] as const)
  const child = spawn('sh', ['-c', script, 'sh', ...niceness(step), step.command, ...step.args], {
    cwd: root,
    env: { ...process.env, ...step.env },
    stdio: [...stdio, 'pipe'],
  })

  let output = ''
  let times = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => (output += text))
  }
  child.stdio[3]?.on('data', (bytes: Buffer) => (times += bytes))
  return new Promise((done) => {
    child.on('close', (code) => {
      const seconds = (performance.now() - startedMs) / 1000
      done({ name: step.name, isOk: code === 0, seconds, cpuSeconds: sumOfTimes(times), output })
    })
  })
}

/** Beside the tests, a short check uses the CPU time that they leave while they wait, and does not delay their nodes. */
function niceness(step: Step): readonly string[] {
  return checksOnly || step.isTests || step.isLong ? [] : ['nice', '-n', '19']
}

/** `times` prints user and system times such as `1m2.5s`. Some locales have a decimal comma. */
function sumOfTimes(times: string): number {
  const parts = [...times.replaceAll(',', '.').matchAll(/(\d+)m([\d.]+)s/g)]
  return parts.reduce((sum, [, minutes, seconds]) => sum + Number(minutes) * 60 + Number(seconds), 0)
}
