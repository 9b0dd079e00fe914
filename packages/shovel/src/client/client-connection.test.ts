import {
  type BasicProperties,
  ByteWriter,
  encodeBodyFrames,
  encodeContentHeader,
  encodeMethodFrame,
  type Method,
} from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { type BrokerAddress, parseBrokerAddress } from '../addresses/broker-address.ts'
import { Carrier, type CarrierOptions } from '../carrying/carrier.ts'
import { type PublishRules, ShovelPublisher } from '../carrying/publisher.ts'
import { StreamCursor } from '../carrying/stream-cursor.ts'
import { Tally } from '../carrying/tally.ts'
import type { StreamOwner } from './byte-stream.ts'
import { CARRYING, ClientConnection } from './client-connection.ts'

const nothing = (): void => undefined

/** A connection to a broker that the test plays. */
function scriptedBroker(timers: ManualTime) {
  const address = (parseBrokerAddress('amqp://') as { value: BrokerAddress }).value
  const written: Buffer[] = []
  const owners: StreamOwner[] = []
  const write = (bytes: Buffer): void => void written.push(Buffer.from(bytes))
  const pausing = (isPaused: boolean) => () => void Object.assign(stream, { isPaused })
  const stream = {
    write,
    unsentBytes: 0,
    isPaused: false,
    pause: pausing(true),
    resume: pausing(false),
    destroy: nothing,
  }
  const dial = (_: BrokerAddress, owner: StreamOwner) => {
    owners.push(owner)
    return stream
  }
  const connection = new ClientConnection(address, 'test', { dialer: { dial }, timers })
  const send = (bytes: Buffer): void => owners[0]?.received(bytes, bytes.length)
  return { connection, stream, written, send }
}

function frameOf(method: Method, channel = CARRYING): Buffer {
  const writer = new ByteWriter()
  encodeMethodFrame(method, channel, writer)
  return writer.toBuffer()
}

function delivery(deliveryTag: number, properties: BasicProperties = {}, bodyBytes = 0): Buffer {
  const header = new ByteWriter()
  encodeContentHeader(properties, bodyBytes, CARRYING, header)
  const address = { exchange: '', routingKey: 'q' }
  const method = frameOf({ kind: 'basic.deliver', consumerTag: 'c', deliveryTag, redelivered: false, ...address })
  return Buffer.concat([method, header.view()])
}

const ack = (deliveryTag: number, multiple = false): Buffer => frameOf({ kind: 'basic.ack', deliveryTag, multiple })
const headersOf = (bytes: number): BasicProperties => ({
  headers: [{ name: 'trace', value: { type: 'longstr', value: 'x'.repeat(bytes) } }],
})

function shovel(options: Partial<CarrierOptions> = {}, rewrite: PublishRules['rewrite'] = undefined) {
  const time = new ManualTime()
  const [source, destination, tally] = [scriptedBroker(time), scriptedBroker(time), new Tally()]
  const events: (string | undefined)[] = []
  new Carrier({
    source: source.connection,
    destination: destination.connection,
    publisher: new ShovelPublisher({ exchange: undefined, routingKey: undefined, isMandatory: false, rewrite }),
    ackMode: 'on-confirm',
    limit: undefined,
    prefetch: 10,
    singleMessage: undefined,
    memory: { lease: () => ({ resize() {}, release() {} }), isFull: () => false },
    timers: time,
    clock: time,
    tally,
    skipped: () => events.push('skipped'),
    ended: (reason) => events.push(reason),
    ...options,
  })
  return { source, destination, tally, events }
}

test.each<[CarrierOptions['ackMode'], number, PublishRules['rewrite']]>([
  ['on-confirm', 200_000, undefined],
  ['on-publish', 200_000, undefined],
  ['on-confirm', 10, ({ headers }) => (headers === undefined ? {} : headersOf(200_000))],
])(
  '%s: a message whose properties exceed frame_max stays at the source, and the others move (%#) (SHOVEL-1, SHOVEL-6)',
  (ackMode, bytes, rewrite) => {
    const { source, destination, tally, events } = shovel({ ackMode }, rewrite)
    source.send(Buffer.concat([delivery(1), delivery(2, headersOf(bytes)), delivery(3)]))
    destination.send(ack(3, true))
    expect(events).toEqual(['skipped'])
    expect(Buffer.concat(source.written)).toEqual(Buffer.concat([ack(1), ack(3)]))
    expect(tally).toMatchObject({ confirmed: 2, open: 0 })
    expect(Buffer.concat(destination.written).length).toBeLessThan(4_096)
  },
)

/** The second of three messages with an offset is too large. */
function withOversizedOffset(mayBeStream: boolean) {
  const cursor = new StreamCursor(undefined, new ManualTime())
  const ends = shovel({ cursor, mayBeStream })
  for (const tag of [1, 2, 3]) {
    const offset = { name: 'x-stream-offset', value: { type: 'long', value: 10 + tag } } as const
    ends.source.send(delivery(tag, { headers: [offset, ...(headersOf(tag === 2 ? 200_000 : 1).headers ?? [])] }))
  }
  return { ...ends, cursor }
}

test('a stream is not moved past a message whose properties exceed frame_max (SHOVEL-6, SHOVEL-8)', () => {
  const { source, destination, events, cursor } = withOversizedOffset(true)
  expect([events, destination.written.length]).toEqual([[], 1])
  destination.send(ack(1))
  expect(events).toEqual([expect.stringMatching(/offset 12 .* frame_max/)])
  expect([cursor.position?.offset, Buffer.concat(source.written)]).toEqual([12, ack(1)])
})

test('such a message does not block a queue, although it has an offset', () => {
  const { source, destination, events } = withOversizedOffset(false)
  destination.send(ack(3, true))
  expect([events, Buffer.concat(source.written)]).toEqual([['skipped'], Buffer.concat([ack(1), ack(3)])])
})

test('data that follows a protocol error is ignored', () => {
  const { source, events } = shovel()
  const unexpectedBody = Buffer.from('03000100000000ce', 'hex')
  source.send(Buffer.concat([unexpectedBody, ack(1)]))
  source.send(ack(2))
  expect(events).toEqual([expect.stringContaining('unexpected content frame')])
})

test.each([
  ['a truncated basic.deliver', Buffer.from('01000100000005003c003cffce', 'hex')],
  ['a body of 1 TB', delivery(1, {}, 1e12)],
])('%s ends the connection', (_, bytes) => {
  const { source, events } = shovel()
  source.send(bytes)
  expect(events).toEqual([expect.stringContaining('protocol error from the broker')])
})

test('a confirm of more messages than were published is ignored', () => {
  const { source, destination, tally } = shovel({ limit: 5 })
  source.send(delivery(1))
  destination.send(ack(2 ** 50, true))
  expect(tally.confirmed).toBe(0)
})

test('a frame_max below the minimum of the protocol is refused', async () => {
  const { connection, send } = scriptedBroker(new ManualTime())
  const opened = connection.open()
  const start = { versionMajor: 0, versionMinor: 9, serverProperties: [], mechanisms: 'PLAIN', locales: 'en_US' }
  send(frameOf({ kind: 'connection.start', ...start }, 0))
  await new Promise(setImmediate)
  send(frameOf({ kind: 'connection.tune', channelMax: 0, frameMax: 8, heartbeat: 0 }, 0))
  await expect(opened).rejects.toThrow("the broker's frame_max of 8 is below the minimum")
})

test.each([false, true])('buffers are charged until the link ends, and are smaller if memory is full: %s', (isFull) => {
  let charged = 0
  const lease = { resize: (bytes) => (charged = bytes), release: () => (charged = 0) }
  const { source, destination } = shovel({ memory: { lease: () => lease, isFull: () => isFull } })
  const body = new ByteWriter()
  encodeBodyFrames(Buffer.alloc(500_000), CARRYING, 100_000, body)
  const message = (tag: number) => Buffer.concat([delivery(tag, {}, 500_000), body.view()])
  source.send(message(1).subarray(0, 400_000))
  expect(charged).toBeGreaterThanOrEqual(300_000)
  expect(source.stream.isPaused).toBe(false)
  destination.stream.unsentBytes = 500_000
  source.send(message(1).subarray(400_000))
  expect([charged, source.stream.isPaused]).toEqual([500_000, isFull])
  destination.stream.unsentBytes = 0
  destination.send(ack(1))
  expect([charged, source.stream.isPaused]).toEqual([0, false])
  source.send(message(2).subarray(0, 400_000))
  destination.send(Buffer.from('03000100000000ce', 'hex'))
  expect(charged).toBe(0)
})
