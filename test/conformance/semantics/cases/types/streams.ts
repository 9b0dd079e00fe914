// Streams over AMQP 0-9-1.
import type { BasicProperties } from '@warren/codec'
import type { Actor } from '../../actor.ts'
import { acts, calls } from '../../case-forms.ts'
import * as Method from '../../methods.ts'
import type { Case } from '../../script.ts'

const { array, consume, long, qos, table } = Method
type Arguments = Parameters<typeof table>[0]

const FIRST = { 'x-stream-offset': 'first' }

function stream(more: Arguments = {}, facts: Method.QueueFacts = {}, name = 'q') {
  return Method.declareQueue(name, { durable: true, ...facts }, { 'x-queue-type': 'stream', ...more })
}

/** Each message is confirmed before the next is published, so that each has a chunk of its own. */
async function filled(a: Actor, messages: readonly BasicProperties[]): Promise<void> {
  await a.calls(stream(), Method.selectConfirms())
  for (const [index, properties] of messages.entries()) {
    a.publish(1, { routingKey: 'q', properties, body: `m${index}` })
    await a.confirms(1, index + 1, index + 1)
  }
}

function reads(name: string, messages: readonly BasicProperties[], given: Arguments, count: number): Case {
  return acts(name, async (a) => {
    await filled(a, messages)
    await a.calls(qos(10), consume('q', 't', {}, given))
    await a.take(1, count)
    await a.quiet()
  })
}

const THREE = [{}, {}, {}]
const OFFSETS: readonly (readonly [string, Arguments[string], number])[] = [
  ['first', 'first', 3],
  ['last', 'last', 1],
  ['next', 'next', 0],
  ['a byte', 1, 2],
  ['a long', long(2), 1],
  ['negative', -2, 3],
  ['beyond the end', 100, 0],
  ['an interval', '1h', 3],
  ['a past time', { type: 'timestamp', value: 1_000 }, 3],
  ['a future time', { type: 'timestamp', value: 8_000_000_000 }, 0],
]
const COLOURS = [{ 'x-stream-filter-value': 'red' }, { 'x-stream-filter-value': 'blue' }, {}].map((headers) => ({
  headers: table(headers),
}))

const reading: readonly Case[] = [
  reads('no offset', THREE, {}, 0),
  ...OFFSETS.map(([name, offset, count]) => reads(`offset: ${name}`, THREE, { 'x-stream-offset': offset }, count)),
  reads('a filter value', COLOURS, { ...FIRST, 'x-stream-filter': 'red' }, 1),
  reads('filter values', COLOURS, { ...FIRST, 'x-stream-filter': array('red', 'blue') }, 2),
  reads(
    'unfiltered messages too',
    COLOURS,
    { ...FIRST, 'x-stream-filter': 'blue', 'x-stream-match-unfiltered': true },
    2,
  ),
  acts('every settlement returns credit, and nothing is redelivered', async (a) => {
    await filled(a, [{}, {}, {}, {}])
    await a.calls(qos(1), consume('q', 't', { exclusive: true }, FIRST))
    for (const settlement of [Method.ack(1), Method.nack(2), Method.reject(3, false)]) {
      await a.take(1, 1)
      await a.quiet()
      a.send(1, settlement)
    }
    await a.take(1, 1)
  }),
  acts('deleting cancels the consumers, whatever its conditions', async (a, script) => {
    await filled(a, [{}])
    await a.calls(qos(1), consume('q', 't'))
    await (await script.client({ label: 'b' })).calls(Method.deleteQueue('q', { ifUnused: true, ifEmpty: true }))
    await a.take(1, 1)
  }),
]

const ALL_PROPERTIES: BasicProperties = {
  contentType: 'text/plain',
  contentEncoding: 'gzip',
  deliveryMode: 2,
  priority: 7,
  correlationId: 'urn:uuid:550e8400-e29b-41d4-a716-446655440000',
  replyTo: 'a/b c',
  expiration: '60000',
  messageId: 'id',
  timestamp: 1_700_000_000,
  type: 'order',
  userId: 'guest',
  appId: 'shop',
}
const SIMPLE_HEADERS = table({
  text: 'größe',
  byte: -1,
  int: 70_000,
  long: long(2 ** 40),
  flag: true,
  ratio: { type: 'double', value: 0.5 },
  time: { type: 'timestamp', value: 5 },
  nothing: { type: 'void' },
  'x-stream-offset': 'forged',
})
const NESTED = array(1, 'a', { type: 'table', value: table({ key: true }) })

const converting: readonly Case[] = [
  reads('all properties', [ALL_PROPERTIES], FIRST, 1),
  reads('simple headers', [{ headers: SIMPLE_HEADERS }], FIRST, 1),
  reads('nested headers with x-', [{ headers: table({ 'x-nested': NESTED, CC: array('other') }) }], FIRST, 1),
]

const refusing: readonly Case[] = [
  calls('consume without a prefetch limit', stream(), consume('q', 't')),
  calls('consume without acknowledgements', stream(), qos(1), consume('q', 't', { noAck: true })),
  calls('consume without either', stream(), consume('q', 't', { noAck: true })),
  calls('consume with a global prefetch limit', stream(), qos(1), qos(1, true), consume('q', 't')),
  calls('consume with a priority', stream(), qos(1), consume('q', 't', {}, { 'x-priority': 1 })),
  ...['1x', '3'].map((offset) =>
    calls(`offset ${offset} as text`, stream(), qos(1), consume('q', 't', {}, { 'x-stream-offset': offset })),
  ),
  calls('get', stream(), Method.get('q')),
  calls(
    'declare with a flag',
    stream({}, { durable: false }),
    stream({}, { exclusive: true }),
    stream({}, { autoDelete: true }),
  ),
  calls('declare without a name', stream({}, {}, '')),
  calls(
    'declare with an argument of queues',
    stream({ 'x-expires': 1000 }),
    stream({ 'x-max-length': 1 }),
    stream({ 'x-message-ttl': 1 }),
  ),
  calls(
    'declare with an invalid value',
    stream({ 'x-max-age': '1x' }),
    stream({ 'x-max-length-bytes': -1 }),
    stream({ 'x-initial-cluster-size': 0 }),
  ),
  calls('redeclare with another age', stream({ 'x-max-age': '1h' }), stream({ 'x-max-age': '60m' })),
]

export const STREAMS: readonly Case[] = [...reading, ...converting, ...refusing]
