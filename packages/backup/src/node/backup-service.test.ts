import { ByteWriter, plainToTable } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { chunkOf, messageOf } from '../../test-support/backup-fakes.ts'
import { readEntries, writeEntry } from '../queues/message-entry.ts'
import { BackupService, SNAPSHOT_LEASE_MS } from './backup-service.ts'

const STREAM = { 'x-queue-type': 'stream' }
const STATE = { firstOffset: 0, endOffset: 2, sequences: [], offsets: [], states: [] }
const LOST = { kind: 'refused', text: expect.stringContaining('has lost the snapshot') }
const NO_LEADER = { kind: 'unavailable', text: expect.stringContaining('it has no leader') }
const RESTORING = ['claim', 'write', 'writeStream', 'finishStream']

/** One node with the queue `q`. Only the service runs on `time`, so a test can skip a lease cheaply. */
async function setUp(table = {}) {
  const cluster = await BrokerCluster.open()
  const { broker: real, metadata, messageLog } = cluster.node()
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  await cluster.commit({
    kind: 'declareQueue',
    vhost: '/',
    name: 'q',
    arguments: plainToTable(table),
    leader: 'a',
    mirrors: [],
    ...flags,
  })
  const record = metadata.current.queue('/', 'q')
  const { uid, epoch } = record
  const time = new ManualTime()
  const broker = { directory: real.directory, commits: real.commits, transactions: real.transactions, isStopped: false }
  const service = new BackupService({ nodeId: 'a', incarnation: 1, metadata, broker, clock: time, timers: time })
  const defaults = {
    backup: 'id',
    restore: 'id',
    uid,
    queues: [[uid, epoch]],
    after: 0,
    first: 0,
    received: {},
    state: STATE,
  }
  async function ask(kind: string, question = {}, data?: Buffer, node = 'a') {
    let answer: object | undefined
    const asked = service.ask(node, kind, { ...defaults, ...question }, data).then((value) => {
      answer = value
    })
    asked.catch((error) => {
      answer = error
    })
    await cluster.quiet()
    for (let waitedMs = 0; answer === undefined && waitedMs < 5_000; waitedMs += 500) {
      time.advance(500)
      await cluster.pass(10)
    }
    if (answer === undefined) throw new Error(`the service did not answer ${kind}`)
    await asked // An exception fails the test, even if the test ignores the answer.
    return answer
  }
  const purge = () => {
    real.queue(record).purge(() => {})
    return cluster.quiet()
  }
  return { ask, broker, metadata, messageLog, time, uid, purge }
}

function entries(details?: object): Buffer {
  const writer = new ByteWriter()
  writeEntry(writer, messageOf('key'), false, Number.POSITIVE_INFINITY, details)
  return writer.toBuffer()
}

/** The snapshot has sealed the queue with one message. */
async function sealed() {
  const node = await setUp()
  await node.ask('write', {}, entries())
  await node.ask('open')
  await node.ask('seal')
  return node
}

test('a repeated open keeps the snapshot, and its pages cannot be read backwards', async () => {
  const { ask } = await sealed()

  await ask('open')
  const { value } = await ask('read')
  await ask('read', { after: value.last })

  expect(value.messages).toBe(1)
  expect(await ask('read')).toMatchObject({ kind: 'refused', text: 'its snapshot no longer has these messages' })
})

test('a snapshot releases its messages one lease after its last renewal', async () => {
  const { ask, time, purge, messageLog } = await sealed()
  await purge()

  time.advance(SNAPSHOT_LEASE_MS / 2)
  await ask('keep')
  time.advance(SNAPSHOT_LEASE_MS - 1)
  expect(messageLog.liveMessages).toBe(1)

  time.advance(1)
  expect(await ask('read')).toMatchObject(LOST)
  expect(await ask('seal')).toMatchObject(LOST)
  expect(messageLog.liveMessages).toBe(0)
})

test('a ninth backup must wait until a snapshot is closed', async () => {
  const { ask, time } = await setUp()
  for (const backup of '12345678') expect((await ask('open', { backup })).kind).toBe('answered')
  expect(await ask('open')).toMatchObject({ kind: 'unavailable', text: 'too many backups are running' })

  await ask('close', { backup: '1' })

  expect((await ask('open')).kind).toBe('answered')
  expect(time.pendingTimers, 'one lease for each open snapshot').toBe(8)
})

test('a stopped node neither reads nor releases the messages of its snapshots', async () => {
  const { ask, broker, time, purge, messageLog } = await sealed()
  await purge()

  broker.isStopped = true
  time.advance(SNAPSHOT_LEASE_MS)

  expect(await ask('read')).toMatchObject({ kind: 'unavailable', text: 'the node is stopping' })
  expect(messageLog.liveMessages).toBe(1)
})

test("a read for another node is not answered from this node's snapshot", async () => {
  const { ask } = await sealed()

  expect((await ask('read', {}, undefined, 'b')).kind).toBe('unavailable')
})

test('a queue that does not exist is not sealed', async () => {
  const { ask } = await sealed()

  expect((await ask('seal', { queues: [[999, 1]] })).value).toEqual([null])
})

/** Gives the queue a part of a commit, and a decided commit with a staged message, which end after these times. */
async function committing(partMs: number, releaseMs = 0, isLoaded = true) {
  const node = await setUp()
  await node.ask('open')
  const part = { queue: { uid: node.uid }, isPending: true }
  const decision = { unreleased: 1 }
  node.broker.commits = { pendingParts: () => [part] }
  node.broker.transactions = { of: () => ({ isLoaded, table: { decisions: new Map([['id', decision]]) } }) }
  node.time.after(partMs, () => {
    part.isPending = false
  })
  node.time.after(releaseMs, () => {
    decision.unreleased = 0
  })
  return node
}

test.each([
  [1_000, { isEmpty: true }],
  [3_000, null],
])('a seal waits at most two seconds for a part that takes %i ms (SNAPSHOT-3)', async (partMs, result) => {
  const { ask } = await committing(partMs)

  expect((await ask('seal')).value).toMatchObject([result])
})

test('the wait ends as soon as the part is applied', async () => {
  const { ask, time } = await committing(100)
  const startMs = time.nowMs()

  const { value } = await ask('seal')

  expect(value).toMatchObject([{ isEmpty: true }])
  expect(time.nowMs() - startMs).toBeLessThan(2_000)
})

test.each([
  ['the targets accept the messages in time', [0, 1_500], { kind: 'answered' }],
  [
    'a target does not accept them',
    [0, 4_000],
    { kind: 'unavailable', text: 'a queue or stream has yet to accept its messages' },
  ],
  ['a part stays pending', [4_000, 0], NO_LEADER],
  ['the transactions are not loaded', [0, 0, false], NO_LEADER],
])('the wait for staged messages reports that %s (SNAPSHOT-4)', async (_, commit, answer) => {
  const { ask } = await committing(...commit)

  expect(await ask('awaitReleases')).toMatchObject(answer)
})

test.each([
  ['seal', LOST],
  ['awaitReleases', NO_LEADER],
])('%s fails if the node stops during the wait', async (kind, answer) => {
  const { ask, time, broker } = await committing(1_000)
  time.after(500, () => {
    broker.isStopped = true
  })

  expect(await ask(kind)).toMatchObject(answer)
})

test('questions about a queue that this node does not lead may be repeated elsewhere', async () => {
  const { ask } = await setUp()

  for (const kind of ['sealStream', 'readStream', 'inspect', ...RESTORING])
    expect(await ask(kind, { uid: 999 }), kind).toMatchObject(NO_LEADER)
})

test('a paused switchover delays all changes of a restore, but not a backup', async () => {
  const { ask, metadata } = await setUp()
  const { sites } = metadata.current
  vi.spyOn(metadata.current, 'sites', 'get').mockReturnValue({ ...sites, switchover: { phase: 'paused' } })

  for (const kind of RESTORING)
    expect(await ask(kind), kind).toMatchObject({
      kind: 'unavailable',
      text: expect.stringContaining('switching over'),
    })
  expect((await ask('open')).kind).toBe('answered')
})

test('a claim reserves the queue only for its own restore', async () => {
  const { ask } = await setUp()

  expect((await ask('claim')).kind).toBe('answered')

  expect((await ask('inspect')).value.isClaimed).toBe(true)
  expect((await ask('inspect', { restore: 'other' })).value.isClaimed).toBe(false)
})

test('a restored delivery count is in the next backup', async () => {
  const { ask } = await setUp({ 'x-queue-type': 'quorum' })
  expect((await ask('write', {}, entries({ returns: 3 }))).kind).toBe('answered')

  await ask('open')
  await ask('seal')

  expect(readEntries((await ask('read')).data)).toMatchObject([{ details: { returns: 3 } }])
})

test.each([
  ['write', {}, Buffer.from('not an entry')],
  ['writeStream', STREAM, chunkOf(0, 1).fill(0, 32, 36)], // These bytes are the CRC.
])('the leader validates the data of %s itself', async (kind, table, data) => {
  const { ask } = await setUp(table)

  expect(await ask(kind, {}, data)).toMatchObject({ kind: 'refused', text: 'the backup has a malformed message' })
})

test('a stream that another restore has written refuses further chunks, and keeps its messages', async () => {
  const { ask } = await setUp(STREAM)
  expect((await ask('writeStream', {}, chunkOf(0, 2))).kind).toBe('answered')
  expect((await ask('finishStream')).kind).toBe('answered')

  const answer = await ask('writeStream', { restore: 'other', mayAppend: false }, chunkOf(0, 1))

  expect(answer).toMatchObject({ kind: 'refused', text: expect.stringContaining('Use --append') })
  const { endIndex } = (await ask('sealStream')).value
  const page = await ask('readStream', { offset: 0, endIndex })
  expect(page.value).toEqual({ messages: 2, nextOffset: 2 })
  expect(page.data.length).toBeGreaterThan(0)
})

test('a queue cannot be claimed before the node has stored its declaration (DRIVER-8)', async () => {
  const { ask, metadata } = await setUp()
  vi.spyOn(metadata, 'isStored').mockReturnValue(false)

  expect(await ask('claim')).toMatchObject(NO_LEADER)
})

test('a node reads its own snapshot without a request, which would copy each page', async () => {
  const { ask, metadata } = await sealed()
  const request = vi.spyOn(metadata, 'request')

  expect((await ask('read')).value.messages).toBe(1)
  expect(request).not.toHaveBeenCalled()
})
