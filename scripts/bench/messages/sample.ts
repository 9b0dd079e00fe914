// Takes one sample: runs a scenario's load on one system for a given time.
import { setTimeout as sleep } from 'node:timers/promises'
import { processorMs, runPerf } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import type { Scenario } from './scenarios.ts'
import { queueOf, type System, watch } from './systems.ts'

const CONNECTING_CLIENTS = 20
const FAILOVER_LOAD_BEFORE_MS = 1000
const FAILOVER_MS_MAX = 60_000

/** A figure that the load does not measure is 0. */
export interface Sample {
  /** Deliveries or connections per second. */
  readonly rate: number
  readonly confirmP50Ms: number
  readonly confirmP99Ms: number
  readonly longestGapMs: number
  /** CPU time of all nodes per delivery or connection. */
  readonly processorMicros: number
  readonly toolCoreShare: number
}

type Result = Partial<Sample> & { readonly count: number }

const EMPTY = { rate: 0, confirmP50Ms: 0, confirmP99Ms: 0, longestGapMs: 0, toolCoreShare: 0 }

export async function takeSample(scenario: Scenario, system: System, seconds: number): Promise<Sample> {
  const queue = queueOf(scenario.replicas)
  await resetQueue(system, queue, scenario)
  const endWatch = watch(system)
  const beforeMs = processorMs(system.processIds())
  const { count, ...figures } = await runLoad(scenario, system, queue, seconds)
  const usedMs = processorMs(system.processIds()) - beforeMs
  endWatch()
  await resetQueue(system, queue)
  return { ...EMPTY, ...figures, processorMicros: count === 0 ? 0 : (usedMs * 1000) / count }
}

/** Deletes the queue. With a scenario, declares it again with its leader on node A. */
async function resetQueue(system: System, queue: string, scenario?: Scenario): Promise<void> {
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
  const { load, queueCount } = scenario
  const [a = '', b = '', c = ''] = system.uris
  if (load === 'connections') return openConnections(a, seconds)
  if (load === 'failover') return killLeader(system, b, queue, seconds)
  const targets =
    queueCount === undefined
      ? ['--publish-uri', scenario.isPublishedToLeader ? a : b, '--consume-uri', c, '--no-declare', '--no-delete']
      : [
          ...system.uris.flatMap((uri) => ['--uri', uri]),
          '--durable',
          `--queues=${queueCount}`,
          '--queue-args=x-queue-type=quorum',
        ]
  const flags = [...targets, '--queue', queue, '--time', String(seconds), ...load]
  const { deliverRate, confirmLatencyMs, coreShare, totals } = await runPerf(flags, system.authority).done
  return {
    count: totals.delivered,
    rate: deliverRate,
    confirmP50Ms: confirmLatencyMs?.p50 ?? 0,
    confirmP99Ms: confirmLatencyMs?.p99 ?? 0,
    toolCoreShare: coreShare,
  }
}

async function openConnections(uri: string, seconds: number): Promise<Result> {
  const startMs = performance.now()
  let count = 0
  const client = async (): Promise<void> => {
    while (performance.now() - startMs < seconds * 1000) {
      await (await connect(uri, { noDelay: true })).close()
      count += 1
    }
  }
  await Promise.all(Array.from({ length: CONNECTING_CLIENTS }, client))
  return { count, rate: (count * 1000) / (performance.now() - startMs) }
}

/** Publishes one message at a time through `uri`, from before node A is killed until `seconds` after. */
async function killLeader(system: System, uri: string, queue: string, seconds: number): Promise<Result> {
  if (system.killFirst === undefined) throw new Error(`${system.name} does not support the failover scenario`)
  const connection = await connect(uri, { noDelay: true })
  const channel = await connection.createConfirmChannel()
  const body = Buffer.alloc(1024)
  const publish = (): Promise<boolean> =>
    new Promise((settle) => channel.sendToQueue(queue, body, { persistent: true }, (error) => settle(!error)))
  const publishUntil = async (endMs: number): Promise<number> => {
    let confirmedAtMs = performance.now()
    let longestGapMs = 0
    while (confirmedAtMs < endMs) {
      const isConfirmed = await Promise.race([publish(), sleep(FAILOVER_MS_MAX, false, { ref: false })])
      const nowMs = performance.now()
      longestGapMs = Math.max(longestGapMs, nowMs - confirmedAtMs)
      if (longestGapMs >= FAILOVER_MS_MAX) throw new Error(`${system.name}: no confirm for ${FAILOVER_MS_MAX} ms`)
      if (isConfirmed) confirmedAtMs = nowMs
    }
    return longestGapMs
  }
  await publishUntil(performance.now() + FAILOVER_LOAD_BEFORE_MS)
  const [longestGapMs, restart] = await Promise.all([
    publishUntil(performance.now() + seconds * 1000),
    system.killFirst(),
  ])
  await connection.close()
  await restart()
  return { count: 0, longestGapMs }
}
