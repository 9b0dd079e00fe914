/**
 * Runs the scenarios that all protocols share over MQTT 5.0. A queue is the persistent session of that name, which
 * subscribes to the topic of that name. Declaring and consuming it take a further connection with that client id.
 */
import type { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import type { ScenarioClient, ScenarioLogin } from '../../session/test-support/scenario-driver.ts'
import { runScenarios } from '../../session/test-support/scenarios.ts'
import { MqttWorld, PERSISTENT, type Received } from '../test-support/test-client.ts'
import { toMqttError } from './connection/session-errors.ts'

const CLOSED_BY_OPERATOR_OR_SHUTDOWN = [0x98, 0x8b]

/** Turns the queue that a scenario starts with into a session, as importing RabbitMQ's definitions would give it. */
async function adoptQueue(cluster: BrokerCluster): Promise<void> {
  const queue = cluster.node().metadata.current.queue('/', 'q')
  if (queue?.name !== 'q') return
  const name = 'mqtt-subscription-qqos1'
  // A change of the queue keeps only the mirrors that a policy asks for.
  const definition = '{"ha-mode":"nodes","ha-params":["rabbit@a","rabbit@b"]}'
  await cluster.commit({
    kind: 'setPolicy',
    vhost: '/',
    name: 'ha',
    pattern: '',
    applyTo: 'queues',
    priority: 0,
    definition,
  })
  await cluster.commit({ kind: 'changeQueue', uid: queue.uid, name, arguments: queue.arguments, forgets: true })
  const destination = { kind: 'queue', name }
  await cluster.commit({ kind: 'bind', vhost: '/', source: 'amq.topic', destination, routingKey: 'q', arguments: [] })
}

function eventsOf({ cmd, code, messageId, dup, payload, granted }: Received): unknown[] {
  if (cmd === 'publish') return [`${dup ? 'redelivered' : 'delivered'} ${payload}`]
  if (cmd === 'puback') return [`${code < 0x80 ? 'confirmed' : 'rejected'} ${messageId}`]
  if (CLOSED_BY_OPERATOR_OR_SHUTDOWN.includes(code)) return ['closed']
  return [granted?.[0] ?? code].filter((reason) => reason >= 0x80)
}

let connections = 0

async function connect(cluster: BrokerCluster, node: string, login: ScenarioLogin): Promise<ScenarioClient> {
  await adoptQueue(cluster)
  const world = new MqttWorld(cluster, 5)
  const options = { node, username: `${login.vhost}:${login.user}`, password: Buffer.from(login.password) }
  connections += 1
  const clients = [world.attempt({ ...options, clientId: `publisher${connections}` })]
  await cluster.quiet()
  const subscribe = (queue: string, prefetch: number, topic = queue) => {
    const properties = { ...PERSISTENT.properties, receiveMaximum: prefetch || 65_535 }
    const client = world.attempt({ ...options, clientId: queue, clean: false, properties })
    client.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic, qos: 1 }] })
    clients.push(client)
    return client
  }
  const deliveryIds: unknown[] = []
  return {
    declare: (queue) => subscribe(queue, 1).send({ cmd: 'disconnect' }),
    publish: (queue, body) => clients[0].publish(queue, body, { qos: 1 }),
    subscribe,
    ack: (tag) => clients.at(-1).send({ cmd: 'puback', messageId: deliveryIds[tag - 1] }),
    disconnect() {
      for (const { transport } of clients) transport.destroy()
    },
    async events() {
      const packets = []
      for (const client of clients) packets.push(...(await client.all()))
      deliveryIds.push(...packets.filter(({ cmd }) => cmd === 'publish').map(({ messageId }) => messageId))
      // Each connection reports a shutdown, and a refused subscription is reported in SUBACK and in DISCONNECT.
      return packets.flatMap(eventsOf).filter((event, i, all) => `${event}`.includes(' ') || all.indexOf(event) === i)
    },
  }
}

runScenarios({
  connect,
  shown: (error) => toMqttError(error).reason,
  hiddenEvents: ['returned', 'blocked', 'unblocked'],
  hasSessions: true,
  isExemptFromChannelRules: true,
})
