// `npm run bench -- capacity`: the capacity of a cluster as a multiple of one node's, with clients on any node. The
// busiest main thread's CPU time per message bounds the rate, so this estimate does not need a core for each node.
import { mainThreadMs, type ProcessCluster, runPerf, startCluster } from '@warren/testkit/nodes'
import { readFlags, stop, wholeNumber } from '../command-line.ts'

interface Load {
  /** Each queue has one publisher and one consumer. The count is rounded so that every placement is equally common. */
  readonly queues: number
  readonly options: readonly string[]
}

/** The main threads' CPU time per message. */
interface Sample {
  readonly busiestMicros: number
  readonly totalMicros: number
}

const LOADS: Readonly<Record<string, Load>> = {
  // With a prefetch of 1, a consumer on another node would fall behind a publisher on the leader's.
  'small-clients': { queues: 300, options: ['--persistent', '--confirm=1', '--prefetch=20'] },
  pipelined: { queues: 9, options: ['--persistent', '--confirm=1000', '--prefetch=1000'] },
  '64k': { queues: 9, options: ['--size=65536', '--confirm=20', '--prefetch=20'] },
}
/** Each node compiles its own code, and sees only its share of the messages. */
const WARM_UP_SECONDS_PER_NODE = 8

const names = Object.keys(LOADS).join(',')
const usage = `Usage: npm run bench -- capacity [--nodes N] [--pairs N] [--seconds N] [--only ${names}]`
const flags = readFlags(usage, {
  nodes: { type: 'string', default: '3' },
  pairs: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '4' },
  only: { type: 'string', default: names },
})
const nodeCount = wholeNumber(flags.nodes, { min: 2, max: 16, usage })
const pairs = wholeNumber(flags.pairs, { min: 1, max: 100, usage })
const seconds = wholeNumber(flags.seconds, { min: 1, max: 600, usage })
const only = flags.only.split(',')
if (!only.every((name) => Object.hasOwn(LOADS, name))) stop(usage)

const single = await startCluster(1, { joined: true })
try {
  const cluster = await startCluster(nodeCount, { joined: true })
  await compareLoads(cluster).finally(() => cluster.close())
} finally {
  await single.close()
}

async function compareLoads(cluster: ProcessCluster): Promise<void> {
  console.log(`Main-thread CPU time in µs per message; the median of ${pairs} pairs of ${seconds} s`)
  console.log(`| load | one node | the busiest of ${nodeCount} | all ${nodeCount} | estimated capacity |`)
  console.log('| --- | --- | --- | --- | --- |')
  for (const [name, load] of Object.entries(LOADS)) {
    if (only.includes(name)) console.log(`| ${[name, ...(await compare(cluster, load))].join(' | ')} |`)
  }
}

/** Returns the cells of a row. */
async function compare(cluster: ProcessCluster, load: Load): Promise<string[]> {
  for (const each of [single, cluster]) await takeSample(each, load, WARM_UP_SECONDS_PER_NODE * each.nodes.length)

  const rows: { readonly micros: readonly number[]; readonly capacity: number }[] = []
  for (let pair = 0; pair < pairs; pair += 1) {
    const { busiestMicros: singleMicros } = await takeSample(single, load, seconds)
    const { busiestMicros, totalMicros } = await takeSample(cluster, load, seconds)
    rows.push({ micros: [singleMicros, busiestMicros, totalMicros], capacity: singleMicros / busiestMicros })
  }

  rows.sort((left, right) => left.capacity - right.capacity)
  const middle = Math.floor(pairs / 2)
  const capacityAt = (index: number): string | undefined => rows.at(index)?.capacity.toFixed(2)
  const micros = rows[middle]?.micros.map((each) => each.toFixed(1)) ?? []
  return [...micros, `${capacityAt(middle)} (${capacityAt(0)} to ${capacityAt(-1)})`]
}

async function takeSample(cluster: ProcessCluster, load: Load, loadSeconds: number): Promise<Sample> {
  const placements = nodeCount ** 2
  const queues = Math.max(1, Math.round(load.queues / placements)) * placements
  const clients = ['queues', 'publishers', 'consumers'].map((name) => `--${name}=${queues}`)
  const perf = runPerf([...addressesOf(cluster), ...clients, ...load.options, '--durable', `--time=${loadSeconds + 2}`])
  const usedMs = (): number[] => cluster.nodes.map(({ processId }) => mainThreadMs(processId))

  // Connecting, declaring and deleting are not part of a message's cost.
  await perf.started
  const beforeMs = usedMs()
  let delivered = 0
  for (let second = 0; second < loadSeconds; second += 1) delivered += (await perf.nextRate()) ?? 0
  const afterMs = usedMs()
  perf.stop()
  await perf.done

  const micros = afterMs.map((ms, index) => ((ms - (beforeMs[index] ?? 0)) * 1000) / delivered)
  return { busiestMicros: Math.max(...micros), totalMicros: micros.reduce((sum, each) => sum + each) }
}

/** As behind a load balancer, a client reaches its queue's leader as often as any other node. */
function addressesOf({ nodes }: ProcessCluster): string[] {
  const clients = nodes.flatMap((publisher, publisherIndex) =>
    nodes.flatMap((_, leaderIndex) => {
      const consumer = nodes[(leaderIndex + publisherIndex) % nodes.length] ?? publisher
      return [`--publish-uri=${publisher.uri}`, `--consume-uri=${consumer.uri}`]
    }),
  )
  return [...nodes.map(({ uri }) => `--uri=${uri}`), ...clients]
}
