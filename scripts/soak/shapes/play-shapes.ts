// Plays random shapes of load on three healthy nodes with default settings, through all five protocols. No publish may
// be nacked or lost, and the broker may end no connection or consumer. Needs Linux and a C compiler.
import { errorMessage, SeededRandom } from '@warren/kernel'
import { DegradableHardware } from '@warren/testkit/hardware'
import { type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { describeShape, drawShape, NODES } from './shape.ts'
import { ShapePlayer } from './shape-player.ts'

export interface ShapesOptions {
  readonly count: number
  /** Each shape has the next seed, so a run of one shape repeats it. */
  readonly seed: number
  log(line: string): void
}

export interface ShapesReport {
  readonly shapes: number
  readonly deliveries: number
  readonly violations: readonly string[]
}

/** Stops at the first violation, because the clients of that shape are still connected. */
export async function playShapes({ count, seed, log }: ShapesOptions): Promise<ShapesReport> {
  await using cleanup = new AsyncDisposableStack()
  const hardware = new DegradableHardware()
  cleanup.defer(() => hardware.remove())
  const cluster = await startCluster(NODES.length, {
    joined: true,
    protocols: ['mqtt', 'web-stomp', 'stream'],
    launcherOf: (number, folder) => hardware.launcher(number, folder),
  })
  cleanup.defer(() => cluster.close())
  await cluster.node(1).mustCtl('set_policy', 'mirrored', '^shape.*-mirrored-', '{"ha-mode":"all"}')

  let deliveries = 0
  for (let shapes = 0; shapes < count; shapes += 1) {
    const shape = drawShape(`shape${seed + shapes}`, new SeededRandom(seed + shapes))
    log(`seed ${seed + shapes}: ${describeShape(shape)}`)
    try {
      deliveries += await new ShapePlayer(shape, cluster, hardware).play()
    } catch (error) {
      const violation = `${errorMessage(error)}\nTo repeat it: npm run soak -- shapes 1 ${seed + shapes}`
      return { shapes, deliveries, violations: [violation + logTails(cluster)] }
    }
  }
  return { shapes: count, deliveries, violations: [] }
}

function logTails({ nodes }: ProcessCluster): string {
  return nodes.map((node) => `\n-- ${node.name}\n${node.logTail()}`).join('')
}
