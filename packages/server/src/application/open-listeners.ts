/** Builds the listener table from the configuration. A new protocol adds its rows here. */

import { AMQP_0_9_1 } from '@warren/amqp'
import type { Fence } from '@warren/platform'
import type { Broker } from '@warren/session'
import { ClientListeners } from '../listeners/client-listeners.ts'
import { PreLoginLimiter } from '../listeners/pre-login-limiter.ts'
import type { ListenerSpec } from '../listeners/tcp-listener.ts'
import type { ApplicationOptions } from './application.ts'

/** The listeners are not open yet. */
export function makeListeners(options: ApplicationOptions, broker: Broker, fence: Fence): ClientListeners {
  const { config, log } = options
  return new ClientListeners(listenerTable(options), {
    broker,
    fence,
    log: log.scope('connection'),
    preLoginLimiter: new PreLoginLimiter(config.preLoginLimits),
    proxyTimeoutMs: config.isProxied ? config.handshakeTimeoutMs : undefined,
  })
}

function listenerTable({ config, clientTls: keeper }: ApplicationOptions): readonly ListenerSpec[] {
  const protocol = AMQP_0_9_1
  const plain = config.amqpListeners.map((address) => ({ protocol, address, setting: '--amqp-port' }))
  if (keeper === undefined) return plain
  const tls = { keeper, handshakeMs: config.tlsHandshakeMs, userName: config.certificateName }
  return [...plain, ...config.tlsListeners.map((address) => ({ protocol, address, tls, setting: 'listeners.ssl' }))]
}
