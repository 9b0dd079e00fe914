// Publishers and subscribers with persistent sessions, in MQTT 3.1.1 and 5.0. mqtt.js reconnects to the next node and
// repeats its unfinished exchanges.
import mqtt, { type MqttClient } from 'mqtt'
import { pause } from '../../chaos/chaos-clients.ts'
import { MqttHistory } from '../histories/mqtt-history.ts'
import { type Clients, RESPONSE_MS, type Workload, waitUntil } from './workload.ts'

const VERSIONS = [4, 5] as const
const WINDOW = 10
const RECONNECT_MS = 200
const KEEPALIVE_SECONDS = 5
const SESSION_EXPIRY_SECONDS = 86_400

export class MqttSessions implements Workload {
  readonly name = 'MQTT sessions'
  readonly assumesSplit = true
  readonly history = new MqttHistory(VERSIONS.map((version) => `subscriber-v${version}`))
  readonly #clients: Clients

  constructor(clients: Clients) {
    this.#clients = clients
  }

  async start(): Promise<void> {
    for (const version of VERSIONS) {
      const clientId = `subscriber-v${version}`
      const subscriber = await this.#connect(clientId, version, 'data/#')
      subscriber.on('message', (_topic, payload) => this.history.received(String(payload), clientId))
    }
    for (const version of VERSIONS) {
      const clientId = `publisher-v${version}`
      // An MQTT 3 session is stored only once it has a subscription or a QoS 2 message.
      void this.#publish(await this.#connect(clientId, version, 'unused'), clientId)
    }
  }

  /** Subscribes only once: the session must keep the subscription. */
  async #connect(clientId: string, protocolVersion: 4 | 5, filter: string): Promise<MqttClient> {
    const clients = this.#clients
    const first = clients.random.below(clients.nodes.length)
    const nodes = clients.nodes.map((_, i) => clients.node(first + i))
    const client = mqtt.connect({
      servers: nodes.map((node) => ({ host: node.options.address ?? '127.0.0.1', port: node.port('mqtt') })),
      clientId,
      protocolVersion,
      username: 'guest',
      password: 'guest',
      clean: false,
      properties: { sessionExpiryInterval: SESSION_EXPIRY_SECONDS },
      keepalive: KEEPALIVE_SECONDS,
      connectTimeout: RESPONSE_MS,
      reconnectPeriod: RECONNECT_MS,
      reconnectOnConnackError: true,
      resubscribe: false,
    })
    client.on('error', (error) => {
      clients.lastError = `${clientId}: ${String(error)}`
    })
    void waitUntil(() => clients.isStopped).then(() => client.end(true))
    const timeout = pause(RESPONSE_MS).then(() => undefined)
    if ((await Promise.race([client.subscribeAsync(filter, { qos: 2 }), timeout])) === undefined)
      throw new Error(`${clientId} cannot subscribe; last error: ${clients.lastError}`)
    client.on('packetreceive', (packet) => {
      if (packet.cmd === 'connack' && (packet.reasonCode ?? packet.returnCode) === 0)
        this.history.reconnected(clientId, packet.sessionPresent)
    })
    clients.repeat(async (_node, isDue) => {
      await waitUntil(isDue)
      if (client.connected) client.stream.destroy()
    })
    return client
  }

  async #publish(client: MqttClient, clientId: string): Promise<void> {
    const clients = this.#clients
    const succeeded = clients.watch(clientId)
    let unacknowledged = 0
    while (!clients.isStopped) {
      for (let left = await clients.nextBurst(); left > 0 && client.connected && unacknowledged < WINDOW; left -= 1) {
        const message = this.history.publish(clientId, clients.random.below(2) === 0 ? 1 : 2)
        unacknowledged += 1
        client.publish(`data/${clientId}`, message.id, { qos: message.qos }, (error) => {
          unacknowledged -= 1
          message.isConfirmed = !error
          if (message.isConfirmed) succeeded()
        })
      }
    }
  }
}
