import { longstr } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { fromBasicProperties, toBasicProperties } from './property-conversion.ts'

const AMQP10 = 'message/vnd.rabbitmq.amqp'
const text = (bytes: number) => 'x'.repeat(bytes)
const header = (name: string, value) => ({ headers: [{ name, value }] })
const toAmqp = (properties) => toBasicProperties(properties, 2, false)
const toMqtt = (properties) => fromBasicProperties(properties, { exchange: 'amq.topic', sparkplug: false })

describe('from MQTT to AMQP 0-9-1', () => {
  test.each([
    ['a content type of 255 bytes is kept', { contentType: text(255) }, { contentType: text(255) }],
    ['a longer content type is omitted', { contentType: text(256) }, {}],
    ['the content type of AMQP 1.0 becomes the type', { contentType: AMQP10 }, { type: 'amqp-1.0' }],
    [
      'correlation data of 255 bytes becomes the id',
      { correlationData: Buffer.from(text(255)) },
      { correlationId: text(255) },
    ],
    [
      'longer correlation data becomes a header',
      { correlationData: Buffer.from(text(256)) },
      header('x-correlation-id', expect.anything()),
    ],
    ['a user property with a long name is omitted', { userProperties: [[text(256), 'v']] }, {}],
  ])('%s', (_, properties, expected) => {
    expect(toAmqp(properties)).toEqual({ deliveryMode: 2, ...expected })
  })

  test.each([
    [0, ['a', 'b']],
    [1, ['a']],
  ])('headers that exceed 96 KiB by %i bytes are limited to %j', (excess, names) => {
    const half = 48 * 1024 - 7 // The name, the type and the two lengths take 7 bytes.

    const { headers } = toAmqp({
      userProperties: [
        ['a', text(half)],
        ['b', text(half + excess)],
      ],
    })

    expect(headers.map(({ name }) => name)).toEqual(names)
  })
})

describe('from AMQP 0-9-1 to MQTT', () => {
  test.each([
    ['the type of AMQP 1.0 becomes the content type', { type: 'amqp-1.0' }, { contentType: AMQP10 }],
    ['the correlation id becomes the data', { correlationId: 'id' }, { correlationData: Buffer.from('id') }],
    [
      'the correlation header becomes only the data',
      header('x-correlation-id', longstr('id')),
      { correlationData: Buffer.from('id') },
    ],
    [
      'an address in the MQTT exchange becomes the response topic',
      { replyTo: '/exchanges/amq%2Etopic/a.%C3%A9' },
      { responseTopic: 'a/é' },
    ],
    ['an address in another exchange is omitted', { replyTo: '/exchanges/other/a' }, {}],
    ["the broker's client id header is omitted", header('x-opt-mqtt-client-id', longstr('device')), {}],
    ['a header with U+0000 in its name is omitted', header('a\0', longstr('v')), {}],
    ['a header that is not UTF-8 is omitted', header('a', { ...longstr(''), bytes: Buffer.of(0xff) }), {}],
    ['a header of 65,535 bytes is kept', header('a', longstr(text(65_535))), { userProperties: [['a', text(65_535)]] }],
  ])('%s', (_, properties, expected) => {
    expect(toMqtt(properties)).toEqual({ userProperties: [], ...expected })
  })

  test.each([
    [65_535, 65_535],
    [65_536, undefined],
  ])('a binary correlation header of %i bytes yields data of the length %s', (bytes, length) => {
    const { correlationData } = toMqtt(header('x-correlation-id', { type: 'binary', value: Buffer.alloc(bytes) }))

    expect(correlationData?.length).toBe(length)
  })
})
