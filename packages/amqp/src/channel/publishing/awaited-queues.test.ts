/** Queues that expire or are renamed while a message for them waits in the schedule. */
import { plainToTable } from '@warren/codec'
import { MessageRef } from '@warren/kernel'
import { SCHEDULE_QUEUE } from '@warren/model'
import { describe, expect, test, vi } from 'vitest'
import { ScheduleIndex } from '../../../../broker/src/schedule/schedule-index.ts'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { consumeOf } from '../../../test-support/test-client.ts'

const WHEN_EMPTY = { 'x-expires': 1_000, 'x-expires-strategy': 'when-empty' }
const DEAD_LETTER = {
  'x-expires': 1_000,
  'x-expires-strategy': 'dead-letter',
  'x-dead-letter-exchange': '',
  'x-dead-letter-routing-key': 'dead',
}

/** The publisher is on `a`, which leads the schedule. `b` leads the queues that the test declares. */
async function open(mode = 'confirm.select') {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  const [client, worker] = [await cluster.open('a'), await cluster.open('b')]
  await client.channel(1)
  await worker.channel(1)
  await client.call(1, { kind: mode, noWait: false })
  await worker.declareQueue(1, 'dead', { durable: true })
  const record = (name) => cluster.shared.committed.queue('/', name)
  const publish = (queue, delayMs, more = {}) => {
    const headers = plainToTable({ 'x-opt-delivery-time': cluster.time.wallMs() + delayMs, ...more })
    client.publish(1, queue, 'm', { mandatory: true, properties: { headers } })
  }
  return {
    cluster,
    client,
    record,
    publish,
    declare: (name, table = {}) =>
      worker.declareQueue(1, name, { durable: true, arguments: plainToTable({ 'x-queue-type': 'quorum', ...table }) }),
    async pass(ms) {
      for (let passed = 0; passed < ms; passed += 100) await cluster.pass(100)
    },
    async rename(from, name) {
      const { uid, arguments: declared } = record(from)
      await cluster.commit({ kind: 'changeQueue', uid, name, arguments: declared, forgets: true })
    },
    async drain(queue) {
      const consumer = await cluster.open('c')
      await consumer.channel(1)
      await consumer.call(1, consumeOf(queue, queue, { noAck: true }))
      const { length } = await consumer.all()
      await consumer.call(1, { kind: 'basic.cancel', consumerTag: queue, noWait: false })
      return length
    },
  }
}

describe('lossless expiry (EXPIRY-11)', () => {
  test('keeps each queue that a message waits for, and no other', async () => {
    const { declare, publish, pass, record, drain } = await open()
    for (const name of ['q', 'copied', 'unrelated']) await declare(name, WHEN_EMPTY)
    publish('q', 5_000, { CC: ['copied'] })

    await pass(3_000)
    expect(record('unrelated')).toBeUndefined()
    await pass(2_500)
    expect([await drain('q'), await drain('copied')]).toEqual([1, 1])

    await pass(1_500)
    expect([record('q'), record('copied')]).toEqual([undefined, undefined])
  })

  test('dead-letters the message when it is due, and nacks no publish while it waits', async () => {
    const { client, declare, publish, pass, record, drain } = await open()
    await declare('q', DEAD_LETTER)
    publish('q', 6_000)
    for (let sent = 0; sent < 8; sent += 1) {
      await pass(500)
      publish('q', 0)
    }
    await pass(50)
    expect(new Set(await client.kinds())).toEqual(new Set(['basic.ack']))

    await pass(5_000)

    expect(record('q')).toBeUndefined()
    expect(await drain('dead')).toBe(9)
  })

  test('ends once the message is cancelled', async () => {
    const { cluster, declare, publish, pass, record } = await open()
    await declare('q', WHEN_EMPTY)
    publish('q', 60_000)
    await pass(2_000)
    expect(record('q')).toBeDefined()

    cluster
      .node('a')
      .broker.services.directory.get(record(SCHEDULE_QUEUE))
      .purge(() => {})
    await pass(1_500)

    expect(record('q')).toBeUndefined()
  })

  test('finds the message among many, also after most of them have left', async () => {
    const { declare, publish, pass, record, drain } = await open()
    await declare('other')
    await declare('q', WHEN_EMPTY)
    for (let sent = 0; sent < 1_100; sent += 1) publish('other', 2_000)
    publish('q', 5_000)

    await pass(5_500)

    expect(record('q')).toBeDefined()
    expect(await drain('q')).toBe(1)
  })

  test.each(['a', 'b'])('keeps the queue through a crash of node %s', async (node) => {
    const { cluster, declare, publish, pass, drain } = await open()
    await declare('q', WHEN_EMPTY)
    publish('q', 6_000)
    await pass(1_500)

    await cluster.restart(node, true)
    await pass(5_500)

    expect(await drain('q')).toBe(1)
  })

  test('keeps a queue that has been renamed', async () => {
    const { declare, publish, pass, rename, drain } = await open()
    await declare('q', WHEN_EMPTY)
    publish('q', 4_000)
    await pass(100)

    await rename('q', 'renamed')
    await pass(4_500)

    expect(await drain('renamed')).toBe(1)
  })

  test.each(['confirm.select', 'tx.select'])('EXPIRY-12: loses nothing that races with it in %s', async (mode) => {
    const outcomes = new Set()
    for (const afterMs of [950, 1_050, 1_300]) {
      const { cluster, client, declare, publish, pass, record, drain } = await open(mode)
      const commit = () => mode === 'tx.select' && client.send(1, { kind: 'tx.commit' })
      await declare('other')
      publish('other', 60_000)
      commit()
      await client.all()
      await declare('q', WHEN_EMPTY)
      // The schedule reports at 1,000 ms, and the deletion follows 100 ms later. The publisher's node misses the latter.
      for (let passed = 0; passed < afterMs; passed += 50) {
        cluster.node('a').metadata.isLagging = passed >= 1_050
        await cluster.pass(50)
      }

      publish('q', 3_000)
      commit()
      await cluster.quiet()
      cluster.node('a').metadata.isLagging = false
      await pass(3_500)

      const [answer] = await client.kinds() // An unroutable message is returned first.
      const isConfirmed = answer === 'basic.ack' || answer === 'tx.commit-ok'
      if (isConfirmed) expect(record('q') && (await drain('q')), `after ${afterMs} ms`).toBe(1)
      outcomes.add(isConfirmed)
    }
    expect(outcomes, 'some publishes came in time, and some too late').toEqual(new Set([true, false]))
  })
})

describe('the announcement (EXPIRY-12)', () => {
  test('does not wait for a queue that is down, which keeps the message after its return', async () => {
    const { cluster, client, declare, publish, pass, record, drain } = await open()
    await declare('q', { ...WHEN_EMPTY, 'x-expires': 20_000, 'x-quorum-initial-group-size': 1 })
    await cluster.stopApp('b')
    expect(record('q').state).toBe('down')

    publish('q', 25_000)
    await pass(500)
    expect(await client.kinds()).toEqual(['basic.ack'])

    await cluster.startApp('b')
    await cluster.pass(25_000)
    expect(await drain('q')).toBe(1)
  })

  test('is not repeated after the application has stopped', async () => {
    const { cluster, declare, publish, record } = await open()
    await declare('q', WHEN_EMPTY)
    publish('q', 600_000)
    await cluster.quiet()
    const { schedule } = cluster.node('c').broker.services
    const announced = vi.fn()

    await cluster.stopApp('c')
    schedule.announce([record('q')], announced)
    await cluster.pass(70_000)

    expect(announced).not.toHaveBeenCalled()
  })

  test('is shared by the messages of a burst', async () => {
    const { cluster, client, declare, publish } = await open()
    await declare('q', WHEN_EMPTY)
    publish('q', 60_000)
    await client.all()
    const barriers = vi.spyOn(cluster.node('b').metadata, 'barrier')

    for (let sent = 0; sent < 500; sent += 1) publish('q', 60_000)

    expect((await client.all()).at(-1).method).toMatchObject({ kind: 'basic.ack', deliveryTag: 501 })
    expect(barriers.mock.calls.length).toBeLessThan(10)
  })

  test('is repeated for a message that was stored while it was under way', async () => {
    const { cluster, client, declare, publish } = await open()
    await declare('q', WHEN_EMPTY)
    const answers = []
    vi.spyOn(cluster.node('b').metadata, 'barrier').mockImplementation((done) => void answers.push(done))
    for (const _message of [1, 2]) {
      publish('q', 60_000)
      await cluster.quiet()
    }

    for (const deliveryTag of [1, 2]) {
      answers.shift()()
      expect(await client.all()).toMatchObject([{ method: { kind: 'basic.ack', deliveryTag } }])
    }
  })

  test("does not wait while the schedule's leader builds its index", async () => {
    const { cluster, declare, publish, record } = await open()
    await declare('q', WHEN_EMPTY)
    publish('q', 60_000)
    await cluster.quiet()
    await cluster.commit({ kind: 'transferLeader', uid: record('q').uid, to: 'a' })
    await cluster.pass(500)
    expect([record('q').leader, record(SCHEDULE_QUEUE).leader]).toEqual(['a', 'a'])
    const scan = vi.spyOn(ScheduleIndex.prototype, 'catchUp').mockImplementation(() => {})
    const { schedule } = cluster.node('c').broker.services
    const announced = vi.fn()

    schedule.askSchedule(record('q'), () => {})
    schedule.announce([record('q')], announced)
    await cluster.quiet()
    scan.mockRestore()

    expect(announced.mock.calls).toEqual([[undefined]])
  })

  test('goes to a queue that has expired and was declared again before the commit', async () => {
    const { client, declare, publish, pass, record, drain } = await open('tx.select')
    await declare('q', WHEN_EMPTY)
    publish('q', 5_000)
    await pass(1_500)
    expect(record('q')).toBeUndefined()
    await declare('q', WHEN_EMPTY)

    client.send(1, { kind: 'tx.commit' })

    expect(await client.kinds()).toEqual(['tx.commit-ok'])
    await pass(5_500)
    expect(await drain('q')).toBe(1)
  })
})

describe('a waiting message (HELD-1)', () => {
  test('keeps its address in another cluster, although its uids stand for other queues there', async () => {
    const [source, target] = [await open(), await open()]
    for (const name of ['q', 'other']) await source.declare(name)
    for (const name of ['other', 'q']) await target.declare(name)
    for (const { publish, client } of [source, target]) {
      publish('q', 1_000)
      await client.all()
    }
    const { uid } = source.record(SCHEDULE_QUEUE)
    expect([target.record(SCHEDULE_QUEUE).uid, target.record('other').uid]).toEqual([uid, source.record('q').uid])

    // A restore copies the stored record in the same way.
    const peek = source.cluster.node('a').directory.localQueue(uid).peek()
    const { dispatcher } = target.cluster.node('a').directory
    peek.read(peek.near(0, false, 1)[0], ({ source: stored, recordStart, contentEnd }) => {
      const message = new MessageRef()
      message.read(Buffer.from(stored.subarray(recordStart, contentEnd)), 0, contentEnd - recordStart)
      dispatcher.publish([target.cluster.node('a').directory.localHandle(uid)], 1, message, undefined, 0)
    })
    await target.pass(1_500)

    expect([await target.drain('q'), await target.drain('other')]).toEqual([2, 0])
  })

  test('ignores the uids that its publisher states, and arrives without any', async () => {
    const { cluster, client, declare, publish, pass, record, rename, drain } = await open()
    for (const name of ['q', 'other']) await declare(name)
    await rename('other', 'renamed')
    publish('q', 100)
    await client.all()

    publish('q', 100, { 'x-deliver-at.queues': [record(SCHEDULE_QUEUE).uid, record('renamed').uid] })
    await pass(300)

    expect(await drain('renamed')).toBe(0)
    const consumer = await cluster.open('c')
    await consumer.channel(1)
    await consumer.call(1, consumeOf('q', 'q', { noAck: true }))
    const names = (await consumer.all()).map(({ properties }) => properties.headers.map(({ name }) => name))
    expect(names.length).toBe(2)
    expect(names.flat().filter((name) => name.startsWith('x-deliver-at'))).toEqual([])
  })

  test('follows its queues through renames, although another queue takes the old name', async () => {
    const { declare, publish, pass, rename, drain } = await open()
    for (const name of ['q', 'copied']) await declare(name)
    publish('q', 1_000, { CC: ['copied'] })
    await pass(100)

    await rename('q', 'renamed')
    await rename('copied', 'renamed-copy')
    await declare('q')
    await pass(1_000)

    expect([await drain('renamed'), await drain('renamed-copy'), await drain('q')]).toEqual([1, 1, 0])
  })

  test('goes to a queue that was deleted and declared again', async () => {
    const { client, declare, publish, pass, drain } = await open()
    await declare('q')
    publish('q', 1_000)
    await client.all()

    await client.call(1, { kind: 'queue.delete', queue: 'q', ifUnused: false, ifEmpty: false, noWait: false })
    await declare('q')
    await pass(1_100)

    expect(await drain('q')).toBe(1)
  })
})
