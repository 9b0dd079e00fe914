// Measures throughput and broker CPU time per delivery for STOMP, MQTT and AMQP 1.0, in alternating samples of each broker.
import { setTimeout as sleep } from 'node:timers/promises'
import { processorMs } from '@warren/testkit/nodes'
import { readFlags, stop, wholeNumber } from '../../command-line.ts'
import { AMQP10_ROWS } from './amqp10-load.ts'
import { type PeerName, type RunningBroker, startPeer, startWarren } from './brokers.ts'
import { MQTT_ROWS } from './mqtt-load.ts'
import type { Row } from './row.ts'
import { STOMP_ROWS } from './stomp-load.ts'

const ROWS: Readonly<Record<string, Row>> = {
  ...STOMP_ROWS,
  ...MQTT_ROWS,
  ...AMQP10_ROWS,
}

const USAGE = `Usage: npm run bench -- protocols [--only PREFIX] [--seconds N] [--rounds N] [--alone]
--alone measures only Warren. Rows: ${Object.keys(ROWS).join(', ')}`
/** Lets the compilers of the broker and the load generator settle. */
const WARM_UP_MS = 1_500

const flags = readFlags(USAGE, {
  only: { type: 'string', default: '' },
  seconds: { type: 'string', default: '5' },
  rounds: { type: 'string', default: '3' },
  alone: { type: 'boolean', default: false },
})
const seconds = wholeNumber(flags.seconds, { min: 1, max: 600, usage: USAGE })
const rounds = wholeNumber(flags.rounds, { min: 1, max: 100, usage: USAGE })
const rows = Object.entries(ROWS).filter(([name]) => name.startsWith(flags.only))
if (rows.length === 0) stop(USAGE)

interface Sample {
  readonly perSecond: number
  readonly cpuMicroseconds: number
}

const warren = await startWarren()
const peers = new Map<PeerName, RunningBroker>()
try {
  for (const name of new Set(flags.alone ? [] : rows.flatMap(([, row]) => row.peers))) {
    const peer = await startPeer(name)
    if (peer === undefined) console.error(`${name} is not installed and is skipped.`)
    else peers.set(name, peer)
  }
  for (const [name, row] of rows)
    await compare(name, row, [warren, ...row.peers.flatMap((peer) => peers.get(peer) ?? [])])
} finally {
  await Promise.all([warren, ...peers.values()].map((broker) => broker.stop()))
}

async function compare(name: string, row: Row, brokers: readonly RunningBroker[]): Promise<void> {
  const samples = new Map(brokers.map((broker): [RunningBroker, Sample[]] => [broker, []]))
  for (let round = 1; round <= rounds; round += 1) {
    for (const [broker, taken] of samples) taken.push(await sample(row, broker, `${name}-${round}`))
  }
  console.log(`${name}: ${row.title}`)
  const own = medianOf(samples.get(warren) ?? [])
  for (const [broker, taken] of samples) {
    const { perSecond, cpuMicroseconds } = medianOf(taken)
    const figures = `${Math.round(perSecond).toLocaleString('en').padStart(10)}/s ${cpuMicroseconds.toFixed(1).padStart(7)} µs of CPU each`
    const ratios = `Warren: ${(own.perSecond / perSecond).toFixed(1)}x the rate, ${(own.cpuMicroseconds / cpuMicroseconds).toFixed(2)}x the CPU`
    console.log(`  ${broker.name.padEnd(16)}${figures}${broker === warren ? '' : `   ${ratios}`}`)
  }
}

async function sample(row: Row, { ports, processId }: RunningBroker, name: string): Promise<Sample> {
  const load = await row.start(ports, name)
  try {
    await sleep(WARM_UP_MS)
    const before = { deliveries: load.deliveries(), cpuMs: processorMs([processId()]), atMs: performance.now() }
    await sleep(seconds * 1000)
    const deliveries = load.deliveries() - before.deliveries
    return {
      perSecond: (deliveries * 1000) / (performance.now() - before.atMs),
      cpuMicroseconds: ((processorMs([processId()]) - before.cpuMs) * 1000) / deliveries,
    }
  } finally {
    await load.stop()
  }
}

function medianOf(samples: readonly Sample[]): Sample {
  const median = (values: number[]): number => values.sort((a, b) => a - b)[values.length >> 1] ?? Number.NaN
  return {
    perSecond: median(samples.map(({ perSecond }) => perSecond)),
    cpuMicroseconds: median(samples.map(({ cpuMicroseconds }) => cpuMicroseconds)),
  }
}
