import { ByteWriter } from '@warren/codec'
import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { chunkOf, messageOf } from '../../test-support/backup-fakes.ts'
import { answered, FakeCluster } from '../../test-support/fake-cluster.ts'
import { encodeHead, encodeRecord } from '../format/records.ts'
import { writeEntry } from '../queues/message-entry.ts'
import { restoreBackup } from './restore-backup.ts'

const MIB = 1024 ** 2
const EMPTY_TABLE = Buffer.alloc(4)
const HEADER = encodeRecord({ kind: 'header', id: 'id', createdMs: 5 })
const STATE = { firstOffset: 0, endOffset: 2, sequences: [], offsets: [], states: [] }
const LABEL = "queue 's' in vhost '/'"
const MOVED = `${LABEL} has other messages: the restored ones have new offsets, and stored offsets are skipped`

function queue(name: string, messages = 0, isStream = false, table = EMPTY_TABLE): Buffer {
  const facts = { durable: true, autoDelete: false, isStream, messages, ready: 0, readyBytes: 0 }
  return encodeRecord({ kind: 'queue', vhost: '/', name, ...facts }, table)
}

/** `idsOnly` further entries have no message. */
function entries(number: number, messages: number, idsOnly = 0): Buffer {
  const writer = new ByteWriter(256)
  for (let i = 0; i < messages + idsOnly; i += 1) {
    writeEntry(writer, i < messages ? messageOf('key') : undefined, false, Number.POSITIVE_INFINITY, undefined)
  }
  return encodeRecord({ kind: 'messages', queue: number }, writer.toBuffer())
}

const chunks = (...each: Buffer[]) => encodeRecord({ kind: 'messages', queue: 0 }, Buffer.concat(each))
const streamEnd = (state = STATE, number = 0) => encodeRecord({ kind: 'streamEnd', queue: number, state })
const definitions = (text: string) => encodeRecord({ kind: 'definitions' }, Buffer.from(text))
const end = (messages: number) => encodeRecord({ kind: 'end', messages })

function planOf(targetOf = ({ vhost, name }) => ({ vhost, name }), filter = async (document) => ok(document)) {
  return async () => ok({ targetOf, filter })
}

/** The cluster has the empty queues `p` and `q` and the stream `s`, with the uids 1 to 3. */
function setUp(stream = {}) {
  const cluster = new FakeCluster()
  for (const name of ['p', 'q']) cluster.declare(name)
  cluster.declare('s', { stream })
  Object.assign(cluster.answers, {
    inspect: () => answered({ messages: 0, bytes: 0, isClaimed: false }),
    write: () => answered({ skipped: 0, outdated: 0 }),
    writeStream: () => answered({ skipped: 0, isMoved: false }),
    finishStream: () => answered({ skipped: 0, isMoved: false, outdated: 0 }),
  })
  const progress: number[][] = []
  const restore = (records: readonly Buffer[], options = {}) => {
    const unread = [HEADER, ...records]
    return restoreBackup(cluster.service, {
      read: async () => unread.shift(),
      plan: planOf(),
      messageBytesMax: 1000,
      mayAppend: false,
      progress: (...counts) => progress.push(counts),
      ...options,
    })
  }
  const changes = () =>
    cluster.asked.filter(({ kind }) => kind !== 'inspect').map(({ kind, question }) => `${kind} ${question.uid}`)
  return { cluster, restore, progress, changes }
}

const TWO_QUEUES = [queue('p', 3), queue('q', 1), entries(0, 2, 1), entries(0, 1), entries(1, 1), end(4)]

test('all queues are claimed once before the first write, and each write names its first entry', async () => {
  const { cluster, restore, progress, changes } = setUp()
  cluster.answers.write = () => answered({ skipped: 1 })
  expect(await restore(TWO_QUEUES)).toEqual(
    ok({ id: 'id', createdMs: 5, queues: 2, messages: 4, skipped: 3, resumedQueues: 0, missing: [], warnings: [] }),
  )
  expect(changes()).toEqual(['claim 1', 'claim 2', 'write 1', 'write 1', 'write 2'])
  expect(cluster.questions('write').map(({ first }) => first)).toEqual([0, 3, 0])
  expect(progress).toEqual([2, 3, 4].map((read) => [read, 4]))
})

test('a dry run counts the messages and changes nothing', async () => {
  const { restore, changes } = setUp()
  const records = [queue('s', 2, true), queue('q', 1), chunks(chunkOf(0, 2)), streamEnd(), entries(1, 1), end(3)]
  const { value } = await restore(records, { isDryRun: true, mayAppend: true })
  expect([value.messages, value.warnings, changes()]).toEqual([3, [], []])
})

test('an unselected queue or stream is ignored', async () => {
  const { restore, changes } = setUp()
  const records = [queue('s', 2, true), queue('q', 1), chunks(chunkOf(0, 2)), streamEnd(), entries(1, 1), end(3)]
  const plan = planOf(({ vhost, name }) => (name === 'q' ? { vhost, name } : undefined))
  expect((await restore(records, { plan })).value).toMatchObject({ queues: 1, messages: 1 })
  expect(changes()).toEqual(['claim 2', 'write 2'])
})

test.each([
  [undefined, ['id#0', 'id']],
  ['again', ['id.again#0', 'id.again']],
])('the progress of a queue is stored under the restore id %s, and its number if it moves', async (restoreId, ids) => {
  const { cluster, restore } = setUp()
  await restore(TWO_QUEUES, { restoreId, plan: planOf(({ vhost }) => ({ vhost, name: 'q' })) })
  expect(cluster.questions('claim')).toEqual(ids.map((id) => ({ uid: 2, restore: id })))
})

test('a restore is refused if its plan fails', async () => {
  const { restore, changes } = setUp()
  expect(await restore(TWO_QUEUES, { plan: async () => fail('no such vhost') })).toEqual(fail('no such vhost'))
  expect(changes()).toEqual([])
})

test.each([
  ['has an owner', true, true],
  ['has no owner', false, false],
  ['has been deleted', 'deleted', false],
])('the plan learns whether an MQTT session may be in use: its queue %s', async (_, reported, expected) => {
  const { cluster, restore } = setUp()
  const session = cluster.declare('session')
  if (reported === 'deleted') cluster.queues.delete(session.uid)
  cluster.answers.inspect = () => answered({ hasSessionOwner: reported })
  const plan = async ({ hasSessionOwner }) => fail(await hasSessionOwner(session).then(String))
  expect(await restore([end(0)], { plan })).toEqual(fail(String(expected)))
})

test.each([
  [
    'malformed queue arguments',
    [queue('q', 0, false, Buffer.of(0, 0, 0, 9))],
    2,
    'the arguments of its queue are malformed',
  ],
  ['a queue after the definitions', [definitions('{}'), queue('q')], 3, 'it is out of order'],
  ['messages of a queue that it does not list', [queue('q'), entries(1, 1)], 3, 'it is out of order'],
  ['messages of an earlier queue', [queue('p'), queue('q'), entries(1, 1), entries(0, 1)], 5, 'it is out of order'],
  ['the end of a stream for a queue', [queue('q'), streamEnd()], 3, 'its queue is not a stream'],
  ['a wrong total', [queue('q'), entries(0, 1), end(2)], 4, 'it counts 2 of 1 messages'],
])('a backup with %s is refused', async (_, records, number, reason) => {
  expect(await setUp().restore([...records, end(0)])).toEqual(
    fail(`record ${number} of the backup is invalid: ${reason}`),
  )
})

test.each([
  [0, undefined],
  [1, 'record 17 of the backup is invalid: the backup has too many queues and definitions'],
])('the queues and definitions may take 512 MiB: %i bytes more each', async (excess, error) => {
  const data = Buffer.allocUnsafeSlow(32 * MIB - 400 + excess) // It is never touched.
  const records = Array.from({ length: 16 }, () => [encodeHead({ kind: 'definitions' }, data.length), data]).flat()
  expect((await setUp().restore([...records, end(0)])).error).toBe(error)
})

test('all leading documents are filtered before the first is imported, and all before the messages', async () => {
  const { cluster, restore } = setUp()
  const events: string[] = []
  const filter = async (document, warn) => {
    events.push(`filter ${document}`)
    warn('filtered')
    return ok(Buffer.from(String(document).toUpperCase()))
  }
  const load = async (document) => {
    events.push(`load ${document}`)
    return ok([`loaded ${document}`])
  }
  cluster.answers.write = () => answered({ skipped: events.push('write') })
  const records = [queue('q', 1), definitions('a'), definitions('b'), entries(0, 1), definitions('c'), end(1)]
  const { value } = await restore(records, {
    plan: planOf(undefined, filter),
    definitions: { check: async () => undefined, load },
  })
  expect(events).toEqual(['filter a', 'filter b', 'load A', 'load B', 'write', 'filter c', 'load C'])
  expect(value.warnings).toEqual(['filtered', 'loaded A', 'loaded B', 'loaded C'])
})

test.each([
  [true, undefined],
  [false, 'the definitions cannot be imported: refused'],
])('a failed import is repeated only if it may succeed: %s', async (mayPass, error) => {
  const { cluster, restore } = setUp()
  const outcomes = [fail({ text: 'refused', mayPass }), ok([])]
  const restoring = restore([definitions('a'), end(0)], {
    definitions: { check: async () => undefined, load: async () => outcomes.shift() },
  })
  expect([(await cluster.time.until(restoring)).error, outcomes.length]).toEqual([error, mayPass ? 0 : 1])
})

test('no document is imported if the check of all leading ones fails', async () => {
  const target = { check: async (documents) => `${documents.join(' and ')} conflict`, load: () => expect.unreachable() }
  const { error } = await setUp().restore([definitions('a'), definitions('b'), end(0)], { definitions: target })
  expect(error).toBe('the definitions cannot be imported: a and b conflict')
})

test('at most 100 warnings are shown', async () => {
  const warnings = Array.from({ length: 102 }, (_, i) => `warning ${i}`)
  const { value } = await setUp().restore([definitions('a'), end(0)], {
    definitions: { check: async () => undefined, load: async () => ok(warnings) },
  })
  expect(value.warnings).toEqual([...warnings.slice(0, 100), 'further warnings are not shown'])
})

test('outdated retained messages are not counted as restored, and are summed up in one warning', async () => {
  const { cluster, restore } = setUp()
  cluster.answers.write = () => answered({ skipped: 0, outdated: 1 })
  expect((await restore(TWO_QUEUES)).value).toMatchObject({
    messages: 1,
    warnings: [
      "3 retained MQTT messages in vhost '/' were skipped, because their topics already have a retained message",
    ],
  })
})

test('a restore waits for the end of an alarm, and gives up after 30 s', async () => {
  const { cluster, restore, changes } = setUp()
  cluster.broker.isBlocked = () => true
  const restoring = restore(TWO_QUEUES)
  await cluster.time.nextTimer()
  cluster.time.skip(30_000)
  expect(await cluster.time.until(restoring)).toEqual(fail('a memory or disk alarm blocks publishing'))
  expect(changes()).toEqual(['claim 1', 'claim 2'])
  cluster.time.after(250, () => Object.assign(cluster.broker, { isBlocked: () => false }))
  expect((await cluster.time.until(restore(TWO_QUEUES))).ok).toBe(true)
})

test('a restore fails if its queue is deleted between two writes', async () => {
  const { cluster, restore } = setUp()
  const progress = () => cluster.queues.delete(1)
  expect(await restore(TWO_QUEUES, { progress })).toEqual(fail("queue 'p' in vhost '/' was deleted during the restore"))
})

const CHUNK = chunkOf(0, 1)
const streamOf = (state = STATE) => [queue('s', 2, true), chunks(CHUNK), chunks(CHUNK), streamEnd(state), end(2)]

test('a stream is written without a claim, and its skipped messages are counted', async () => {
  const { cluster, restore, changes } = setUp()
  cluster.answers.writeStream = () => answered({ skipped: 1, isMoved: false })
  expect((await restore(streamOf())).value).toMatchObject({ messages: 2, skipped: 2, warnings: [] })
  expect(changes()).toEqual(['writeStream 3', 'writeStream 3', 'finishStream 3'])
})

test.each([
  [false, {}, false],
  [true, {}, true],
  [true, { compactionKey: 'key' }, false],
])('with append %s, a stream with %j may be appended to: %s', async (mayAppend, settings, expected) => {
  const { cluster, restore } = setUp(settings)
  await restore(streamOf(), { mayAppend })
  expect(cluster.questions('writeStream')[0]).toEqual({ uid: 3, restore: 'id', mayAppend: expected })
})

const AGE_MS = new FakeCluster().time.wallMs() - 1000

test.each([
  [{ ageMsMax: AGE_MS, bytesMax: 2 * CHUNK.length }, []],
  [{ ageMsMax: AGE_MS - 1 }, [`${LABEL} has messages older than its max-age, which retention will remove`]],
  [
    { bytesMax: 2 * CHUNK.length - 1 },
    [`${LABEL} exceeds its max-length-bytes, so retention may remove its oldest messages`],
  ],
])('a restore warns only if it exceeds the retention %j', async (settings, warnings) => {
  expect((await setUp(settings).restore(streamOf())).value.warnings).toEqual(warnings)
})

test.each([
  [{}, [MOVED]],
  [{ bytesMax: MIB }, [MOVED, `${LABEL} has a max-length-bytes, so retention may remove its own messages first`]],
])('a restore warns when it appends to a stream with %j', async (settings, warnings) => {
  const { cluster, restore } = setUp(settings)
  cluster.answers.writeStream = () => answered({ skipped: 0, isMoved: true })
  expect((await restore(streamOf())).value.warnings).toEqual(warnings)
})

test.each([
  [{ isMoved: true }, 1, [MOVED]],
  [{ outdated: 2 }, 1, [`${LABEL} keeps 2 offsets or sequences that clients have stored since the backup`]],
  [{ outdated: 0 }, 1, []],
])('the end of a stream with the answer %j and %i stored offsets has its warning', async (answer, count, warnings) => {
  const { cluster, restore } = setUp()
  cluster.answers.finishStream = () => answered({ skipped: 0, isMoved: false, ...answer })
  const offsets = Array(count).fill(['consumer', '1'])
  expect((await restore(streamOf({ ...STATE, offsets }))).value.warnings).toEqual(warnings)
})

test('a history that has newer messages is skipped without --append, and the next queue is restored', async () => {
  const { cluster, restore, changes } = setUp()
  const history = cluster.declare('amq.recent-history.x')
  cluster.answers.inspect = ({ uid }) => answered({ messages: uid === history.uid ? 1 : 0, bytes: 0 })

  const { value } = await restore([queue(history.name, 2), queue('q', 1), entries(0, 2), entries(1, 1), end(3)])

  expect(value).toMatchObject({ messages: 1, warnings: [expect.stringContaining('has a newer history')] })
  expect(changes()).toEqual(['claim 2', 'write 2'])
})

test.each([
  ['a message is malformed', [queue('q'), chunks(chunkOf(0, 1))]],
  ['a chunk is malformed', [queue('s', 0, true), entries(0, 1)]],
])('data for the other kind of queue is not sent to a leader: %s', async (reason, records) => {
  const { restore, changes } = setUp()

  expect((await restore(records)).error).toContain(reason)
  expect(changes().filter((change) => change.startsWith('write'))).toEqual([])
})
