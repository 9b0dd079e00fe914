/** One `MqttClient` of a `FakeNode`, with fakes of its protocol, its session and the node's MQTT services. */

import { fake } from '@warren/fakes'
import { type LogIndex, present } from '@warren/kernel'
import { Grants } from '@warren/session'
import { vi } from 'vitest'
import { OfferedMessage } from '../src/delivery/offered-message.ts'
import { DeliveryTotals } from '../src/delivery/outbound.ts'
import { NodeWaitingMessages } from '../src/delivery/waiting-messages.ts'
import { type ClientRegistry, MqttClient } from '../src/mqtt-client.ts'
import type { MqttOptions, MqttSink } from '../src/rules/contract.ts'
import type { HostSession } from '../src/rules/host-session.ts'
import { SubscriptionMemory } from '../src/subscription-memory.ts'
import { FakeAccount, FakeNode, GUEST, mqttContent, SPACE } from './fake-node.ts'

export const SESSION = 'mqtt-subscription-deviceqos1'
export const PERSISTENT = { cleanStart: false, expirySeconds: 60 }
export const OPTIONS = {
  clientId: 'device',
  ...SPACE,
  cleanStart: true,
  expirySeconds: 0,
  receiveMaximum: 100,
  backlogBytesMax: 2 ** 20,
  sessionQueueType: 'classic' as const,
  defersQueue: false,
  discardsRetained: false,
}

export function subscription(filter: string, more = {}) {
  return { filter, qos: 1, noLocal: false, retainAsPublished: false, retainHandling: 0, id: 0, ...more }
}

/** `events` has the packets to the client, and `routed` the contents that the connection's channel has received. */
export function fakeProtocol(node: FakeNode, principal = GUEST) {
  const events: string[] = []
  const routed: Buffer[] = []
  const publisher = { skipConfirms: () => {}, publish: (content: Buffer) => routed.push(content) }
  const session = fake<HostSession>({
    vhost: '/',
    user: principal.name,
    name: 'connection',
    ownerId: 'owner',
    principal,
    grants: new Grants(node.broker.metadata, fake({ principal, vhost: '/' })),
    account: new FakeAccount(),
    output: { hasCapacity: () => true },
    holdInput: (start) => start(() => {}),
    holdsPublishes: () => false,
    admitChannel: (done) => done(() => fake({ publisher, isBusy: false, enableConfirms: () => {} })),
  })
  const sink = fake<MqttSink>({
    finishBeforeTakeover: () => false,
    opened: (isPresent) => events.push(isPresent ? 'resumed' : 'opened'),
    ended: ({ kind }) => events.push(`ended ${kind}`),
    deliver: ({ packetId, qos }) => events.push(`PUBLISH ${packetId} at QoS ${qos}`) > 0,
    release: (packetId) => events.push(`PUBREL ${packetId}`),
    published: (packetId, outcome) => events.push(`${outcome} ${packetId}`),
  })
  function take() {
    node.settle()
    return events.splice(0)
  }
  return { session, sink, routed, take }
}

function fakeServices({ broker, time }: FakeNode, state: object) {
  const wills = new Map()
  const closedChannels = { acknowledged: 0 }
  const askLeader: ClientRegistry['notes']['askLeader'] = ({ kind }, done) =>
    time.soon(() => done(fake(kind === 'claim' ? { kind: 'claimed', state } : { kind: 'written', missing: [] })))
  const bindings = { whenBound: vi.fn((_filters, done) => done(undefined)), whenUnbound: vi.fn((done) => done()) }
  const hub = { add: vi.fn(), remove: vi.fn(), bindings }
  const services = fake<ClientRegistry>({
    broker,
    hubOf: () => hub,
    notes: { askLeader: vi.fn(askLeader) },
    retained: { match: { askLeader: vi.fn() } },
    waiting: new NodeWaitingMessages(broker.directory.messageLog, time, broker.account),
    subscriptionMemory: new SubscriptionMemory(broker),
    totals: new DeliveryTotals(fake({ of: () => ({ closedChannels }) })),
    wills: {
      connected: (key, will) => wills.set(key, will),
      of: (key) => wills.get(key),
      withdraw: (key, will) => wills.get(key) === will && wills.delete(key),
      restore: (_key, _will, done) => done(),
      disconnected: vi.fn((_key, _delayMs, done) => done()),
    },
    disconnects: { record: vi.fn() },
    takeOver: vi.fn((_client, _endsSession, done) => done()),
    closing: () => {},
    forget: vi.fn(),
  })
  return { ...services, hub }
}

/** The CONNECT is handled at the next `take` or `settle`. `state` has the session's open QoS 2 exchanges. */
export function attempt({ node = new FakeNode(), state = {}, space = SPACE, ...given } = {}) {
  const options = fake<MqttOptions>({ ...OPTIONS, ...given })
  const protocol = fakeProtocol(node)
  const services = fakeServices(node, { incoming: [], outgoing: [], ...state })
  const offered = new OfferedMessage(false, node.broker.directory.messageLog)
  const client = new MqttClient(services, protocol.session, fake({ space, offered }), options, protocol.sink)
  client.open(options)
  /** The returned array receives the outcomes. */
  function request(send: (done: (given: readonly unknown[]) => void) => void) {
    const outcomes: unknown[] = []
    send((given) => outcomes.push(...given))
    node.settle()
    return outcomes
  }
  const subscribe = (...all: (string | object)[]) => {
    const wanted: object[] = all.map((each) => (typeof each === 'string' ? subscription(each) : each))
    return request((done) => client.subscribe(fake(wanted), done))
  }
  const unsubscribe = (...filters: string[]) => request((done) => client.unsubscribe(filters, done))
  const consumerOf = (queue: string) => node.consumers.findLast(({ name }) => name === queue)
  function deliver(queue: string, index: LogIndex, content = mqttContent('t')) {
    present(consumerOf(queue)).sink.deliver(index, false, content, 0, content.length)
    return [...protocol.take(), ...node.settled.splice(0)]
  }
  return { node, client, services, ...protocol, subscribe, unsubscribe, consumerOf, deliver }
}

export function connect(options = {}) {
  const connection = attempt(options)
  return { ...connection, greeting: connection.take() }
}
