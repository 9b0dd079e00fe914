// Takes one sample: runs a scenario's load on one system for a given time.
import { readFileSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { processTreeMs, runPerf } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { amqplibVisit, bareVisit, openConnections } from './connections.ts'
import { measureFailover } from './failover.ts'
import type { Scenario } from './scenarios.ts'
import { queueOf, type System, watch } from './systems.ts'

/** A figure that the load does not measure is 0. */
export interface Sample {
  /** Deliveries or connections per second. */
  readonly rate: number
  readonly confirmP50Ms: number
  readonly confirmP99Ms: number
  readonly deliverP99Ms?: number
  readonly longestGapMs: number
  /** CPU time of all processes of all nodes per delivery or connection. */
  readonly processorMicros: number
  readonly toolCoreShare: number
}

/** The totals at one of warren-perf's reports. */
type Reading = { readonly delivered: number; readonly usedMs: number }

type Result = Partial<Sample> & { readonly count: number }

export const NO_FIGURES: Sample = {
  rate: 0,
  confirmP50Ms: 0,
  confirmP99Ms: 0,
  longestGapMs: 0,
  processorMicros: 0,
  toolCoreShare: 0,
}

export async function takeSample(scenario: Scenario, system: System, seconds: number): Promise<Sample> {
  const queue = queueOf(scenario.replicas)
  await resetQueue(system, queue, scenario)
  const endWatch = watch(system)
  const beforeMs = processTreeMs(system.processIds())
  const { count, ...figures } = await besideNeighbour(scenario, system, () => runLoad(scenario, system, queue, seconds))
  const usedMs = processTreeMs(system.processIds()) - beforeMs
  endWatch()
  await resetQueue(system, queue)
  return { ...NO_FIGURES, processorMicros: count === 0 ? 0 : (usedMs * 1000) / count, ...figures }
}

/** With a neighbour, the sample's rate and CPU time are those of the neighbour's deliveries. */
async function besideNeighbour({ neighbour }: Scenario, system: System, load: () => Promise<Result>): Promise<Result> {
  if (neighbour === undefined) return load()
  const flags = ['--uri', system.uris[0] ?? '', '--queue=neighbour', '--properties', ...neighbour]
  const perf = runPerf(flags, system.authority)
  await perf.started
  // The measured client must not wait for a core that the neighbour's client is using.
  if (perf.processId !== undefined) setPriority(perf.processId, constants.priority.PRIORITY_LOW)

  const measured = await load().finally(() => perf.stop())
  const { deliverRate, totals } = await perf.done
  return { ...measured, rate: deliverRate, count: totals.delivered }
}

/** Deletes the queue. With a scenario, declares it again with its leader on node A. */
export async function resetQueue(system: System, queue: string, scenario?: Scenario): Promise<void> {
  const connection = await connect(system.plainUri ?? system.uris[0] ?? '')
  const channel = await connection.createChannel()
  await channel.deleteQueue(queue)
  if (scenario !== undefined) {
    const type = scenario.replicas === 'quorum' ? { 'x-queue-type': 'quorum' } : {}
    await channel.assertQueue(queue, { durable: scenario.durable, arguments: { ...type, ...system.queueArguments } })
  }
  await connection.close()
}

async function runLoad(scenario: Scenario, system: System, queue: string, seconds: number): Promise<Result> {
  const { load } = scenario
  const [a = ''] = system.uris
  if (load === 'connections') {
    const ca = system.authority === undefined ? undefined : readFileSync(system.authority)
    return openConnections(scenario.isBareClient ? bareVisit(a) : amqplibVisit(a, ca), seconds)
  }
  if ('kills' in load) return { count: 0, longestGapMs: await measureFailover(system, load.kills, queue, seconds) }
  const flags = [...perfFlags(scenario, load, system), '--time', String(seconds)]
  const perf = runPerf(flags, system.authority)
  const readings: Reading[] = []
  if (scenario.queueCount !== undefined)
    perf.onReport((delivered) => readings.push({ delivered, usedMs: processTreeMs(system.processIds()) }))

  const { deliverRate, confirmLatencyMs, deliverLatencyMs, coreShare, totals } = await perf.done
  return {
    count: totals.delivered,
    rate: deliverRate,
    confirmP50Ms: confirmLatencyMs?.p50 ?? 0,
    confirmP99Ms: confirmLatencyMs?.p99 ?? 0,
    deliverP99Ms: deliverLatencyMs?.p99 ?? 0,
    toolCoreShare: coreShare,
    ...costBetweenReports(readings),
  }
}

/**
 * A load with many queues declares and deletes them itself. Its cost is therefore taken between its first and last
 * report, which leaves that work out. A sample with fewer than two reports keeps the cost of the whole run.
 */
function costBetweenReports(readings: readonly Reading[]): Partial<Sample> {
  const [first, last] = [readings[0], readings.at(-1)]
  if (first === undefined || last === undefined || last.delivered === first.delivered) return {}
  return { processorMicros: ((last.usedMs - first.usedMs) * 1000) / (last.delivered - first.delivered) }
}

/** The options of warren-perf for a scenario's load. A single queue must have been declared by `resetQueue`. */
export function perfFlags(scenario: Scenario, load: readonly string[], system: System): string[] {
  return [...targetFlags(scenario, system), ...(scenario.hasBareMessages ? [] : ['--properties']), ...load]
}

/** The options that name the nodes and queues. */
function targetFlags({ replicas, queueCount, isPublishedToLeader }: Scenario, { uris }: System): string[] {
  const [a = '', b = '', c = ''] = uris
  const queue = ['--queue', queueOf(replicas)]
  if (queueCount === undefined)
    return [...queue, '--publish-uri', isPublishedToLeader ? a : b, '--consume-uri', c, '--no-declare', '--no-delete']
  const type = `--queue-args=x-queue-type=${replicas === 'quorum' ? 'quorum' : 'classic'}`
  return [...queue, ...uris.flatMap((uri) => ['--uri', uri]), '--durable', `--queues=${queueCount}`, type]
}
