// Writes a data directory for test/cluster/stored-data.test.ts with the version of this checkout:
//
//   node scripts/bootstrap.js packages/testkit/src/stored-data/make-data.ts FILE
//
// One of three nodes loses a partition and saves its messages for republishing. Queues of all kinds are filled through
// all nodes. Then two nodes leave, and the third, which leads all queues by then, is killed and archived.
import { writeFileSync } from 'node:fs'
import type { Channel, ChannelModel, Options } from 'amqplib'
import { open } from '../clients/index.ts'
import { clusterStatus, type LocalNode, type ProcessCluster, queueFacts, startCluster, until } from '../nodes/index.ts'
import { packFolder } from './data-archive.ts'
import {
  ALL_PROPERTIES,
  FANOUT,
  KEPT_ASIDE,
  KEPT_MESSAGES,
  LARGE_BODIES,
  largeBody,
  MIRRORED,
  MIRRORED_ACKNOWLEDGED,
  MIRRORED_PUBLISHED,
  PERSISTENT,
  PUBLISHED,
  SHARED,
  SHARING,
  STORED_QUEUES,
  textOf,
  UNICODE_QUEUE,
  UNICODE_VHOST,
} from './stored-queues.ts'

async function withClient(uri: string, use: (connection: ChannelModel) => Promise<void>): Promise<void> {
  const connection = await open(uri)
  await use(connection)
  await connection.close()
}

/** Publishes the messages one by one, with confirms. */
function publish(
  node: LocalNode,
  messages: readonly { exchange?: string; key: string; body: Buffer; properties?: Options.Publish }[],
  vhost = '',
): Promise<void> {
  return withClient(node.uri + vhost, async (connection) => {
    const channel = await connection.createConfirmChannel()
    for (const { exchange = '', key, body, properties = PERSISTENT } of messages) {
      channel.publish(exchange, key, body, properties)
    }
    await channel.waitForConfirms()
  })
}

function numbered(key: string, from: number, to: number, name = key): readonly { key: string; body: Buffer }[] {
  return Array.from({ length: to - from }, (_, i) => ({ key, body: textOf(name, from + i) }))
}

/** Takes `count` messages and acknowledges those that `isDone` names. */
async function acknowledge(
  channel: Channel,
  queue: string,
  count: number,
  isDone: (number: number) => boolean,
): Promise<void> {
  for (let number = 0; number < count; number += 1) {
    const message = await channel.get(queue)
    if (message === false) throw new Error(`${queue} has no message ${number}`)
    if (isDone(number)) channel.ack(message)
  }
}

/** Two nodes declare and fill a queue without the third. The third is then forced to start without them. */
async function loseHistory(cluster: ProcessCluster): Promise<void> {
  const [one, two, three] = [cluster.node(1), cluster.node(2), cluster.node(3)]
  await two.kill()
  await until('the second is down', async () => (await clusterStatus(one)).running.length === 2)
  await withClient(one.uri, async (connection) => {
    await (await connection.createChannel()).assertQueue(KEPT_ASIDE)
  })
  await publish(one, numbered(KEPT_ASIDE, 0, KEPT_MESSAGES))
  await Promise.all([one.kill(), three.kill()])
  await two.mustCtl('force_boot', '--data-dir', two.options.folder)
  two.start()
  await two.ready()
  for (const node of [one, three]) {
    node.start()
    await node.ready()
  }
  await until('the three are together', async () => (await clusterStatus(two)).running.length === 3)
}

async function define(cluster: ProcessCluster): Promise<void> {
  const [one, two] = [cluster.node(1), cluster.node(2)]
  for (const args of [
    ['add_vhost', UNICODE_VHOST],
    ['set_permissions', '-p', UNICODE_VHOST, 'guest', '.*', '.*', '.*'],
    ['add_user', 'alice', 'wonderland'],
    ['set_user_tags', 'alice', 'management'],
    ['set_permissions', 'alice', '^alice\\.', '', '.*'],
    ['set_topic_permissions', 'alice', 'amq.topic', '^a', '^b'],
    ['set_policy', 'ha-all', '^ha\\.', '{"ha-mode":"all","ha-sync-mode":"automatic"}'],
    ['set_policy', '--priority', '3', 'limits', '^limited', '{"max-length":10}'],
    ['set_operator_policy', 'cap', '.*', '{"max-length":1000000}'],
  ]) {
    await one.mustCtl(...args)
  }
  await withClient(one.uri, async (connection) => {
    const channel = await connection.createChannel()
    await channel.assertExchange(FANOUT, 'fanout')
    await channel.assertExchange('other', 'headers', { alternateExchange: FANOUT })
    await channel.bindExchange(FANOUT, 'other', 'größe', { 'x-match': 'any', a: 1 })
    for (const { vhost, name, arguments: args } of STORED_QUEUES) {
      if (vhost === '/' && name !== MIRRORED) await channel.assertQueue(name, { arguments: args })
    }
    for (const { name } of SHARING) await channel.bindQueue(name, FANOUT, '')
  })
  await withClient(two.uri, async (connection) => {
    await (await connection.createChannel()).assertQueue(MIRRORED)
  })
  await withClient(`${one.uri}/${encodeURIComponent(UNICODE_VHOST)}`, async (connection) => {
    const channel = await connection.createChannel()
    await channel.assertExchange('события', 'topic')
    await channel.assertQueue(UNICODE_QUEUE)
    await channel.bindQueue(UNICODE_QUEUE, 'события', '*.größe.#')
  })
  await until('the mirrors are in sync', async () => {
    const facts = await queueFacts(one, MIRRORED, 'synchronised_mirrors')
    return Array.isArray(facts?.synchronised_mirrors) && facts.synchronised_mirrors.length === 2
  })
}

async function fill(cluster: ProcessCluster): Promise<void> {
  const one = cluster.node(1)
  await publish(one, numbered('plain', 0, PUBLISHED))
  await publish(one, [...numbered('emptied', 0, 50), { key: 'plain', body: Buffer.from('lost'), properties: {} }])
  await publish(
    one,
    numbered('', 0, SHARED, FANOUT).map((message) => ({ ...message, exchange: FANOUT })),
  )
  await publish(
    one,
    LARGE_BODIES.map((bytes) => ({ key: 'large', body: largeBody(bytes) })),
  )
  const unicode = { exchange: 'события' }
  await publish(
    one,
    [
      { ...unicode, key: 'a.größe.b', body: Buffer.from('тело'), properties: ALL_PROPERTIES },
      { ...unicode, key: 'a.größe.c', body: Buffer.alloc(0) },
    ],
    `/${encodeURIComponent(UNICODE_VHOST)}`,
  )
  for (let number = 0; number < MIRRORED_PUBLISHED; number += 10) {
    await publish(cluster.node(1 + ((number / 10) % 3)), numbered(MIRRORED, number, number + 10))
  }
  await withClient(one.uri, async (connection) => {
    const channel = await connection.createChannel()
    await acknowledge(channel, 'plain', PUBLISHED, (number) => number % 3 === 0)
    await acknowledge(channel, 'emptied', 50, () => true)
    for (const { name, from } of SHARING) await acknowledge(channel, name, from, () => true)
    await acknowledge(channel, MIRRORED, MIRRORED_ACKNOWLEDGED, () => true)
    await channel.close() // Otherwise amqplib sends connection.close before the channel's last frames.
  })
}

async function make(file: string): Promise<void> {
  const cluster = await startCluster(3, { joined: true })
  try {
    const one = cluster.node(1)
    await loseHistory(cluster)
    await define(cluster)
    await fill(cluster)
    for (const leaving of [cluster.node(2), cluster.node(3)]) {
      await leaving.mustCtl('stop_app')
      await leaving.mustCtl('reset')
    }
    await until('the first node leads the mirrored queue', async () => {
      return (await queueFacts(one, MIRRORED, 'leader'))?.leader === one.name
    })
    await publish(one, numbered(MIRRORED, MIRRORED_PUBLISHED, 2 * MIRRORED_PUBLISHED))
    console.log(await one.mustCtl('list_queues', 'name', 'messages', 'leader'))
    await one.kill()
    const archive = packFolder(one.options.folder)
    writeFileSync(file, archive)
    console.log(`${file}: ${archive.length} bytes`)
  } finally {
    await cluster.close()
  }
}

await make(process.argv[2] ?? 'stored.data')
