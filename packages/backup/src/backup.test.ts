import {
  chunkBytes,
  chunkFirstOffset,
  chunkRecords,
  chunkTimeMs,
  EXTENSION_AMQP10,
  EXTENSION_MQTT,
  plainToTable,
  tableToPlain,
} from '@warren/codec'
import { COMMIT_QUEUE } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { beginTransaction, COMMIT } from '../../amqp/test-support/commit-clients.ts'
import { openClient, StreamConsumer, streamOf } from '../../amqp/test-support/stream-clients.ts'
import { bindOf, consumeOf, exchangeDeclare } from '../../amqp/test-support/test-client.ts'
import { MqttWorld } from '../../mqtt/test-support/test-client.ts'
import { listBackup } from './format/backup-contents.ts'
import { decodeRecord, encodeRecord, RecordReader } from './format/records.ts'
import { BackupService, restoreBackup, takeBackup } from './index.ts'

const QUORUM = { 'x-queue-type': 'quorum' }
const STREAM = { 'x-queue-type': 'stream' }
const DAY_MS = 86_400_000

function recordsOf(bytes: Buffer): Buffer[] {
  if (bytes.length === 0) return []
  const end = 8 + bytes.readUInt32BE(0) + bytes.readUInt32BE(4)
  return [bytes.subarray(0, end), ...recordsOf(bytes.subarray(end))]
}

const planOf = (targetOf: (queue: { vhost: string; name: string }) => object | undefined) => async () => ({
  ok: true,
  value: { targetOf: ({ vhost, name }) => targetOf({ vhost, name }) },
})

/** A cluster with a client on its first node, which also runs the commands. */
async function site(queues: Record<string, object>, names = ['a'], given?: BrokerCluster) {
  const cluster = given ?? (await BrokerCluster.open(names))
  const [service] = names.map((name) => {
    const { id: nodeId, broker, metadata } = cluster.node(name)
    return new BackupService({
      retained: broker.extension(MqttService).retained,
      nodeId,
      incarnation: 1,
      metadata,
      broker,
      clock: broker.services.clock,
      timers: cluster.time,
    })
  })
  const client = await cluster.open()
  await client.channel()
  for (const [name, table] of Object.entries(queues))
    await client.declareQueue(1, name, { durable: true, arguments: plainToTable(table) })
  const { broker, metadata } = cluster.node()
  const record = (name: string) => metadata.current.queue('/', name)
  async function finish(running) {
    let outcome: { ok: boolean; value?; error? } | undefined
    void running.then((value) => {
      outcome = value
    })
    await cluster.quiet()
    while (outcome === undefined) await cluster.pass(500)
    return outcome
  }
  const startRestore = (records: readonly Buffer[], options = {}) => {
    const unread = records.map((each) => Buffer.from(each))
    return restoreBackup(service, {
      read: async () => unread.shift(),
      plan: planOf((queue) => queue),
      messageBytesMax: 1_000,
      progress() {},
      ...options,
    })
  }
  const warnings: string[] = []
  return {
    cluster,
    client,
    warnings,
    record,
    finish,
    startRestore,
    handle: (name: string) => broker.queue(record(name)),
    restore: (records: readonly Buffer[], options = {}) => finish(startRestore(records, options)),
    async publish(queue: string, bodies: readonly string[], properties = {}, exchange = '') {
      for (const body of bodies)
        client.publish(1, queue, body, { exchange, properties: { deliveryMode: 2, ...properties } })
      await cluster.quiet()
    },
    /** `meanwhile` runs after the snapshot, before the first message is read. Resolves to the records or the error. */
    async backUp(meanwhile = () => {}, options = {}) {
      const records: Buffer[] = []
      const write = async (bytes: Buffer) => {
        if (records.push(Buffer.from(bytes)) === 1) await meanwhile()
        return true
      }
      const outcome = await finish(
        takeBackup(service, {
          id: 'id',
          isSelected: () => true,
          definitions: () => [],
          write,
          progress() {},
          ...options,
        }),
      )
      warnings.push(...(outcome.value?.warnings ?? []))
      return outcome.error ?? recordsOf(Buffer.concat(records))
    },
    async consume(queue: string) {
      client.send(1, consumeOf(queue, queue, { noAck: true }))
      await cluster.quiet()
      client.send(1, { kind: 'basic.cancel', consumerTag: queue, noWait: true })
      return (await client.all()).filter(({ method }) => method.kind === 'basic.deliver')
    },
    async bodies(queue: string) {
      return (await this.consume(queue)).map(({ body }) => String(body))
    },
  }
}

test('a snapshot keeps the messages of a queue that is purged meanwhile, and releases them afterwards', async () => {
  const source = await site({ q: {} })
  await source.publish('q', ['1', '2'])
  const records = await source.backUp(() => source.handle('q').purge(() => {}))
  expect(source.cluster.node().messageLog.liveMessages).toBe(0)
  const target = await site({})
  await target.restore(records)
  expect(await target.bodies('q')).toEqual(['1', '2'])
})

test('a snapshot keeps the messages of a queue whose leader moves meanwhile', async () => {
  const source = await site({ q: QUORUM }, ['a', 'b', 'c'])
  await source.publish('q', ['1', '2'])
  const records = await source.backUp(async () => {
    const transfer = { kind: 'transferLeader', uid: source.record('q').uid, to: 'b' }
    await new Promise((resolve) => source.cluster.node().metadata.propose(transfer, resolve))
    expect(source.record('q').leader).toBe('b')
  })
  const target = await site({})
  await target.restore(records)
  expect(await target.bodies('q')).toEqual(['1', '2'])
})

test('a message that moves to a sealed queue before its own queue is sealed is in the backup (SNAPSHOT-1)', async () => {
  const queues = { dead: {}, q: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' } }
  const source = await site(queues, ['a', 'b'])
  const { cluster, client } = source
  await cluster.commit({ kind: 'moveQueue', uid: source.record('q').uid, node: 'b' })
  await cluster.pass(3_000)
  await source.publish('q', ['moved'])
  await client.call(1, { kind: 'basic.get', queue: 'q', noAck: false })
  const { ask } = BackupService.prototype
  const delayed = vi.spyOn(BackupService.prototype, 'ask').mockImplementation(async function (node, kind, ...more) {
    if (node === 'b' && kind === 'seal') {
      client.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: false })
      await new Promise((resolve) => cluster.time.after(1_000, resolve))
    }
    return ask.call(this, node, kind, ...more)
  })
  const records = await source.backUp().finally(() => delayed.mockRestore())
  const target = await site(queues)
  await target.restore(records)
  expect([await source.bodies('dead'), await target.bodies('q'), await target.bodies('dead')].flat()).toEqual([
    'moved',
    'moved',
  ])
})

test("a backup does not have a group's acknowledgement without the result of its commit (SNAPSHOT-5)", async () => {
  const source = await site({ s: STREAM, out: {} })
  const { cluster } = source
  const group = { 'x-stream-group': 'g', 'x-stream-offset': 'first' }
  await source.publish('s', ['a', 'b', 'c', 'd'])
  const worker = await StreamConsumer.open(cluster, 's', group)
  await worker.take()
  await worker.client.call(1, { kind: 'tx.select' })
  const process = (tag: number): void => {
    worker.ack(tag)
    worker.client.publish(1, 'out', `result ${tag}`, { properties: { deliveryMode: 2 } })
    worker.client.send(1, COMMIT)
  }
  process(1)
  await cluster.pass(200)
  const { ask } = BackupService.prototype
  const delayed = vi.spyOn(BackupService.prototype, 'ask').mockImplementation(async function (node, kind, ...more) {
    const answer = await ask.call(this, node, kind, ...more)
    if (kind !== 'seal') return answer
    for (const tag of [2, 4]) process(tag)
    await new Promise((resolve) => cluster.time.after(1_000, resolve))
    return answer
  })
  const records = await source.backUp().finally(() => delayed.mockRestore())
  expect(await source.bodies('out')).toEqual(['result 1', 'result 2', 'result 4'])
  const target = await site({})
  await target.restore(records)
  const next = await StreamConsumer.open(target.cluster, 's', group)
  expect([await target.bodies('out'), await next.bodies()]).toEqual([['result 1'], 'b c d'])
})

test("a backup omits a stream's prepared parts, whose coordinators belong to one cluster", async () => {
  const source = await site({ s: STREAM })
  source.handle('s').track(['amq.commit.c 1', 'other'].map((name) => ({ kind: 'state', name, value: '{}' })))
  await source.publish('s', ['a'])
  expect(String(Buffer.concat(await source.backUp()))).toContain('"states":[["other","{}"]]')
})

test('a restore ignores a prepared part in the file, so a malformed one cannot stop the node', async () => {
  const source = await site({ s: STREAM })
  await source.publish('s', ['a'])
  const records = (await source.backUp()).map(decodeRecord).map(({ head, data }) => {
    if (head.kind === 'streamEnd') head.state.states.push(['amq.commit.c 1', '{}'])
    return encodeRecord(head, data)
  })
  const target = await site({})
  expect((await target.restore(records)).ok).toBe(true)
  const member = await StreamConsumer.open(target.cluster, 's', { 'x-stream-group': 'g', 'x-stream-offset': 'first' })
  expect(await member.bodies()).toBe('a')
})

test('a backup fails if a message of its snapshot is lost before it is read', async () => {
  const source = await site({ q: {} })
  await source.publish('q', ['1', '2'])
  const queue = source.handle('q')
  const error = await source.backUp(() => queue.awake().machine.lose(queue.awake().lastIndex))
  expect(error).toBe("1 messages of queue 'q' in vhost '/' could not be read")
})

test('a TTL and a retry delay continue with the time that they had left, even under a shorter queue TTL', async () => {
  const retry = { ...QUORUM, 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 5_000 }
  const source = await site({ ttl: { 'x-message-ttl': 5_000 }, retry })
  await source.publish('ttl', ['expires'])
  await source.publish('retry', ['returns'])
  await source.client.call(1, { kind: 'basic.get', queue: 'retry', noAck: false })
  source.client.send(1, { kind: 'basic.reject', deliveryTag: 1, requeue: true })
  await source.cluster.pass(3_000)
  const target = await site({ ttl: { 'x-message-ttl': 2_500 } })
  target.cluster.clocksAheadMs.set('a', DAY_MS)
  await target.restore(await source.backUp())
  const ready = () => ['ttl', 'retry'].map((name) => target.handle(name).readyCount)
  await target.cluster.pass(1_500)
  expect(ready()).toEqual([1, 0])
  await target.cluster.pass(1_000)
  expect(ready()).toEqual([0, 1])
})

test('restored messages keep their priority in a quorum queue after a leader change', async () => {
  const source = await site({ q: QUORUM })
  await source.publish('q', ['normal'])
  await source.publish('q', ['high'], { priority: 9 })
  const target = await site({ q: QUORUM }, ['a', 'b', 'c'])
  await target.restore(await source.backUp())
  await target.cluster.commit({ kind: 'transferLeader', uid: target.record('q').uid, to: 'b' })
  await target.cluster.pass(5_000)
  expect(await target.bodies('q')).toEqual(['high', 'normal'])
})

test.each([
  [2, ['high', 'zero', 'none']],
  [32, ['high', 'none', 'zero']],
])('a restore declares a quorum queue with the %d priorities that it had', async (priorities, expected) => {
  const source = await site({})
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  const queue = { vhost: '/', name: 'q', arguments: plainToTable(QUORUM), leader: 'a', mirrors: [] }
  await source.cluster.commit({ kind: 'declareQueue', ...queue, ...flags, quorumDefaults: { priorities } })
  await source.publish('q', ['zero'], { priority: 0 })
  await source.publish('q', ['none'])
  await source.publish('q', ['high'], { priority: 9 })
  const target = await site({})
  await target.restore(await source.backUp())
  expect(await target.bodies('q')).toEqual(expected)
})

test('a dead letter that waits for a full queue is dead-lettered after the restore, with its reason', async () => {
  const dead = { 'x-max-length': 1, 'x-overflow': 'reject-publish' }
  const source = await site({
    dead,
    q: { 'x-max-length': 1, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' },
  })
  await source.publish('q', ['1', '2', '3'])
  const target = await site({ dead: {} })
  await target.restore(await source.backUp())
  const reasons = (await target.consume('dead')).map(
    ({ body, properties }) => `${body} ${tableToPlain(properties.headers)['x-first-death-reason']}`,
  )
  expect(reasons).toEqual(['1 maxlen', '2 maxlen'])
  expect(await target.bodies('q')).toEqual(['3'])
})

test('EXPIRY-8: the backlog of an expiring queue that waits for a target is restored as ready', async () => {
  const source = await site({
    q: { 'x-expires': 1000, 'x-expires-strategy': 'dead-letter', 'x-dead-letter-exchange': 'missing' },
  })
  await source.publish('q', ['1', '2'])
  for (let step = 0; step < 15; step += 1) await source.cluster.pass(100)

  const target = await site({})
  await target.restore(await source.backUp())

  expect(await target.bodies('q')).toEqual(['1', '2'])
})

test('a commit that only one of its queues has accepted is restored to the other one only', async () => {
  async function withExchange(full: object) {
    const each = await site({ open: {}, full })
    const table = plainToTable({ 'x-transactional-type': 'fanout', 'x-check-queue': 'checks' })
    await each.client.call(1, exchangeDeclare('tx', 'x-transactional', { durable: true, arguments: table }))
    for (const queue of ['open', 'full']) await each.client.call(1, bindOf(queue, 'tx', ''))
    return each
  }
  const source = await withExchange({ 'x-max-length': 0, 'x-overflow': 'reject-publish' })
  await source.publish('', ['order'], { headers: plainToTable({ 'x-transaction-id': 't' }) }, 'tx')
  await source.publish(
    '',
    [''],
    { headers: plainToTable({ 'x-transaction-id': 't', 'x-transaction-outcome': 'commit' }) },
    'tx',
  )
  const target = await withExchange({})
  await target.restore(await source.backUp())
  expect([await target.bodies('open'), await target.bodies('full')]).toEqual([['order'], ['order']])
})

test('a dry run reports an exchange that is missing or has another type', async () => {
  const source = await site({})
  const table = plainToTable({ 'x-delayed-type': 'fanout' })
  await source.client.call(1, exchangeDeclare('later', 'x-delayed-message', { durable: true, arguments: table }))
  await source.publish('', ['delayed'], { headers: plainToTable({ 'x-delay': DAY_MS }) }, 'later')
  const records = await source.backUp()
  const target = await site({})
  expect((await target.restore(records, { isDryRun: true })).error).toContain("'later', which does not exist")
  await target.client.call(1, exchangeDeclare('later', 'fanout'))
  expect((await target.restore(records, { isDryRun: true })).error).toContain("'later', which has another type")
})

test('the reader accepts the longest names and the most stored offsets that a backup can have', async () => {
  const offsets = Array.from({ length: 65_537 }, () => ['', '1'])
  const state = { firstOffset: 0, endOffset: 0, sequences: [], offsets, states: [] }
  const flags = { durable: true, autoDelete: false, isStream: false, messages: 1, ready: 1, readyBytes: 1 }
  const name = `amq.dropped.${'q'.repeat(255)}`
  for (const head of [
    { kind: 'queue', vhost: '/', name, ...flags },
    { kind: 'streamEnd', queue: 0, state },
  ]) {
    expect((await new RecordReader(async () => encodeRecord(head), 0).next()).head.kind).toBe(head.kind)
  }
})

test('a length limit that would drop messages refuses the restore, and one that rejects does not apply', async () => {
  const source = await site({ q: {} })
  await source.publish('q', ['1', '2'])
  const records = await source.backUp()
  const dropping = await site({ q: { 'x-max-length': 1 } })
  expect((await dropping.restore(records)).error).toContain('would have 2 messages, and its max-length is 1')
  await dropping.restore(records, { mayOverflow: true })
  expect(await dropping.bodies('q')).toEqual(['2'])
  const rejecting = await site({ q: { 'x-max-length': 1, 'x-overflow': 'reject-publish' } })
  await rejecting.publish('q', ['own'])
  expect((await rejecting.restore(records)).error).toContain('is not empty')
  await rejecting.restore(records, { mayAppend: true })
  expect(await rejecting.bodies('q')).toEqual(['own', '1', '2'])
})

test.each(['the mirrors have', 'the mirrors lack'])(
  'a leader change during a batch that %s restores it once (RESTORE-2)',
  async (which) => {
    const source = await site({ q: QUORUM })
    await source.publish('q', ['1', '2'])
    const records = await source.backUp()
    const target = await site({ q: QUORUM }, ['a', 'b', 'c'])
    const { cluster } = target
    const restoring = target.startRestore(records)
    while (target.handle('q').readyCount === 0) await cluster.step()
    const lanes = which.endsWith('have') ? ['b a', 'c a'] : ['a b', 'a c']
    for (const [from, to] of lanes.map((lane) => lane.split(' '))) cluster.network.port(from).hold(to)
    await cluster.quiet()
    await cluster.commit({ kind: 'transferLeader', uid: target.record('q').uid, to: 'b' })
    for (const [from, to] of lanes.map((lane) => lane.split(' '))) cluster.network.port(from).release(to)
    expect((await target.finish(restoring)).ok).toBe(true)
    expect(await target.bodies('q')).toEqual(['1', '2'])
  },
)

test.each(['the mirrors have', 'the mirrors lack'])(
  'a running consumer receives a batch that %s once, although the leader changes',
  async (which) => {
    const source = await site({ q: QUORUM })
    await source.publish('q', ['1', '2'])
    const records = await source.backUp()
    const target = await site({ q: QUORUM }, ['a', 'b', 'c'])
    const { cluster, client } = target
    await client.call(1, consumeOf('q', 'running', { noAck: true }))
    const restoring = target.startRestore(records)
    while (!target.handle('q').awake().notes.get('restore id')?.endsWith(' 2')) await cluster.step()
    const lanes = (which.endsWith('have') ? ['b a', 'c a'] : ['a b', 'a c']).map((lane) => lane.split(' '))
    for (const [from, to] of lanes) cluster.network.port(from).hold(to)
    await cluster.quiet()
    await cluster.commit({ kind: 'transferLeader', uid: target.record('q').uid, to: 'b' })
    for (const [from, to] of lanes) cluster.network.port(from).release(to)
    expect((await target.finish(restoring)).ok).toBe(true)
    await cluster.pass(1_000)
    const deliveries = (await client.all()).filter(({ method }) => method.kind === 'basic.deliver')
    expect(deliveries.map(({ body }) => String(body))).toEqual(['1', '2'])
  },
)

test('an exception in the middle of a batch loses no message, and does not leave deliveries limited', async () => {
  const source = await site({ q: QUORUM })
  await source.publish('q', ['1', '2', '3'])
  const target = await site({ q: QUORUM }, ['a', 'b', 'c'])
  const { directory } = target.cluster.node().broker
  const enqueue = directory.enqueueRestored.bind(directory)
  vi.spyOn(directory, 'enqueueRestored')
    .mockImplementationOnce(enqueue)
    .mockImplementationOnce(() => {
      throw new Error('the second message fails once')
    })
  expect((await target.restore(await source.backUp())).ok).toBe(true)
  expect(directory.enqueueRestored).toHaveBeenCalledTimes(4)
  expect(target.handle('q').awake().machine.reach.ceiling).toBe(Number.POSITIVE_INFINITY)
  expect(await target.bodies('q')).toEqual(['1', '2', '3'])
})

test('a restore warns if the retention of a stream is too small for its messages', async () => {
  const source = await site({ s: STREAM })
  await source.publish('s', ['x'.repeat(500)])
  const target = await site({ s: { ...STREAM, 'x-max-length-bytes': 400 } })
  const { warnings } = (await target.restore(await source.backUp())).value
  expect(warnings).toEqual([expect.stringContaining('exceeds its max-length-bytes')])
})

test('a restore into a new stream waits for an unreachable replica only until it leaves the sync set', async () => {
  const source = await site({ s: STREAM })
  await source.publish('s', ['1', '2'])
  const target = await site({}, ['a', 'b', 'c'])
  target.cluster.network.break('a', 'c')
  expect(await target.restore(await source.backUp())).toMatchObject({ value: { messages: 2 } })
  expect(target.record('s').syncSet.toSorted()).toEqual(['a', 'b'])
})

test('a restore succeeds only once the replicas of a stream have its stored offsets', async () => {
  const source = await site({ s: STREAM })
  await source.publish('s', ['1', '2'])
  source.handle('s').track([{ kind: 'offset', name: 'reader', value: 1n }])
  await source.cluster.quiet()
  const records = await source.backUp()
  const target = await site({ s: STREAM }, ['a', 'b', 'c'])
  const { cluster } = target
  const ended = vi.fn()
  const restoring = target.startRestore(records).finally(ended)
  while (target.handle('s').committed.endOffset < 2) await cluster.step()
  for (const node of 'bc') cluster.network.port('a').hold(node)
  await cluster.pass(500)
  expect(ended).not.toHaveBeenCalled()
  for (const node of 'bc') cluster.network.port('a').release(node)
  expect((await target.finish(restoring)).ok).toBe(true)
})

test('a compacted stream is restored with its offsets, times and tracking entries, and survives a restart', async () => {
  const source = await site({ s: { ...STREAM, 'x-stream-compaction-key': 'key' } })
  for (const key of ['a', 'b', 'b', 'b', 'c']) {
    await source.publish('s', [key], { headers: plainToTable({ key }) })
    await source.cluster.pass(500)
  }
  source.handle('s').track([
    { kind: 'offset', name: 'reader', value: 3n },
    { kind: 'sequence', name: 'writer', value: 2n ** 63n },
  ])
  await source.finish(new Promise((resolve) => source.handle('s').compact(resolve)))
  async function contents(each) {
    const stream = each.cluster.node().broker.queue(each.cluster.node().metadata.current.queue('/', 's'))
    const { value } = await each.finish(new Promise((resolve) => stream.tracking(resolve)))
    const reader = stream.openReader(0, { readable() {} })
    const chunks = []
    for (let tries = 0; tries < 10; tries += 1, await each.cluster.quiet()) {
      const bytes = reader.read()?.bytes ?? []
      for (let at = 0; at < bytes.length; at += chunkBytes(bytes, at)) {
        if (chunkRecords(bytes, at) > 0) chunks.push([chunkFirstOffset(bytes, at), chunkTimeMs(bytes, at)])
      }
    }
    return { chunks, offsets: value.offsets, sequences: value.sequences }
  }
  const before = await contents(source)
  expect(before.chunks.map(([offset]) => offset)).toEqual([0, 3, 4])
  const target = await site({})
  await target.restore(await source.backUp())
  target.client.vanish()
  await target.cluster.restart()
  expect(await contents(target)).toEqual(before)
})

test('malformed records are refused, whichever byte of a message or chunk is wrong', async () => {
  const source = await site({ q: {}, s: STREAM })
  for (const queue of ['q', 's'])
    await source.publish(queue, ['body'], { expiration: '1000', headers: plainToTable({ a: 1 }) })
  const records = await source.backUp()
  const target = await site({})
  const check = async (changed: readonly Buffer[]) => {
    const running = target.startRestore(changed, { isDryRun: true })
    await target.cluster.shared.step()
    return (await running).error
  }
  expect(await check(records.slice(0, -1))).toContain('the backup ends in record')
  expect(await check(records.slice(1))).toContain('the header is missing')
  expect(await check([Buffer.alloc(8, 0xff)])).toContain('its head has 4294967295 bytes')
  for (const [ordinal, { head, data }] of records.map(decodeRecord).entries()) {
    if (head.kind !== 'messages') continue
    for (let at = 0; at < data.length; at += 1) {
      expect(await check(records.with(ordinal, encodeRecord(head, data.subarray(0, at))))).toContain('is invalid')
      const error = await check(records.with(ordinal, encodeRecord(head, Buffer.from(data.with(at, data[at] ^ 0xff)))))
      expect(error ?? 'is invalid').toContain('is invalid')
    }
  }
})

test.each([EXTENSION_AMQP10, EXTENSION_MQTT])('a message with a malformed extension %i is refused', async (kind) => {
  const source = await site({ q: {} })
  await source.publish('q', ['body'])
  const records = (await source.backUp()).map(decodeRecord).map(({ head, data }) => {
    if (head.kind !== 'messages') return encodeRecord(head, data)
    const entry = Buffer.concat([data, Buffer.alloc(20, 0xff), Buffer.of(0, 0, 0, 20, kind)])
    entry.writeUInt32BE(entry.readUInt32BE(0) + 25)
    return encodeRecord(head, entry)
  })
  expect((await source.restore(records, { mayAppend: true })).error).toContain('a message is malformed')
})

test('a new leader that has the note of a batch without its messages gets them again', async () => {
  const source = await site({ q: QUORUM })
  await source.publish('q', ['1', '2'])
  const records = await source.backUp()
  const target = await site({ q: QUORUM }, ['a', 'b', 'c'])
  const { cluster } = target
  const restoring = target.startRestore(records)
  while (target.handle('q').readyCount === 0) await cluster.step()
  for (const node of ['b', 'c']) cluster.network.port('a').hold(node)
  await cluster.quiet()
  // A new replication session starts with the notes. The messages follow the mirror's answer.
  cluster.network.break('a', 'b')
  cluster.network.connect('a', 'b')
  const replica = cluster.node('b').broker.directory.replica(target.record('q').uid)
  vi.spyOn(replica, 'wouldGetGap').mockReturnValue(false) // As if the session had exceeded its limit (DEFERRED-2).
  while (!replica.notes.get('restore id')?.endsWith(' 2')) await cluster.step()
  cluster.network.port('a').hold('b')
  expect(replica.size).toBe(0)
  await cluster.commit({ kind: 'transferLeader', uid: target.record('q').uid, to: 'b' })
  for (const node of ['b', 'c']) cluster.network.port('a').release(node)
  expect((await target.finish(restoring)).ok).toBe(true)
  expect(await target.bodies('q')).toEqual(['1', '2'])
})

test('a last replica that has a newer message than a batch, but not the batch, gets it again', async () => {
  const source = await site({ q: QUORUM })
  await source.publish('q', ['1', '2'])
  const records = await source.backUp()
  const target = await site({ q: QUORUM }, ['a', 'b'])
  const { cluster } = target
  const { uid } = target.record('q')
  const restoring = target.startRestore(records)
  while (target.handle('q').readyCount === 0) await cluster.step()
  cluster.network.port('a').hold('b')
  await cluster.quiet()
  cluster.network.break('a', 'b')
  cluster.network.connect('a', 'b')
  const replica = cluster.node('b').broker.directory.replica(uid)
  vi.spyOn(replica, 'wouldGetGap').mockReturnValue(false) // As if the session had exceeded its limit (DEFERRED-2).
  while (cluster.node().broker.directory.links.openLane('b') === undefined) cluster.network.step()
  cluster.network.port('b').hold('a') // The leader sends the missing messages only after the mirror's answer.
  await target.publish('q', ['own'])
  expect(replica.size).toBe(1)
  await cluster.commit({ kind: 'removeReplica', uid, node: 'a' })
  expect(target.record('q').mirrors).toEqual([])
  cluster.network.port('b').release('a')
  expect((await target.finish(restoring)).ok).toBe(true)
  expect(await target.bodies('q')).toEqual(['own', '1', '2'])
})

test('a rerun skips the messages of queues and streams, even those that were consumed meanwhile', async () => {
  const source = await site({ q: {}, s: STREAM })
  for (const queue of ['q', 's']) await source.publish(queue, ['1', '2'])
  const records = await source.backUp()
  const target = await site({})
  expect((await target.restore(records.slice(0, -1))).ok).toBe(false)
  expect(await target.bodies('q')).toEqual(['1', '2'])
  expect((await target.restore(records)).value).toMatchObject({ messages: 4, skipped: 4 })
  expect(await target.bodies('q')).toEqual([])
  expect(target.handle('s').committed.endOffset).toBe(2)
})

const only = (names: Record<string, string>) => ({
  plan: planOf(({ vhost, name }) => (name in names ? { vhost, name: names[name] } : undefined)),
})
const listed = async (records: readonly Buffer[]) => {
  const unread = [...records]
  return (await listBackup(async () => unread.shift())).value
}

test('a selection ignores the other queues, and two queues can be restored into one', async () => {
  const each = await site({ first: {}, second: {}, s: STREAM })
  await each.publish('first', ['1', '2'])
  await each.publish('second', ['3'])
  await each.publish('s', ['4', '5'])
  const records = await each.backUp()
  expect((await listed(records)).queues.map(({ name, messages }) => `${name} ${messages}`)).toEqual([
    'first 2',
    's 2',
    'second 1',
  ])
  expect((await each.restore(records)).error).toContain("queue 'second' in vhost '/' is not empty")
  expect((await each.restore(records, only({ first: 'copy' }))).value).toMatchObject({ queues: 1, messages: 2 })
  expect((await each.restore(records, only({ second: 'copy' }))).error).toContain("'copy' in vhost '/' is not empty")
  await each.restore(records, { ...only({ second: 'copy' }), mayAppend: true })
  expect((await each.restore(records, only({ first: 'copy' }))).value).toMatchObject({ skipped: 2 })
  expect([await each.bodies('copy'), await each.bodies('second')]).toEqual([['1', '2', '3'], ['3']])
})

test('an offset that a client has stored since the backup stays', async () => {
  const source = await site({ s: STREAM })
  await source.publish('s', ['1', '2', '3'])
  source.handle('s').track(['active', 'idle'].map((name) => ({ kind: 'offset', name, value: 1n })))
  await source.cluster.quiet()
  const records = await source.backUp()
  const target = await site({})
  expect((await target.restore(records.slice(0, -2))).ok).toBe(false)
  target.handle('s').track([{ kind: 'offset', name: 'active', value: 2n }])
  await target.cluster.quiet()
  expect((await target.restore(records)).value.warnings).toEqual([expect.stringContaining('keeps 1 offsets')])
  const { value } = await target.finish(new Promise((resolve) => target.handle('s').tracking(resolve)))
  expect(Object.fromEntries(value.offsets)).toEqual({ active: 2n, idle: 1n })
})

test('older messages are not appended to a compacted stream, or to the history of an exchange', async () => {
  const each = await site({ s: { ...STREAM, 'x-stream-compaction-key': 'key' }, late: {} })
  const table = plainToTable({ 'x-recent-history-length': 1 })
  await each.client.call(1, exchangeDeclare('history', 'x-recent-history', { durable: true, arguments: table }))
  await each.publish('s', ['old'], { headers: plainToTable({ key: 'k' }) })
  await each.publish('', ['old'], {}, 'history')
  const records = await each.backUp()
  await each.publish('', ['new'], {}, 'history')
  expect((await each.restore(records, { mayAppend: true })).error).toContain('compaction would replace')
  const history = only({ 'amq.recent-history.history': 'amq.recent-history.history' })
  expect((await each.restore(records, { ...history, mayAppend: true })).value).toMatchObject({
    messages: 0,
    warnings: [expect.stringContaining('has a newer history')],
  })
  await each.client.call(1, bindOf('late', 'history', ''))
  await each.cluster.pass(500)
  expect(await each.bodies('late')).toEqual(['new'])
})

async function mqttSite(names = ['a']) {
  const world = await MqttWorld.open(5, {}, names)
  const retain = (topic: string, payload: string) => world.publish(topic, payload, { qos: 1, retain: true })
  return { ...(await site({}, names, world.cluster)), retain, retained: () => world.retained('#') }
}

/** One entry for each record, so that each is a batch of its own. */
function splitEntries(records: readonly Buffer[]): Buffer[] {
  const split = (head: unknown, data: Buffer): Buffer[] => {
    const end = data.length && 17 + data.readUInt32BE(0) + data.readUInt32BE(4)
    return end === 0 ? [] : [encodeRecord(head, data.subarray(0, end)), ...split(head, data.subarray(end))]
  }
  return records
    .map(decodeRecord)
    .flatMap(({ head, data }) => (head.kind === 'messages' ? split(head, data) : encodeRecord(head, data)))
}

test('retained messages are merged by topic, also when the restore continues on another leader', async () => {
  const source = await mqttSite()
  for (const topic of ['replaced', 'before', 'during', 'cleared', 'replaced']) await source.retain(topic, 'old')
  await source.retain('replaced', 'last')
  await source.retain('cleared', '')
  const records = splitEntries(await source.backUp())
  expect((await listed(records)).messages).toBe(7) // The replaced messages have not been removed yet.
  const target = await mqttSite(['a', 'b', 'c'])
  await target.retain('before', 'new')
  expect((await target.restore(records.slice(0, 3))).ok).toBe(false)
  await target.cluster.commit({ kind: 'transferLeader', uid: target.record('amq.mqtt.retained').uid, to: 'b' })
  await target.cluster.pass(2_000)
  await target.retain('during', 'new')
  expect((await target.restore(records)).value).toMatchObject({
    messages: 5,
    warnings: [expect.stringContaining('2 retained MQTT messages')],
  })
  expect((await target.retained()).sort()).toEqual(['before new', 'during new', 'replaced last'])
})

test('a retained message that arrives at any moment of a restore stays', async () => {
  const source = await mqttSite()
  await source.retain('t', 'old')
  const records = await source.backUp()
  for (let steps = 0, isDone = false; !isDone; steps += 1) {
    const world = await MqttWorld.open(5, {}, ['a', 'b'])
    const target = await site({}, ['a', 'b'], world.cluster)
    await world.publish('other', 'x', { qos: 1, retain: true })
    const device = await world.connect({})
    const restoring = target.startRestore(records).finally(() => {
      isDone = true
    })
    for (let step = 0; step < steps; step += 1) await target.cluster.step()
    const wasDone = isDone
    device.publish('t', 'new', { qos: 1, retain: true })
    expect((await target.finish(restoring)).ok).toBe(true)
    expect(await world.retained('t')).toEqual(['t new'])
    isDone = wasDone
  }
})

test('a backup names the queues that are down, and skips them only on request', async () => {
  const source = await site({ q: {} }, ['a', 'b', 'c'])
  await source.publish('q', ['1'])
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false, mirrors: [] }
  await source.cluster.commit({ kind: 'declareQueue', vhost: '/', name: 'down', arguments: [], leader: 'b', ...flags })
  await source.cluster.commit({ kind: 'nodeDown', node: 'b', incarnation: 1 })
  expect(await source.backUp()).toMatch(/queue 'down' in vhost '\/': node .* is down\nUse --skip-unavailable/)
  const records = await source.backUp(undefined, { maySkip: true })
  expect((await listed(records)).skipped).toMatchObject([{ name: 'down' }])
  const target = await site({})
  expect((await target.restore(records)).value).toMatchObject({ messages: 1, missing: [{ name: 'down' }] })
  expect((await target.restore(records, only({ q: 'q' }))).value.missing).toEqual([])
})

test('a queue is not skipped because its leader moves while the backup waits for a stream', async () => {
  const source = await site({ s: STREAM, q: QUORUM }, ['a', 'b', 'c'])
  await source.publish('q', ['1'])
  await source.cluster.pass(1_000)
  const { ask } = BackupService.prototype
  const spy = vi.spyOn(BackupService.prototype, 'ask').mockImplementation(async function (node, kind, ...more) {
    if (kind !== 'sealStream') return ask.call(this, node, kind, ...more)
    const { uid, leader } = source.record('q')
    if (leader === 'a') void source.cluster.commit({ kind: 'transferLeader', uid, to: 'b' })
    return { kind: 'unavailable', text: 'no leader' }
  })
  const records = await source.backUp(undefined, { maySkip: true }).finally(() => spy.mockRestore())
  expect([source.record('q').leader, (await listed(records)).skipped]).toMatchObject(['b', [{ name: 's' }]])
  const target = await site({})
  await target.restore(records)
  expect(await target.bodies('q')).toEqual(['1'])
})

test('a queue whose node fails before it is read is named at the end of the backup', async () => {
  const source = await site({ q: {} }, ['a', 'b', 'c'])
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false, mirrors: [] }
  await source.cluster.commit({ kind: 'declareQueue', vhost: '/', name: 'lost', arguments: [], leader: 'b', ...flags })
  for (const queue of ['q', 'lost']) await source.publish(queue, ['1'])
  const fail = async () => {
    source.cluster.node('b').broker.stop(() => {})
    const down = { kind: 'nodeDown', node: 'b', incarnation: 1 }
    await new Promise((resolve) => source.cluster.node().metadata.propose(down, resolve))
  }
  const records = await source.backUp(fail, { maySkip: true })
  expect(await listed(records)).toMatchObject({ messages: 1, skipped: [{ name: 'lost' }] })
  expect((await (await site({})).restore(records)).value.missing).toMatchObject([{ name: 'lost' }])
})

/** Two of these are in separate records of a backup. */
const PADDING = ' '.repeat(300_000)

/** A decided commit has acknowledged the message in `in` and published to `out`. The stream `s` still refuses its part. */
async function unreleasedCommit() {
  const source = await site({ in: {}, out: {}, s: STREAM })
  await source.publish('in', ['order'])
  vi.spyOn(streamOf(source.cluster, 's'), 'publishAs').mockImplementation((_name, _id, _message, tracker, seqNo = 0) =>
    tracker.partFailed(seqNo, { cause: 'leaderUnreachable' }),
  )
  const client = await beginTransaction(source.cluster, 'in', [
    ['s', `1${PADDING}`],
    ['s', `2${PADDING}`],
    ['out', '3'],
  ])
  client.send(1, COMMIT)
  await source.cluster.pass(1_000)
  expect([await client.kinds(), source.handle('out').readyCount]).toEqual([[], 1])
  return source
}

async function expectWholeCommit(target: Awaited<ReturnType<typeof site>>, stream: string): Promise<void> {
  await target.cluster.pass(3_000)
  const streamed = await (await StreamConsumer.open(target.cluster, stream, { 'x-stream-offset': 'first' })).bodies()
  expect([streamed.replaceAll(PADDING, ''), await target.bodies('out')]).toEqual(['1 2', ['3']])
  expect([await target.bodies('in'), target.handle(COMMIT_QUEUE).readyCount]).toEqual([[], 0])
}

test('a restore releases a staged commit by the names that its targets had at the backup', async () => {
  const source = await unreleasedCommit()
  const { uid, arguments: declared } = source.record('s')
  await source.cluster.commit({ kind: 'changeQueue', uid, name: 'renamed', arguments: declared, forgets: true })
  const target = await site({ renamed: STREAM, in: {}, other: {} })
  expect(target.record('other').uid).toBe(uid)
  await target.restore(await source.backUp(), { messageBytesMax: 1_000_000 })
  await expectWholeCommit(target, 'renamed')
})

test('a restored staged message waits for its decision, however slow the restore is', async () => {
  const records = await (await unreleasedCommit()).backUp()
  const target = await site({ in: {}, s: STREAM })
  const options = { messageBytesMax: 1_000_000 }
  const firstStaged = records.findIndex((record) => record.includes(PADDING.slice(0, 100)))
  expect((await target.restore(records.slice(0, firstStaged + 1), options)).ok).toBe(false)
  target.cluster.clocksAheadMs.set('a', 125_000)
  await target.cluster.pass(5_000)
  expect((await target.restore(records, options)).ok).toBe(true)
  await expectWholeCommit(target, 's')
})

const WITHOUT_COMMIT_QUEUE = { isSelected: ({ name }) => name !== COMMIT_QUEUE }

test('a backup of some queues has the staged messages of a confirmed commit (STAGED-4)', async () => {
  const source = await site({ in: {}, s: STREAM })
  await source.publish('in', ['order'])
  const client = await beginTransaction(source.cluster, 'in', [['s', 'result']])
  client.send(1, COMMIT)
  await source.cluster.quiet()
  expect(await client.kinds()).toEqual(['tx.commit-ok'])
  const target = await site({ in: {}, s: STREAM })
  await target.restore(await source.backUp(undefined, WITHOUT_COMMIT_QUEUE))
  const streamed = await (await StreamConsumer.open(target.cluster, 's', { 'x-stream-offset': 'first' })).bodies()
  expect([await target.bodies('in'), streamed, source.warnings]).toEqual([[], 'result', []])
})

test('a backup of some queues waits for the staged messages of a decided commit (SNAPSHOT-4)', async () => {
  const source = await unreleasedCommit()
  source.cluster.time.after(100, () => vi.mocked(streamOf(source.cluster, 's').publishAs).mockRestore())
  const target = await site({ in: {}, s: STREAM })
  await target.restore(await source.backUp(undefined, WITHOUT_COMMIT_QUEUE), { messageBytesMax: 1_000_000 })
  const streamed = await (await StreamConsumer.open(target.cluster, 's', { 'x-stream-offset': 'first' })).bodies()
  expect([await target.bodies('in'), streamed.replaceAll(PADDING, ''), source.warnings]).toEqual([[], '1 2', []])
})

test.each([
  ['of some queues warns', WITHOUT_COMMIT_QUEUE, [expect.stringContaining(`'${COMMIT_QUEUE}' in vhost '/'`)]],
  ['of all queues does not warn', {}, []],
  ['of another vhost does not warn', { isSelected: ({ vhost }) => vhost !== '/' }, []],
])('a backup %s if the messages of a decided commit stay staged (SNAPSHOT-4)', async (_, options, warnings) => {
  const source = await unreleasedCommit()
  await source.backUp(undefined, options)
  expect(source.warnings).toEqual(warnings)
})

test('a backup omits the staged messages of an undecided commit', async () => {
  const source = await site({ in: {}, s: STREAM })
  await source.publish('in', ['order'])
  const client = await beginTransaction(source.cluster, 'in', [
    ['s', '1'],
    ['s', '2'],
  ])
  const { directory } = source.cluster.node().broker
  const publish = directory.dispatcher.publish.bind(directory.dispatcher)
  vi.spyOn(directory.dispatcher, 'publish').mockImplementation((targets, count, message) =>
    publish(targets, count, message, undefined, 0),
  )
  client.send(1, COMMIT)
  await source.cluster.quiet()
  expect(source.handle(COMMIT_QUEUE).readyCount).toBe(2)
  const target = await site({})
  await target.restore(await source.backUp())
  expect([await target.bodies('in'), target.handle(COMMIT_QUEUE).readyCount]).toEqual([['order'], 0])
})

/** A decided commit has acknowledged the message in `in`. `out`, on the node `late`, has yet to apply its part. */
async function halfAppliedCommit(early: string, late: string) {
  const source = await site({}, ['a', 'b'])
  for (const [node, queue] of [
    [early, 'in'],
    [late, 'out'],
  ]) {
    await (await openClient(source.cluster, node)).declareQueue(1, queue, { durable: true })
    await source.publish(queue, ['old'])
  }
  const { commits } = source.cluster.node(late).broker
  const answer = commits.answer.bind(commits)
  const delayed = vi
    .spyOn(commits, 'answer')
    .mockImplementation((queue, text, done) =>
      JSON.parse(text).kind === 'apply' ? done('{"kind":"unknown"}') : answer(queue, text, done),
    )
  // With a message of its own, `in` is the coordinator.
  const messages = ['in', 'out'].map((queue) => [queue, 'result'] as const)
  ;(await beginTransaction(source.cluster, 'in', messages)).send(1, COMMIT)
  await source.cluster.quiet()
  return { source, delayed }
}

test('a backup waits until every queue has applied its part of a decided commit (SNAPSHOT-3)', async () => {
  const { source, delayed } = await halfAppliedCommit('a', 'b')
  source.cluster.time.after(5_000, () => delayed.mockRestore())
  const target = await site({ in: {}, out: {} })
  await target.restore(await source.backUp())
  expect([await target.bodies('in'), await target.bodies('out')]).toEqual([['result'], ['old', 'result']])
})

test('a backup does not skip a queue because the coordinator of its commit is down', async () => {
  const { source } = await halfAppliedCommit('b', 'a')
  await source.cluster.commit({ kind: 'nodeDown', node: 'b', incarnation: 1 })
  const target = await site({ out: {} })
  await target.restore(await source.backUp(undefined, { maySkip: true }))
  expect(await target.bodies('out')).toEqual(['old'])
})

test.each([
  ['acknowledges', { kind: 'basic.ack', deliveryTag: 1, multiple: false }],
  ['rejects', { kind: 'basic.reject', deliveryTag: 1, requeue: false }],
])('a backup that lacks the messages of a concurrent commit has the message that it %s', async (_, settlement) => {
  const source = await site({ out: {} }, ['a', 'b'])
  const { cluster, client } = source
  await (await openClient(cluster, 'b')).declareQueue(1, 'in', { durable: true })
  await source.publish('in', ['order'])
  client.send(1, { kind: 'tx.select' }, { kind: 'basic.get', queue: 'in', noAck: false }, settlement)
  await source.publish('out', ['result'])
  const { ask } = BackupService.prototype
  const delayed = vi.spyOn(BackupService.prototype, 'ask').mockImplementation(async function (node, kind, ...more) {
    if (node === 'b' && kind === 'seal') {
      await new Promise((resolve) => cluster.time.after(500, resolve))
      client.send(1, COMMIT)
      await new Promise((resolve) => cluster.time.after(1_000, resolve))
    }
    return ask.call(this, node, kind, ...more)
  })
  const records = await source.backUp().finally(() => delayed.mockRestore())
  expect([(await client.kinds()).at(-1), source.handle('out').readyCount]).toEqual(['tx.commit-ok', 1])
  const target = await site({ in: {}, out: {} })
  await target.restore(records)
  expect([await target.bodies('in'), await target.bodies('out')]).toEqual([['order'], []])
})

test('a restore waits until the node has stored the declaration of its queue (DRIVER-8)', async () => {
  const source = await site({ q: {} })
  await source.publish('q', ['1'])
  const records = await source.backUp()
  const target = await site({ q: {} })
  const unstored = vi.spyOn(target.cluster.node().metadata, 'isStored').mockReturnValue(false)
  const restoring = target.startRestore(records)
  await target.cluster.pass(2_000)
  expect(target.handle('q').readyCount).toBe(0)
  unstored.mockRestore()
  expect([(await target.finish(restoring)).ok, await target.bodies('q')]).toEqual([true, ['1']])
})
