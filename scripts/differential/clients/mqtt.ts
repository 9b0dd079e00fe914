// MQTT 3.1.1 and 5.0 with MQTT.js.
import net from 'node:net'
import { MqttClient } from 'mqtt'
import { type Connect, type Connection, type Delivery, PASSWORD } from './connection.ts'

const QOS = { unconfirmed: 0, confirmed: 1, transaction: 2 } as const
const PROPERTIES = { contentType: 'text/plain', userProperties: { region: 'north' } }

export interface MqttConnection extends Connection {
  readonly mqtt: MqttClient
  /** Passes on all deliveries of the connection, beginning with those that have already arrived. */
  receive(delivered: (delivery: Delivery) => void): void
}

export const connectMqtt: Connect<MqttConnection> = async (client, port, events) => {
  const isDurable = 'isDurable' in client && client.isDurable
  const { vhost, willTopic } = client.options ?? {}
  const socket = net.connect({ host: client.name, port })
  const mqtt = new MqttClient(() => socket, {
    clientId: client.name,
    username: vhost === undefined ? client.user : `${vhost}:${client.user}`,
    password: PASSWORD,
    protocolVersion: client.mqttVersion ?? 4,
    clean: !isDurable,
    properties: { sessionExpiryInterval: isDurable ? 3600 : 0 },
    ...(willTopic !== undefined && { will: { topic: willTopic, payload: 'offline' } }),
    reconnectPeriod: 0,
    writeCache: false, // Filling it takes longer than a script.
    timerVariant: 'native',
  })
  mqtt.on('error', (error) => reasonCodeOf(error) !== undefined && events.failed(String(reasonCodeOf(error))))
  mqtt.on('disconnect', ({ reasonCode }) => events.failed(String(reasonCode)))
  mqtt.on('close', () => events.closed())

  // A session's messages can follow CONNACK at once.
  const early: Delivery[] = []
  let deliver = (delivery: Delivery): void => void early.push(delivery)
  mqtt.on('message', (topic, payload, { dup, qos, retain, properties }) =>
    deliver({
      body: String(payload),
      isRedelivered: dup,
      properties: { topic, qos, retain, ...properties },
      settle() {},
    }),
  )
  const { sessionPresent } = await new Promise<{ sessionPresent: boolean }>((resolve) => mqtt.once('connect', resolve))
  const receive = (delivered: typeof deliver): void => {
    deliver = delivered
    for (const delivery of early) delivered(delivery)
  }

  return {
    mqtt,
    receive,
    async openPublisher({ key, mode }) {
      return (messages) => {
        for (const { body, answered } of messages) {
          mqtt.publish(key, body, { qos: QOS[mode], properties: PROPERTIES }, (error) => {
            if (!error) answered('confirmed')
            else if (reasonCodeOf(error) !== undefined) answered(`nacked ${reasonCodeOf(error)}`)
          })
        }
      }
    },
    async subscribe({ key, acknowledges }, delivered) {
      receive(delivered)
      // The previous connection may have ended between CONNACK and SUBACK.
      if (sessionPresent && subscribed.has(client)) return
      subscribed.delete(client)
      await mqtt.subscribeAsync(key, { qos: acknowledges === 'auto' ? 0 : 1 })
      subscribed.add(client)
    },
    /** DISCONNECT has no response, so a program exits once it is written. */
    close() {
      mqtt.end()
      return new Promise((resolve) => socket.once('finish', resolve))
    },
  }
}

/** The clients that have received a SUBACK. They rely on their session from then on. */
const subscribed = new WeakSet<object>()

function reasonCodeOf(error: Error): number | undefined {
  return 'code' in error && typeof error.code === 'number' ? error.code : undefined
}
