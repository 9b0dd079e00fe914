import type { Protocol } from '@warren/session'
import { type Amqp10Config, Workspace } from '../links/link-host.ts'
import { Amqp10Connection, PROTOCOL_NAMES } from './connection.ts'

/** The protocol for one node. Its connections share their conversion buffers. */
export function amqp10Protocol(config: Amqp10Config): Protocol {
  const workspace = new Workspace()
  return {
    ...PROTOCOL_NAMES,
    title: 'AMQP 1.0',
    accept: (transport, broker) => new Amqp10Connection(broker, transport, config, workspace),
  }
}
