// Sends messages of every protocol along each path of the table in forwarding.md, kills the destination, and compares
// what has arrived with that table.
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { open } from '@warren/testkit/clients'
import { isolate, NetworkCluster, skipWithoutNamespaces } from '@warren/testkit/network'
import { freePort, type LocalNode, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import type { ConfirmChannel, Message } from 'amqplib'
import mqtt from 'mqtt'
import streamClient from 'rabbitmq-stream-js-client'
import rhea from 'rhea'
import { expect, onTestFinished, test } from 'vitest'

const HOUR_MS = 3_600_000
/** Long enough to tell a TTL that continues from one that starts again. */
const WAIT_MS = 1_500
const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }
const STREAM = { arguments: { 'x-queue-type': 'stream' } }
const BCC = Array.from({ length: 300 }, (_, number) => `hidden.${String(number).padStart(30, '0')}`)
/** In the order in which they are published. None has `delivery_mode` 2. */
const BODIES = ['amqp091', 'stomp', 'mqtt', 'amqp10', 'expired', 'delayed']
const BROKER_HEADER =
  /^x-(?:death|(?:first|last)-death-.*|moved|received-from|stream-.*|delivery-count|delay|deliver-at|opt-delivery-delay|original-.*)$/
const SALVAGE = 'republishing after a partition'

/** The rows of the manual's table by path. */
const TABLE = new Map(
  [
    ...readFileSync(new URL('../../packages/docs/forwarding.md', import.meta.url), 'utf8').matchAll(
      /^\| \[(.+?)\]\S+ +\|(.+)\|$/gm,
    ),
  ].map(([, path, cells]) => {
    const [durability, bcc, ttl, amqp10, mqtt] = cells.split('|').map((cell) => cell.trim())
    return [path, { durability, bcc, ttl, amqp10, mqtt }]
  }),
)

/** A node, with a client of each protocol that the test needs. */
class Site {
  readonly node: LocalNode
  readonly host: string
  readonly httpPort: number
  channel: ConfirmChannel

  constructor(node: LocalNode, httpPort: number) {
    this.node = node
    this.host = new URL(node.uri).hostname
    this.httpPort = httpPort
  }

  static async start(): Promise<Site> {
    const httpPort = await freePort()
    const flags = ['--http-port', String(httpPort)]
    const cluster = await startCluster(1, { joined: false, flags, protocols: ['mqtt', 'stomp', 'stream'] })
    onTestFinished(() => cluster.close())
    return new Site(cluster.node(1), httpPort).connect()
  }

  async connect(): Promise<this> {
    const connection = await open(this.node.uri)
    onTestFinished(() => connection.close().catch(() => {})) // Its node may have been killed.
    this.channel = await connection.createConfirmChannel()
    return this
  }

  async crash(): Promise<void> {
    await this.node.kill()
    this.node.start()
    await this.node.ready()
    await this.connect()
  }

  async ask(method: string, path: string, body?: object) {
    const headers = { authorization: `Basic ${btoa('guest:guest')}` }
    const request = { method, headers, body: body && JSON.stringify(body) }
    const response = await fetch(`http://${this.host}:${this.httpPort}/api${path}`, request)
    const text = await response.text()
    expect(response.ok, `${method} ${path}: ${text}`).toBe(true)
    return JSON.parse(text || '{}')
  }

  move(queue: string, to: object): Promise<unknown> {
    return this.ask('POST', `/queues/%2F/${queue}/messages/move`, { select: { all: true }, to })
  }

  holds(queue: string, count: number): Promise<void> {
    const hasCount = async () => {
      expect((await queueFacts(this.node, queue, 'messages'))?.messages, this.node.logTail()).toBe(count)
      return true
    }
    return until(`${queue} has ${count} messages`, hasCount, 30_000)
  }

  /** Declares a durable queue that receives the messages of `exchange`. */
  async bound(queue: string, exchange: string, options = {}): Promise<void> {
    await this.channel.assertQueue(queue, options)
    await this.channel.bindQueue(queue, exchange, '')
  }

  async fanout(exchange: string, queue: string): Promise<void> {
    await this.channel.assertExchange(exchange, 'fanout')
    await this.bound(queue, exchange)
  }

  /** Leaves the messages unacknowledged. */
  async receive(queue: string, count: number, consumerArguments = {}): Promise<Message[]> {
    const messages: Message[] = []
    await this.channel.prefetch(100)
    await this.channel.consume(queue, (message) => messages.push(message), { arguments: consumerArguments })
    await until(`${queue} has delivered ${count} messages`, () => messages.length >= count)
    return messages.slice(0, count)
  }

  amqp10(): rhea.Connection {
    const login = { username: 'guest', password: 'guest', reconnect: false }
    const connection = rhea.create_container().connect({ host: this.host, port: this.node.options.amqpPort, ...login })
    onTestFinished(() => void connection.close())
    return connection.on('disconnected', () => {})
  }

  async mqtt(): Promise<mqtt.MqttClient> {
    const options = { protocolVersion: 5, username: 'guest', password: 'guest', reconnectPeriod: 0 } as const
    const client = await mqtt.connectAsync(`mqtt://${this.host}:${this.node.port('mqtt')}`, options)
    onTestFinished(() => void client.end(true))
    return client.on('error', () => {})
  }
}

/** Publishes `BODIES` to the exchange `in`, whose quorum queue `reference` makes them durable in all its queues. */
async function publishAll(site: Site): Promise<void> {
  const { channel } = site
  let count = 0
  const arrived = () => site.holds('reference', ++count)
  const delay = { 'x-delay': String(WAIT_MS) }
  await channel.bindExchange('in', 'amq.topic', 'in.#')

  const properties = { messageId: 'id', correlationId: 'request', type: 'order', priority: 5, timestamp: 1_700_000_000 }
  const headers = { ...delay, text: 'é', nested: { list: [1, 'two'] } }
  channel.publish('in', 'in.amqp', Buffer.from('amqp091'), { ...properties, headers, BCC, expiration: HOUR_MS })
  await arrived()

  const stomp = createConnection(site.node.port('stomp'), site.host).on('error', () => {})
  stomp.write('CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\npasscode:guest\n\n\0')
  stomp.write(`SEND\ndestination:/topic/in.stomp\ncontent-type:text/plain\ncolour:red\nx-delay:${WAIT_MS}\n\nstomp\0`)
  await arrived()
  stomp.destroy()

  const device = await site.mqtt()
  const mqttProperties = {
    payloadFormatIndicator: true,
    contentType: 'text/plain',
    userProperties: { a: 'b', ...delay },
  }
  await device.publishAsync('in/mqtt', 'mqtt', { qos: 0, properties: mqttProperties })
  await arrived()
  await device.endAsync()

  const connection = site.amqp10()
  const send = async (address: string, body: string, fields: object, annotations = {}): Promise<void> => {
    const sender = connection.open_sender(address)
    await once(sender, 'sendable')
    const message = {
      body: rhea.message.data_section(Buffer.from(body)),
      message_annotations: { ...delay, ...annotations },
    }
    sender.send({ ...message, ...fields })
    await once(sender, 'accepted')
  }
  await send('/exchanges/in/in.amqp10', 'amqp10', { subject: 'created', application_properties: { amount: 5 } })
  await arrived()

  // Its expiry time has passed, but dead-lettering has removed its TTL.
  await channel.assertQueue('expiring', { ...QUORUM, deadLetterExchange: 'in' })
  await send('/queues/expiring', 'expired', { absolute_expiry_time: new Date(Date.now() - 1_000) })
  await arrived()

  // An operator ends its delay, which must not begin again.
  await send('/exchanges/in/in.delayed', 'delayed', {}, { 'x-opt-delivery-delay': HOUR_MS })
  await site.move('amq.delayed.warren.scheduled', { exchange: 'in' })
  await arrived()
  await channel.unbindExchange('in', 'amq.topic', 'in.#')
}

interface Path {
  /** The durable classic queue at the end of the path. */
  readonly queue: string
  readonly to: Site
  /** The path starts at the stream, which also has a message of the stream protocol. */
  readonly isFromStream?: true
  /** Declares the queues before the messages are published. */
  prepare(): Promise<unknown>
  /** Absent for a path that starts by itself. */
  start?(): Promise<unknown>
}

/** `from` is the source of all paths, and the destination of those within one broker. */
function pathsBetween(from: Site, to: Site): Record<string, Path> {
  const file = join(mkdtempSync(join(tmpdir(), 'warren-forwarding-')), 'backup')
  onTestFinished(() => rmSync(join(file, '..'), { recursive: true }))
  const shovel = (name: string, value: object) =>
    to.ask('PUT', `/parameters/shovel/%2F/${name}`, {
      value: { 'src-uri': from.node.uri, 'dest-uri': 'amqp://', ...value },
    })
  const rejectAll = async (messages: Promise<Message[]>) => {
    for (const message of await messages) from.channel.reject(message, false)
  }

  return {
    'dead-lettering': {
      queue: 'to.dead',
      to: from,
      prepare: () =>
        Promise.all([
          from.fanout('dead', 'to.dead'),
          from.bound('dying', 'in', { ...QUORUM, deadLetterExchange: 'dead' }),
        ]),
      start: () => rejectAll(from.receive('dying', BODIES.length)),
    },
    'rejection in a consumer group': {
      queue: 'to.group',
      to: from,
      isFromStream: true,
      prepare: () => from.fanout('rejected', 'to.group'),
      start: () => {
        const group = { 'x-stream-group': 'group', 'x-stream-offset': 'first', 'x-dead-letter-exchange': 'rejected' }
        return rejectAll(from.receive('stream', BODIES.length + 1, group))
      },
    },
    'delayed exchange': {
      queue: 'to.delayed',
      to: from,
      prepare: async () => {
        await from.channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } })
        await from.channel.bindExchange('later', 'in', '')
        await from.bound('to.delayed', 'later')
      },
    },
    move: {
      queue: 'to.moved',
      to: from,
      prepare: () => Promise.all([from.bound('moving', 'in', QUORUM), from.channel.assertQueue('to.moved')]),
      start: () => from.move('moving', { queue: 'to.moved' }),
    },
    'shovel with AMQP 0-9-1': {
      queue: 'to.shovel',
      to,
      prepare: () => from.bound('shovel', 'in', QUORUM),
      start: () => shovel('basic', { 'src-queue': 'shovel', 'dest-queue': 'to.shovel' }),
    },
    'shovel from a stream': {
      queue: 'to.stream',
      to,
      isFromStream: true,
      prepare: () => from.bound('stream', 'in', STREAM),
      start: () =>
        shovel('stream', {
          'src-queue': 'stream',
          'src-consumer-args': { 'x-stream-offset': 'first' },
          'dest-queue': 'to.stream',
        }),
    },
    'shovel with AMQP 1.0': {
      queue: 'to.shovel10',
      to,
      prepare: () => Promise.all([from.bound('shovel10', 'in', QUORUM), to.channel.assertQueue('to.shovel10')]),
      start: () =>
        shovel('amqp10', {
          ...{ 'src-protocol': 'amqp10', 'src-address': '/queues/shovel10' },
          ...{ 'dest-protocol': 'amqp10', 'dest-address': '/queues/to.shovel10' },
        }),
    },
    federation: {
      queue: 'to.federated',
      to,
      prepare: async () => {
        await Promise.all([from.bound('upstream', 'in', QUORUM), to.fanout('news', 'to.federated')])
        await from.channel.assertExchange('news', 'fanout')
        await to.ask('PUT', '/parameters/federation-upstream/%2F/up', {
          value: { uri: from.node.uri, 'queue-type': 'quorum' },
        })
        const policy = { pattern: '^news$', 'apply-to': 'exchanges', definition: { 'federation-upstream': 'up' } }
        await to.ask('PUT', '/policies/%2F/news', policy)
        const bindings = () => from.ask('GET', '/exchanges/%2F/news/bindings/source')
        await until('the link is bound', async () => (await bindings()).length > 0)
      },
      start: () => from.move('upstream', { exchange: 'news' }),
    },
    'restore of a backup': {
      queue: 'to.restored',
      to,
      prepare: () => from.bound('to.restored', 'in'),
      start: async () => {
        await from.node.mustCtl('backup', file, '--queue', 'to.restored')
        await to.node.mustCtl('restore', file)
      },
    },
    migration: {
      queue: 'to.migrated',
      to,
      prepare: () => from.bound('to.migrated', 'in'),
      start: () => {
        const address = `http://guest:guest@${from.host}:${from.httpPort}`
        return to.ask('PUT', '/migration', { address, amqp10: 'always', exclude: '^(?:[^t]|to\\.(?:[^m]|mo))' })
      },
    },
  }
}

/** What an AMQP 0-9-1 consumer sees of a message, apart from its TTL and the broker's own headers. */
function essenceOf({ content, properties }: Message): object {
  const headers = Object.entries(properties.headers ?? {}).filter(([name]) => !BROKER_HEADER.test(name))
  const isPersistent = properties.deliveryMode === 2
  return {
    ...properties,
    body: String(content),
    headers: Object.fromEntries(headers),
    deliveryMode: isPersistent,
    expiration: undefined,
  }
}

/** Consumes the queue at the end of a path, and describes its messages in the words of the table. */
async function examine({ queue, to }: Path, sent: readonly Message[], ttlOf: (expiresMs: number | null) => string) {
  const { items } = await to.ask('GET', `/queues/%2F/${queue}/messages`)
  expect(
    items.map(({ payload }) => payload),
    `${queue} has synced the messages (PRESERVE-1)`,
  ).toEqual(sent.map(({ content }) => String(content)))
  expect(
    items.slice(1).map(({ expires }) => expires),
    `${queue} has added no TTL`,
  ).toEqual(sent.slice(1).map(() => null))

  const browsed = []
  const browser = to.amqp10().open_receiver({ source: { address: `/queues/${queue}`, distribution_mode: 'copy' } })
  browser.on('message', ({ message }) => browsed.push(message))
  await until(`${queue} is browsed`, () => browsed.length === sent.length)

  // The rejected messages are routed by their keys, to an MQTT subscriber and to a queue for the last BCC key.
  const subscriber = await to.mqtt()
  const packets = []
  subscriber.on('message', (_topic, _payload, packet) => packets.push(packet))
  await subscriber.subscribeAsync('#')
  await to.channel.assertQueue(`bcc.${queue}`)
  await to.channel.bindQueue(`bcc.${queue}`, 'amq.topic', BCC.at(-1))
  const received = await to.receive(queue, sent.length)
  expect(received.map(essenceOf), `${queue} has the same messages`).toEqual(sent.map(essenceOf))
  for (const message of received) to.channel.reject(message, false)
  await until(`${queue} has dead-lettered`, () => packets.length === sent.length)
  await subscriber.endAsync()

  const fromMqtt = packets.find(({ payload }) => String(payload) === 'mqtt')
  expect(fromMqtt.properties).toMatchObject({ contentType: 'text/plain', userProperties: { a: 'b' } })
  return {
    durability: 'kept',
    bcc: (await to.channel.checkQueue(`bcc.${queue}`)).messageCount === 1 ? 'kept' : 'dropped',
    ttl: ttlOf(items[0].expires),
    amqp10: browsed[BODIES.indexOf('amqp10')].subject === 'created' ? 'kept' : 'converted',
    mqtt: fromMqtt.properties.payloadFormatIndicator === true ? 'kept' : 'converted',
  }
}

/** `beforeKill` runs once the paths have started. */
async function checkPaths(from: Site, paths: Record<string, Path>, beforeKill = async () => {}): Promise<void> {
  await from.channel.assertExchange('in', 'fanout')
  await from.bound('reference', 'in', QUORUM)
  for (const path of Object.values(paths)) await path.prepare()
  const destinations = [...new Set(Object.values(paths).map(({ to }) => to))]

  const beganMs = Date.now()
  await publishAll(from)
  const firstArrivedMs = (await from.ask('GET', '/queues/%2F/reference/messages')).items[0].expires - HOUR_MS
  const sent = await from.receive('reference', BODIES.length)
  let sentToStream: Message[] = []
  if (Object.values(paths).some(({ isFromStream }) => isFromStream)) {
    const login = { username: 'guest', password: 'guest', vhost: '/' }
    const client = await streamClient.connect({ hostname: from.host, port: from.node.port('stream'), ...login })
    const publisher = await client.declarePublisher({ stream: 'stream' })
    await publisher.send(Buffer.from('stream'), { applicationProperties: { size: 1 } })
    sentToStream = await from.receive('stream', BODIES.length + 1, { 'x-stream-offset': 'first' })
    await client.close()
  }
  await sleep(WAIT_MS)

  const times = new Map<Path, { readonly startedMs: number; readonly arrivedMs: number }>()
  for (const path of Object.values(paths)) {
    const startedMs = path.start === undefined ? beganMs + WAIT_MS : Date.now()
    await path.start?.()
    await path.to.holds(path.queue, path.isFromStream ? sentToStream.length : sent.length)
    times.set(path, { startedMs, arrivedMs: Date.now() })
  }
  await beforeKill()
  for (const site of destinations) await site.crash()

  const found = new Map()
  for (const site of destinations)
    await site.ask('PUT', '/policies/%2F/probe', {
      pattern: '^to\\.',
      priority: 9,
      definition: { 'dead-letter-exchange': 'amq.topic' },
    })
  for (const [name, path] of Object.entries(paths)) {
    const { startedMs, arrivedMs } = times.get(path)
    const ttlOf = (expiresMs: number | null): string => {
      if (expiresMs === null) return 'removed'
      // Both hold if the path took longer than the messages had waited.
      const continues = expiresMs - HOUR_MS <= arrivedMs - (startedMs - firstArrivedMs)
      const starts = expiresMs - HOUR_MS >= startedMs - 1
      return continues && starts ? TABLE.get(name).ttl : continues ? 'continues' : 'starts'
    }
    found.set(name, await examine(path, path.isFromStream ? sentToStream : sent, ttlOf))
  }
  expect(found).toEqual(new Map(Object.keys(paths).map((name) => [name, TABLE.get(name)])))
}

test('each path preserves what the manual says (PRESERVE-1, PRESERVE-2)', async () => {
  const [from, to] = await Promise.all([Site.start(), Site.start()])
  const paths = pathsBetween(from, to)
  expect([...TABLE.keys()].sort()).toEqual([...Object.keys(paths), SALVAGE].sort())

  // A link that is stopped repeats nothing after the kill.
  await checkPaths(from, paths, async () => {
    for (const queue of ['dying', 'moving', 'shovel', 'shovel10', 'to.migrated', 'amq.delayed.later'])
      await from.holds(queue, 0)
    await to.ask('DELETE', '/migration?force=true')
    await to.ask('DELETE', '/policies/%2F/news')
    for (const name of ['basic', 'stream', 'amqp10']) await to.ask('DELETE', `/parameters/shovel/%2F/${name}`)
    // A confirmed message syncs the earlier settlements too.
    from.channel.sendToQueue('reference', Buffer.from('last'))
    await from.channel.waitForConfirms()
  })
})

test('republishing after a partition preserves what the manual says', async (context) => {
  skipWithoutNamespaces(context)
  const cluster = await NetworkCluster.start({
    count: 2,
    settings: ['cluster_partition_handling = autoheal'],
    flags: ['--http-port', '15672'],
    ports: { mqtt: 1883, stomp: 61_613 },
  })
  onTestFinished(() => cluster.close())
  const [winner, loser] = await Promise.all(cluster.nodes.map((node) => new Site(node, 15_672).connect()))

  const prepare = async (): Promise<void> => {
    await loser.bound('waiting', 'in')
    await winner.channel.assertQueue('to.salvaged')
    await winner.ask('PUT', '/policies/%2F/mirrored', { pattern: '^to\\.', definition: { 'ha-mode': 'all' } })
    const mirrors = async () =>
      (await queueFacts(winner.node, 'to.salvaged', 'synchronised_mirrors')).synchronised_mirrors
    await until('the mirror is in sync', async () => (await mirrors()).length === 1)
  }
  const start = async (): Promise<void> => {
    await cluster.cut(isolate(1, 2))
    const leader = async () => (await queueFacts(loser.node, 'to.salvaged', 'leader')).leader
    await until('the mirror is promoted', async () => (await leader()) === loser.node.name)
    await loser.move('waiting', { queue: 'to.salvaged' })
    await loser.holds('waiting', 0)
    // The side with more clients wins.
    const clients = await Promise.all(Array.from({ length: 5 }, () => open(winner.node.uri)))
    onTestFinished(() => Promise.allSettled(clients.map((client) => client.close())))
    await cluster.heal(isolate(1, 2))
    await cluster.allRunning()
  }
  const nothingIsSaved = () =>
    until('the saved messages are republished', async () => {
      const status = (await winner.node.control('cluster_status', [])).value
      return Object.values(status.kept_aside ?? {}).flat().length === 0
    })
  await checkPaths(loser, { [SALVAGE]: { queue: 'to.salvaged', to: winner, prepare, start } }, nothingIsSaved)
})
