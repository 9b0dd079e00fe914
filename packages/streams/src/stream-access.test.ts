/** Publishing, reading and tracking, at the leader (a), at a replica (b) and at a node without one (c). */
import { chunkFirstOffset, chunkRecords } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import { StreamCluster } from '../test-support/stream-cluster.ts'

const open = (more = {}) => StreamCluster.open('abc', { 'x-initial-cluster-size': 2, ...more })

function subBatch(text: string, records: number): Buffer {
  const entry = Buffer.concat([Buffer.alloc(11), Buffer.from(text)])
  entry[0] = 0x90
  entry.writeUInt16BE(records, 1)
  entry.writeUInt32BE(text.length, 7)
  return entry
}

describe.each(['a', 'b', 'c'])('on node %s', (node) => {
  test('the publishes of a turn form one chunk, and stored offsets leave no gap (STREAM-4)', async () => {
    const cluster = await open()
    const reader = cluster.tail(node)
    await cluster.publish(node, 'x', 'y')
    await cluster.ask((done) => cluster.stream(node).track([{ kind: 'offset', name: 'g', value: 1n }], done))
    await cluster.publish(node, 'z')
    expect([cluster.tracker.state, reader.text, reader.chunks]).toEqual(['aaa', '0:x 1:y 2:z', [2, 1]])
    expect(await cluster.read(node, 1)).toBe('1:y 2:z')
    expect(cluster.stream(node).committed).toMatchObject({ endOffset: 3, chunkOffset: 2 })
    expect(await cluster.ask((done) => cluster.stream(node).tracked('offset', 'g', done))).toBe(1n)
    expect(await cluster.ask((done) => cluster.stream(node).tracked('offset', 'h', done))).toBeUndefined()
  })

  test('each offset specification resolves, and a truncation moves the first offset', async () => {
    const cluster = await open()
    await cluster.publish(node, 'w', 'x')
    await cluster.seconds(2)
    const timeMs = cluster.queues.time.wallMs() - 500
    await cluster.publish(node, 'y', 'z')
    const stream = cluster.stream(node)
    const resolve = (kind, more = {}) => cluster.ask((done) => stream.resolve({ kind, ...more }, done))
    expect([await resolve('first'), await resolve('last'), await resolve('next')]).toEqual([0, 2, 4])
    expect([await resolve('timestamp', { timeMs }), await resolve('timestamp', { timeMs: timeMs * 2 })]).toEqual([2, 4])
    expect(await resolve('offset', { offset: 99 })).toBe(4)
    expect(await cluster.ask((done) => stream.truncate(3, done))).toBe(3)
    expect([await resolve('first'), await resolve('last'), await cluster.read(node)]).toEqual([3, 3, '3:z'])
    expect(await cluster.ask((done) => stream.purge(done))).toBe(1)
    await cluster.publish(node, 'new')
    expect(await cluster.read(node)).toBe('4:new')
  })

  test('a deletion ends the readers and removes the logs', async () => {
    const cluster = await open()
    await cluster.publish(node, 'x')
    const [stream, reader] = [cluster.stream(node), cluster.tail(node)]
    expect(await cluster.ask((done) => stream.delete({ ifUnused: true, ifEmpty: true }, done))).toBe(0)
    expect([reader.isDeleted, await cluster.ask((done) => stream.status(done))]).toEqual([true, 'notFound'])
    for (const each of 'ab') expect(await (await cluster.streamsDisk(each)).listDirectories()).toEqual([])
  })
})

test('a named publisher is deduplicated across nodes, and its duplicates are confirmed', async () => {
  const cluster = await open()
  cluster.append('b', 'p', [
    [0, 'zero'],
    [5, 'five'],
    [3, 'late'],
  ])
  await cluster.queues.quiet()
  cluster.append('c', 'p', [
    [5, 'again'],
    [2n ** 63n, 'large'],
  ])
  cluster.append('c', 'other', [[1, 'one']])
  cluster.append('c', '', [[1, 'unnamed']])
  await cluster.queues.quiet()
  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['aaaa', '0:zero 1:five 2:large 3:one 4:unnamed'])
  expect(await cluster.ask((done) => cluster.stream('c').tracked('sequence', 'p', done))).toBe(2n ** 63n)
})

test('a sub-batch has a chunk of its own, and an offset for each of its messages (PRODUCER-3)', async () => {
  const cluster = await open()
  const reader = cluster.tail('b')
  cluster.append('c', '', [
    [0, 'x'],
    [1, subBatch('packed', 3)],
    [2, 'y'],
    [3, 'z'],
  ])
  await cluster.queues.quiet()
  expect([reader.text, reader.chunks]).toEqual(['0:x 1:packed 4:y 5:z', [1, 1, 2]])
})

test('the header x-stream-filter-value is stored beside its entry if it is a string', async () => {
  const cluster = await open()
  for (const value of ['eu', 7, 'us']) {
    const headers = [{ name: 'x-stream-filter-value', value: { type: value === 7 ? 'long' : 'longstr', value } }]
    cluster.queues.publish('c', [cluster.stream('c')], 'x', { properties: { headers } })
  }
  const reader = cluster.tail('b')
  await cluster.queues.quiet()
  expect(reader.filterValues).toEqual(['eu', undefined, 'us'])
})

test('publishers wait at the gate while too much is unconfirmed', async () => {
  const cluster = await StreamCluster.open('a')
  const gates = [1, 2].map(() => cluster.queues.publish('a', [cluster.stream('a')], 'x', { bytes: 17_000_000 }))
  expect(gates[1]?.isShut).toBe(true)
  await cluster.queues.quiet()
  expect(gates[1]?.isShut).toBe(false)
})

test('an offset with a name that is too long, or beyond the limit of names, is refused', async () => {
  const cluster = await StreamCluster.open('a')
  const offset = (name) => ({ kind: 'offset', name, value: 1n })
  const track = (entries) => cluster.ask((done) => cluster.stream('a').track(entries, done))
  expect(await track([offset('n'.repeat(1025))])).toBe('unavailable')
  expect(await track(Array.from({ length: 65_537 }, (_, i) => offset(`n${i}`)))).toBe('unavailable')
  expect(await track([offset('n')])).toBeUndefined()
})

test('batches of a few KiB are intact when their buffers are reused', async () => {
  const cluster = await StreamCluster.open('ab')
  const reader = cluster.tail('a')
  const texts = [...'klmnopqrst'].map((letter, n) => letter.repeat(5_000 + 1_500 * (n % 4)))
  for (const [n, text] of texts.entries()) {
    if (n === 4) cluster.hold('a', 'b')
    await cluster.publish('a', text)
  }
  await cluster.release('a', 'b')
  const expected = texts.map((text, offset) => `${offset}:${text}`).join(' ')
  expect([reader.text === expected, (await cluster.read('b')) === expected]).toEqual([true, true])
})

test('a delayed batch of a node that was declared down takes no publishing ids (PRODUCER-4)', async () => {
  const cluster = await open()
  cluster.hold('c', 'a')
  cluster.append('c', 'p', [
    [1, 'old'],
    [2, 'older'],
  ])
  await cluster.commit({ kind: 'nodeDown', node: 'c', incarnation: cluster.queues.node('c').incarnation })
  // The application has restarted, and continues at the stream's sequence.
  expect(await cluster.ask((done) => cluster.stream('b').tracked('sequence', 'p', done))).toBeUndefined()
  await cluster.release('c', 'a')
  cluster.append('b', 'p', [[1, 'new']])
  await cluster.queues.quiet()
  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['na', '0:new'])
})

test('a batch from before an absence takes no publishing ids after its node has returned (PRODUCER-4)', async () => {
  const cluster = await open()
  const period = { node: 'c', incarnation: cluster.queues.node('c').incarnation, returns: 0 }
  cluster.hold('c', 'a')
  cluster.append('c', 'p', [[1, 'old']])
  await cluster.commit({ kind: 'nodeUnreachable', ...period })
  await cluster.commit({ kind: 'nodeReturned', ...period })
  await cluster.release('c', 'a')
  cluster.append('c', 'p', [[1, 'new']])
  await cluster.queues.quiet()
  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['na', '0:new'])
})

test('a batch that was stored before an absence is confirmed when it is resent (PRODUCER-4)', async () => {
  const cluster = await open()
  const period = { node: 'c', incarnation: cluster.queues.node('c').incarnation, returns: 0 }
  await cluster.publish('c', 'x')
  cluster.hold('a', 'c')
  await cluster.publish('c', 'y')
  cluster.queues.network.break('a', 'c')
  await cluster.release('a', 'c')
  await cluster.commit({ kind: 'nodeUnreachable', ...period })
  await cluster.commit({ kind: 'nodeReturned', ...period })

  cluster.queues.network.connect('a', 'c')
  await cluster.seconds(1)

  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['aa', '0:x 1:y'])
})

test.each([1, 2])(
  'publishes without confirms outlast %i absences of their node, once and in order (PRODUCER-9)',
  async (absences) => {
    const cluster = await open()
    const { queues } = cluster
    const send = (text: string) => queues.publish('c', [cluster.stream('c')], text, { mayWait: true })
    const texts = ['stored']
    cluster.hold('a', 'c')
    send('stored')
    await queues.quiet()
    for (let returns = 0; returns < absences; returns += 1) {
      const period = { node: 'c', incarnation: queues.node('c').incarnation, returns }
      cluster.hold('c', 'a')
      cluster.append('c', 'p', [[1, 'nacked']])
      send(`delayed${returns}`)
      await queues.quiet()
      await cluster.commit({ kind: 'nodeUnreachable', ...period })
      await cluster.release('c', 'a')
      await cluster.release('a', 'c')
      send(`absent${returns}`)
      await queues.pass(2_000)
      await cluster.commit({ kind: 'nodeReturned', ...period })
      send(`back${returns}`)
      await queues.pass(2_000)
      texts.push(`delayed${returns}`, `absent${returns}`, `back${returns}`)
    }
    await cluster.publish('c', 'confirmed')

    expect(await cluster.read('a')).toBe([...texts, 'confirmed'].map((text, offset) => `${offset}:${text}`).join(' '))
    expect(cluster.tracker.state).toBe(`${'n'.repeat(absences)}a`)
  },
)

test('a batch that a removed node resends takes no publishing ids (PRODUCER-4)', async () => {
  const cluster = await open()
  const { network } = cluster.queues
  network.break('a', 'c')
  cluster.append('c', 'p', [[1, 'old']])
  await cluster.commit({ kind: 'nodeDown', node: 'c', incarnation: cluster.queues.node('c').incarnation })
  await cluster.commit({ kind: 'removeMember', id: 'c' })
  network.connect('a', 'c')
  await cluster.queues.quiet()
  cluster.append('b', 'p', [[1, 'new']])
  await cluster.queues.quiet()
  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['na', '0:new'])
})

test.each(['restart', 'snapshot'])(
  'a removed node takes no publishing ids at a leader that has no event of the removal after a %s (PRODUCER-4)',
  async (cause) => {
    const cluster = await StreamCluster.open('abc', { 'x-initial-cluster-size': 1 })
    const { queues } = cluster
    const { streams } = queues.node('a').directory
    queues.network.break('a', 'c')
    cluster.append('c', 'p', [[1, 'old']])
    queues.node('c').metadata.isLagging = true
    if (cause === 'snapshot') vi.spyOn(streams, 'onEvents').mockImplementation(() => streams.reconcile())
    await cluster.commit({ kind: 'nodeDown', node: 'c', incarnation: queues.node('c').incarnation })
    await cluster.commit({ kind: 'removeMember', id: 'c' })
    if (cause === 'restart') await cluster.crash('a').then(() => cluster.restart('a'))
    else queues.network.connect('a', 'c')
    await cluster.seconds(1)
    cluster.append('b', 'p', [[1, 'new']])
    await queues.quiet()
    expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['wa', '0:new'])
  },
)

test('the batch of a node that has just joined is stored once the leader lists that node (PRODUCER-4)', async () => {
  const cluster = await open()
  const metadata = cluster.queues.node('a').metadata.current
  const member = metadata.member.bind(metadata)
  const lagging = vi.spyOn(metadata, 'member').mockImplementation((id) => (id === 'c' ? undefined : member(id)))
  await cluster.publish('c', 'x')
  lagging.mockRestore()
  await cluster.queues.declare('any change', 'b')
  expect([cluster.tracker.state, await cluster.read('a')]).toEqual(['a', '0:x'])
})

test('at the limit of names each user can still add some, also under a new leader', async () => {
  const cluster = await StreamCluster.open('ab')
  const store = (user, prefix, length) => {
    const entries = Array.from({ length }, (_, i) => ({ kind: 'offset', name: prefix + i, value: 1n }))
    return cluster.ask((done) => cluster.stream('a').track(entries, done, user))
  }
  expect([await store('greedy', 'a', 65_535), await store('greedy', 'b', 1_024)]).toEqual([undefined, undefined])
  await cluster.commit({ kind: 'transferLeader', uid: cluster.uid, to: 'b' })
  expect([await store('greedy', 'c', 1), await store('greedy', 'a', 1)]).toEqual(['unavailable', undefined])
  expect(await store('other', 'c', 1)).toBeUndefined()
})

test('the status describes every replica, and counts the consumers and readers of all nodes', async () => {
  const cluster = await open()
  await cluster.publish('a', 'x', 'y')
  const facts = { consumerTag: 't', channelName: 'ch', connectionId: 'id', user: 'u', arguments: [], active: true }
  cluster.stream('c').addConsumer(() => ({ ...facts, noAck: false, exclusive: false, priority: 0, prefetch: 1 }))
  cluster.tail('c')
  cluster.stream('c').counts.delivered += 2
  await cluster.seconds(1)
  const stream = cluster.stream('b')
  const replica = (node, role) => ({
    node,
    role,
    isInSync: true,
    log: { firstOffset: 0, syncedOffset: 2, segments: 1 },
  })
  expect(await cluster.ask((done) => stream.status(done))).toMatchObject({
    endOffset: 2,
    firstTimeMs: expect.any(Number),
    readers: { c: 1 },
    replicas: [replica('a', 'leader'), replica('b', 'replica')],
  })
  expect(await cluster.ask((done) => stream.declared(done))).toMatchObject({
    messagesReady: 2,
    consumers: 1,
    delivered: 2,
  })
  expect(await cluster.ask((done) => stream.consumers(done))).toMatchObject([facts])
})

test('the coordinator runs at the leader, and the next one finds what it has stored', async () => {
  const cluster = await open()
  const coordinate = (host) => ({
    received(from, value) {
      const before = host.tracking.states.get('last') ?? 'nothing'
      host.track([{ kind: 'state', name: 'last', value }], () => host.send(from, `${host.record.leader} had ${before}`))
    },
    disconnected() {},
    close() {},
  })
  for (const { broker } of cluster.queues.nodes) broker.streamGroups.coordinate = coordinate
  const events = []
  const link = cluster.stream('c').linkCoordinator({
    connected: () => link.send('two'),
    received: (message) => events.push(message),
    disconnected: () => events.push('disconnected'),
  })
  link.send('one')
  await cluster.queues.quiet()
  await cluster.commit({ kind: 'transferLeader', uid: cluster.uid, to: 'b' })
  expect(events).toEqual(['a had nothing', 'disconnected', 'b had one'])
})

test('retention by age empties an idle stream on every replica', async () => {
  const cluster = await open({ 'x-max-age': '3s' })
  await cluster.publish('a', 'old')
  await cluster.seconds(2)
  expect(await cluster.read('b')).toBe('0:old')
  await cluster.seconds(6)
  await cluster.publish('a', 'new')
  for (const node of 'abc') expect(await cluster.read(node)).toBe('1:new')
})

test('every replica compacts by the key header on its own, and offsets stay', async () => {
  const cluster = await open({ 'x-stream-compaction-key': 'id' })
  for (const text of ['a1', 'b1', 'a2', 'none', 'a3']) {
    const headers = text === 'none' ? [] : [{ name: 'id', value: { type: 'longstr', value: text[0] } }]
    cluster.queues.publish('c', [cluster.stream('c')], text, { properties: { headers } })
  }
  await cluster.queues.quiet()
  await cluster.ask((done) => cluster.stream('c').compact(done))
  expect(await cluster.read('c')).toBe('1:b1 3:none 4:a3')
  await cluster.seconds(65)
  expect(await cluster.read('b')).toBe('1:b1 3:none 4:a3')
})

test('a reader that moves from a compacted replica to one that is not gets no offset twice', async () => {
  const cluster = await open({ 'x-stream-compaction-key': 'id' })
  for (const id of 'xyy') {
    const headers = [{ name: 'id', value: { type: 'longstr', value: id } }]
    cluster.queues.publish('a', [cluster.stream('a')], id, { properties: { headers } })
  }
  await cluster.ask((done) => cluster.stream('a').resolve({ kind: 'next' }, done))
  await cluster.ask((done) => cluster.stream('a').compact(done))
  const reader = cluster.stream('a').openReader(0, { readable() {}, deleted() {} })
  const nextChunk = async () => {
    for (;;) {
      const batch = reader.read(1)
      if (batch !== undefined) return [chunkFirstOffset(batch.bytes), chunkRecords(batch.bytes)]
      await cluster.queues.quiet()
    }
  }
  expect(await nextChunk()).toEqual([0, 1])
  await cluster.commit({ kind: 'removeReplica', uid: cluster.uid, node: 'a' })
  expect(await nextChunk()).toEqual([1, 2])
})

test.each(['a', 'c'])("a stream counts against its vhost's max-length-bytes, on node %s", async (node) => {
  const cluster = await open()
  const limits = { component: 'vhost-limits', vhost: '/', name: 'limits', value: '{"max-length-bytes":1000}' }
  await cluster.commit({ kind: 'setParameter', ...limits })
  await cluster.publish('a', 'x'.repeat(900))
  await cluster.publish(node, 'probe') // A node asks for the sizes elsewhere only while it has publishes.
  await cluster.seconds(1)
  await cluster.publish(node, 'y'.repeat(200))
  cluster.append(node, '', [[0, 'z'.repeat(200)]])
  await cluster.ask((done) => cluster.stream(node).purge(done))
  await cluster.seconds(2)
  await cluster.publish('a', 'fits')
  expect(cluster.tracker.state).toMatch(/^a.nna$/)
  expect(await cluster.read(node)).toMatch(/^\d:fits$/)
})
