// `npm run soak -- seen`: makes each kind of metadata change on one node and uses it on another at once. It prints the
// changes that were missed, and exits with 1 if there were any.
//   npm run soak -- seen --rounds 1000

import { startCluster } from '@warren/testkit/nodes'
import { CHANGES, roundsMissed, waysBetween } from '@warren/testkit/workloads'
import { readFlags, wholeNumber } from '../command-line.ts'

const USAGE = `Usage: npm run soak -- seen [--rounds ROUNDS] [--nodes N]
ROUNDS of each kind for each pair of nodes and direction; default 1000. N is 2 to 9; default 3.`

const flags = readFlags(USAGE, {
  rounds: { type: 'string', default: '1000' },
  nodes: { type: 'string', default: '3' },
})
const rounds = wholeNumber(flags.rounds, { min: 1, max: 1_000_000, usage: USAGE })
const cluster = await startCluster(wholeNumber(flags.nodes, { min: 2, max: 9, usage: USAGE }), { joined: true })
try {
  for (const change of CHANGES) {
    const startMs = performance.now()
    const missed: string[] = []
    for (const way of waysBetween(cluster.nodes)) {
      const count = await roundsMissed(way, change, rounds)
      if (count > 0) missed.push(`${way.from.name} -> ${way.to.name} ${count}`)
    }
    const seconds = ((performance.now() - startMs) / 1000).toFixed(0)
    console.log(
      `${change}: ${missed.length === 0 ? 'none missed' : missed.join(', ')} (${rounds} rounds each, ${seconds} s)`,
    )
    if (missed.length > 0) process.exitCode = 1
  }
} finally {
  await cluster.close()
}
process.exit()
