/** The queue of retained MQTT messages and its directory, on virtual time. */

import type { LocalQueue, QueueDirectory } from '@warren/broker'
import {
  ByteWriter,
  beginMqttExtension,
  contentBodyBytes,
  EXTENSION_MQTT,
  encodeContent,
  endExtension,
  plainToTable,
} from '@warren/codec'
import { type Fake, ManualTime } from '@warren/fakes'
import { type QueueName, Scheduler, type VhostName } from '@warren/kernel'
import { topology } from '../../auth/test-support/permissions.ts'
import { EXPIRES_AT_HEADER } from '../src/leader/retained-index.ts'

export function retainedMessage(topic: string, body = 'x', expiresMs?: number) {
  const writer = new ByteWriter()
  const properties = expiresMs === undefined ? {} : { headers: plainToTable({ [EXPIRES_AT_HEADER]: expiresMs }) }
  encodeContent({ exchange: '', routingKey: topic.slice(0, 255), properties, body: Buffer.from(body) }, writer)
  const [start, bytes] = [writer.length, Buffer.from(topic)]
  const extension = { qos: 0, retain: true, topic: bytes, topicStart: 0, topicEnd: bytes.length }
  beginMqttExtension(extension, '', writer, bytes.length > 255)
  endExtension(EXTENSION_MQTT, start, writer)
  const source = writer.toBuffer()
  return { source, contentStart: 0, contentEnd: source.length, bodyBytes: contentBodyBytes(source, 0), arrivedMs: 5 }
}

export function fakeRetainedQueue() {
  const time = new ManualTime()
  const messages = new Map()
  const notes = new Map()
  const queue = {
    notes: { get: (key) => notes.get(key), startingWith: () => [] },
    note: (key, text) => notes.set(key, text),
    record: { ...topology().queue('/' as VhostName, 'q' as QueueName) },
    admission: {},
    isClosed: false,
    lastIndex: 0,
    get readyCount() {
      return messages.size
    },
    holds: (index) => messages.has(index),
    remove: (index) => messages.delete(index),
    peek: () => ({
      near: (from, _isBackward, count) => [...messages.keys()].filter((index) => index >= from).slice(0, count),
      read: (index, done) => done(messages.get(index)),
    }),
  } satisfies Fake<LocalQueue>
  const directory: Fake<QueueDirectory> & { isSafe: boolean } = {
    turn: { scheduler: new Scheduler(time, time) },
    isSafe: true,
    whenSafe: (_queue, done) => done(directory.isSafe),
    noteSafely: (_queue, _note, done) => done(directory.isSafe),
  }
  function add(...message: Parameters<typeof retainedMessage>) {
    queue.lastIndex += 1
    messages.set(queue.lastIndex, { ...retainedMessage(...message), index: queue.lastIndex })
    return messages.get(queue.lastIndex)
  }
  function settle() {
    while (time.step());
  }
  return { time, queue, messages, directory, add, settle }
}
