// Idle queues and offline MQTT sessions: their heap, many of them on one node, and a node failure among them.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  childrenProcessorMs,
  freePort,
  type LocalNode,
  type ProcessCluster,
  processorMs,
  residentMib,
  startCluster,
  until,
} from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { longest, StallWatch } from '../../scale/stall-watch.ts'
import { publishRound } from './fleet.ts'
import { BROADCAST_TOPIC, checkSessions, createSessions } from './offline-devices.ts'
import { preloadSessions } from './preloaded-sessions.ts'

/** The heap limit that a node gives itself on a machine with 20 GiB. */
const HEAP_MIB = 12_288
const DEADLINE_MS = 3_600_000
const IDLE_CPU_SECONDS = 20
/** As many sessions are resumed to show that they have survived. */
const SAMPLE_COUNT = 1_000
const QUEUES_AT_ONCE = 50
/** The nodes count as idle while together they use less than this part of a core. */
const IDLE_CORE_PART = 0.15
const IDLE_SAMPLE_MS = 3_000
/** A longer stall, in CPU time, fails the run with a node failure. */
const STALL_MS_MAX = 1_000

/** Prints the duration, the nodes' CPU time and longest stall, and their memory afterwards. Returns the seconds. */
type Step = (title: string, work: () => Promise<unknown>) => Promise<number>

/** Creates twice `count` of each, and measures the second half. The first also makes the node compile code and reserve pages. */
export async function measureHeap(count: number, idleSeconds: number): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-heap-'))
  const config = join(folder, 'warren.conf')
  writeFileSync(config, `queue_dormant_after = ${Math.max(10, idleSeconds * 500)}\n`)
  // The management plugin keeps statistics of the queues.
  const heapOfEach = async (create: (node: LocalNode, first: number) => Promise<void>): Promise<string> =>
    withNodes(1, ['--config', config, '--http-port', String(await freePort())], async (cluster) => {
      const bytesAfter = async (first: number): Promise<number> => {
        await create(cluster.node(1), first)
        await sleep(idleSeconds * 1000)
        return liveBytes(cluster.node(1))
      }
      const halfBytes = await bytesAfter(0)
      return (((await bytesAfter(count)) - halfBytes) / count).toFixed(0)
    })

  const [queue, session] = await Promise.all([
    heapOfEach((node, first) => useQueues(node, first, count)),
    heapOfEach((node, first) => createSessions(count, [node.port('mqtt')], 'own', first)),
  ]).finally(() => rmSync(folder, { recursive: true }))
  console.log(`Growth of the heap and buffers from ${count} to ${2 * count} of each, after a full collection`)
  console.log(`  a durable queue that is empty after one message: ${queue} bytes`)
  console.log(`  an offline MQTT session with one filter: ${session} bytes`)
}

export async function runOffline(count: number, idleSeconds: number): Promise<void> {
  const metricsPort = await freePort()
  const flags = ['--metrics-port', String(metricsPort), '--http-port', String(await freePort())]
  await withNodes(1, flags, async (cluster, step) => {
    const node = cluster.node(1)
    const ports = [node.port('mqtt')]
    const emptyBytes = await liveBytes(node)
    const printHeap = async (): Promise<void> =>
      console.log(
        `  heap and buffers per session: ${(((await liveBytes(node)) - emptyBytes) / count).toFixed(0)} bytes`,
      )
    const scrape = async (): Promise<unknown> => (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()

    console.log(`${count} offline sessions on one node, each with its own filter`)
    await step('create the sessions', () => createSessions(count, ports, 'own'))
    await step('wait for idle queues to close', () => sleep(idleSeconds * 1000))
    await step('no traffic', () => sleep(IDLE_CPU_SECONDS * 1000))
    await step('scrape /metrics', scrape)
    await step('scrape /metrics again', scrape)
    await printHeap()

    await step('stop', () => {
      node.signal('SIGTERM')
      return node.exit
    })
    await step('start', () => start(node))
    await step('no traffic', () => sleep(IDLE_CPU_SECONDS * 1000))
    await printHeap()
    await step('resume a sample', () => checkSessions({ count, sampleCount: SAMPLE_COUNT, rounds: 0 }, ports))
    console.log('ok: every sampled session is present')
  })
}

interface BroadcastOptions {
  /** Skips the later broadcasts, and the return of the killed node before the full restart. */
  readonly isBrief: boolean
  /** Skips every step that visits all queues: the broadcasts, and the waits for the replicas. */
  readonly isSampleOnly: boolean
  /** Only the first session is created by a client. */
  readonly isPreloaded: boolean
}

export function runBroadcast(
  count: number,
  idleSeconds: number,
  { isBrief, isSampleOnly, isPreloaded }: BroadcastOptions,
): Promise<void> {
  return withNodes(3, [], async (cluster, step, stalls) => {
    const ports = cluster.nodes.map((node) => node.port('mqtt'))
    const synchronise = (): Promise<unknown> => until('every replica is in sync', () => isInSync(cluster), DEADLINE_MS)
    // A node that is slow to start may rightly be declared unreachable, so a full restart is exempt.
    let exemptCount = 0
    const restart = async (whileDown?: () => Promise<void>): Promise<void> => {
      await Promise.all(cluster.nodes.map((node) => node.kill()))
      const countBefore = countAccusations(cluster)
      await whileDown?.()
      await Promise.all(cluster.nodes.map(start))
      exemptCount += countAccusations(cluster) - countBefore
    }

    console.log(`${count} offline sessions on three nodes, all with the same filter`)
    await step('create the sessions', () => createSessions(isPreloaded ? 1 : count, ports, 'broadcast'))
    if (isPreloaded) {
      await step('preload the others, and start', () => restart(() => preloadSessions(cluster.nodes, count)))
    } else {
      await step('wait for idle queues to close', () => sleep(idleSeconds * 1000))
      await step('no traffic', () => sleep(IDLE_CPU_SECONDS * 1000))
    }

    let rounds = 0
    const broadcast = async (port = 0): Promise<void> => {
      await publishRound(port, rounds, [BROADCAST_TOPIC], { deadlineMs: DEADLINE_MS, mayRepeat: false })
      rounds += 1
    }
    const resume = (through = ports): Promise<void> =>
      checkSessions({ count, sampleCount: SAMPLE_COUNT, rounds }, through)

    if (isSampleOnly) await step('resume a sample of the sessions', resume)
    else {
      await step('broadcast, until its PUBACK', () => broadcast(ports[0]))
      await step('synchronise the replicas', synchronise)
      await step('wait for idle queues to close', () => sleep(idleSeconds * 1000))
    }

    const cpuMsOf = ({ processId }: LocalNode): number => processorMs([processId])
    const victim = cluster.nodes.reduce((busiest, node) => (cpuMsOf(node) > cpuMsOf(busiest) ? node : busiest))
    const survivorPorts = ports.filter((port) => port !== victim.port('mqtt'))
    const promotionsBefore = countPromotions(cluster)
    const recoverySeconds = await step('kill -9, until a sample of the sessions has resumed', async () => {
      await victim.kill()
      await resume(survivorPorts)
    })
    console.log(`  in-memory replicas promoted since the kill: ${countPromotions(cluster) - promotionsBefore}`)
    if (!isBrief && !isSampleOnly) {
      await step('broadcast on two nodes, until its PUBACK', () => broadcast(survivorPorts[0]))
      await step('start the killed node', () => start(victim))
      await step('synchronise its replicas', synchronise)
      await step('resume the sample again', resume)
    }

    await step('kill -9 all nodes, and start them', () => restart())
    await step('resume the sample after that', resume)
    if (!isBrief && !isSampleOnly) {
      await step('broadcast while the replicas rejoin, until its PUBACK', () => broadcast(ports[0]))
      await step('resume the sample at the end', resume)
    }
    if (!isSampleOnly) await step('synchronise all replicas', synchronise)

    // The logs also have the stalls of a node that was starting, or was killed before it could report them.
    const logged = findInLogs(cluster, /event loop stalled.*delayMs\W+(\d+).*cpuMs\W+(\d+)/g)
    const { wallMs, cpuMs } = longest([
      ...stalls.reports.flatMap((report) => report.stalls),
      ...logged.map(([, wall, cpu]) => ({ wallMs: Number(wall), cpuMs: Number(cpu) })),
    ])
    console.log(`recovery took ${recoverySeconds.toFixed(1)} s; longest stall ${wallMs} ms, ${cpuMs} ms of CPU`)
    if (countAccusations(cluster) > exemptCount) throw new Error('a running node was declared unreachable')
    if (cpuMs > STALL_MS_MAX) throw new Error(`a node stalled for more than ${STALL_MS_MAX} ms of CPU time`)
    console.log('ok: every sampled session has every broadcast, and no running node was declared unreachable')
  })
}

/** The health check visits every queue, so it runs only once the nodes are idle. */
async function isInSync(cluster: ProcessCluster): Promise<boolean> {
  const processIds = cluster.nodes.map(({ processId }) => processId)
  const beforeMs = processorMs(processIds)
  await sleep(IDLE_SAMPLE_MS)
  if (processorMs(processIds) - beforeMs > IDLE_CORE_PART * IDLE_SAMPLE_MS) return false

  for (const node of cluster.nodes) {
    const { exitCode } = await node.ctl('check_if_node_is_quorum_critical')
    if (exitCode !== 0) return false
  }
  return true
}

function countAccusations(cluster: ProcessCluster): number {
  return findInLogs(cluster, /node is down.*missed heartbeats/g).length
}

function countPromotions(cluster: ProcessCluster): number {
  const lines = findInLogs(cluster, /replica promoted to queue leader(?:.*andOthers\W+(\d+))?/g)
  return lines.reduce((sum, [, others = '0']) => sum + 1 + Number(others), 0)
}

function findInLogs({ nodes }: ProcessCluster, pattern: RegExp): readonly RegExpExecArray[] {
  return nodes.flatMap(({ logFile }) => [...readFileSync(logFile, 'latin1').matchAll(pattern)])
}

async function withNodes<Value>(
  count: number,
  flags: readonly string[],
  use: (cluster: ProcessCluster, step: Step, stalls: StallWatch) => Promise<Value>,
): Promise<Value> {
  const cluster = await startCluster(count, { joined: count > 1, flags, protocols: ['mqtt'], heapMib: HEAP_MIB })
  const stalls = new StallWatch(cluster.nodes, () => undefined)
  const cpuMs = (): number => childrenProcessorMs() + processorMs(cluster.nodes.map(({ processId }) => processId))
  const step: Step = async (title, work) => {
    const cpuSeconds = await stalls.phase(title, async () => {
      const beforeMs = cpuMs()
      await work()
      return (cpuMs() - beforeMs) / 1000
    })

    const { seconds = 0, stalls: own = [] } = stalls.reports.at(-1) ?? {}
    const stall = longest(own)
    const memory = cluster.nodes.map(({ processId }) =>
      processId === undefined ? '-' : residentMib(processId).toFixed(0),
    )
    console.log(
      `  ${title}: ${seconds.toFixed(1)} s, ${cpuSeconds.toFixed(2)} s of CPU; longest stall ${stall.wallMs} ms, ` +
        `${stall.cpuMs} ms of CPU; resident ${memory.join(', ')} MiB; load average ${loadavg()[0]?.toFixed(1)}`,
    )
    return seconds
  }

  try {
    return await use(cluster, step, stalls)
  } catch (error) {
    for (const node of cluster.nodes) console.error(`The log of ${node.name} ends with:\n${node.logTail()}`)
    throw error
  } finally {
    await stalls.stop()
    await cluster.close()
  }
}

function start(node: LocalNode): Promise<void> {
  node.start()
  return node.ready(DEADLINE_MS)
}

async function liveBytes(node: LocalNode): Promise<number> {
  // V8 frees the memory of buffers after a collection, and at the latest before the next.
  for (let i = 0; i < 2; i += 1) await node.control('force_gc', [], DEADLINE_MS)
  const status = (await node.control('status', []))?.value
  const { memory } = status as { readonly memory: Readonly<Record<'heap' | 'buffers', number>> }
  return memory.heap + memory.buffers
}

/** Declares durable queues, and passes one persistent message through each. */
async function useQueues(node: LocalNode, first: number, count: number): Promise<void> {
  const connection = await connect(node.uri)
  const useEvery = async (offset: number): Promise<void> => {
    const channel = await connection.createChannel()
    for (let number = first + offset; number < first + count; number += QUEUES_AT_ONCE) {
      const { queue } = await channel.assertQueue(`queue-${number}`, { durable: true })
      channel.sendToQueue(queue, Buffer.from('message'), { persistent: true })
      await until(`${queue} delivers`, async () => (await channel.get(queue, { noAck: true })) !== false)
    }
  }
  await Promise.all(Array.from({ length: QUEUES_AT_ONCE }, (_, offset) => useEvery(offset)))
  await connection.close()
}
