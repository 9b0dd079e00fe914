/** CONNECT, sessions, keep-alive, wills and DISCONNECT. */
import { expect } from 'vitest'
import { PERSISTENT } from '../test-client.ts'
import { type Case, noProperties, raw } from './statements.ts'

const will = { topic: 'will', payload: Buffer.from('gone'), qos: 1, retain: false } as const
const DEVICE = { clientId: 'device', ...PERSISTENT }

export const CONNECTING_CASES: readonly Case[] = [
  [
    'anything but an MQTT CONNECT at the start closes the connection without a response',
    { 4: '3.1.0-1 3.1.2-1', 5: '3.1.0-1 3.1.2-1' },
    async (world) => {
      const wrongName = raw(0x10, 'MQTX', world.version, 2, [0, 0], noProperties(world), 'id')
      for (const packet of [raw(0xc0), [...Buffer.from('GET / HTTP/1.1')], wrongName]) {
        const client = world.dial()
        client.bytes(packet)
        expect([await client.all(), client.isClosed]).toEqual([[], true])
      }
    },
  ],
  [
    'an unknown protocol level gets the return code 1',
    { 4: '3.1.2-2', 5: '3.1.2-2' },
    async (world) => {
      const client = world.dial({ protocolVersion: 4 })
      client.bytes(raw(0x10, 'MQTT', 6, 2, [0, 0], 'id'))
      expect([await client.all(), client.isClosed]).toMatchObject([[{ cmd: 'connack', code: 1 }], true])
    },
  ],
  [
    'a CONNECT with every field is accepted, and CONNACK precedes the responses to what was sent with it',
    { 4: '3.1.3-1 3.1.3-5 3.1.4-4 3.2.0-1 3.12.4-1', 5: '3.1.3-1 3.1.3-5 3.1.4-5 3.2.0-1 3.2.2-1 3.12.4-1' },
    async (world) => {
      for (const clientId of ['0', 'azAZ09'.padEnd(23, 'x')]) {
        const client = world.attempt({ clientId, will, username: 'guest', password: Buffer.from('guest') })
        client.send({ cmd: 'pingreq' })
        expect(await client.all()).toMatchObject([{ cmd: 'connack', code: 0 }, { cmd: 'pingresp' }])
      }
    },
  ],
  [
    'CONNACK states the limits, and nothing that the client has not asked for',
    { 5: '3.1.2-28 4.12.0-6' },
    async (world) => {
      const { connack } = await world.connect({ properties: { sessionExpiryInterval: 0xffff_ffff } })
      expect(connack.properties).toEqual({
        sessionExpiryInterval: 86_400,
        maximumPacketSize: 16_777_216,
        topicAliasMaximum: 16,
      })
    },
  ],
  [
    'after a refused login the connection closes, and what followed the CONNECT is ignored',
    { 4: '3.1.4-5 3.2.2-4..5', 5: '3.1.4-2 3.1.4-6 3.2.2-6..8' },
    async (world) => {
      await (await world.connect(DEVICE)).disconnect()
      const subscriber = await world.subscriber('#')
      const client = world.attempt({ ...DEVICE, will, username: 'guest', password: Buffer.from('wrong') })
      client.publish('t', 'm')
      const code = world.version === 5 ? 0x86 : 4
      expect(await client.all()).toMatchObject([{ cmd: 'connack', code, sessionPresent: false }])
      expect([client.isClosed, await subscriber.all()]).toEqual([true, []])
    },
  ],
  [
    'an authentication method is refused',
    { 5: '4.12.0-1' },
    (world) => world.attempt({ properties: { authenticationMethod: 'SCRAM-SHA-1' } }).expectClosed(0x8c, 'connack'),
  ],
  [
    'each client without a client id gets one of its own',
    { 4: '3.1.3-6', 5: '3.1.3-6..7 3.2.2-16' },
    async (world) => {
      const clients = [await world.connect({ clientId: '' }), await world.connect({ clientId: '' })]
      expect(clients.map((client) => client.isClosed)).toEqual([false, false])
      if (world.version !== 5) return
      await world.connect({ clientId: clients[0].connack.properties.assignedClientIdentifier })
      await clients[0].expectClosed(0x8e)
      expect(clients[1].isClosed).toBe(false)
    },
  ],
  [
    'a persistent session without a client id is refused',
    { 4: '3.1.3-7..8' },
    async (world) => {
      const client = world.dial()
      client.bytes(raw(0x10, 'MQTT', 4, 0, [0, 0], ''))
      expect([await client.all(), client.isClosed]).toMatchObject([[{ cmd: 'connack', code: 2 }], true])
    },
  ],
  [
    'a client id above the limit is refused',
    { 4: '3.1.3-9', 5: '3.1.3-8' },
    async (world) => {
      const client = world.attempt({ clientId: 'x'.repeat(234) })
      expect([await client.all(), client.isClosed]).toMatchObject([[{ code: world.version === 5 ? 0x85 : 2 }], true])
      await world.subscriber('t', 1, { ...PERSISTENT, clientId: 'x'.repeat(233) })
    },
  ],
  [
    'a persistent session is found by its client id, with its subscriptions and the messages that it missed',
    { 4: '3.1.2-4..5 3.1.3-2 3.2.2-2..3 4.5.0-1', 5: '3.1.2-5..6 3.1.2-23 3.1.3-2 3.2.2-3 4.5.0-1' },
    async (world) => {
      const first = await world.subscriber('t/+', 2, DEVICE)
      await first.disconnect()
      await world.publish('t/1', 'one', { qos: 1 })
      await world.publish('t/2', 'two', { qos: 2 })
      const [other, second] = [await world.connect(PERSISTENT), await world.connect(DEVICE)]
      expect([first, other, second].map(({ connack }) => connack.sessionPresent)).toEqual([false, false, true])
      expect([await other.messages(), await second.messages()]).toEqual([[], ['t/1 one', 't/2 two']])
    },
  ],
  [
    'a clean start discards the session, but no retained message',
    { 4: '3.1.2-6..7 3.1.4-3 3.2.2-1', 5: '3.1.2-4 3.1.4-4 3.2.2-2' },
    async (world) => {
      const first = await world.subscriber('t', 1, DEVICE)
      first.publish('kept', 'r', { retain: true })
      await first.disconnect()
      await world.publish('t', 'missed', { qos: 1 })
      const clean = await world.connect({ clientId: 'device' })
      await world.publish('t', 'later', { qos: 1 })
      expect([clean.connack.sessionPresent, await clean.all()]).toEqual([false, []])
      await clean.disconnect()
      expect((await world.connect(DEVICE)).connack.sessionPresent).toBe(false)
      expect(await world.retained('#')).toEqual(['kept r'])
    },
  ],
  [
    'a session lasts while its client is connected, and expires afterwards',
    { 4: '4.1.0-1..2', 5: '4.1.0-1..2' },
    async (world) => {
      const client = await world.subscriber('t', 1, DEVICE)
      await world.cluster.pass(10_000)
      await client.disconnect()
      await world.cluster.pass(2_000)
      await world.publish('t', 'm', { qos: 1 })
      const resumed = await world.connect(DEVICE)
      expect(await resumed.messages()).toEqual(['t m'])
      await resumed.disconnect()
      await world.cluster.pass(10_000)
      expect((await world.connect(DEVICE)).connack.sessionPresent).toBe(false)
    },
    { sessionExpirySecondsMax: 4 },
  ],
  [
    'a second connection with the client id closes the first, whose will is published',
    { 4: '3.1.4-2', 5: '3.1.4-3 3.14.2-2' },
    async (world) => {
      const subscriber = await world.subscriber('will')
      const first = await world.connect({ clientId: 'device', will })
      await world.connect({ clientId: 'device' })
      const reasonString = 'another connection uses the client id'
      expect((await first.all()).map(({ code, properties }) => [code, properties])).toEqual(
        world.version === 5 ? [[0x8e, { reasonString }]] : [],
      )
      expect([first.isClosed, await subscriber.messages()]).toEqual([true, ['will gone']])
    },
  ],
  [
    'a client that is silent for one and a half keep-alive periods is closed, and its will is published',
    { 4: '3.1.2-24', 5: '3.1.2-22 3.2.2-22' },
    async (world) => {
      const subscriber = await world.subscriber('will')
      const client = await world.connect({ keepalive: 4, will })
      await world.cluster.pass(5_500)
      client.send({ cmd: 'pingreq' })
      await world.cluster.pass(5_500)
      expect([await client.messages(), client.isClosed]).toEqual([['pingresp'], false])
      await world.cluster.pass(1_000)
      await client.expectClosed(0x8d)
      expect(await subscriber.messages()).toEqual(['will gone'])
    },
  ],
  [
    'a will is published once after a network failure, and retained only if it says so',
    { 4: '3.1.2-8 3.1.2-10 3.1.2-12 3.1.2-16..17', 5: '3.1.2-7..8 3.1.2-10 3.1.2-14..15' },
    async (world) => {
      const subscriber = await world.subscriber('#', 2)
      await (await world.connect({ ...DEVICE, will })).vanish()
      await (await world.connect(DEVICE)).vanish()
      await (await world.connect({ will: { ...will, topic: 'kept', qos: 2, retain: true } })).vanish()
      expect(await subscriber.all()).toMatchObject([
        { topic: 'will', payload: 'gone', qos: 1 },
        { topic: 'kept', qos: 2 },
      ])
      expect(await world.retained('#')).toEqual(['kept gone'])
    },
  ],
  [
    'a normal DISCONNECT discards the will, and nothing after it is processed',
    { 4: '3.14.4-2..3', 5: '3.14.4-3' },
    async (world) => {
      const subscriber = await world.subscriber('#')
      const client = await world.connect({ will })
      client.send({ cmd: 'disconnect' }, { cmd: 'publish', topic: 'late', payload: '' })
      expect([await client.all(), client.isClosed, await subscriber.all()]).toEqual([[], true, []])
    },
  ],
  [
    'a DISCONNECT with the reason 4 publishes the will, with its user properties in order',
    { 5: '3.1.3-10' },
    async (world) => {
      const subscriber = await world.subscriber('will')
      const client = await world.connect({
        will: { ...will, properties: { userProperties: { z: '1', a: ['3', '2'] } } },
      })
      await client.disconnect({ reasonCode: 4 })
      expect(JSON.stringify((await subscriber.next()).properties)).toBe('{"userProperties":{"z":"1","a":["3","2"]}}')
    },
  ],
  [
    'a delayed will is published after its delay, unless the client has returned',
    { 5: '3.1.3-9' },
    async (world) => {
      const subscriber = await world.subscriber('will')
      const options = { ...DEVICE, will: { ...will, properties: { willDelayInterval: 4 } } }
      await (await world.connect(options)).vanish()
      await world.cluster.pass(3_000)
      const returned = await world.connect(options)
      await world.cluster.pass(3_000)
      await returned.vanish()
      await world.cluster.pass(3_000)
      expect(await subscriber.all()).toEqual([])
      await world.cluster.pass(3_000)
      expect(await subscriber.messages()).toEqual(['will gone'])
    },
  ],
  [
    'CONNACK and DISCONNECT omit their reason string if it exceeds the Maximum Packet Size',
    { 5: '3.2.2-19..20 3.14.2-3..4' },
    async (world) => {
      const properties = { maximumPacketSize: 20 }
      const refused = world.attempt({ properties, username: 'guest', password: Buffer.from('wrong') })
      const closed = await world.connect({ properties })
      closed.bytes(raw(0xf0))
      expect([await refused.next(), await closed.next()].map(({ code, properties }) => [code, properties])).toEqual([
        [0x86, undefined],
        [0x82, undefined],
      ])
    },
  ],
]
