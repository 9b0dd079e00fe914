import { plainToTable, tableToPlain } from '@warren/codec'
import { resumeCommand, SHOVEL, suspendCommand } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { currentCluster, hare, mole, toExchange, toQueue } from '../../../model/src/metadata.arbitrary.ts'
import { type BasicScript, queueDeclared, refusal } from '../../test-support/peers/basic-peer.ts'
import { PeerNetwork } from '../../test-support/peers/peer-network.ts'
import { FederationLinks } from './federation-links.ts'
import { UPSTREAM, UPSTREAM_SET } from './upstream-parameter.ts'

const QUEUE = 'federation: fed -> local:/:fed'

/** A node with a federation policy for `fed`, whose upstream is the virtual host `up` of a scripted broker. */
class Node {
  readonly network: PeerNetwork
  readonly replica = currentCluster([hare])
  /** The exchanges that exist upstream. */
  readonly exchanges = new Set(['fed'])
  readonly links: FederationLinks
  mayRun = true
  isHungry = true

  constructor(kind: 'exchange' | 'queue', upstream: object = {}, script: BasicScript = {}, self = hare) {
    this.network = new PeerNetwork({
      'exchange.declare': ({ exchange, passive }) => {
        if (!passive) this.exchanges.add(exchange)
        return this.exchanges.has(exchange) ? undefined : refusal(404)
      },
      'exchange.delete': ({ exchange }) => void this.exchanges.delete(exchange),
      ...script,
    })
    this.replica.declareQueue('plain')
    if (kind === 'queue') this.replica.declareQueue('fed')
    else this.replica.declareExchange('fed', { type: 'topic' })
    this.setUpstream(upstream)
    this.setPolicy('^(fed.*)?$')
    this.links = new FederationLinks({
      ...this.network.parts,
      self,
      metadata: () => this.replica.metadata,
      mayRun: () => this.mayRun,
      isHungry: async () => this.isHungry,
    })
  }

  get source() {
    return this.network.openTo('up')[0]
  }

  get destination() {
    return this.network.openTo('/')[0]
  }

  setUpstream(fields: object, place = {}): void {
    const value = JSON.stringify({ uri: 'amqp://ann:secret@broker/up?heartbeat=0', ...fields })
    this.replica.do({ kind: 'setParameter', component: UPSTREAM, vhost: '/', name: 'origin', value, ...place })
  }

  setPolicy(pattern: string): void {
    const definition = JSON.stringify({ [UPSTREAM_SET]: 'all' })
    this.replica.do({ kind: 'setPolicy', vhost: '/', name: 'p', pattern, applyTo: 'all', definition, priority: 0 })
  }

  async follow(): Promise<this> {
    this.links.follow()
    await this.network.pass()
    return this
  }
}

describe.each(['exchange', 'queue'] as const)('a link of a federated %s', (kind) => {
  test('the status follows the link through a failure', async () => {
    const node = new Node(kind, { exchange: 'up-exchange', queue: 'up-queue' })
    const fields = { kind, name: 'fed', upstream: 'origin', upstreamName: `up-${kind}`, uri: 'amqp://broker/up' }
    expect(node.links.list()).toMatchObject([{ ...fields, state: 'starting', reason: null }])
    expect(node.links.list()[0].traffic).toBeUndefined()

    await node.follow()
    expect(node.links.list()).toMatchObject([{ ...fields, state: 'running', reason: null }])
    expect(node.network.openCount).toBe(2)

    node.source.socket.cut()
    expect(node.links.list()).toMatchObject([{ ...fields, state: 'error', reason: 'source: connection reset' }])
  })

  test('a stop leaves no connection, timer or memory behind', async () => {
    const { links, network } = await new Node(kind).follow()
    links.stop()
    await network.pass()

    expect(links.list()).toEqual([])
    expect(network.openCount).toBe(0)
    expect(network.time.pendingTimers).toBe(0)
    expect(network.leases.size).toBe(0)
  })

  test('the link fails if its subject is deleted while it connects', async () => {
    const { replica, network, links } = new Node(kind)
    replica.do({ kind: kind === 'queue' ? 'deleteQueue' : 'deleteExchange', vhost: '/', name: 'fed', ifUnused: false })
    await network.pass()
    expect(links.list()).toMatchObject([{ reason: `the federated ${kind} was deleted` }])
  })

  test.each([
    [0, 5000],
    [1, 20_000],
  ])(
    'with %i ready messages, a second early failure is retried after %i ms (RECONNECT-3)',
    async (ready, retryInMs) => {
      const { network } = await new Node(
        kind,
        {},
        { 'queue.declare': () => queueDeclared(ready), 'basic.consume': () => 'cut' },
      ).follow()
      await network.pass(5000)
      expect(network.warnings).toMatchObject([{ retryInMs: 5000 }, { retryInMs }])
    },
  )
})

describe('the set of links', () => {
  test('the default exchange, internal exchanges and exclusive queues are not federated', async () => {
    const node = new Node('queue')
    node.replica.declareExchange('fed-internal', { internal: true })
    node.replica.declareQueue('fed-exclusive', { exclusive: true })
    await node.follow()
    expect(node.links.list()).toMatchObject([{ name: 'fed' }])
  })

  test('the upstreams of another virtual host and other parameters are ignored', async () => {
    const node = new Node('queue')
    node.replica.do({ kind: 'addVhost', name: 'other', description: '', tags: [] })
    node.setUpstream({}, { vhost: 'other', name: 'foreign' })
    node.setUpstream({}, { component: SHOVEL, name: 'mover' })
    await node.follow()
    expect(node.links.list()).toMatchObject([{ upstream: 'origin' }])
  })

  test('a node does not run the links of another one', () => {
    expect(new Node('queue', {}, {}, mole).links.list()).toEqual([])
  })

  test('a node that refuses clients runs no links', async () => {
    const node = new Node('queue')
    node.mayRun = false
    await node.follow()
    expect(node.links.list()).toEqual([])
  })

  test('a link reconnects only if its upstream has changed', async () => {
    const node = await new Node('queue').follow()
    const { socket } = node.source
    await node.follow()
    expect(socket.isDestroyed).toBe(false)

    node.setUpstream({ 'prefetch-count': 7 })
    await node.follow()
    expect(socket.isDestroyed).toBe(true)
    expect(node.source.received('basic.qos')).toMatchObject([{ prefetchCount: 7 }])
  })

  test('a running link shows the address that it uses', async () => {
    const script: BasicScript = { 'connection.open': (_, peer) => (peer.address.host === 'down' ? 'cut' : undefined) }
    const { links } = await new Node('queue', { uri: ['amqp://down/up', 'amqp://spare/up'] }, script).follow()
    expect(links.list()).toMatchObject([{ uri: 'amqp://spare/up' }])
  })

  test.each<['queue' | 'exchange', BasicScript]>([
    ['queue', { 'queue.declare': () => 'hold' }],
    ['queue', { 'basic.consume': () => 'hold' }],
    ['exchange', { 'exchange.delete': ({ exchange }) => (exchange.endsWith('B') ? 'hold' : undefined) }],
    ['exchange', { 'basic.consume': () => 'hold' }],
  ])('a %s link that is stopped during its start does not continue (%#)', async (kind, script) => {
    const { links, network, source } = await new Node(kind, {}, script).follow()
    const info = vi.spyOn(network.parts.log, 'info')
    source.release()
    links.stop()
    await network.pass()

    expect(info).not.toHaveBeenCalled()
    expect(network.leases.size).toBe(0)
    expect(network.time.pendingTimers).toBe(0)
  })
})

describe('queue federation', () => {
  test('the link consumes at a low priority, and only while local consumers wait', async () => {
    const node = await new Node('queue').follow()
    await node.network.pass(500)
    expect(node.source.received('basic.cancel')).toEqual([])

    node.isHungry = false
    await node.network.pass(500)
    const consumerTag = 'federation-link-origin'
    expect(node.source.received('basic.consume')).toMatchObject([
      { queue: 'fed', consumerTag, arguments: plainToTable({ 'x-priority': -1 }) },
    ])
    expect(node.source.received('basic.cancel')).toMatchObject([{ consumerTag }])
  })

  test.each([
    [true, 'ann'],
    [false, undefined],
  ])('with trust-user-id %s, a message arrives with the user id %s', async (isTrusted, userId) => {
    const { source, destination } = await new Node('queue', { 'trust-user-id': isTrusted }).follow()
    source.deliver({ properties: { userId: 'ann' } })

    expect(destination.published).toMatchObject([
      { exchange: '', routingKey: 'fed', body: 'm1', properties: { userId } },
    ])
    expect(tableToPlain(destination.published[0].properties.headers ?? [])).toMatchObject({
      'x-original-exchange': 'origin',
      'x-original-routing-key': 'key',
    })
  })

  test.each([
    ['on-confirm', 1, 2],
    ['on-publish', 0, 0],
  ])('the traffic of an %s link has %i confirmed and %i unconfirmed messages', async (mode, confirmed, unconfirmed) => {
    const { source, destination, links } = await new Node('queue', { 'ack-mode': mode }).follow()
    source.deliver({}, {}, {})
    if (destination.received('confirm.select').length > 0) destination.ack(1)
    expect(links.list()[0].traffic).toEqual({
      published: 3,
      confirmed,
      unconfirmed,
      nacked: 0,
      nackedSinceMs: null,
      isBlocked: false,
    })
  })

  test('after a failure the link takes one message, and then its prefetch count again (RECONNECT-1)', async () => {
    const node = await new Node('queue').follow()
    node.source.deliver()
    node.source.socket.cut()
    await node.network.pass(5000)

    node.source.deliver()
    node.destination.ack(1)
    await node.network.pass()
    expect(node.source.received('basic.qos')).toMatchObject([{ prefetchCount: 1 }, { prefetchCount: 1000 }])
  })
})

describe('exchange federation', () => {
  test.each([
    [{}, QUEUE],
    [{ uri: 'amqp://broker' }, 'federation: fed -> local'],
    [{ uri: 'amqp://broker', exchange: 'other' }, 'federation: other -> local:fed'],
  ])('the upstream %j gets the queue name of RabbitMQ: %s', async (upstream, queue) => {
    const { network } = await new Node('exchange', { ...upstream, expires: 9000 }).follow()
    const [source] = network.basic

    expect(source.received('queue.declare')).toMatchObject([
      { queue, durable: true, arguments: plainToTable({ 'x-expires': 9000, 'x-internal-purpose': 'federation' }) },
    ])
    expect(source.received('queue.bind')).toMatchObject([{ queue, exchange: `${queue} A` }])
    expect(source.received('basic.consume')).toMatchObject([{ queue }])
  })

  test.each([
    ['fed', []],
    ['missing', [{ exchange: 'missing', type: 'topic', durable: true }]],
  ])('the upstream exchange %s is declared only if it does not exist', async (exchange, declared) => {
    const { source } = await new Node('exchange', { exchange }).follow()
    expect(source.received('exchange.declare').filter(({ passive }) => !passive)).toMatchObject(declared)
  })

  test('a restart binds a fresh internal exchange before it deletes the old one', async () => {
    const node = new Node('exchange')
    node.replica.bind('fed', toQueue('plain'), 'a')
    await node.follow()

    expect(node.links.restart(node.links.list()[0].id)).toBe(true)
    await node.network.pass()
    expect(
      node.source.methods.filter(({ kind }) => kind === 'exchange.bind' || kind === 'exchange.delete'),
    ).toMatchObject([
      { kind: 'exchange.delete', exchange: `${QUEUE} B` },
      { kind: 'exchange.bind', source: 'fed', destination: `${QUEUE} B`, routingKey: 'a' },
      { kind: 'exchange.delete', exchange: `${QUEUE} A` },
    ])
  })

  test.each([
    ['a refusal', refusal(503, 'unknown type', 'connection'), [{ type: 'fanout' }]],
    ['a broken connection', 'cut', []],
  ] as const)(
    'after %s of x-federation-upstream, only a refusal falls back to fanout',
    async (_, response, declared) => {
      const { network } = await new Node(
        'exchange',
        {},
        { 'exchange.declare': ({ type }) => (type === 'x-federation-upstream' ? response : undefined) },
      ).follow()
      expect(network.basic[0].received('exchange.declare').filter(({ internal }) => internal)).toMatchObject(declared)
    },
  )

  test('each change of the local bindings is made upstream once', async () => {
    const node = await new Node('exchange').follow()
    for (const key of ['a', 'b']) node.replica.bind('fed', toQueue('plain'), key)
    await node.follow()
    node.replica.do({
      kind: 'unbind',
      vhost: '/',
      source: 'fed',
      destination: toQueue('plain'),
      routingKey: 'a',
      arguments: [],
    })
    await node.follow()
    await node.follow()

    expect(node.source.received('exchange.bind')).toMatchObject([{ routingKey: 'a' }, { routingKey: 'b' }])
    expect(node.source.received('exchange.unbind')).toMatchObject([{ routingKey: 'a' }])
  })

  test('a binding that has used up its hops is not passed on', async () => {
    const node = new Node('exchange')
    node.replica.bind('fed', toQueue('plain'), 'a', plainToTable({ 'x-bound-from': [{ hops: 1 }] }))
    await node.follow()
    expect(node.source.received('exchange.bind')).toEqual([])
    expect(node.links.list()).toMatchObject([{ state: 'running' }])
  })

  test.each([
    [toQueue('mqtt-subscription-cqos1'), 'a.b.c'],
    [toQueue('plain'), 'a/b.c'],
    [toExchange('mqtt-subscription-cqos1'), 'a/b.c'],
  ])('the key a/b.c of a binding to %j is %s upstream', async (target, routingKey) => {
    const node = new Node('exchange')
    node.replica.declareQueue('mqtt-subscription-cqos1')
    node.replica.declareExchange('mqtt-subscription-cqos1')
    node.replica.bind('fed', target, 'a/b.c', plainToTable({ 'x-mqtt-subscription-opts': {} }))
    await node.follow()
    expect(node.source.received('exchange.bind')).toMatchObject([{ routingKey }])
  })

  test('a message keeps its routing key, and one that has reached max-hops is acknowledged without being routed', async () => {
    const { source, destination } = await new Node('exchange').follow()
    source.deliver({ properties: { headers: plainToTable({ 'x-received-from': [{}] }) } }, {})
    destination.ack(2, true)

    expect(destination.published).toMatchObject([
      { exchange: '', routingKey: '', body: '' },
      { exchange: 'fed', routingKey: 'key', mandatory: false, body: 'm2' },
    ])
    expect(source.acked).toEqual([1, 2])
  })

  test('the link fails within a minute if its internal exchange is deleted upstream', async () => {
    const { network, exchanges, links } = await new Node('exchange').follow()
    await network.pass(60_000)
    expect(links.list()).toMatchObject([{ state: 'running' }])

    exchanges.delete(`${QUEUE} A`)
    await network.pass(60_000)
    expect(links.list()).toMatchObject([{ reason: 'the internal exchange of the link was deleted upstream' }])
  })
})

test.each(['exchange', 'queue'] as const)(
  'the link of a federated %s follows the suspension of its upstream',
  async (kind) => {
    const node = await new Node(kind).follow()
    const upstream = { component: UPSTREAM, vhost: '/', name: 'origin' }

    node.replica.do(suspendCommand(upstream, 'import'))
    await node.follow()
    expect(node.links.list()).toMatchObject([{ name: 'fed', state: 'suspended', uri: 'amqp://broker/up' }])
    expect(node.source).toBeUndefined()

    node.replica.do(resumeCommand(upstream))
    await node.follow()
    expect(node.links.list()).toMatchObject([{ state: 'running' }])
  },
)
