// The steps of CI, by job.
import type { Step } from './step.ts'

type Details = Partial<Step> & Pick<Step, 'seconds'>
type JobStep = Omit<Step, 'job'>

/** A search uses this many consecutive seeds. */
export const SEARCH_SEEDS = 20
/** The first seed of the merge checks outside test/sim. */
const FIXED_SEED = 900_000
/** One seed of every workload. */
const SEED_SECONDS = 90
/** A failed shard of a few minutes is quick to run again. */
const PROCESS_SHARDS = 6
const SECONDS_PER_TEST_FILE = 15
const PACKAGE_FILES = ['package.json', 'package-lock.json', 'scripts/package/', 'scripts/with-node.js']
const IMAGE_FILES = ['.dockerignore', 'deploy/container/', 'deploy/compose/', 'test/containers/docker/']
const FORMATION_FILES = [
  'packages/server/src/lifecycle/formation/',
  'packages/server/src/lifecycle/node-discovery.ts',
  'packages/server/src/membership/',
  'packages/node-files/',
  'packages/config/src/cluster/',
]
const CHART_FILES = ['deploy/helm/', 'deploy/kubernetes/', 'deploy/compose/', 'test/containers/']
const UPGRADE_FILES = ['deploy/debian/', 'deploy/install-service', 'packages/config/src/service/']
const SERVICE_FILES = [
  ...UPGRADE_FILES,
  'deploy/warren',
  'deploy/ctl',
  'packages/ctl/src/local-service.ts',
  'packages/server/src/process/service-check.ts',
  'packages/docs/install.md',
  'test/service/',
]
const RELEASE_FILES = [...PACKAGE_FILES, 'scripts/release/files/', 'deploy/container/assemble.sh']
const ALERT_FILES = ['deploy/prometheus-alerts.yml', 'packages/docs/alerts.md', 'packages/testkit/src/drill/']
const MIGRATION_PAGES = [
  'packages/docs/from-rabbitmq.md',
  'packages/docs/migration.md',
  'test/service/pages/from-rabbitmq.ts',
]
const MIGRATION_FILES = ['packages/migration/', 'scripts/migration/']
const GROUP_FILES = ['packages/server/src/group/', 'packages/server/src/node/group/']
/** The conformance tests of all five protocols that run on real processes. */
const PROTOCOL_TESTS = [
  'semantics/semantics',
  'clients',
  'amqp10/clients',
  'mqtt/clients',
  'protocols/pairs',
  'streams/stream-protocol',
].map((name) => `test/conformance/${name}.test.ts`)
const THREAD_FILES = [
  ...['listeners', 'application'].map((folder) => `packages/server/src/${folder}/`),
  ...['amqp', 'amqp10', 'mqtt', 'stomp', 'stream-protocol'].map((name) => `packages/${name}/src/`),
  'packages/session/src/transport/',
  'packages/session/src/client-connection.ts',
  'packages/platform/src/tls/',
]
const THREAD_MEMORY_FILES = ['packages/server/src/listeners/threads/', 'packages/session/src/transport/']
const EXHAUSTION_FILES = ['packages/server/src/listeners/', 'packages/server/src/application/resource-monitor.ts']
/** With the protocols' tests, these cover what a node with I/O threads does differently. */
const SOCKET_TESTS = [
  ...['clients', 'external', 'handshakes'].map((name) => `conformance/tls/${name}`),
  ...['pre-login-limits', 'proxy', 'trusted-proxies'].map((name) => `conformance/entry/${name}`),
  ...['closed-sockets', 'large-messages', 'listeners'].map((name) => `conformance/protocols/${name}`),
  ...['conformance/hostile', 'conformance/limits/limits'],
  ...['alarms', 'blocked-publishers', 'signals', 'vhost-alarms'].map((name) => `cluster/${name}`),
].map((name) => `test/${name}.test.ts`)
/** Servers with four or more cores have I/O threads by default, and CI's machines may have fewer. */
const WITH_THREADS = { WARREN_TEST_IO_THREADS: '2' }

/** These soak runs check every message under load. A failure may be a rare loss, which a second attempt would hide. */
const LOAD_RUNS = new Set([
  ...'aged changes churn containers drill drop kill memory migration-links'.split(' '),
  ...'mirrored moves power shapes standby tenants zones'.split(' '),
])

const WITH_NODES: Partial<Step> = { needs: ['debian'], usesTmpfs: true }
const WITH_CONDA: Partial<Step> = { needs: ['debian', 'micromamba'] }

/** Only the job `search` depends on `firstSeed`, and none of its steps is a merge check. */
export function stepsFor(firstSeed: number): readonly Step[] {
  const jobs: Record<string, readonly JobStep[]> = {
    unit: unitSteps(),
    regressions: regressionSteps(),
    search: searchSteps(firstSeed),
    processes: processSteps(),
    packages: packageSteps(),
    deployments: deploymentSteps(),
    soak: soakSteps(),
  }
  return Object.entries(jobs).flatMap(([job, steps]) => steps.map((step) => ({ ...step, job })))
}

/** Runs changed test files of real processes, whose shards are not merge checks. */
export function changedTestsStep(files: readonly string[]): Step {
  const seconds = SECONDS_PER_TEST_FILE * files.length
  return { ...slowTests('changed-tests', files.join(' '), { ...WITH_NODES, seconds }), job: 'processes' }
}

function unitSteps(): JobStep[] {
  return [
    { name: 'npm-test', command: ['npm', 'test'], seconds: 180, cores: 2, when: 'always', needs: ['debian'] },
    { name: 'checks', command: ['npm', 'run', 'check'], seconds: 60, cores: 2, when: 'always' },
    slowTests('long-unit-tests', '--project exhaustive --project isolated', {
      ...WITH_NODES,
      seconds: 400,
      when: 'always',
    }),
  ]
}

function searchSteps(firstSeed: number): JobStep[] {
  // One process runs all workloads, because they share most of their compiled code.
  const newSeeds = (name: string, offset: number, count: number): JobStep =>
    simulated(`sim --from ${firstSeed + offset} --seeds ${count}`, { name, seconds: count * SEED_SECONDS })
  return [
    newSeeds('new-seeds-1', 0, 3),
    newSeeds('new-seeds-2', 3, 3),
    newSeeds('new-seeds-3', 6, 7),
    newSeeds('new-seeds-4', 13, 7),
    ...seededComparisons(firstSeed).map((step) => ({ ...step, name: `new-${step.name}` })),
    soak(`changes 10 ${firstSeed}`, { name: 'new-changes', seconds: 90 }),
    simulated(`faults --sample 6 --seed ${firstSeed}`, { seconds: 180 }),
  ]
}

/** The merge checks run these with fixed seeds, and the search with new ones. */
function seededComparisons(firstSeed: number): JobStep[] {
  return [
    simulated(`differential --from ${firstSeed} --seeds ${SEARCH_SEEDS}`, { seconds: 90 }),
    soak(`shapes 12 ${firstSeed}`, { seconds: 60, cores: 2, needs: ['debian'] }),
    soak(`shapes 6 ${firstSeed + 12}`, {
      name: 'thread-shapes',
      seconds: 35,
      cores: 2,
      needs: ['debian'],
      env: WITH_THREADS,
    }),
  ]
}

function regressionSteps(): JobStep[] {
  return [
    slowTests('fixed-seeds', '--project simulator', { seconds: 600, when: 'always' }),
    ...seededComparisons(FIXED_SEED).map((step): JobStep => ({ ...step, when: 'always' })),
    // The last seed restarts a group that has a consumer of an auto-delete queue on another node.
    simulated('differential --group 4 --from 5000021 --seeds 10', {
      name: 'group-differential',
      seconds: 45,
      when: GROUP_FILES,
    }),
    simulated('costs', { seconds: 75, when: 'always' }),
    slowTests('stored-data', 'test/cluster/stored-data.test.ts', {
      ...WITH_NODES,
      seconds: 150,
      cores: 1,
      when: 'always',
    }),
    slowTests('upgrade', 'test/cluster/rolling-upgrade.test.ts', {
      ...WITH_NODES,
      seconds: 120,
      cores: 1,
      when: 'always',
    }),
  ]
}

function processSteps(): JobStep[] {
  const shards = Array.from({ length: PROCESS_SHARDS }, (_, index) =>
    slowTests(`processes-${index + 1}`, `--project processes --shard ${index + 1}/${PROCESS_SHARDS}`, {
      ...WITH_NODES,
      seconds: 270,
    }),
  )
  const onGroup = slowTests('group-conformance', PROTOCOL_TESTS.join(' '), {
    ...WITH_NODES,
    seconds: 150,
    when: GROUP_FILES,
    env: { WARREN_TEST_GROUP: '4' },
  })
  const withThreads = (name: string, files: readonly string[], seconds: number): JobStep =>
    slowTests(name, files.join(' '), { ...WITH_NODES, seconds, when: THREAD_FILES, env: WITH_THREADS })
  const onThreads = [
    withThreads('thread-conformance', PROTOCOL_TESTS, 120),
    withThreads('thread-sockets', SOCKET_TESTS, 180),
  ]
  return [
    ...shards,
    onGroup,
    ...onThreads,
    slowTests('finish-upgrade', 'test/cluster/finish-upgrade.test.ts', {
      ...WITH_NODES,
      seconds: 60,
      cores: 1,
      when: ['deploy/helm/warren/scripts/finish-upgrade.sh'],
    }),
    // The test sets the number of I/O threads itself.
    slowTests('exhaustion', 'test/cluster/exhaustion.test.ts', { ...WITH_NODES, seconds: 120, when: EXHAUSTION_FILES }),
    slowTests('manual', '--project manual', {
      ...WITH_NODES,
      seconds: 70,
      cores: 1,
      when: ['README.md', 'packages/docs/'],
    }),
  ]
}

function packageSteps(): JobStep[] {
  const nodeRelease = ['node', 'scripts/bootstrap.js', 'scripts/node-release/check.ts']
  const ownVersion = ['node', 'scripts/bootstrap.js', 'scripts/release/check.ts']
  return [
    { name: 'own-version', command: ownVersion, seconds: 5, cores: 1, when: 'always' },
    // A new release of Node.js must not refuse an unrelated commit.
    { name: 'node-release', command: nodeRelease, seconds: 5, cores: 1 },
    soak('installed', { seconds: 190, when: RELEASE_FILES, usesPackageBundle: false }),
    soak('service files', {
      name: 'release-files',
      seconds: 220,
      when: RELEASE_FILES,
      needs: ['debian'],
      usesPackageBundle: false,
    }),
    soak('node-versions', {
      seconds: 250,
      when: [...PACKAGE_FILES, 'scripts/bootstrap.js'],
      needs: ['micromamba'],
      usesPackageBundle: false,
    }),
    soak('frameworks', { seconds: 240, when: ['test/frameworks/'], needs: ['debian'] }),
    // These two install their tools themselves, only when they run. With two cores, no other step can use apt meanwhile.
    soak('workers --short', { ...WITH_CONDA, seconds: 90, cores: 2, when: ['test/frameworks/workers/'] }),
    soak('automation', { seconds: 170, cores: 2, when: ['test/automation/'], needs: ['debian'] }),
    slowTests('browser', '--project browser', {
      ...WITH_NODES,
      seconds: 380,
      when: ['packages/console/', 'test/browser/'],
    }),
  ]
}

function deploymentSteps(): JobStep[] {
  return [
    soak('docker', { ...WITH_CONDA, usesTmpfs: true, seconds: 660, when: [...IMAGE_FILES, ...FORMATION_FILES] }),
    onMachines('packages', { name: 'service', seconds: 650, when: SERVICE_FILES }),
    onMachines('moves', { seconds: 240, when: [...UPGRADE_FILES, ...MIGRATION_PAGES] }),
    onMachines('operation', { seconds: 360 }),
    onMachines('failures', { seconds: 300, when: ['packages/docs/recovery.md'] }),
    soak('containers', { ...WITH_CONDA, seconds: 330, when: CHART_FILES }),
    soak('ten-nodes --quiet-seconds 0 --haproxy', { seconds: 90, when: ['deploy/haproxy.cfg'], needs: ['debian'] }),
    soak('zones', { seconds: 120, needs: ['debian'] }),
    soak('drill', { seconds: 230, when: ALERT_FILES, needs: ['debian'] }),
    soak('standby', { seconds: 120, when: ['packages/standby/', 'packages/docs/standby-site.md'], needs: ['debian'] }),
  ]
}

function soakSteps(): JobStep[] {
  return [
    soak('kill 20', { seconds: 90 }),
    soak('power 3', {
      usesTmpfs: true,
      needs: ['debian', 'loopDevice'],
      seconds: 45,
      when: [...GROUP_FILES, 'scripts/soak/power/'],
    }),
    soak('aged 4', {
      seconds: 120,
      cores: 2,
      when: ['scripts/soak/aged/'],
      needs: ['debian'],
      usesPackageBundle: false,
    }),
    soak('drop 20000', { seconds: 90 }),
    soak('churn 150', { seconds: 200 }),
    soak('memory 45', { seconds: 90 }),
    soak('memory 45', { name: 'thread-memory', seconds: 90, when: THREAD_MEMORY_FILES, env: WITH_THREADS }),
    soak('tenants 90', { seconds: 120 }),
    soak('moves 12', { seconds: 90 }),
    soak('mirrored 5', { seconds: 90 }),
    // Each installs its RabbitMQ, and runs five brokers.
    soak('migration-links --release 4 --seed 1', { ...WITH_CONDA, seconds: 400, cores: 2, when: MIGRATION_FILES }),
    soak('migration-links --release 3 --seed 1', {
      name: 'migration-links-3',
      seconds: 400,
      cores: 2,
      needs: ['debian'],
    }),
  ]
}

function slowTests(name: string, args: string, details: Details): JobStep {
  return { name, command: ['npm', 'run', 'slow-tests', '--', ...args.split(' ')], cores: 2, ...details }
}

/** One group of test/service/parts.ts. */
function onMachines(group: string, details: Details): JobStep {
  return soak(`service ${group}`, { name: `service-${group}`, needs: ['debian'], usesPackageBundle: false, ...details })
}

function soak(run: string, details: Details): JobStep {
  const [name = '', ...args] = run.split(' ')
  const command = ['npm', 'run', 'soak', '--', name, ...args]
  return { name, command, cores: 1, usesPackageBundle: true, mayRace: !LOAD_RUNS.has(name), ...details }
}

/** A soak run of the sources on virtual time. */
function simulated(run: string, details: Details): JobStep {
  return soak(run, { usesPackageBundle: false, mayRace: false, ...details })
}
