/** Checks the codec against mqtt-packet, and the text check against Node's. */

import { isUtf8 } from 'node:buffer'
import { NodeMemory } from '@warren/resources'
import * as fc from 'fast-check'
import mqttPacket from 'mqtt-packet'
import { expect, test } from 'vitest'
import { InputBuffer } from '../../../session/src/transport/input-buffer.ts'
import { ContentWriter } from '../content/content-writer.ts'
import { DeliveryWriter } from '../content/delivery-writer.ts'
import { readAckReason, readSubscribe, readUnsubscribe } from './client-packets.ts'
import { readConnect, readProtocolLevel } from './connect-packet.ts'
import { isText, MqttFieldReader } from './field-reader.ts'
import { MessageView } from './message-view.ts'
import { PacketIntake } from './packet-intake.ts'
import { encodeConnack, encodeFilterAck } from './server-packets.ts'

const versions = fc.constantFrom(3, 4, 5)
const texts = fc.string({ unit: 'binary', maxLength: 20 }).map((text) => text.replaceAll('\0', ''))
const topics = fc.string({ unit: fc.constantFrom(...'ab/.*$ é😀'), minLength: 1, maxLength: 60 })
const binaries = fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes))
const ids = fc.integer({ min: 1, max: 65_535 })
const qoses = fc.constantFrom(0, 1, 2)
/** The sizes at which a length gets longer, the body is no longer copied, or needs another frame. */
const payloads = fc.oneof(
  { weight: 9, arbitrary: binaries },
  fc.constantFrom(16_370, 65_535, 65_536, 131_064, 131_065, 300_000).map((bytes) => Buffer.alloc(bytes, 'payload')),
)
const messageProperties = fc.record(
  {
    payloadFormatIndicator: fc.boolean(),
    contentType: texts,
    responseTopic: topics,
    correlationData: binaries,
    userProperties: fc.dictionary(fc.constantFrom('z', 'a', 'CC', 'é'.repeat(200)), texts.filter(Boolean), {
      minKeys: 1,
    }),
  },
  { requiredKeys: [] },
)

/** Passes the packet to `PacketIntake` in two parts, and decodes it with `read`. */
function decode(packet, protocolVersion, read, cut = 0) {
  const bytes = mqttPacket.generate(packet, { protocolVersion })
  const decoded = []
  const handler = {
    packet: (first, buffer, start, end) => decoded.push(read(new MqttFieldReader().begin(buffer, start, end), first)),
    packetBegun: () => {},
    failed: (error) => decoded.push(error),
  }
  const intake = new PacketIntake(handler, bytes.length, new InputBuffer(new NodeMemory().open()))
  for (const part of [bytes.subarray(0, cut), bytes.subarray(cut)]) intake.receive(part, part.length)
  expect(decoded).toHaveLength(1)
  return decoded[0]
}

function parse(bytes, protocolVersion) {
  const parsed = []
  const parser = mqttPacket.parser({ protocolVersion })
  parser.on('packet', (packet) => parsed.push(packet))
  expect([parser.parse(bytes), parsed.length]).toEqual([0, 1])
  return parsed[0]
}

/** An output with exactly the capacity that was reserved. */
function collectingOutput(chunks) {
  return {
    reserve(bytes) {
      Object.assign(this, { buffer: Buffer.alloc(bytes), offset: 0 })
    },
    advance(bytes) {
      chunks.push(this.buffer.subarray(this.offset, this.offset + bytes))
      this.offset += bytes
    },
    appendView: (view) => chunks.push(view),
  }
}

test('a PUBLISH that is stored and delivered equals the original, in any pair of versions', async () => {
  const [contentWriter, deliveryWriter] = [
    new ContentWriter({ exchange: 'x', sparkplug: false }),
    new DeliveryWriter(false),
  ]
  const messages = fc.record({ topic: topics, payload: payloads, qos: qoses, retain: fc.boolean(), messageId: ids })
  await fc.assert(
    fc.property(
      messages,
      messageProperties,
      versions,
      versions,
      fc.nat(9),
      (message, properties, from, version, cut) => {
        const read = (reader, first) => {
          const view = new MessageView()
          view.readPublish(first, reader, from)
          return { ...view, content: contentWriter.write(view, '').view() }
        }
        const { content, qos, retain, packetId } = decode({ cmd: 'publish', ...message, properties }, from, read, cut)
        const chunks = []
        const recipient = { output: collectingOutput(chunks), version, packetBytesMax: 1e6, topicAliasMax: 0 }
        const delivery = { packetId, qos, retain, isDuplicate: false, subscriptionIds: [], ttlLeftMs: -1 }
        deliveryWriter.write(recipient, delivery, content, 0, content.length)
        const expected = { cmd: 'publish', ...message, properties: from === 5 ? properties : {} }
        expect(Buffer.concat(chunks).equals(mqttPacket.generate(expected, { protocolVersion: version }))).toBe(true)
      },
    ),
    { numRuns: 300 },
  )
})

test('CONNECT is decoded as mqtt-packet encodes it', async () => {
  const wills = fc.record({ topic: topics, payload: binaries, qos: qoses, retain: fc.boolean() })
  const connects = fc.record({
    clientId: topics,
    clean: fc.boolean(),
    keepalive: ids,
    username: texts,
    password: binaries,
    will: wills,
  })
  await fc.assert(
    fc.property(connects, versions, ids, (connect, protocolVersion, receiveMaximum) => {
      const bridgeMode = protocolVersion < 5 && connect.clean
      const protocolId = protocolVersion === 3 ? 'MQIsdp' : 'MQTT'
      const packet = {
        cmd: 'connect',
        protocolId,
        protocolVersion,
        bridgeMode,
        properties: { receiveMaximum },
        ...connect,
      }
      const read = (reader) => [readProtocolLevel(reader), readConnect(reader, protocolVersion)]
      const [level, { will, ...decoded }] = decode(packet, protocolVersion, read)
      expect(level).toEqual({ version: protocolVersion, isBridge: bridgeMode })
      expect(decoded).toEqual({
        clientId: connect.clientId,
        cleanStart: connect.clean,
        keepAliveSeconds: connect.keepalive,
        properties: protocolVersion === 5 ? { receiveMaximum } : {},
        user: connect.username,
        password: connect.password,
      })
      const topic = will.topic.toString('utf8', will.topicStart, will.topicEnd)
      const payload = will.payload.subarray(will.payloadStart, will.payloadEnd)
      expect({ topic, payload, qos: will.qos, retain: will.retain }).toEqual(connect.will)
    }),
  )
})

test('SUBSCRIBE, UNSUBSCRIBE and acknowledgements are decoded as mqtt-packet encodes them', async () => {
  const options = fc.record({ topic: topics, qos: qoses, nl: fc.boolean(), rap: fc.boolean(), rh: qoses })
  const subscriptionIds = fc.integer({ min: 1, max: 268_435_455 })
  await fc.assert(
    fc.property(fc.array(options, { minLength: 1 }), ids, subscriptionIds, (subscriptions, messageId, id) => {
      const subscribe = { cmd: 'subscribe', messageId, subscriptions, properties: { subscriptionIdentifier: id } }
      const filters = subscriptions.map(({ topic, qos, nl, rap, rh }) => ({
        filter: topic,
        qos,
        noLocal: nl,
        retainAsPublished: rap,
        retainHandling: rh,
        id,
      }))
      expect(decode(subscribe, 5, (reader) => readSubscribe(reader, 5))).toEqual({ packetId: messageId, filters })
      const unsubscriptions = subscriptions.map(({ topic }) => topic)
      const unsubscribe = decode({ cmd: 'unsubscribe', messageId, unsubscriptions }, 4, (reader) =>
        readUnsubscribe(reader, 4),
      )
      expect(unsubscribe).toEqual({ packetId: messageId, filters: unsubscriptions })
      const ack = { cmd: 'pubrec', messageId, reasonCode: 0x97, properties: { reasonString: unsubscriptions[0] } }
      expect(decode(ack, 5, (reader, first) => [reader.packetId(), readAckReason(first, reader, 5)])).toEqual([
        messageId,
        0x97,
      ])
    }),
  )
})

test('mqtt-packet decodes CONNACK and SUBACK', async () => {
  await fc.assert(
    fc.property(
      topics,
      ids,
      fc.array(qoses, { minLength: 1, size: 'max', maxLength: 200 }),
      versions,
      (assigned, id, granted, version) => {
        const connack = parse(encodeConnack(5, 0, true, { assignedClientId: assigned, topicAliasMaximum: id }), 5)
        const properties = { assignedClientIdentifier: assigned, topicAliasMaximum: id }
        expect(connack).toMatchObject({ sessionPresent: true, reasonCode: 0, properties })
        expect(parse(encodeFilterAck(0x90, version, id, granted), version)).toMatchObject({ messageId: id, granted })
      },
    ),
  )
})

test('a string is valid exactly if it is UTF-8 without U+0000', () => {
  const edges = [
    0, 0x41, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc1, 0xc2, 0xdf, 0xe0, 0xed, 0xef, 0xf0, 0xf4, 0xf5,
  ]
  const disagreements = []
  const bytes = new Uint8Array(4)
  for (let n = 0; n < edges.length ** 4; n += 1) {
    for (let i = 0; i < 4; i += 1) bytes[i] = edges[Math.floor(n / edges.length ** i) % edges.length]
    if (isText(bytes, 0, 4) !== (isUtf8(bytes) && !bytes.includes(0))) disagreements.push([...bytes])
  }
  expect(disagreements).toEqual([])
})
