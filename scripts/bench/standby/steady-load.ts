// The cost of a standby site for the primary nodes, and its lag. The rate is fixed, so that the standby nodes' share of
// this machine's cores does not change the load.
import { setTimeout as sleep } from 'node:timers/promises'
import { runPerf } from '@warren/testkit/nodes'
import { median } from '@warren/testkit/operator'
import { standbyStatus } from '@warren/testkit/standby'
import { withRange } from '../messages/report.ts'
import { confirmedLoad, cpuMeter, type Sites, type SitesOptions, startSites, verdict } from './sites.ts'

const CPU_RATIO_MAX = 1.25
/** The spread between two identical clusters. */
const LATENCY_RATIO_MAX = 1.1
const LAG_SECONDS_MAX = 2
const LAG_POLL_MS = 100

interface LoadOptions extends SitesOptions {
  readonly rate: number
  readonly seconds: number
  readonly pairs: number
}

interface Sample {
  readonly primaryMicros: number
  readonly standbyMicros: number
  readonly confirmMs: number
}

type QueueType = 'classic' | 'quorum'

/** Alternates between a cluster with a standby site and one without. */
export async function measureCost(options: LoadOptions): Promise<void> {
  await using covered = await startSites(options)
  await using alone = await startSites({ ...options, standbyNodes: 0 })

  for (const queueType of ['quorum', 'classic'] as const) {
    for (const sites of [covered, alone]) await sample(sites, queueType, options) // The nodes compile their code.
    const pairs: (readonly [Sample, Sample])[] = []
    for (let pair = 0; pair < options.pairs; pair += 1)
      pairs.push([await sample(covered, queueType, options), await sample(alone, queueType, options)])

    console.log(`\ncost: a ${queueType} queue at ${options.rate} msg/s; ${options.pairs} pairs of ${options.seconds} s`)
    printCost(pairs)
  }
}

function printCost(pairs: readonly (readonly [covered: Sample, alone: Sample])[]): void {
  const compare = (figure: keyof Sample, unit: string, ratioMax: number): string => {
    const middle = (side: 0 | 1): string => `${median(pairs.map((pair) => pair[side][figure])).toFixed(2)} ${unit}`
    const ratios = pairs.map(([covered, alone]) => covered[figure] / alone[figure])
    const outcome = verdict(median(ratios) <= ratioMax, `at most ${ratioMax}`)
    return `${middle(0)} with a standby, ${middle(1)} without; ratio ${withRange(ratios, 2)} ${outcome}`
  }
  const standbyMicros = median(pairs.map(([covered]) => covered.standbyMicros))

  console.log(`  primary nodes' CPU time per message: ${compare('primaryMicros', 'µs', CPU_RATIO_MAX)}`)
  console.log(`  median confirm latency: ${compare('confirmMs', 'ms', LATENCY_RATIO_MAX)}`)
  console.log(`  standby nodes' CPU time per message: ${standbyMicros.toFixed(2)} µs`)
}

async function sample(sites: Sites, queueType: QueueType, { rate, seconds }: LoadOptions): Promise<Sample> {
  const [primaryMs, standbyMs] = [cpuMeter(sites.primary), cpuMeter(sites.standby)]
  const { totals, confirmLatencyMs } = await startLoad(sites, queueType, rate, seconds).done
  return {
    primaryMicros: (primaryMs() * 1000) / totals.confirmed,
    standbyMicros: (standbyMs() * 1000) / totals.confirmed,
    confirmMs: confirmLatencyMs?.p50 ?? Number.NaN,
  }
}

/** Reads the lag that a primary node reports, for as long as all pairs of `measureCost` take for one cluster. */
export async function measureLag(options: LoadOptions): Promise<void> {
  await using sites = await startSites(options)
  await sample(sites, 'quorum', options) // The nodes compile their code.

  const seconds = options.seconds * options.pairs
  const load = startLoad(sites, 'quorum', options.rate, seconds)
  await load.started

  const lags: number[] = []
  let ended: Awaited<typeof load.done> | undefined
  while (ended === undefined) {
    lags.push((await standbyStatus(sites.primary[0]))?.lag_seconds ?? Number.POSITIVE_INFINITY)
    ended = await Promise.race([load.done, sleep(LAG_POLL_MS, undefined)])
  }

  const outcome = verdict(Math.max(...lags) <= LAG_SECONDS_MAX, `at most ${LAG_SECONDS_MAX} s`)
  console.log(`\nlag: a quorum queue at ${ended.confirmRate} msg/s for ${seconds} s`)
  console.log(`  reported lag: ${withRange(lags, 1)} s ${outcome}`)
}

function startLoad(sites: Sites, queueType: QueueType, rate: number, seconds: number): ReturnType<typeof runPerf> {
  const pace = [`--rate=${rate}`, `--time=${seconds}`]
  return runPerf([...confirmedLoad(sites.primary[0], queueType), `--queue=${queueType}`, ...pace])
}
