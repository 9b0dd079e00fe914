// `npm run bench`: Warren and RabbitMQ 3.10 in turn with the same client on the same machine, medians of pairs.
//   npm run bench -- [--pairs 5] [--seconds 6] [--only NAME,NAME] [--json]
//   npm run bench -- --tls       compares nodes with themselves and with each other over TLS, in scenarios of one node
//   npm run bench -- --watched   compares a node that is watched every 5 s with one that is not, in scenarios of one node
//   npm run bench -- --against FOLDER   compares with the nodes of another checkout of Warren
//   npm run bench -- --arguments ttl    compares a queue that has them with one that has none, in scenarios of one node
// Needs Debian's rabbitmq-server; without it only Warren is measured and no ratio is printed.
// Beside each rate: the processor's time that all nodes together took for a message. On a machine that others use as well
// it moves less than the rate does.

import { residentMib, runPerf } from '@warren/testkit/nodes'
import { median } from '@warren/testkit/operator'
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { connect } from 'amqplib'
import { readFlags, stop, wholeNumber } from '../command-line.ts'
import { ARGUMENTS, startOther, startWithArguments } from './own-systems.ts'
import { SCENARIOS, type Scenario } from './scenarios.ts'
import {
  processorSeconds,
  queueOf,
  type System,
  startRabbitmq,
  startWarren,
  startWatchedWarren,
  watch,
} from './systems.ts'
import { startTlsSystems } from './tls-systems.ts'

const NAMES = SCENARIOS.map(({ name }) => name)
const USAGE = `Usage: npm run bench -- [--pairs N] [--seconds N] [--only NAME,NAME] [--json] [--watched | --tls | --against FOLDER | --arguments KIND]
--pairs 1 to 1000, default 5; --seconds 1 to 1000 a sample, default 6; --only: some of ${NAMES.join(', ')}
--arguments: ${Object.keys(ARGUMENTS).join(', ')}`

interface Sample {
  readonly deliverRate: number
  readonly confirmP50Ms: number
  readonly confirmP99Ms: number
  readonly toolCoreShare: number
  /** Of all nodes together, for each message delivered. */
  readonly processorMicros: number
}

const values = readFlags(USAGE, {
  pairs: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '6' },
  only: { type: 'string', default: NAMES.join(',') },
  json: { type: 'boolean', default: false },
  watched: { type: 'boolean', default: false },
  tls: { type: 'boolean', default: false },
  against: { type: 'string' },
  arguments: { type: 'string' },
})
const pairs = wholeNumber(values.pairs, { min: 1, max: 1000, usage: USAGE })
const seconds = wholeNumber(values.seconds, { min: 1, max: 1000, usage: USAGE })
const only = values.only.split(',')
if (!only.every((name) => NAMES.includes(name))) stop(USAGE)
const chosen = SCENARIOS.filter(({ name }) => only.includes(name))
const { against } = values
const queueArguments = Object.keys(ARGUMENTS).find((name): name is keyof typeof ARGUMENTS => name === values.arguments)
if (values.arguments !== undefined && queueArguments === undefined) stop(USAGE)
/** Warren beside itself has to show smaller differences, and has no target. */
const isAgainstItself = values.watched || against !== undefined || queueArguments !== undefined
const isAgainstRabbitmq = rabbitmqInstalled() && !isAgainstItself
if (!rabbitmqInstalled() && !isAgainstItself) console.error('rabbitmq-server is not installed: measuring Warren alone')

for (const nodes of [1, 3] as const) {
  const scenarios = chosen.filter((scenario) => scenario.nodes === nodes)
  const isForOneNode = values.watched || values.tls || queueArguments !== undefined
  if (scenarios.length === 0 || (isForOneNode && nodes !== 1)) continue
  const systems = await startSystems(nodes)
  try {
    for (const scenario of scenarios) await runScenario(scenario, systems)
  } finally {
    for (const system of systems) await system.stop()
  }
}

/** The first is compared with the second. */
async function startSystems(nodes: 1 | 3): Promise<System[]> {
  if (queueArguments !== undefined) return startWithArguments(queueArguments)
  if (values.tls) return startTlsSystems(isAgainstRabbitmq)
  const ours = await startWarren(nodes)
  if (values.watched) return [await startWatchedWarren(), ours]
  if (against !== undefined) return [ours, await startOther(against, nodes)]
  return isAgainstRabbitmq ? [ours, await startRabbitmq(nodes)] : [ours]
}

async function runScenario(scenario: Scenario, systems: readonly System[]): Promise<void> {
  const samples = systems.map((): Sample[] => [])
  for (const system of systems) await sample(scenario, system, warmUpSeconds(scenario))
  for (let pair = 0; pair < pairs; pair += 1) {
    // Whoever comes second finds another machine: each does in every other pair.
    const order = [...systems.entries()]
    if (pair % 2 === 1) order.reverse()
    for (const [i, system] of order) samples[i]?.push(await sample(scenario, system, seconds))
  }
  report(scenario, systems, samples)
}

async function sample(scenario: Scenario, system: System, time: number): Promise<Sample> {
  const [a, b, c] = system.uris
  if (a === undefined || b === undefined || c === undefined) throw new Error('three addresses are needed')
  const connection = await connect(system.plainUri ?? a)
  const channel = await connection.createChannel()
  const queue = queueOf(scenario.replicas)
  await channel.deleteQueue(queue)
  await channel.assertQueue(queue, { durable: scenario.durable, arguments: system.queueArguments })
  const publishOn = scenario.isPublishedToLeader ? a : b
  const endWatch = watch(system)
  const secondsBefore = processorSeconds(system)
  const flags = [
    ...['--publish-uri', publishOn, '--consume-uri', c, '--queue', queue, '--no-declare', '--no-delete'],
    ...['--time', String(time), ...scenario.flags],
  ]
  const { deliverRate, confirmLatencyMs, coreShare, totals } = await runPerf(flags, system.authority).done
  const took = processorSeconds(system) - secondsBefore
  endWatch()
  await channel.deleteQueue(queue)
  await connection.close()
  return {
    deliverRate,
    toolCoreShare: coreShare,
    confirmP50Ms: confirmLatencyMs?.p50 ?? 0,
    confirmP99Ms: confirmLatencyMs?.p99 ?? 0,
    processorMicros: totals.delivered === 0 ? 0 : (took / totals.delivered) * 1e6,
  }
}

function report(scenario: Scenario, systems: readonly System[], samples: readonly Sample[][]): void {
  const [ours, theirs] = samples
  const lines = systems.map((system, i) => {
    const all = samples[i] ?? []
    const rates = all.map(({ deliverRate }) => deliverRate)
    const resident = system.processIds().map((id) => (id === undefined ? '-' : residentMib(id).toFixed(0)))
    return {
      system: system.name,
      deliverRateMedian: Math.round(median(rates)),
      deliverRateRange: [Math.min(...rates), Math.max(...rates)],
      processorMicros: median(all.map(({ processorMicros }) => processorMicros)),
      confirmP50Ms: median(all.map(({ confirmP50Ms }) => confirmP50Ms)),
      confirmP99Ms: median(all.map(({ confirmP99Ms }) => confirmP99Ms)),
      toolCoreShare: median(all.map(({ toolCoreShare }) => toolCoreShare)),
      residentMib: resident.join('+'),
    }
  })
  const inPairs = (better: (ours: Sample, theirs: Sample) => number): number | undefined =>
    ours === undefined || theirs === undefined
      ? undefined
      : median(ours.map((each, i) => better(each, theirs[i] ?? each))) // As many of both.
  const ratio = inPairs((each, other) => ratioOf(scenario, each, other))
  const processorRatio = inPairs((each, other) => other.processorMicros / each.processorMicros)
  if (values.json) {
    const { name, target } = scenario
    console.log(JSON.stringify({ scenario: name, pairs, seconds, ratio, processorRatio, target, systems: lines }))
    return
  }
  console.log(`\n${scenario.name}: ${scenario.text}; ${pairs} pairs of ${seconds} s`)
  for (const line of lines) {
    const latency = line.confirmP50Ms > 0 ? `  confirm p50 ${line.confirmP50Ms} ms, p99 ${line.confirmP99Ms} ms` : ''
    console.log(
      `  ${line.system.padEnd(14)} ${String(line.deliverRateMedian).padStart(8)} msg/s (${line.deliverRateRange.join('-')})` +
        `  ${line.processorMicros.toFixed(1)} us of processor${latency}  RSS ${line.residentMib} MiB` +
        `  tool ${line.toolCoreShare.toFixed(2)} cores`,
    )
  }
  if (ratio === undefined || processorRatio === undefined) return
  const digits = isAgainstItself ? 3 : 1 // It is to cost a few hundredths at most.
  const verdict =
    scenario.target === undefined || isAgainstItself
      ? ''
      : ` (target ${scenario.target}x: ${ratio >= scenario.target ? 'reached' : 'MISSED'})`
  console.log(
    `  median of the pairs' ratios: ${ratio.toFixed(digits)}x${verdict}; of the processor's time: ${processorRatio.toFixed(digits)}x`,
  )
}

/** Both are to have compiled what they run: V8 optimises what has run some thousand times, which takes longer where little comes. */
function warmUpSeconds({ figure }: Scenario): number {
  return figure === 'deliverRate' ? 2 : 30
}

/** How many times better ours is. */
function ratioOf({ figure }: Scenario, ours: Sample, theirs: Sample): number {
  return figure === 'deliverRate' ? ours.deliverRate / theirs.deliverRate : theirs[figure] / ours[figure]
}
