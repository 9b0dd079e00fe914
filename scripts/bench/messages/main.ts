// The `messages` benchmark: two brokers take turns under the same load on the same machine, and each pair of samples
// gives one ratio. CPU time per message is reported too, because it varies less than the rate on a shared machine.

import { residentMib } from '@warren/testkit/nodes'
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { exitOnSignals, readFlags, stop, wholeNumber } from '../../command-line.ts'
import {
  CLOUD_USAGE,
  requireCloud,
  startCloudRabbitmq,
  startCloudVersion,
  startEncryptionSystems,
} from './cloud-systems.ts'
import { connectIdleClients } from './idle-clients.ts'
import { AGAINST_USAGE, ARGUMENTS, startVersion, startWithArguments, THIS_VERSION, versionsOf } from './own-systems.ts'
import { report, type Series } from './report.ts'
import { takeSample } from './sample.ts'
import { CLOUD_ROWS, isMirrored, SCENARIOS, type Scenario } from './scenarios.ts'
import { type System, startRabbitmq, startWatchedWarren } from './systems.ts'
import { startTlsSystems } from './tls-systems.ts'

/**
 * V8 optimises a function after thousands of calls, which takes longer at a low message rate. Three nodes that share two
 * cores with their compiler threads need longer too, so some rows set their own time.
 */
const WARM_UP_SECONDS = { rate: 6, confirmP50Ms: 10, confirmP99Ms: 10, longestGapMs: 0 } as const

const NAMES = SCENARIOS.map(({ name }) => name)
const USAGE = `Usage: npm run bench -- [OPTIONS]. npm run bench -- list shows the other benchmarks.
  --pairs N         pairs of samples per start (default 5)
  --starts N        starts of both brokers (default 1); the speed of a process varies by a few percent between starts
  --seconds N       length of a sample (default 6)
  --warm-up N       the longest warm-up of a broker for a row (default 4 to 20, depending on the row)
  --only NAME,...   some of ${NAMES.join(', ')}
  --together        loads both brokers at the same time, so that other work on the machine affects both alike
${CLOUD_USAGE}; the default rows are ${CLOUD_ROWS.join(', ')}
  --json            prints one JSON object per row
The peer is RabbitMQ 4.2, or the release whose sbin folder COMPARED_RABBITMQ names, or one of these:
  --alone           no other broker
${AGAINST_USAGE}
  --tls             both brokers with and without TLS (one node)
  --encryption      nodes in network namespaces, with and without encryption between them (three nodes; Linux, root)
  --watched         a node that is monitored every 5 s, and one that is not (one node)
  --arguments KIND  a queue with and without ${Object.keys(ARGUMENTS).join(', ')} (one node)`

const values = readFlags(USAGE, {
  pairs: { type: 'string', default: '5' },
  starts: { type: 'string', default: '1' },
  seconds: { type: 'string', default: '6' },
  'warm-up': { type: 'string' },
  only: { type: 'string' },
  cloud: { type: 'boolean', default: false },
  together: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  alone: { type: 'boolean', default: false },
  watched: { type: 'boolean', default: false },
  tls: { type: 'boolean', default: false },
  encryption: { type: 'boolean', default: false },
  against: { type: 'string' },
  arguments: { type: 'string' },
})
const count = (text: string): number => wholeNumber(text, { min: 1, max: 1000, usage: USAGE })
const [pairs, starts, seconds] = [count(values.pairs), count(values.starts), count(values.seconds)]
const warmUpMax = values['warm-up'] === undefined ? Number.POSITIVE_INFINITY : count(values['warm-up'])
const only = values.only?.split(',') ?? (values.cloud ? CLOUD_ROWS : NAMES)
if (!only.every((name) => NAMES.includes(name))) stop(USAGE)
const queueArguments = Object.keys(ARGUMENTS).find((name): name is keyof typeof ARGUMENTS => name === values.arguments)
if (values.arguments !== undefined && queueArguments === undefined) stop(USAGE)
const sharesNodes = values.tls || queueArguments !== undefined
if (values.together && sharesNodes) stop('--together needs two separate brokers: omit --tls and --arguments.')
if (values.cloud && (sharesNodes || values.watched))
  stop('--cloud cannot be combined with --tls, --arguments or --watched.')
if (values.encryption && (sharesNodes || values.watched || values.cloud || values.against !== undefined))
  stop('--encryption cannot be combined with --tls, --arguments, --watched, --cloud or --against.')
if (values.cloud) requireCloud()
const needsNoRabbitmq =
  values.alone || values.watched || values.encryption || values.against !== undefined || queueArguments !== undefined
if (!needsNoRabbitmq && !rabbitmqInstalled()) console.error('RabbitMQ is not installed: measuring Warren alone')
const versions = [THIS_VERSION, ...(values.against === undefined ? [] : versionsOf(values.against))]

exitOnSignals()
const sizes = ([1, 3] as const).filter((nodes) => (nodes === 1 ? !values.encryption : !values.watched && !sharesNodes))
for (const nodes of sizes) {
  const rows = SCENARIOS.filter(
    // The minimal client has no TLS.
    (each) => each.nodes === nodes && only.includes(each.name) && !(values.tls && each.isBareClient),
  ).map((scenario) => ({ scenario, series: [] as Series[] }))
  for (let start = 1; start <= starts && rows.length > 0; start += 1) {
    const systems = await startSystems(nodes)
    try {
      for (const { scenario, series } of rows) {
        await runScenario(scenario, systems, series)
        if (start === starts) report(scenario, series, { seconds, json: values.json })
      }
    } finally {
      for (const system of systems) await system.stop()
    }
  }
}

/** The first system is compared with the others. */
async function startSystems(nodes: 1 | 3): Promise<System[]> {
  if (queueArguments !== undefined) return startWithArguments(queueArguments)
  if (values.encryption) return startEncryptionSystems()
  if (values.tls) return startTlsSystems(!values.alone && rabbitmqInstalled())
  const systems = values.watched ? [await startWatchedWarren()] : []
  for (const version of versions) systems.push(await (values.cloud ? startCloudVersion : startVersion)(version, nodes))
  if (!needsNoRabbitmq && rabbitmqInstalled())
    systems.push(await (values.cloud ? startCloudRabbitmq : startRabbitmq)(nodes))
  return systems
}

/** Adds the samples of one start to `allSeries`. */
async function runScenario(scenario: Scenario, systems: readonly System[], allSeries: Series[]): Promise<void> {
  const runs = systems
    .filter((system) => system.hasMirroredQueues || !isMirrored(scenario))
    .map((system, i) => {
      const series = allSeries[i] ?? { system: system.name, samples: [], residentMib: '' }
      allSeries[i] = series
      return { system, series }
    })
  const forEachRun = async (work: (run: (typeof runs)[number]) => Promise<unknown>): Promise<void> => {
    if (values.together) await Promise.all(runs.map(work))
    else for (const run of runs) await work(run)
  }

  const disconnects: (() => Promise<void>)[] = []
  const killsNodes = scenario.figure === 'longestGapMs'
  if (!killsNodes) await forEachRun(async ({ system }) => disconnects.push(await connectIdleClients(scenario, system)))

  const warmUp = Math.min(warmUpMax, scenario.warmUpSeconds ?? WARM_UP_SECONDS[scenario.figure])
  if (warmUp > 0) await forEachRun(({ system }) => takeSample(scenario, system, warmUp))
  for (let pair = 0; pair < pairs; pair += 1) {
    await forEachRun(async ({ system, series }) => series.samples.push(await takeSample(scenario, system, seconds)))
    // A sample leaves work behind, such as dirty pages, so the systems take turns at going first.
    runs.reverse()
  }
  for (const { system, series } of runs) {
    const resident = system.processIds().map((id) => (id === undefined ? '-' : residentMib(id).toFixed(0)))
    series.residentMib = resident.join('+')
  }
  for (const disconnect of disconnects) await disconnect()
}
