/** Whole nodes of two sites, with clients and the commands of an operator. */
import { plainToTable } from '@warren/codec'
import { promoteSite } from '@warren/server/lifecycle'
import { expect } from 'vitest'
import { AmqpClient } from '../src/clients/amqp-client.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../src/cluster/sim-cluster.ts'
import { MqttLink, MqttSites, PUBACK, PUBCOMP, PUBLISH, PUBREL, SUBACK } from '../src/mqtt/mqtt-link.ts'
import { consumeMethod } from '../src/transactional/service-client.ts'
import { World } from '../src/world/world.ts'

export const WAIT_MS = 120_000
export const TYPES = { classic: {}, quorum: { 'x-queue-type': 'quorum' }, stream: { 'x-queue-type': 'stream' } }
export const QUEUES = Object.keys(TYPES)
export const bodies = (prefix, count) => Array.from({ length: count }, (_, at) => `${prefix}${at}`)

export class Scenario {
  /** Each forces the next start of a node of the east. */
  forcedStarts = []

  constructor(settings, seed = 1) {
    this.world = new World(seed)
    this.cluster = new SimCluster(this.world, settings)
    this.mqtt = new MqttSites(this.world)
  }

  /** Both sites have the three queues, each with the messages `shared`. */
  static async withSites(primaries = 3, standbys = 1, seed = 1) {
    const scenario = new Scenario({ ...DEFAULT_SETTINGS, hasOneHistory: false }, seed)
    const { cluster } = scenario
    const prepare = async () => scenario.forcedStarts.shift()
    await cluster.form({ ...scenario.mqtt.hooks, onRefused: () => {}, prepare }, primaries, 'east')
    scenario.east = cluster.nodesOf('east')
    scenario.west = await cluster.addStandby(standbys, 'west')
    for (const queue of QUEUES) await scenario.declare(scenario.east[0], queue, TYPES[queue])
    await cluster.settle('the queues run')
    await scenario.publishToAll(scenario.east[0], bodies('shared', 20))
    await cluster.pass(3_000)
    return scenario
  }

  async await(promise) {
    const results = []
    void promise.then((result) => results.push(result))
    await this.cluster.until('the request is answered', WAIT_MS, () => results.length > 0)
    return results[0]
  }

  /** Opens a channel, and returns the methods that arrive until `isDone`. */
  async session(node, send, isDone) {
    const received = []
    const client = new AmqpClient(node.application, {
      opened: () => {
        client.send(1, { kind: 'channel.open' })
        send(client)
      },
      received: (_channel, method, content) =>
        received.push({ ...method, body: String(content?.body), headers: content?.properties.headers }),
      closed: (reason) => received.push({ kind: 'closed', reason }),
    })
    await this.cluster.poll('the client is served', WAIT_MS, () => isDone(received))
    client.send(0, { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
    await this.cluster.pass(100)
    return received
  }

  declare(node, queue, table = {}) {
    const flags = { passive: false, durable: true, exclusive: false, autoDelete: false, noWait: false }
    const send = (client) => client.send(1, { kind: 'queue.declare', queue, ...flags, arguments: plainToTable(table) })
    return this.session(node, send, (received) => received.some(({ kind }) => kind === 'queue.declare-ok'))
  }

  publish(node, routingKey, texts, exchange = '', headers = undefined) {
    const send = (client) => {
      client.send(1, { kind: 'confirm.select', noWait: false })
      for (const text of texts) {
        const content = { properties: { deliveryMode: 2, headers }, body: Buffer.from(text) }
        client.send(1, { kind: 'basic.publish', exchange, routingKey, mandatory: false, immediate: false }, content)
      }
    }
    const isLast = ({ kind, deliveryTag }) => kind === 'basic.ack' && Number(deliveryTag) === texts.length
    return this.session(node, send, (received) => received.some(isLast))
  }

  async publishToAll(node, texts) {
    for (const queue of QUEUES) await this.publish(node, queue, texts)
  }

  /** Empties a queue, or reads a whole stream. */
  async consume(node, queue) {
    const isStream = node.metadata.queue('/', queue).settings.stream !== undefined
    const send = (client) => {
      client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 1_000, global: false })
      client.send(1, { ...consumeMethod(queue, isStream ? { 'x-stream-offset': 'first' } : {}), noAck: !isStream })
    }
    let polls = 0
    const received = await this.session(node, send, () => polls++ > 25)
    return received.filter(({ kind }) => kind === 'basic.deliver').map(({ body }) => body)
  }

  /** Connects with a persistent session. After `act`, returns the messages that have arrived as `topic payload`. */
  async device(node, clientId, act = async () => {}) {
    const types = []
    const messages = []
    const received = (type, flags, body) => {
      types.push(type)
      if (type === PUBREL) link.acknowledge(PUBCOMP, body.readUInt16BE(0)) // SESSION-5
      if (type !== PUBLISH) return
      const topicEnd = 2 + body.readUInt16BE(0)
      const packetIdBytes = (flags & 6) === 0 ? 0 : 2
      messages.push(`${body.subarray(2, topicEnd)} ${body.subarray(topicEnd + packetIdBytes)}`)
    }
    const link = new MqttLink(this.world, this.mqtt.of(node.id), { received, connecting: () => {}, lost: () => {} })
    link.connect(clientId, false, undefined)
    await act(link, (type) => this.cluster.poll('the device is answered', WAIT_MS, () => types.includes(type)))
    await this.cluster.pass(2_000)
    link.abandon(true)
    await this.cluster.pass(100)
    return messages
  }

  subscribe(node, clientId, filter) {
    return this.device(node, clientId, (link, awaitPacket) => {
      link.subscribe([filter])
      return awaitPacket(SUBACK)
    })
  }

  publishMqtt(node, topic, payload, retain = false) {
    return this.device(node, 'publisher', (link, awaitPacket) => {
      link.publish({ topic, payload, qos: 1, retain }, 1, false)
      return awaitPacket(PUBACK)
    })
  }

  async propose(node, command) {
    const outcome = await this.await(new Promise((resolve) => node.service.propose(command, resolve)))
    expect(outcome, command.kind).toMatchObject({ ok: true })
  }

  async promote(nodes) {
    const [node] = nodes
    const time = { clock: node.process, timers: node.process }
    await this.await(promoteSite(node, { isForced: true, isDryRun: false }, time))
    await this.cluster.until('the nodes serve', WAIT_MS, () => nodes.every(({ isServing }) => isServing))
  }

  /** The east confirms the messages `lost`, which do not reach the west. The west is then promoted. */
  async loseEast(beforeTheLoss = async () => {}) {
    this.cluster.cutSites()
    await this.publishToAll(this.east[0], bodies('lost', 5))
    await beforeTheLoss()
    for (const node of this.east) node.crash()
    await this.promote(this.west)
    this.cluster.network.healAll()
  }

  async bringBack(nodes) {
    for (const node of nodes) node.start()
    await this.awaitReturn(nodes)
  }

  async awaitReturn(nodes) {
    const isBack = ({ application, metadata }) => application?.savedMessages && metadata.sites.promotions > 0
    await this.cluster.poll('the nodes are back', WAIT_MS, () => nodes.every(isBack))
    await this.cluster.pass(8_000)
  }

  async command(node, name, ...input) {
    return (await this.await(node.application.savedMessages[name](...input))).value
  }

  async listed(node) {
    const { entries } = await this.command(node, 'list')
    return entries.map(({ queue, messages, state }) => `${queue} ${messages} ${state}`)
  }

  async republish(node, selection = {}, options = {}) {
    await this.command(node, 'republish', selection, options)
    for (let left = 200; (await this.command(node, 'list')).isRepublishing; left -= 1) {
      if (left === 0) throw new Error(JSON.stringify(await this.command(node, 'list')))
      await this.cluster.pass(500)
    }
  }

  /** The number of saved messages in all files, including those of the mirrors. */
  savedCount() {
    const copies = this.cluster.hosts.flatMap(({ salvager, streams }) => [
      ...salvager.facts(),
      ...streams.diverged.sets.all(),
    ])
    return copies.reduce((sum, { messages }) => sum + messages, 0)
  }
}
