/** The ports for AMQP clients as the configuration has them, with TLS and without. */
import type { Broker } from '@warren/amqp'
import type { Fence } from '@warren/platform'
import { ClientListeners, type ListenerAddress } from '../listeners/client-listeners.ts'
import { PreLoginLimiter } from '../listeners/pre-login-limiter.ts'
import type { ApplicationOptions } from './application.ts'

/** Closed as yet. */
export function makeListeners(options: ApplicationOptions, broker: Broker, fence: Fence): ClientListeners {
  const { config, log } = options
  return new ClientListeners(listenerAddresses(options), {
    broker,
    fence,
    log: log.scope('connection'),
    preLoginLimiter: new PreLoginLimiter(config.preLoginLimits),
    proxyTimeoutMs: config.isProxied ? config.handshakeTimeoutMs : undefined,
  })
}

function listenerAddresses({ config, clientTls: keeper }: ApplicationOptions): readonly ListenerAddress[] {
  if (keeper === undefined) return config.amqpListeners
  const tls = { keeper, handshakeMs: config.tlsHandshakeMs, userName: config.certificateName }
  return [...config.amqpListeners, ...config.tlsListeners.map((address) => ({ ...address, tls }))]
}
