/** The features that keep their state in queues and notes, across a change of the primary site. */
import { plainToTable } from '@warren/codec'
import { possibleSplitRecord, possibleSplits } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { Scenario } from '../../test-support/site-scenario.ts'
import { AmqpClient } from '../clients/amqp-client.ts'
import { MqttLink, PUBREC, PUBREL } from '../clients/mqtt-link.ts'
import { Device } from '../mqtt/device.ts'

/** Long enough for the rounds to release everything. */
const RELEASE_MS = 3_000
const DURABLE = { vhost: '/', durable: true, autoDelete: false }

const CHANGES = {
  async promotion(sites) {
    for (const lost of sites.east) lost.crash()
    await sites.cluster.pass(10_000)
    await sites.promote(sites.west)
    await sites.cluster.pass(1_000)
  },
  async switchover(sites) {
    await sites.switchOver()
    await sites.cluster.pass(1_000) // A transactional exchange nacks until its new leader has loaded it.
  },
}

/** Declares the exchange `x`, and binds the new queue `target` to it. */
async function declareExchange(sites, type, settings) {
  await sites.addQueue(sites.east[1], 'target')
  const exchange = { name: 'x', type, internal: false, arguments: plainToTable(settings) }
  await sites.propose(sites.servingNode, { kind: 'declareExchange', ...DURABLE, ...exchange })
  const destination = { kind: 'queue', name: 'target' }
  await sites.propose(sites.servingNode, {
    kind: 'bind',
    vhost: '/',
    source: 'x',
    routingKey: '',
    arguments: [],
    destination,
  })
}

async function connect(sites) {
  const client = { isOpen: false, answered: 0, published: 0, bodies: [] }
  const connection = new AmqpClient(sites.servingNode.application, {
    opened: () => {
      connection.send(1, { kind: 'channel.open' })
      connection.send(1, { kind: 'confirm.select', noWait: false })
    },
    received: (_channel, method, content) => {
      if (method.kind === 'confirm.select-ok') client.isOpen = true
      if (['basic.ack', 'basic.nack'].includes(method.kind)) client.answered = method.deliveryTag
      if (method.kind === 'basic.deliver') client.bodies.push(content.body.toString())
    },
    closed: () => {
      client.isOpen = false
    },
  })
  await sites.until('the channel is open', () => client.isOpen)

  client.send = (method, content) => connection.send(1, method, content)
  client.publish = (body, headers) => {
    const method = { kind: 'basic.publish', exchange: 'x', routingKey: '', mandatory: false, immediate: false }
    client.send(method, { properties: { deliveryMode: 2, headers: plainToTable(headers) }, body: Buffer.from(body) })
    client.published += 1
    return sites.until('the publish is answered', () => client.answered === client.published)
  }
  client.consume = (queue) => {
    const flags = { noLocal: false, noAck: true, exclusive: false, noWait: true }
    client.send({ kind: 'basic.consume', queue, consumerTag: queue, ...flags, arguments: [] })
  }
  return client
}

/** An MQTT client with a persistent session, which reconnects to whichever site serves. */
async function connectDevice(sites, clientId, filters = [], more = {}) {
  const seen = { delivered: [], acknowledged: [] }
  const device = new Device(sites.world, {
    clientId,
    isClean: false,
    filters,
    site: () => (seen.isAway ? undefined : sites.mqtt.pick()),
    delivered: ({ payload }) => seen.delivered.push(payload),
    acknowledged: ({ payload }) => seen.acknowledged.push(payload),
    ...more,
  })
  await sites.until(`${clientId} is connected`, () => device.isIdle)
  return Object.assign(seen, { device })
}

describe.each(['promotion', 'switchover'])('a %s', (change) => {
  test('keeps a delayed message until it is due', async () => {
    const sites = await Scenario.form(2, 2)
    await declareExchange(sites, 'x-delayed-message', { 'x-delayed-type': 'direct' })
    const before = await connect(sites)
    const dueMs = sites.world.nowMs + 40_000
    await before.publish('late', { 'x-delay': 40_000 })
    await before.publish('early', { 'x-delay': 100 })
    await sites.cluster.pass(RELEASE_MS)

    await CHANGES[change](sites)
    const after = await connect(sites)
    after.consume('target')
    await sites.cluster.pass(dueMs - 2_000 - sites.world.nowMs)
    expect(after.bodies).toEqual(['early'])
    await sites.cluster.pass(4_000)
    expect(after.bodies).toEqual(['early', 'late'])
  })

  test('keeps the prepared messages and the decisions of a transactional exchange', async () => {
    const sites = await Scenario.form(2, 2)
    await sites.addQueue(sites.east[1], 'checks')
    await declareExchange(sites, 'x-transactional', { 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' })
    const prepare = (client, id) => client.publish(id, { 'x-transaction-id': id })
    const decide = (client, id, outcome) =>
      client.publish('', { 'x-transaction-id': id, 'x-transaction-outcome': outcome })
    const before = await connect(sites)
    for (const id of ['committed', 'rolled back', 'open', 'recent']) await prepare(before, id)
    await decide(before, 'committed', 'commit')
    await decide(before, 'rolled back', 'rollback')
    await sites.cluster.pass(RELEASE_MS)
    await decide(before, 'recent', 'commit')
    await sites.cluster.pass(150)

    await CHANGES[change](sites)
    const after = await connect(sites)
    await prepare(after, 'new')
    for (const id of ['committed', 'rolled back', 'open', 'new']) await decide(after, id, 'commit')
    after.consume('target')
    await sites.cluster.pass(2_000)
    expect(after.bodies.filter((body) => body !== 'recent')).toEqual(['committed', 'open', 'new'])
    const recentCount = after.bodies.length - 3
    expect(change === 'promotion' ? [1, 2] : [1], 'a decision within the lag may be repeated').toContain(recentCount)
  })

  test('keeps MQTT sessions, their messages, and the retained messages', async () => {
    const sites = await Scenario.form(2, 2)
    const [subscriber, publisher] = [
      await connectDevice(sites, 'subscriber', ['t/#']),
      await connectDevice(sites, 'publisher'),
    ]
    const publish = (topic, payload, retain) => {
      publisher.device.publish({ topic, payload, qos: 1, retain })
      return sites.until('the publish is acknowledged', () => publisher.device.isIdle)
    }
    await publish('t/a', 'consumed', true)
    await sites.cluster.pass(100)
    subscriber.isAway = true
    subscriber.device.reconnect()
    await publish('t/a', 'retained', true)
    for (const payload of ['deleted', '']) await publish('other', payload, true)
    await sites.cluster.pass(RELEASE_MS)

    await CHANGES[change](sites)
    await sites.until('the publisher has reconnected', () => publisher.device.isIdle)
    await publish('t/b', 'later', false)
    subscriber.isAway = false
    const newcomer = await connectDevice(sites, 'newcomer', ['#'])
    await sites.cluster.pass(2_000)
    expect(subscriber.delivered).toEqual(['consumed', 'retained', 'later'])
    expect(newcomer.delivered).toEqual(['retained'])
  })
})

test('a promotion does not take a new QoS 2 message for the repetition of an earlier one (SESSION-5)', async () => {
  const sites = await Scenario.form(2, 2)
  const subscriber = await connectDevice(sites, 'subscriber', ['t'])
  const publishWithFirstId = async (payload) => {
    const types = []
    const listener = { received: (type) => types.push(type), connecting: () => {}, lost: () => {} }
    const link = new MqttLink(sites.world, sites.mqtt.pick(), listener)
    link.connect('publisher', false, undefined)
    link.publish({ topic: 't', payload, qos: 2, retain: false }, 1, false)
    await sites.until('the broker has the message', () => types.includes(PUBREC))
    return link
  }

  // The standby site learns that the packet id is in use, but not that its exchange has ended.
  const link = await publishWithFirstId('first')
  await sites.cluster.pass(RELEASE_MS)
  link.acknowledge(PUBREL, 1)
  await sites.cluster.pass(100)

  await CHANGES.promotion(sites)
  await publishWithFirstId('second')
  await sites.cluster.pass(3_000)
  expect(subscriber.delivered).toEqual(['first', 'second'])
})

test('a switchover is no possible split, also if a node of the old site was once unreachable (SESSION-5)', async () => {
  const sites = await Scenario.form(2, 2)
  const [node, other] = sites.east
  await sites.propose(sites.servingNode, possibleSplitRecord({ ...node.metadata.member(other.id), incarnation: 0 }))
  const before = possibleSplits(node.metadata)
  expect(before.version).not.toBe('')

  await CHANGES.switchover(sites)
  expect(possibleSplits(sites.west[0].metadata)).toEqual(before)
})

test('a switchover under MQTT load delivers each QoS 2 message once, and loses none of QoS 1', async () => {
  const sites = await Scenario.form(2, 2)
  const [subscriber, publisher] = [
    await connectDevice(sites, 'subscriber', ['t']),
    await connectDevice(sites, 'publisher'),
  ]
  let [count, isPublishing] = [0, true]
  const publish = () => {
    if (isPublishing) sites.world.schedule(10, publish)
    if (!publisher.device.mayPublish) return
    count += 1
    publisher.device.publish({ topic: 't', payload: String(count), qos: 1 + (count % 2), retain: count % 5 === 0 })
  }
  publish()

  await CHANGES.switchover(sites)
  await sites.cluster.pass(1_000)
  isPublishing = false
  await sites.cluster.pass(3_000)
  expect(publisher.acknowledged).toHaveLength(count)
  expect(new Set(subscriber.delivered).size).toBe(count)
  expect(subscriber.delivered.filter((payload) => payload % 2 === 1)).toHaveLength(Math.ceil(count / 2))
})

test('ordinary changes of queues and clients keep the lag below two seconds', async () => {
  const sites = await Scenario.form(2, 2)
  const { cluster, east } = sites
  const [client, session] = [await connect(sites), await connectDevice(sites, 'session', ['t'])]
  const commits = { count: 0 }
  const received = (_channel, { kind }) => {
    if (kind === 'tx.commit-ok') commits.count += 1
  }
  const committer = new AmqpClient(east[1].application, { opened: () => {}, received, closed: () => {} })
  await sites.addQueue(sites.east[1], 'quorum', { 'x-queue-type': 'quorum' })
  await sites.addQueue(sites.east[1], 'capped', { 'x-max-length': 2, 'x-message-ttl': 300 })
  for (const kind of ['channel.open', 'tx.select']) committer.send(1, { kind })
  const publishTo = (routingKey, send) => {
    const method = { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false }
    send(method, { properties: { deliveryMode: 2 }, body: Buffer.from('m') })
  }
  await cluster.pass(RELEASE_MS)

  const ages = []
  for (let step = 0; step < 40; step += 1) {
    const type = { 'x-queue-type': ['classic', 'quorum', 'stream'][step % 3] }
    const flags = { passive: false, durable: true, exclusive: false, autoDelete: false, noWait: true }
    const declare = (queue, more, settings = {}) =>
      client.send({ kind: 'queue.declare', queue, ...flags, ...more, arguments: plainToTable(settings) })
    declare(`deleted ${step}`, {}, type)
    declare(`expiring ${step}`, {}, { 'x-expires': 300 })
    declare(`exclusive ${step}`, { exclusive: true })
    for (const queue of [`deleted ${step}`, `expiring ${step}`, `exclusive ${step}`]) publishTo(queue, client.send)
    client.send({ kind: 'queue.delete', queue: `deleted ${step - 1}`, ifUnused: false, ifEmpty: false, noWait: true })
    if (step % 5 === 0) client.send({ kind: 'queue.purge', queue: 'quorum', noWait: true })

    for (const queue of ['quorum', 'capped', `expiring ${step - 1}`])
      publishTo(queue, (method, content) => committer.send(1, method, content))
    committer.send(1, { kind: 'tx.commit' })
    session.device.reconnect()
    await connectDevice(sites, `device ${step}`, ['t'], { isClean: step % 2 === 0 })

    await cluster.pass(100)
    ages.push(east[0].application.standby.status().lag.ageMs)
  }
  expect([client.isOpen, commits.count], 'the clients have kept working').toEqual([true, 40])
  expect(Math.max(...ages)).toBeLessThan(2_000)
})
