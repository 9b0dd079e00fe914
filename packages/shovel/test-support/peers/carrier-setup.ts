/** A carrier with real connections to two scripted brokers. */
import { plainToTable } from '@warren/codec'
import { vi } from 'vitest'
import { Carrier, type CarrierOptions } from '../../src/carrying/carrier.ts'
import { type PublishRules, ShovelPublisher } from '../../src/carrying/publisher.ts'
import { Tally } from '../../src/carrying/tally.ts'
import { type BasicPeer, type Delivery, tune } from './basic-peer.ts'
import { PeerNetwork } from './peer-network.ts'

export const FRAME_MAX = 8192
export const REDELIVERED: Delivery = { redelivered: true }
export const OVERSIZED: Delivery = { properties: { headers: plainToTable({ large: 'x'.repeat(FRAME_MAX) }) } }

/** By default it publishes to the default exchange, with the routing key of each delivery. */
export async function connectedCarrier(options: Partial<CarrierOptions> = {}, rules: Partial<PublishRules> = {}) {
  const network = new PeerNetwork({ 'connection.start-ok': () => tune(FRAME_MAX) })
  const { time } = network
  const connect = () => network.complete(network.connections.connect(['amqp://']))
  const ends = { source: await connect(), destination: await connect() }
  const tally = new Tally()
  const ended = vi.fn()
  const carrier = new Carrier({
    ...ends,
    publisher: new ShovelPublisher({
      exchange: '',
      routingKey: undefined,
      isMandatory: false,
      rewrite: undefined,
      ...rules,
    }),
    ackMode: 'on-confirm',
    limit: undefined,
    prefetch: 100,
    singleMessage: undefined,
    memory: network.parts.memoryOf('/'),
    timers: time,
    clock: time,
    tally,
    skipped() {},
    ended,
    ...options,
  })
  const [source, destination] = network.basic as [BasicPeer, BasicPeer]
  return { network, time, connect, ends, carrier, source, destination, tally, ended }
}
