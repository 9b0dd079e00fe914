// `npm run jepsen`: fault tests of queues, streams, groups, MQTT sessions and transactions in network namespaces. The
// queue workload also runs on RabbitMQ 3.10. Needs Linux and root. Exits with 1 if Warren violates a guarantee.
//   npm run jepsen -- --mode autoheal --nodes 5 --fault mixed --rounds 20 --seed 1
//   npm run jepsen -- --mode pause_minority --system both     the same beside RabbitMQ
//   npm run jepsen -- --failover --system both --rounds 40    two nodes: how long until the survivor serves
import { writeFileSync } from 'node:fs'
import {
  DISK_FAULT_KINDS,
  type Failover,
  faultKinds,
  type JepsenResult,
  jepsenRounds,
  measureFailover,
  type System,
} from '@warren/testkit/jepsen'
import type { Mode } from '@warren/testkit/network'
import { namespacesRefusal } from '@warren/testkit/network'
import { useBundle } from '@warren/testkit/nodes'
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { stop } from '../command-line.ts'
import { readOptions } from './options.ts'
import { failoverLine, failoverTable, resultsTable, roundLine, workloadsTable } from './report.ts'

const options = readOptions()
const refusal = namespacesRefusal()
if (refusal !== undefined) stop(refusal)
if (options.systems.includes('rabbitmq') && !rabbitmqInstalled())
  stop("Debian's package rabbitmq-server is not installed")
// Signals become an exit, whose handlers remove the namespaces and their processes.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(130))
process.env['WARREN_TEST_IO_THREADS'] = String(options.ioThreads)
useBundle()
if (options.isFailover) await failover()
else await rounds()
process.exit()

async function rounds(): Promise<void> {
  const results: JepsenResult[] = []
  for (const system of options.systems) {
    for (const mode of options.modesOf(system)) {
      const result = await roundsOf(system, mode)
      if (system === 'warren' && (result === undefined || result.violations.length > 0)) process.exitCode = 1
      if (result !== undefined) results.push(result)
      save(results)
    }
  }
  console.log(`\n${resultsTable(results)}`)
  if (results.some(({ workloads }) => workloads.length > 0)) console.log(`\n${workloadsTable(results)}`)
  if (options.systems.includes('warren'))
    console.log(`\nWarren: ${process.exitCode === 1 ? 'FAILED' : 'no violations'}`)
}

/** Returns undefined if the run itself fails, so that the other runs continue. */
async function roundsOf(system: System, mode: Mode): Promise<JepsenResult | undefined> {
  const { nodes, nodesPerMachine, fault, rounds: count, seed, ticktimeSeconds, keepsLogs, workloads } = options
  const size = nodesPerMachine === 1 ? `${nodes} nodes` : `${nodes} machines with ${nodesPerMachine} nodes`
  console.log(
    `${system}, ${mode}, ${size}, ${fault} faults, ${count} rounds, seed ${seed}, ticktime ${ticktimeSeconds}`,
  )
  try {
    const result = await jepsenRounds({
      system,
      mode,
      nodes,
      nodesPerMachine,
      seed,
      ticktimeSeconds,
      keepsLogs,
      workloads,
      rounds: count,
      faults: fault === 'mixed' ? faultKinds(nodes) : fault === 'disks' ? DISK_FAULT_KINDS : [fault],
      onRound: (round) => console.log(roundLine(round)),
      onLogs: (folder) => console.error(`the nodes' logs are in ${folder}`),
    })
    for (const violation of result.violations) console.error(`VIOLATION ${violation}`)
    for (const example of result.examples) console.error(`  ${example}`)
    return result
  } catch (error) {
    console.error('FAILED', error)
    return undefined
  }
}

async function failover(): Promise<void> {
  const failovers: Failover[] = []
  for (const system of options.systems) {
    console.log(`${system}: two nodes, mirrored, one is killed ${options.rounds} times, and vanishes half as often`)
    const { rounds: times, ticktimeSeconds } = options
    const onFailover = (each: Failover): void => console.log(failoverLine(each))
    failovers.push(...(await measureFailover({ system, times, ticktimeSeconds, onFailover })))
    save(failovers)
  }
  console.log(`\n${failoverTable(failovers)}`)
}

function save(results: readonly (JepsenResult | Failover)[]): void {
  if (options.json !== undefined) writeFileSync(options.json, `${JSON.stringify(results, undefined, 2)}\n`)
}
