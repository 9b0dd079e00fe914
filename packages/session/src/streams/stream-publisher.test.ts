import { FlowGate } from '@warren/resources'
import { subBatch as subBatchOf } from '@warren/testkit/streams'
import { expect, test } from 'vitest'
import { ScriptedNode, STREAM } from '../../test-support/scripted-node.ts'
import { ChannelTotals } from '../node/broker-counters.ts'
import type { StreamPublisher } from './stream-publisher.ts'

/** A simple entry with a body of six bytes. */
const ENTRY = { source: Buffer.from('..\0\0\0\x06abcdef'), start: 2, end: 12 }

function start(backend?: object) {
  const node = new ScriptedNode()
  const stream = node.declare('s', STREAM)
  const permissions = backend && node.useBackend(backend)
  const { channel } = node.open()
  const note = (effect: string) => node.effects.push(effect)
  const sink = {
    confirmed: (count: number) => note(`confirmed ${count}`),
    ended: (why: string) => note(`ended: ${why}`),
  }
  let publisher: StreamPublisher
  channel.streams.openPublisher({ id: 1, name: '', stream: 's' }, sink, (opened) => {
    publisher = opened
  })
  const publish = (count: number) => {
    for (let n = 0; n < count; n += 1) publisher.append(ENTRY)
    publisher.endBatch()
    node.take()
  }
  return { node, stream, channel, publisher, publish, permissions }
}

test('each batch with entries is confirmed and counted', () => {
  const { node, stream, channel, publish } = start()
  for (const count of [2, 0, 3, 1]) publish(count)
  expect(stream.batches).toHaveLength(3)
  for (const batch of stream.batches.slice(0, 2)) batch.commit()
  expect(node.take()).toEqual(['confirmed 2', 'confirmed 3'])
  expect(channel.addTo(new ChannelTotals())).toMatchObject({ published: 6, publishedConfirm: 6, confirmed: 5 })
})

test.each([
  [false, 'ended: unavailable'],
  [true, 'ended: deleted'],
])('a failed batch ends the publisher, which has no outcomes after its close (deleted: %s)', (isDeleted, effect) => {
  const { node, stream, publisher, publish } = start()
  for (let n = 0; n < 3; n += 1) publish(1)
  stream.isDeleted = isDeleted
  stream.batches[0].fail()
  publisher.close()
  stream.batches[1].fail()
  stream.batches[2].commit()
  expect(node.take()).toEqual([effect])
})

test.each([
  ['the stream takes no publishes', ({ stream }) => Object.assign(stream, { takesPublishes: false })],
  ['the node refuses confirms', ({ node }) => Object.assign(node.context.dispatcher, { refusesConfirms: true })],
])('a publisher ends if %s', (_, change) => {
  const started = start()
  change(started)
  expect([started.publisher.admit(false), started.node.run()]).toEqual([false, ['ended: unavailable']])
})

test('a missing permission ends the publisher only after a read barrier, each time', () => {
  const { node, publisher } = start()
  const admit = () => [publisher.admit(false), ...node.run()]
  node.service.permit('guest', { write: '' })
  expect([publisher.admit(true), admit()]).toEqual([true, [false, 'barrier']])
  node.service.permit('guest')
  expect(admit()).toEqual([true])
  node.service.permit('guest', { write: '' })
  expect([admit(), admit()]).toEqual([
    [false, 'barrier'],
    [false, 'ended: accessRefused'],
  ])
})

test('a publisher does not end while its backend has not answered', () => {
  const { node, publisher, permissions } = start({})
  Object.assign(permissions, { mayAccess: () => false, isUnsettled: true })
  for (let n = 0; n < 2; n += 1) expect([publisher.admit(false), node.run()]).toEqual([false, ['barrier']])
})

test('rate limits count the bytes of each entry, and each message of a sub-batch', () => {
  const { node, publisher } = start()
  const taken: number[] = []
  const subBatch = { source: subBatchOf(['a', 'b', 'c']), start: 0, end: 26 }
  const meter = { isOpen: () => true, count: (messages: number, bytes: number) => taken.push(messages, bytes) }
  Object.assign(node.context.meters, { generation: 1, of: () => [meter] })
  publisher.check(ENTRY)
  node.context.meters.isOn = true
  for (const entry of [ENTRY, subBatch]) expect(publisher.check(entry)).toBeUndefined()
  expect(taken).toEqual([1, 10, 3, 26])
})

test('after 4 MiB of sub-batches, the channel is busy until the next turn', () => {
  const { node, channel, publisher } = start()
  const bytes = 1_048_576
  const source = Buffer.alloc(11 + bytes, 1)
  source.set([0x80, 0, 1])
  for (const [at, length] of [
    [3, bytes],
    [7, bytes],
    [11, bytes - 4],
  ])
    source.writeUInt32BE(length, at)
  const entry = { source, start: 0, end: source.length }
  for (let n = 0; n < 4; n += 1) expect(publisher.check(entry)).toBeUndefined()
  publisher.append(entry)
  publisher.endBatch()
  expect(publisher.admit(true), 'the next batch').toBe(false)
  expect(channel.isBusy).toBe(true)
  node.run()
  expect([channel.isBusy, publisher.check(entry)]).toEqual([false, undefined])
})

test('the entries that are refused at the close count as nacked', () => {
  const { channel, publisher, publish } = start()
  publish(3)

  publisher.close(3)

  expect(channel.facts().nacked).toBe(3)
})

test('the connection is not read while its stream is overloaded', () => {
  const { node, stream, publish } = start()
  node.context.dispatcher.transit = { charge() {} }
  const [connection] = node.guarded
  stream.shutGate = new FlowGate()
  stream.shutGate.shut()

  publish(1)

  expect(connection.reading.isPaused).toBe(true)
})

test('a large batch uses up the turn of its connection', () => {
  const { node, publisher, publish } = start()
  node.context.turn.scheduler.sliceUnits = 50

  publish(500)

  expect(publisher.admit(true)).toBe(false)
})
