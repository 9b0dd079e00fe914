/** Packets that end the connection. */
import { expect } from 'vitest'
import type { MqttWorld } from '../test-client.ts'
import { type Case, type Field, noProperties, raw, type Statements } from './statements.ts'

const MALFORMED = 0x81
const PROTOCOL_ERROR = 0x82
const FILTER_INVALID = 0x8f
const TOPIC_INVALID = 0x90
const NOT_UTF8 = [0, 2, 0xc3, 0x28]
const ID = [0, 1]

/** `none` is the empty properties of the version. */
type Packets = (none: number[]) => readonly (readonly number[])[]

/** Each packet, sent by a connected client, closes that connection alone. What follows it is not processed. */
function afterConnect(title: string, statements: Statements, code: number, packets: Packets): Case {
  const run = async (world: MqttWorld) => {
    const bystander = await world.subscriber('#')
    for (const packet of packets(noProperties(world))) {
      const client = await world.connect()
      client.bytes([...packet, ...client.encode({ cmd: 'publish', topic: 'late', payload: '' })])
      await client.expectClosed(code)
    }
    await world.publish('still', 'served')
    expect(await bystander.messages()).toEqual(['still served'])
  }
  return [`${title} closes the connection`, statements, run]
}

/** Each list has the flags and the payload of a CONNECT. MQTT 3.1.1 has no return code for it. */
function inConnect(title: string, statements: Statements, code: number, forms: (none: number[]) => Field[][]): Case {
  const run = async (world: MqttWorld) => {
    const none = noProperties(world)
    for (const [flags, ...payload] of forms(none)) {
      const client = world.dial()
      client.bytes(raw(0x10, 'MQTT', world.version, flags, [0, 0], none, ...payload))
      await client.expectClosed(code, 'connack')
    }
  }
  return [`a CONNECT with ${title} is refused`, statements, run]
}

const both = (statements: string): Statements => ({ 4: statements, 5: statements })

export const MALFORMED_CASES: readonly Case[] = [
  afterConnect(
    'ill-formed UTF-8 in a topic',
    { 4: '1.5.3-1 3.3.2-1 4.8.0-1', 5: '1.5.4-1 3.3.2-1 3.14.4-1..2 4.13.1-1 4.13.2-1' },
    MALFORMED,
    (none) => [NOT_UTF8, [0, 3, 0xed, 0xa0, 0x80], [0, 2, 0xc0, 0xaf]].map((topic) => raw(0x30, topic, none)),
  ),
  afterConnect('U+0000 in a topic or filter', { 4: '1.5.3-2 4.7.3-2', 5: '1.5.4-2 4.7.3-2' }, MALFORMED, (none) => [
    raw(0x30, 'a\0', none),
    raw(0x82, ID, none, 'a\0', 0),
  ]),
  afterConnect('ill-formed UTF-8 in a filter', both('3.8.3-1 3.10.3-1'), MALFORMED, (none) => [
    raw(0x82, ID, none, NOT_UTF8, 0),
    raw(0xa2, ID, none, NOT_UTF8),
  ]),
  afterConnect('ill-formed UTF-8 in a property', { 5: '1.5.7-1 3.3.2-13 3.3.2-19' }, MALFORMED, () => [
    raw(0x30, 't', 8, 0x26, 'a', NOT_UTF8),
    raw(0x30, 't', 8, 0x26, NOT_UTF8, 'a'),
    raw(0x30, 't', 5, 0x08, NOT_UTF8),
    raw(0x30, 't', 5, 0x03, NOT_UTF8),
  ]),
  afterConnect('a length that is longer than necessary', { 5: '1.5.5-1' }, MALFORMED, () => [
    [0xc0, 0x80, 0x00],
    [0x30, 0x80, 0x80, 0x80, 0x80, 0x01],
    raw(0x30, 't', [0x80, 0x00]),
  ]),
  afterConnect('a PUBLISH without a property length', { 5: '2.2.2-1' }, MALFORMED, () => [raw(0x30, 't')]),
  afterConnect(
    'a wrong reserved flag',
    { 4: '2.2.2-1..2 3.6.1-1 3.8.1-1 3.10.1-1 3.14.1-1', 5: '2.1.3-1 3.6.1-1 3.8.1-1 3.10.1-1 3.14.1-1 3.15.1-1' },
    MALFORMED,
    (none) => [
      raw(0x41, ID),
      raw(0x60, ID),
      raw(0x80, ID, none, 't', 0),
      raw(0xa0, ID, none, 't'),
      ...[0xc1, 0xe1, 0xf1].map((first) => raw(first)),
    ],
  ),
  afterConnect('the packet identifier 0', { 4: '2.3.1-1', 5: '2.2.1-3' }, PROTOCOL_ERROR, (none) => [
    raw(0x32, 't', [0, 0], none),
    raw(0x82, [0, 0], none, 't', 0),
    raw(0xa2, [0, 0], none, 't'),
  ]),
  afterConnect('a second CONNECT', { 4: '3.1.0-2', 5: '3.1.0-2 3.2.0-2' }, PROTOCOL_ERROR, (none) => [
    raw(0x10, 'MQTT', 4 + none.length, 2, [0, 0], none, 'id'),
  ]),
  afterConnect('QoS 3, or DUP with QoS 0,', both('3.3.1-2 3.3.1-4'), MALFORMED, (none) => [
    raw(0x36, 't', ID, none),
    raw(0x38, 't', none),
  ]),
  afterConnect('a wildcard in a topic', { 4: '3.3.2-2 4.7.1-1', 5: '3.3.2-2 4.7.0-1' }, TOPIC_INVALID, (none) =>
    ['a/+', '#', 'a#b'].map((topic) => raw(0x30, topic, none)),
  ),
  afterConnect('an empty topic', both('4.7.3-1'), PROTOCOL_ERROR, (none) => [raw(0x30, '', none)]),
  afterConnect('a misplaced wildcard', { 4: '4.7.1-2..3 4.7.3-1', 5: '4.7.1-1..2 4.7.3-1' }, FILTER_INVALID, (none) =>
    ['a/#/b', 'a#', '##', 'a+', '+a/b', '++', ''].map((filter) => raw(0x82, ID, none, filter, 0)),
  ),
  afterConnect('an invalid shared subscription', { 5: '4.8.2-1..2' }, FILTER_INVALID, () =>
    ['$share//t', '$share/g', '$share/g/', '$share/+/t', '$share/g#/t'].map((filter) => raw(0x82, ID, 0, filter, 0)),
  ),
  afterConnect(
    'a packet without a filter',
    { 4: '3.8.3-3 3.10.3-2', 5: '3.8.3-2 3.10.3-2' },
    PROTOCOL_ERROR,
    (none) => [raw(0x82, ID, none), raw(0xa2, ID, none)],
  ),
  afterConnect('an invalid subscription option', { 4: '3.8.3-4', 5: '3.8.3-5' }, MALFORMED, (none) =>
    (none.length === 0 ? [0x03, 0x04, 0x80] : [0x40, 0x80]).map((options) => raw(0x82, ID, none, 't', options)),
  ),
  afterConnect('No Local on a shared subscription', { 5: '3.8.3-4' }, PROTOCOL_ERROR, () => [
    raw(0x82, ID, 0, '$share/g/t', 0x04),
  ]),
  afterConnect('a topic alias out of range', { 5: '3.2.2-17 3.3.2-8..9' }, 0x94, () =>
    [0, 17].map((alias) => raw(0x30, 't', 3, 0x23, [0, alias])),
  ),
  afterConnect('a wildcard in the response topic', { 5: '3.3.2-14' }, PROTOCOL_ERROR, () => [
    raw(0x30, 't', 4, 0x08, '#'),
  ]),
  afterConnect('a subscription identifier in a PUBLISH', { 5: '3.3.4-6' }, PROTOCOL_ERROR, () => [
    raw(0x30, 't', 2, 0x0b, 1),
  ]),
  afterConnect('an undefined reason code', { 5: '3.4.2-1 3.5.2-1 3.6.2-1 3.7.2-1 3.14.2-1' }, PROTOCOL_ERROR, () => [
    ...[0x40, 0x50, 0x62, 0x70].map((first) => raw(first, ID, 0x03)),
    raw(0xe0, 0x03),
  ]),
  afterConnect('AUTH', { 5: '4.12.0-7' }, PROTOCOL_ERROR, () => [raw(0xf0)]),
  afterConnect('the start of a packet above the limit', { 5: '3.2.2-15' }, 0x95, () => [
    [0x30, 0xff, 0xff, 0xff, 0x7f],
  ]),

  inConnect('the reserved flag', { 4: '3.1.2-3 3.1.4-1 3.2.2-6', 5: '3.1.2-3 3.1.4-1 3.14.0-1' }, MALFORMED, () => [
    [0x03, 'id'],
  ]),
  inConnect('a will flag and no will', both('3.1.2-9'), MALFORMED, () => [[0x06, 'id']]),
  inConnect(
    'parts of a will and no will flag',
    { 4: '3.1.2-11 3.1.2-13 3.1.2-15', 5: '3.1.2-11 3.1.2-13' },
    MALFORMED,
    (none) => [
      [0x0a, 'id'],
      [0x22, 'id'],
      [0x02, 'id', none, 'topic', 'payload'],
    ],
  ),
  inConnect('a will of QoS 3', { 4: '3.1.2-14', 5: '3.1.2-12' }, MALFORMED, (none) => [[0x1e, 'id', none, 't', 'p']]),
  inConnect('credentials that contradict the flags', { 4: '3.1.2-18..21', 5: '3.1.2-16..19' }, MALFORMED, () => [
    [0x02, 'id', 'guest'],
    [0x82, 'id'],
    [0x82, 'id', 'guest', 'guest'],
    [0xc2, 'id', 'guest'],
  ]),
  inConnect('a password and no user name', { 4: '3.1.2-22' }, MALFORMED, () => [[0x42, 'id', 'guest']]),
  inConnect('no client id', both('3.1.3-3'), MALFORMED, () => [[0x02]]),
  inConnect('ill-formed UTF-8', { 4: '3.1.3-4 3.1.3-10..11', 5: '3.1.3-4 3.1.3-11..12' }, MALFORMED, (none) => [
    [0x02, NOT_UTF8],
    [0x06, 'id', none, NOT_UTF8, 'payload'],
    [0xc2, 'id', NOT_UTF8, 'guest'],
  ]),
]
