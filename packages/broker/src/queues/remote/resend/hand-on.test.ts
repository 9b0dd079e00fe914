/** A leader that passes its queue on while clients of its own node publish, over whole brokers in memory. */
import type { MessageRef, NodeId, PolicyName, QueueName, QueueUid, VhostName } from '@warren/kernel'
import { DirectorySalvagePort } from '@warren/salvage'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../../../amqp/test-support/broker-cluster.ts'
import { consumeOf, type Received, type TestClient } from '../../../../../amqp/test-support/test-client.ts'
import { contentOf, messageOf, trackerOf } from '../../../../test-support/wire-records.ts'
import { type ConfirmParts, RepeatedPublish } from '../../../confirm-parts.ts'
import type { Note } from '../../records/notes/note-kinds.ts'
import { ProducerIntake } from '../peers/server/producer-intake.ts'
import { handOn } from './hand-on.ts'

const vhost = '/' as VhostName
const name = 'q' as QueueName
const PERSISTENT = { properties: { deliveryMode: 2 } } as const
const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]

interface Opened {
  readonly cluster: BrokerCluster
  readonly client: TestClient
  /** Commits that the queue passes to that node. */
  readonly pass: (to: NodeId) => void
}

/** Queue `q`, led by `a`, mirrored by `b` and `c` or whom you say; and a client of `a`, or of another. */
async function open(isConfirming = true, mirrors: readonly NodeId[] = [b, c], clientOf = a): Promise<Opened> {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  await cluster.commit({
    kind: 'declareQueue',
    vhost,
    name,
    durable: true,
    autoDelete: false,
    exclusive: false,
    serverNamed: false,
    arguments: [],
    leader: a,
    mirrors: [...mirrors],
  })
  const client = await cluster.open(clientOf)
  await client.channel(1)
  if (isConfirming) client.send(1, { kind: 'confirm.select', noWait: true })
  await client.all()
  const [queue] = cluster.node('a').metadata.current.queues(vhost)
  const uid = queue?.uid as QueueUid
  return { cluster, client, pass: (to) => cluster.shared.commit({ kind: 'transferLeader', uid, to }) }
}

/** What `one` had no answer to comes to the leader to be, what `two` is does not. */
async function publishUnsafe({ cluster, client }: Opened, one: string, two: string): Promise<void> {
  for (const mirror of [b, c]) cluster.network.port(mirror).hold(a)
  client.publish(1, 'q', one, PERSISTENT)
  await cluster.quiet()
  for (const mirror of [b, c]) cluster.network.port(a).hold(mirror)
  client.publish(1, 'q', two, PERSISTENT)
  await cluster.quiet()
}

async function release({ cluster }: Opened): Promise<void> {
  for (const mirror of [b, c]) {
    cluster.network.port(mirror).release(a)
    cluster.network.port(a).release(mirror)
  }
  await cluster.quiet()
}

function shown(received: readonly Received[]): string[] {
  return received.map(({ method, body }) => {
    if (method.kind === 'basic.deliver' || method.kind === 'basic.get-ok')
      return `${body}${method.redelivered ? '*' : ''}`
    return method.kind === 'basic.ack' ? `ack ${method.deliveryTag}` : method.kind
  })
}

/** All that is in the queue, * for redelivered. */
async function contents(cluster: BrokerCluster): Promise<string[]> {
  const client = await cluster.open('b')
  await client.channel(1)
  const all: Received[] = []
  for (;;) {
    const got = await client.call(1, { kind: 'basic.get', queue: 'q', noAck: true })
    if (got.method.kind !== 'basic.get-ok') return shown(all)
    all.push(got)
  }
}

describe('a leader that passes its queue on', () => {
  test.each([true, false])('hands on what the next one may lack, in order (confirms: %s)', async (isConfirming) => {
    const opened = await open(isConfirming)
    const { cluster, client, pass } = opened
    client.publish(1, 'q', 'one', PERSISTENT)
    await client.all()
    await publishUnsafe(opened, 'two', 'three')
    pass(b)
    await cluster.quiet()
    client.publish(1, 'q', 'four', PERSISTENT)
    expect(await client.all()).toEqual([])
    await release(opened)
    client.publish(1, 'q', 'five', PERSISTENT)
    const answers = shown(await client.all())
    expect(answers.at(-1)).toBe(isConfirming ? 'ack 5' : undefined)
    expect(answers).not.toContain('basic.nack')
    expect(await contents(cluster)).toEqual(['one', 'two', 'three', 'four', 'five'])
  })

  test('forwards a paged-out message in its place, once it has been read (FORWARD-4)', async () => {
    const opened = await open()
    const { cluster, pass } = opened
    for (const mirror of [b, c]) cluster.network.port(a).hold(mirror)
    await publishUnsafe(opened, 'one', 'two')
    const { messageLog } = cluster.node('a')
    vi.spyOn(messageLog, 'isInMemory').mockReturnValueOnce(false)
    const fetch = vi.spyOn(messageLog, 'fetch').mockReturnValueOnce()
    pass(b)
    await cluster.quiet()
    await release(opened)
    expect(await contents(cluster)).toEqual([])
    fetch.mock.calls[0][1]()
    await cluster.quiet()
    expect(await contents(cluster)).toEqual(['one', 'two'])
  })

  test('says of what it has handed out that it has', async () => {
    const opened = await open()
    const { cluster, client, pass } = opened
    const consumer = await cluster.open('c')
    await consumer.channel(1)
    consumer.send(1, consumeOf('q', 't'))
    await consumer.all()
    cluster.network.port(b).hold(a)
    cluster.network.port(a).hold(b)
    client.publish(1, 'q', 'one', PERSISTENT)
    expect(shown(await consumer.all())).toEqual(['one'])
    pass(b)
    await release(opened)
    expect(shown(await client.all())).toEqual(['ack 1'])
    expect(shown(await consumer.all())).toEqual(['one*'])
  })

  test('confirms what has been consumed meanwhile', async () => {
    const opened = await open()
    const { cluster, client, pass } = opened
    const consumer = await cluster.open('a')
    await consumer.channel(1)
    await consumer.call(1, consumeOf('q', 't', { noAck: true }))
    cluster.network.port(b).hold(a)
    cluster.network.port(a).hold(b)
    client.publish(1, 'q', 'one', PERSISTENT)
    expect(shown(await consumer.all())).toEqual(['one'])
    pass(b)
    await release(opened)
    expect(shown(await client.all())).toEqual(['ack 1'])
    expect(await contents(cluster)).toEqual([])
  })

  test('answers a publish although somebody else waits for the same message to be safe', async () => {
    const opened = await open()
    const { cluster, client, pass } = opened
    await publishUnsafe(opened, 'one', 'two')
    const { directory } = cluster.node('a').broker
    const [queue] = directory.localQueues()
    const answers: boolean[] = []
    new DirectorySalvagePort(directory, () => false).whenSafe(queue?.uid as QueueUid, (isSafe) => answers.push(isSafe))
    pass(b)
    await release(opened)
    expect(shown(await client.all()).at(-1)).toBe('ack 2')
    expect(answers).toEqual([false])
  })

  test('does not report a message without a confirm as safe to salvage', async () => {
    const opened = await open(false)
    const { cluster, pass } = opened
    await publishUnsafe(opened, 'one', 'two')
    const { directory } = cluster.node('a').broker
    const [queue] = directory.localQueues()
    const answers: boolean[] = []
    new DirectorySalvagePort(directory, () => false).whenSafe(queue?.uid as QueueUid, (isSafe) => answers.push(isSafe))
    pass(b)
    await release(opened)
    expect(answers).toEqual([false])
  })

  test.each([2, 20])('forwards to the last leader after %i moves (FORWARD-1)', async (moves) => {
    const opened = await open()
    const { cluster, client, pass } = opened
    await publishUnsafe(opened, 'two', 'three')
    cluster.node('a').metadata.isLagging = true
    for (let move = 0; move < moves; move += 1) {
      if (move > 0) await cluster.pass(move === 1 ? 1000 : 50) // The other node is in sync with the leader.
      pass(move % 2 === 0 ? b : c)
      await cluster.quiet()
    }
    cluster.node('a').metadata.isLagging = false
    await release(opened)
    expect(shown(await client.all())).toEqual(['ack 2'])
    expect(await contents(cluster)).toEqual(['two', 'three*'])
  })

  test.each([true, false])(
    'a mirror that is promoted while it catches up has no gap (confirms: %s) (DEFERRED-1)',
    async (isConfirming) => {
      const opened = await open(isConfirming)
      const { cluster, client, pass } = opened
      cluster.network.port(a).hold(c)
      client.publish(1, 'q', 'one', PERSISTENT)
      await cluster.quiet()
      cluster.network.port(c).hold(b) // So b does not learn that c lacks the message.
      pass(b)
      await cluster.quiet()
      client.publish(1, 'q', 'two', PERSISTENT)
      await cluster.quiet()

      pass(c)
      await cluster.quiet()
      cluster.network.port(c).release(b)
      await release(opened)

      expect(shown(await client.all())).toEqual(isConfirming ? ['ack 2'] : [])
      expect(await contents(cluster)).toEqual(['one*', 'two*'])
    },
  )

  test('the first transfer of a queue with two replicas and min-in-sync 2 only delays a publish (MIRROR-6)', async () => {
    const { cluster, client, pass } = await open(true, [b])
    const definition = JSON.stringify({ 'ha-mode': 'nodes', 'ha-params': ['rabbit@a', 'rabbit@b'], 'min-in-sync': 2 })
    await cluster.commit({
      kind: 'setPolicy',
      vhost,
      name: 'p',
      pattern: '',
      applyTo: 'queues',
      priority: 0,
      definition,
    })
    cluster.network.port(b).hold(a) // So a cannot return to the sync set.
    pass(b)
    await cluster.quiet()
    client.publish(1, 'q', 'one', PERSISTENT)
    await cluster.quiet()
    cluster.network.port(b).release(a)
    await cluster.quiet()

    expect(shown(await client.all())).toEqual(['ack 1'])
  })

  test('a mirror that has left the sync set applies its deferred session (DEFERRED-2)', async () => {
    const { cluster, client, pass } = await open()
    const [{ uid }] = cluster.node('a').metadata.current.queues(vhost)
    cluster.network.port(a).hold(c)
    client.publish(1, 'q', 'one', PERSISTENT)
    await cluster.quiet()
    cluster.network.port(c).hold(b)
    pass(b)
    client.publish(1, 'q', 'two', PERSISTENT)
    await cluster.quiet()
    const { directory } = cluster.node('c').broker
    expect(directory.replicaSize(uid), 'deferred').toBe(0)

    cluster.node('b').metadata.isLagging = true
    cluster.shared.commit({ kind: 'shrinkSyncSet', uid, epoch: 2, node: c })
    await cluster.pass(1000)

    expect(directory.replicaSize(uid)).toBe(1)
  })

  test('a node that stops waits until the mirrors have the messages of its clients', async () => {
    const opened = await open(false)
    const { cluster } = opened
    await publishUnsafe(opened, 'one', 'two')
    const done = vi.fn()

    cluster.node('a').broker.directory.awaitReplication(done)
    await cluster.pass(500)
    expect(done).not.toHaveBeenCalled()

    await release(opened)
    await cluster.pass(10)
    expect(done).toHaveBeenCalledOnce()
  })

  // `c` sends it before it knows of the mirrors, on a lane that stalls for longer than MIRROR-9 waits, and what follows straight to the next leader.
  test.each([true, false])(
    'puts nothing behind what followed it, unless it were lost (confirms: %s) (FORWARD-3)',
    async (isConfirming) => {
      const opened = await open(isConfirming, [], c)
      const { cluster, client, pass } = opened
      client.publish(1, 'q', 'zero', PERSISTENT)
      await client.all()
      cluster.network.port(c).hold(a)
      client.publish(1, 'q', 'one', PERSISTENT)
      await cluster.quiet()
      const definition = '{"ha-mode":"nodes","ha-params":["rabbit@a","rabbit@b"],"ha-sync-mode":"automatic"}'
      const policy = { name: 'ha' as PolicyName, pattern: '', applyTo: 'queues', priority: 0, definition } as const
      await cluster.commit({ kind: 'setPolicy', vhost, ...policy })
      await cluster.pass(6000)
      cluster.node('a').metadata.isLagging = true
      pass(b)
      await cluster.quiet()
      client.publish(1, 'q', 'two', PERSISTENT)
      expect(shown(await client.all())).toEqual(isConfirming ? ['ack 3'] : [])
      cluster.network.port(c).release(a)
      await cluster.quiet()
      cluster.node('a').metadata.isLagging = false
      expect(shown(await client.all())).toEqual(isConfirming ? ['basic.nack'] : [])
      expect(await contents(cluster)).toEqual(isConfirming ? ['zero', 'two'] : ['zero', 'two', 'one'])
    },
  )
})

describe('the unsafe messages of a replaced leader', () => {
  const WALL_MS = 5000

  /** Forwards message 1, whose publisher waits for a confirm. `isStored` is false if it has been consumed. */
  function forward({
    isStored = true,
    isInMemory = true,
    isNumbered = false,
    isDamaged = false,
    nextEpoch = 3,
    isMirrored = true,
    isAwaited = true,
    startIndex = 0,
    notes = [] as Note[],
    wrap = (tracker: ConfirmParts) => tracker,
  } = {}) {
    const events: string[] = []
    const state = { isDamaged, references: 0, isInMemory, arrived: () => {} }
    const tracker = wrap(trackerOf(events))
    const source = messageOf('m1')
    const buffer = Buffer.alloc(source.recordBytes)
    source.writeArrived(buffer, 0, WALL_MS - 300)
    const queue = {
      epoch: 2,
      notes: { startingWith: (prefix: string) => notes.filter(([key]) => key.startsWith(prefix)) },
      mirrors: isMirrored
        ? { safe: 0, startIndex, takeWaiting: (take) => isAwaited && take(1, tracker, 11) }
        : undefined,
      forEachStored: (after, visit) => isStored && after < 1 && visit(1, 100, 0),
    }
    const messageLog = {
      located: undefined,
      damage: { has: () => state.isDamaged },
      isNumbered: () => isNumbered,
      isInMemory: () => state.isInMemory,
      locate() {
        expect(state.isInMemory).toBe(true)
        messageLog.located = { buffer, recordStart: 0, contentEnd: buffer.length }
      },
      retain: () => Object.assign(state, { references: state.references + 1 }),
      release: () => Object.assign(state, { references: state.references - 1 }),
      fetch: (_position, arrived) => Object.assign(state, { arrived }),
    }
    const send = (message?: MessageRef) =>
      events.push(
        message === undefined ? 'unreadable' : `${contentOf(message)}, ${1000 - message.arrivalAt(1000)} ms old`,
      )
    const resendBuffer = { handOn: () => send }
    handOn(queue, { epoch: nextEpoch, leader: 'b' }, { of: () => resendBuffer }, messageLog, WALL_MS)
    return { events, state }
  }

  test.each([
    ['is forwarded with its age', {}, ['m1, 300 ms old']],
    ['is forwarded past an epoch (FORWARD-1)', { nextEpoch: 4 }, ['m1, 300 ms old']],
    ['is not forwarded if the queue had it when it opened (FORWARD-6)', { startIndex: 1, isAwaited: false }, []],
    ['is not forwarded if the queue had no mirrors', { isMirrored: false }, []],
    ['is nacked if it is damaged', { isDamaged: true }, ['nack 11']],
    ['is confirmed if it has been consumed', { isStored: false }, ['ack 11']],
    [
      'is not confirmed as a duplicate',
      { wrap: (tracker) => new RepeatedPublish(tracker), isStored: false },
      ['nack 11'],
    ],
  ])('a message %s', (_, facts, expected) => {
    expect(forward(facts).events).toEqual(expected)
  })

  test('a numbered message is not confirmed to its producer, which resends it to the next leader (FORWARD-2)', () => {
    const answer = vi.fn()
    forward({ isNumbered: true, wrap: () => new ProducerIntake({ queue: {}, answer }) })
    expect(answer).not.toHaveBeenCalled()
  })

  test.each([
    ['numbered', { isNumbered: true }],
    ['restored', { notes: [['restore r', '0 1 1']] }],
    ['committed', { notes: [['transaction commit c', '{"indexes":[1]}']] }],
  ])('a %s message is left to its sender (FORWARD-2)', (_, facts) => {
    expect(forward(facts).events.filter((event) => event.startsWith('m1'))).toEqual([])
  })

  test.each([
    [false, 'm1, 300 ms old'],
    [true, 'unreadable'],
  ])('a paged-out message stays in the log until its read has ended (damaged: %s) (FORWARD-4)', (isDamaged, event) => {
    const { events, state } = forward({ isInMemory: false })
    expect([events, state.references]).toEqual([[], 1])
    Object.assign(state, { isDamaged, isInMemory: !isDamaged }).arrived()
    expect([events, state.references]).toEqual([[event], 0])
  })
})
