// The `streams` benchmark: Warren and RabbitMQ take turns under the same load.
import { setTimeout as sleep } from 'node:timers/promises'
import { processTreeMs, residentMib, runPerf } from '@warren/testkit/nodes'
import { median } from '@warren/testkit/operator'
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { readFlags, stop, wholeNumber } from '../../command-line.ts'
import { report, type Series } from '../messages/report.ts'
import { NO_FIGURES, type Sample } from '../messages/sample.ts'
import { BATCHED, type PublishLoad, STREAM, type StreamSystem } from './load.ts'
import { startRabbitmq, startWarren } from './stream-brokers.ts'

/** Bounds the disk space of a sample. */
const STREAM_BYTES_MAX = 2_000_000_000
const REPLAYED_BYTES = 250_000_000
/** The load beside a queue has this long to declare its publishers and reach its rate before the queue is measured. */
const LEAD_IN_MS = 1000
/** A node finishes the work of a load within this time, so that none of it falls into the next sample alone. */
const LEAD_OUT_MS = 1000

type Row = RateRow | InterferenceRow

interface RowBase {
  readonly text: string
  /** By default every system runs the row. */
  appliesTo?(system: StreamSystem): boolean
  /** The stream is filled once with messages of this size. Without it, each sample begins with an empty stream. */
  readonly replayedBytes?: number
}

interface RateRow extends RowBase {
  /** Returns the number of messages, or the rate too if the load measures it. */
  run(system: StreamSystem, seconds: number): Promise<{ readonly messages: number; readonly rate?: number }>
}

/** Compares a queue's confirm latency alone and beside a load. */
interface InterferenceRow extends RowBase {
  /** Returns the number of messages. */
  beside(system: StreamSystem, isOver: () => boolean): Promise<number>
}

const ROWS: Readonly<Record<string, Row>> = {
  'publish-100': publishing({ messageBytes: 100, ...BATCHED }),
  'publish-1k': publishing({ messageBytes: 1024, ...BATCHED }),
  'publish-unbatched': publishing({ messageBytes: 100, messagesPerFrame: 1, unconfirmedMax: 1000 }),
  'publish-one': publishing({ messageBytes: 100, messagesPerFrame: 1, unconfirmedMax: 1 }),
  'publish-amqp': {
    text: 'AMQP 0-9-1 into a stream, confirmed, 100 B',
    run: publishOverAmqp,
  },
  'replay-1k': replaying(1024),
  'replay-100': replaying(100),
  'beside-replay': {
    text: "a queue's p99 beside a replay of 1 KiB messages",
    appliesTo: ({ name }) => name === 'Warren',
    replayedBytes: 1024,
    beside: (system, isOver) => replay(system, 1024, isOver),
  },
  'beside-streams': {
    text: "a queue's p99 beside 100 streams that receive 50,000 messages of 1 KiB per second",
    beside: (system, isOver) => system.keepBusy(isOver),
  },
}

const USAGE = `Usage: npm run bench -- streams [OPTIONS]
  --pairs N          samples per system (default 5)
  --seconds N        length of a sample (default 1); a sample also ends after 2 GB, and one of latency is twice as long
  --only NAME,...    some of ${Object.keys(ROWS).join(', ')}
  --alone            measures only Warren
  --json             prints one JSON object per comparison`

const flags = readFlags(USAGE, {
  pairs: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '1' },
  only: { type: 'string', default: Object.keys(ROWS).join(',') },
  alone: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
})
const count = (text: string): number => wholeNumber(text, { min: 1, max: 1000, usage: USAGE })
const [pairs, seconds] = [count(flags.pairs), count(flags.seconds)]
const rows = select(ROWS, flags.only)

const systems = [await startWarren()]
try {
  if (!flags.alone && rabbitmqInstalled()) systems.push(await startRabbitmq())
  else if (!flags.alone) console.error('RabbitMQ is not installed: measuring Warren alone')
  for (const [name, row] of rows) await runRow(name, row)
} finally {
  for (const system of systems) await system.stop()
}

function select<Item>(table: Readonly<Record<string, Item>>, names: string): (readonly [string, Item])[] {
  return names.split(',').map((name) => Object.entries(table).find(([key]) => key === name) ?? stop(USAGE))
}

async function runRow(name: string, row: Row): Promise<void> {
  const measured = systems.filter((system) => row.appliesTo?.(system) ?? true)
  const { replayedBytes: messageBytes } = row
  for (const system of measured) {
    await system.reset()
    if (messageBytes === undefined) continue
    const messagesMax = replayedMessages(messageBytes)
    await system.publish({ ...BATCHED, messageBytes, messagesMax, endMs: Number.POSITIVE_INFINITY })
  }
  if ('run' in row) await compareRates(name, row, measured)
  else for (const system of measured) await compareLatency(name, row, system)
  for (const system of measured) await system.reset()
}

async function compareRates(name: string, row: RateRow, measured: readonly StreamSystem[]): Promise<void> {
  const runs = measured.map((system) => ({ system, samples: [] as Sample[] }))
  for (const system of measured) await sampleRate(row, system, 1.5) // The warm-up.
  for (let pair = 0; pair < pairs; pair += 1) {
    // A sample leaves work behind, such as dirty pages, so the order alternates.
    for (const { system, samples } of pair % 2 === 0 ? runs : runs.toReversed())
      samples.push(await sampleRate(row, system, seconds))
  }
  const series = runs.map(({ system, samples }) => seriesOf(system.name, system, samples))
  report({ name, text: row.text, figure: 'rate' }, series, { seconds, json: flags.json })
}

/** The ratio is the factor by which the load lengthens the p99. */
async function compareLatency(name: string, row: InterferenceRow, system: StreamSystem): Promise<void> {
  const [alone, beside]: [Sample[], Sample[]] = [[], []]
  await row.beside(system, () => true) // It creates the streams.
  await sampleBeside(row, system, 3) // The warm-up.
  for (let pair = 0; pair < pairs; pair += 1) {
    alone.push(await sampleLatency(system, 2 * seconds))
    beside.push(await sampleBeside(row, system, 2 * seconds))
  }
  const rate = Math.round(median(beside.map((sample) => sample.rate)))
  const text = `${system.name}, ${row.text}; the load reached ${rate} /s`
  const series = [seriesOf('alone', system, alone), seriesOf('beside', system, beside)]
  report({ name, text, figure: 'confirmP99Ms' }, series, { seconds: 2 * seconds, json: flags.json })
}

function seriesOf(name: string, { processId }: StreamSystem, samples: Sample[]): Series {
  return { system: name, samples, residentMib: processId === undefined ? '-' : residentMib(processId).toFixed(0) }
}

async function sampleRate(row: RateRow, system: StreamSystem, sampleSeconds: number): Promise<Sample> {
  const isPublishing = row.replayedBytes === undefined
  const [usedBeforeMs, startMs] = [processTreeMs([system.processId]), performance.now()]
  const { messages, rate = (messages * 1000) / (performance.now() - startMs) } = await row.run(system, sampleSeconds)
  const usedMs = processTreeMs([system.processId]) - usedBeforeMs
  if (isPublishing) await system.reset()
  return { ...NO_FIGURES, rate, processorMicros: (usedMs * 1000) / messages }
}

async function sampleLatency(system: StreamSystem, sampleSeconds: number): Promise<Sample> {
  const { p50, p99 } = await system.queueLatency(sampleSeconds)
  return { ...NO_FIGURES, confirmP50Ms: p50, confirmP99Ms: p99 }
}

/** The sample's rate is that of the load. */
async function sampleBeside(row: InterferenceRow, system: StreamSystem, sampleSeconds: number): Promise<Sample> {
  const startMs = performance.now()
  let isOver = false
  const latency = sleep(LEAD_IN_MS)
    .then(() => sampleLatency(system, sampleSeconds))
    .finally(() => {
      isOver = true
    })
  const [sample, messages] = await Promise.all([latency, row.beside(system, () => isOver)])
  const rate = (messages * 1000) / (performance.now() - startMs)
  if (row.replayedBytes === undefined) await sleep(LEAD_OUT_MS)
  return { ...sample, rate }
}

function publishing(shape: Omit<PublishLoad, 'messagesMax' | 'endMs'>): RateRow {
  const { messageBytes, messagesPerFrame, unconfirmedMax } = shape
  return {
    text: `stream protocol, confirmed, ${messageBytes} B, ${messagesPerFrame} per frame, ${unconfirmedMax} in flight`,
    async run(system, sampleSeconds) {
      const limits = { messagesMax: STREAM_BYTES_MAX / messageBytes, endMs: performance.now() + sampleSeconds * 1000 }
      return { messages: await system.publish({ ...shape, ...limits }) }
    },
  }
}

async function publishOverAmqp({ amqpUri }: StreamSystem, sampleSeconds: number): ReturnType<RateRow['run']> {
  const target = ['--uri', amqpUri, '--queue', STREAM, '--no-declare', '--no-delete', '--consumers', '0']
  const load = ['--size', '100', '--persistent', '--confirm', '1000', '--time', String(Math.ceil(sampleSeconds))]
  const { confirmRate, totals } = await runPerf([...target, '--properties', ...load]).done
  return { messages: totals.confirmed, rate: confirmRate }
}

function replaying(messageBytes: number): RateRow {
  return {
    text: `replay of messages of ${messageBytes} B from the page cache`,
    replayedBytes: messageBytes,
    async run(system, sampleSeconds) {
      const endMs = performance.now() + sampleSeconds * 1000
      return { messages: await replay(system, messageBytes, () => performance.now() >= endMs) }
    },
  }
}

async function replay(system: StreamSystem, messageBytes: number, isOver: () => boolean): Promise<number> {
  let messages = 0
  while (!isOver()) messages += await system.replay(replayedMessages(messageBytes))
  return messages
}

/** A whole number of windows, which every system can publish exactly. */
function replayedMessages(messageBytes: number): number {
  return Math.round(REPLAYED_BYTES / messageBytes / BATCHED.unconfirmedMax) * BATCHED.unconfirmedMax
}
