import { expect, test } from 'vitest'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { PUBLISH_FROM_MQTT } from '../methods/publish-reader.ts'
import { contentBitsOffset, encodeContent } from './content.ts'
import { EXTENSION_MQTT, endExtension } from './content-extension.ts'
import { rewriteContent } from './content-rewriter.ts'
import {
  beginMqttExtension,
  exactTopicOf,
  hasLongMqttTopic,
  MqttContent,
  readMqttOrigin,
  readPublishId,
  topicToKey,
  withMqttOrigin,
  withMqttPublishId,
} from './mqtt-content.ts'

function read(routingKey: string, { topic = '', deliveryMode = 1, isSparkplug = false } = {}) {
  const writer = new ByteWriter()
  encodeContent({ exchange: 'x', routingKey, properties: { deliveryMode }, body: Buffer.from('body') }, writer)
  if (topic !== '') {
    const [start, bytes] = [writer.length, Buffer.from(topic)]
    beginMqttExtension({ qos: 2, retain: true, topic: bytes, topicStart: 0, topicEnd: bytes.length }, 'me', writer)
    endExtension(EXTENSION_MQTT, start, writer)
  }
  const content = new MqttContent(isSparkplug).read(writer.buffer, 0, writer.length)
  const publisher = writer.buffer.toString('utf8', content.publisherIdStart, content.propertiesStart)
  return { topic: content.topicText(), qos: content.qos, retain: content.retain, publisher }
}

test('a content without the extension takes its topic from the key and its QoS from the delivery mode', () => {
  expect(read('a.b')).toEqual({ topic: 'a/b', qos: 0, retain: false, publisher: '' })
  expect(read('ä.*', { deliveryMode: 2 })).toEqual({ topic: 'ä/*', qos: 1, retain: false, publisher: '' })
})

test('a routing key always gives a valid topic', () => {
  expect(['', 'a.#', '+\0'].map((key) => read(key).topic)).toEqual(['_', 'a/_', '__'])
})

test('the extension restores a topic with dots, unless the routing key has changed', () => {
  expect(read('10.0.0.1.up', { topic: '10.0.0.1/up' })).toEqual({
    topic: '10.0.0.1/up',
    qos: 2,
    retain: true,
    publisher: 'me',
  })
  expect(['dead', 'x.b.c'].map((key) => read(key, { topic: 'a.b/c' }).topic)).toEqual(['dead', 'x/b/c'])
})

test('a Sparkplug namespace is one word of the routing key', () => {
  const key = topicToKey('spBv1.0/group/NBIRTH', true)
  expect(key).toBe('spBv1___0.group.NBIRTH')
  expect(read(key, { isSparkplug: true }).topic).toBe('spBv1.0/group/NBIRTH')
  expect(read(key, { topic: 'spBv1.0/group/NBIRTH' }).topic).toBe('spBv1.0/group/NBIRTH')
})

function contentOf(routingKey: string, topic?: string): Buffer {
  const writer = new ByteWriter()
  encodeContent({ exchange: 'x', routingKey, properties: {}, body: Buffer.from('body') }, writer)
  if (topic === undefined) return writer.toBuffer()

  const [start, bytes] = [writer.length, Buffer.from(topic)]
  beginMqttExtension(
    { qos: 1, retain: true, topic: bytes, topicStart: 0, topicEnd: bytes.length },
    'me',
    writer,
    bytes.length > 255,
  )
  writer.bytes(Buffer.from('properties'))
  endExtension(EXTENSION_MQTT, start, writer)
  return writer.toBuffer()
}

test.each([
  ['a+', 'a_'],
  ['a\0', 'a_'],
  ['spBv1___0.ä', 'spBv1___0/ä'],
])('without Sparkplug, the routing key %j gives the topic %j', (key, topic) => {
  expect(read(key).topic).toBe(topic)
})

test('a routing key that is not UTF-8 gives a topic that is', () => {
  const source = contentOf('?')
  source[source.indexOf('?')] = 0x80

  const { topic, topicStart, topicEnd } = new MqttContent().read(source, 0, source.length)

  expect(topic.subarray(topicStart, topicEnd)).toEqual(Buffer.from('\ufffd'))
})

test('without Sparkplug, a topic in the Sparkplug namespace is restored too', () => {
  expect(read('spBv1.0.a', { topic: 'spBv1.0/a' }).topic).toBe('spBv1.0/a')
})

test('a message does not inherit the retain flag of the previous one', () => {
  const content = new MqttContent()

  for (const source of [contentOf('a', 'a'), contentOf('a')]) content.read(source, 0, source.length)

  expect(content.retain).toBe(false)
})

test.each([
  ['a message of another protocol', contentOf('a.b'), undefined],
  ['a topic without dots', contentOf('a.b', 'a/b'), ''],
  ['a topic with dots', contentOf('a.b.c', 'a.b/c'), 'a.b/c'],
  ['a long topic with a changed routing key', contentOf('dead', 'a'.repeat(300)), undefined],
])('subscriptions match by the topic only if the key cannot restore it: %s', (_, content, expected) => {
  expect(exactTopicOf(content, 0, content.length)).toBe(expected)
})

test.each([
  [{ exchange: 'dead' }, ''],
  [{ routingKey: 'dead' }, undefined],
])('a message without the extension counts as MQTT until its routing key changes: %j', (changes, expected) => {
  const content = contentOf('a.b')
  content[contentBitsOffset(content, 0)] = PUBLISH_FROM_MQTT
  const writer = new ByteWriter()

  rewriteContent(content, 0, content.length, changes, writer)

  expect(exactTopicOf(writer.view(), 0, writer.length)).toBe(expected)
})

test.each([
  ['no extension', contentOf('a')],
  ['a basic extension', contentOf('a', 'a')],
])('a content with %s has no optional MQTT fields, whatever follows it', (_, content) => {
  const page = Buffer.concat([content, Buffer.alloc(16, 0xff)])

  expect(readPublishId(page, content.length)).toBeUndefined()
  expect(readMqttOrigin(page, content.length)).toBeUndefined()
  expect(hasLongMqttTopic(page, content.length)).toBe(false)
})

test('adding an origin and a publish id keeps the MQTT 5.0 properties', () => {
  const original = contentOf('a', 'a')
  const origin = { clientId: 'me', connectedMs: 5, isWill: true }
  const id = { id: '1:2', floor: 1, ttlMs: 100 }

  const source = withMqttPublishId(withMqttOrigin(original, 0, original.length, origin), id)

  const { propertiesStart, propertiesEnd } = new MqttContent().read(source, 0, source.length)
  expect(source.toString('utf8', propertiesStart, propertiesEnd)).toBe('properties')
  expect(readMqttOrigin(source, source.length)).toEqual(origin)
  expect(readPublishId(source, source.length)).toEqual(id)
})
