import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { heapFlags, threadVariables } from '@warren/testkit/nodes'
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'
import { FailuresReporter } from './suite/failures-reporter.ts'
import { LONG } from './suite/long-tests.ts'
import { LongTestsReporter } from './suite/long-tests-reporter.ts'
import { NoSkipsReporter } from './suite/no-skips-reporter.ts'

type TestOptions = NonNullable<TestProjectInlineConfiguration['test']>

const root = resolve(import.meta.dirname, '..')

const UNIT = ['packages/*/src/**/*.test.ts', 'scripts/**/*.test.ts']
/** These replace modules or the global clock, so they cannot share a process with other test files. */
const MOCKING = globSync(UNIT, { cwd: root }).filter((file) =>
  /\b(?:vi\.(?:mock|doMock|useFakeTimers|setSystemTime)|syncBuiltinESMExports)\(/.test(
    readFileSync(join(root, file), 'latin1'),
  ),
)
/** These measure the heap or count open sockets, which depend on what other test files have left in the process. */
const MEASURING = [
  'packages/broker/src/queues/directory/freed-queues.test.ts',
  'packages/fakes/src/heap/retained-objects.test.ts',
  'packages/session/src/route-sweeper.test.ts',
  'packages/mqtt/src/heap-charges.test.ts',
  'packages/server/src/{application/{alarm-release,memory-by-use,resource-monitor},embedded/start-broker}.test.ts',
]
/** Exhaustive searches and large backlogs, which take ten seconds or more each. */
const EXHAUSTIVE = [
  'packages/amqp/src/channel/delivering/failover.property.test.ts',
  'packages/amqp10/src/connection/fuzz.test.ts',
  'packages/broker/src/queues/{remote/lane-break,directory/message-dispatcher,leader/queue-arguments}.test.ts',
  'packages/model/src/patterns/pattern.test.ts',
  'packages/broker/src/queues/records/wire/record-layout.property.test.ts',
  'packages/mqtt/src/{conformance,connection/fuzz}.test.ts',
  'packages/sim/src/**/*-crash.test.ts',
]
/** Fixed seeds of the simulator's workloads. They run on virtual time and need no other program. */
const SIMULATOR = ['test/sim/**/*.test.ts']
/** These freeze and kill a peer process, and wait in real time until the transport notices. */
const PEER_PROCESSES = ['packages/rpc/src/**/*-process.test.ts']
const PROCESSES = ['test/cluster/**/*.test.ts', 'test/conformance/**/*.test.ts', ...PEER_PROCESSES]
/** The real-process tests that `npm test` runs: joining, a killed node, clients and HTTP. */
const ESSENTIAL = [
  'test/cluster/classic.test.ts',
  ...['clients', 'http/http'].map((name) => `test/conformance/${name}.test.ts`),
]
/** This long file must not start last, so it has a project whose name sorts before `processes`. */
const MANUAL = ['test/cluster/docs.test.ts']

/** Node loads the files itself, with its compile cache. That is several times faster than Vite's transform. */
const NATIVE: TestOptions = { experimental: { viteModuleRunner: false }, execArgv: heapFlags() }
const SHARED: TestOptions = { ...NATIVE, isolate: false }
/** The simulator runs the code of a real node (decision 0025). Unit tests keep the private members. */
const AS_COMPILED: TestOptions = { execArgv: [...heapFlags(), '--import', join(root, 'test/suite/plain-members.ts')] }
const WITH_NODES: TestOptions = {
  ...SHARED,
  globalSetup: ['test/suite/build-bundle.ts'],
  setupFiles: ['test/suite/report-stalls.ts'],
  testTimeout: 180_000,
  // The tests use their own CAs, and every node and ctl process would parse the CA bundle that this variable names.
  env: { NODE_EXTRA_CA_CERTS: '', ...threadVariables() },
}
/**
 * These tests often wait, so three files share two cores. A fourth gains nothing: running nodes and their clients use
 * CPU time for as long as a test lasts. Vitest needs a separate group for another number of workers.
 */
const OFTEN_WAITING: TestOptions = { ...WITH_NODES, maxWorkers: 3, sequence: { groupOrder: 1 } }

const FAST_PROJECTS = [
  project('unit', {
    ...SHARED,
    include: UNIT,
    exclude: [...MOCKING, ...MEASURING, ...EXHAUSTIVE, ...LONG, ...PEER_PROCESSES],
    testTimeout: 30_000,
  }),
  project('mocking', { ...NATIVE, include: MOCKING, exclude: LONG, testTimeout: 30_000 }),
  project('essential', { ...WITH_NODES, include: ESSENTIAL }),
]
const SLOW_PROJECTS = [
  // The timeout only ends a run that hangs. CI runs this project beside other work.
  project('simulator', { ...SHARED, ...AS_COMPILED, include: SIMULATOR, testTimeout: 600_000 }),
  project('exhaustive', { ...SHARED, include: [...EXHAUSTIVE, ...LONG], exclude: MOCKING, testTimeout: 120_000 }),
  project('isolated', { ...NATIVE, include: [...MEASURING, ...MOCKING.filter(isLong)], testTimeout: 120_000 }),
  project('browser', { ...WITH_NODES, include: ['test/browser/**/*.test.ts'] }),
  project('manual', { ...OFTEN_WAITING, include: MANUAL }),
  project('processes', { ...OFTEN_WAITING, include: PROCESSES, exclude: [...ESSENTIAL, ...MANUAL] }),
]

const PROCESS_PROJECTS = [...FAST_PROJECTS, ...SLOW_PROJECTS].flatMap(({ test }) =>
  test?.globalSetup === WITH_NODES.globalSetup ? [String(test?.name)] : [],
)

/** `WARREN_TESTS` selects the suite: `slow`, `all`, or the fast tests when it is unset. */
const suite = process.env['WARREN_TESTS']

export default defineConfig({
  root,
  test: {
    maxWorkers: 2,
    reporters: ['default', new NoSkipsReporter(), new LongTestsReporter(), new FailuresReporter(PROCESS_PROJECTS)],
    projects: [...(suite === 'slow' ? [] : FAST_PROJECTS), ...(suite === undefined ? [] : SLOW_PROJECTS)],
  },
})

function isLong(file: string): boolean {
  return LONG.includes(file)
}

function project(name: string, options: TestOptions & { exclude?: string[] }): TestProjectInlineConfiguration {
  return {
    root,
    test: {
      ...options,
      name,
      exclude: [...(options.exclude ?? []), '**/node_modules/**'],
      hookTimeout: options.testTimeout ?? 180_000,
      expect: { poll: { timeout: 20_000 } }, // The default of one second is too short on a busy machine.
      setupFiles: ['test/property-seed.ts', ...[options.setupFiles ?? []].flat()],
    },
  }
}
