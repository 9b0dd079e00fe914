// Shows that the memory of three nodes levels off. Rounds without a pause fill the caches and let V8 compile the code.
// In the light churn that follows, neither the data on the heap nor the resident memory may grow. V8 keeps compiling for
// hours under a light load, so heap snapshots of the first node separate the data from the code.
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage, present } from '@warren/kernel'
import { processorMs } from '@warren/testkit/nodes'
import { ChurnCluster, type Sizes } from './churn-cluster.ts'
import { HeapSnapshots } from './heap-snapshots.ts'
import { LastingClient } from './lasting-client.ts'
import { type Point, slopeOf } from './trend.ts'

interface LevellingOptions {
  readonly minutes: number
  readonly seed: number
  readonly log: (text: string) => void
}

interface Sample {
  readonly hours: number
  /** By node. */
  readonly sizes: readonly Sizes[]
}

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
/** A round mostly waits for responses, so several run at once. A busy machine ends the filling by time. */
const FILL = { rounds: 450, atOnce: 4, msMax: 18 * MINUTE_MS }
/** One generation of each node's history of MQTT disconnects. These also fill the buffer of recent log lines. */
const FILL_DEVICES = 1_000
/** More routing keys than the route caches of three nodes hold. */
const FILL_ROUTES = { batches: 30, keys: 500 }
/**
 * The caches that follow the rate of the load shrink in this time, which would otherwise hide growth. V8 compiles most
 * of the code that runs on timers.
 */
const SETTLE_MS = 65 * MINUTE_MS
const ROUND_MS = 20_000
/** A sample takes two full collections on each node, which cost more than a round. */
const ROUNDS_PER_SAMPLE = 6
/** The heap includes compiled code, which grows by about 1 MiB an hour. Resident memory varies by a few MiB. */
const MIB_PER_HOUR_MAX = { data: 1, heap: 2, buffers: 1, resident: 5 } as const
/** A node that a busy machine stalls fails some clients. */
const FAILED_SHARE_MAX = 0.05

export async function levelling({ minutes, seed, log }: LevellingOptions) {
  using snapshots = new HeapSnapshots()
  const cluster = await snapshots.enabledIn((flags) => ChurnCluster.start(seed, flags))
  const first = present(cluster.nodes[0])
  const lasting = new LastingClient(cluster.nodes)
  const processIds = [process.pid, ...cluster.nodes.map(({ processId }) => processId)]
  let failedRounds = 0
  const failed = (error: unknown): void => {
    failedRounds += 1
    log(errorMessage(error))
  }
  const runRounds = async (count: number): Promise<void> => {
    await Promise.all(Array.from({ length: count }, () => cluster.runRound().catch(failed)))
    await lasting.publish().catch(failed)
  }
  const sample = async (phase: string): Promise<readonly Sizes[]> => {
    const sizes = await cluster.sizes()
    log(`${new Date().toISOString()} ${phase}, ${cluster.rounds} rounds, MiB: ${JSON.stringify(sizes)}`)
    return sizes
  }
  const churnLightly = async (phase: string, durationMs: number): Promise<readonly Sample[]> => {
    const samples: Sample[] = []
    const startMs = performance.now()
    for (let round = 0; round * ROUND_MS <= durationMs; round += 1) {
      await sleep(Math.max(0, startMs + round * ROUND_MS - performance.now()))
      if (round % ROUNDS_PER_SAMPLE === 0) {
        samples.push({ hours: (performance.now() - startMs) / HOUR_MS, sizes: await sample(phase) })
      }
      await runRounds(1)
    }
    return samples
  }

  try {
    const fillEndMs = performance.now() + FILL.msMax
    await cluster.connectDevices(FILL_DEVICES)
    while (cluster.rounds < FILL.rounds && performance.now() < fillEndMs) await runRounds(FILL.atOnce)
    for (let batch = 0; batch < FILL_ROUTES.batches; batch += 1) await lasting.publish(FILL_ROUTES.keys).catch(failed)
    await churnLightly('settling', SETTLE_MS)

    const dataMibBefore = await snapshots.dataMibOf(first)
    const cpuMsBefore = processorMs(processIds)
    const samples = await churnLightly('measuring', minutes * MINUTE_MS)
    const cores = Number(((processorMs(processIds) - cpuMsBefore) / (minutes * MINUTE_MS)).toFixed(2))

    const dataMib = Number(((await snapshots.dataMibOf(first)) - dataMibBefore).toFixed(2))

    const mibPerHour = cluster.nodes.map(({ name }, index) => ({ name, ...trendsOf(samples, index) }))
    const violations = mibPerHour.flatMap((trends) =>
      (['heap', 'buffers', 'resident'] as const)
        // A snapshot enlarges the resident memory of its node for good.
        .filter((part) => part !== 'resident' || trends.name !== first.name)
        .filter((part) => !(trends[part] < MIB_PER_HOUR_MAX[part]))
        .map((part) => `${trends.name}: ${part} memory grows by ${trends[part]} MiB an hour`),
    )
    if (!(dataMib < MIB_PER_HOUR_MAX.data * Math.max(1, minutes / 60)))
      violations.push(`${first.name}: the data on the heap has grown by ${dataMib} MiB`)
    if (failedRounds > FAILED_SHARE_MAX * cluster.rounds) violations.push(`${failedRounds} rounds have failed`)
    return { rounds: cluster.rounds, failedRounds, cores, dataMib, mibPerHour, violations }
  } finally {
    lasting.close()
    await cluster.close()
  }
}

function trendsOf(samples: readonly Sample[], node: number): Sizes {
  const trendOf = (part: keyof Sizes): number => {
    const points = samples.map(({ hours, sizes }): Point => [hours, Number(sizes[node]?.[part])])
    return Number(slopeOf(points).toFixed(2))
  }
  return { heap: trendOf('heap'), buffers: trendOf('buffers'), resident: trendOf('resident') }
}
