// Measures throughput and broker CPU time per delivery for STOMP, MQTT and AMQP 1.0, in alternating samples of each broker.
import { setTimeout as sleep } from 'node:timers/promises'
import { processTreeMs, residentMib } from '@warren/testkit/nodes'
import { readFlags, stop, wholeNumber } from '../../command-line.ts'
import { report } from '../messages/report.ts'
import { NO_FIGURES, type Sample } from '../messages/sample.ts'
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
/** In the first round of a row, the compilers of the broker and the load generator settle. Later, only the load does. */
const WARM_UP_MS = { first: 1_500, later: 500 }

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
  const runs = brokers.map((broker) => ({ broker, samples: [] as Sample[] }))
  for (let round = 1; round <= rounds; round += 1) {
    const warmUpMs = round === 1 ? WARM_UP_MS.first : WARM_UP_MS.later
    // A sample leaves work behind, such as dirty pages, so the order alternates.
    for (const { broker, samples } of round % 2 === 1 ? runs : runs.toReversed())
      samples.push(await sample(row, broker, `${name}-${round}`, warmUpMs))
  }

  const series = runs.map(({ broker, samples }) => {
    const id = broker.processId()
    return { system: broker.name, samples, residentMib: id === undefined ? '-' : residentMib(id).toFixed(0) }
  })
  report({ name, text: row.title, figure: 'rate' }, series, { seconds, json: false })
}

async function sample(row: Row, { ports, processId }: RunningBroker, name: string, warmUpMs: number): Promise<Sample> {
  const load = await row.start(ports, name)
  const read = () => ({ cpuMs: processTreeMs([processId()]), deliveries: load.deliveries(), atMs: performance.now() })
  try {
    await sleep(warmUpMs)
    const before = read()
    await sleep(seconds * 1000)
    const after = read()

    const deliveries = after.deliveries - before.deliveries
    return {
      ...NO_FIGURES,
      rate: (deliveries * 1000) / (after.atMs - before.atMs),
      processorMicros: ((after.cpuMs - before.cpuMs) * 1000) / deliveries,
    }
  } finally {
    await load.stop()
  }
}
