import { Code, described, STORED_CONTENT } from '@warren/amqp10'
import { mapLookup } from '@warren/amqp10-codec'
import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { type BasicScript, refusal } from '../../test-support/peers/basic-peer.ts'
import { PeerNetwork } from '../../test-support/peers/peer-network.ts'
import {
  AMQP10_MESSAGE,
  FROM_ADDRESS,
  FROM_EXCHANGE,
  STATIC_OPTIONS,
  shovelSettings,
  startedRun,
  TO_ADDRESS,
  TO_EXCHANGE,
} from '../../test-support/peers/shovel-setup.ts'
import type { Amqp10Destination } from '../amqp10/amqp10-destination.ts'
import { Amqp10Source } from '../amqp10/amqp10-source.ts'
import { InspectingSource } from '../amqp10/inspecting-source.ts'
import { Rotation } from '../amqp10/rotation.ts'
import { Tally } from '../carrying/tally.ts'
import { PASSIVE } from '../client/channel-calls.ts'
import { ClientConnection } from '../client/client-connection.ts'
import { KEEP_PROTOCOL } from '../parameters/shovel-parameter.ts'
import { openDestination, openSource } from './shovel-ends.ts'

const KEEPS = { [KEEP_PROTOCOL]: {} }
const NO_QUEUES: BasicScript = { 'queue.declare': ({ passive }) => (passive ? refusal(404, 'NOT_FOUND') : undefined) }

test('missing queues are declared as durable, with their arguments', async () => {
  const queueArguments = { 'x-queue-type': 'quorum' }
  const { source, destination } = await startedRun({
    script: NO_QUEUES,
    definition: { 'dest-queue-args': queueArguments },
  })

  expect(source.received('queue.declare').at(-1)).toMatchObject({ queue: 'in', durable: true, arguments: [] })
  expect(destination.received('queue.declare').at(-1)).toMatchObject({
    queue: 'out',
    durable: true,
    arguments: plainToTable(queueArguments),
  })
  expect(destination.received('exchange.declare')).toEqual([])
})

test.each([
  ['src-predeclared', 'source'],
  ['dest-predeclared', 'destination'],
])('with %s a missing queue fails the run', async (key, side) => {
  const { owner } = await startedRun({ script: NO_QUEUES, definition: { [key]: true } })
  expect(owner.ended.mock.calls).toMatchObject([[{ reason: `${side}: NOT_FOUND` }]])
})

test('a source exchange is read through an exclusive queue', async () => {
  const { source } = await startedRun({ definition: FROM_EXCHANGE })
  expect(source.received('queue.declare')).toMatchObject([{ queue: '', exclusive: true }])
  expect(source.received('queue.bind')).toMatchObject([{ queue: 'amq.gen-1', exchange: 'in-x', routingKey: 'in-key' }])
  expect(source.received('basic.consume')).toMatchObject([{ queue: 'amq.gen-1' }])
})

test.each([
  ['exists', undefined, 5, []],
  ['may not be inspected', refusal(403), 5, []],
  ['is missing', refusal(404), 5, ["destination: NOT_FOUND - no exchange 'out-x' in vhost 'to'"]],
  ['is missing for a shovel that never retries', refusal(404), 0, []],
  ['cannot be checked', 'cut', 5, ['destination: connection reset']],
] as const)(
  'a destination exchange that %s decides whether the source is opened',
  async (_, response, delay, reasons) => {
    const { owner, source } = await startedRun({
      definition: { ...TO_EXCHANGE, 'reconnect-delay': delay },
      script: { 'exchange.declare': () => response },
    })
    expect(owner.ended.mock.calls.map(([{ reason }]) => reason)).toEqual(reasons)
    expect(source !== undefined, 'opened').toBe(reasons.length === 0)
  },
)

test('a static shovel runs its declarations, and an empty name means the last declared queue', async () => {
  const declare = { ...PASSIVE, passive: false, queue: '' }
  const binding = {
    kind: 'queue.bind',
    queue: '',
    exchange: 'x',
    routingKey: '',
    noWait: false,
    arguments: [],
  } as const
  const { source, destination } = await startedRun({
    definition: { 'src-queue': '' },
    static: { ...STATIC_OPTIONS, sourceDeclarations: [declare, binding], destinationDeclarations: [binding] },
  })

  expect(source.received('basic.consume')).toMatchObject([{ queue: 'amq.gen-1' }])
  expect(destination.received('queue.bind')).toMatchObject([binding])
})

test.each([
  ['on-confirm', 1, 1],
  ['on-publish', 0, 1],
  ['no-ack', 0, 0],
])('%s needs %i confirm.select and %i basic.qos', async (mode, selects, limits) => {
  const { source, destination } = await startedRun({ definition: { 'ack-mode': mode } })
  expect(destination.received('confirm.select')).toHaveLength(selects)
  expect(source.received('basic.qos')).toHaveLength(limits)
})

test('a message moves between two AMQP 1.0 addresses', async () => {
  const { network, tally } = await startedRun({ definition: { ...FROM_ADDRESS, ...TO_ADDRESS } })
  const [destination, source] = network.amqp10
  destination.send('flow', { handle: 0, linkCredit: 1 })
  source.send('transfer', { handle: 0, deliveryId: 4 }, AMQP10_MESSAGE)
  const accepted = { isReceiver: true, settled: true, state: described(Code.accepted, []) }
  destination.send('disposition', { ...accepted, first: 0 })

  expect(destination.received('transfer')).toMatchObject([{ payload: expect.stringContaining('hello') }])
  expect(source.received('disposition')).toMatchObject([{ ...accepted, first: 4 }])
  expect(tally.confirmedOverAmqp10).toBe(1)
})

describe('a shovel that keeps the protocol of each message', () => {
  test.each([
    ['amqp:///from', false, Amqp10Source],
    ['amqp:///from', true, Amqp10Source],
    ['amqp://broker/from', false, ClientConnection],
    ['amqp://broker/from', true, InspectingSource],
  ])('the source %s, inspected: %s, gets the matching reader', async (uri, inspects, reader) => {
    const network = new PeerNetwork()
    const settings = shovelSettings({ ...KEEPS, 'src-uri': uri })
    const { source } = await network.complete(
      openSource(network.connections, settings, inspects ? new Rotation() : undefined),
    )
    expect(source).toBeInstanceOf(reader)
  })

  test.each([
    ['amqp:///from', true],
    ['amqp://broker/from', undefined],
  ])('%s is asked for stored content only if it is local', async (uri, expected) => {
    const { network } = await startedRun({
      definition: { ...KEEPS, 'src-uri': uri },
      past: { rotation: new Rotation() },
    })
    const [{ properties }] = network.amqp10[0].received('attach')
    expect(mapLookup(properties, STORED_CONTENT)?.value).toBe(expected)
  })

  test('an AMQP 0-9-1 message is published with AMQP 0-9-1', async () => {
    const { source, destination } = await startedRun({ definition: { ...KEEPS, 'src-uri': 'amqp://broker/from' } })
    source.deliver()
    expect(destination.bodies).toEqual(['m1'])
  })

  test('closing the destination closes the connections of both protocols', async () => {
    const network = new PeerNetwork()
    const opened = await network.complete(openDestination(network.connections, shovelSettings(KEEPS), new Tally()))
    await network.complete((opened.destination as Amqp10Destination).attach('/queues/out'))
    expect(network.openCount).toBe(2)

    opened.close()
    await network.pass()
    expect(network.openCount).toBe(0)
  })
})
