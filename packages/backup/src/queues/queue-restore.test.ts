import { contentRoutingKey } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { headHiddenKeys, type MessageRef, NO_TTL } from '@warren/kernel'
import { COMMIT_QUEUE } from '@warren/model'
import { MESSAGE_REDELIVERED } from '@warren/queue'
import { expect, test } from 'vitest'
import { NOTES } from '../../../broker/src/queues/records/notes/note-kinds.ts'
import { FakeNotes } from '../../../broker/test-support/queue-fakes.ts'
import { headAndContent } from '../../../broker/test-support/wire-records.ts'
import { messageOf } from '../../test-support/backup-fakes.ts'
import type { MessageEntry } from './message-entry.ts'
import { QueueRestore } from './queue-restore.ts'

const KEY = `${NOTES.restoreProgress}id`
const NEVER = Number.POSITIVE_INFINITY
const CLOCK = new ManualTime()
const WALL_MS = CLOCK.wallMs()

/** Without a name, the entry has no message. */
function entry(name: string | undefined, fields: Partial<MessageEntry> = {}): MessageEntry {
  const record = name === undefined ? undefined : headAndContent(messageOf(name))
  return { record, isRedelivered: false, queueTtlMs: NEVER, details: {}, ...fields }
}

/** A queue whose next index is 10. `events` has the calls that change it, in order. */
function setUp({ name = 'q', settings = {}, transactions = undefined, retained = undefined } = {}) {
  const events: string[] = []
  const messages: { ttlMs: number; ageMs: number; isPersistent: boolean; isMarked: boolean; meta: number }[] = []
  const ids: object[] = []
  const notes = new FakeNotes()
  const queue = {
    record: { name, settings: { type: 'classic', ...settings }, syncSet: ['a'], mirrors: [], parted: [] },
    notes,
    nextIndex: 10,
    isClosed: false,
    note: (key: string, text: string) => {
      notes.set(key, text)
      events.push(key === KEY ? `progress ${text}` : `${key}: ${text}`)
    },
    annotate: (index: number, map: Buffer) => events.push(`annotate ${index} ${map}`),
  }
  const sink = {
    queue,
    renewLease: () => events.push('renew'),
    withholdBatch: () => {
      events.push('withhold')
      return { release: () => events.push('release') }
    },
    restoreId: (exchange: string, id: object) => ids.push({ exchange, ...id }),
    skipIndex: () => events.push(`skip ${queue.nextIndex++}`),
    admit: (_: number, isMarked: boolean) => isMarked,
    restoreHistory: () => {},
  }
  const sync = { isSafe: () => true }
  const directory = {
    noteSafely: (_: unknown, [key, text]: string[], done: (isSafe: boolean) => void) => {
      notes.set(key, text)
      events.push(`sync ${text}`)
      done(sync.isSafe())
    },
    enqueueRestored: (isMarked: boolean, message: MessageRef, meta: number) => {
      const { ttlMs, isPersistent, source, contentStart } = message
      messages.push({ ttlMs, ageMs: WALL_MS - message.arrivalAt(WALL_MS), isPersistent, isMarked, meta })
      events.push(`enqueue ${queue.nextIndex++} ${contentRoutingKey(source, contentStart)}`)
    },
  }
  const index = retained && { queue, indexedTo: 9, catchUp: (done) => done(true), ...retained }
  const restore = new QueueRestore(sink, 'id', {
    directory,
    clock: CLOCK,
    transactions,
    retained: index,
  })
  return { restore, queue, notes, events, messages, ids, sync, directory }
}

const only = (events: readonly string[], pattern: RegExp): string[] => events.filter((event) => pattern.test(event))

test('a batch follows its note, and is withheld and unfinished until it is safe (RESTORE-1, RESTORE-2, RESTORE-4)', async () => {
  const { restore, events } = setUp()
  expect(await restore.write(0, [entry('a'), entry(undefined), entry('b')])).toEqual({ skipped: 0, outdated: 0 })
  expect(events).toEqual([
    'renew',
    'withhold',
    'progress 0 10 3',
    'enqueue 10 a',
    'skip 11',
    'enqueue 12 b',
    'sync 0 10 3',
    'progress 3 0 0',
    'release',
  ])
})

test.each([
  ['the queue has some of them', '6 0 0', 1, ['enqueue 10 c'], '7 0 0'],
  ['the queue has missed the note of the earlier ones', '1 0 0', 0, ['enqueue 10 a', 'enqueue 12 c'], '7 0 0'],
  ['an earlier leader has written some of them', '4 8 2', 1, ['enqueue 10 c'], '7 0 0'],
])('entries 4 to 6 are written once if %s', async (_, before, skipped, enqueued, after) => {
  const { restore, notes, events } = setUp()
  notes.set(KEY, before)
  expect(await restore.write(4, [entry('a'), entry(undefined), entry('c')])).toEqual({ skipped, outdated: 0 })
  expect([only(events, /^enqueue/), notes.get(KEY)]).toEqual([enqueued, after])
})

test('entries that the queue has only renew its lease', async () => {
  const { restore, notes, events } = setUp()
  notes.set(KEY, '5 0 0')
  expect([await restore.write(0, [entry('a')]), events]).toEqual([{ skipped: 1 }, ['renew']])
})

test('a batch that is not safe has an unknown outcome, and no other begins before it is safe (RESTORE-2)', async () => {
  const { restore, notes, events, sync } = setUp()
  sync.isSafe = () => false
  expect([await restore.write(0, [entry('a')]), events.splice(0).at(-1)]).toEqual([undefined, 'release'])
  expect([await restore.write(1, [entry('b')]), events, notes.get(KEY)]).toEqual([undefined, ['sync 0 10 1'], '0 10 1'])
})

test('a batch is not finished if the queue closes while it becomes safe', async () => {
  const { restore, queue, notes, sync } = setUp()
  sync.isSafe = () => Object.assign(queue, { isClosed: true }).isClosed
  expect([await restore.write(0, [entry('a')]), notes.get(KEY)]).toEqual([undefined, '0 10 1'])
})

test('a late answer does not overwrite the progress of a repeated request', async () => {
  const { restore, notes, sync } = setUp()
  sync.isSafe = () => notes.set(KEY, '1 11 5').has(KEY)
  expect([await restore.write(0, [entry('a')]), notes.get(KEY)]).toEqual([{ skipped: 0, outdated: 0 }, '1 11 5'])
})

test.each([
  ['the queue is closed', {}, { isClosed: true }],
  ['too few replicas are in sync', { settings: { mirroring: { minInSync: 2 } } }, {}],
  ['the transactions are not loaded', { transactions: { isLoaded: false } }, {}],
  ['the retained messages cannot be indexed', { retained: { catchUp: (done) => done(false) } }, {}],
])('nothing is written while %s', async (_, options, state) => {
  const { restore, queue, events } = setUp(options)
  Object.assign(queue, state)
  expect([await restore.write(0, [entry('a')]), events]).toEqual([undefined, []])
})

test('a claim keeps the progress, and fails on a closed queue', async () => {
  const { restore, queue, notes, events } = setUp()
  const outcomes = [await restore.claim()]
  notes.set(KEY, '5 0 0')
  outcomes.push(await restore.claim())
  queue.isClosed = true
  outcomes.push(await restore.claim())
  expect([outcomes, events]).toEqual([
    [true, true, false],
    ['sync 0 0 0', 'sync 5 0 0'],
  ])
})

test('an outdated retained message takes its index and is counted, and the written indexes are noted', async () => {
  const { restore, queue, events } = setUp({ retained: { lastIndexOf: (topic) => (topic === 'old' ? 5 : undefined) } })
  Object.assign(queue, { lastIndex: 9, peek: () => ({ near: () => [] }) })
  expect(await restore.write(0, [entry('old'), entry(undefined), entry('new')])).toEqual({ skipped: 0, outdated: 1 })
  expect(only(events, /^(enqueue|skip|restored)/)).toEqual([
    'skip 10',
    'skip 11',
    'enqueue 12 new',
    'restored id 10: 13',
  ])
})

test('no retained message is written while a newer one is paged out', async () => {
  const { restore, queue, events } = setUp({ retained: {} })
  Object.assign(queue, { lastIndex: 10, peek: () => ({ near: () => [10], read: () => {} }) })
  expect([await restore.write(0, [entry('a')]), events]).toEqual([undefined, ['renew']])
})

test('deduplication ids keep the time that they had left, and are sure if their message is gone', async () => {
  const { restore, ids } = setUp()
  const id = (leftMs: number | null) => ({ exchange: 'x', id: 'id', leftMs })
  await restore.write(0, [
    entry('a', { details: { ids: [id(null), id(0)] } }),
    entry(undefined, { details: { ids: [id(500)] } }),
  ])
  expect(ids).toEqual([
    { exchange: 'x', id: 'id', index: 10, untilMs: NEVER, isTransient: true, isSure: false },
    { exchange: 'x', id: 'id', index: 10, untilMs: 0, isTransient: true, isSure: false },
    { exchange: 'x', id: 'id', index: 11, untilMs: WALL_MS + 500, isTransient: false, isSure: true },
  ])
})

test.each([
  [
    'a transactional exchange',
    { isLoaded: true, restore: (_, index) => index !== 12 },
    [`${NOTES.restoredTargets}10: ["q"]`, 'skip 12'],
  ],
  ['an ordinary queue', undefined, []],
])('targets are noted, and messages refused, only for transactions: %s', async (_, transactions, expected) => {
  const { restore, events } = setUp({ transactions })
  await restore.write(0, [entry('a', { details: { targets: ['q'] } }), entry('b'), entry('c')])
  expect(only(events, /^(transaction|skip)/)).toEqual(expected)
})

test("a message keeps its consumers' annotations", async () => {
  const { restore, events } = setUp()
  await restore.write(0, [entry('a', { details: { annotations: btoa('map') } })])
  expect(only(events, /^(enqueue|annotate)/)).toEqual(['enqueue 10 a', 'annotate 10 map'])
})

test.each([
  ['q', true, true],
  ['q', false, false],
  [COMMIT_QUEUE, true, false],
])(
  'a message is marked as redelivered as before, except in an internal queue: %s, %s',
  async (name, before, isMarked) => {
    const { restore, messages } = setUp({ name })
    await restore.write(0, [entry('a', { isRedelivered: before })])
    expect(messages).toMatchObject([{ isMarked, meta: isMarked ? MESSAGE_REDELIVERED : 0 }])
  },
)

test.each([
  ['classic', false],
  ['quorum', true],
])('a transient message becomes persistent only in a queue that is always durable: %s', async (type, isPersistent) => {
  const { restore, messages } = setUp({ settings: { type } })
  await restore.write(0, [entry('a')])
  expect(messages).toMatchObject([{ isPersistent }])
})

test.each([
  ['the same queue TTL', NO_TTL, 1000, 1000, { ttlMs: NO_TTL, ageMs: 600 }],
  ['a longer queue TTL', NO_TTL, 1000, 5000, { ttlMs: 1000, ageMs: 600 }],
  ['no queue TTL any more', NO_TTL, 1000, undefined, { ttlMs: 1000, ageMs: 600 }],
  ['a shorter queue TTL', NO_TTL, 1000, 700, { ttlMs: NO_TTL, ageMs: 300 }],
  ['a queue TTL shorter than the time left', NO_TTL, 1000, 100, { ttlMs: NO_TTL, ageMs: 0 }],
  ['its own TTL below both queue TTLs', 800, 1000, 900, { ttlMs: 800, ageMs: 600 }],
])(
  'a message that was 600 ms old keeps the time that it had left, with %s',
  async (_, own, former, present, expected) => {
    const { restore, messages } = setUp({ settings: { messageTtlMs: present } })
    const message = messageOf('a', own)
    message.waited(600)
    await restore.write(0, [entry('a', { record: headAndContent(message), queueTtlMs: former })])
    expect(messages).toMatchObject([expected])
  },
)

test('a message with an arrival time instead of an age keeps it under a shorter queue TTL', async () => {
  const { restore, messages } = setUp({ settings: { messageTtlMs: 700 } })
  const record = headAndContent(messageOf('a'))
  messageOf('a').writeArrived(record, 0, WALL_MS - 600)
  await restore.write(0, [entry('a', { record, queueTtlMs: 1000 })])
  expect(messages).toMatchObject([{ ageMs: 600 }])
})

test('a message keeps all its BCC keys in a long head', async () => {
  const { restore, directory } = setUp()
  const keys = [...'abc'].map((letter) => letter.repeat(100))
  const message = messageOf('key')
  message.hideKeys(keys)
  const restored: string[] = []
  directory.enqueueRestored = (_, each) => restored.push(...headHiddenKeys(headAndContent(each), 0))

  await restore.write(0, [entry('key', { record: headAndContent(message) })])

  expect(restored).toEqual(keys)
})
