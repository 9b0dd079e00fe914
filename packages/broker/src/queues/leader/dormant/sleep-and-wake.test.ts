import { describe, expect, test, vi } from 'vitest'
import { answer, consume, TestSink, VHOST } from '../../../../test-support/queue-cluster.ts'
import { A, B, recordWith } from '../../../../test-support/queue-fakes.ts'
import { sleepingQueue, WITH_ID } from '../../../../test-support/sleeping-queue.ts'
import { NOTES } from '../../records/notes/note-kinds.ts'
import { canSleep } from './dormant-state.ts'

const QUORUM = { 'x-queue-type': 'quorum' }
const GROUPED = { 'x-message-group-key': 'group' }
const DEDUPLICATING = { 'x-message-deduplication': true }

function figuresOf(queue) {
  const { uid, deduplicationFacts, lacksConsumerCredit } = queue
  return {
    uid,
    deduplicationFacts,
    lacksConsumerCredit,
    ...queue.numbers(),
    ...queue.contents(),
    ...queue.replication(),
  }
}

describe('DORMANT-1', () => {
  const nothing = () => {}
  const publishOne = ({ publish }) => publish('m')
  const publishUrgent = ({ publish }) => publish('m', { properties: { priority: 9 } })
  async function requeueOne({ publish, cluster, handle }) {
    await publish('m')
    handle.settle((await cluster.take(handle)).index, 'requeue')
  }

  test.each([
    ['an empty queue with groups sleeps', GROUPED, nothing, true],
    ['a queue with grouped messages stays open', GROUPED, publishOne, false],
    ['a quorum queue with a plain message sleeps', QUORUM, publishOne, true],
    ['a quorum queue with a requeued message stays open', QUORUM, requeueOne, false],
    ['a quorum queue with strict priorities sleeps', QUORUM, publishUrgent, true],
    ['a classic queue with priorities sleeps', { 'x-max-priority': 9 }, publishUrgent, true],
    [
      'a queue with a part of a commit stays open',
      {},
      ({ handle }) => handle.commits.note(`${NOTES.commitChunk}c 0`, '{}'),
      false,
    ],
    [
      'a queue that withholds a commit stays open',
      {},
      ({ handle }) => handle.commits.withholdFrom(handle.commits.nextIndex),
      false,
    ],
    ['a blocked queue stays open', {}, ({ handle }) => handle.awake().pump.sliced.block(), false],
  ])('%s', async (_, table, prepare, isDormant) => {
    const queue = await sleepingQueue(table)
    queue.handle.awake()
    await prepare(queue)

    await queue.idle()

    expect(queue.isDormant()).toBe(isDormant)
  })

  test('a queue that has fallen asleep frees its memory, and its open form is closed', async () => {
    const { handle, directory, idle, publish } = await sleepingQueue()
    const account = directory.account.ofVhost(VHOST)
    const open = handle.awake()
    await publish('m')
    expect(account.bytesOf('queue')).toBeGreaterThan(0)
    expect(directory.dormant.size).toBe(0)

    await idle()
    expect(account.bytesOf('queue')).toBe(0)
    expect(open).toMatchObject({ isClosed: true, readyCount: 0 })
    expect(directory.dormant.counts).toMatchObject({ sleeps: 1, wakes: 1, recovered: 0 })
  })
})

describe('DORMANT-2', () => {
  test.each([true, false])(
    'a used queue reports the same figures open, dormant and woken (durable: %s)',
    async (durable) => {
      const table = { ...DEDUPLICATING, 'x-max-length': 2, 'x-overflow': 'reject-publish' }
      const { cluster, handle, publish, idle, observe, isDormant, directory } = await sleepingQueue(table, { durable })
      await publish('consumed')
      await cluster.pass(5)
      await cluster.take(handle, true)
      await publish('head', { properties: { ...WITH_ID.properties, timestamp: 77n } })
      await publish('duplicate', WITH_ID)
      await publish('transient', { persistent: false })
      await publish('refused')
      const figures = figuresOf(observe())
      expect(figures).toMatchObject({
        refused: 1,
        duplicates: 1,
        headTimestamp: 77,
        deduplicationFacts: { idsRemembered: 1 },
      })

      await idle()
      expect(figuresOf(observe()), 'dormant').toEqual(figures)
      expect(isDormant()).toBe(true)
      expect(directory.dormantTotals).toMatchObject({ messages: 2, bytes: 64 })
      expect(directory.dormantTotals.idBytes).toBeGreaterThan(0)

      handle.awake()
      expect(figuresOf(observe()), 'woken').toEqual(figures)
      expect(directory.counts, 'no publish counts twice').toMatchObject({ pastPublished: 0, pastDiskWrites: 0 })
    },
  )

  test.each([{}, DEDUPLICATING])('an unused queue with %j reports the same figures dormant and open', async (table) => {
    const { handle, observe } = await sleepingQueue(table)
    const figures = figuresOf(observe())

    handle.awake()

    expect(figuresOf(observe())).toStrictEqual(figures)
  })

  test('a woken queue reuses no index, and still counts failed deliveries', async () => {
    const { handle, publish, idle, isDormant } = await sleepingQueue()
    const sink = new TestSink()
    consume(handle, sink, { noAck: true, usesCredit: true })
    await publish('m')
    sink.handle.cancel(() => {})

    await idle()

    expect(isDormant()).toBe(true)
    expect(handle.awake().nextIndex).toBeGreaterThan(sink.indexes[0])
    expect(handle.awake().machine.returns.countsFailures).toBe(true)
  })
})

describe('a dormant queue', () => {
  test('reports its statistics and consumers without waking', async () => {
    const { handle, publish, isDormant } = await sleepingQueue()
    const [result, done] = answer()
    await publish('m')

    handle.statistics(done)
    expect(result.value.messagesReady).toBe(1)

    handle.consumers(done)
    expect(result.value).toEqual([])
    expect(isDormant()).toBe(true)
  })

  test('applies a policy that it has received while empty, and wakes for the next one', async () => {
    const { handle, publish, setPolicy, isDormant } = await sleepingQueue()
    await setPolicy({ 'max-length': 5 })
    await publish('m')
    expect(handle.dormant.record.settings.messagesMax).toBe(5)

    await setPolicy({ 'max-length': 6 })
    expect(isDormant()).toBe(false)
    expect(handle.record.settings.messagesMax).toBe(6)
  })

  test('logs a shared message only if it is persistent and the queue is durable', async () => {
    const { cluster, uid, idle } = await sleepingQueue({}, { durable: false })
    const durableUids = [await cluster.declare('one', A), await cluster.declare('two', A)]
    const handles = [uid, ...durableUids].map((each) => cluster.handle(A, each))
    for (const persistent of [true, false]) cluster.publish(A, handles, 'm', { persistent })
    expect(handles.map((handle) => handle.numbers().diskWrites)).toEqual([0, 1, 1])

    await idle()
    await cluster.boot(A, cluster.node(A).disk)
    await cluster.quiet()
    expect(durableUids.map((each) => cluster.handle(A, each).readyCount)).toEqual([1, 1])
  })

  test.each([
    [1, true, 1],
    [1, false, 0],
    [0, true, 0],
  ])(
    'wakes for its deletion only to report messages to a backup (%i messages, backup: %s)',
    async (count, isWatched, reportCount) => {
      const { cluster, uid, publish, directory } = await sleepingQueue()
      const listener = vi.fn()
      if (count > 0) await publish('m')
      if (isWatched) directory.departureListeners.push(listener)

      await cluster.commit({ kind: 'deleteQueue', vhost: VHOST, name: 'q', uid, force: false })

      expect(listener).toHaveBeenCalledTimes(reportCount)
      expect(directory.dormant.counts.wakes).toBe(reportCount)
      expect(directory.stored.bytesOf(uid)).toBe(0)
    },
  )

  test.each([
    ['dormant', () => {}],
    ['open', (handle) => handle.awake()],
  ])('lets a protocol discard only its own messages, like an open queue (%s)', async (_, prepare) => {
    const { cluster, handle, publish, directory, observe } = await sleepingQueue()
    directory.extensionHook.listener = { discards: (vhost) => vhost === VHOST }
    prepare(handle)

    await publish('discarded', { extension: 'will' })
    await publish('plain')

    expect(await cluster.texts(handle, 2)).toEqual(['plain', ''])
    expect(observe().numbers().refused).toBe(0)
  })
})

test('a queue remembers the publishes of another node while it sleeps', async () => {
  const { handle, idle, isDormant } = await sleepingQueue()
  handle.awake().notes.producers.admit(B, 1).take(7, false)

  await idle()

  expect(isDormant()).toBe(true)
  expect(handle.awake().notes.producers.find(B, 1).highest).toBe(7)
})

test('a queue that has been open takes plain messages without waking again', async () => {
  const { handle, idle, publish, isDormant } = await sleepingQueue()
  handle.awake()
  await idle()

  await publish('m')

  expect(isDormant()).toBe(true)
})

test.each([
  [0, true],
  [9, false],
])('a queue with two priorities and a message of priority %i can sleep: %s', async (priority, sleeps) => {
  const { handle, publish } = await sleepingQueue(QUORUM)
  const queue = handle.awake()
  queue.update(recordWith({ settings: { hasStrictPriorities: undefined } }, queue.record))

  await publish('m', { properties: { priority } })

  expect(canSleep(queue)).toBe(sleeps)
})

test('a queue with thousands of notes stays open', async () => {
  const { handle, idle, isDormant } = await sleepingQueue({}, { durable: false })
  for (let id = 0; id < 2_000; id += 1) handle.awake().note(NOTES.mqttIncoming + id, 'id')

  await idle()

  expect(isDormant()).toBe(false)
})

test('BACKLOG-1: a queue that becomes a quorum queue stays awake while it has an unlogged message', async () => {
  const { handle, publish, idle, isDormant } = await sleepingQueue()
  const queue = handle.awake()
  await publish('transient', { persistent: false })

  // Without a metadata event, nothing writes the message to the log.
  queue.update(recordWith({ settings: { type: 'quorum', hasStrictPriorities: true } }, queue.record))
  await idle()
  expect(isDormant()).toBe(false)

  queue.purge(() => {})
  await publish('logged')
  await idle()
  expect(isDormant(), 'with only logged messages').toBe(true)
})
