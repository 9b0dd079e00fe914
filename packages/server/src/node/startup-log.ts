/** The lines of RabbitMQ's log that Testcontainers and scripts wait for. They match the text, so it has the values. */
import type { Log } from '@warren/kernel'
import type { ListenerSnapshot } from '@warren/operations'

const LISTENER_KINDS: Readonly<Record<string, string>> = { amqp: 'TCP', 'amqp/ssl': 'TLS (SSL)' }

/** Call once the node accepts clients, or has started as a standby node. */
export function logStartupComplete(log: Log, listeners: readonly ListenerSnapshot[], isStandby: boolean): void {
  for (const { protocol, interface: host, port } of listeners) {
    const kind = LISTENER_KINDS[protocol]
    if (kind !== undefined) log.info(`started ${kind} listener on ${host}:${port}`)
  }
  log.info(`Server startup complete; ${isStandby ? 'this standby node serves no clients' : 'accepting clients'}`)
}
