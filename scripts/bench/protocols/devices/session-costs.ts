// The memory and CPU time of MQTT sessions on one node, for each broker in turn.
import { setTimeout as sleep } from 'node:timers/promises'
import { childrenProcessorMs, processorMs, residentMib } from '@warren/testkit/nodes'
import { type PeerName, type RunningBroker, startPeer, startWarren } from '../brokers.ts'
import { Fleet, publishRound } from './fleet.ts'

/** The first broadcasts are not measured, because compilers are still at work. */
const WARM_UP_ROUNDS = 5
const ROUNDS = 20

const ROWS = {
  memoryKib: 'resident memory per persistent session, connected (KiB)',
  createUs: 'CPU time to connect, create a session and subscribe (µs)',
  restartMs: 'CPU time of a restart, until every session has resumed (ms)',
  startMs: '  of which the start, until the broker listens (ms)',
  persistentUs: 'CPU time per broadcast delivery, persistent (µs)',
  cleanUs: 'CPU time per broadcast delivery, clean (µs)',
} as const

/** A broker that fails lacks the later figures. */
type Costs = Partial<Record<keyof typeof ROWS, number>>

/** `idleSeconds` lets a broker return the memory of its garbage. */
export async function compareCosts(count: number, peers: readonly PeerName[], idleSeconds: number): Promise<void> {
  const columns: (readonly [name: string, costs: Costs])[] = []
  for (const start of [startWarren, ...peers.map((peer) => () => startPeer(peer))]) {
    const broker = await start()
    if (broker === undefined) {
      console.error('A broker is not installed and is skipped.')
      continue
    }
    const fleet = new Fleet(count)
    const costs: Costs = {}
    columns.push([broker.name, costs])
    try {
      await measure(broker, fleet, { count, idleSeconds }, costs)
    } catch (error) {
      console.error(`${broker.name} did not complete the run: ${String(error)}`)
      process.exitCode = 1
    } finally {
      fleet.close()
      await broker.stop()
    }
  }
  console.log(`${count} devices on one node, QoS 1; in brackets, Warren's figure as a multiple`)
  console.log(''.padEnd(62) + columns.map(([name]) => name.padEnd(20)).join(''))
  for (const row of Object.keys(ROWS) as (keyof Costs)[]) {
    const [own, ...others] = columns.map(([, costs]) => costs[row])
    const compared = (other: number | undefined): string =>
      other === undefined ? '-' : `${other.toFixed(1)}${own === undefined ? '' : ` (${(own / other).toFixed(2)})`}`
    const cells = [own?.toFixed(1) ?? '-', ...others.map(compared)]
    console.log(ROWS[row].padEnd(62) + cells.map((cell) => cell.padEnd(20)).join(''))
  }
}

/** Writes each figure into `costs` as soon as it is known. */
async function measure(
  broker: RunningBroker,
  fleet: Fleet,
  { count, idleSeconds }: { readonly count: number; readonly idleSeconds: number },
  costs: Costs,
): Promise<void> {
  const port = broker.ports.mqtt
  const devices = { first: 0, count, ports: [port], isPersistent: true, isNew: false }
  const cpuMs = (): number => processorMs([broker.processId()])
  const memoryKib = (): number => residentMib(broker.processId() ?? 0) * 1024
  const broadcastUs = async (): Promise<number> => {
    let beforeMs = 0
    for (let round = 0; round < WARM_UP_ROUNDS + ROUNDS; round += 1) {
      if (round === WARM_UP_ROUNDS) beforeMs = cpuMs()
      await publishRound(port, round, ['devices/all'])
      await fleet.order({ action: 'receive', rounds: round + 1 })
    }
    return ((cpuMs() - beforeMs) * 1000) / (ROUNDS * count)
  }

  const empty = { cpuMs: cpuMs(), memoryKib: memoryKib() }
  await fleet.connect({ ...devices, filter: 'own', isNew: true })
  costs.createUs = ((cpuMs() - empty.cpuMs) * 1000) / count
  await sleep(idleSeconds * 1000)
  costs.memoryKib = (memoryKib() - empty.memoryKib) / count

  await fleet.order({ action: 'disconnect' })
  await sleep(1000)
  const beforeStopMs = childrenProcessorMs() + cpuMs()
  await broker.restart()
  const stopMs = Math.max(0, childrenProcessorMs() - beforeStopMs)
  costs.startMs = cpuMs()
  await fleet.connect({ ...devices, filter: 'none' })
  costs.restartMs = stopMs + cpuMs()
  if (fleet.lostSessions > 0) throw new Error(`${broker.name} lost ${fleet.lostSessions} sessions in a restart`)

  await fleet.connect({ ...devices, filter: 'broadcast' })
  costs.persistentUs = await broadcastUs()
  await fleet.connect({ ...devices, isPersistent: false, filter: 'broadcast', isNew: true })
  costs.cleanUs = await broadcastUs()
}
