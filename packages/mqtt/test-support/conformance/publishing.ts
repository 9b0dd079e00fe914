/** PUBLISH in both directions: the three QoS, flow control, properties and aliases. */
import { plainToTable } from '@warren/codec'
import { expect } from 'vitest'
import { type MqttWorld, PERSISTENT } from '../test-client.ts'
import { type Case, raw } from './statements.ts'

const DEVICE = { clientId: 'device', ...PERSISTENT }

/** Binds a queue that refuses every message to the topic `full`. */
async function bindFullQueue({ cluster }: MqttWorld): Promise<void> {
  const client = await cluster.open()
  const flags = { passive: false, durable: true, exclusive: false, autoDelete: false, noWait: false }
  const limits = plainToTable({ 'x-max-length': 0, 'x-overflow': 'reject-publish' })
  client.send(
    1,
    { kind: 'channel.open' },
    { kind: 'queue.declare', queue: 'full', ...flags, arguments: limits },
    { kind: 'queue.bind', queue: 'full', exchange: 'amq.topic', routingKey: 'full', noWait: false, arguments: [] },
  )
  await cluster.quiet()
}

export const PUBLISHING_CASES: readonly Case[] = [
  [
    'QoS 0 has no packet identifier, no DUP flag and no response',
    { 4: '2.3.1-5 4.3.1-1', 5: '2.2.1-2 4.3.1-1' },
    async (world) => {
      const client = await world.subscriber('t', 2)
      client.publish('t', 'm')
      await world.cluster.quiet()
      expect([...client.transport.take()]).toEqual(raw(0x30, 't', world.version === 5 ? [0] : [], 0x6d))
    },
  ],
  [
    'QoS 1 is acknowledged, and its packet identifier is free afterwards whatever the DUP flag',
    { 4: '2.3.1-6 3.3.1-3 3.3.4-1 4.3.2-2', 5: '2.2.1-5 3.3.1-3 3.3.4-1 4.3.2-4..5' },
    async (world) => {
      const [subscriber, publisher] = [await world.subscriber('t', 1), await world.connect()]
      for (const dup of [false, true]) {
        publisher.publish('t', 'm', { qos: 1, messageId: 777, dup })
        expect(await publisher.all()).toMatchObject([{ cmd: 'puback', messageId: 777, code: 0 }])
        expect(await subscriber.all()).toMatchObject([{ payload: 'm', qos: 1, dup: false }])
      }
    },
  ],
  [
    'a QoS 2 message is forwarded once until its PUBREL, also after a reconnect, and then the identifier is free',
    { 4: '4.3.3-2', 5: '4.3.3-8 4.3.3-10..12' },
    async (world) => {
      const [subscriber, first] = [await world.subscriber('t'), await world.connect(DEVICE)]
      const message = { qos: 2, messageId: 9 } as const
      const pubrec = { cmd: 'pubrec', messageId: 9, code: 0 }
      first.publish('t', 'once', message)
      first.publish('t', 'once', { ...message, dup: true })
      expect(await first.all()).toMatchObject([pubrec, pubrec])
      await first.vanish()
      const second = await world.connect(DEVICE)
      second.publish('t', 'once', { ...message, dup: true })
      expect(await second.all()).toMatchObject([pubrec])
      second.send({ cmd: 'pubrel', messageId: 9 })
      expect(await second.all()).toMatchObject([{ cmd: 'pubcomp', messageId: 9, code: 0 }])
      second.publish('t', 'new', message)
      expect(await subscriber.messages()).toEqual(['t once', 't new'])
    },
  ],
  [
    'a refused message gets a reason code, and its packet identifier is free',
    { 5: '4.3.3-9' },
    async (world) => {
      await bindFullQueue(world)
      const [subscriber, publisher] = [await world.subscriber('t'), await world.connect()]
      publisher.publish('full', 'm', { qos: 2, messageId: 9 })
      expect(await publisher.all()).toMatchObject([{ cmd: 'pubrec', code: 0x83 }])
      publisher.publish('t', 'new', { qos: 2, messageId: 9 })
      expect(await subscriber.messages()).toEqual(['t new'])
    },
  ],
  [
    'a message that cannot be stored closes the connection without an acknowledgement',
    { 4: '4.8.0-2' },
    async (world) => {
      await bindFullQueue(world)
      const publisher = await world.connect()
      publisher.publish('full', 'm', { qos: 1 })
      await publisher.expectClosed(0)
    },
  ],
  [
    'a publish without permission closes the connection',
    { 4: '3.3.5-2' },
    async (world) => {
      await world.cluster.addUser('ann', { configure: '.*', write: '^$', read: '.*' })
      const client = await world.connect({ username: 'ann', password: Buffer.from('ann') })
      client.publish('t', 'm', { qos: 1 })
      await client.expectClosed(0)
    },
  ],
  [
    'unacknowledged messages have distinct identifiers, and are resent in order with them and with DUP',
    { 4: '2.3.1-4 3.3.1-1 4.3.2-1 4.4.0-1 4.6.0-1', 5: '2.2.1-4 3.3.1-1 4.3.2-1..3 4.4.0-1 4.6.0-1' },
    async (world) => {
      const first = await world.subscriber('t', 1, DEVICE)
      for (const payload of ['1', '2', '3']) await world.publish('t', payload, { qos: 1 })
      const sent = await first.all()
      expect(sent).toMatchObject(['1', '2', '3'].map((payload) => ({ payload, qos: 1, dup: false })))
      expect(new Set([0, ...sent.map(({ messageId }) => messageId)]).size).toBe(4)
      first.send({ cmd: 'puback', messageId: sent[0].messageId })
      await world.cluster.pass(30_000)
      expect(await first.all()).toEqual([])
      await first.vanish()
      const resent = sent.slice(1).map(({ payload, messageId }) => ({ payload, messageId, dup: true }))
      expect(await (await world.connect(DEVICE)).all()).toMatchObject(resent)
    },
  ],
  [
    'a QoS 2 delivery resumes at its step: PUBLISH until PUBREC, then PUBREL in order until PUBCOMP',
    { 4: '4.3.3-1 4.6.0-4', 5: '4.3.3-1..6 4.6.0-4' },
    async (world) => {
      const first = await world.subscriber('t', 2, DEVICE)
      for (const payload of ['1', '2']) await world.publish('t', payload, { qos: 2 })
      const sent = await first.all()
      expect(sent).toMatchObject(['1', '2'].map((payload) => ({ payload, qos: 2, dup: false })))
      const steps = (cmd: string) => sent.map(({ messageId }) => ({ cmd, messageId }))
      await first.vanish()
      const second = await world.connect(DEVICE)
      expect(await second.all()).toMatchObject(steps('publish').map((packet) => ({ ...packet, dup: true })))
      second.send(...steps('pubrec'))
      expect(await second.all()).toMatchObject(steps('pubrel'))
      await second.vanish()
      const third = await world.connect(DEVICE)
      expect(await third.all()).toMatchObject(steps('pubrel'))
      third.send(...steps('pubcomp'))
      await third.disconnect()
      expect(await (await world.connect(DEVICE)).all()).toEqual([])
    },
  ],
  [
    'a delivery that the client answers with an error is not resent',
    { 5: '4.4.0-2' },
    async (world) => {
      const client = await world.subscriber('t', 2, DEVICE)
      for (const qos of [1, 2] as const) await world.publish('t', 'm', { qos })
      const [one, two] = await client.all()
      client.send({ cmd: 'puback', messageId: one.messageId, reasonCode: 0x80 })
      client.send({ cmd: 'pubrec', messageId: two.messageId, reasonCode: 0x80 })
      expect(await client.all()).toEqual([])
      await client.vanish()
      expect(await (await world.connect(DEVICE)).all()).toEqual([])
    },
  ],
  [
    "one publisher's messages arrive in order, and are acknowledged in order",
    { 4: '4.6.0-5..6', 5: '4.6.0-5..6' },
    async (world) => {
      const subscribers = [await world.subscriber('t', 1), await world.subscriber('t', 1, DEVICE)]
      const publisher = await world.connect()
      const ids = Array.from({ length: 20 }, (_, i) => i + 1)
      for (const id of ids) publisher.publish(id % 2 === 0 ? 'nobody' : 't', `${id}`, { qos: 1 })
      expect((await publisher.all()).map(({ messageId }) => messageId)).toEqual(ids)
      for (const subscriber of subscribers)
        expect(await subscriber.messages()).toEqual(ids.filter((id) => id % 2 === 1).map((id) => `t ${id}`))
    },
  ],
  [
    'no more than Receive Maximum deliveries are unacknowledged, and other packets are still answered',
    { 5: '3.3.4-9..10 4.9.0-1..3' },
    async (world) => {
      for (const { clean, properties } of [{ clean: true, properties: {} }, PERSISTENT]) {
        const client = await world.subscriber(`${clean}`, 1, {
          clean,
          properties: { ...properties, receiveMaximum: 2 },
        })
        for (const payload of ['1', '2', '3', '4']) await world.publish(`${clean}`, payload, { qos: 1 })
        client.send({ cmd: 'pingreq' })
        const received = await client.all()
        expect(received).toMatchObject([{ payload: '1' }, { payload: '2' }, { cmd: 'pingresp' }])
        client.send({ cmd: 'puback', messageId: received[0].messageId })
        expect(await client.all()).toMatchObject([{ payload: '3' }])
      }
    },
  ],
  [
    "a client that exceeds the server's Receive Maximum is closed",
    { 5: '3.3.4-7' },
    async (world) => {
      await world.subscriber('t', 1, DEVICE)
      const publisher = await world.connect()
      const packet = (topic: string) => publisher.encode({ cmd: 'publish', topic, payload: '', qos: 2, messageId: 1 })
      publisher.bytes(Buffer.concat(Array(65_536).fill(packet('t'))))
      expect((await publisher.all()).at(-1)).toMatchObject({ cmd: 'disconnect', code: 0x93 })
    },
  ],
  [
    "a message above the client's Maximum Packet Size is skipped, and counts as delivered",
    { 5: '3.1.2-24..25' },
    async (world) => {
      const options = { ...DEVICE, properties: { ...DEVICE.properties, maximumPacketSize: 30, receiveMaximum: 1 } }
      const client = await world.subscriber('t', 1, options)
      for (const bytes of [23, 22]) await world.publish('t', 'x'.repeat(bytes), { qos: 1 })
      const received = await client.all()
      expect(received).toMatchObject([{ length: 28, payload: 'x'.repeat(22) }])
      await client.vanish()
      expect(await (await world.connect(DEVICE)).all()).toMatchObject([{ payload: 'x'.repeat(22) }])
    },
  ],
  [
    'acknowledgements have no reason string and no user property',
    { 5: '3.1.2-29 3.4.2-2..3 3.5.2-2..3 3.6.2-2..3 3.7.2-2..3 3.9.2-1..2 3.11.2-1..2' },
    async (world) => {
      await bindFullQueue(world)
      const client = await world.connect({ properties: { requestProblemInformation: false } })
      for (const qos of [1, 2] as const) client.publish('full', 'm', { qos })
      await world.cluster.quiet()
      client.send({ cmd: 'pubrec', messageId: 5 }, { cmd: 'pubrel', messageId: 6 })
      await world.cluster.quiet()
      client.send({ cmd: 'subscribe', messageId: 7, subscriptions: [{ topic: '/'.repeat(256), qos: 0 }] })
      client.send({ cmd: 'unsubscribe', messageId: 8, unsubscriptions: ['t'] })
      await world.cluster.quiet()
      const acks = [raw(0x40, 0, 1, 0x83), raw(0x50, 0, 2, 0x83), raw(0x62, 0, 5, 0x92), raw(0x70, 0, 6, 0x92)]
      expect([...client.transport.take()]).toEqual([...acks, raw(0x90, 0, 7, 0, 0x8f), raw(0xb0, 0, 8, 0, 0x11)].flat())
    },
  ],
  [
    'properties arrive unchanged, and user properties in their order',
    { 5: '3.3.2-4 3.3.2-15..18 3.3.2-20' },
    async (world) => {
      const subscribers = [await world.subscriber('t'), await world.subscriber('t', 0, DEVICE)]
      const first = [0x01, 1, 0x03, 'a/b', 0x08, 'r.1/x', 0x09, [0, 2, 0xff, 0]]
      const properties = raw(0, ...first, 0x26, 'z', '1', 0x26, 'CC', '2', 0x26, 'z', '0').slice(1)
      const packet = raw(0x30, 't', properties, 0x6d)
      ;(await world.connect()).bytes(packet)
      await world.cluster.quiet()
      for (const subscriber of subscribers) expect([...subscriber.transport.take()]).toEqual(packet)
    },
  ],
  [
    'a waiting message expires, and one that is delivered has the remaining interval',
    { 5: '3.3.2-5..6' },
    async (world) => {
      await (await world.subscriber('t', 1, DEVICE)).disconnect()
      for (const messageExpiryInterval of [2, 10])
        await world.publish('t', `${messageExpiryInterval}`, { qos: 1, properties: { messageExpiryInterval } })
      await world.cluster.pass(3_000)
      const expected = { payload: '10', properties: { messageExpiryInterval: 7 } }
      expect(await (await world.connect(DEVICE)).all()).toMatchObject([expected])
    },
  ],
  [
    'a QoS 2 exchange that has begun is completed although the message expires',
    { 5: '4.3.3-13' },
    async (world) => {
      const [subscriber, publisher] = [await world.subscriber('t', 2, DEVICE), await world.connect()]
      publisher.publish('t', 'm', { qos: 2, properties: { messageExpiryInterval: 1 } })
      const { messageId } = await subscriber.next()
      await world.cluster.pass(3_000)
      publisher.send({ cmd: 'pubrel', messageId: 1 })
      expect(await publisher.all()).toMatchObject([{ cmd: 'pubrec' }, { cmd: 'pubcomp', code: 0 }])
      await subscriber.vanish()
      const resumed = await world.connect(DEVICE)
      expect(await resumed.all()).toMatchObject([{ cmd: 'pubrel', messageId, code: 0 }])
    },
  ],
  [
    "a client's topic aliases work up to the maximum, and end with the connection",
    { 5: '3.3.2-7 3.3.2-12' },
    async (world) => {
      const [subscriber, first] = [await world.subscriber('#'), await world.connect(DEVICE)]
      for (const [topic, topicAlias] of [
        ['a', 1],
        ['b', 16],
        ['', 1],
        ['c', 1],
        ['', 1],
        ['', 16],
      ] as const)
        first.publish(topic, 'm', { properties: { topicAlias } })
      expect((await subscriber.all()).map(({ topic }) => topic).join('')).toBe('abaccb')
      await first.disconnect()
      const second = await world.connect(DEVICE)
      second.publish('', 'm', { properties: { topicAlias: 1 } })
      await second.expectClosed(0x82)
    },
  ],
  [
    'the server uses no more topic aliases than the client allows',
    { 5: '3.1.2-26..27 3.3.2-11' },
    async (world) => {
      const [one, none] = [
        await world.subscriber('#', 0, { properties: { topicAliasMaximum: 1 } }),
        await world.subscriber('#'),
      ]
      for (const topic of ['a', 'b', 'a']) await world.publish(topic, 'm')
      const shown = ({ topic, properties }) => `${topic}${properties?.topicAlias ?? ''}`
      expect((await one.all()).map(shown)).toEqual(['a1', 'b', '1'])
      expect((await none.all()).map(shown)).toEqual(['a', 'b', 'a'])
    },
  ],
  [
    'a topic alias is refused if the server allows none',
    { 5: '3.2.2-18' },
    async (world) => {
      const client = await world.connect()
      client.publish('t', 'm', { properties: { topicAlias: 1 } })
      await client.expectClosed(0x94)
    },
    { topicAliasMax: 0 },
  ],
]
