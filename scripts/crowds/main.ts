// `npm run bench -- crowds`: measures how connection storms affect an existing client, on one node with default limits.
//   npm run bench -- crowds [--tls 1000] [--unauthenticated 50000]
// First many clients log in over TLS at once. Then many connect from fifty loopback addresses and send nothing. These
// clients run at a lower priority, because they stand for other machines. The script prints the confirm latency, the
// event loop stalls and the node's memory.
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { setPriority } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type LocalNode, residentMib, startCluster } from '@warren/testkit/nodes'
import { readFlags, wholeNumber } from '../command-line.ts'
import { StallWatch } from '../scale/stall-watch.ts'
import type { CrowdOrder, CrowdReport, ProbeReport } from './crowd-process.ts'

const USAGE = 'Usage: npm run bench -- crowds [--tls N] [--unauthenticated N]'
const PROGRAM = join(import.meta.dirname, 'crowd-process.ts')
const LOW = 5
const CALM_MS = 5_000
const TLS_PROCESSES = 4
/** This stays below the limit on open files of a process. */
const UNAUTHENTICATED_PER_PROCESS = 12_500
/** Memory is sampled until after the handshake timeout. */
const MEMORY_SAMPLES = 12

const flags = readFlags(USAGE, {
  tls: { type: 'string', default: '1000' },
  unauthenticated: { type: 'string', default: '50000' },
  strangers: { type: 'string' }, // An alias of --unauthenticated.
})
const [tls, unauthenticated] = [flags.tls, flags.strangers ?? flags.unauthenticated].map((text) =>
  wholeNumber(text, { min: 0, max: 100_000, usage: USAGE }),
) as [number, number]

/** These processes are ended after the measurement. */
const gone: ChildProcess[] = []
const authority = new Authority()
authority.issue('server')
const port = await freePort()
const lines = [`listeners.ssl.default = 127.0.0.1:${port}`, `ssl_options.certfile = ${authority.file('server')}`]
writeFileSync(
  join(authority.folder, 'node.conf'),
  [...lines, `ssl_options.keyfile = ${authority.file('server-key')}`].join('\n'),
)
const cluster = await startCluster(1, { joined: false, flags: ['--config', join(authority.folder, 'node.conf')] })
const node = cluster.node(1)
const watch = new StallWatch([node])
const probe = begin({ kind: 'probe', uri: node.uri })
try {
  await once(probe, 'message') // It has logged in.
  await phase('no other clients', () => sleep(CALM_MS))
  await phase(`${tls} clients log in over TLS`, () => crowd(clientOrders(`amqps://guest:guest@localhost:${port}`)))
  await phase('no other clients', () => sleep(CALM_MS))
  await phase(`${unauthenticated} connect and send nothing`, () => crowd(unauthenticatedOrders(node.options.amqpPort)))
  probe.kill() // The node is idle from here on.
  await memoryAfter(node)
} finally {
  for (const child of [probe, ...gone]) child.kill()
  await watch.stop()
  await cluster.close()
  authority.remove()
}

/** Uses several processes, because a TLS handshake costs a client more than it costs the node. */
function clientOrders(uri: string): readonly CrowdOrder[] {
  const client = { kind: 'clients', uri, authority: authority.file('ca') } as const
  return Array.from({ length: TLS_PROCESSES }, (_, place) => ({
    ...client,
    count: Math.floor((tls + place) / TLS_PROCESSES),
  }))
}

function unauthenticatedOrders(amqpPort: number): readonly CrowdOrder[] {
  const orders: CrowdOrder[] = []
  for (let left = unauthenticated; left > 0; left -= UNAUTHENTICATED_PER_PROCESS)
    orders.push({
      kind: 'unauthenticated',
      port: amqpPort,
      count: Math.min(left, UNAUTHENTICATED_PER_PROCESS),
      first: orders.length * 13 + 2,
    })
  return orders
}

function begin(order: CrowdOrder): ChildProcess {
  const child = fork(PROGRAM, { execArgv: process.execArgv })
  if (order.kind !== 'probe' && child.pid !== undefined) setPriority(child.pid, LOW)
  child.send(order)
  return child
}

async function crowd(orders: readonly CrowdOrder[]): Promise<void> {
  const children = orders.map(begin)
  const reports = await Promise.all(children.map(async (child) => ((await once(child, 'message')) as [CrowdReport])[0]))
  for (const { opened, closed, ms } of reports)
    console.log(`  ${opened} opened and ${closed} closed in ${ms.toFixed(0)} ms`)
  console.log(`  memory of the node: ${memory(node)} MiB`)
  gone.push(...children)
}

async function phase(name: string, action: () => Promise<void>): Promise<void> {
  console.log(name)
  for (const child of gone.splice(0)) child.kill()
  await watch.phase(name, async () => {
    probe.send('begin')
    await action()
    probe.send('end')
    const [{ count, p50, p99, max }] = (await once(probe, 'message')) as [ProbeReport]
    console.log(`  ${count} confirms: p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms, longest ${max.toFixed(1)} ms`)
  })
}

async function memoryAfter(of: LocalNode): Promise<void> {
  for (let look = 1; look <= MEMORY_SAMPLES; look += 1) {
    await sleep(CALM_MS)
    console.log(`  memory after ${(look * CALM_MS) / 1000} s: ${memory(of)} MiB`)
  }
}

function memory({ processId }: LocalNode): string {
  return processId === undefined ? '-' : residentMib(processId).toFixed(0)
}
