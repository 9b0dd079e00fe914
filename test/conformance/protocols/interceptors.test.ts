// RabbitMQ's message interceptors, between the protocols.
import { once } from 'node:events'
import { startBroker } from '@warren/server'
import { connect } from 'amqplib'
import { connectAsync } from 'mqtt'
import rhea from 'rhea'
import { expect, onTestFinished, test } from 'vitest'
import { StompSocket } from './stomp-socket.ts'

const TIMESTAMP = 'message_interceptors.incoming.set_header_timestamp.overwrite'
const NODE = 'message_interceptors.incoming.set_header_routing_node.overwrite'
const CLIENT_ID = 'x-opt-mqtt-client-id'
const RECEIVED = 'x-opt-rabbitmq-received-time'
const SENT = 'x-opt-rabbitmq-sent-time'
const OWN_NAME = 'warren1@127.0.0.1'

async function start(settings, type = 'classic') {
  const broker = await startBroker({ protocols: ['mqtt', 'stomp'], settings })
  const connection = await connect(broker.url)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('q', { arguments: { 'x-queue-type': type } })
  await channel.bindQueue('q', 'amq.topic', 'k')
  const amqp10 = rhea
    .create_container()
    .connect({ host: '127.0.0.1', port: broker.port, username: 'guest', password: 'guest', reconnect: false })
  amqp10.on('disconnected', () => undefined).on('connection_error', () => undefined)
  onTestFinished(async () => {
    amqp10.close()
    await connection.close()
    await broker.stop()
  })
  const get = async () => {
    let message: Awaited<ReturnType<typeof channel.get>> = false
    await expect.poll(async () => (message ||= await channel.get('q', { noAck: true }))).toBeTruthy()
    return message.properties
  }
  const send10 = async (message) => {
    const sender = amqp10.open_sender('/exchanges/amq.topic/k')
    await once(sender, 'sendable')
    sender.send({ body: 'm', ...message })
    await once(sender, 'accepted')
  }
  const receive10 = async (source = {}) => {
    const receiver = amqp10.open_receiver({ source: { address: '/queues/q', ...source }, credit_window: 0 })
    receiver.add_credit(1)
    return (await once(receiver, 'message'))[0].message
  }
  const mqtt = async (options = {}) => {
    const client = await connectAsync(broker.urls.mqtt, {
      protocolVersion: 5,
      clientId: 'meter-7',
      reconnectPeriod: 0,
      ...options,
    })
    onTestFinished(() => void client.end(true))
    return client
  }
  const stomp = () => StompSocket.open(Number(new URL(broker.urls.stomp).port))
  return { channel, get, send10, receive10, mqtt, stomp }
}

test('the messages of every protocol get the time and the node, in place of their own values', async () => {
  const { channel, get, send10, mqtt, stomp } = await start({ [TIMESTAMP]: true, [NODE]: true })
  const own = { 'x-routed-by': 'other' }
  const publishers = [
    () => channel.publish('amq.topic', 'k', Buffer.alloc(300_000), { timestamp: 1, headers: own }),
    () => channel.publish('amq.topic', 'k', Buffer.alloc(0)),
    () => send10({ message_annotations: own }),
    async () => (await stomp()).send('SEND', { destination: '/topic/k', timestamp: 1, ...own }),
    async () => (await mqtt()).publishAsync('k', 'm', { qos: 2, properties: { userProperties: own } }),
  ]
  for (const publish of publishers) {
    const beforeMs = Date.now()
    await publish()
    const { timestamp, headers } = await get()
    expect(headers).toEqual({ timestamp_in_ms: expect.any(Number), 'x-routed-by': OWN_NAME })
    expect(headers.timestamp_in_ms).toBeGreaterThanOrEqual(beforeMs)
    expect(timestamp).toBe(Math.floor(headers.timestamp_in_ms / 1000))
  }
})

test("without overwrite, the publisher's values are kept", async () => {
  const { channel, get } = await start({ [TIMESTAMP]: false, [NODE]: false })
  channel.publish('amq.topic', 'k', Buffer.from('m'), { timestamp: 1, headers: { 'x-routed-by': 'other' } })
  expect(await get()).toMatchObject({
    timestamp: 1,
    headers: { 'x-routed-by': 'other', timestamp_in_ms: expect.any(Number) },
  })
})

test('an AMQP 1.0 consumer receives the stamps as annotations, whichever protocol published', async () => {
  const settings = { [TIMESTAMP]: true, [NODE]: true, 'message_interceptors.outgoing.timestamp.enabled': true }
  const { channel, send10, receive10, stomp } = await start(settings)
  const stamps = { [RECEIVED]: expect.any(Date), [SENT]: expect.any(Number), 'x-routed-by': OWN_NAME }
  await send10({ message_annotations: { 'x-routed-by': 'other', 'x-own': 1 } })
  expect(await receive10()).toMatchObject({ body: 'm', message_annotations: { ...stamps, 'x-own': 1 } })
  channel.publish('amq.topic', 'k', Buffer.from('m'))
  expect(await receive10()).toMatchObject({ message_annotations: stamps })
  channel.publish('amq.topic', 'k', Buffer.from('m'))
  const { headers } = await (await stomp()).send('SUBSCRIBE', { id: 1, destination: '/amq/queue/q' }).next()
  expect(Number(headers[SENT])).toBeGreaterThanOrEqual(Number(headers['timestamp_in_ms']))
})

test("a stream's AMQP 1.0 consumer receives the time of sending", async () => {
  const { send10, receive10 } = await start({ 'message_interceptors.outgoing.timestamp.enabled': true }, 'stream')
  await send10({ message_annotations: { [SENT]: 'forged', 'x-own': 1 } })
  const offset = rhea.types.wrap_described('first', 'rabbitmq:stream-offset-spec')
  const message = await receive10({ filter: { 'rabbitmq:stream-offset-spec': offset } })
  expect(message).toMatchObject({ body: 'm', message_annotations: { [SENT]: expect.any(Number), 'x-own': 1 } })
})

test('the client id cannot be forged by a publish, a will or another protocol', async () => {
  const { channel, get, send10, receive10, mqtt } = await start({
    'mqtt.message_interceptors.incoming.set_client_id_annotation.enabled': true,
  })
  const forged = { [CLIENT_ID]: 'meter-8' }
  const properties = { userProperties: forged }
  const device = await mqtt({ will: { topic: 'k', payload: 'gone', qos: 1, properties } })
  for (const options of [{ qos: 0 }, { qos: 1, properties }, { qos: 2, retain: true, properties }]) {
    await device.publishAsync('k', 'm', options)
    expect((await get()).headers[CLIENT_ID]).toBe('meter-7')
  }
  device.stream.destroy()
  expect((await get()).headers[CLIENT_ID]).toBe('meter-7')
  channel.publish('amq.topic', 'k', Buffer.from('m'), { headers: { ...forged, other: 1 } })
  expect((await get()).headers).toEqual({ other: 1 })
  await send10({ message_annotations: forged })
  expect((await receive10()).message_annotations).not.toHaveProperty(CLIENT_ID)
})

test('the client id cannot be forged in a stream by an AMQP 1.0 client', async () => {
  const settings = { 'mqtt.message_interceptors.incoming.set_client_id_annotation.enabled': true }
  const { channel, send10 } = await start(settings, 'stream')
  const entry = Buffer.from(`\x14${CLIENT_ID}S\0\0\0\x01m`)
  const carried = Buffer.concat([Buffer.from([0x20, 0, 0, 0, 0, entry.length]), entry]).toString('base64')
  const own = { message_id: 'id', application_properties: { other: 1 } }
  await send10({ ...own, application_properties: { [CLIENT_ID]: 'meter-8', other: 1 } })
  await send10({ ...own, message_annotations: { 'x-basic-properties': carried } })
  const received = []
  await channel.prefetch(2)
  await channel.consume('q', ({ properties }) => received.push([properties.messageId, properties.headers]), {
    arguments: { 'x-stream-offset': 'first' },
  })
  await expect.poll(() => received.length).toBe(2)
  expect(received).toEqual([0, 1].map((offset) => ['id', { other: 1, 'x-stream-offset': offset }]))
})
