// `npm run bench -- capacity`: the capacity of a cluster or node group as a multiple of one node's, with clients on any
// node. The busiest main thread's CPU time per message bounds the rate, so this estimate does not need a core for each node.
import { readFileSync } from 'node:fs'
import { createSecureContext } from 'node:tls'
import { Authority } from '@warren/testkit/certificates'
import { mainThreadMs, processorMs, runPerf } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { readFlags, stop, wholeNumber } from '../command-line.ts'
import { type System, startGroup, startSeparateNodes } from './capacity-systems.ts'

interface Load {
  /** Each queue has one publisher and one consumer. The count is rounded so that every placement is equally common. */
  readonly queues: number
  readonly options: readonly string[]
}

/** CPU time per message or connection. */
interface Sample {
  readonly busiestMicros: number
  readonly mainThreadsMicros: number
  readonly allThreadsMicros: number
}

type Sampler = (system: System, loadSeconds: number) => Promise<Sample>

// With a prefetch of 1, a consumer on another node would fall behind a publisher on the leader's.
const SMALL_CLIENTS: Load = { queues: 300, options: ['--persistent', '--confirm=1', '--prefetch=20'] }
const PIPELINED: Load = { queues: 9, options: ['--persistent', '--confirm=1000', '--prefetch=1000'] }
const LARGE: Load = { queues: 9, options: ['--size=65536', '--confirm=20', '--prefetch=20'] }
const ROWS: Readonly<Record<string, Sampler>> = {
  'small-clients': transfer(SMALL_CLIENTS, 'uris'),
  'small-clients-tls': transfer(SMALL_CLIENTS, 'tlsUris'),
  pipelined: transfer(PIPELINED, 'uris'),
  'pipelined-tls': transfer(PIPELINED, 'tlsUris'),
  '64k': transfer(LARGE, 'uris'),
  '64k-tls': transfer(LARGE, 'tlsUris'),
  'connections-tls': openConnections,
}
/** Each node compiles its own code, and sees only its share of the messages. */
const WARM_UP_SECONDS_PER_NODE = 8
const CONNECTING_CLIENTS = 32
const CORES = [2, 4, 8]

const usage = `Usage: npm run bench -- capacity [OPTION...]

  --nodes N,...    the numbers of nodes to compare with one (default 3)
  --group          runs node groups instead of separate nodes; the TLS loads need this
  --only LOAD,...  some of ${Object.keys(ROWS).join(', ')}
  --pairs N        samples of each load (default 3)
  --seconds N      the length of a sample (default 4)
  --quick          warms up only briefly after the first load`
const flags = readFlags(usage, {
  nodes: { type: 'string', default: '3' },
  group: { type: 'boolean', default: false },
  only: { type: 'string' },
  pairs: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '4' },
  quick: { type: 'boolean', default: false },
})
const nodeCounts = new Set(flags.nodes.split(',').map((count) => wholeNumber(count, { min: 2, max: 16, usage })))
const pairs = wholeNumber(flags.pairs, { min: 1, max: 100, usage })
const seconds = wholeNumber(flags.seconds, { min: 1, max: 600, usage })
const available = Object.keys(ROWS).filter((name) => flags.group || !name.endsWith('-tls'))
const only = flags.only?.split(',') ?? available
if (!only.every((name) => available.includes(name))) stop(usage)

const authority = new Authority()
const systems: System[] = []
try {
  authority.issue('server')
  for (const count of [1, ...nodeCounts])
    systems.push(await (flags.group ? startGroup(count, authority) : startSeparateNodes(count)))
  await compareLoads()
} finally {
  await Promise.all(systems.map((system) => system.close()))
  authority.remove()
}

async function compareLoads(): Promise<void> {
  console.log(`Main-thread CPU time in µs per message or connection; the median of ${pairs} pairs of ${seconds} s`)
  const heads = ['load', 'nodes', 'one node', 'the busiest', 'all', 'estimated capacity']
  heads.push(...CORES.map((cores) => `on ${cores} cores`))
  printRow(heads)
  printRow(heads.map(() => '---'))

  let warmUpSeconds = WARM_UP_SECONDS_PER_NODE
  for (const [name, takeSample] of Object.entries(ROWS).filter(([each]) => only.includes(each))) {
    for (const system of systems) await takeSample(system, warmUpSeconds * system.processIds.length)
    if (flags.quick) warmUpSeconds = 1

    const series = systems.map((system) => ({ system, samples: [] as Sample[] }))
    for (let pair = 0; pair < pairs; pair += 1)
      for (const { system, samples } of series) samples.push(await takeSample(system, seconds))
    for (const { system, samples } of series.slice(1))
      printRow([name, String(system.processIds.length), ...cellsOf(series[0]?.samples ?? [], samples)])
  }
}

function printRow(cells: readonly string[]): void {
  console.log(`| ${cells.join(' | ')} |`)
}

function cellsOf(ofSingle: readonly Sample[], ofSeveral: readonly Sample[]): readonly string[] {
  const rows = ofSeveral.map((several, pair) => {
    const single = ofSingle[pair] ?? several
    return {
      micros: [single.busiestMicros, several.busiestMicros, several.mainThreadsMicros].map((each) => each.toFixed(1)),
      capacity: single.busiestMicros / several.busiestMicros,
      byCores: CORES.map((cores) => (microsOn(cores, single) / microsOn(cores, several)).toFixed(2)),
    }
  })
  rows.sort((left, right) => left.capacity - right.capacity)
  const middle = Math.floor(pairs / 2)
  const capacityAt = (index: number): string | undefined => rows.at(index)?.capacity.toFixed(2)
  const { micros = [], byCores = [] } = rows[middle] ?? {}
  return [...micros, `${capacityAt(middle)} (${capacityAt(0)} to ${capacityAt(-1)})`, ...byCores]
}

/** Nodes that share few cores are also limited by the CPU time of all their threads. */
function microsOn(cores: number, { busiestMicros, allThreadsMicros }: Sample): number {
  return Math.max(busiestMicros, allThreadsMicros / cores)
}

/** `work` resolves with its number of messages or connections. */
async function measure({ processIds }: System, work: () => Promise<number>): Promise<Sample> {
  const [beforeMs, allBeforeMs] = [processIds.map(mainThreadMs), processorMs(processIds)]
  const count = await work()
  const micros = processIds.map((id, index) => ((mainThreadMs(id) - (beforeMs[index] ?? 0)) * 1000) / count)
  return {
    busiestMicros: Math.max(...micros),
    mainThreadsMicros: micros.reduce((sum, each) => sum + each),
    allThreadsMicros: ((processorMs(processIds) - allBeforeMs) * 1000) / count,
  }
}

function transfer(load: Load, listeners: 'uris' | 'tlsUris'): Sampler {
  return async (system, loadSeconds) => {
    const placements = Math.max(...nodeCounts) ** 2
    const queues = Math.max(1, Math.round(load.queues / placements)) * placements
    const clients = ['queues', 'publishers', 'consumers'].map((name) => `--${name}=${queues}`)
    const options = [...clients, ...load.options, '--durable', `--time=${loadSeconds + 2}`]
    const perf = runPerf([...addressesOf(system[listeners]), ...options], authority.file('ca'))

    // Connecting, declaring and deleting are not part of a message's cost.
    await perf.started
    const sample = await measure(system, async () => {
      let delivered = 0
      for (let second = 0; second < loadSeconds; second += 1) delivered += (await perf.nextRate()) ?? 0
      return delivered
    })
    perf.stop()
    await perf.done
    return sample
  }
}

function openConnections(system: System, loadSeconds: number): Promise<Sample> {
  const options = { noDelay: true, secureContext: createSecureContext({ ca: readFileSync(authority.file('ca')) }) }
  const endMs = performance.now() + loadSeconds * 1000
  let count = 0
  const client = async (): Promise<void> => {
    for (; performance.now() < endMs; count += 1) await (await connect(system.tlsUris[0] ?? '', options)).close()
  }
  return measure(system, () => Promise.all(Array.from({ length: CONNECTING_CLIENTS }, client)).then(() => count))
}

/** As behind a load balancer, a client reaches its queue's leader as often as any other node. */
function addressesOf(uris: readonly string[]): string[] {
  const clients = uris.flatMap((publisher, publisherIndex) =>
    uris.flatMap((_, leaderIndex) => {
      const consumer = uris[(leaderIndex + publisherIndex) % uris.length] ?? publisher
      return [`--publish-uri=${publisher}`, `--consume-uri=${consumer}`]
    }),
  )
  return [...uris.map((uri) => `--uri=${uri}`), ...clients]
}
