// Measures the cost of a backlog. Persistent messages are published with confirms to one lazy queue on one node. When
// the node is idle, the script reads its memory and disk use and the confirm latency of another queue. It then kills
// the node, times the restart until the first delivery, and drains the queue.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { processorMs, residentMib, runPerf, startCluster } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import { connect } from 'amqplib'
import { readFlags, wholeNumber } from '../command-line.ts'
import { AGAINST_USAGE, THIS_VERSION, type Version, versionsOf } from './messages/own-systems.ts'

const QUEUE = 'backlog'
/** The load on another queue, without and with the backlog. */
const BESIDE = ['--queue', 'beside', '--durable', '--persistent', '--confirm', '200', '--rate', '2000', '--time', '5']
const REST_MS = 45_000
const START_MS_MAX = 300_000

const USAGE = `Usage: npm run bench -- backlog [--messages N] [--size BYTES] [--limit AMOUNT] [--rabbitmq] [--against LIST]
Each N is 1 to 100,000,000; default 1,000,000 messages of 1,024 bytes. --limit: message_memory_limit, if not its default.
  --rabbitmq        measures RabbitMQ as well
${AGAINST_USAGE}`

const flags = readFlags(USAGE, {
  messages: { type: 'string', default: '1000000' },
  size: { type: 'string', default: '1024' },
  limit: { type: 'string' },
  rabbitmq: { type: 'boolean', default: false },
  against: { type: 'string' },
})
const messages = wholeNumber(flags.messages, { min: 1, max: 100_000_000, usage: USAGE })
wholeNumber(flags.size, { min: 1, max: 100_000_000, usage: USAGE })

interface Measured {
  readonly name: string
  readonly uri: string
  readonly folder: string
  processId(): number | undefined
  /** Kills the node and restarts it. */
  killAndStart(): Promise<void>
  stop(): Promise<void>
}

const versions = [THIS_VERSION, ...(flags.against === undefined ? [] : versionsOf(flags.against))]
const starts = versions.map((version) => () => startWarren(version))
for (const start of flags.rabbitmq ? [...starts, startRabbitmq] : starts) {
  const system = await start()
  try {
    await measure(system)
  } finally {
    await system.stop()
  }
}

async function measure({ name, uri, folder, processId, killAndStart }: Measured): Promise<void> {
  const connection = await connect(uri)
  const lazy = { durable: true, arguments: { 'x-queue-mode': 'lazy' } }
  await (await connection.createChannel()).assertQueue(QUEUE, lazy)
  await connection.close()
  const before = await confirmsBeside(uri)
  const load = ['--uri', uri, '--queue', QUEUE, '--no-declare', '--no-delete', '--messages', flags.messages]
  const publishing = [...load, '--consumers', '0', '--size', flags.size, '--persistent', '--confirm', '2000']
  const { confirmRate } = await runPerf(publishing).done
  print(`${name}: ${messages} messages of ${flags.size} bytes`, '')
  print('published with confirms', `${confirmRate} msg/s`)
  const highestMib = residentMib(processId() ?? 0)
  await sleep(REST_MS)
  print('memory after publishing, and when idle', `${mib(highestMib)}, ${mib(residentMib(processId() ?? 0))}`)
  print('2,000/s through another queue, before', before)
  print('2,000/s through another queue, now', await confirmsBeside(uri))
  print('disk', mib(Number(spawnSync('du', ['-sm', folder], { encoding: 'utf8' }).stdout.split('\t')[0])))
  print(
    'restart after kill -9, to first delivery',
    `${((await took(() => restart(uri, killAndStart))) / 1000).toFixed(1)} s`,
  )
  print('CPU time of that start', `${(processorMs([processId()]) / 1000).toFixed(1)} s`)
  const startedMib = residentMib(processId() ?? 0)
  await sleep(REST_MS)
  print('memory after the start, and when idle', `${mib(startedMib)}, ${mib(residentMib(processId() ?? 0))}`)
  const { deliverRate } = await runPerf([...load, '--publishers', '0', '--consumers', '1', '--multiple-ack', '50']).done
  print('consumed and acknowledged', `${deliverRate} msg/s`)
  await sleep(REST_MS)
  print('memory when idle', mib(residentMib(processId() ?? 0)))
}

async function confirmsBeside(uri: string): Promise<string> {
  const { confirmLatencyMs } = await runPerf(['--uri', uri, ...BESIDE]).done
  return `confirm p50 / p99 ${confirmLatencyMs?.p50} / ${confirmLatencyMs?.p99} ms`
}

async function restart(uri: string, killAndStart: () => Promise<void>): Promise<void> {
  const deadlineMs = performance.now() + START_MS_MAX
  await killAndStart()
  while (performance.now() < deadlineMs) {
    try {
      const connection = await connect(uri)
      const got = await (await connection.createChannel()).get(QUEUE, { noAck: false })
      await connection.close()
      if (got !== false) return
    } catch {
      // The node is not listening yet.
    }
    await sleep(20)
  }
  throw new Error(`no message within ${START_MS_MAX} ms of the start`)
}

async function startWarren({ name, programs }: Version): Promise<Measured> {
  const config = join(mkdtempSync(join(tmpdir(), 'warren-backlog-')), 'warren.conf')
  writeFileSync(config, flags.limit === undefined ? '' : `message_memory_limit = ${flags.limit}\n`)
  const cluster = await startCluster(1, { joined: false, programs, flags: ['--config', config] })
  const node = cluster.node(1)
  return {
    name,
    uri: node.uri,
    folder: node.options.folder,
    processId: () => node.processId,
    killAndStart: async () => {
      await node.kill()
      node.start()
    },
    stop: async () => {
      await cluster.close()
      rmSync(dirname(config), { recursive: true })
    },
  }
}

async function startRabbitmq(): Promise<Measured> {
  const cluster = await startRabbitmqCluster('backlog', 1)
  const node = cluster.first
  return {
    name: 'RabbitMQ',
    uri: node.uri,
    folder: node.folder,
    processId: () => node.processId,
    killAndStart: async () => {
      await node.kill()
      node.launch()
    },
    stop: () => cluster.stop(),
  }
}

async function took(act: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now()
  await act()
  return performance.now() - startedMs
}

function mib(amount: number): string {
  return `${Math.round(amount)} MiB`
}

function print(what: string, value: string): void {
  console.log(value === '' ? what : `  ${what.padEnd(40)} ${value}`)
}
