import {
  type ByteWriter,
  contentBodyOffset,
  contentHeaderOffset,
  hasLongMqttTopic,
  MqttContent,
  readContentProperties,
} from '@warren/codec'
import { STABLE_CONTENT_BYTES_MIN } from '@warren/session'
import { expect, test } from 'vitest'
import { messageOf } from '../../test-support/packet-fields.ts'
import { ContentWriter } from './content-writer.ts'

const open = (sparkplug = false) => new ContentWriter({ exchange: 'amq.topic', sparkplug })
const bodyFrames = (written: ByteWriter) => [
  ...written.toBuffer().subarray(contentBodyOffset(written.buffer, contentHeaderOffset(written.buffer, 0))),
]

test.each([false, true])(
  'a message that AMQP 0-9-1 can express is stored without an extension (Sparkplug: %s)',
  (sparkplug) => {
    const { buffer, length } = open(sparkplug).write(messageOf('a/b', { properties: { topicAlias: 1 } }), '')

    expect(new MqttContent(sparkplug).read(buffer, 0, length).hasExtension).toBe(false)
  },
)

test.each(['a.b/c', 'spBv1.0/group', 'spBv1___0/group'])(
  'with Sparkplug, the topic %s is stored unchanged',
  (topic) => {
    const { buffer, length } = open(true).write(messageOf(topic), '')

    expect(new MqttContent(true).read(buffer, 0, length).topicText()).toBe(topic)
    expect(hasLongMqttTopic(buffer, length)).toBe(false)
  },
)

test.each([
  [0, 1],
  [1, 2],
])('a message of QoS %i with properties has the delivery mode %i', (qos, mode) => {
  const { buffer } = open().write(messageOf('t', { qos, properties: { contentType: 'text/plain' } }), '')

  expect(readContentProperties(buffer, 0).value.deliveryMode).toBe(mode)
})

test('an empty payload has no body frame', () => {
  expect(bodyFrames(open().write(messageOf('t', { body: '' }), ''))).toEqual([])
})

test('a body frame has no bytes of the previous message', () => {
  const writer = open()
  writer.write(messageOf('x'.repeat(100)), '')

  expect(bodyFrames(writer.write(messageOf('t', { body: 'A' }), ''))).toEqual([3, 0, 0, 0, 0, 0, 1, 0x41, 0xce])
})

test.each([0, 1, 1_000])(
  'a content of the stable size plus %i bytes is not overwritten by the next message',
  (excess) => {
    const writer = open()
    const overhead = writer.write(messageOf('t', { body: 'x'.repeat(65_000) }), '').length - 65_000
    const { buffer, length } = writer.write(
      messageOf('t', { body: 'x'.repeat(STABLE_CONTENT_BYTES_MIN - overhead + excess) }),
      '',
    )

    writer.write(messageOf('u'), '')

    expect(new MqttContent().read(buffer, 0, length).topicText()).toBe('t')
  },
)
