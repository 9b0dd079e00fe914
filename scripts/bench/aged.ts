// `npm run bench -- aged`: the CPU time of a message on three old nodes, in pairs with three young ones. Both clusters
// run from the sources and are loaded at the same moment, so that a busy machine slows them alike.
import { type ProcessCluster, processorMs, runPerf, startCluster } from '@warren/testkit/nodes'
import { exitOnSignals, readFlags, wholeNumber } from '../command-line.ts'
import { formAt, passedRanges, RAFT_LIMIT, withAgedNodes } from '../soak/aged/aged-cluster.ts'
import { withRange } from './messages/report.ts'

const USAGE = 'Usage: npm run bench -- aged [--pairs COUNT (default 5)] [--messages COUNT (default 200000)]'
const QUEUE_TYPES = ['classic', 'quorum']
const LOAD = ['--durable', '--persistent', '--size', '100', '--confirm', '1000', '--no-delete']

const flags = readFlags(USAGE, {
  pairs: { type: 'string', default: '5' },
  messages: { type: 'string', default: '200000' },
})
const pairs = wholeNumber(flags.pairs, { min: 1, max: 100, usage: USAGE })
const messages = wholeNumber(flags.messages, { min: 1_000, max: 100_000_000, usage: USAGE })

exitOnSignals()
process.env['WARREN_BUNDLE'] = '' // Only the sources can be aged.
await using cleanup = new AsyncDisposableStack()
const young = await startCluster(3, { joined: true })
cleanup.defer(() => young.close())
const old = await withAgedNodes(async () => {
  const cluster = await startCluster(3, { joined: false })
  cleanup.defer(() => cluster.close())
  await formAt(RAFT_LIMIT, cluster.nodes)
  return cluster
})

for (const type of QUEUE_TYPES) {
  const samples: (readonly [young: number, old: number])[] = []
  for (let pair = 0; pair <= pairs; pair += 1)
    samples.push(await Promise.all([microsPerMessage(young, type), microsPerMessage(old, type)]))
  samples.shift() // The first pair warms the nodes up.

  const column = (pick: (youngMicros: number, oldMicros: number) => number, digits: number): string =>
    withRange(
      samples.map((sample) => pick(...sample)),
      digits,
    )
  const costs = `young ${column((micros) => micros, 1)}, old ${column((_, micros) => micros, 1)}`
  console.log(`${type}: µs of CPU time per message: ${costs}; old / young ${column((a, b) => b / a, 2)}`)
}
console.log(`The old queues passed the end of a range ${passedRanges(old.nodes).length} times.`)

/** The total of all nodes. The publisher and the consumer use different nodes. */
async function microsPerMessage(cluster: ProcessCluster, type: string): Promise<number> {
  const processIds = cluster.nodes.map(({ processId }) => processId)
  const beforeMs = processorMs(processIds)
  const clients = ['--publish-uri', cluster.node(1).uri, '--consume-uri', cluster.node(2).uri]
  const queue = ['--queue', type, `--queue-args=x-queue-type=${type}`]
  await runPerf([...clients, ...queue, ...LOAD, '--messages', String(messages)]).done
  return ((processorMs(processIds) - beforeMs) * 1000) / messages
}
