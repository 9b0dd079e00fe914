import { expect, test } from 'vitest'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { encodeContent } from './content.ts'
import { EXTENSION_MQTT, endExtension } from './content-extension.ts'
import { beginMqttExtension, MqttContent, topicToKey } from './mqtt-content.ts'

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
