// `npm run bench -- threads`: the CPU time of the main thread and of all threads, with and without I/O threads.
import { Authority } from '@warren/testkit/certificates'
import { exitOnSignals, readFlags, stop, wholeNumber } from '../../command-line.ts'
import { startEncryptionSystems } from '../messages/cloud-systems.ts'
import { AGAINST_USAGE, versionsOf } from '../messages/own-systems.ts'
import type { Phases } from '../pinned/cost.ts'
import { printCosts, printLatencies } from './report.ts'
import { COST_ROWS, ENCRYPTION_ROWS, LATENCY_ROWS, type Row } from './rows.ts'
import { describeTls, type Server, startRabbitmq, startWarren } from './servers.ts'

const USAGE = `Usage: npm run bench -- threads [OPTIONS]
Prints the CPU time per connection or message, and the confirm latency of a quiet client, in µs.
  --only LIST       some of ${Object.keys({ ...COST_ROWS, ...LATENCY_ROWS }).join(', ')}
  --threads LIST    the values of io_threads; default 0,2
${AGAINST_USAGE}
  --rabbitmq        also RabbitMQ, whose work is spread over all its threads
  --encryption      instead, three nodes with and without encryption between them (root); the rows are
                    ${Object.keys(ENCRYPTION_ROWS).join(', ')}
  --samples COUNT   the median of this many is printed; default 3
  --warm-up SECONDS of CPU time before the first sample; default 6
  --seconds SECONDS of CPU time for each sample; default 2. The latency rows count both in wall time.`
/** Each sample has new connections. */
const SETTLE_SECONDS = 0.2

const flags = readFlags(USAGE, {
  only: { type: 'string' },
  threads: { type: 'string', default: '0,2' },
  against: { type: 'string' },
  rabbitmq: { type: 'boolean', default: false },
  encryption: { type: 'boolean', default: false },
  samples: { type: 'string', default: '3' },
  'warm-up': { type: 'string', default: '6' },
  seconds: { type: 'string', default: '2' },
})
const numberOf = (text: string, min: number): number => wholeNumber(text, { min, max: 600, usage: USAGE })
const names = Object.keys(flags.encryption ? ENCRYPTION_ROWS : { ...COST_ROWS, ...LATENCY_ROWS })
const only = flags.only?.split(',') ?? names
if (!only.every((name) => names.includes(name))) stop(USAGE)
if (flags.encryption && (flags.rabbitmq || flags.against !== undefined))
  stop('--encryption cannot be combined with --rabbitmq or --against.')
const threadCounts = flags.threads.split(',').map((text) => numberOf(text, 0))
const [samples, warmUpSeconds, sampleSeconds] = [
  numberOf(flags.samples, 1),
  numberOf(flags['warm-up'], 0),
  numberOf(flags.seconds, 1),
]
const versions = flags.against === undefined ? [] : versionsOf(flags.against)

exitOnSignals()
if (flags.encryption) await compareEncryption()
else {
  await compareServers(COST_ROWS, printCosts, { movesPlainSockets: true })
  await compareServers(LATENCY_ROWS, printLatencies, { movesPlainSockets: false })
}

async function compareEncryption(): Promise<void> {
  const systems = (await startEncryptionSystems()).map((system) => ({ ...system, hasMainThread: true }))
  try {
    for (const [name, row] of selected(ENCRYPTION_ROWS)) printCosts(name, await takeSamples(row, systems))
  } finally {
    for (const system of systems) await system.stop()
  }
}

async function compareServers<Figure>(
  allRows: Readonly<Record<string, Row<Server, Figure>>>,
  print: (row: string, figures: ReadonlyMap<Server, readonly Figure[]>) => void,
  { movesPlainSockets }: { readonly movesPlainSockets: boolean },
): Promise<void> {
  const rows = selected(allRows)
  if (rows.length === 0) return
  const authority = new Authority()
  // Most production certificates have this key type, whose signature is a large part of a handshake.
  authority.issue('server', { keyType: 'rsa:2048' })
  const servers: Server[] = []
  try {
    for (const version of versions) servers.push(await startWarren(version, authority, { count: 0, movesPlainSockets }))
    for (const count of threadCounts)
      servers.push(await startWarren({ name: `${count} threads` }, authority, { count, movesPlainSockets }))
    if (flags.rabbitmq) servers.push(await startRabbitmq(authority))
    for (const server of servers) console.log(`${server.name}: ${await describeTls(server)}`)

    for (const [name, row] of rows) print(name, await takeSamples(row, servers))
  } catch (error) {
    for (const server of servers) console.error(`${server.name}:\n${server.logTail?.() ?? ''}`)
    throw error
  } finally {
    await Promise.all(servers.map((server) => server.stop()))
    authority.remove()
  }
}

function selected<Value>(rows: Readonly<Record<string, Value>>): readonly (readonly [string, Value])[] {
  return Object.entries(rows).filter(([name]) => only.includes(name))
}

/** The brokers take turns, so that a change in the machine's speed affects all alike. */
async function takeSamples<Broker, Figure>(
  row: Row<Broker, Figure>,
  brokers: readonly Broker[],
): Promise<ReadonlyMap<Broker, readonly Figure[]>> {
  const figures = new Map(brokers.map((broker) => [broker, [] as Figure[]]))
  for (let sample = 0; sample < samples; sample += 1) {
    const phases: Phases = { warmUpSeconds: sample === 0 ? warmUpSeconds : SETTLE_SECONDS, sampleSeconds }
    for (const [broker, own] of figures) own.push(await row(broker, phases))
  }
  return figures
}
