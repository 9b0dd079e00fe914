// `npm run bench -- threads`: the CPU time of the main thread and of all threads, with and without I/O threads.
import { Authority } from '@warren/testkit/certificates'
import { readFlags, stop, wholeNumber } from '../../command-line.ts'
import { AGAINST_USAGE, versionsOf } from '../messages/own-systems.ts'
import type { Cost } from '../pinned/cost.ts'
import { ROWS } from './rows.ts'
import { type Server, startRabbitmq, startWarren } from './servers.ts'

const USAGE = `Usage: npm run bench -- threads [OPTIONS]
Prints the CPU time in µs per connection or message. The ratios compare each broker with the first.
  --only LIST       some of ${Object.keys(ROWS).join(', ')}
  --threads LIST    the values of io_threads; default 0,2
${AGAINST_USAGE}
  --rabbitmq        also RabbitMQ, whose work is spread over all its threads
  --samples COUNT   the median of this many is printed; default 3
  --warm-up SECONDS of CPU time before the first sample; default 6
  --seconds SECONDS of CPU time for each sample; default 2`
/** Each sample has new connections. */
const SETTLE_SECONDS = 0.2

const flags = readFlags(USAGE, {
  only: { type: 'string', default: Object.keys(ROWS).join() },
  threads: { type: 'string', default: '0,2' },
  against: { type: 'string' },
  rabbitmq: { type: 'boolean', default: false },
  samples: { type: 'string', default: '3' },
  'warm-up': { type: 'string', default: '6' },
  seconds: { type: 'string', default: '2' },
})
const numberOf = (text: string, min: number): number => wholeNumber(text, { min, max: 600, usage: USAGE })
const rows = flags.only.split(',').map((name) => ({ name, measure: ROWS[name] ?? stop(USAGE) }))
const threadCounts = flags.threads.split(',').map((text) => numberOf(text, 0))
const [samples, warmUpSeconds, sampleSeconds] = [
  numberOf(flags.samples, 1),
  numberOf(flags['warm-up'], 0),
  numberOf(flags.seconds, 1),
]

const authority = new Authority()
// Most production certificates have this key type, whose signature is a large part of a handshake.
authority.issue('server', { keyType: 'rsa:2048' })
const servers: Server[] = []
try {
  for (const version of flags.against === undefined ? [] : versionsOf(flags.against))
    servers.push(await startWarren(version, 0, authority))
  for (const count of threadCounts) servers.push(await startWarren({ name: `${count} threads` }, count, authority))
  if (flags.rabbitmq) servers.push(await startRabbitmq(authority))

  for (const { name, measure } of rows) {
    const costs = new Map(servers.map((server) => [server, [] as Cost[]]))
    for (let sample = 0; sample < samples; sample += 1) {
      const phases = { warmUpSeconds: sample === 0 ? warmUpSeconds : SETTLE_SECONDS, sampleSeconds }
      for (const [server, own] of costs) own.push(...[(await measure(server, phases)) ?? []].flat())
    }
    print(name, costs)
  }
} catch (error) {
  for (const server of servers) console.error(`${server.name}:\n${server.logTail?.() ?? ''}`)
  throw error
} finally {
  await Promise.all(servers.map((server) => server.stop()))
  authority.remove()
}

function print(row: string, costs: ReadonlyMap<Server, readonly Cost[]>): void {
  const median = (all: readonly Cost[], key: keyof Cost): number =>
    all.map((cost) => cost[key]).sort((a, b) => a - b)[all.length >> 1] ?? Number.NaN
  const text = (value: number): string => String(Number(value.toPrecision(3))).padStart(6)
  const [first = []] = costs.values()
  console.log(row)
  for (const [{ name, mqttUrls }, own] of costs) {
    if (own.length === 0) continue
    const [main, all] = [median(own, 'mainThreadMicros'), median(own, 'micros')]
    const ofMain = `; main thread ${text(main)}, gain ${text(median(first, 'mainThreadMicros') / main)}`
    const ofAll = `all threads ${text(all)}, ratio ${text(all / median(first, 'micros'))}`
    console.log(`  ${name.padEnd(15)} ${ofAll}${mqttUrls === undefined ? '' : ofMain}`)
  }
}
