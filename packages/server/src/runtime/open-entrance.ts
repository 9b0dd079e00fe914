/** The ports for AMQP clients as the configuration has them, with TLS and without. */
import type { Broker } from '@warren/amqp'
import { Strangers } from '../platform/entry/strangers.ts'
import type { Fence } from '../platform/fence.ts'
import type { ApplicationOptions } from './application.ts'
import { type Door, Entrance } from './entrance.ts'

/** Closed as yet. */
export function makeEntrance(options: ApplicationOptions, broker: Broker, fence: Fence): Entrance {
  const { config, log } = options
  return new Entrance(doorsOf(options), {
    broker,
    fence,
    log: log.scope('connection'),
    strangers: new Strangers(config.strangerLimits),
    proxyTimeoutMs: config.isProxied ? config.handshakeTimeoutMs : undefined,
  })
}

function doorsOf({ config, clientTls: keeper }: ApplicationOptions): readonly Door[] {
  if (keeper === undefined) return config.amqpListeners
  const tls = { keeper, handshakeMs: config.tlsHandshakeMs, userName: config.certificateName }
  return [...config.amqpListeners, ...config.tlsListeners.map((address) => ({ ...address, tls }))]
}
