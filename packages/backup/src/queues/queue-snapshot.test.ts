import { NOTES, SEQUENCE_SCOPE, Turn } from '@warren/broker'
import { ByteWriter, contentRoutingKey, encodeContent } from '@warren/codec'
import { ManualTime, promisesSettled } from '@warren/fakes'
import { contentStartOf, fail, headArrival, MessageRef, NO_TTL } from '@warren/kernel'
import { COMMIT_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { FakeNotes } from '../../../broker/test-support/queue-fakes.ts'
import { readEntries } from './message-entry.ts'
import { PAGE_BYTES, QueueSnapshot } from './queue-snapshot.ts'

const ARRIVED_MS = 7_000
const SEALED_MS = 10_000
const METADATA = { queueByUid: (uid: number) => ({ name: `q${uid}` }) }

/** The routing key is the index. */
function recordOf(index: number, bodyBytes: number): Buffer {
  const writer = new ByteWriter()
  encodeContent({ exchange: '', routingKey: String(index), properties: {}, body: Buffer.alloc(bodyBytes) }, writer)
  const message = new MessageRef()
  message.begin(writer.buffer, 0, writer.length, true, bodyBytes, 0, NO_TTL)
  const record = Buffer.alloc(message.recordBytes)
  message.writeArrived(record, 0, ARRIVED_MS)
  return record
}

/** The position of a message is its index. */
class FakeMessageLog {
  readonly retained: number[] = []
  readonly pagedOut = new Set<number>()
  readonly damage = new Set<number>()
  readonly paging = {
    singlePass: () => {
      const visited: number[] = []
      return {
        visit: (position) => visited.push(position),
        pageOutPassed: () => {
          for (const position of visited.splice(0)) this.pagedOut.add(position)
        },
      }
    },
  }
  readonly buffers = { take: (bytes: number) => Buffer.alloc(bytes), unpin() {} }
  bodyBytes = 10
  located = undefined

  retain(position: number): void {
    this.retained.push(position)
  }

  release(position: number): void {
    if (!this.retained.includes(position)) throw new Error('the message is not retained')
    this.retained.splice(this.retained.indexOf(position), 1)
  }

  isInMemory(position: number): boolean {
    return position > 0 && !this.pagedOut.has(position)
  }

  fetch(position: number, done: () => void): void {
    this.pagedOut.delete(position)
    queueMicrotask(done)
  }

  locate(position: number): void {
    if (!this.isInMemory(position)) throw new Error('the message is paged out')
    const buffer = recordOf(position, this.bodyBytes)
    this.located = { buffer, recordStart: 0, contentStart: contentStartOf(buffer, 0), contentEnd: buffer.length }
  }
}

/** A queue with the uid 9 and the messages 1 to `count`. */
function setUp(count: number, name = 'q') {
  const log = new FakeMessageLog()
  const stored = new Set(Array.from({ length: count }, (_, at) => at + 1))
  const notes = new FakeNotes()
  const queue = {
    uid: 9,
    record: { name },
    notes,
    lastIndex: count,
    ttlEras: { ttlOf: () => 5_000 },
    departures: { hasUnreportedDepartures: false },
    holds: (index) => stored.has(index),
    positionOf: (index) => (stored.has(index) ? index : undefined),
  }
  const source = {
    queue,
    get liveCount() {
      return stored.size - this.deadLetterCount
    },
    liveBytes: 100,
    deadLetterCount: 0,
    indexesFrom: (from, max) => [...stored].filter((index) => index >= from).slice(0, max),
    isUndelivered: queue.holds,
    forEachDeadLetter() {},
    pendingIndexes: () => [],
    standingIds: () => [],
  }
  const snapshot = new QueueSnapshot(log)
  return {
    log,
    stored,
    notes,
    queue,
    source,
    snapshot,
    seal: () => snapshot.seal(source, SEALED_MS),
    leave(index: number, ending = 'acknowledged', isDeadLettering = false) {
      snapshot.left(queue, index, index, ending, isDeadLettering)
      stored.delete(index)
    },
    async read(after = 0, received = {}) {
      const page = await snapshot.read(after, received, METADATA)
      if (!page.ok) return page
      const entries = readEntries(page.value.bytes)
      const indexes = entries.map(
        ({ record }) => record && Number(contentRoutingKey(record, contentStartOf(record, 0))),
      )
      return { ...page.value, entries, indexes, details: entries.map(({ details }) => details) }
    },
  }
}

test.each([
  ['acknowledged', true, { messages: 1, ready: 1, readyBytes: 110 }, [{}]],
  ['rejected', false, { messages: 1, ready: 1, readyBytes: 110 }, [{}]],
  ['expired', true, { messages: 1, ready: 0, readyBytes: 100 }, [{ ending: 'expired' }]],
  ['expired', false, { messages: 0, isEmpty: true }, []],
])(
  'a message that is %s before the seal is kept if it may have moved: dead-lettering %s (SNAPSHOT-1)',
  async (ending, isDeadLettering, counts, details) => {
    const { leave, seal, read } = setUp(1)

    leave(1, ending, isDeadLettering)

    expect(seal()).toMatchObject(counts)
    expect((await read()).details).toEqual(details)
  },
)

test('messages that leave after the seal keep their place, and later arrivals are omitted (SNAPSHOT-2)', async () => {
  const { leave, seal, read, stored, log } = setUp(3)
  seal()

  stored.add(4).add(5)
  for (const index of [2, 2, 4]) leave(index, 'expired')

  const page = await read()
  expect(page).toMatchObject({ indexes: [1, 2, 3], messages: 3, omitted: 0, last: 3 })
  expect(page.entries.map(({ isRedelivered }) => isRedelivered)).toEqual([false, true, false])
  expect(log.retained).toEqual([2])
})

test('a page can be read again until the next one is read, which releases its messages', async () => {
  const { leave, seal, read, log } = setUp(4)
  seal()
  for (const index of [2, 3]) leave(index)
  await read()
  expect((await read()).indexes).toEqual([1, 2, 3, 4])

  expect((await read(2)).indexes).toEqual([3, 4])
  expect(log.retained).toEqual([3])

  expect((await read(4)).last).toBeUndefined()
  leave(4)
  expect(log.retained).toEqual([])
})

test('a page ends with the entry that exceeds its size, and is paged out when the next one is read', async () => {
  const { seal, read, log } = setUp(3)
  log.bodyBytes = PAGE_BYTES / 2
  seal()

  expect((await read()).last).toBe(2)
  expect((await read(2)).indexes).toEqual([3])
  expect([...log.pagedOut]).toEqual([1, 2])
})

test('an unsealed snapshot cannot be read', async () => {
  expect((await setUp(1).read()).ok).toBe(false)
})

test('a message that is damaged on disk fails the read', async () => {
  const { seal, read, log } = setUp(1)
  seal()
  log.pagedOut.add(1)
  log.damage.add(1)

  expect(await read()).toEqual(fail('a message is damaged on disk'))
})

/** A read of two messages waits for the disk to return the second. */
function waitingForDisk() {
  const world = setUp(2)
  world.seal()
  world.log.pagedOut.add(2)
  return { ...world, reading: world.read() }
}

test('a read fails if the snapshot is closed while it waits for the disk', async () => {
  const { snapshot, reading } = waitingForDisk()

  snapshot.close(new Turn(new ManualTime()))

  expect(await reading).toEqual(fail('its snapshot was released'))
})

test('a message that is dropped as damaged during a read counts neither as read nor as omitted', async () => {
  const { leave, reading } = waitingForDisk()

  leave(2, 'damaged')

  expect(await reading).toMatchObject({ indexes: [1], messages: 1, omitted: 0 })
})

test('a read waits for the messages of a queue that leaves the node meanwhile', async () => {
  const { stored, queue, leave, reading } = waitingForDisk()
  const reported = Promise.withResolvers()
  stored.clear()
  queue.departures = { hasUnreportedDepartures: true, whenDeparturesReported: (done) => reported.promise.then(done) }
  await promisesSettled()

  leave(2)
  reported.resolve()

  expect((await reading).indexes).toEqual([1, 2])
})

test('a repeated request does not corrupt the page of one that waits for the disk', async () => {
  const { seal, read, log } = setUp(2)
  seal()
  await read() // Later reads may reuse the memory of this page.
  log.pagedOut.add(2)

  const pages = await Promise.all([read(), read()])

  expect(pages).toMatchObject([{ indexes: [1, 2] }, { indexes: [1, 2] }])
})

test.each([
  ['q', 'age', SEALED_MS - ARRIVED_MS],
  ['amq.delayed.x', 'arrival time', ARRIVED_MS],
])('a message in %s is stored with its %s', async (name, _, expected) => {
  const { seal, read } = setUp(1, name)
  seal()

  expect(headArrival((await read()).entries[0].record, 0)).toBe(expected)
})

test.each([
  ['2', { returns: 2 }],
  [`0 ${SEALED_MS + 250} 7`, { delay: { ms: 250, group: 7 } }],
  [`1 ${SEALED_MS} 7`, { returns: 1 }],
])('a requeued message with the note "%s" is redelivered with %o', async (text, details) => {
  const { notes, seal, read } = setUp(1)
  notes.set(`${NOTES.returns}1`, text)
  seal()

  const [entry] = (await read()).entries

  expect(entry.details).toEqual(details)
  expect(entry.isRedelivered).toBe(true)
})

test('a message that waits to be dead-lettered keeps its reason and annotations, and is not ready', async () => {
  const { notes, source, seal, read } = setUp(2)
  // The AMQP 1.0 map { 'x-a': true }.
  const annotations = Buffer.from('\xc1\x07\x02\xa3\x03x-a\x41', 'latin1').toString('base64')
  notes.set(`${NOTES.annotations}1`, annotations)
  Object.assign(source, { deadLetterCount: 1, forEachDeadLetter: (take) => take(1, 'rejected') })

  expect(seal()).toMatchObject({ messages: 2, ready: 1 })
  expect((await read()).details).toEqual([{ ending: 'rejected', annotations }, {}])
})

const idOf = (index: number, untilMs = Number.POSITIVE_INFINITY, exchange = '') => ({
  exchange,
  id: `id${index}`,
  index,
  untilMs,
})

test.each([
  [SEALED_MS + 400, 400],
  [0, 0],
])('a deduplication id that is valid until %i has %i ms left', async (untilMs, leftMs) => {
  const { source, seal, read } = setUp(1)
  source.standingIds = () => [idOf(1), idOf(1, untilMs, 'x')]
  seal()

  expect((await read()).details).toEqual([
    {
      ids: [
        { exchange: '', id: 'id1', leftMs: null },
        { exchange: 'x', id: 'id1', leftMs },
      ],
    },
  ])
})

test.each([0, 1, 2, 3, 4])('the ids of consumed messages are entries of their own, from index %i on', async (after) => {
  const { source, stored, seal, read } = setUp(4)
  stored.clear()
  source.standingIds = () => [3, 1, 4, 2].map((index) => idOf(index))
  expect(seal().isEmpty).toBe(false)

  const page = await read(after)

  expect(page.details.map(({ ids }) => ids[0].id)).toEqual(['id1', 'id2', 'id3', 'id4'].slice(after))
  expect(page).toMatchObject({ messages: 0, omitted: 0 })
})

test.each([
  ['is deleted after the seal', ['plan', 'seal', 'forget']],
  ['is made after the seal', ['seal', 'plan']],
  ['is completed before the seal', ['plan', 'release', 'forget', 'seal']],
])('a transactional message names the targets that lack it if its plan %s', async (_, steps) => {
  const { notes, seal, leave, read } = setUp(2, 'amq.transactions.x')
  // Lineage 2 sends the messages 1 and 2, with the sequences 20 and 21, to the queues 5 and 6.
  const plan = () => notes.set(`${NOTES.releasePlan}20 2`, '[[1,5,6],[2,5,6]]')
  const actions = { plan, seal, forget: () => notes.clear(), release: () => leave(1) }
  for (const step of steps) actions[step]()

  const page = await read(0, { 5: { '9.2': { floor: 22, above: [] } }, 6: { '9.2': { floor: 21, above: [] } } })

  expect(page).toMatchObject({ indexes: [2], details: [{ targets: ['q6'] }], omitted: 1 })
})

test('the targets that an earlier restore has fixed are kept', async () => {
  const { notes, seal, read } = setUp(2, 'amq.transactions.x')
  notes.set(`${NOTES.restoredTargets}2`, '["orders"]')
  seal()

  expect((await read()).details).toEqual([{}, { targets: ['orders'] }])
})

test.each([
  [COMMIT_QUEUE, [2]],
  ['amq.transactions.x', [1, 2]],
])('only the commit queue omits undecided messages: %s', async (name, indexes) => {
  const { source, seal, read } = setUp(2, name)
  source.pendingIndexes = () => [1]
  seal()

  expect((await read()).indexes).toEqual(indexes)
})

test('a seal reports the sequences that the queue has received out of order', () => {
  const { notes, seal } = setUp(1)
  notes.set(`${NOTES.floor}4.1`, '20')
  notes.set(`${NOTES.id}0 ${SEQUENCE_SCOPE}4.1`, '1 - 23')

  expect(seal().received).toEqual({ '4.1': { floor: 20, above: [23] } })
})

test('a message without details takes no bytes for them', async () => {
  const { seal, read } = setUp(1)
  seal()

  expect((await read()).bytes.readUInt32BE(4), 'the length of the details').toBe(0)
})

test('the commit queue keeps the id of a message that is gone', async () => {
  const { source, stored, seal, read } = setUp(1, COMMIT_QUEUE)
  stored.clear()
  source.standingIds = () => [idOf(1)]
  seal()

  expect((await read()).details).toMatchObject([{ ids: [{ id: 'id1' }] }])
})

test('the pages of a queue share their memory, unless a page has grown large', async () => {
  const { seal, read, log } = setUp(3)
  seal()
  const memoryOf = async (after: number) => (await read(after)).bytes.buffer
  const first = await memoryOf(0)
  expect((await memoryOf(0)) === first).toBe(true)

  log.bodyBytes = 5 * PAGE_BYTES

  expect((await memoryOf(1)) === (await memoryOf(2))).toBe(false)
})

test('a snapshot with many retained messages releases them in slices', () => {
  const { snapshot, leave, log } = setUp(0)
  for (let index = 1; index <= 5_000; index += 1) leave(index)
  const time = new ManualTime()

  snapshot.close(Object.assign(new Turn(time), { sliceMessages: 1 }))
  expect(log.retained.length).toBeGreaterThan(0)

  while (time.step());
  expect(log.retained).toHaveLength(0)
})

test('a page of small messages has a limited number of entries', async () => {
  const { seal, read } = setUp(1_500)
  seal()

  const first = await read()
  const second = await read(first.last)

  expect(first.messages + second.messages).toBeLessThan(1_500)
  expect(second.indexes[0]).toBe(first.last + 1)
})

test('pages of small messages grow to 1,024 entries and no further', async () => {
  const { seal, read } = setUp(8_000)
  seal()

  const sizes: number[] = []
  for (let page = await read(); page.messages > 0; page = await read(page.last)) sizes.push(page.messages)

  expect(Math.max(...sizes)).toBe(1_024)
})
