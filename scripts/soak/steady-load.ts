// Runs a node under steady load with consumers that pause at random. It prints memory, disk use and confirm latency for
// each minute, none of which may grow.
import { spawnSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { SeededRandom } from '@warren/kernel'
import { type LocalNode, queueFacts, residentMib, runPerf, startCluster } from '@warren/testkit/nodes'

const QUEUE = 'steady'
const CONSUMING_S_MAX = 40
const AWAY_S_MAX = 20

export interface SteadyLoadOptions {
  readonly minutes: number
  readonly seed: number
  /** Messages of 1 KiB per second. Consumers are not rate-limited. */
  readonly rate: number
  readonly log: (text: string) => void
}

/** Starts and closes its own node. */
export async function steadyLoad({ minutes, seed, rate, log }: SteadyLoadOptions): Promise<void> {
  const cluster = await startCluster(1, { joined: false })
  const node = cluster.node(1)
  const queue = ['--uri', node.uri, '--queue', QUEUE, '--no-delete', '--durable']
  let isOver = false
  const consumers = consume(queue, new SeededRandom(seed), () => isOver)
  try {
    for (let minute = 1; minute <= minutes; minute += 1) {
      const load = ['--consumers', '0', '--size', '1024', '--persistent', '--confirm', '1000', '--rate', String(rate)]
      const { confirmRate, confirmLatencyMs } = await runPerf([...queue, ...load, '--time', '60']).done
      const { p50, p99, p999, max } = confirmLatencyMs ?? {}
      log(
        `minute ${minute}: ${confirmRate} msg/s, ${await waiting(node)} wait, memory ${Math.round(residentMib(node.processId ?? 0))} MiB, ` +
          `disk ${diskMib(node)} MiB, confirms p50 ${p50}, p99 ${p99}, p99.9 ${p999}, at most ${max} ms`,
      )
    }
  } finally {
    isOver = true
    await cluster.close()
    await consumers
  }
}

/** Runs one consumer after another, with pauses in between. */
async function consume(queue: readonly string[], random: SeededRandom, isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    const seconds = 1 + Math.floor(random.next() * CONSUMING_S_MAX)
    const load = ['--publishers', '0', '--consumers', '1', '--prefetch', '2000', '--multiple-ack', '50']
    // The last consumer fails if the node is closed first, which does not matter.
    await runPerf([...queue, ...load, '--time', String(seconds)]).done.catch((error: unknown) => {
      if (!isOver()) throw error
    })
    for (let left = random.next() * AWAY_S_MAX; left > 0 && !isOver(); left -= 1) await sleep(1_000)
  }
}

async function waiting(node: LocalNode): Promise<unknown> {
  return (await queueFacts(node, QUEUE, 'messages'))?.messages
}

function diskMib({ options }: LocalNode): string | undefined {
  return spawnSync('du', ['-sm', options.folder], { encoding: 'utf8' }).stdout.split('\t')[0]
}
