import { ByteWriter, encodeProperties } from '@warren/codec'
import type { Json } from '@warren/model'
import { expect, test } from 'vitest'
import { FROM_ADDRESS, FROM_EXCHANGE, shovelSettings, TO_ADDRESS } from '../../test-support/peers/shovel-setup.ts'
import { KEEP_PROTOCOL, readShovel, shovelFaults } from './shovel-parameter.ts'

const GOOD = { 'src-uri': 'amqp://', 'src-queue': 'a', 'dest-uri': 'amqp://h', 'dest-queue': 'b' }
const ENDING = 'src-delete-after should be a number greater than or equal to 0, "never" or "queue-length", actually was'

const faults = (value: Json) =>
  shovelFaults('mine', value, (vhost) => (vhost === '/' ? undefined : `not ${vhost}`)).map(({ reason }) => reason)

/** As RabbitMQ 3.10.8 answers. */
test.each<[Json, readonly string[]]>([
  [GOOD, []],
  [
    {},
    [
      "Must specify 'src-exchange' or 'src-queue'",
      'Key "dest-uri" not found in mine',
      'Key "src-uri" not found in mine',
    ],
  ],
  [{ ...GOOD, 'src-exchange': 'x' }, ["Cannot specify 'src-exchange' and 'src-queue'"]],
  [{ ...GOOD, 'dest-exchange': 'x' }, ["Cannot specify 'dest-exchange' and 'dest-queue'"]],
  [{ ...GOOD, 'ack-mode': 'no-ack', 'src-delete-after': 5 }, ["Cannot specify 'no-ack' and numerical 'delete-after'"]],
  [
    { ...GOOD, 'ack-mode': 'maybe' },
    ['ack-mode should be one of [<<"no-ack">>,<<"on-publish">>,<<"on-confirm">>], actually was <<"maybe">>'],
  ],
  [{ ...GOOD, foo: 1, bar: 'x' }, ['Unrecognised terms [{<<"bar">>,<<"x">>},{<<"foo">>,1}] in mine']],
  [{ ...GOOD, 'reconnect-delay': 'x' }, ['reconnect-delay should be a number, actually was <<"x">>']],
  [{ ...GOOD, 'src-delete-after': 'x' }, [`${ENDING} <<"x">>`]],
  [{ ...GOOD, 'src-delete-after': -1 }, [`${ENDING} -1`]],
  [{ ...GOOD, 'src-uri': 5 }, ['src-uri should be list, actually was 5']],
  [{ ...GOOD, 'src-uri': ['amqp://', 'junk:'] }, ['"junk:" not a valid URI: {{unexpected_uri_scheme,"junk"},"junk:"}']],
  [{ ...GOOD, 'src-uri': 'amqp:///other' }, ['not other']],
  [{ ...GOOD, 'dest-queue-args': { foo: 1 } }, ['Unrecognised terms [{<<"foo">>,1}] in dest-queue-args']],
  [{ ...GOOD, 'dest-queue-args': [] }, []],
  [
    { ...GOOD, 'dest-publish-properties': { priority: 'x', type: 5 } },
    ['type should be binary, actually was 5', 'priority should be a number, actually was <<"x">>'],
  ],
  [{ ...GOOD, 'dest-queue': 'x'.repeat(300) }, ['dest-queue should be less than 255 bytes, actually was 300']],
  [{ ...GOOD, 'dest-add-forward-headers': 'x' }, ['dest-add-forward-headers should be boolean, actually was <<"x">>']],
])('%j has the faults that RabbitMQ finds', (value, expected) => {
  expect(faults(value)).toEqual(expected)
})

test('an AMQP 1.0 end takes an address instead of a queue or exchange', () => {
  const ends = { 'src-uri': 'amqp://', 'dest-uri': 'amqp://', 'src-protocol': 'amqp10', 'dest-protocol': 'amqp10' }
  const good = { ...ends, 'src-address': '/queues/a', 'dest-address': '/queues/b' }
  expect(faults({ ...good, 'dest-properties': { subject: 's', creation_time: 1 } })).toEqual([])
  expect(faults(ends)).toEqual([expect.stringContaining('"dest-address"'), expect.stringContaining('"src-address"')])
  for (const wrong of [
    { 'src-queue': 'a' },
    { 'src-address': '' },
    { 'src-delete-after': 'queue-length' },
    { 'dest-properties': { group_sequence: -1 } },
    { 'dest-properties': { unknown: 'x' } },
    { 'dest-application-properties': { nested: [1] } },
  ])
    expect(faults({ ...good, ...wrong })).toHaveLength(1)
})

test('the protocol local of RabbitMQ 4 is taken for addresses of this cluster alone', () => {
  expect(faults({ ...GOOD, 'src-protocol': 'local' })).toEqual([])
  expect(faults({ ...GOOD, 'dest-protocol': 'local' })).toEqual([expect.stringContaining('without a host')])
})

test('older names of keys are obeyed, and the newer one comes first', () => {
  const legacy = { ...GOOD, 'prefetch-count': 5, 'delete-after': 3, 'add-forward-headers': true }
  expect(readShovel(legacy)).toMatchObject({ source: { prefetch: 5, endsAfter: 3 }, destination: { tellsWay: true } })
  expect(readShovel({ ...legacy, 'src-prefetch-count': 7 }).source.prefetch).toBe(7)
})

test('a timestamp that cannot be encoded is refused, and rounded down if it was stored earlier', () => {
  const value = { ...GOOD, 'dest-publish-properties': { timestamp: 1.5 } }
  expect(() => encodeProperties(readShovel(value).destination.properties, new ByteWriter())).not.toThrow()
  expect(faults(value)).toEqual(['timestamp should be an integer, actually was 1.5'])
})

test.each(['dest-exchange', 'dest-exchange-key'])('a %s that does not fit into a publish is refused', (key) => {
  const value = { 'src-uri': 'amqp://', 'src-queue': 'a', 'dest-uri': 'amqp://h', [key]: 'x'.repeat(256) }
  expect(faults(value)).toEqual([`${key} should be less than 255 bytes, actually was 256`])
})

test.each([
  FROM_EXCHANGE,
  { ...FROM_ADDRESS, 'src-delete-after': 5 },
  { 'src-delete-after': 0 },
  { 'src-delete-after': 'never' },
  { 'src-delete-after': 'queue-length', 'ack-mode': 'no-ack' },
  { 'reconnect-delay': 1, 'src-predeclared': true },
  { 'dest-queue': 'q'.repeat(255) },
  { 'dest-publish-properties': [] },
  { 'dest-publish-properties': { timestamp: 5 } },
  { 'dest-uri': 'amqp://h/closed' },
])('a shovel with %j passes validation', (changes) => {
  expect(faults(JSON.parse(JSON.stringify({ ...GOOD, ...changes })))).toEqual([])
})

test.each<[string, Json, string]>([
  ['src-protocol', 'mqtt', 'should be one of'],
  ['src-delete-after', 1.5, ENDING],
  ['dest-queue', 5, 'should be binary'],
  ['ack-mode', 5, 'should be binary'],
  ['src-uri', [], 'has no address'],
  ['src-uri', '', 'not a valid URI'],
  ['src-queue-args', '', 'not a list'],
  ['src-queue-args', [1], 'not a list'],
  ['dest-publish-properties', '', 'not a list'],
  ['dest-publish-properties', [1], 'not a list'],
  ['dest-publish-properties', { timestamp: 'now' }, 'should be a number'],
  ['src-queue-args', { a: 1, b: 2 }, '[{<<"a">>,1},{<<"b">>,2}]'],
])('%s with the value %j fails validation', (key, value, text) => {
  expect(faults({ ...GOOD, [key]: value })).toEqual([expect.stringContaining(text)])
})

test('null is refused as a shovel definition', () => {
  expect(faults(null)).toEqual([expect.stringContaining('mine not a list')])
})

test('an AMQP 1.0 destination always uses confirms', () => {
  expect(shovelSettings({ ...TO_ADDRESS, 'ack-mode': 'no-ack' }).ackMode).toBe('on-confirm')
})

test.each([
  [20, 20],
  [null, undefined],
])('the delivery limit %s of a migration is read as %s', (limit, deliveryLimit) => {
  expect(shovelSettings({ [KEEP_PROTOCOL]: { 'delivery-limit': limit } }).keepsProtocol).toEqual({
    inspects: false,
    deliveryLimit,
  })
})
