import { globSync, readFileSync } from 'node:fs'
import { join, matchesGlob, resolve } from 'node:path'
import { heapFlags } from '@warren/testkit/nodes'
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'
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
  'packages/mqtt/src/heap-charges.test.ts',
  'packages/server/src/{application/resource-monitor,embedded/start-broker}.test.ts',
]
/** Exhaustive searches and large backlogs, which take ten seconds or more each. */
const EXHAUSTIVE = [
  'packages/amqp/src/channel/delivering/failover.property.test.ts',
  'packages/amqp10/src/connection/fuzz.test.ts',
  'packages/broker/src/queues/{lane-break,message-dispatcher,local/queue-arguments}.test.ts',
  'packages/model/src/patterns/pattern.test.ts',
  'packages/broker/src/queues/wire/record-layout.property.test.ts',
  'packages/mqtt/src/{conformance,connection/fuzz}.test.ts',
  'packages/sim/src/**/*-crash.test.ts',
  'test/sim/**/*.test.ts',
]
/** The longest of the other unit test files. With them, `npm test` takes more than three minutes on two cores. */
const LONG = [
  'packages/{amqp,amqp10,mqtt,session,stomp,stream-protocol}/src/scenarios.test.ts',
  'packages/amqp/src/channel/{channel,delivering/large-messages,publishing/commit-cost,publishing/traces}.test.ts',
  'packages/amqp/src/{channel/delivering/{holders,stream-groups,strict-priorities},connection/{hostile-input,open-queue-memory,rates}}.test.ts',
  'packages/amqp/src/channel/publishing/{{atomic,group,large,staged}-commit,transactional}.test.ts',
  'packages/{amqp10,mqtt}/src/connection/connection.test.ts',
  'packages/amqp10/src/{deliveries/{delivery-count,modified-outcome},nodes/{jms,selectors}}.test.ts',
  'packages/auth-backends/src/{ldap/ldap,oauth2/oauth2}-backend.test.ts',
  'packages/backup/src/backup.test.ts',
  'packages/broker/src/dead-letters/dead-letter-contents.test.ts',
  'packages/broker/src/dead-letters/dead-letter-retries.test.ts',
  'packages/broker/src/queues/{damage-handler,local/changed-queue,queue-maintenance}.test.ts',
  'packages/broker/src/queues/local/dormant/dormancy-differential.test.ts',
  'packages/broker/src/queues/{local/pump/{delivery-notes,sliced-work},notes/dead-letter-notes}.test.ts',
  'packages/broker/src/queues/{mirror/dormant-replica,resend/wake-windows}.test.ts',
  'packages/broker/src/queues/mirror/{requeue-note-transfer,sliced-moves,sliced-recall,slow-mirror}.test.ts',
  'packages/broker/src/queues/standby/site-change.test.ts',
  'packages/cluster/src/{metadata-service,partition/partition}.test.ts',
  'packages/cluster/src/{partition/removed-side,peer-messages.property}.test.ts',
  'packages/config/src/config-fuzz.test.ts',
  'packages/control/src/commands/{links/migrate-command,node/maintenance-commands,queues/queue-commands}.test.ts',
  'packages/ctl/src/command-line/command-line.test.ts',
  'packages/ctl/src/output/terminal-safe.test.ts',
  'packages/kernel/src/collections/number-map.test.ts',
  'packages/kernel/src/{collections/number-ring,text/exact-json}.test.ts',
  'packages/management/src/{http/request-body,views/name-matcher}.test.ts',
  'packages/model/src/{apply/succession,routing/matchers/topic-matcher}.test.ts',
  'packages/model/src/{definition-growth,state/sites/standby-placement}.test.ts',
  'packages/mqtt/src/{backlog,cluster,long-topics,memory,routing}.test.ts',
  'packages/mqtt/src/{message-groups,node-failure,session-queue,wide-publishes}.test.ts',
  'packages/platform/src/{heap/{growth-allowance,heap-limit,young-generation},logging/log-output,tls/outgoing-context}.test.ts',
  'packages/queue/src/{order/arrival-order,selectors/selective-dispatch}.test.ts',
  'packages/queue/src/queue-machine.property.test.ts',
  'packages/rpc/src/{client/control-client,lanes/grpc-data-lanes,peer-endpoint,tls/tls-endpoint}.test.ts',
  'packages/server/src/application/alarm-spread.test.ts',
  'packages/server/src/links/shovel-{progress,stream}.test.ts',
  'packages/server/src/{node/node-runtime,settings/configured-limits}.test.ts',
  'packages/shovel/src/shovels/stream-workload.test.ts',
  'packages/sim/src/{disk/failed-write,salvage/replica-move}.test.ts',
  'packages/sim/src/sites/{absent-standby,damaged-standby,features,promotion,saved-messages}.test.ts',
  'packages/sim/src/sites/{standby-member,standby-streams,switchover}.test.ts',
  'packages/stomp/src/commands/activemq.test.ts',
  'packages/stomp/src/commands/stomp-session.test.ts',
  'packages/storage/src/messages/damage/{damaged-messages,lost-header}.test.ts',
  'packages/storage/src/messages/paging/paging.test.ts',
  'packages/stream-protocol/src/{connection/malformed-input,streams/publishers,streams/stream-memory}.test.ts',
  'packages/streams/src/stream-{access,recovery,replication,salvage,standby}.test.ts',
  'scripts/{mutations/mutation,with-node-24}.test.ts',
]
/** These freeze and kill a peer process, and wait in real time until the transport notices. */
const PEER_PROCESSES = ['packages/rpc/src/**/*-process.test.ts']
const PROCESSES = ['test/cluster/**/*.test.ts', 'test/conformance/**/*.test.ts', ...PEER_PROCESSES]
/** The real-process tests that `npm test` runs: joining, a killed node, clients and HTTP. */
const ESSENTIAL = [
  'test/cluster/classic.test.ts',
  ...['clients', 'http/http'].map((name) => `test/conformance/${name}.test.ts`),
]
/** The longest file must not start last, so it has a project whose name sorts before `processes`. */
const MANUAL = ['test/cluster/docs.test.ts']

/** Node loads the files itself, with its compile cache. That is several times faster than Vite's transform. */
const NATIVE: TestOptions = { experimental: { viteModuleRunner: false }, execArgv: heapFlags() }
const SHARED: TestOptions = { ...NATIVE, isolate: false }
const WITH_NODES: TestOptions = {
  ...SHARED,
  globalSetup: ['test/suite/build-bundle.ts'],
  setupFiles: ['test/suite/report-stalls.ts'],
  testTimeout: 180_000,
  // The tests use their own CAs, and every node and ctl process would parse the CA bundle that this variable names.
  env: { NODE_EXTRA_CA_CERTS: '' },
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
  project('exhaustive', { ...SHARED, include: [...EXHAUSTIVE, ...LONG], exclude: MOCKING, testTimeout: 120_000 }),
  project('isolated', { ...NATIVE, include: [...MEASURING, ...MOCKING.filter(isLong)], testTimeout: 120_000 }),
  project('browser', { ...WITH_NODES, include: ['test/browser/**/*.test.ts'] }),
  project('manual', { ...OFTEN_WAITING, include: MANUAL }),
  project('processes', { ...OFTEN_WAITING, include: PROCESSES, exclude: [...ESSENTIAL, ...MANUAL] }),
]

/** `WARREN_TESTS` selects the suite: `slow`, `all`, or the fast tests when it is unset. */
const suite = process.env['WARREN_TESTS']

export default defineConfig({
  root,
  test: {
    maxWorkers: 2,
    reporters: ['default', new NoSkipsReporter()],
    projects: [...(suite === 'slow' ? [] : FAST_PROJECTS), ...(suite === undefined ? [] : SLOW_PROJECTS)],
  },
})

function isLong(file: string): boolean {
  return LONG.some((pattern) => matchesGlob(file, pattern))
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
