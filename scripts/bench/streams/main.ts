// The `streams` benchmark: Warren, RabbitMQ, NATS JetStream and a bare Node process take turns under the same load.
import { processorMs, residentMib, runPerf } from '@warren/testkit/nodes'
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { readFlags, stop, wholeNumber } from '../../command-line.ts'
import { report, type Series } from '../messages/report.ts'
import type { Sample } from '../messages/sample.ts'
import { startBareNode } from './bare-node.ts'
import { startJetStream } from './jetstream.ts'
import { STREAM, type StreamSystem } from './load.ts'
import { startRabbitmq, startWarren } from './stream-brokers.ts'

/** Bounds the disk space of a sample. */
const STREAM_BYTES_MAX = 2_000_000_000
const REPLAYED = { messageBytes: 1024, messagesMax: 500_000, endMs: Number.POSITIVE_INFINITY }

interface Row {
  readonly text: string
  readonly needsAmqp?: true
  /** The stream is filled once, and every sample reads it. Otherwise each sample begins with an empty stream. */
  readonly isReplay?: true
  /** Returns the number of messages, or the rate too if the load measures it. */
  run(system: StreamSystem, seconds: number): Promise<{ readonly messages: number; readonly rate?: number }>
}

const ROWS: Readonly<Record<string, Row>> = {
  'publish-100': { text: 'stream protocol, confirmed, 100 B, 100 per frame', run: publishing(100) },
  'publish-1k': { text: 'stream protocol, confirmed, 1 KiB, 100 per frame', run: publishing(1024) },
  'publish-amqp': { text: 'AMQP 0-9-1 into a stream, confirmed, 100 B', needsAmqp: true, run: publishOverAmqp },
  replay: { text: 'replay of 1 KiB messages from the page cache; 1,000,000/s is 1 GB/s', isReplay: true, run: replay },
}
const PEERS: Readonly<Record<string, () => Promise<StreamSystem | undefined>>> = {
  rabbitmq: async () => (rabbitmqInstalled() ? startRabbitmq() : undefined),
  jetstream: startJetStream,
  floor: startBareNode,
}
const USAGE = `Usage: npm run bench -- streams [OPTIONS]
  --pairs N          samples per system (default 5)
  --seconds N        length of a sample (default 4); a sample also ends after 2 GB
  --only NAME,...    some of ${Object.keys(ROWS).join(', ')}
  --peers NAME,...   some of ${Object.keys(PEERS).join(', ')}. The floor is a bare Node process that writes
                     and syncs the same bytes, or sends them from a file. Only Warren and the floor sync.
  --alone            measures only Warren
  --json             prints one JSON object per row`

const flags = readFlags(USAGE, {
  pairs: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '4' },
  only: { type: 'string', default: Object.keys(ROWS).join(',') },
  peers: { type: 'string', default: Object.keys(PEERS).join(',') },
  alone: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
})
const count = (text: string): number => wholeNumber(text, { min: 1, max: 1000, usage: USAGE })
const [pairs, seconds] = [count(flags.pairs), count(flags.seconds)]
const rows = select(ROWS, flags.only)
const peers = flags.alone ? [] : select(PEERS, flags.peers)

const systems = [await startWarren()]
try {
  for (const [name, start] of peers) {
    const peer = await start()
    if (peer === undefined) console.error(`${name} is not installed: skipping it`)
    else systems.push(peer)
  }
  for (const [name, row] of rows) await runRow(name, row)
} finally {
  for (const system of systems) await system.stop()
}

function select<Item>(table: Readonly<Record<string, Item>>, names: string): (readonly [string, Item])[] {
  return names.split(',').map((name) => Object.entries(table).find(([key]) => key === name) ?? stop(USAGE))
}

async function runRow(name: string, row: Row): Promise<void> {
  const runs = systems
    .filter(({ amqpUri }) => row.needsAmqp !== true || amqpUri !== undefined)
    .map((system) => ({ system, samples: [] as Sample[] }))
  for (const { system } of runs) {
    await system.reset()
    if (row.isReplay) await system.publish(REPLAYED)
    await takeSample(row, system, 1) // The warm-up.
  }
  for (let pair = 0; pair < pairs; pair += 1) {
    // A sample leaves work behind, such as dirty pages, so the order alternates.
    for (const { system, samples } of pair % 2 === 0 ? runs : runs.toReversed())
      samples.push(await takeSample(row, system, seconds))
  }
  const series = runs.map(
    ({ system, samples }): Series => ({
      system: system.name,
      samples,
      residentMib: system.processId === undefined ? '-' : residentMib(system.processId).toFixed(0),
    }),
  )
  report({ name, text: row.text, figure: 'rate' }, series, { seconds, json: flags.json })
  for (const { system } of runs) await system.reset()
}

async function takeSample(row: Row, system: StreamSystem, sampleSeconds: number): Promise<Sample> {
  const [startMs, usedBeforeMs] = [performance.now(), processorMs([system.processId])]
  const { messages, rate = (messages * 1000) / (performance.now() - startMs) } = await row.run(system, sampleSeconds)
  const usedMs = system.publishesInLoad && !row.isReplay ? 0 : processorMs([system.processId]) - usedBeforeMs
  const processorMicros = (usedMs * 1000) / messages
  if (!row.isReplay) await system.reset()
  return { rate, processorMicros, confirmP50Ms: 0, confirmP99Ms: 0, longestGapMs: 0, toolCoreShare: 0 }
}

function publishing(messageBytes: number): Row['run'] {
  return async (system, sampleSeconds) => {
    const limits = { messagesMax: STREAM_BYTES_MAX / messageBytes, endMs: performance.now() + sampleSeconds * 1000 }
    return { messages: await system.publish({ messageBytes, ...limits }) }
  }
}

async function publishOverAmqp({ amqpUri = '' }: StreamSystem, sampleSeconds: number): ReturnType<Row['run']> {
  const target = ['--uri', amqpUri, '--queue', STREAM, '--no-declare', '--no-delete', '--consumers', '0']
  const load = ['--size', '100', '--persistent', '--confirm', '1000', '--time', String(sampleSeconds)]
  const { confirmRate, totals } = await runPerf([...target, ...load]).done
  return { messages: totals.confirmed, rate: confirmRate }
}

async function replay(system: StreamSystem, sampleSeconds: number): ReturnType<Row['run']> {
  const endMs = performance.now() + sampleSeconds * 1000
  let messages = 0
  while (performance.now() < endMs) messages += await system.replay(REPLAYED.messagesMax)
  return { messages }
}
