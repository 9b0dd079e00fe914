import { type FieldValue, type PlainTable, type PlainValue, plainToField, plainToTable } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import {
  type ExchangeName,
  type LogIndex,
  type NodeId,
  type PolicyName,
  type QueueName,
  type RoutingKey,
  SILENT_LOG,
} from '@warren/kernel'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { QueueCluster, TestTracker, VHOST } from '../../../test-support/queue-cluster.ts'
import { IdBudget, idNotes, RememberedIds } from './remembered-ids.ts'

const ON = { 'x-message-deduplication': true }

interface Wishes {
  readonly headers?: PlainTable
  readonly exchange?: string
}

async function open(declared: PlainTable = ON) {
  const cluster = await QueueCluster.open('a')
  const uid = await cluster.declare('q', 'a', { arguments: declared })
  const tracker = new TestTracker()
  return {
    cluster,
    uid,
    tracker,
    publish(text: string, id: PlainValue | Buffer | undefined, options: Wishes = {}) {
      const { headers = {}, exchange = '' } = options
      const value: FieldValue | undefined = Buffer.isBuffer(id)
        ? { type: 'longstr', value: 'lossy', bytes: id }
        : id === undefined
          ? id
          : plainToField(id)
      const table = plainToTable(headers)
      const withId = value === undefined ? table : [...table, { name: 'x-deduplication-header', value }]
      const properties = { headers: withId, deliveryMode: 2 }
      cluster.publish('a', [cluster.handle('a', uid)], text, { tracker, properties, exchange })
    },
    async drain(): Promise<string> {
      const texts: (string | undefined)[] = []
      for (;;) {
        const { text } = await cluster.take(cluster.handle('a', uid), true)
        if (text === '') return texts.join(' ')
        texts.push(text)
      }
    },
  }
}

test('a message is left out, and confirmed, while another one with its id is in the queue', async () => {
  const { cluster, uid, tracker, publish, drain } = await open()
  for (const [text, id] of [
    ['a', 'x'],
    ['b', 'x'],
    ['c', 'y'],
    ['d', undefined],
    ['e', undefined],
    ['f', 1],
    ['g', '1'],
    ['h', 1],
  ] as const)
    publish(text, id)
  await cluster.quiet()
  expect(tracker.state).toBe('aaaaaaaa')
  const queue = cluster.handle('a', uid)
  const { index } = await cluster.take(queue)
  publish('unacknowledged', 'x')
  queue.settle(index, 'ack')
  publish('again', 'x')
  expect(await drain()).toBe('c d e f g again')
})

test('is answered no sooner than the message that it repeats', async () => {
  const { cluster, tracker, publish } = await open()
  const { disk } = cluster.node('a')
  disk.hold()
  publish('a', 'x')
  await cluster.quiet()
  publish('b', 'x')
  await cluster.quiet()
  expect(tracker.state).toBe('ww')
  disk.proceed()
  await cluster.quiet()
  expect(tracker.state).toBe('aa')
})

test('an id is remembered for as long as the queue, or its message, says', async () => {
  const { cluster, publish, drain } = await open({ ...ON, 'x-cache-ttl': '1000' })
  publish('a', 'x')
  publish('b', 'y', { headers: { 'x-cache-ttl': 5000 } })
  expect(await drain()).toBe('a b')
  cluster.time.advance(999)
  publish('c', 'x')
  expect(await drain()).toBe('')
  cluster.time.advance(1)
  await cluster.quiet()
  publish('d', 'x')
  publish('e', 'y')
  expect(await drain()).toBe('d')
})

test('DEDUP-5: an id from a clock that was ahead discards no message after its lifetime', async () => {
  const { cluster, publish, drain } = await open({ ...ON, 'x-cache-ttl': '1000' })
  cluster.clocksAheadMs.set('a', 7_200_000)
  await cluster.quiet()
  publish('first', 'x')
  expect(await drain()).toBe('first')

  cluster.clocksAheadMs.clear()
  cluster.time.advance(999)
  await cluster.quiet()
  publish('repeated', 'x')
  expect(await drain(), 'within the lifetime').toBe('')

  cluster.time.advance(1)
  await cluster.quiet()
  publish('later', 'x')
  expect(await drain(), 'after the lifetime').toBe('later')
  publish('repeated', 'x')
  expect(await drain(), 'an id from after the correction').toBe('')
})

test('DEDUP-5: an id keeps its lifetime while the clock is behind for a moment', async () => {
  const { cluster, publish, drain } = await open({ ...ON, 'x-cache-ttl': '1000' })
  publish('first', 'x')
  expect(await drain()).toBe('first')
  for (const aheadMs of [-7_200_000, 0]) {
    cluster.clocksAheadMs.set('a', aheadMs)
    await cluster.quiet()
    publish('repeated', 'x')
    expect(await drain(), `${aheadMs} ms ahead`).toBe('')
  }
})

test('of so many ids the oldest go', async () => {
  const { publish, drain } = await open({ ...ON, 'x-cache-size': 3 })
  for (const id of ['a', 'b', 'c', 'd']) publish(id, id)
  expect(await drain()).toBe('a b c d')
  for (const id of ['d', 'c', 'b', 'a']) publish(id, id)
  expect(await drain()).toBe('a')
})

test('ids that are over leave no notes behind (DEDUP-3)', async () => {
  const { cluster, uid, publish, drain } = await open({ ...ON, 'x-cache-ttl': 10 })
  for (let i = 0; i < 100; i += 1) publish(`m${i}`, i)
  await drain()
  cluster.time.advance(10)
  for (let i = 100; i < 300; i += 1) {
    publish(`m${i}`, i)
    await drain()
    cluster.time.advance(10)
  }
  expect(cluster.node('a').directory.localQueue(uid)?.notes.startingWith('id ').length).toBeLessThan(5)
})

test('what has died, or was moved here, is no duplicate of itself', async () => {
  const { publish, drain } = await open({ ...ON, 'x-cache-ttl': 1000 })
  publish('a', 'x')
  publish('b', 'x', { headers: { 'x-death': [] } })
  publish('c', 'x', { headers: { 'x-moved': [] } })
  expect(await drain()).toBe('a b c')
})

test('a message that returns to its queue, or is moved into it, keeps its duplicates out', async () => {
  const { publish, drain } = await open()
  publish('dead', 'x', { headers: { 'x-death': [{ queue: 'wait' }, { queue: 'q' }] } })
  publish('foreign', 'z', { headers: { 'x-death': [{ queue: 'other' }] } })
  publish('own', 'z')
  publish('moved', 'y', { headers: { 'x-moved': [] } })
  publish('duplicate', 'x')
  publish('duplicate', 'y')
  expect(await drain()).toBe('dead foreign own moved')
})

test('long ids, and those that are no text, are told from each other', async () => {
  const { publish, drain } = await open()
  const long = 'x'.repeat(5000)
  const ids = [
    `${long}a`,
    `${long}b`,
    `${long}a`,
    Buffer.from([255, 1]),
    Buffer.from([254, 1]),
    Buffer.from([255, 1]),
    true,
    1.5,
    true,
  ]
  for (const [at, id] of ids.entries()) publish(`m${at}`, id)
  expect(await drain()).toBe('m0 m1 m3 m4 m6 m7')
})

/** What the system has of the files when the process dies. */
function leftBehind({ files }: MemoryDisk): MemoryDisk {
  const disk = new MemoryDisk()
  for (const [name, bytes] of files) disk.files.set(name, Buffer.from(bytes))
  return disk
}

test('after kill -9 ids are known as before', async () => {
  const { cluster, tracker, publish, drain } = await open({ ...ON, 'x-cache-ttl': 60_000 })
  publish('a', 'x')
  expect(await drain()).toBe('a')
  publish('b', 'y')
  await cluster.quiet()
  await cluster.boot('a' as NodeId, leftBehind(cluster.node('a').disk))
  for (const id of ['x', 'y', 'z']) publish(id, id)
  expect([await drain(), tracker.state]).toEqual(['b z', 'aaaaa'])
})

test('an id whose message the log has lost is free', () => {
  const texts = new Map([
    ['id 0 ', '7 - "kept'],
    ['id 1 ', '8 - "lost'],
  ])
  const queue = {
    notes: { get: (key: string) => texts.get(key), startingWith: () => [...texts] },
    note: (key: string, text: string) => (text === '' ? texts.delete(key) : texts.set(key, text)),
    holds: () => false,
  }
  const ids = new RememberedIds(queue, '', true)
  ids.recall(idNotes(queue).get('') ?? [], { lastIndex: 7, isRestart: true })
  expect([ids.has('"kept', 0), ids.has('"lost', 0), texts.size]).toEqual([true, false, 1])
  ids.take({ id: '"new', index: 8 as LogIndex, untilMs: 5, isTransient: false }, undefined, 0)
  expect([...texts]).toEqual([
    ['id 0 ', '7 - "kept'],
    ['id 1 ', '8 5 "new'],
  ])
})

test('a policy begins and ends it', async () => {
  const { cluster, uid, publish, drain } = await open({})
  publish('a', 'x')
  publish('b', 'x')
  const policy = { vhost: VHOST, name: 'once' as PolicyName }
  const definition = JSON.stringify({ 'x-message-deduplication': true, 'x-cache-ttl': 1000 })
  cluster.shared.commit({ kind: 'setPolicy', ...policy, pattern: '^q', applyTo: 'queues', priority: 0, definition })
  await cluster.quiet()
  publish('c', 'x')
  publish('d', 'x')
  expect(await drain()).toBe('a b c')
  cluster.shared.commit({ kind: 'clearPolicy', ...policy })
  await cluster.quiet()
  publish('e', 'x')
  expect(await drain()).toBe('e')
  expect(cluster.node('a').directory.localQueue(uid)?.notes.startingWith('id ')).toEqual([])
})

test('what comes through a deduplicating exchange comes once, by whatever way', async () => {
  const { cluster, uid, publish, drain } = await open({})
  const exchange = { vhost: VHOST, durable: true, autoDelete: false, internal: false }
  const declare = (name: string, type: string, declared: PlainTable) =>
    cluster.shared.commit({
      kind: 'declareExchange',
      ...exchange,
      name: name as ExchangeName,
      type,
      arguments: plainToTable(declared),
    })
  const bind = (source: string, kind: 'queue' | 'exchange', name: string) =>
    cluster.shared.commit({
      kind: 'bind',
      vhost: VHOST,
      source: source as ExchangeName,
      routingKey: '' as RoutingKey,
      arguments: [],
      destination: kind === 'queue' ? { kind, name: name as QueueName } : { kind, name: name as ExchangeName },
    })
  declare('once', 'x-message-deduplication', { 'x-cache-size': 100 })
  declare('front', 'fanout', {})
  declare('other', 'fanout', {})
  bind('front', 'exchange', 'once')
  bind('once', 'queue', 'q')
  bind('other', 'queue', 'q')
  await cluster.quiet()
  publish('a', 'x', { exchange: 'once' })
  publish('b', 'x', { exchange: 'once' })
  publish('c', 'x', { exchange: 'front' })
  publish('d', 'x', { exchange: 'other' })
  publish('e', 'x')
  expect(await drain()).toBe('a d e')
  cluster.shared.commit({ kind: 'deleteExchange', vhost: VHOST, name: 'once' as ExchangeName, ifUnused: false })
  await cluster.quiet()
  expect(cluster.node('a').directory.localQueue(uid)?.notes.startingWith('id ')).toEqual([])
})

test('a purge forgets the ids of a queue, but not those of messages that somebody has, nor after kill -9', async () => {
  const { cluster, uid, publish, drain } = await open({ ...ON, 'x-cache-ttl': 60_000 })
  const queue = cluster.handle('a', uid)
  for (const id of ['a', 'b', 'c']) publish(id, id)
  expect((await cluster.take(queue)).text).toBe('a')
  queue.purge(() => {})
  await cluster.quiet()
  expect(cluster.node('a').directory.localQueue(uid)?.admission.idCount).toBe(0)
  for (const id of ['a', 'b']) publish(`${id}2`, id)
  expect(await drain()).toBe('b2')
  await cluster.boot('a' as NodeId, leftBehind(cluster.node('a').disk))
  for (const id of ['a', 'b', 'c']) publish(`${id}3`, id)
  expect(await drain()).toBe('a* c3')
})

test('a purge of a range forgets only the ids up to its end', async () => {
  const { cluster, uid, publish, drain } = await open({ ...ON, 'x-cache-ttl': 60_000 })
  publish('a', 'a')
  const { operator, admission } = cluster.node('a').directory.localQueue(uid)
  const range = operator.waitingRange()
  publish('b', 'b')
  operator.purgeRange(range, () => {})
  await cluster.quiet()
  expect(admission.idCount).toBe(1)
  expect(await drain()).toBe('b')
  for (const id of ['a', 'b']) publish(`${id}2`, id)
  expect(await drain()).toBe('a2')
})

test('a node that remembers too many ids forgets the oldest of the queue with each new one', () => {
  const told: string[] = []
  let count = 0
  const log = { ...SILENT_LOG, warn: (text: string) => told.push(text) }
  const memory = new NodeMemory()
  memory.setLimit('deduplication', 8_000)
  const budget = new IdBudget(() => ({ byVhost: new Map(), otherBytes: count }), memory.open(), log)
  const spent = (): boolean => {
    let isSpent = false
    for (let i = 0; i < 4096; i += 1) isSpent = budget.isSpent()
    return isSpent
  }
  expect(spent()).toBe(false)
  count = 9_000
  expect([spent(), spent(), told.length]).toEqual([true, true, 1])
  expect(memory.shares.deduplication.bytes).toBe(9_000)
  count = 1_000
  expect(spent()).toBe(false)
})

test('other uses of memory evict no ids, and the ids leave room for the names that streams store', () => {
  let bytes = 5_000
  const memory = new NodeMemory({ soon: () => {} })
  memory.setLimit('deduplication', 10_000)
  const account = memory.open()
  const budget = new IdBudget(() => ({ byVhost: new Map(), otherBytes: bytes }), account, SILENT_LOG)
  const output = account.take('output', 2 ** 40).value
  budget.update()
  expect([memory.isScarce, budget.isSpent()]).toEqual([true, false])
  output.release()
  for (; !budget.isSpent(); budget.update()) bytes += 100
  expect(account.check('deduplication', 1)).toBeUndefined()
})

test('a queue detects recent duplicates while other queues have used up the memory for ids', async () => {
  const { cluster, publish, drain } = await open()
  const { account } = cluster.node('a').directory
  account.lease('deduplication').resizeAdmitted(account.node.shares.deduplication.limitBytes + 1)
  cluster.time.advance(2_000)
  for (const id of ['x', 'y', 'z', 'x', 'y']) publish(id, id)
  expect(await drain()).toBe('x y z')
})
