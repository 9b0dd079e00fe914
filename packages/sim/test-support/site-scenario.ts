/** The scenario of all site tests: whole nodes of one or two sites, with clients, operator commands and power cuts. */
import { plainToTable } from '@warren/codec'
import { promoteSite } from '@warren/server/lifecycle'
import { expect } from 'vitest'
import { AmqpClient } from '../src/clients/amqp-client.ts'
import { MqttLink, MqttSites, PUBACK, PUBCOMP, PUBLISH, PUBREL, SUBACK } from '../src/clients/mqtt-link.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../src/cluster/sim-cluster.ts'
import { consumeMethod } from '../src/transactional/service-client.ts'
import { World } from '../src/world/world.ts'

export const WAIT_MS = 120_000
export const TYPES = { classic: {}, quorum: { 'x-queue-type': 'quorum' }, stream: { 'x-queue-type': 'stream' } }
export const QUEUES = Object.keys(TYPES)
export const bodies = (prefix, count) => Array.from({ length: count }, (_, at) => `${prefix}${at}`)

export const FORCED = { isForced: true, isDryRun: false }
const DURABLE_QUEUE = { durable: true, autoDelete: false, exclusive: false, serverNamed: false, mirrors: [] }
const MAY_FORK = { ...DEFAULT_SETTINGS, hasOneHistory: false }

export class Scenario {
  /** Each forces the next start of a node of the east. */
  forcedStarts = []

  constructor(settings = MAY_FORK, seed = 1) {
    this.world = new World(seed)
    this.cluster = new SimCluster(this.world, settings)
    this.mqtt = new MqttSites(this.world)
  }

  /** The primary site `east` and the standby site `west`, without queues. */
  static async form(primaries, standbys, { seed = 1, settings = MAY_FORK, hooks = {}, siteDelayMs = 40 } = {}) {
    const scenario = new Scenario(settings, seed)
    const { cluster } = scenario
    const prepare = async () => scenario.forcedStarts.shift()
    cluster.network.siteDelayMs = siteDelayMs
    await cluster.form({ ...scenario.mqtt.hooks, prepare, ...hooks }, primaries, 'east')
    scenario.east = cluster.nodesOf('east')
    await scenario.addStandby(standbys)
    return scenario
  }

  /** Both sites have the three queues, each with the messages `shared`. */
  static async withSites(primaries = 3, standbys = 1, seed = 1) {
    const scenario = await Scenario.form(primaries, standbys, { seed, hooks: { onRefused: () => {} }, siteDelayMs: 0 })
    const { cluster } = scenario
    for (const queue of QUEUES) await scenario.declare(scenario.east[0], queue, TYPES[queue])
    await cluster.settle('the queues run')
    await scenario.publishToAll(scenario.east[0], bodies('shared', 20))
    await cluster.pass(3_000)
    return scenario
  }

  /**
   * Repeats `play` with a power cut after the first step of some work, after its second step, and so on, and last after
   * its end. `play` builds a scenario, begins the work, awaits `cutPower(scenario, nodes, isDone)`, and checks the
   * recovery. A step is an operation on the disk of one of the nodes, other than a read.
   */
  static async afterEachStep(play) {
    let steps = 0
    for (let hasEnded = false; !hasEnded;) {
      steps += 1
      hasEnded = true
      const cutPower = async (scenario, nodes, isDone) => {
        hasEnded = await scenario.#runSteps(nodes, steps, isDone)
        scenario.cutPower(nodes)
      }
      await play(cutPower).catch((cause) => {
        throw new Error(`after a power cut at step ${steps}: ${cause.message}`, { cause })
      })
    }
    expect(steps, 'the work has several steps').toBeGreaterThan(1)
  }

  /** Returns whether the work has ended. */
  async #runSteps(nodes, steps, isDone) {
    let left = steps
    for (const { disk } of nodes) {
      disk.fault = (operation) => {
        if (operation !== 'read') left -= 1
      }
    }
    await this.until('the step has ended', () => left <= 0 || isDone())
    return isDone()
  }

  /** Unlike a node's `crash`, this always loses everything that is not synced. */
  cutPower(nodes) {
    for (const { disk } of nodes) disk.crash('allLost')
    for (const node of nodes) node.crash()
  }

  async addStandby(size) {
    this.west = await this.cluster.addStandby(size, 'west')
  }

  /** Checks the condition after each event. */
  until(what, isDone) {
    return this.cluster.until(what, WAIT_MS, isDone)
  }

  serving(nodes) {
    return this.until('the nodes serve', () => nodes.every(({ isServing }) => isServing))
  }

  /** Waits until the nodes are standby members in the lineage of `primary`. */
  following(nodes, primary) {
    const follows = ({ isStandby, metadata }) => isStandby && metadata.lineage === primary.metadata?.lineage
    return this.until('the nodes follow as standby members', () => nodes.every(follows))
  }

  get servingNode() {
    return [...this.cluster.nodes.values()].find(({ isServing }) => isServing)
  }

  /** The newest record of the queue. */
  queue(name) {
    return this.cluster.newestMetadata.queue('/', name)
  }

  /** Starts the nodes, and leaves them time for restores and salvage. */
  async start(nodes) {
    for (const node of nodes) node.start()
    await this.cluster.poll('the nodes run', WAIT_MS, () => nodes.every(({ isRunning }) => isRunning))
    await this.cluster.pass(8_000)
  }

  /** The node fails for good, and an operator removes it. */
  async forget(node) {
    node.break()
    await this.await(new Promise((resolve) => this.cluster.forget(node, resolve)))
  }

  /** Connects or cuts the links between two sets of nodes. */
  link(nodes, others, isUp) {
    for (const { id } of nodes) {
      for (const other of others) {
        this.cluster.network[isUp ? 'heal' : 'cut'](id, other.id)
        this.cluster.network[isUp ? 'heal' : 'cut'](other.id, id)
      }
    }
  }

  /** Flips a bit in every stored copy of the text. */
  corrupt(disk, text) {
    let count = 0
    for (const [name, size] of disk.fileSizes()) {
      const bytes = disk.peek(name, 0, size)
      for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) {
        disk.rot(name, at)
        count += 1
      }
    }
    expect(count, `copies of ${text}`).toBeGreaterThan(0)
  }

  async await(promise) {
    let isAnswered = false
    void Promise.allSettled([promise]).then(() => {
      isAnswered = true
    })
    await this.until('the request is answered', () => isAnswered)
    return promise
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
      if (type === PUBREL) link.acknowledge(PUBCOMP, body.readUInt16BE(0))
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

  /** Proposes the command, and returns its outcome. */
  submit(node, command) {
    return this.await(new Promise((resolve) => node.service.propose(command, resolve)))
  }

  async propose(node, command) {
    expect(await this.submit(node, command), command.kind).toMatchObject({ ok: true })
  }

  addVhost(node, name) {
    return this.propose(node, { kind: 'addVhost', name, description: '', tags: [] })
  }

  /** Declares a queue that the node leads, without a client. Returns its uid. */
  async addQueue(node, name, table = {}, vhost = '/') {
    const queue = { ...DURABLE_QUEUE, vhost, name, leader: node.id, arguments: plainToTable(table) }
    await this.propose(node, { kind: 'declareQueue', ...queue })
    return node.metadata.queue(vhost, name).uid
  }

  /** The request proceeds while the caller runs the cluster. */
  beginPromotion(node, request = FORCED) {
    return promoteSite(node, request, { clock: node.process, timers: node.process })
  }

  /** Returns the answer, which may be a refusal. */
  requestPromotion(node, request = FORCED) {
    return this.await(this.beginPromotion(node, request))
  }

  async promote(nodes) {
    await this.requestPromotion(nodes[0])
    await this.serving(nodes)
  }

  async switchOver(from = this.east, to = this.west) {
    await this.propose(from[0], { kind: 'beginSwitchover' })
    await this.cluster.poll('the other site serves', WAIT_MS, () => to.every(({ isServing }) => isServing))
    await this.cluster.settle('all nodes run in their roles')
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
    return this.await(node.application.savedMessages[name](...input))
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
