import { FRAME_BODY, FRAME_METHOD } from '@warren/codec'
import { REPLY_QUEUE } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { CLOSE_FIELDS, openScriptedChannel, QOS, rawFrame } from '../../test-support/scripted-connection.ts'
import {
  bindOf,
  closeText,
  consumeOf,
  methodFrame,
  publishFrames,
  queueDeclare,
} from '../../test-support/test-client.ts'

const ACK = { kind: 'basic.ack', deliveryTag: 1, multiple: false }
/** A method frame begins with the ids of its class and its method. */
const [QOS_ID, PUBLISH_ID, GET_ID, ACK_ID] = [10, 40, 70, 80].map((method) => [0, 60, 0, method])
const TAG_1 = [0, 0, 0, 0, 0, 0, 0, 1]
const PUBLISH = { kind: 'basic.publish', exchange: '', routingKey: 'q', mandatory: false, immediate: false }
const GET = { kind: 'basic.get', queue: 'q', noAck: true }
const ABSENT = queueDeclare('absent', { passive: true })
const BODY_FRAME = rawFrame(FRAME_BODY, 1, [...Buffer.from('body')])
const METHOD_AND_HEADER = publishFrames(1, 'q', 'body').subarray(0, -BODY_FRAME.length)

describe('waiting frames (CHANNEL-1)', () => {
  test('the connection is not read while the backlog exceeds its limit', async () => {
    const frameBytes = methodFrame(1, QOS).length
    const { client, transport, inputBytes } = await openScriptedChannel({ channelBacklogBytesMax: frameBytes })

    client.send(1, queueDeclare('new'), QOS)
    expect(transport.isPaused).toBe(false)
    expect(inputBytes()).toBe(frameBytes)

    client.send(1, QOS)
    expect(transport.isPaused).toBe(true)

    await client.all()
    expect(transport.isPaused).toBe(false)
    expect(inputBytes()).toBe(0)
  })

  test('requests and the close wait until the client reads its responses', async () => {
    const { client } = await openScriptedChannel()
    const { connection } = client
    connection.output.isFull = () => true
    connection.output.mayRespond = () => false

    client.send(1, QOS)
    client.send(0, { kind: 'connection.close', ...CLOSE_FIELDS })
    expect(await client.kinds()).toEqual([])

    connection.output.isFull = () => false
    connection.outputDrained()
    expect(await client.kinds()).toEqual(['basic.qos-ok', 'connection.close-ok'])
  })

  test('a new request does not overtake one that has waited for the output', async () => {
    const { client } = await openScriptedChannel()
    const { connection } = client
    connection.output.isFull = () => true
    connection.output.mayRespond = () => false
    client.send(1, QOS)

    connection.output.isFull = () => false
    client.send(1, GET)
    connection.outputDrained()

    expect(await client.kinds()).toEqual(['basic.qos-ok', 'basic.get-empty'])
  })

  test('thousands of waiting requests are answered without exhausting the stack', async () => {
    const { client, broker } = await openScriptedChannel()
    broker.turn.scheduler.sliceUnits = 1_000_000

    client.send(1, queueDeclare('new'))
    client.bytes(Buffer.concat(Array(3_000).fill(methodFrame(1, GET))))

    expect((await client.kinds()).filter((kind) => kind === 'basic.get-empty')).toHaveLength(3_000)
  })
})

describe('a failed channel (CHANNEL-2)', () => {
  test('it is logged, loses its consumers at once, and is listed until close-ok', async () => {
    const { client, broker, logged } = await openScriptedChannel()
    await client.call(1, consumeOf('q'))

    await client.call(1, ABSENT)
    client.bytes(rawFrame(FRAME_BODY, 1, [0, 20, 0, 41])) // The bytes of close-ok.
    expect(logged('channel error')).toMatchObject([{ channel: 1, reason: expect.stringContaining('NOT_FOUND') }])
    expect(broker.listChannels()).toMatchObject([{ consumerCount: 0 }])

    client.send(1, { kind: 'channel.close-ok' })
    expect(broker.listChannels()).toEqual([])
  })

  test('waiting frames behind its close-ok belong to the next channel with that number', async () => {
    const { client } = await openScriptedChannel()

    client.send(1, ABSENT, QOS, { kind: 'channel.close-ok' }, { kind: 'channel.open' }, QOS)

    expect(await client.kinds()).toEqual(['channel.close', 'channel.open-ok', 'basic.qos-ok'])
  })
})

test.each([
  ['a body without a publish', BODY_FRAME, /^connection 0\/0: 505/],
  [
    'a body in place of a header',
    Buffer.concat([methodFrame(1, PUBLISH), BODY_FRAME]),
    /505 .*expected content header/,
  ],
  ['a truncated publish', rawFrame(FRAME_METHOD, 1, [...PUBLISH_ID, 0, 0, 9]), /^connection 60\/40: 501/],
  ['a truncated ack', rawFrame(FRAME_METHOD, 1, [...ACK_ID, ...TAG_1]), /^connection 60\/80: 501/],
  ['a name that is not UTF-8', rawFrame(FRAME_METHOD, 1, [...GET_ID, 0, 0, 1, 0xff, 0]), /^connection 0\/0: 501/],
])('%s closes the connection', async (_, bytes, text) => {
  const { client } = await openScriptedChannel()
  await client.call(1, QOS)

  client.bytes(bytes)

  expect(closeText(await client.next())).toMatch(text)
})

describe('a settlement behind a blocked publish with confirms (ALARM-2)', () => {
  const [ack, qos, publish] = [methodFrame(1, ACK), methodFrame(1, QOS), publishFrames(1, 'q', 'm')]

  test.each([
    ['an ack passes', [ack], 1],
    ['an ack passes further publishes', [publish, ack], 1],
    ['an ack does not pass another method', [qos, publish, ack], 0],
    ['a truncated ack waits', [rawFrame(FRAME_METHOD, 1, [...ACK_ID, ...TAG_1])], 0],
    ['a body with the bytes of an ack waits', [rawFrame(FRAME_BODY, 1, [...ACK_ID, ...TAG_1, 0])], 0],
    ['another method with the fields of an ack waits', [rawFrame(FRAME_METHOD, 1, [...QOS_ID, ...TAG_1, 0])], 0],
  ])('%s', async (_, frames, acknowledged) => {
    const { client, broker } = await openScriptedChannel()
    client.publish(1, 'q', 'm')
    client.send(1, queueDeclare('new'), consumeOf('q'), { kind: 'confirm.select', noWait: false })
    await client.all()
    broker.setAlarm('disk', true)

    client.bytes(Buffer.concat([publish, ...frames]))

    expect(await client.kinds()).toEqual(['connection.blocked'])
    expect(broker.listChannels()).toMatchObject([{ acknowledged }])
  })
})

describe('a publish that arrives in pieces', () => {
  test('it is charged as input until it is complete', async () => {
    const { client, inputBytes } = await openScriptedChannel()

    client.bytes(METHOD_AND_HEADER)
    expect(inputBytes()).toBeGreaterThan(0)

    client.bytes(BODY_FRAME)
    expect(inputBytes()).toBe(0)
    expect((await client.call(1, GET)).body.toString()).toBe('body')
  })

  test('its method frame blocks the connection during an alarm', async () => {
    const { client, broker } = await openScriptedChannel()
    broker.setAlarm('disk', true)

    client.send(1, PUBLISH)

    expect(await client.kinds()).toEqual(['connection.blocked'])
  })

  test('it is refused at its header if it is too large', async () => {
    const { client, inputBytes } = await openScriptedChannel({ messageBytesMax: 3 })

    client.bytes(METHOD_AND_HEADER)

    expect(closeText(await client.next())).toContain('message size 4 is larger')
    expect(inputBytes()).toBe(0)
  })
})

test.each([
  ['', '', 'last'],
  ['', 'key', 'key'],
  ['last', '', ''],
])('a binding of the queue %j with the key %j gets the key %j', async (queue, key, routingKey) => {
  const { client, service } = await openScriptedChannel()
  await client.declareQueue(1, 'last')
  await client.declareQueue(1, REPLY_QUEUE)

  await client.call(1, bindOf(queue, 'amq.direct', key))

  expect(service.current.bindingsTo(service.current.queue('/', 'last'))).toMatchObject([{ routingKey }])
})
