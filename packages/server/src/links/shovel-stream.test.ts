/** A shovel from a stream continues at its position, however it is interrupted (SHOVEL-8 to SHOVEL-10). */
import { plainToTable } from '@warren/codec'
import { assert, type NodeId, SILENT_LOG } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, SHOVEL_PROGRESS } from '@warren/model'
import { NODE_CLOCK, NODE_RANDOM, NODE_TIMERS } from '@warren/platform'
import { readShovel, Shovels, type StreamOwner } from '@warren/shovel'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { addMember, declareQueue, nodeUp, Replica } from '../../../model/src/metadata.arbitrary.ts'
import { parseBrokerAddress } from '../../../shovel/src/addresses/broker-address.ts'
import { startBroker } from '../index.ts'
import { SocketStream } from './socket-stream.ts'

const self = 'a' as NodeId
const PLACE = { component: 'shovel', vhost: '/', name: 's' }
const STREAM = { arguments: { 'x-queue-type': 'stream' } }

let broker: Awaited<ReturnType<typeof startBroker>>
let count = 0
beforeAll(async () => {
  broker = await startBroker()
})
afterAll(() => broker.stop())

async function running(protocol: string, options = {}) {
  const { isStatic = false, source = STREAM, destination = {}, keys = {}, aheadMs = 0, mayStore = true } = options
  const { initial = [], isFilled = false } = options
  const { isLocal = false, isStoreStalled = false, committed = (value: string) => value } = options
  const clock = { nowMs: () => NODE_CLOCK.nowMs(), wallMs: () => NODE_CLOCK.wallMs() + aheadMs }
  count += 1
  const [from, to] = [`from-${count}`, `to-${count}`]
  const connection = await connect(broker.url)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue(from, source)
  await channel.assertQueue(to, { arguments: destination })
  for (const body of initial) channel.sendToQueue(from, Buffer.from(body))
  if (isFilled) channel.sendToQueue(to, Buffer.from('filler'))
  await channel.waitForConfirms()
  const origin =
    protocol === 'amqp10' ? { 'src-address': `/queues/${from}` } : { 'src-queue': from, 'src-predeclared': true }
  const ends = { 'src-protocol': protocol, 'src-uri': broker.url, 'dest-uri': broker.url, 'dest-queue': to }
  const definition = { ...ends, ...origin, ...keys, 'reconnect-delay': 0.01 }
  const remote = parseBrokerAddress(broker.url)
  assert(remote.ok)
  if (isLocal) definition['src-uri'] = 'amqp://guest:guest@'
  const replica = new Replica()
  const featureFlags = FEATURE_FLAG_NAMES
  replica.do({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: '', featureFlags })
  for (const command of [addMember(self), nodeUp(self, 1)]) replica.do({ ...command, featureFlags })
  const define = () => replica.do({ kind: 'setParameter', ...PLACE, value: JSON.stringify(definition) })
  if (!isStatic) define()
  if (isLocal) replica.do(declareQueue(from, { leader: self }))
  const node = { mayStore, isConnected: true }
  const sockets: [SocketStream, StreamOwner][] = []
  const warnings: { text: string; reason?: string }[] = []
  const files = new Map<string, string>()
  const start = (): Shovels =>
    new Shovels({
      self,
      timers: NODE_TIMERS,
      clock,
      random: NODE_RANDOM,
      log: Object.create(SILENT_LOG, {
        warn: { value: (text: string, fields = {}) => warnings.push({ ...fields, text }) },
      }),
      dialer: {
        dial: (_, owner) => {
          const socket = new SocketStream(remote.value, owner)
          sockets.push([socket, owner])
          if (!node.isConnected) setImmediate(cut)
          return socket
        },
      },
      memoryOf: () => ({ lease: () => ({ resize() {}, release() {} }), isFull: () => false }),
      staticShovels: isStatic ? [{ name: 's', settings: readShovel(definition) }] : [],
      staticProgress: {
        get: (name) => files.get(name),
        set(name, value, settled) {
          if (node.mayStore) files.set(name, value)
          settled()
        },
      },
      clusterName: () => 'c',
      metadata: () => replica.metadata,
      mayRun: () => true,
      saveProgress: (parameter, done) => {
        if (isStoreStalled) return
        if (node.mayStore) replica.do({ kind: 'setParameter', ...parameter, value: committed(parameter.value) })
        done()
      },
      finished: () => {},
    })
  const cut = (): void => {
    for (const [socket, owner] of sockets.splice(0)) {
      socket.destroy()
      owner.closed('cut')
    }
  }
  let shovels = start()
  onTestFinished(async () => {
    shovels.stop()
    await connection.close()
  })
  const runs = () => until('the shovel runs', () => shovels.list()[0]?.state === 'running')
  if (!isStoreStalled) await runs()
  const received: string[] = []
  return {
    channel,
    from,
    to,
    received,
    warnings,
    replica,
    async change(changes: object): Promise<void> {
      Object.assign(definition, changes)
      if (!isStatic) define()
      shovels.follow()
    },
    isIdle: () => shovels.carried().links[0]?.open === 0,
    status: () => shovels.list()[0],
    skipped: () =>
      warnings.some(
        ({ text }) => text === "message not moved: it exceeds the destination's frame_max or max-message-size",
      ),
    progress: () => replica.metadata.parameter({ ...PLACE, component: SHOVEL_PROGRESS })?.value,
    publish(...bodies: string[]): Promise<void> {
      for (const body of bodies) channel.sendToQueue(from, Buffer.from(body))
      return channel.waitForConfirms()
    },
    /** Returns the distinct messages that have arrived by the time that `last` has. */
    async arrived(last: string): Promise<string[]> {
      await until(`${last} has arrived`, async () => {
        const message = await channel.get(to, { noAck: true })
        if (message) received.push(String(message.content))
        return received.includes(last)
      })
      return [...new Set(received)].sort()
    },
    async during(event: 'reconnect' | 'restart' | 'crash' | 'deletion', work: () => Promise<unknown>): Promise<void> {
      node.mayStore = event !== 'crash'
      node.isConnected = event !== 'reconnect'
      if (event === 'reconnect') cut()
      else shovels.stop()
      await until('the source has no consumer', async () => !(await channel.checkQueue(from)).consumerCount)
      if (event === 'deletion') replica.do({ kind: 'clearParameter', ...PLACE })
      await work()
      Object.assign(node, { mayStore: true, isConnected: true })
      if (event === 'deletion') define()
      if (event !== 'reconnect') shovels = start()
      await runs()
    },
  }
}

describe.each(['amqp091', 'amqp10'])('from a stream over %s', (protocol) => {
  describe.each(['reconnect', 'restart', 'crash'] as const)('after a %s', (event) => {
    test.each(['dynamic', 'static'])('a %s shovel skips nothing, before or after its first delivery', async (kind) => {
      const shovel = await running(protocol, { isStatic: kind === 'static' })
      await shovel.during(event, () => shovel.publish('a', 'b'))
      await shovel.publish('c')
      expect(await shovel.arrived('c')).toEqual(['a', 'b', 'c'])
      await shovel.during(event, () => shovel.publish('d', 'e'))
      await shovel.publish('f')
      expect(await shovel.arrived('f')).toEqual(['a', 'b', 'c', 'd', 'e', 'f'])
    })
  })

  test('a restart continues at the first message that the destination has refused', async () => {
    const shovel = await running(protocol, { destination: { 'x-max-length': 2, 'x-overflow': 'reject-publish' } })
    await shovel.publish('a', 'b', 'c')
    await until('the destination is full', async () => (await shovel.channel.checkQueue(shovel.to)).messageCount === 2)
    await shovel.during('restart', async () => expect(shovel.progress()).toContain('"offset":2'))
    await shovel.arrived('c')
    expect(shovel.received).toEqual(['a', 'b', 'c'])
  })

  test('a nacked message is published again, although a stream does not requeue it', async () => {
    const shovel = await running(protocol, { destination: { 'x-max-length': 1, 'x-overflow': 'reject-publish' } })
    await shovel.publish('a', 'b')
    expect(await shovel.arrived('b')).toEqual(['a', 'b'])
  })

  test('a shovel that is deleted and created again starts at the end', async () => {
    const shovel = await running(protocol)
    await shovel.during('deletion', () => shovel.publish('a'))
    await shovel.publish('b')
    expect(await shovel.arrived('b')).toEqual(['b'])
  })

  test.each([1, 4])('a stream that was declared again is read from its start, with %i messages', async (length) => {
    const shovel = await running(protocol)
    const bodies = Array.from({ length }, (_, number) => `new ${number}`)
    await shovel.publish('a', 'b', 'c')
    await shovel.arrived('c')
    const second = Math.ceil(Date.now() / 1000)
    await shovel.during('restart', async () => {
      await shovel.channel.deleteQueue(shovel.from)
      await shovel.channel.assertQueue(shovel.from, STREAM)
      await until('the next second has begun', () => Date.now() > second * 1000)
      await shovel.publish(...bodies)
    })
    for (const body of bodies) await shovel.arrived(body)
    expect(await shovel.arrived('c')).toEqual(['a', 'b', 'c', ...bodies])
  })

  test('a stream that was declared again with the same first body is recognised by its timestamps', async () => {
    const shovel = await running(protocol)
    await shovel.publish('a', 'a', 'b')
    await shovel.arrived('b')
    const second = Math.ceil(Date.now() / 1000)
    await shovel.during('restart', async () => {
      await shovel.channel.deleteQueue(shovel.from)
      await shovel.channel.assertQueue(shovel.from, STREAM)
      await until('the next second has begun', () => Date.now() > second * 1000)
      await shovel.publish('a', 'c')
    })
    expect(await shovel.arrived('c')).toEqual(['a', 'b', 'c'])
  })

  test('a stream that was declared again and refilled within the same second is read from its start', async () => {
    // To the shovel, all messages seem to be written before its last delivery.
    const shovel = await running(protocol, { aheadMs: 4000 })
    await shovel.publish('a', 'b')
    await shovel.arrived('b')
    await shovel.during('restart', async () => {
      await shovel.channel.deleteQueue(shovel.from)
      await shovel.channel.assertQueue(shovel.from, STREAM)
      await shovel.publish('c', 'd', 'e')
    })
    for (const body of 'cde') await shovel.arrived(body)
    expect(await shovel.arrived('e')).toEqual(['a', 'b', 'c', 'd', 'e'])
  })

  test.each(['dynamic', 'static'])('a %s shovel keeps its position when its settings change', async (kind) => {
    const shovel = await running(protocol, { isStatic: kind === 'static' })
    await shovel.during(kind === 'static' ? 'restart' : 'reconnect', async () => {
      await shovel.publish('a')
      await shovel.change({ 'src-uri': `${broker.url}?heartbeat=30`, 'src-prefetch-count': 5 })
    })
    await shovel.publish('b')
    expect(await shovel.arrived('b')).toEqual(['a', 'b'])
  })

  test('a running shovel repeats nothing when it is changed', async () => {
    const shovel = await running(protocol)
    await shovel.publish('a')
    await shovel.arrived('a')
    await until('the message is settled', () => shovel.isIdle())
    await shovel.change({ 'src-prefetch-count': 5 })
    await shovel.publish('b')
    await shovel.arrived('b')
    expect(shovel.received).toEqual(['a', 'b'])
  })

  test.each(['reconnect', 'crash'] as const)(
    'a stream that replaces a queue during a %s is read whole',
    async (event) => {
      const shovel = await running(protocol, { source: {} })
      await shovel.publish('a')
      await shovel.arrived('a')
      await shovel.during('restart', async () => {})
      await shovel.during(event, async () => {
        await shovel.channel.deleteQueue(shovel.from)
        await shovel.channel.assertQueue(shovel.from, STREAM)
        await shovel.publish('b')
      })
      await shovel.publish('c')
      expect(await shovel.arrived('c')).toEqual(['a', 'b', 'c'])
    },
  )

  test("a source whose clock is a few seconds behind loses nothing before the shovel's first delivery", async () => {
    const shovel = await running(protocol, { aheadMs: 4000 })
    await shovel.during('restart', () => shovel.publish('a'))
    await shovel.publish('b')
    expect(await shovel.arrived('b')).toEqual(['a', 'b'])
  })

  test('the probe does not delete an auto-delete queue', async () => {
    const shovel = await running(protocol, { source: {} })
    await shovel.during('restart', async () => {
      await shovel.channel.deleteQueue(shovel.from)
      await shovel.channel.assertQueue(shovel.from, { autoDelete: true })
      await shovel.publish('a', 'b')
    })
    expect(await shovel.arrived('b')).toEqual(['a', 'b'])
  })

  test('a queue that is no stream is moved while no position can be stored (SHOVEL-12)', async () => {
    const shovel = await running(protocol, { source: {}, mayStore: false })
    await shovel.publish('a')
    expect(await shovel.arrived('a')).toEqual(['a'])
  })

  test('a queue that is no stream is moved without waiting for a write (SHOVEL-12)', async () => {
    const shovel = await running(protocol, { source: {}, isStoreStalled: true })
    await shovel.publish('a')
    expect(await shovel.arrived('a')).toEqual(['a'])
  })

  test('a queue that is no stream keeps its order after a reconnect, and has no offset', async () => {
    const shovel = await running(protocol, { source: { arguments: { 'x-queue-type': 'quorum' } } })
    await shovel.during('reconnect', () => shovel.publish('a', 'b'))
    await shovel.arrived('b')
    expect(shovel.received).toEqual(['a', 'b'])
    await shovel.during('restart', async () => expect(shovel.progress()).not.toContain('offset'))
  })
})

test('a position that a merge stores during the first start replaces the configured offset (SHOVEL-11)', async () => {
  const committed = (value: string): string => JSON.stringify({ ...JSON.parse(value), stream: { timeMs: 0 } })
  const shovel = await running('amqp091', { committed })
  await shovel.during('deletion', () => shovel.publish('a'))
  await shovel.publish('b')
  expect(await shovel.arrived('b')).toEqual(['a', 'b'])
})

test('a shovel from a local queue that is no stream stores only its start, once', async () => {
  const shovel = await running('amqp091', { source: {}, isLocal: true })
  const stored = shovel.progress()
  await shovel.publish('a')
  await shovel.arrived('a')
  await shovel.during('restart', async () => {})
  expect(stored).toContain('timeMs')
  expect(shovel.progress()).toBe(stored)
})

test('a shovel skips nothing once its local queue has been replaced by a stream (SHOVEL-12)', async () => {
  const shovel = await running('amqp091', { source: {}, isLocal: true })
  await shovel.publish('a')
  await shovel.arrived('a')
  await shovel.during('reconnect', async () => {
    await shovel.channel.deleteQueue(shovel.from)
    await shovel.channel.assertQueue(shovel.from, STREAM)
    const { uid, vhost, name } = shovel.replica.metadata.queue('/', shovel.from)
    shovel.replica.do({ kind: 'deleteQueue', uid, vhost, name })
    shovel.replica.do(declareQueue(shovel.from, { leader: self, arguments: plainToTable(STREAM.arguments) }))
    await shovel.publish('b')
  })
  await shovel.publish('c')
  expect(await shovel.arrived('c')).toEqual(['a', 'b', 'c'])
})

test.each([
  ['blocks the shovel of a stream', STREAM],
  ['is skipped in a queue, although it has an offset', {}],
])('a message whose headers exceed frame_max %s (SHOVEL-6)', async (_, source) => {
  // Only a static shovel can set headers.
  const headers = [{ name: 'trace', value: { type: 'longstr', value: 'x'.repeat(200_000) } }]
  const shovel = await running('amqp091', { source, isStatic: true, keys: { 'dest-publish-properties': { headers } } })
  shovel.channel.sendToQueue(shovel.from, Buffer.from('a'), { headers: { 'x-stream-offset': 0 } })
  if (source !== STREAM) return until('the message is skipped', shovel.skipped)

  const failures = () => shovel.warnings.filter(({ reason }) => reason?.includes('offset 0 '))
  await until('two runs have failed at the message', () => shovel.skipped() || failures().length > 1)
  expect(shovel.skipped()).toBe(false)
})

test('with `last`, a crash skips no message of a last chunk that is an hour old', async () => {
  const keys = { 'src-consumer-args': { 'x-stream-offset': 'last' } }
  const destination = { 'x-max-length': 1, 'x-overflow': 'reject-publish' }
  const shovel = await running('amqp091', { keys, destination, aheadMs: 3_600_000, initial: ['a'], isFilled: true })
  await shovel.during('crash', () => shovel.publish('b'))
  await shovel.arrived('a')
  expect(await shovel.arrived('b')).toEqual(['a', 'b', 'filler'])
})

test('with `last`, a shovel from an empty stream continues by time', async () => {
  const shovel = await running('amqp091', { keys: { 'src-consumer-args': { 'x-stream-offset': 'last' } } })
  await shovel.during('restart', async () => {
    for (const body of 'ab') await shovel.publish(body)
  })
  await shovel.publish('c')
  expect(await shovel.arrived('c')).toEqual(['a', 'b', 'c'])
})
