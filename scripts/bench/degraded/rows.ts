// The faults of the benchmark of degraded nodes. Each row declares its own queues, and publishes through a healthy node.
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { HardwareFaults } from '@warren/testkit/hardware'
import { until } from '@warren/testkit/nodes'
import type { DegradableCluster } from './clusters.ts'
import { declare, fill, type Rate, SteadyPublisher } from './load.ts'

const LIGHT: Rate = { perSecond: 20, bytes: 1_000 }
const SIXTEEN_MEGABITS: Rate = { perSecond: 100, bytes: 20_000 }
const BACKLOG = { count: 20_000, bytes: 1_000 }
/** Each takes ten seconds on the narrow link. */
const LARGE_MESSAGES = { count: 2, bytes: 12_000_000 }
/** Each row starts Warren again, and its code is slow until it has been compiled. */
const WARM_UP_MS = 8_000
const HEALTHY_MS = 4_000
const HANG_MS = 60_000
const SLOW_MS = 10_000

type Row = (cluster: DegradableCluster) => Promise<string>
type Fault = HardwareFaults & { readonly megabitsPerSecond?: number }

interface Scenario {
  readonly fault: Fault
  /** The roles of the degraded node. */
  readonly leads: readonly ('metadata' | 'queues')[]
  readonly types?: readonly string[]
  readonly rate?: Rate
  /** The median is measured from this time after the fault. Without it, the longest gap is reported. */
  readonly settleMs?: number
}

export const ROWS: Readonly<Record<string, Row>> = {
  'hung-metadata-leader': confirms({
    fault: { isHung: true },
    leads: ['metadata'],
    types: ['classic', 'quorum', 'stream'],
  }),
  'hung-queue-leader': confirms({ fault: { isHung: true }, leads: ['queues'] }),
  'slow-follower': confirms({ fault: { syncMs: 500 }, leads: [], settleMs: 2_000 }),
  'slow-leader': confirms({ fault: { syncMs: 3_000 }, leads: ['metadata', 'queues'], settleMs: 10_000 }),
  'narrow-link': confirms({
    fault: { megabitsPerSecond: 10 },
    leads: [],
    types: ['quorum'],
    rate: SIXTEEN_MEGABITS,
    settleMs: 10_000,
  }),
  'copy-over-narrow-link': newReplica({ megabitsPerSecond: 10 }),
  'large-copy-over-narrow-link': newReplica({ megabitsPerSecond: 10 }, LARGE_MESSAGES),
  'copy-to-slow-disk': newReplica({ syncMs: 50 }),
  'copy-to-healthy-disk': newReplica({}),
  'slow-lookups': async (cluster) => {
    const { degraded } = await chooseNodes(cluster, false)
    using _fault = inject(cluster, degraded, { lookupMs: 5_000 })
    const startMs = performance.now()
    await cluster.restart(degraded)
    return `rejoins in ${((performance.now() - startMs) / 1000).toFixed(0)} s`
  },
}

function confirms({ fault, leads, types = ['quorum', 'stream'], rate = LIGHT, settleMs }: Scenario): Row {
  return async (cluster) => {
    const { degraded, healthy } = await chooseNodes(cluster, leads.includes('metadata'))
    using cleanup = new DisposableStack()
    const publishers: SteadyPublisher[] = []
    for (const type of types) {
      const queue = randomUUID()
      await declare(cluster.uri(leads.includes('queues') ? degraded : healthy), queue, { 'x-queue-type': type })
      publishers.push(cleanup.use(await SteadyPublisher.start(cluster.uri(healthy), queue, rate)))
    }
    const measure = (durationMs: number) => Promise.all(publishers.map((each) => each.measure(durationMs)))
    await sleep(WARM_UP_MS)
    const before = await measure(HEALTHY_MS)

    cleanup.use(inject(cluster, degraded, fault))
    // A change of the metadata makes its leader use its disk. The declaration may wait until the fault ends.
    if (leads.includes('metadata')) declare(cluster.uri(healthy), randomUUID(), {}).catch(() => undefined)
    await sleep(settleMs ?? 0)
    const results = await measure(settleMs === undefined ? HANG_MS : SLOW_MS)
    const texts = results.map(({ gapMs, medianMs, p90Ms, nacks }, index) => {
      const median = `median ${medianMs.toFixed(0)} ms (healthy ${before[index]?.medianMs.toFixed(0)}), p90 ${p90Ms.toFixed(0)} ms`
      return `${types[index]}: ${settleMs === undefined ? `gap ${gapMs.toFixed(0)} ms` : median}, ${nacks} nacks`
    })
    return texts.join('; ')
  }
}

/** Meanwhile other messages cross the same link, to a classic queue on the new replica's node. */
function newReplica(fault: Fault, backlog = BACKLOG): Row {
  return async (cluster) => {
    const { degraded, healthy } = await chooseNodes(cluster, false)
    const [warmUp, queue, other] = [randomUUID(), randomUUID(), randomUUID()]
    for (const each of [warmUp, queue]) {
      await declare(cluster.uri(healthy), each, { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': 1 })
      await fill(cluster.uri(healthy), each, backlog)
    }
    await cluster.addReplica(warmUp, healthy, degraded)
    await declare(cluster.uri(degraded), other, {})
    using publisher = await SteadyPublisher.start(cluster.uri(healthy), other, LIGHT)
    using _fault = inject(cluster, degraded, fault)
    const copyMs = cluster.addReplica(queue, healthy, degraded)
    const { nacks, medianMs } = await publisher.measure(copyMs)
    const megabytesPerSecond = (backlog.count * backlog.bytes) / 1000 / (await copyMs)
    return `${megabytesPerSecond.toFixed(1)} MB/s; other publishes: median ${medianMs.toFixed(0)} ms, ${nacks} nacks`
  }
}

async function chooseNodes(
  cluster: DegradableCluster,
  leadsMetadata: boolean,
): Promise<{ degraded: number; healthy: number }> {
  let leader = 0
  await until('the metadata has a leader', async () => {
    leader = await cluster.metadataLeader()
    return leader > 0
  })
  const follower = (leader % 3) + 1
  return leadsMetadata ? { degraded: leader, healthy: follower } : { degraded: follower, healthy: leader }
}

function inject({ hardware, namespaces }: DegradableCluster, node: number, fault: Fault): Disposable {
  if (fault.megabitsPerSecond !== undefined)
    return { [Symbol.dispose]: namespaces.limitLink(node, fault.megabitsPerSecond) }
  hardware.degrade(node, fault)
  return { [Symbol.dispose]: () => hardware.degrade(node, {}) }
}
