/** Entry scripts and probes for RabbitMQ's image wait until epmd's port accepts connections. */
import { createServer } from 'node:net'
import type { Config } from '@warren/config'
import type { Log } from '@warren/kernel'

const EPMD_PORT = 4369
const DEFAULT_CLUSTER_PORT = 25_672

/**
 * In the image, accepts connections on that port and closes them unread. A node with another inter-node port may share the
 * host's network with RabbitMQ, which needs the real epmd. With inter-node certificates, no plain port is opened unasked.
 */
export function openEpmdPort(config: Config, log: Log): void {
  const { rabbitmqDirectories, clusterHost: host, clusterPort, interNodeTls } = config
  const isInImage = rabbitmqDirectories.length > 0
  if (!isInImage || clusterPort !== DEFAULT_CLUSTER_PORT || interNodeTls !== undefined) return
  createServer({ pauseOnConnect: true }, (socket) => socket.destroy())
    .on('error', ({ message }) => log.info('epmd port unavailable: scripts cannot wait for it', { reason: message }))
    .listen({ port: EPMD_PORT, host })
    .unref()
}
