// Connects many MQTT clients with one subscription each to three nodes, and measures their memory and a mass reconnect.
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { processorMs, residentMib, startCluster } from '@warren/testkit/nodes'
import { readFlags, wholeNumber } from '../../command-line.ts'
import type { FleetOrder, FleetReport } from './device-fleet.ts'

const USAGE = `Usage: npm run bench -- devices [--clients N] [--persistent]
Each node and each of three client processes needs a third of N open files (ulimit -n).`
const NODES = 3
/** Lets the nodes collect the garbage of the closed connections, and return its memory. */
const IDLE_SECONDS = 45

const flags = readFlags(USAGE, {
  clients: { type: 'string', default: '50000' },
  persistent: { type: 'boolean', default: false },
})
const clients = wholeNumber(flags.clients, { min: NODES, max: 1_000_000, usage: USAGE })

const cluster = await startCluster(NODES, { joined: true, protocols: ['mqtt'] })
const processIds = cluster.nodes.flatMap(({ processId }) => processId ?? [])
const fleets = cluster.nodes.map(() => fork(join(import.meta.dirname, 'device-fleet.ts')))
try {
  const emptyMib = totalMib()
  const memory = (): string => `${(((totalMib() - emptyMib) * 1024) / clients).toFixed(1)} KiB of resident memory`
  console.log(`${clients} clients, ${flags.persistent ? 'persistent' : 'clean'} sessions, one QoS 1 subscription each`)
  for (const [round, title] of ['connect', 'reconnect to the next node'].entries()) {
    const before = { atMs: performance.now(), cpuMs: processorMs(processIds) }
    const reports = await orderAll('connect', round)
    const seconds = (performance.now() - before.atMs) / 1000
    const cpuMs = (processorMs(processIds) - before.cpuMs) / clients
    const retries = reports.reduce((sum, report) => sum + report.retries, 0)
    console.log(
      `  ${title}: ${seconds.toFixed(1)} s, ${retries} retries; ` +
        `per client ${cpuMs.toFixed(2)} ms of broker CPU and ${memory()}`,
    )
  }
  await orderAll('publish', 2)
  console.log('  every client received a message that was published on another node')
  await orderAll('report', 1)
  console.log(`  every client has published at QoS 1: per client ${memory()}`)
  await sleep(IDLE_SECONDS * 1000)
  console.log(`  after ${IDLE_SECONDS} s without traffic: per client ${memory()}`)
} finally {
  for (const fleet of fleets) fleet.kill()
  await cluster.close()
}

function totalMib(): number {
  return processIds.reduce((sum, id) => sum + residentMib(id), 0)
}

/** Each round moves every fleet on by one node. */
function orderAll(action: FleetOrder['action'], round: number): Promise<FleetReport[]> {
  return Promise.all(
    fleets.map((fleet, number) => {
      const port = cluster.node(((number + round) % NODES) + 1).port('mqtt')
      const count = Math.floor((clients + number) / NODES)
      return order(fleet, { action, port, number, count, isPersistent: flags.persistent })
    }),
  )
}

async function order(fleet: ChildProcess, message: FleetOrder): Promise<FleetReport> {
  fleet.send(message)
  const [report] = (await once(fleet, 'message')) as [FleetReport]
  if (report.failure !== undefined) throw new Error(report.failure)
  return report
}
