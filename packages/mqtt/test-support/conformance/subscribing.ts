/** Subscriptions, topic matching, retained messages and shared subscriptions. */
import { expect } from 'vitest'
import { type ConnectOptions, type MqttWorld, PERSISTENT } from '../test-client.ts'
import type { Case, Statements } from './statements.ts'

/** The broker routes to clean and to persistent sessions in different ways, so the case runs for each. */
function inBothSessions(
  title: string,
  statements: Statements,
  run: (world: MqttWorld, session: ConnectOptions) => Promise<void>,
): Case[] {
  return [
    [`${title} (clean)`, statements, (world) => run(world, {})],
    [`${title} (persistent)`, statements, (world) => run(world, PERSISTENT)],
  ]
}

const TOPICS = ['a', 'a/', '/a', 'a/b', 'a/b/c', 'a.b', 'a/b.c', 'a/*', 'A/b', 'é', 'e\u0301', '\ufeffa', '$SYS/a']
const MATCHES: Readonly<Record<string, readonly string[]>> = {
  '#': TOPICS.slice(0, -1),
  '+': ['a', 'a.b', 'é', 'e\u0301', '\ufeffa'],
  '+/a': ['/a'],
  'a/#': ['a', 'a/', 'a/b', 'a/b/c', 'a/b.c', 'a/*'],
  'a/+': ['a/', 'a/b', 'a/b.c', 'a/*'],
  'a/+/c': ['a/b/c'],
  '$SYS/#': ['$SYS/a'],
  ...Object.fromEntries(['a', 'a/b', 'a.b', 'a/*', 'é', '\ufeffa'].map((topic) => [topic, [topic]])),
}

export const SUBSCRIBING_CASES: readonly Case[] = [
  ...inBothSessions(
    'filters match levels byte for byte, and wildcards at the start do not match $',
    { 4: '1.5.3-3 3.3.2-3 4.7.2-1 4.7.3-4', 5: '1.5.4-3 3.3.2-3 4.7.2-1 4.7.3-4' },
    async (world, session) => {
      const subscribers = []
      for (const filter of Object.keys(MATCHES)) subscribers.push(await world.subscriber(filter, 0, session))
      const publisher = await world.connect()
      for (const topic of TOPICS) publisher.publish(topic, 'm', { retain: true })
      for (const [i, [filter, topics]] of Object.entries(MATCHES).entries()) {
        const expected = topics.map((topic) => `${topic} m`)
        expect([filter, await subscribers[i].messages()]).toEqual([filter, expected])
        expect([filter, await world.retained(filter)]).toEqual([filter, expected.toSorted()])
      }
    },
  ),
  [
    'a topic of 65,535 bytes is delivered, and one of more than 256 levels is refused',
    { 4: '4.7.3-3', 5: '4.7.3-3' },
    async (world) => {
      const topic = 'x'.repeat(65_535)
      const client = await world.subscriber(topic)
      client.publish(topic, 'm')
      expect(await client.messages()).toEqual([`${topic} m`])
      client.publish('/'.repeat(256), 'm')
      await client.expectClosed(0x90)
    },
  ],
  ...inBothSessions(
    'one SUBACK has the outcome of each filter, in order',
    { 4: '2.3.1-7 3.8.4-1..2 3.8.4-4..5 3.9.3-1..2', 5: '2.2.1-6 3.8.4-1..2 3.8.4-5..7 3.9.3-1..2' },
    async (world, session) => {
      const client = await world.connect(session)
      const subscriptions = [
        ['a', 2],
        ['/'.repeat(256), 1],
        ['b', 0],
        ['c', 1],
        ['a', 0],
      ].map(([topic, qos]) => ({ topic, qos }))
      client.send({ cmd: 'subscribe', messageId: 513, subscriptions })
      const granted = [2, world.version === 5 ? 0x8f : 0x80, 0, 1, 0]
      expect(await client.all()).toMatchObject([{ cmd: 'suback', messageId: 513, granted }])
      for (const topic of ['a', 'b', 'c']) await world.publish(topic, 'm', { qos: 2 })
      expect((await client.all()).map(({ topic, qos }) => `${topic}${qos}`)).toEqual(['a0', 'b0', 'c1'])
    },
  ),
  ...inBothSessions(
    'a delivery has the lower QoS of the message and the subscription',
    { 4: '3.8.4-6', 5: '3.8.4-8' },
    async (world, session) => {
      const subscribers = []
      for (const qos of [0, 1, 2]) subscribers.push(await world.subscriber('t', qos, session))
      for (const qos of [0, 1, 2] as const) await world.publish('t', 'm', { qos })
      const received = []
      for (const subscriber of subscribers) received.push((await subscriber.all()).map(({ qos }) => qos).join(''))
      expect(received).toEqual(['000', '011', '012'])
    },
  ),
  ...inBothSessions(
    'overlapping subscriptions give one copy, with the highest QoS and all their identifiers',
    { 4: '3.3.5-1', 5: '3.3.4-2..5' },
    async (world, session) => {
      const client = await world.connect(session)
      await client.subscribe('a/#', 0, {}, 7)
      await client.subscribe('a/+', 2, {}, 268_435_455)
      await client.subscribe('+/b', 1)
      await world.publish('a/b', 'm', { qos: 2 })
      const received = await client.all()
      expect(received).toMatchObject([{ qos: 2 }])
      if (world.version === 5)
        expect(new Set(received[0].properties.subscriptionIdentifier)).toEqual(new Set([7, 268_435_455]))
    },
  ),
  ...inBothSessions(
    'subscribing again replaces the subscription, resends retained messages and loses nothing',
    { 4: '3.8.4-3', 5: '3.8.4-3..4' },
    async (world, session) => {
      await world.publish('t', 'kept', { retain: true, qos: 1 })
      const [client, publisher] = [await world.subscriber('t', 0, session), await world.connect()]
      expect(await client.all()).toMatchObject([{ payload: 'kept', qos: 0 }])
      client.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 't', qos: 1 }] })
      publisher.publish('t', 'during', { qos: 1 })
      expect((await client.messages()).sort()).toEqual(['suback', 't during', 't kept'])
      publisher.publish('t', 'after', { qos: 1 })
      expect(await client.all()).toMatchObject([{ payload: 'after', qos: 1 }])
    },
  ),
  ...inBothSessions(
    'No Local withholds only the messages of the same client id',
    { 5: '3.8.3-3' },
    async (world, session) => {
      const client = await world.connect(session)
      await client.subscribe('t', 0, { nl: true })
      client.publish('t', 'own')
      await world.publish('t', 'other')
      expect(await client.messages()).toEqual(['t other'])
    },
  ),
  ...inBothSessions(
    'UNSUBSCRIBE removes exactly the equal filters, and deliveries that have begun are completed',
    { 4: '3.10.4-1..6', 5: '3.10.4-1..6 3.11.3-1..2' },
    async (world, session) => {
      const client = await world.subscriber('a/+', 2, session)
      await client.subscribe('b/+')
      await world.publish('a/1', 'begun', { qos: 2 })
      const { messageId } = await client.next()
      client.send({ cmd: 'unsubscribe', messageId: 514, unsubscriptions: ['b/#', 'a/+', 'b/1'] })
      client.send({ cmd: 'unsubscribe', messageId: 515, unsubscriptions: ['unknown'] })
      const [first, second] = await client.all()
      expect([first.messageId, second.messageId]).toEqual([514, 515])
      if (world.version === 5) expect(first.granted).toEqual([0x11, 0, 0x11])
      for (const topic of ['a/1', 'b/1']) await world.publish(topic, 'm')
      client.send({ cmd: 'pubrec', messageId })
      expect(await client.all()).toMatchObject([{ topic: 'b/1' }, { cmd: 'pubrel', messageId, code: 0 }])
    },
  ),
  ...inBothSessions(
    'a new subscription gets the last retained message of each topic, with its QoS and the RETAIN flag',
    { 4: '3.3.1-5..9 3.3.1-12', 5: '3.3.1-5 3.3.1-8..9 3.3.1-12' },
    async (world, session) => {
      const established = await world.subscriber('a')
      await world.publish('a', 'old', { retain: true, qos: 1 })
      await world.publish('a', 'new', { retain: true })
      await world.publish('a', 'not retained', { qos: 1 })
      await world.publish('b', 'two', { retain: true, qos: 2 })
      expect((await established.all()).map(({ retain }) => retain)).toEqual([false, false, false])
      const received = await (await world.subscriber('+', 2, session)).all()
      expect(received.sort((x, y) => x.topic.localeCompare(y.topic))).toMatchObject([
        { payload: 'new', qos: 0, retain: true },
        { payload: 'two', qos: 2, retain: true },
      ])
    },
  ),
  [
    'an empty retained message is delivered, and deletes the stored one',
    { 4: '3.3.1-10..11', 5: '3.3.1-6..7' },
    async (world) => {
      await world.publish('t', 'kept', { retain: true })
      const subscriber = await world.subscriber('t')
      await world.publish('t', '', { retain: true })
      expect([await subscriber.messages(), await world.retained('#')]).toEqual([['t kept', 't '], []])
    },
  ],
  ...inBothSessions(
    'Retain Handling and Retain As Published are honoured',
    { 5: '3.3.1-10..11 3.3.1-13' },
    async (world, session) => {
      await world.publish('t', 'kept', { retain: true })
      const client = await world.connect(session)
      const received = []
      for (const [filter, rh] of [
        ['+', 2],
        ['t', 1],
        ['t', 1],
      ] as const) {
        await client.subscribe(filter, 0, { rh, rap: true })
        received.push(await client.messages())
      }
      expect(received).toEqual([[], ['t kept'], []])
      for (const retain of [true, false]) await world.publish('t', 'm', { retain })
      expect((await client.all()).map(({ retain }) => retain)).toEqual([true, false])
    },
  ),
  ...inBothSessions(
    'a shared subscription gives each message to one member, at the QoS granted to that member, which is at most 1',
    { 5: '4.8.2-3' },
    async (world, session) => {
      const members = [
        await world.subscriber('$share/g/t', 0, session),
        await world.subscriber('$share/g/t', 2, session),
      ]
      for (const payload of ['1', '2', '3', '4']) await world.publish('t', payload, { qos: 2 })
      const received = [await members[0].all(), await members[1].all()]
      expect(received.map((packets) => [...new Set(packets.map(({ qos }) => qos))])).toEqual([[0], [1]])
      expect(
        received
          .flat()
          .map(({ payload }) => payload)
          .sort(),
      ).toEqual(['1', '2', '3', '4'])
    },
  ),
  [
    'a shared message that a member answers with an error goes to no other member',
    { 5: '4.8.2-6' },
    async (world) => {
      const first = await world.subscriber('$share/g/t', 1)
      await world.publish('t', 'm', { qos: 1 })
      const [{ messageId }, other] = [await first.next(), await world.subscriber('$share/g/t', 1)]
      first.send({ cmd: 'puback', messageId, reasonCode: 0x80 })
      await first.disconnect()
      expect(await other.all()).toEqual([])
    },
  ],
]
