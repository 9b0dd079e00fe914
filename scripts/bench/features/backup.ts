// Measures a backup of a large quorum queue under live traffic: its duration, the confirm latency of that traffic before and
// during it, and memory. The backup is then restored into a cluster of another size, and compared message by message.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, renameSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalNode, type ProcessCluster, residentMib, runPerf, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { readFlags, wholeNumber } from '../../command-line.ts'
import { withRange } from '../messages/report.ts'

const USAGE = `Usage: npm run bench -- backup [--messages N] [--size BYTES] [--rate N] [--nodes N] [--restore-nodes N]
  [--mib-per-second N] [--pairs N]`
const QUEUE = 'backlog'
const QUORUM = { 'x-queue-type': 'quorum' }
const WINDOW = 2_000
/** After the fill, a node pages the backlog out for some seconds, and has yet to compile its code for deliveries. */
const SETTLE_MS = 8_000
/** The load tool starts its process and declares its queue in this time. */
const START_MS = 1_000
const WAIT_MS = 600_000

const flags = readFlags(USAGE, {
  messages: { type: 'string', default: '1000000' },
  size: { type: 'string', default: '1024' },
  rate: { type: 'string', default: '5000' },
  nodes: { type: 'string', default: '3' },
  'restore-nodes': { type: 'string', default: '1' },
  'mib-per-second': { type: 'string' },
  pairs: { type: 'string', default: '1' },
})
const number = (given: string, min: number, max: number): number => wholeNumber(given, { min, max, usage: USAGE })
const [count, bodyBytes] = [number(flags.messages, 1, 1e8), number(flags.size, 8, 2 ** 20)]
const [nodes, restoreNodes] = [number(flags.nodes, 1, 9), number(flags['restore-nodes'], 0, 9)]
const pairs = number(flags.pairs, 1, 100)
/** About as long as the backup, within limits. */
const baselineMs = Math.min(Math.max((count * bodyBytes) / 50_000, 3_000), 10_000)
/** Far larger than a block of the file, so that the bodies are incompressible. */
const pool = randomBytes(2 ** 24 + bodyBytes)
const folder = mkdtempSync(join(tmpdir(), 'warren-backup-'))
const file = join(folder, 'backup')

try {
  await withCluster(nodes, measureBackup)
  if (restoreNodes > 0) await withCluster(restoreNodes, measureRestore)
} finally {
  rmSync(folder, { recursive: true, force: true })
}

async function withCluster(size: number, measure: (cluster: ProcessCluster) => Promise<void>): Promise<void> {
  const cluster = await startCluster(size, { joined: true })
  await measure(cluster).finally(() => cluster.close())
}

function bodyOf(serial: number): Buffer {
  const start = (serial * bodyBytes) % 2 ** 24
  const body = Buffer.from(pool.subarray(start, start + bodyBytes))
  body.writeDoubleBE(serial)
  return body
}

async function fill(node: LocalNode): Promise<void> {
  const connection = await connect(node.uri)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue(QUEUE, { arguments: QUORUM })
  for (let serial = 0; serial < count; serial += 1) {
    channel.sendToQueue(QUEUE, bodyOf(serial), { persistent: true })
    if (serial % WINDOW === 0) await channel.waitForConfirms()
  }
  await channel.waitForConfirms()
  await connection.close()
}

/** Runs live traffic through the backlog's node for as long as `during` takes. */
async function underLoad(node: LocalNode, during: () => Promise<unknown>): Promise<{ p99: number; rate: number }> {
  const load = runPerf([
    ...['--uri', node.uri, '--queue', 'live', '--queue-args', JSON.stringify(QUORUM), '--durable', '--persistent'],
    ...['--rate', String(number(flags.rate, 1, 1e6)), '--size', String(bodyBytes), '--confirm', '1000'],
  ])
  await sleep(START_MS)
  await during().finally(() => load.stop())
  const { confirmLatencyMs, confirmRate } = await load.done
  return { p99: confirmLatencyMs?.p99 ?? Number.NaN, rate: confirmRate }
}

/** Runs ctl, and returns its duration and the resident memory of ctl and of `node`. */
async function timedCtl(node: LocalNode, ...args: readonly string[]): Promise<string> {
  const [startedMs, beforeMib] = [performance.now(), residentMib(node.processId ?? 0)]
  const child = node.spawnCtl(...args)
  let [ctlMib, nodeMib] = [0, beforeMib]
  const sampler = setInterval(() => {
    nodeMib = Math.max(nodeMib, residentMib(node.processId ?? 0))
    if (child.exitCode === null) ctlMib = Math.max(ctlMib, residentMib(child.pid ?? 0))
  }, 200)
  const [[exitCode], errors] = await Promise.all([once(child, 'exit'), text(child.stderr), text(child.stdout)])
  clearInterval(sampler)
  if (exitCode !== 0) throw new Error(errors)
  const memory = `ctl at most ${Math.round(ctlMib)} MiB, node ${Math.round(beforeMib)} MiB before and at most ${Math.round(nodeMib)} MiB`
  return `${((performance.now() - startedMs) / 1000).toFixed(1)} s; ${memory}`
}

async function measureBackup(cluster: ProcessCluster): Promise<void> {
  const node = cluster.node(1)
  await fill(node)
  await underLoad(node, () => sleep(SETTLE_MS))
  const limit = flags['mib-per-second'] === undefined ? [] : ['--mib-per-second', flags['mib-per-second']]
  const ratios: number[] = []
  for (let pair = 0; pair < pairs; pair += 1) {
    const before = await underLoad(node, () => sleep(baselineMs))
    const during = await underLoad(node, async () => {
      const facts = await timedCtl(node, 'backup', file, ...limit)
      console.log(`backup of ${count} messages of ${bodyBytes} bytes on ${cluster.nodes.length} nodes: ${facts}`)
    })
    console.log(`  file: ${Math.round(statSync(file).size / 2 ** 20)} MiB`)
    console.log(`  live traffic: ${before.rate} msg/s before, ${during.rate} msg/s during`)
    console.log(`  p99 confirm latency: ${before.p99} ms before, ${during.p99} ms during`)
    ratios.push(during.p99 / before.p99)
    // Deleting a large file can stall the disk, so the files stay until the end.
    if (pair < pairs - 1) renameSync(file, `${file}-${pair}`)
  }
  console.log(`p99 during a backup, ${pairs} pairs: ${withRange(ratios, 2)} times that before`)
}

async function measureRestore(cluster: ProcessCluster): Promise<void> {
  console.log(`restore into ${restoreNodes} nodes: ${await timedCtl(cluster.node(1), 'restore', file)}`)
  const connection = await connect(cluster.node(restoreNodes).uri)
  const channel = await connection.createChannel()
  const { messageCount } = await channel.checkQueue(QUEUE)
  let [received, different] = [0, 0]
  const compare = (message: { readonly content: Buffer } | null): void => {
    if (message?.content.equals(bodyOf(received)) !== true) different += 1
    received += 1
  }
  await channel.consume(QUEUE, compare, { noAck: true })
  await until('all messages are compared', () => received >= messageCount, WAIT_MS)
  await connection.close()
  console.log(`  ${received} messages, of which ${different} differ in content or position`)
  if (received !== count || different > 0) process.exitCode = 1
}
