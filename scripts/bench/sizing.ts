// `npm run bench -- sizing`: the CPU time that each node of a three-node cluster spends per message, by where the
// clients connect, by replicas and by TLS. Unlike throughput, this figure does not need a core for each node.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type LocalNode, localNodes, processorMs, runPerf } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { readFlags, wholeNumber } from '../command-line.ts'

const usage = 'Usage: npm run bench -- sizing [--messages N] [--rounds N]'
const flags = readFlags(usage, {
  messages: { type: 'string', default: '150000' },
  rounds: { type: 'string', default: '3' },
})
const messages = wholeNumber(flags.messages, { min: 3000, max: 100_000_000, usage })
const rounds = wholeNumber(flags.rounds, { min: 1, max: 100, usage })
const MESSAGES_PER_CONNECTION = 300
const CONNECTING_CLIENTS = 10
const CONFIRMED = ['--persistent', '--confirm', '1000', '--prefetch', '1000', '--multiple-ack', '100']

/** Returns the number of messages or connections. */
type Load = () => Promise<number>

const authority = new Authority()
authority.issue('server')
writeFileSync(join(authority.folder, 'cookie'), 'BENCHCOOKIE', { mode: 0o600 })
const tlsPort = await freePort()
const tlsUri = `amqps://guest:guest@localhost:${tlsPort}`
const configFile = join(authority.folder, 'tls.conf')
const tlsSettings = [
  `listeners.ssl.default = 127.0.0.1:${tlsPort}`,
  `ssl_options.certfile = ${authority.file('server')}`,
  `ssl_options.keyfile = ${authority.file('server-key')}`,
]
writeFileSync(configFile, tlsSettings.join('\n'))
const nodes = [
  ...(await localNodes(1, authority.folder, ['--config', configFile])),
  ...(await localNodes(3, authority.folder)).slice(1),
]
const [a, b, c] = nodes as [LocalNode, LocalNode, LocalNode]

const ROWS: Readonly<Record<string, Load>> = {
  'one queue on A, clients on A': () => transfer(a.uri, a.uri),
  'one queue on A, clients on B': () => transfer(a.uri, b.uri),
  'quorum queue led by A, clients on A': () => transfer(a.uri, a.uri, ['--queue-args=x-queue-type=quorum']),
  'one queue on A, TLS clients on A': () => transfer(a.uri, tlsUri),
  'one queue on A, 200 publishers on A': () =>
    transfer(a.uri, a.uri, ['--publishers=200', '--confirm=1'], messages / 5),
  'one queue on A, 200 publishers on B': () =>
    transfer(a.uri, b.uri, ['--publishers=200', '--confirm=1'], messages / 5),
  ...placementRows('1,000 in flight each', [], messages * 2),
  ...placementRows('5 publishers each', ['--publishers=5', '--confirm=1'], messages / 10),
  'a connection to A, opened and closed': () => openConnections(a.uri),
  'a TLS connection to A, opened and closed': () => openConnections(tlsUri),
}

try {
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
  for (const node of [b, c]) await node.join(a)
  console.log(`CPU time in µs per message of 1 KiB, or per connection; the median of ${rounds} rounds after a warm-up`)
  console.log('| load | A | B | C | total |\n| --- | --- | --- | --- | --- |')
  for (const [name, load] of Object.entries(ROWS)) {
    await load()
    const samples: number[][] = []
    for (let round = 0; round < rounds; round += 1) samples.push(await microsPerItem(load))
    const median = samples.sort((left, right) => total(left) - total(right))[Math.floor(rounds / 2)] ?? []
    console.log(`| ${[name, ...[...median, total(median)].map((micros) => micros.toFixed(1))].join(' | ')} |`)
  }
} finally {
  await Promise.all(nodes.map((node) => node.kill()))
  authority.remove()
}

/** Nine queues share `count` messages, with three placements of their leaders and clients. */
function placementRows(load: string, options: readonly string[], count: number): Record<string, Load> {
  const nineQueues =
    (place: (first: LocalNode, second: LocalNode) => readonly [leader: LocalNode, client: LocalNode]): Load =>
    async () => {
      const placements = nodes.flatMap((first) => nodes.map((second) => place(first, second)))
      const transfers = placements.map(([leader, client], index) =>
        transfer(leader.uri, client.uri, [`--queue=placed-${index}`, ...options], count / placements.length),
      )
      return total(await Promise.all(transfers))
    }
  return {
    [`nine queues on A, clients on A, ${load}`]: nineQueues(() => [a, a]),
    [`nine spread queues, clients on any node, ${load}`]: nineQueues((first, second) => [first, second]),
    [`nine spread queues, clients on the leader, ${load}`]: nineQueues((first) => [first, first]),
  }
}

function total(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0)
}

async function microsPerItem(load: Load): Promise<number[]> {
  const usedMs = (): number[] => nodes.map(({ processId }) => processorMs([processId]))
  const beforeMs = usedMs()
  const count = await load()
  return usedMs().map((afterMs, at) => ((afterMs - (beforeMs[at] ?? 0)) * 1000) / count)
}

/** Publishes and consumes through `clientUri`. The node of `leaderUri` leads the queue. */
async function transfer(
  leaderUri: string,
  clientUri: string,
  options: string[] = [],
  count = messages,
): Promise<number> {
  const uris = ['--uri', leaderUri, '--publish-uri', clientUri, '--consume-uri', clientUri]
  const load = [...uris, '--durable', `--messages=${Math.round(count)}`, ...CONFIRMED, ...options]
  return (await runPerf(load, authority.file('ca')).done).totals.delivered
}

async function openConnections(uri: string): Promise<number> {
  const each = Math.ceil(messages / MESSAGES_PER_CONNECTION / CONNECTING_CLIENTS)
  const ca = readFileSync(authority.file('ca'))
  const client = async (): Promise<void> => {
    for (let count = 0; count < each; count += 1) await (await connect(uri, { noDelay: true, ca })).close()
  }
  await Promise.all(Array.from({ length: CONNECTING_CLIENTS }, client))
  return each * CONNECTING_CLIENTS
}
