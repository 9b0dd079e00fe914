// Measures the cost of MQTT sessions: beside other brokers, while offline, in a mass reconnect, or through a node failure.
import { execFileSync } from 'node:child_process'
import { useBundle } from '@warren/testkit/nodes'
import { readFlags, stop, wholeNumber } from '../../../command-line.ts'
import { runFailover, runReconnect } from './cluster-runs.ts'
import { measureHeap, runBroadcast, runOffline } from './offline-runs.ts'
import { compareCosts } from './session-costs.ts'

const USAGE = `Usage: npm run bench -- devices [--clients N] [--idle SECONDS] [MODE]
  [--rabbitmq | --alone]      the costs of 10,000 sessions on one node, beside Mosquitto and on request RabbitMQ
  --reconnect [--persistent]  50,000 clients on three nodes reconnect at once
  --failover                  one of three nodes with 100,000 persistent sessions is killed
  --heap                      the heap of an idle queue and of an offline session, between 10,000 and 20,000 of each
  --offline                   the memory, idle CPU time and start time of one node with 100,000 offline sessions
  --broadcast                 three nodes with 100,000 offline sessions get a broadcast; one is killed, and then all
    [--brief]                 skips two more broadcasts, and the killed node's return between the two
    [--sample-only]           skips all broadcasts and waits for replicas: only resumes a sample after each failure
    [--preload]               writes the sessions into the metadata snapshots instead of connecting clients
Memory is read after --idle seconds without traffic: by default 30, or 90 in the last two modes, so that idle queues
are closed. A node needs an open file for each of its connected clients (ulimit -Hn). With --failover, the devices that two nodes cannot hold connect in turns.`
/** A node's own files and listeners, and the share that it keeps in reserve. */
const CLIENT_FILES_SHARE = 0.85

const flags = readFlags(USAGE, {
  clients: { type: 'string' },
  idle: { type: 'string' },
  rabbitmq: { type: 'boolean', default: false },
  alone: { type: 'boolean', default: false },
  reconnect: { type: 'boolean', default: false },
  persistent: { type: 'boolean', default: false },
  failover: { type: 'boolean', default: false },
  heap: { type: 'boolean', default: false },
  offline: { type: 'boolean', default: false },
  broadcast: { type: 'boolean', default: false },
  preload: { type: 'boolean', default: false },
  'sample-only': { type: 'boolean', default: false },
  brief: { type: 'boolean', default: false },
})
const clients = (byDefault: string): number =>
  wholeNumber(flags.clients ?? byDefault, { min: 3, max: 2_000_000, usage: USAGE })
const waitsForClosing = flags.offline || flags.broadcast
const idleSeconds = wholeNumber(flags.idle ?? (waitsForClosing ? '90' : '30'), { min: 0, max: 600, usage: USAGE })
const modes = [flags.failover, flags.reconnect, flags.heap, flags.offline, flags.broadcast]
if (modes.filter((isChosen) => isChosen).length > 1) stop(USAGE)

// Installed nodes run from the bundle, which starts faster and takes less memory than the sources.
useBundle({ isAsShipped: true })
if (flags.heap) await measureHeap(clients('10000'), idleSeconds)
else if (flags.offline) await runOffline(clients('100000'), idleSeconds)
else if (flags.broadcast)
  await runBroadcast(clients('100000'), idleSeconds, {
    isBrief: flags.brief,
    isSampleOnly: flags['sample-only'],
    isPreloaded: flags.preload,
  })
else if (flags.failover) {
  const filesMax = Number(execFileSync('sh', ['-c', 'ulimit -Hn'], { encoding: 'utf8' })) || Number.MAX_SAFE_INTEGER
  await runFailover(clients('100000'), Math.floor(2 * filesMax * CLIENT_FILES_SHARE))
} else if (flags.reconnect || flags.persistent) await runReconnect(clients('50000'), flags.persistent, idleSeconds)
else {
  const peers = flags.rabbitmq ? (['mosquitto', 'rabbitmq'] as const) : (['mosquitto'] as const)
  await compareCosts(clients('10000'), flags.alone ? [] : peers, idleSeconds)
}
