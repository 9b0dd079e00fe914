// `npm run bench -- aged`: the CPU time of a message on three old nodes, beside three young ones. It measures as the
// `pinned` benchmark does, but both clusters run from the sources.
import { type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { exitOnSignals, readFlags, stop, wholeNumber } from '../command-line.ts'
import { formAt, passedRanges, RAFT_LIMIT, withAgedNodes } from '../soak/aged/aged-cluster.ts'
import { warrenOf } from './messages/systems.ts'
import { pinToCores } from './pinned/cores.ts'
import { measureMessages, type PerfScenario } from './pinned/messages.ts'
import { type CostSeries, printCosts } from './pinned/report.ts'

const NODES = 3
const LOAD = ['--persistent', '--size', '100', '--confirm', '1000', '--prefetch', '1000']
const COMMON = { nodes: NODES, durable: true, figure: 'rate', load: LOAD } as const
const ROWS: readonly PerfScenario[] = [
  { ...COMMON, name: 'classic', text: 'classic queue', replicas: 1 },
  { ...COMMON, name: 'quorum', text: 'quorum queue', replicas: 'quorum' },
]

const USAGE = `Usage: npm run bench -- aged [OPTIONS]
  --starts N        samples, each with new processes (default 5)
  --seconds N       CPU time of a sample, for each node (default 3)
  --warm-up N       CPU time before a sample, for each node (default 5)
  --only NAME,...   some of ${ROWS.map(({ name }) => name).join(', ')}`

const flags = readFlags(USAGE, {
  starts: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '3' },
  'warm-up': { type: 'string', default: '5' },
  only: { type: 'string', default: ROWS.map(({ name }) => name).join(',') },
})
const count = (text: string): number => wholeNumber(text, { min: 1, max: 100, usage: USAGE })
const starts = count(flags.starts)
const phases = { warmUpSeconds: count(flags['warm-up']) * NODES, sampleSeconds: count(flags.seconds) * NODES }
const rows = flags.only.split(',').map((name) => ROWS.find((row) => row.name === name) ?? stop(USAGE))

exitOnSignals()
process.env['WARREN_BUNDLE'] = '' // Only the sources can be aged.
const launcher = pinToCores()

for (const row of rows) {
  const series: CostSeries[] = ['young', 'old'].map((name) => ({ name, costs: [] }))
  let passes = 0
  for (let start = 0; start < starts; start += 1) {
    await using cleanup = new AsyncDisposableStack()
    const close = (cluster: ProcessCluster): Promise<void> => cluster.close()
    const young = cleanup.adopt(await startCluster(NODES, { joined: true, launcher }), close)
    const old = await withAgedNodes(async () => {
      const cluster = cleanup.adopt(await startCluster(NODES, { joined: false, launcher }), close)
      await formAt(RAFT_LIMIT, cluster.nodes)
      return cluster
    })

    const systems = [await warrenOf('young', young, NODES), await warrenOf('old', old, NODES)]
    for (const [i, cost] of (await measureMessages(row, systems, phases)).entries()) series[i]?.costs.push(cost)
    passes += passedRanges(old.nodes).length
  }
  printCosts(
    `${row.text}; ${starts} starts, in which the old queue passed the end of a range ${passes} times`,
    'message',
    series,
  )
}
