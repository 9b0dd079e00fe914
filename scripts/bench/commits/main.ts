// The `commits` benchmark: two clusters of three nodes take turns under clients that commit each message by itself.
import { residentMib } from '@warren/testkit/nodes'
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { exitOnSignals, readFlags, stop, wholeNumber } from '../../command-line.ts'
import { CLOUD_USAGE, requireCloud, startCloudRabbitmq, startCloudVersion } from '../messages/cloud-systems.ts'
import { AGAINST_USAGE, startVersion, THIS_VERSION, versionsOf } from '../messages/own-systems.ts'
import { report } from '../messages/report.ts'
import type { Sample } from '../messages/sample.ts'
import { type System, startRabbitmq } from '../messages/systems.ts'
import { type CommitRow, describeCommits, ROWS } from './rows.ts'
import { takeCommitSample } from './sample.ts'

/** The first sample's source is filled for this many commits per second. */
const FIRST_RATE_MAX = 2_000
/** Later sources are filled for this multiple of the previous sample's rate. */
const RATE_MARGIN = 1.5
/** The first sample finds the rate, and may end early. V8 has optimised the commit path after the second. */
const WARM_UP_SAMPLES = 2

const NAMES = ROWS.map(({ name }) => name)
const USAGE = `Usage: npm run bench -- commits [OPTIONS]
  --pairs N         pairs of samples (default 5)
  --seconds N       length of a sample (default 4)
  --clients N,...   numbers of clients, each with a connection of its own (default 1,16)
  --only NAME,...   some of ${NAMES.join(', ')}
${CLOUD_USAGE}
  --json            prints one JSON object per row
The peer is RabbitMQ 4.2, which has no consumer groups, or one of these:
  --alone           no other broker
${AGAINST_USAGE}`

const flags = readFlags(USAGE, {
  pairs: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '4' },
  clients: { type: 'string', default: '1,16' },
  only: { type: 'string', default: NAMES.join(',') },
  cloud: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  alone: { type: 'boolean', default: false },
  against: { type: 'string' },
})
const count = (text: string): number => wholeNumber(text, { min: 1, max: 100, usage: USAGE })
const [pairs, seconds, clientCounts] = [count(flags.pairs), count(flags.seconds), flags.clients.split(',').map(count)]
const rows = flags.only.split(',').map((name) => ROWS.find((row) => row.name === name) ?? stop(USAGE))
if (flags.cloud) requireCloud()
const versions = flags.against === undefined ? [] : versionsOf(flags.against)

exitOnSignals()
const start = flags.cloud ? startCloudVersion : startVersion
const warren = await start(THIS_VERSION, 3)
const peers: System[] = []
try {
  for await (const peer of startPeers()) peers.push(peer)
  for (const row of rows) {
    const hasPeer = row.source !== 'group' || flags.against !== undefined
    for (const clients of clientCounts) await compare(row, clients, hasPeer ? [warren, ...peers] : [warren])
  }
} finally {
  await Promise.all([warren, ...peers].map((system) => system.stop()))
}

async function* startPeers(): AsyncGenerator<System> {
  for (const version of versions) yield start(version, 3)
  if (versions.length > 0 || flags.alone || rows.every(({ source }) => source === 'group')) return
  if (rabbitmqInstalled()) yield flags.cloud ? startCloudRabbitmq(3) : startRabbitmq(3, 'commits')
  else console.error('RabbitMQ is not installed: measuring Warren alone')
}

async function compare(row: CommitRow, clients: number, systems: readonly System[]): Promise<void> {
  const runs = systems.map((system) => ({ system, samples: [] as Sample[], rateMax: FIRST_RATE_MAX }))
  for (let pair = -WARM_UP_SAMPLES; pair < pairs; pair += 1) {
    // A sample leaves work behind, such as dirty pages, so the systems take turns at going first.
    for (const run of pair % 2 === 0 ? runs : runs.toReversed()) {
      const sample = await takeCommitSample(run.system, { row, clients, seconds, rateMax: run.rateMax })
      run.rateMax = Math.max(sample.rate * RATE_MARGIN, FIRST_RATE_MAX)
      if (pair >= 0) run.samples.push(sample)
    }
  }

  const series = runs.map(({ system, samples }) => {
    const sizes = system.processIds().map((id) => (id === undefined ? '-' : residentMib(id).toFixed(0)))
    return { system: system.name, samples, residentMib: sizes.join('+') }
  })
  const text = describeCommits(row, clients)
  report({ name: `${row.name}-${clients}`, text, figure: 'rate' }, series, { seconds, json: flags.json })
}
