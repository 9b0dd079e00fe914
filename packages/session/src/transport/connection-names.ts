/** The names under which a connection appears in lists, logs and the history of refusals. */

import type { ConnectionFacts } from '@warren/broker'
import { NAME_BYTES_MAX } from '@warren/model'
import type { BrokerContext } from '../node/broker-context.ts'
import type { ClientTransport } from './transport.ts'

/** A connection without a socket is named after its node and serial, like RabbitMQ's direct connections. */
export function nameOf(
  { facts }: ClientTransport,
  { nodeId, incarnation, metadata }: BrokerContext,
  serial: number,
): string {
  if (facts.peerPort > 0) return `${facts.peerHost}:${facts.peerPort} -> ${facts.host}:${facts.port}`
  return `<${metadata.current.member(nodeId)?.name ?? nodeId}.${incarnation}.${serial}.0>`
}

/** The name or id that the client has given itself, or an empty text. */
export function clientNameOf({
  clientProperties,
  details,
}: Pick<ConnectionFacts, 'clientProperties' | 'details'>): string {
  const property = clientProperties.find(({ name }) => name === 'connection_name')?.value
  const name = property?.type === 'longstr' ? property.value : (details?.['client_id'] ?? details?.['container_id'])
  // The copy is needed because a slice of a string keeps the whole string in memory.
  return typeof name === 'string' ? [...name.slice(0, NAME_BYTES_MAX)].join('') : ''
}
