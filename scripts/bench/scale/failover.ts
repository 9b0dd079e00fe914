// Measures leader changes at scale on three nodes: with many quorum queues, and with one long quorum queue.
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalNode, type ProcessCluster, queueFacts, runPerf, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { type PhaseReport, StallWatch } from './stall-watch.ts'

const QUORUM = { durable: true, arguments: { 'x-queue-type': 'quorum' } }
const CLIENTS = 30
/** The number of queues, spread evenly over all, whose first confirm after the kill is awaited. */
const PROBES = 100
const WAIT_MS = 300_000
/** Work that follows a change in the background must count towards the same phase. */
const AFTERMATH_MS = 2000
/** A removed replica is dropped within this time. */
const LEAVE_MS = 6000
const BACKLOG = 'backlog'

export interface FailoverReport {
  /** From the kill until every probed queue has confirmed a publish. */
  readonly failoverMs: number
  /** The lines that the two surviving nodes logged. */
  readonly logLines: number
  readonly phase: PhaseReport
}

/** Kills node 1, which leads the metadata and either all `queues` or a third of them. */
export function failoverOfMany(queues: number, led: 'all' | 'a third'): Promise<FailoverReport> {
  return onCluster(async (cluster, watch) => {
    await declareAll(led === 'all' ? [cluster.node(1)] : cluster.nodes, queues)
    const probed = Array.from({ length: PROBES }, (_, i) => `queue-${Math.ceil(((i + 1) * queues) / PROBES) - 1}`)
    const connection = await connect(cluster.node(2).uri, { noDelay: true })
    const channel = await connection.createConfirmChannel()
    const probe = (): Promise<void> => {
      for (const queue of probed) channel.sendToQueue(queue, Buffer.from('probe'), { persistent: true })
      return channel.waitForConfirms()
    }
    await probe()
    const lines = () => lineCount(cluster.node(2)) + lineCount(cluster.node(3))
    const linesBefore = lines()
    const failoverMs = await watch.phase(`${queues} quorum queues, the leader of ${led} killed`, async () => {
      const startMs = performance.now()
      await cluster.node(1).kill()
      await probe()
      const tookMs = performance.now() - startMs
      await sleep(AFTERMATH_MS)
      return tookMs
    })
    await connection.close()
    return { failoverMs, logLines: lines() - linesBefore, phase: watch.reports[0] as PhaseReport } // One phase has run.
  })
}

/** Moves, fails over, reopens and shrinks one quorum queue with `messages` messages of 16 bytes. */
export function changesOfBacklog(messages: number): Promise<readonly PhaseReport[]> {
  return onCluster(async (cluster, watch) => {
    const [a, b, c] = [cluster.node(1), cluster.node(2), cluster.node(3)]
    const load = ['--size', '16', '--persistent', '--confirm', '5000', '--consumers', '0', '--messages', `${messages}`]
    const queue = ['--queue', BACKLOG, '--durable', '--queue-args=x-queue-type=quorum', '--no-delete']
    await runPerf(['--uri', a.uri, ...queue, ...load]).done
    const phase = (name: string, via: LocalNode, online: number, action: () => Promise<unknown>): Promise<void> =>
      watch.phase(name, async () => {
        await action()
        await until(`${online} replicas have all messages`, () => isWhole(via, messages, online), WAIT_MS)
        await sleep(AFTERMATH_MS)
      })
    await phase('leader moved from node 1 to node 2', c, 3, () => c.mustCtl('transfer_leader', BACKLOG, b.name))
    await phase('node 2 killed', c, 2, () => b.kill())
    await phase('all nodes killed and started again', c, 3, async () => {
      await Promise.all(cluster.nodes.map((node) => node.kill()))
      for (const node of cluster.nodes) node.start()
      await Promise.all(cluster.nodes.map((node) => node.ready(WAIT_MS)))
    })
    await phase('replica on node 2 dropped', c, 2, () =>
      c.mustCtl('delete_member', BACKLOG, b.name).then(() => sleep(LEAVE_MS)),
    )
    return watch.reports
  })
}

export async function onCluster<Value>(
  run: (cluster: ProcessCluster, watch: StallWatch) => Promise<Value>,
): Promise<Value> {
  const cluster = await startCluster(3, { joined: true })
  const watch = new StallWatch(cluster.nodes)
  try {
    return await run(cluster, watch)
  } finally {
    await watch.stop()
    await cluster.close()
  }
}

export async function declareAll(nodes: readonly LocalNode[], queues: number): Promise<void> {
  const declare = async (client: number): Promise<void> => {
    const connection = await connect(nodes[client % nodes.length]?.uri ?? '', { noDelay: true })
    const channel = await connection.createChannel()
    for (let i = client; i < queues; i += CLIENTS) await channel.assertQueue(`queue-${i}`, QUORUM)
    await connection.close()
  }
  await Promise.all(Array.from({ length: CLIENTS }, (_, client) => declare(client)))
}

async function isWhole(via: LocalNode, messages: number, online: number): Promise<boolean> {
  const facts = await queueFacts(via, BACKLOG, 'messages', 'online')
  return facts?.messages === messages && Array.isArray(facts.online) && facts.online.length === online
}

function lineCount({ logFile }: LocalNode): number {
  return readFileSync(logFile, 'utf8').split('\n').length
}
