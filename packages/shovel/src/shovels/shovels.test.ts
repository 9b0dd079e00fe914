import { Code, fieldsOf } from '@warren/amqp10'
import { plainToTable } from '@warren/codec'
import { resumeCommand, SHOVEL, SHOVEL_PROGRESS, suspendCommand } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { currentCluster, hare, mole } from '../../../model/src/metadata.arbitrary.ts'
import { queueDeclared } from '../../test-support/peers/basic-peer.ts'
import { PeerNetwork } from '../../test-support/peers/peer-network.ts'
import {
  FROM_ADDRESS,
  FROM_EXCHANGE,
  STATIC_OPTIONS,
  shovelJson,
  shovelSettings,
  startsOf,
  TO_ADDRESS,
  TO_EXCHANGE,
} from '../../test-support/peers/shovel-setup.ts'
import { KEEP_PROTOCOL, NO_VHOST, ON_DEMAND } from '../parameters/shovel-parameter.ts'
import { COUNT_MS, POSITION_MS } from './shovel-progress.ts'
import { Shovels } from './shovels.ts'

const PLACE = { component: SHOVEL, vhost: '/', name: 's' }
const COUNTED = { ...FROM_EXCHANGE, 'src-delete-after': 3 }

/** A node with real metadata, whose proposals are committed at once. */
class Node {
  readonly network = new PeerNetwork()
  readonly finished: object[] = []
  readonly replica
  readonly shovels: Shovels
  mayRun = true
  hasQuorum = true

  constructor(options: object = {}, replica = currentCluster([hare])) {
    this.replica = replica
    this.shovels = new Shovels({
      ...this.network.parts,
      self: hare,
      metadata: () => replica.metadata,
      mayRun: () => this.mayRun,
      saveProgress: (parameter, done) => {
        if (this.hasQuorum) replica.do({ kind: 'setParameter', ...parameter })
        done()
      },
      finished: (parameter) => void this.finished.push(parameter),
      ...options,
    })
  }

  get source() {
    return this.network.openTo('from')[0]
  }

  get destination() {
    return this.network.openTo('to')[0]
  }

  get stored() {
    return JSON.parse(this.replica.metadata.parameter({ ...PLACE, component: SHOVEL_PROGRESS })?.value ?? '{}')
  }

  async follow(): Promise<this> {
    this.shovels.follow()
    await this.network.pass()
    return this
  }

  define(changes: object = {}): Promise<this> {
    this.replica.do({ kind: 'setParameter', ...PLACE, value: shovelJson(changes) })
    return this.follow()
  }

  move(offset?: number): void {
    this.source.deliver({ offset })
    this.destination.ack(this.destination.published.length)
  }
}

describe('status', () => {
  const QUEUES = {
    sourceQueue: 'in',
    sourceExchange: null,
    sourceExchangeKey: null,
    destinationQueue: 'out',
    destinationExchange: null,
    destinationExchangeKey: null,
  }
  const NO_QUEUES = { ...QUEUES, sourceQueue: null, destinationQueue: null }

  test.each([
    ['queues', {}, QUEUES],
    [
      'exchanges',
      { ...FROM_EXCHANGE, ...TO_EXCHANGE },
      {
        ...NO_QUEUES,
        hasBacklog: true,
        sourceExchange: 'in-x',
        sourceExchangeKey: 'in-key',
        destinationExchange: 'out-x',
        destinationExchangeKey: 'out-key',
      },
    ],
    [
      'addresses',
      { ...FROM_ADDRESS, ...TO_ADDRESS },
      { ...NO_QUEUES, sourceAddress: '/queues/in', destinationAddress: '/queues/out' },
    ],
  ])('a running shovel reports its %s', async (_, changes, ends) => {
    const { shovels, network } = await new Node().define(changes)
    expect(shovels.list()).toStrictEqual([
      {
        vhost: '/',
        name: 's',
        state: 'running',
        sinceMs: network.time.wallMs(),
        reason: null,
        isBlocked: false,
        nackedSinceMs: null,
        willRetry: true,
        traffic: { confirmed: 0, nacked: 0, unconfirmed: 0 },
        source: 'amqp:///from',
        destination: 'amqp:///to',
        ...ends,
      },
    ])
  })

  test.each([
    [5, true],
    [0, false],
  ])('whether a shovel with a reconnect-delay of %i retries after a failure', async (delay, willRetry) => {
    const node = await new Node().define({ 'reconnect-delay': delay })
    node.destination.send({ kind: 'connection.close', replyCode: 320, replyText: 'stopping', classId: 0, methodId: 0 })
    expect(node.shovels.list()).toMatchObject([{ state: 'terminated', willRetry }])
  })

  test('an alarm at the destination is reported', async () => {
    const node = await new Node().define()
    node.destination.send({ kind: 'connection.blocked', reason: 'memory' })
    expect(node.shovels.list()).toMatchObject([{ isBlocked: true }])
  })

  test.each([
    [5, 'running'],
    [0, 'terminated'],
  ])('with a reconnect delay of %i s, a failed shovel is later %s', async (delay, state) => {
    const node = await new Node().define({ 'reconnect-delay': delay })
    node.source.socket.cut()
    expect(node.shovels.list()).toMatchObject([
      { state: 'terminated', reason: 'source: connection reset', source: null },
    ])
    expect(node.network.warnings).toMatchObject([{ text: 'shovel failed', retryInMs: delay * 1000 }])

    await node.network.pass(5000)
    expect(node.shovels.list()).toMatchObject([{ state }])
  })

  test('a shovel that waits for its last confirm reports the failure of its source', async () => {
    const node = await new Node().define(FROM_EXCHANGE)
    node.source.socket.cut()
    await node.network.pass(5000)
    node.source.deliver()
    node.destination.send({ kind: 'connection.blocked', reason: 'memory' })

    node.source.socket.cut()
    expect(node.shovels.list()).toMatchObject([
      { state: 'terminated', reason: 'source: connection reset', isBlocked: false },
    ])
  })

  test('the counts survive a change of the shovel, but not its deletion', async () => {
    const node = await new Node().define()
    node.move()
    await node.define({ 'dest-queue': 'other' })
    node.move()
    expect(node.shovels.carried()).toMatchObject({
      sinceMs: node.network.time.wallMs(),
      links: [{ name: 's', isInward: true, confirmed: 2 }],
    })

    node.replica.do({ kind: 'clearParameter', ...PLACE })
    await node.follow()
    expect(node.shovels.carried().links).toEqual([])
    expect(node.network.openCount).toBe(0)
  })

  test('messages that left the source while the shovel did not run here have not vanished', async () => {
    const node = new Node()
    node.network.script['queue.declare'] = () => queueDeclared(9)
    await node.define({ [ON_DEMAND]: { 'poll-ms': 1000, 'needs-consumers': true } })
    node.mayRun = false
    await node.follow()

    node.network.script['queue.declare'] = () => queueDeclared(0)
    node.mayRun = true
    await node.follow()
    await node.network.pass(2000)
    expect(node.shovels.carried().links).toMatchObject([{ vanished: 0 }])
  })
})

describe('starting and stopping', () => {
  test('exactly one node runs a shovel', async () => {
    const replica = currentCluster([hare, mole])
    const nodes = await Promise.all([hare, mole].map((self) => new Node({ self }, replica).define()))
    expect(nodes.flatMap(({ shovels }) => shovels.list())).toHaveLength(1)
  })

  test('an unchanged shovel keeps its connections', async () => {
    const node = await new Node().define()
    await node.follow()
    expect(node.network.basic, 'the source, the destination and the probe').toHaveLength(3)
    expect(node.network.openCount).toBe(3)
  })

  test.each([
    [true, 1],
    [false, 0],
  ])('a remote source with inspects %s gets %i AMQP 1.0 connections', async (inspects, count) => {
    const node = await new Node().define({ 'src-uri': 'amqp://broker/from', [KEEP_PROTOCOL]: { inspects } })
    expect(node.network.amqp10).toHaveLength(count)
  })

  test.each<[string, (node: Node) => unknown]>([
    ['running', () => {}],
    ['waiting to reconnect', (node) => node.source.socket.cut()],
    ['restarting', (node) => node.shovels.restart('/', 's')],
  ])('a shovel that is stopped while %s leaves nothing behind', async (_, prepare) => {
    const node = await new Node().define()
    prepare(node)
    node.shovels.stop()
    await node.network.pass()

    expect(node.shovels.list()).toEqual([])
    expect(node.network.openCount).toBe(0)
    expect(node.network.time.pendingTimers).toBe(0)
  })

  test.each([{}, FROM_EXCHANGE])(
    'a shovel without progress restarts without waiting for confirms: %j',
    async (changes) => {
      const node = await new Node().define(changes)
      node.source.deliver()
      expect(node.shovels.restart('/', 's')).toBe(true)
      expect(node.shovels.list()).toMatchObject([{ state: 'starting' }])

      await node.network.pass()
      expect(node.shovels.list()).toMatchObject([{ state: 'running' }])

      await node.network.pass(1000)
      expect(node.network.openTo('to'), 'the previous run has closed its connection').toHaveLength(1)
    },
  )

  test('a failed shovel restarts at once, at its position', async () => {
    const node = await new Node().define()
    node.move(7)
    node.source.socket.cut()
    node.shovels.restart('/', 's')
    await node.network.pass()
    expect(startsOf(node.source)).toEqual([8])
  })

  test('each restart of a stream continues after the confirms that were outstanding', async () => {
    const node = await new Node().define()
    for (const offset of [7, 8]) {
      node.source.deliver({ offset })
      node.shovels.restart('/', 's')
      node.shovels.restart('/', 's')
      await node.network.pass()
      expect(node.network.openTo('to')).toHaveLength(1)

      node.destination.ack(1)
      await node.network.pass()
      expect(startsOf(node.source)).toEqual([offset + 1])
    }
  })
})

describe('progress (SHOVEL-7)', () => {
  test('the count is stored at the start and then every second', async () => {
    const node = await new Node().define(COUNTED)
    for (const left of [3, 2]) {
      expect(node.stored.left).toBe(left)
      node.move()
      await node.network.pass(COUNT_MS)
    }
    expect(node.stored.left).toBe(1)
  })

  test('a position is stored every five seconds, also after the same definition was set again', async () => {
    const node = await new Node().define()
    await node.define()
    node.move(7)
    await node.network.pass(POSITION_MS - 1)
    expect(node.stored.stream.offset).toBeUndefined()

    await node.network.pass(1)
    expect(node.stored.stream.offset).toBe(8)
  })

  test('a shovel without a count or a position stores nothing and needs no timer', async () => {
    const node = await new Node().define(FROM_EXCHANGE)
    expect(node.stored).toEqual({})
    expect(node.network.time.pendingTimers).toBe(0)
  })

  test('the count is stored at a stop, and again after the last confirm', async () => {
    const node = await new Node().define(COUNTED)
    node.move()
    node.source.deliver()
    node.shovels.stop()
    expect(node.stored.left).toBe(2)

    node.destination.ack(2)
    await node.network.pass()
    expect(node.stored.left).toBe(1)
  })

  test('a confirm that arrives during a restart counts towards the limit', async () => {
    const node = await new Node().define(COUNTED)
    node.source.deliver({}, {})
    node.shovels.restart('/', 's')
    node.destination.ack(2, true)
    await node.network.pass()

    node.move()
    expect(node.finished).toMatchObject([PLACE])
  })

  test('a shovel that is deleted and defined again counts from the start', async () => {
    const node = await new Node().define(COUNTED)
    node.move()
    node.replica.do({ kind: 'clearParameter', ...PLACE })
    node.shovels.follow()
    await node.define(COUNTED)
    expect(node.stored.left).toBe(3)
  })

  test.each([
    [{ 'dest-queue': 'other' }, false, 8],
    [{ 'src-queue': 'other' }, false, undefined],
    [{ 'dest-queue': 'other' }, true, undefined],
  ])(
    'after the change %j, deleted in between: %s, the stream is read from %s (SHOVEL-14)',
    async (changes, isDeleted, start) => {
      const node = await new Node().define()
      node.move(7)
      if (isDeleted) node.replica.do({ kind: 'clearParameter', ...PLACE })

      await node.define(changes)
      expect(startsOf(node.source)).toEqual([start])
    },
  )

  test('a shovel continues at the stored position after its node has refused clients, even without a quorum', async () => {
    const node = await new Node().define()
    node.move(7)
    node.mayRun = false
    await node.follow()
    expect(node.network.openCount).toBe(0)

    node.mayRun = true
    node.hasQuorum = false
    await node.follow()
    expect(startsOf(node.source)).toEqual([8])
  })

  test.each([
    ['classic', 'running'],
    ['stream', 'terminated'],
  ])('without a quorum, a new shovel from a local %s queue is %s (SHOVEL-12)', async (type, state) => {
    const node = new Node()
    node.replica.declareQueue('in', { arguments: plainToTable({ 'x-queue-type': type }) })
    node.hasQuorum = false

    await node.define({ 'src-uri': 'amqp://' })
    expect(node.shovels.list()).toMatchObject([{ state }])
  })
})

describe('static shovels', () => {
  function staticNode(changes: object, file = new Map<string, string>()): Node {
    const consumerArguments = [{ name: 'x-large', value: { type: 'long', value: 2n ** 60n } }]
    const settings = { ...shovelSettings(changes), static: { ...STATIC_OPTIONS, consumerArguments } }
    const staticProgress = {
      get: (name) => file.get(name),
      set(name, value, settled) {
        file.set(name, value)
        settled()
      },
    }
    return new Node({ staticShovels: [{ name: 'fixed', settings }], staticProgress })
  }

  test('a static shovel starts with its node, and only once', async () => {
    const node = staticNode({})
    expect(node.shovels.list()).toMatchObject([{ vhost: NO_VHOST, name: 'fixed', state: 'starting' }])

    await node.follow()
    expect(node.shovels.list()).toMatchObject([{ state: 'running' }])
    expect(node.network.basic, 'the source, the destination and the probe').toHaveLength(3)
  })

  test('a static shovel keeps its count while it may not run, and is removed at its limit', async () => {
    const node = await staticNode(COUNTED).follow()
    node.move()
    node.mayRun = false
    await node.follow()
    expect(node.network.openCount).toBe(0)

    node.mayRun = true
    await node.follow()
    node.move()
    node.move()
    expect(node.shovels.list()).toEqual([])
  })

  test.each([
    [{}, 8],
    [{ 'src-queue': 'other' }, undefined],
  ])('after a restart of the node with %j, the stream is read from %s', async (changes, start) => {
    const file = new Map<string, string>()
    const before = await staticNode({}, file).follow()
    before.move(7)
    before.shovels.stop()
    await before.network.pass()

    const after = await staticNode(changes, file).follow()
    expect(startsOf(after.source)).toEqual([start])
  })

  test.each([
    ['/queues/in', 1],
    ['/queues/other', 0],
  ])('a position applies only to its own AMQP 1.0 address: %s gets %i filters', async (address, filters) => {
    const file = new Map<string, string>()
    await staticNode(FROM_ADDRESS, file).follow()

    const { network } = await staticNode({ ...FROM_ADDRESS, 'src-address': address }, file).follow()
    const [{ source }] = network.amqp10[0].received('attach')
    expect(fieldsOf(source, Code.source)?.map(7), 'filter').toHaveLength(filters)
  })
})

test('a suspended shovel is listed, and connects only once it is resumed', async () => {
  const node = new Node()
  node.replica.do(suspendCommand(PLACE, 'import'))
  await node.define()
  expect(node.shovels.list()).toMatchObject([{ name: 's', state: 'suspended', sourceQueue: 'in' }])
  expect(node.source).toBeUndefined()

  node.replica.do(resumeCommand(PLACE))
  await node.follow()
  expect(node.shovels.list()).toMatchObject([{ state: 'running' }])

  node.replica.do(suspendCommand(PLACE, 'migration'))
  await node.follow()
  expect(node.source).toBeUndefined()
})
