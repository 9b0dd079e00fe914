// The `pinned` benchmark: versions of Warren run at the same moment on one core, with their clients on another, and are
// compared by messages per CPU second. V8 optimises each process a little differently, so every sample has new ones.
import { LAST_RELEASE } from '@warren/testkit/stored-data'
import { exitOnSignals, readFlags, stop, wholeNumber } from '../../command-line.ts'
import { AGAINST_USAGE, startVersion, THIS_VERSION, versionsOf } from '../messages/own-systems.ts'
import { pinToCores } from './cores.ts'
import type { Cost } from './cost.ts'
import { type CostSeries, compareCosts, printCosts } from './report.ts'
import { DEFAULT_ROWS, ROWS, type Row } from './rows.ts'

const USAGE = `Usage: npm run bench -- pinned [OPTIONS]
${AGAINST_USAGE}
                    (default ${LAST_RELEASE.version}); with several, judge by the ratio to the best
  --starts N        samples, each with new processes (default 5)
  --seconds N       CPU time of a sample, for each node (default 3)
  --warm-up N       CPU time before a sample, for each node (default 5)
  --quick           changes these three defaults to 1, 2 and 3, for a first look at a row
  --only NAME,...   some of ${ROWS.map(({ name }) => name).join(', ')}
                    (default ${DEFAULT_ROWS.join(',')})
  --json            prints one JSON object per row`

const flags = readFlags(USAGE, {
  against: { type: 'string', default: LAST_RELEASE.version },
  starts: { type: 'string' },
  seconds: { type: 'string' },
  'warm-up': { type: 'string' },
  quick: { type: 'boolean', default: false },
  only: { type: 'string', default: DEFAULT_ROWS.join(',') },
  json: { type: 'boolean', default: false },
})
const count = (text: string): number => wholeNumber(text, { min: 1, max: 100, usage: USAGE })
const starts = count(flags.starts ?? (flags.quick ? '1' : '5'))
const seconds = count(flags.seconds ?? (flags.quick ? '2' : '3'))
const warmUp = count(flags['warm-up'] ?? (flags.quick ? '3' : '5'))
const rows = flags.only.split(',').map((name) => ROWS.find((row) => row.name === name) ?? stop(USAGE))

exitOnSignals()
const versions = [THIS_VERSION, ...versionsOf(flags.against)]
const launcher = pinToCores()

for (const row of rows) {
  const series = versions.map(({ name }): CostSeries => ({ name, costs: [] }))
  for (let start = 0; start < starts; start += 1) {
    for (const [i, cost] of (await takeSample(row)).entries()) series[i]?.costs.push(cost)
  }

  if (flags.json) console.log(JSON.stringify({ scenario: row.name, systems: series, against: compareCosts(series) }))
  else printCosts(`${row.name}: ${row.text}; ${starts} starts`, row.unit, series)
}

/** The versions start together, so that their processes have the same age. */
async function takeSample(row: Row): Promise<Cost[]> {
  const starting = versions.map((version) => startVersion(version, row.nodes, launcher))
  try {
    const phases = { warmUpSeconds: warmUp * row.nodes, sampleSeconds: seconds * row.nodes }
    return await row.measure(await Promise.all(starting), phases)
  } finally {
    await Promise.allSettled(starting.map(async (system) => (await system).stop()))
  }
}
