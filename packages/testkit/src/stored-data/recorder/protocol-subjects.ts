// The streams and the MQTT state of a fixture.
import { setTimeout as sleep } from 'node:timers/promises'
import mqtt from 'mqtt'
import { until } from '../../nodes/index.ts'
import { dataMessage, sized, u8, u64 } from '../../streams/index.ts'
import { mqttOptions, receive, withChannelOf, withStreamClient } from '../fixture-clients.ts'
import type { ManifestMqttMessage } from '../manifest.ts'
import { bodiesOf, messageFor, numbered, type Recording } from './recording.ts'

export const STREAM = { 'x-queue-type': 'stream' }
/** A shovel stores its position in a stream every five seconds. */
const POSITION_STORED_MS = 7000

/** A stream of several segments, with messages of two protocols, a named publisher and two kinds of offsets. */
export async function recordStream(recording: Recording): Promise<void> {
  const name = 'events'
  const messages = numbered(name, 40).map(({ body }) => messageFor(name, body.padEnd(200, '.')))
  await recording.declare(name, { ...STREAM, 'x-stream-max-segment-size-bytes': 2000 })
  for (const first of [0, 10, 20, 30]) await recording.publish(messages.slice(first, first + 10))

  await withStreamClient(recording.node(1), async (client) => {
    await client.request('declarePublisher', u8(0), 'writer', name)
    await client.publish(0, [[17, sized(dataMessage('named'))]])
    client.send('storeOffset', 'reader', name, u64(23))
    await until('the offset is stored', async () => (await client.request('queryOffset', 'reader', name)).offset === 23)
  })

  await withChannelOf(recording.node(2), '/', async (channel) => {
    const options = { arguments: { 'x-stream-group': 'billing', 'x-stream-offset': 'first' } }
    for (const message of (await receive(channel, name, 41, options)).slice(0, 15)) channel.ack(message)
  })

  const bodies = [...bodiesOf(messages), 'named']
  recording.manifest.streams.push({
    name,
    bodies,
    offsets: { reader: 23 },
    sequences: { writer: 17 },
    groups: { billing: 15 },
  })
}

export async function recordSuperStream(recording: Recording): Promise<void> {
  await recording.exchange('invoices', 'direct', { 'x-super-stream': true })
  for (const order of [0, 1]) {
    const [name, routingKey] = [`invoices-${order}`, String(order)]
    const messages = numbered(name, 3).map((message) => ({ ...message, exchange: 'invoices', routingKey }))
    await recording.declare(name, STREAM, { node: 2 + order })
    await recording.bind('invoices', name, routingKey, { arguments: { 'x-stream-partition-order': order } })
    await recording.publish(messages)
    recording.manifest.streams.push({ name, bodies: bodiesOf(messages) })
  }
}

/** A shovel that has lost its position would move the first messages again. */
export async function recordStreamShovel(recording: Recording): Promise<void> {
  const [source, destination] = ['shovel.stream', 'shovel.copies']
  await recording.declare(source, STREAM)
  await recording.declare(destination)
  await recording.publish(numbered(source, 3))
  await recording.parameter('shovel', 'from-stream', {
    'src-uri': 'amqp://',
    'src-queue': source,
    'src-consumer-args': { 'x-stream-offset': 'first' },
    'dest-uri': 'amqp://',
    'dest-queue': destination,
  })
  await recording.awaitMessages(destination, 3)
  await sleep(POSITION_STORED_MS)
  await recording.acknowledge(destination, 3)
  recording.expect(destination, [])
  recording.manifest.shovels.push({ source, destination })
}

export async function recordMqtt(recording: Recording): Promise<void> {
  const [clientId, topic] = ['meter', 'commands/v1.2/meter']
  const device = await mqtt.connectAsync(mqttOptions(recording.node(2), clientId))
  await device.subscribeAsync('commands/+/meter', { qos: 1 })
  await device.endAsync()

  const publisher = await mqtt.connectAsync(mqttOptions(recording.node(1)))
  const publish = async (to: string, payload: string, retain: boolean): Promise<ManifestMqttMessage> => {
    const userProperties = { unit: 'größe' }
    await publisher.publishAsync(to, payload, { qos: 1, retain, properties: { userProperties } })
    return { topic: to, payload, userProperties }
  }
  const messages = [await publish(topic, 'open', false), await publish(topic, 'close', false)]
  recording.manifest.sessions.push({ clientId, topic, messages })

  await publish('tariff/day', 'replaced', true)
  await publish('tariff/cleared', 'cleared', true)
  await publish('tariff/cleared', '', true)
  recording.manifest.retained.push(await publish('tariff/day', '31', true), await publish('tariff/night', '22', true))
  await publisher.endAsync()
}
