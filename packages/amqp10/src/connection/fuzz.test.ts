/** Damaged, reordered and repeated frames must get a protocol error at worst, and leave nothing behind. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { connect, connectRaw } from '../../test-support/connect.ts'
import { described, symbol, symbolMap, symbols, TestClient, typed } from '../../test-support/test-client.ts'

/** The frames of a conversation that uses every kind of link. The first five open the connection and a session. */
async function conversation() {
  const frames = []
  const client = new TestClient({ write: (bytes) => frames.push(bytes), read: async () => Buffer.alloc(0) })
  await client.logIn()
  const id = Buffer.from([0, 0, 0, 1])
  const annotations = { 'x-cc': ['q'], 'x-opt-delivery-delay': typed('long', 0), 'x-nested': { a: [symbol('b')] } }
  const message = {
    header: [true, typed('ubyte', 1), 9_000],
    annotations,
    properties: ['id', null, '/queues/q'],
    application: { n: 1 },
    data: 'm',
  }
  const [sender, relay, coordinator] = ['q', null, described('coordinator')].map((target) => client.sender(target))
  const sources = [
    '/queues/q',
    '/topic/a',
    { 0: 'q', 6: symbol('copy') },
    { 4: true },
    { 4: true, 10: symbols('rabbitmq:volatile-queue') },
    { 0: 'q', 7: symbolMap({ f: described(0x120, 'n = 1') }) },
  ]
  for (const [index, source] of sources.entries()) {
    const handle = client.receiver(typeof source === 'string' ? source : Object.assign([], source), {
      3: typed('ubyte', index === 4 ? 1 : 0),
    })
    client.flow(handle, 3, { drain: index === 2 })
  }
  client.send(sender, message, {}, 60)
  client.send(relay, message)
  client.send(coordinator, { value: described('declare') })
  client.send(sender, message, { 7: described('transactionalState', [id]) })
  client.dispose(0, described('transactionalState', [id, described('accepted')]))
  client.dispose(1, described('modified', [true, false, symbolMap({ 'x-a': 1 })]), { last: 5, isSettled: false })
  client.send(coordinator, { value: described('discharge', [id, false]) })
  await client.manage('POST', '/bindings', { source: 'amq.direct', destination_queue: 'q', arguments: { a: 1 } })
  await client.manage('DELETE', '/bindings/src=amq.direct;dstq=q;key=;args=AWFpAAAAAQ')
  for (const handle of [3, 2, 6]) client.detach(handle)
  client.frame('end', [])
  client.frame('close', [])
  return frames
}

const BYTE = fc.oneof(fc.nat(255), fc.constantFrom(0, 1, 0x40, 0x41, 0x45, 0x53, 0xa0, 0xc0, 0xd0, 0xe0, 0xff))
const PLACE = fc.integer({ min: 0, max: 9_999 }).map((n) => (n * 7_919) % 10_007)
const CHANGE = fc.record({
  kind: fc.constantFrom('byte', 'byte', 'byte', 'drop', 'copy', 'wait'),
  frame: PLACE,
  at: PLACE,
  byte: BYTE,
})

test('no input crashes a connection, leaks, or disturbs another client', async () => {
  const original = await conversation()
  const cluster = await BrokerCluster.open()
  const bystander = await connect(cluster)
  const { broker, logLines } = cluster.node()
  await fc.assert(
    fc.property(fc.array(CHANGE, { maxLength: 6 }), async (changes) => {
      const frames = original.map((frame) => Buffer.from(frame))
      for (const { kind, frame, at, byte } of changes) {
        const index = frame % frames.length
        if (kind === 'drop') frames.splice(index, 1)
        else if (kind === 'copy') frames.splice(at % frames.length, 0, frames[index])
        else if (kind === 'wait') frames.splice(index, 0, Buffer.alloc(0))
        else if (frames[index].length > 0) frames[index][at % frames[index].length] = byte
      }
      const client = connectRaw(cluster)
      for (const frame of frames) {
        if (frame.length === 0) await client.read()
        else client.bytes(frame)
      }
      await client.read()
      client.disconnect()
      await cluster.quiet()
      expect(logLines.splice(0).filter((line) => line.includes('crashed'))).toEqual([])
      expect([broker.connectionCount, broker.listChannels().length, broker.listConsumers()]).toEqual([1, 1, []])
      expect([...cluster.node().metadata.current.queues('/')].filter((queue) => queue.exclusiveOwner)).toEqual([])
    }),
    { numRuns: 150 },
  )
  bystander.send(bystander.sender('own'), 'm')
  expect(await bystander.events()).toEqual(['attached', 'accepted 0'])
})
