// MQTT 5.0 with MQTT.js. The name of a target is the client id of its persistent session.
import { connect, type IClientOptions, type MqttClient } from 'mqtt'
import { type ClientAddress, HOST, type ShapeClient } from './shape-client.ts'

const SESSION_SECONDS = 3600

export const mqttClient: ShapeClient = {
  async openPublisher(address, { hasConfirms }, topic) {
    const client = open(address, {})
    await connected(client)
    return {
      publish: (body) => client.publishAsync(topic, body, { qos: hasConfirms ? 1 : 0 }),
      close: () => client.endAsync(),
    }
  },

  async openConsumer(address, { name, consumer }, delivered) {
    const properties = { sessionExpiryInterval: SESSION_SECONDS, receiveMaximum: consumer.prefetch }
    const client = open(address, { clientId: name, clean: false, properties })
    client.on('message', (_topic, payload, { dup }) => delivered(payload, dup))
    await connected(client)
    // This interval deletes the session.
    return { close: () => client.endAsync(false, { properties: { sessionExpiryInterval: 0 } }) }
  },
}

/** Leaves a persistent session without a connection. */
export async function createSession(address: ClientAddress, clientId: string, topic: string): Promise<void> {
  const client = open(address, { clientId, clean: false, properties: { sessionExpiryInterval: SESSION_SECONDS } })
  await connected(client)
  await client.subscribeAsync(topic, { qos: 1 })
  await client.endAsync()
}

function open({ port, failed }: ClientAddress, options: IClientOptions): MqttClient {
  const client = connect(`mqtt://${HOST}:${port}`, { protocolVersion: 5, reconnectPeriod: 0, ...options })
  client.setMaxListeners(0)
  return client
    .on('error', (error) => failed(String(error)))
    .on('close', () => client.disconnecting || failed('the connection was closed'))
}

function connected(client: MqttClient): Promise<unknown> {
  return new Promise((resolve) => client.once('connect', resolve))
}
