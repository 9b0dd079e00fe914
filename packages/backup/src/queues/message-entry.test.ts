import {
  contentBodyOffset,
  contentHeaderOffset,
  EXTENSION_AMQP10,
  EXTENSION_MQTT,
  encodeBodyFrames,
} from '@warren/codec'
import { MessageRef, NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import {
  amqp10Content,
  amqp091Content,
  data,
  properties,
  written,
} from '../../../amqp10-codec/test-support/messages.ts'
import { readEntries, writeEntry } from './message-entry.ts'

const CONTENT = amqp091Content({})
const HEADER_AT = contentHeaderOffset(CONTENT, 0)
const BODY_AT = contentBodyOffset(CONTENT, HEADER_AT)
const ID = { exchange: '', id: 'id', leftMs: null }

function entry(
  content: Buffer,
  { bodyBytes = 4, isRedelivered = false, queueTtlMs = 0, details = undefined } = {},
): Buffer {
  const message = new MessageRef()
  message.begin(content, 0, content.length, false, bodyBytes, 0, NO_TTL)
  return written((writer) => writeEntry(writer, message, isRedelivered, queueTtlMs, details))
}

const changed = (bytes: Buffer, at: number, value = 0xff) => Buffer.from(bytes.with(at, value))
const extended = (kind: number, ...payload: number[]) =>
  Buffer.concat([CONTENT, Buffer.of(...payload, 0, 0, 0, payload.length, kind)])
/** The extension has the topic `t`, no client id and no properties. */
const mqtt = (qos: number, kind = EXTENSION_MQTT) => extended(kind, qos, 1, 0x74, 0)
const framed = (...parts: string[]) =>
  written((writer) => {
    writer.range(CONTENT, 0, BODY_AT)
    for (const part of parts) encodeBodyFrames(Buffer.from(part), 0, 4_096, writer)
  })

test('entries keep their flag, TTL and details', () => {
  const details = { returns: 2, delay: { ms: 5, group: 1 }, ending: 'expired', ids: [ID, ID], targets: ['q'] }
  const fields = [
    { isRedelivered: false, queueTtlMs: 0, details },
    { isRedelivered: true, queueTtlMs: Number.POSITIVE_INFINITY },
  ]

  expect(readEntries(Buffer.concat(fields.map((each) => entry(CONTENT, each))))).toMatchObject(fields)
})

test.each([
  ['two body frames', framed('bo', 'dy')],
  ['an AMQP 1.0 original', amqp10Content(properties({ subject: 's' }), data())],
  ['an MQTT extension', mqtt(2)],
])('a message with %s keeps its bytes', (_, content) => {
  expect(readEntries(entry(content))[0].record.subarray(-content.length)).toEqual(content)
})

test.each([
  ['an incomplete prefix', Buffer.alloc(16)],
  ['details that reach beyond the data', changed(entry(CONTENT, { details: {} }), 7, 3)],
  ['a negative TTL', entry(CONTENT, { queueTtlMs: -1 })],
  ['a TTL that is not a number', entry(CONTENT, { queueTtlMs: Number.NaN })],
  ['three deduplication ids', entry(CONTENT, { details: { ids: [ID, ID, ID] } })],
  ['an invalid head', changed(entry(CONTENT), 17, 1)],
  ['another body size in its head', entry(CONTENT, { bodyBytes: 5 })],
  ['no frame end after its address', entry(changed(CONTENT, HEADER_AT - 1))],
  ['a header frame of another type', entry(changed(CONTENT, HEADER_AT))],
  ['flags for properties that it lacks', entry(changed(CONTENT, BODY_AT - 3))],
  ['no frame end after its header', entry(changed(CONTENT, BODY_AT - 1))],
  ['a body frame of another type', entry(changed(CONTENT, BODY_AT))],
  ['no frame end after its body', entry(changed(CONTENT, -1))],
  ['a body that is too short', entry(framed('bo'))],
  ['an empty frame after its body', entry(Buffer.concat([CONTENT, Buffer.of(3, 0, 0, 0, 0, 0, 0, 0xce)]))],
  ['bytes between its body and its extension', entry(changed(extended(EXTENSION_MQTT, 0, 1, 1, 0x74, 0), -2, 4))],
  ['an unknown extension', entry(mqtt(1, 99))],
  ['an MQTT extension that is marked as AMQP 1.0', entry(mqtt(1, EXTENSION_AMQP10))],
  ['QoS 3', entry(mqtt(3))],
  ['a client id that reaches beyond its extension', entry(extended(EXTENSION_MQTT, 1, 1, 0x74, 2))],
])('an entry with %s is malformed', (_, bytes) => {
  expect(readEntries(bytes)).toBeUndefined()
})
