// Measures the cost of MQTT sessions: on one node beside other brokers, in a mass reconnect, or through a node failure.
import { execFileSync } from 'node:child_process'
import { useBundle } from '@warren/testkit/nodes'
import { readFlags, stop, wholeNumber } from '../../../command-line.ts'
import { runFailover, runReconnect } from './cluster-runs.ts'
import { compareCosts } from './session-costs.ts'

const USAGE = `Usage: npm run bench -- devices [--clients N] [--idle SECONDS] [MODE]
  [--rabbitmq | --alone]      the costs of 10,000 sessions on one node, beside Mosquitto and on request RabbitMQ
  --reconnect [--persistent]  50,000 clients on three nodes reconnect at once
  --failover                  one of three nodes with 100,000 persistent sessions is killed
Memory is read after --idle seconds without traffic, by default 30. A node needs an open file for each of its
clients (ulimit -Hn). With --failover, the devices that two nodes cannot hold connect in turns.`
/** A node's own files and listeners, and the share that it keeps in reserve. */
const CLIENT_FILES_SHARE = 0.85

const flags = readFlags(USAGE, {
  clients: { type: 'string' },
  idle: { type: 'string', default: '30' },
  rabbitmq: { type: 'boolean', default: false },
  alone: { type: 'boolean', default: false },
  reconnect: { type: 'boolean', default: false },
  persistent: { type: 'boolean', default: false },
  failover: { type: 'boolean', default: false },
})
const clients = (byDefault: string): number =>
  wholeNumber(flags.clients ?? byDefault, { min: 3, max: 1_000_000, usage: USAGE })
const idleSeconds = wholeNumber(flags.idle, { min: 0, max: 600, usage: USAGE })
if (flags.failover && flags.reconnect) stop(USAGE)

// Installed nodes run from the bundle, which starts faster and takes less memory than the sources.
useBundle({ isAsShipped: true })
if (flags.failover) {
  const filesMax = Number(execFileSync('sh', ['-c', 'ulimit -Hn'], { encoding: 'utf8' })) || Number.MAX_SAFE_INTEGER
  await runFailover(clients('100000'), Math.floor(2 * filesMax * CLIENT_FILES_SHARE))
} else if (flags.reconnect || flags.persistent) await runReconnect(clients('50000'), flags.persistent, idleSeconds)
else {
  const peers = flags.rabbitmq ? (['mosquitto', 'rabbitmq'] as const) : (['mosquitto'] as const)
  await compareCosts(clients('10000'), flags.alone ? [] : peers, idleSeconds)
}
