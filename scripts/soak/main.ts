// `npm run soak -- RUN [ARGUMENT...]`: the long forms of the tests. Without a run it lists them all.
// Every run is bounded, prints its totals, and exits with 1 after a violation.
import { join } from 'node:path'
import { runAwkwardInputs } from '@warren/testkit/awkward'
import { chaos } from '@warren/testkit/chaos'
import { runDrill } from '@warren/testkit/drill'
import { heapFlags, useBundle } from '@warren/testkit/nodes'
import { runStandbyDrill } from '@warren/testkit/standby'
import { moveQueues, pagedKills } from '@warren/testkit/workloads'
import { cutZones } from '@warren/testkit/zones'
import { exitOnSignals, stop, wholeNumber } from '../command-line.ts'
import { runPlantedFaults } from '../planted-faults/run-planted-faults.ts'
import { root, runOnRequiredNode } from '../with-node.js'
import { killAgedNodes } from './aged/aged-kills.ts'
import { sendBursts } from './bursts.ts'
import { churn } from './churn/churn.ts'
import { levelling } from './churn/levelling.ts'
import { greedyMemory } from './greedy-memory.ts'
import { failPower } from './power/power-failures.ts'
import { dropConnections, killNodes } from './runs.ts'
import { playShapes } from './shapes/play-shapes.ts'
import { steadyLoad } from './steady-load.ts'
import { tenants } from './tenants.ts'

interface Run {
  readonly syntax: string
  readonly purpose: string
  start(args: readonly string[]): void | Promise<void>
}

type Numbers = { readonly count: number; readonly seed: number; readonly rate: number }

/** With these V8 flags, allocations do not depend on when code is compiled or garbage collected. */
const REPEATABLE_HEAP = ['--no-turbofan', '--no-maglev', '--no-flush-bytecode', '--no-allocation-site-pretenuring']

const { log } = console
const RUNS: Readonly<Record<string, Run>> = {
  kill: counted('[ROUNDS] [SEED]', 200, 'kill -9 of a node under confirmed load', killNodes),
  power: counted('[ROUNDS] [SEED]', 20, 'power failures of a node group; needs Linux and root', failPower),
  paged: counted('[ROUNDS] [SEED]', 30, 'kill -9 of a node whose backlog is paged out', async ({ count, seed }) =>
    log(JSON.stringify(await pagedKills({ rounds: count, seed, log }))),
  ),
  chaos: counted('[ROUNDS] [SEED]', 30, 'random faults on three nodes under mixed load', async ({ count, seed }) =>
    report(seed, await chaos({ rounds: count, seed, log })),
  ),
  mirrored: counted('[ROUNDS] [SEED]', 30, 'the chaos run with mirrored queues', async ({ count, seed }) =>
    report(seed, await chaos({ rounds: count, seed, isMirrored: true, log })),
  ),
  moves: counted('[MOVES] [SEED]', 30, 'mirrored queues move between nodes under load', async ({ count, seed }) =>
    report(seed, await moveQueues({ moves: count, seed, log })),
  ),
  changes: counted('[CHANGES] [SEED]', 30, 'queues change under load while nodes fail', async ({ count, seed }) =>
    report(seed, await moveQueues({ moves: count, seed, areChanging: true, log })),
  ),
  drop: counted('[CONNECTIONS]', 100_000, 'connections are dropped, and memory must be released', dropConnections),
  churn: counted(
    '[ROUNDS] [SEED]',
    2_000,
    'objects are created and deleted, and heap and buffers must return',
    async ({ count, seed }) => {
      report(seed, await churn({ rounds: count, seed, log }))
      process.exit() // The clients keep the timers of their dropped connections.
    },
  ),
  level: counted(
    '[MINUTES] [SEED]',
    60,
    'light churn after the caches have filled, in which memory must not grow',
    async ({ count, seed }) => {
      useBundle()
      report(seed, await levelling({ minutes: count, seed, log }))
      process.exit() // The clients keep the timers of their dropped connections.
    },
  ),
  steady: counted('[MINUTES] [SEED] [RATE]', 30, 'steady load with consumers that pause', ({ count, seed, rate }) =>
    steadyLoad({ minutes: count, seed, rate, log }),
  ),
  memory: counted(
    '[SECONDS] [SEED]',
    600,
    'greedy clients of all protocols under a 512 MiB watermark',
    async ({ count, seed }) => {
      report(seed, await greedyMemory({ seconds: count, seed, log }))
      process.exit() // Abandoned clients would keep the process alive.
    },
  ),
  tenants: counted(
    '[SECONDS] [SEED]',
    300,
    'a greedy vhost under a 512 MiB watermark, beside a modest one that must not notice',
    async ({ count, seed }) => {
      report(seed, await tenants({ seconds: count, seed, log }))
      process.exit() // Abandoned clients would keep the process alive.
    },
  ),
  bursts: counted(
    '[SECONDS]',
    600,
    'the heaviest bursts on three nodes, none of which may seem down',
    async ({ count, seed }) => report(seed, await sendBursts(count)),
  ),
  shapes: counted(
    '[SHAPES] [SEED]',
    100,
    'ordinary loads of all protocols on three healthy nodes, which may only delay them',
    async ({ count, seed }) => {
      useBundle()
      report(seed, await playShapes({ count, seed, log }))
      process.exit() // The clients of a failed shape would keep the process alive.
    },
  ),
  inputs: counted('[INPUTS] [SEED]', 200_000, 'awkward values for every route, command and declaration', sendInputs),
  faults: {
    syntax: '[OPTION...] [NAME...]',
    purpose: 'plants known faults and names the test that catches each',
    async start(args) {
      exitOnSignals()
      process.exit((await runPlantedFaults(args)) ? 0 : 1)
    },
  },
  mutations: program('scripts/mutations/main.ts', 'draws random faults in the decision code and counts those caught'),
  sim: {
    syntax: '[OPTION...]',
    purpose: 'the simulator over many seeds',
    start: (args) => runOnRequiredNode([...heapFlags(), join(root, 'packages/sim/src/main.ts'), ...args]),
  },
  differential: program('scripts/differential/main.ts', 'seeded client scripts compared with the last release'),
  costs: {
    syntax: '[--record] [SHAPE...]',
    purpose: 'the counted cost of a message must not rise by more than 10 %',
    start: (args) => runOnRequiredNode([...heapFlags(), ...REPEATABLE_HEAP, join(root, 'test/costs/main.ts'), ...args]),
  },
  partitions: program('scripts/partitions/main.ts', 'network partitions of real processes (Linux, root)'),
  zones: {
    syntax: '',
    purpose: 'each of three zones is cut off in turn, under load (Linux, root)',
    async start() {
      exitOnSignals()
      const { violations, ...totals } = await cutZones(log)
      log(JSON.stringify(totals))
      for (const violation of violations) console.error(violation)
      if (violations.length > 0) process.exitCode = 1
    },
  },
  aged: counted(
    '[ROUNDS]',
    4,
    'three old nodes serve all five protocols while their ranges end, and are killed (Linux, root)',
    async ({ count }) => {
      process.env['WARREN_BUNDLE'] = '' // Only the sources can be aged.
      const { confirmed, passedRanges } = await killAgedNodes(count, log)
      log(`${count} rounds, ${passedRanges} ends of index ranges: ${confirmed} messages confirmed, none lost`)
      process.exit() // The stream client keeps the timers of its lost connections.
    },
  ),
  drill: {
    syntax: '',
    purpose: 'incidents must raise their Prometheus alerts, and the runbook must clear them (Linux, root)',
    async start() {
      exitOnSignals()
      const { confirmed, seconds } = await runDrill(log)
      log(`drill passed in ${seconds} s: ${confirmed} messages confirmed, none lost`)
    },
  },
  standby: {
    syntax: '',
    purpose: "a site is lost, promoted and switched back under load, by the manual's commands (Linux, root)",
    async start() {
      exitOnSignals()
      useBundle() // The drill starts ctl dozens of times.
      const { confirmed, republished, seconds } = await runStandbyDrill(log)
      log(
        `standby drill passed in ${seconds} s: ${confirmed} messages confirmed, ${republished} republished, none lost`,
      )
      process.exit() // The stream client keeps the timers of its lost connections.
    },
  },
  jepsen: program('scripts/jepsen/main.ts', 'the Jepsen queue workload (Linux, root)'),
  seen: program('scripts/seen/main.ts', 'a change on one node is visible on the others at once'),
  'ten-nodes': program('scripts/cluster/ten-nodes.ts', 'the classic cluster walk-through on ten nodes'),
  migration: program('scripts/migration/main.ts', 'a RabbitMQ cluster migrates to Warren and back under load'),
  'migration-links': program(
    'scripts/migration/links/main.ts',
    'a RabbitMQ with shovels and federation migrates to three nodes and back under load',
    '[--release 3|4] [--seed N]',
  ),
  interop: program('scripts/migration/interop/main.ts', 'shovels, federation and migration with other releases'),
  compare: program('test/compare/amqp.ts', 'AMQP behaviour compared with an installed RabbitMQ'),
  'compare-amqp10': program(
    'packages/amqp10/test-support/compare-rabbitmq.ts',
    'the AMQP 1.0 recording checked against RabbitMQ 4.2',
  ),
  'compare-http': program('test/compare/http.ts', 'the HTTP API compared with an installed RabbitMQ'),
  'compare-commands': program('test/compare/commands.ts', 'ctl compared with an installed RabbitMQ'),
  'compare-drift': program('test/compare/drift.ts', 'missing objects and repeated calls compared with RabbitMQ'),
  'compare-streams': program('test/compare/streams.ts', 'the stream protocol compared with an installed RabbitMQ'),
  frameworks: program('test/frameworks/main.ts', 'Celery, Symfony, NestJS and other frameworks'),
  workers: program(
    'test/frameworks/workers/main.ts',
    'slow and failing pika, Celery and PHP workers, beside RabbitMQ 4.2.5',
    '[--short] [WORD...]',
  ),
  automation: program('test/automation/main.ts', 'Puppet and Ansible through a whole life cycle (Debian, root)'),
  installed: program('scripts/package/installed.ts', 'the package, installed outside the clone', ''),
  'node-versions': program(
    'scripts/package/node-versions.ts',
    'a fresh clone on other versions of Node.js',
    '[VERSION...]',
  ),
  docker: program('test/containers/docker/main.ts', 'the image in a Docker Engine; needs Debian and root', ''),
  service: program('test/service/main.ts', 'the packages and the manual under systemd (Debian, root)', '[PART...]'),
  containers: program('test/containers/main.ts', 'the files for Docker, Compose and Kubernetes', ''),
  kubernetes: program('test/containers/pods/main.ts', 'the Helm chart on a real kubelet', '[IMAGE_FILE...]'),
}

const USAGE = [
  'Usage: npm run soak -- RUN [ARGUMENT...]',
  '',
  ...Object.entries(RUNS).map(([name, { syntax, purpose }]) => `  ${`${name} ${syntax}`.padEnd(35)}${purpose}`),
  '',
  'Counts, SEED (default 1) and RATE (messages per second, default 5000) are whole numbers.',
].join('\n')

const [name = '--help', ...args] = process.argv.slice(2)
if (name === '--help') log(USAGE)
else if (Object.hasOwn(RUNS, name)) await RUNS[name]?.start(args)
else stop(USAGE)

/** A run in this process whose arguments are a count, a seed and a rate. */
function counted(syntax: string, defaultCount: number, purpose: string, run: (numbers: Numbers) => Promise<void>): Run {
  const parse = (text: string, min: number): number =>
    wholeNumber(text, { min, max: Number.MAX_SAFE_INTEGER, usage: USAGE })
  return {
    syntax,
    purpose: `${purpose} (default ${defaultCount})`,
    start([count = String(defaultCount), seed = '1', rate = '5000']) {
      exitOnSignals()
      return run({ count: parse(count, 1), seed: parse(seed, Number.MIN_SAFE_INTEGER), rate: parse(rate, 1) })
    },
  }
}

/** A run that is a program with a command line of its own. */
function program(file: string, purpose: string, syntax = '[OPTION...]'): Run {
  return { syntax, purpose, start: (args) => runOnRequiredNode([join(root, file), ...args]) }
}

async function sendInputs({ count, seed }: Numbers): Promise<void> {
  const result = await runAwkwardInputs(count, seed, log)
  log(JSON.stringify(result, undefined, 2))
  if (result.problems.length > 0) process.exitCode = 1
}

function report(seed: number, { violations, ...totals }: { readonly violations: readonly string[] }): void {
  log(`seed ${seed}: ${JSON.stringify(totals)}`)
  for (const violation of violations) console.error(`seed ${seed}: ${violation}`)
  if (violations.length > 0) process.exitCode = 1
}
