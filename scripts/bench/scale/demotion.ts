// Measures how the demotion of a node with many quorum queues affects the two healthy nodes.
import { setTimeout as sleep } from 'node:timers/promises'
import { present } from '@warren/kernel'
import { DegradableHardware } from '@warren/testkit/hardware'
import { type Confirms, declare, type Rate, SteadyPublisher } from '../degraded/load.ts'
import { leadsMetadata } from '../messages/systems.ts'
import { declareAll, onCluster } from './failover.ts'
import type { PhaseReport } from './stall-watch.ts'

const LIGHT: Rate = { perSecond: 20, bytes: 1_000 }
/** The replicas of the new queues start, and the queues become dormant. */
const SETTLE_MS = 20_000
const HEALTHY_MS = 5_000
const HANG_MS = 30_000

export interface DemotionReport {
  readonly phase: PhaseReport
  /** A classic queue on each healthy node, and then a quorum queue of the demoted node, before and during the hang. */
  readonly clients: readonly { readonly name: string; readonly before: Confirms; readonly during: Confirms }[]
}

/** Hangs the disk of node 3, which leads all `queues`. */
export async function demotionOfMany(queues: number): Promise<DemotionReport> {
  using cleanup = new DisposableStack()
  const hardware = cleanup.adopt(new DegradableHardware(), (each) => each.remove())
  return await onCluster(async (cluster, watch) => {
    const [first, second, hung] = [cluster.node(1), cluster.node(2), cluster.node(3)]
    await hung.stop()
    Object.assign(hung.options, { launcher: hardware.launcher(3, hung.options.folder) })
    hung.start()
    await hung.ready()
    await declareAll([hung], queues)
    await declare(first.uri, 'classic-1', {})
    await declare(second.uri, 'classic-2', {})
    await sleep(SETTLE_MS)

    using publishers = new DisposableStack()
    const start = async (node: typeof first, name: string) => ({
      name: `${name}${leadsMetadata(node) ? ", through the metadata's leader" : ''}`,
      publisher: publishers.use(await SteadyPublisher.start(node.uri, name, LIGHT)),
    })
    const clients = await Promise.all([
      start(first, 'classic-1'),
      start(second, 'classic-2'),
      start(first, `queue-${queues - 1}`),
    ])
    const measure = (durationMs: number) => Promise.all(clients.map(({ publisher }) => publisher.measure(durationMs)))
    const before = await measure(HEALTHY_MS)
    const during = await watch.phase(`${queues} quorum queues, the disk of their leader hung`, async () => {
      hardware.degrade(3, { isHung: true })
      const confirms = await measure(HANG_MS)
      hardware.degrade(3, {})
      return confirms
    })
    return {
      phase: watch.reports[0] as PhaseReport, // One phase has run.
      clients: clients.map(({ name }, i) => ({ name, before: present(before[i]), during: present(during[i]) })),
    }
  })
}
