// The thread of one version. It has virtual timers and sockets, and plays one script for each message that it receives.
import { enableCompileCache, flushCompileCache } from 'node:module'
import { parentPort, workerData } from 'node:worker_threads'
import { loadVersion } from './machine/version-modules.ts'
import { installVirtualTime, runOnVirtualTime } from './machine/virtual-time.ts'
import type { Outcome } from './outcome.ts'
import type { Script } from './script.ts'

export interface RunRequest {
  readonly script: Script
  /** The seed of all delays. */
  readonly timing: number
  readonly isTraced: boolean
}

enableCompileCache()
installVirtualTime()
const version = await loadVersion(workerData)
const { VirtualCluster } = await import('./machine/virtual-cluster.ts')
const { playScript } = await import('./play/play-script.ts')
flushCompileCache()
parentPort?.on('message', async (request: RunRequest) => parentPort?.postMessage(await run(request)))

async function run({ script, timing, isTraced }: RunRequest): Promise<Outcome> {
  const world = new version.World(timing, 30)
  const trace: string[] = []
  if (isTraced) {
    world.note = (...words) => {
      const texts = words.map((word) => (typeof word === 'string' ? word : JSON.stringify(word)))
      trace.push(`${world.nowMs.toFixed(1).padStart(10)} ${texts.join(' ')}`)
    }
  }
  try {
    const facts = await runOnVirtualTime(world, () =>
      playScript(script, new VirtualCluster(version, world), (...words) => world.note('*', ...words)),
    )
    return { facts, trace }
  } catch (error) {
    const cause = error instanceof Error ? (error.cause ?? error) : error
    return { facts: new Map(), failure: String(cause instanceof Error ? cause.stack : cause), trace }
  }
}
