import { NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import { messageOf, RecordedOutput } from '../../test-support/packet-fields.ts'
import { ContentWriter } from './content-writer.ts'
import { DeliveryWriter } from './delivery-writer.ts'

const EXCHANGE = { exchange: 'amq.topic', sparkplug: false }
const DELIVERY = { packetId: 0, qos: 0, isDuplicate: false, retain: false, subscriptionIds: [], ttlLeftMs: NO_TTL }

function deliver(topics: readonly string[], { packetBytesMax = 1_000, ...delivery } = {}) {
  const recipient = { output: new RecordedOutput(), version: 5, topicAliasMax: 2, packetBytesMax }
  const writer = new DeliveryWriter(EXCHANGE)
  for (const topic of topics) {
    const { buffer, length } = new ContentWriter(EXCHANGE).write(messageOf(topic, { qos: 2 }), '')
    writer.write(recipient, { ...DELIVERY, ...delivery }, buffer, 0, length)
  }
  return recipient.output.packets()
}

const aliasOf = ({ properties }) => properties?.topicAlias

test('the first topics get an alias each, which replaces them in later packets', () => {
  const packets = deliver(['a', 'b', 'c', 'b', 'a', 'c'])

  expect(packets.map(({ topic }) => topic)).toEqual(['a', 'b', 'c', '', '', 'c'])
  expect(packets.map(aliasOf)).toEqual([1, 2, undefined, 2, 1, undefined])
})

test.each([
  [255, 1],
  [256, undefined],
])('the alias of a topic of %i bytes is %s', (bytes, alias) => {
  expect(deliver(['t'.repeat(bytes)]).map(aliasOf)).toEqual([alias])
})

test.each([
  [7, undefined],
  [9, undefined],
  [12, 1],
])('a packet of 7 bytes is sent under a Maximum Packet Size of %i, with the alias %s', (packetBytesMax, alias) => {
  expect(deliver(['t'], { packetBytesMax }).map(aliasOf)).toEqual([alias])
})

test('a message of QoS 0 never has the DUP flag (MQTT-3.3.1-2)', () => {
  expect(deliver(['t'], { isDuplicate: true })).toMatchObject([{ dup: false }])
})
