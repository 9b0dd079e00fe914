// Request and reply between MQTT 5.0 and both AMQP versions, each side answering to the address that it was given.
import { once } from 'node:events'
import { startBroker } from '@warren/server'
import { connect } from 'amqplib'
import { connectAsync } from 'mqtt'
import rhea from 'rhea'
import { expect, onTestFinished, test } from 'vitest'

const RESPONSE_TOPIC = 'device/10.0.0.7/re plies'
const IDS = [Buffer.from('c1'), Buffer.from([0xff, 0, 1]), Buffer.alloc(300, 'a')]

async function start(type: string) {
  const broker = await startBroker({ protocols: ['mqtt'] })
  const connection = await connect(broker.url)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('service', { arguments: { 'x-queue-type': type } })
  await channel.bindQueue('service', 'amq.topic', 'service.#')
  await channel.prefetch(10)
  const amqp10 = rhea
    .create_container()
    .connect({ host: '127.0.0.1', port: broker.port, username: 'guest', password: 'guest', reconnect: false })
  amqp10.on('disconnected', () => undefined).on('connection_error', () => undefined)
  const device = await connectAsync(broker.urls.mqtt, { protocolVersion: 5, reconnectPeriod: 0 })
  onTestFinished(async () => {
    device.end(true)
    amqp10.close()
    await connection.close()
    await broker.stop()
  })
  await device.subscribeAsync([RESPONSE_TOPIC, 'device/requests'], { qos: 1 })
  const atDevice = async () => (await once(device, 'message'))[2].properties
  return { channel, amqp10, device, atDevice }
}

test.each(['classic', 'stream'])(
  'an AMQP 1.0 service behind a %s queue answers a device, and asks it',
  async (type) => {
    const { amqp10, device, atDevice } = await start(type)
    const receiver = amqp10.open_receiver('/queues/service')
    const sender = amqp10.open_sender({ target: {} })
    await Promise.all([once(receiver, 'receiver_open'), once(sender, 'sendable')])
    const atService = async () => (await once(receiver, 'message'))[0].message
    const binary = rhea.types.wrap_binary
    for (const correlationData of IDS) {
      device.publish('service/time', 'now?', { qos: 1, properties: { responseTopic: RESPONSE_TOPIC, correlationData } })
      const { reply_to, correlation_id } = await atService()
      const isText = type === 'stream' && correlationData === IDS[0]
      expect(reply_to).toBe('/exchanges/amq.topic/device.10.0.0.7.re%20plies')
      expect(correlation_id).toEqual(isText ? 'c1' : correlationData)
      sender.send({ to: reply_to, correlation_id: isText ? correlation_id : binary(correlation_id), body: 'noon' })
      expect((await atDevice()).correlationData).toEqual(correlationData)
    }
    const to = '/exchanges/amq.topic/device.requests'
    sender.send({ to, reply_to: '/exchanges/amq.topic/service.re%20plies', correlation_id: 'c2', body: 'state?' })
    const { responseTopic, correlationData } = await atDevice()
    device.publish(responseTopic, 'on', { qos: 1, properties: { correlationData } })
    expect([responseTopic, `${(await atService()).correlation_id}`]).toEqual(['service/re plies', 'c2'])
    sender.send({ to, reply_to: '/exchanges/amq.direct/service.replies', correlation_id: 'c3', body: 'state?' })
    expect(await atDevice()).not.toHaveProperty('responseTopic')
  },
)

test.each(['classic', 'stream'])(
  'an AMQP 0-9-1 service behind a %s queue answers a device, and asks it',
  async (type) => {
    const { channel, device, atDevice } = await start(type)
    let received = (_properties) => {}
    await channel.consume('service', ({ properties }) => received(properties))
    const atService = () => new Promise((resolve) => (received = resolve))
    const properties = { responseTopic: RESPONSE_TOPIC, correlationData: Buffer.from('c1') }
    device.publish('service/time', 'now?', { qos: 1, properties })
    const { headers, correlationId } = await atService()
    channel.publish('amq.topic', headers['x-reply-to-topic'], Buffer.from('noon'), { correlationId })
    expect(`${(await atDevice()).correlationData}`).toBe('c1')
    const request = { correlationId: 'c2', headers: { 'x-reply-to-topic': 'service.replies' } }
    channel.publish('amq.topic', 'device.requests', Buffer.from('state?'), request)
    const { responseTopic, correlationData } = await atDevice()
    device.publish(responseTopic, 'on', { qos: 1, properties: { correlationData } })
    expect([responseTopic, (await atService()).correlationId]).toEqual(['service/replies', 'c2'])
  },
)
