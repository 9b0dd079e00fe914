import { crc32 } from 'node:zlib'
import { MemoryDisk, writeMessage } from '@warren/fakes'
import { type Lineage, MessageRef, NO_TTL, type NodeId, type QueueUid, SILENT_LOG } from '@warren/kernel'
import { type Metadata, MQTT_RETAINED_QUEUE } from '@warren/model'
import { MessageLog, type RecoveredQueue } from '@warren/storage'
import { expect, test, vi } from 'vitest'
import { headAndContent } from '../../broker/test-support/wire-records.ts'
import { SalvageFileReader } from './files/salvage-file.ts'
import { SalvageStore } from './files/salvage-store.ts'
import { readLostHistory, rememberHistory, writeHistory } from './history/lost-history.ts'
import { saveForSalvage } from './save-for-salvage.ts'

const SELF = 'self' as NodeId
const [MADE, DELETED] = [7, 8] as [QueueUid, QueueUid]

async function openLog(disk: MemoryDisk) {
  const messages = await disk.subdirectory('messages')
  const onFailure = (error: Error): void => {
    throw error
  }
  return MessageLog.open({ disk: messages, crc32, log: SILENT_LOG, onFailure, segmentBytes: 2 ** 20 })
}

/** Both queues were declared on the losing side; one of them was deleted there, and its messages are yet in the log. */
function lost(isComplete: boolean): Metadata {
  const replicas = { leader: SELF, syncSet: [SELF], mirrors: [], parted: [], epoch: 1, epochs: [] }
  const member = { id: SELF, running: true, incarnation: 1 }
  return {
    queues: () => [{ uid: MADE, vhost: '/', name: 'made', settings: { overflow: 'drop-head' }, ...replicas }],
    sites: { promotions: 0 },
    members: () => [member],
    member: () => (isComplete ? member : undefined),
  } as unknown as Metadata // As far as it is looked at.
}

test.each([
  ['of one that was deleted there nothing is kept', true, ['made']],
  ['but where more may have happened than is known', false, ['made', '']],
])('what queues of the losing side held is kept for their names; %s', async (_, isComplete, names) => {
  const disk = new MemoryDisk()
  const { log: before } = await openLog(disk)
  for (const uid of [MADE, DELETED]) {
    writeMessage(before, Buffer.alloc(40, 1), [[uid, 2 ** 32]])
  }
  await before.close()
  const of = { self: SELF, lineage: 4 as Lineage, incarnation: 1, partedOf: () => [] }
  await rememberHistory(disk, { ...of, metadata: lost(isComplete) })
  const { log, recovered } = await openLog(disk)
  const metadata = {
    lineage: 5,
    sites: { promotions: 0 },
    queueByUid: () => undefined,
    mayBeDeclaredLater: () => true,
    includes: () => false,
  } as unknown as Metadata
  const options = {
    disk,
    crc32,
    metadata,
    self: SELF,
    messageLog: log,
    recovered,
    isThere: () => true,
    log: SILENT_LOG,
  }
  expect((await saveForSalvage(options)).size).toBe(0)
  const { entries } = await (await SalvageStore.open(disk)).entries()
  expect(entries.map(({ facts }) => facts.queue)).toEqual(names)
  await log.close()
})

/** Starts a node with one message of a lost queue, which has these changes on the winning side. */
async function saveOneMessage(changes: object, isPrefix = false, history = lost(true)) {
  const disk = new MemoryDisk()
  const { log: before } = await openLog(disk)
  writeMessage(before, Buffer.alloc(40, 1), [[MADE, 2 ** 32]])
  before.appendNote(MADE, 1, 2 ** 32, 'key', 'text')
  await before.close()
  await rememberHistory(disk, { self: SELF, lineage: 4, incarnation: 1, partedOf: () => [], metadata: history })
  const { log, recovered } = await openLog(disk)
  const found = { ...history.queues()[0], quorum: [], ...changes }
  const metadata = { lineage: 5, sites: { promotions: 0 }, queueByUid: () => found, includes: () => isPrefix }
  const options = { disk, crc32, metadata, self: SELF, messageLog: log, recovered, isThere: () => true }
  const { indexes, notes } = (await saveForSalvage({ ...options, log: SILENT_LOG })).get(MADE)
  const { entries } = await (await SalvageStore.open(disk)).entries()
  await log.close()
  return { remaining: indexes.length, notes: [...notes.keys()], files: entries.map(({ facts }) => facts) }
}

test.each([
  ['saved with the limits of the losing side', false, [{ messages: 1, compared: [[2 ** 32, 1]], limits: {} }]],
  ['not saved by a node that was only down', true, []],
])('messages that stay in a queue with a stricter limit are %s', async (_, isPrefix, files) => {
  const settings = { overflow: 'drop-head', messagesMax: 0 }
  expect(await saveOneMessage({ settings }, isPrefix)).toMatchObject({ remaining: 1, files })
})

test.each([{ vhost: 'other' }, { name: 'other' }])(
  'messages and notes leave the log if a forced start has given their uid to the queue %j',
  async (other) => {
    const files = [{ vhost: '/', queue: 'made', isUnchanged: true, messages: 1, compared: [] }]
    expect(await saveOneMessage(other)).toMatchObject({ remaining: 0, notes: ['partial'], files })
  },
)

test('a file of retained messages records that their history lacked the cleared topics', async () => {
  const queues = [{ ...lost(true).queues()[0], name: MQTT_RETAINED_QUEUE }]
  const history = { ...lost(true), featureFlags: new Set(), queues: () => queues }

  const { files } = await saveOneMessage({ vhost: 'other' }, false, history)

  expect(files).toMatchObject([{ lacksClearedTopics: true }])
})

test('messages and notes stay in a queue that the winning side has renamed', async () => {
  const renamed = { name: 'other', former: { names: [] } }
  expect(await saveOneMessage(renamed)).toEqual({ remaining: 1, notes: ['key'], files: [] })
})

test('the files of an incomplete attempt are deleted, and those of an earlier partition stay (SAVE-3)', async () => {
  const disk = new MemoryDisk()
  const metadata = {
    lineage: 5,
    sites: { promotions: 0 },
    queueByUid: () => undefined,
    mayBeDeclaredLater: () => true,
    includes: () => false,
  }
  async function start(changes = {}) {
    const { log, recovered } = await openLog(disk)
    const options = { disk, crc32, self: SELF, messageLog: log, recovered, isThere: () => true, log: SILENT_LOG }
    await saveForSalvage({ ...options, metadata: { ...metadata, ...changes } }).finally(() => log.close())
  }
  async function losePartition(incarnation: number, uid: QueueUid) {
    const { log } = await openLog(disk)
    writeMessage(log, Buffer.alloc(40, 1), [[uid, 2 ** 32]])
    await log.close()
    await rememberHistory(disk, { self: SELF, lineage: 4, incarnation, partedOf: () => [], metadata: lost(false) })
  }
  const savedQueues = async () =>
    (await (await SalvageStore.open(disk)).entries()).entries.map(({ facts }) => facts.uid)
  await losePartition(1, MADE)
  await start()
  await losePartition(2, DELETED)
  const crash = vi.spyOn(SalvageStore.prototype, 'addLed').mockRejectedValue(new Error('crash'))
  await expect(start().finally(() => crash.mockRestore())).rejects.toThrow('crash')
  expect(await savedQueues()).toEqual([MADE, DELETED])
  await start({ mayBeDeclaredLater: () => false, includes: () => true })
  expect(await savedQueues()).toEqual([MADE])
})

const OTHER = 'other' as NodeId
/** The first indexes of the epochs 1 and 2. */
const [SHARED, LATER] = [2 ** 32, 2 * 2 ** 32]
const REPLICAS = { mirrors: [], parted: [], quorum: [], syncSet: [SELF], leader: SELF, epoch: 1, epochs: [] }
/** This node led the queue in epoch 2 of the lost history. The other node left with the first message. */
const LOST_QUEUE = {
  ...REPLICAS,
  uid: MADE,
  vhost: '/',
  name: 'made',
  epoch: 2,
  epochs: [{ epoch: 2, begunAt: 50, leader: SELF }],
  parted: [{ node: OTHER, index: SHARED, incarnation: 1 }],
  mayHaveMore: ['third'],
}
const PROMOTED = { leader: OTHER, syncSet: [OTHER], epoch: 2, epochs: [{ epoch: 2, begunAt: 90, leader: OTHER }] }

/** A node from the losing side. Each message consists of its ordinal in `indexes`, and the queue has two notes. */
class LosingNode {
  readonly disk = new MemoryDisk()
  /** The fields of the queue on the winning side, or undefined if it does not exist there. */
  found: object | undefined = PROMOTED
  promotions = 0
  /** The new leader's answer, if there was a promotion. */
  promotedIndex: number | undefined = undefined
  damaged: number[][] = []
  readonly ask = vi.fn(async () => ({ promoted: [this.promotedIndex], damaged: [this.damaged] }))
  /** Prepares the log of the next start. */
  opened: (log: MessageLog) => void = () => {}

  static async with(indexes: readonly number[], history = {}, notes = {}): Promise<LosingNode> {
    const node = new LosingNode()
    const { log } = await openLog(node.disk)
    for (const [ordinal, index] of indexes.entries())
      writeMessage(log, Buffer.alloc(40, ordinal), [[MADE, index, Math.floor(index / SHARED)]])
    for (const key of ['producer 1 other', 'watermark']) log.appendNote(MADE, 0, 0, key, '1 1')
    for (const [key, text] of Object.entries(notes)) log.appendNote(MADE, 0, 0, key, text)
    await log.close()
    const lostHistory = { lineage: 4, incarnation: 1, isComplete: true, running: [SELF], queues: [LOST_QUEUE], part: 0 }
    await writeHistory(node.disk, { ...lostHistory, ...history })
    return node
  }

  /** Returns the queue as it opens, and the state of the log at that moment. */
  async start() {
    const { disk } = this
    const { log, recovered } = await openLog(disk)
    this.opened(log)
    const found = this.found && { ...REPLICAS, uid: MADE, vhost: '/', name: 'found', settings: {}, ...this.found }
    const metadata = {
      lineage: 5,
      sites: { promotions: this.promotions },
      queueByUid: () => found,
      mayBeDeclaredLater: () => true,
      includes: () => false,
    }
    const options = { disk, crc32, metadata, self: SELF, messageLog: log, recovered, isThere: () => true }
    const peers = { ask: this.ask }
    try {
      const queue = (await saveForSalvage({ ...options, peers, log: SILENT_LOG })).get(MADE)
      this.notes = queue?.notes
      const isSynced = log.durableSequence === log.appendedSequence
      return { ...contentsOf(queue), lastIndex: queue?.lastIndex, live: log.liveMessages, isSynced }
    } finally {
      await log.close()
    }
  }

  /** The queue as the log recovers it. */
  async logged() {
    const { log, recovered } = await openLog(this.disk)
    await log.close()
    return contentsOf(recovered.get(MADE))
  }

  /** The saved files, each with the index and the last byte of its messages. */
  async saved() {
    const store = await SalvageStore.open(this.disk)
    const files = []
    for (const { title, facts } of (await store.entries()).entries) {
      const file = await store.open(title)
      const reader = new SalvageFileReader(file, crc32, 0, await file.size(), facts.formatVersion)
      const contents: number[][] = []
      for (let read = await reader.read(0); read !== undefined; read = await reader.read(read.nextOffset))
        contents.push([read.index, read.message.source[read.message.contentEnd - 1]])
      await file.close()
      files.push({ title, ...facts, contents })
    }
    return files
  }
}

function contentsOf(queue: RecoveredQueue | undefined) {
  return { indexes: [...(queue?.indexes ?? [])], notes: [...(queue?.notes.keys() ?? [])].sort() }
}

const INDEXES = [SHARED, SHARED + 1, LATER, LATER + 1]
const REMAINING = { indexes: [SHARED, SHARED + 1], notes: ['partial', 'watermark'] }
const BOTH_NOTES = ['producer 1 other', 'watermark']

test('the messages that the winning side may lack are saved, and those of later epochs leave the log (PLAN-1, PLAN-3)', async () => {
  const node = await LosingNode.with(INDEXES, { queues: [LOST_QUEUE, { ...LOST_QUEUE, uid: DELETED, leader: OTHER }] })
  expect(await node.start()).toEqual({ ...REMAINING, lastIndex: LATER - 1, live: 2, isSynced: true })
  const contents = [1, 2, 3].map((ordinal) => [INDEXES[ordinal], ordinal])
  const facts = { vhost: '/', queue: 'made', messages: 3, leader: SELF, lineage: 4, comparedIn: 5, offset: 0 }
  expect(await node.saved()).toMatchObject([{ ...facts, compared: [[SHARED + 1, 1]], contents }])
  expect(await node.logged()).toEqual(REMAINING)
  expect(await readLostHistory(node.disk)).toBeUndefined()
  const led = await (await SalvageStore.open(node.disk)).led()
  expect(led).toEqual([{ lineage: 4, uids: [MADE], mayHaveMore: { [MADE]: ['third'] } }])
  expect((await node.disk.subdirectory('kept-aside')).openFiles).toBe(0)
})

test.each([
  ['stays on this node', {}, INDEXES, BOTH_NOTES],
  ['has all messages on the winning side', PROMOTED, [SHARED], ['partial', ...BOTH_NOTES]],
])('a queue that %s keeps its messages and producers, and gets no file', async (_, found, indexes, notes) => {
  const node = Object.assign(await LosingNode.with(indexes), { found })
  expect(await node.start()).toMatchObject({ indexes, notes, lastIndex: indexes.at(-1) })
  expect(await node.saved()).toEqual([])
  expect(await node.logged()).toEqual({ indexes, notes })
})

test('nothing changes without a lost history', async () => {
  const node = await LosingNode.with(INDEXES)
  await node.disk.remove('lost-history.json')
  expect([await node.start(), await node.saved()]).toMatchObject([{ indexes: INDEXES, notes: BOTH_NOTES }, []])
})

test('a queue that only the winning side still has loses its old messages here, unless this node leads it', async () => {
  const [mirror, leader] = [
    await LosingNode.with(INDEXES, { queues: [] }),
    await LosingNode.with(INDEXES, { queues: [] }),
  ]
  leader.found = {}
  expect([await mirror.start(), await mirror.saved()]).toMatchObject([{ indexes: [], lastIndex: 0, live: 0 }, []])
  expect(await leader.start()).toMatchObject({ indexes: INDEXES })
})

test('a queue that the winning side lacks is released from the log', async () => {
  const node = Object.assign(await LosingNode.with(INDEXES), { found: undefined })
  const released: number[] = []
  node.opened = (log) => Object.assign(log, { releaseQueue: (uid: number) => released.push(uid) })
  expect([await node.start(), released]).toMatchObject([{ indexes: [], lastIndex: undefined, live: 0 }, [MADE]])
})

test('a paged-out message is read back, and a damaged one is neither saved nor counted', async () => {
  const node = await LosingNode.with(INDEXES)
  const fetched: number[] = []
  node.opened = (log) => {
    // The saved messages are in memory, paged out, and known to be damaged, in this order.
    const order: number[] = []
    const ordinalOf = (position: number) =>
      order.includes(position) ? order.indexOf(position) : order.push(position) - 1
    const fetch = (position: number, arrived: () => void) => arrived(void fetched.push(ordinalOf(position)))
    Object.assign(log, { isInMemory: (position: number) => ordinalOf(position) === 0, fetch })
    Object.assign(log.damage, { has: (position: number) => ordinalOf(position) === 2 })
  }
  await node.start()
  const [{ contents, messages }] = await node.saved()
  expect(fetched).toEqual([1])
  expect(contents.map(([, ordinal]) => ordinal)).toEqual([1, 2])
  expect(messages).toBe(2)
})

test('many separate runs of messages are spread over several files, and all are compared with the queue', async () => {
  const indexes = Array.from({ length: 10_001 }, (_, ordinal) => SHARED + 2 + 2 * ordinal)
  const node = await LosingNode.with(indexes, { isComplete: false, queues: [] })
  await node.start()
  const { entries } = await (await SalvageStore.open(node.disk)).entries()
  expect(entries.map(({ facts }) => facts.compared.length)).toEqual([5_000, 5_000, 1])
})

test('scattered messages leave the log in settle records of at most 4,096 ranges', async () => {
  const node = await LosingNode.with(
    Array.from({ length: 8_192 }, (_, ordinal) => SHARED + 2 * ordinal),
    { queues: [] },
  )
  const ranges: number[] = []
  node.opened = (log) => {
    const appendSettle = log.appendSettle.bind(log)
    log.appendSettle = (...given) => {
      ranges.push(given[5])
      return appendSettle(...given)
    }
  }
  await node.start()
  expect(ranges).toEqual([4_096, 4_096])
  expect((await node.logged()).indexes).toEqual([])
})

/** Starts the node, which crashes when the first message is about to leave the log. */
async function crashBeforeDropping(node: LosingNode): Promise<void> {
  node.opened = (log) => {
    log.appendSettle = () => {
      throw new Error('crash')
    }
  }
  await expect(node.start()).rejects.toThrow('crash')
  node.opened = () => {}
}

test('after a crash, complete files stay as they are, and their messages still leave the log (SAVE-1, SAVE-2)', async () => {
  const node = await LosingNode.with(INDEXES)
  await crashBeforeDropping(node)
  const saved = await node.saved()
  node.found = {}
  expect([await node.start(), await node.saved()]).toMatchObject([REMAINING, saved])
  expect(saved).toHaveLength(1)
})

test('a node that loses another partition before it has finished adds files for what its log has left (SAVE-3)', async () => {
  const node = await LosingNode.with(INDEXES)
  await crashBeforeDropping(node)
  await rememberHistory(node.disk, {
    self: SELF,
    lineage: 5,
    sites: { promotions: 0 },
    incarnation: 2,
    partedOf: () => [],
    metadata: undefined,
  })
  node.found = {
    ...PROMOTED,
    leader: 'third',
    syncSet: ['third'],
    epochs: [{ epoch: 2, begunAt: 95, leader: 'third' }],
  }
  const folder = await node.disk.subdirectory('kept-aside')
  folder.failNext = { kind: 'write', error: new Error('crash') }
  await expect(node.start()).rejects.toThrow('crash')
  expect(await readLostHistory(node.disk)).toEqual(expect.objectContaining({ part: 1 }))
  folder.files.set('0000000001-4-1-99.messages', Buffer.alloc(1)) // Also from the incomplete attempt.
  await node.start()
  expect((await node.saved()).map(({ title, messages }) => [title, messages])).toEqual([
    ['0000000001-4-0-7', 3],
    ['0000000001-4-1-7', 2],
  ])
  expect(folder.files.has('0000000001-4-1-99.messages')).toBe(false)
})

test('a queue that has already left the log is skipped when the step is repeated', async () => {
  const node = await LosingNode.with(INDEXES, { dropped: [{ uid: DELETED, from: 0 }] })
  expect(await node.start()).toMatchObject({ indexes: INDEXES })
})

test('the history is forgotten only when the last settlement is synced, not an earlier write (SAVE-2)', async () => {
  const node = await LosingNode.with(INDEXES)
  node.opened = (log) => {
    const flush = log.flush.bind(log)
    log.flush = () => {
      log.onDurable(log.appendedSequence - 1)
      setImmediate(flush)
    }
  }
  expect(await node.start()).toMatchObject({ isSynced: true })
})

test.each([
  ['a queue are saved above the promoted index', 'found', SHARED + 2, [[SHARED + 3, 1]], [[SHARED + 3, 1]]],
  [
    'the commit queue are all saved for a later decision',
    'amq.transactions.amq.commits',
    SHARED + 2,
    [[SHARED + 1, 3]],
    [],
  ],
])('after a promotion, the messages of %s (PLAN-4)', async (_, name, promotedIndex, runs, compared) => {
  const queues = [{ ...LOST_QUEUE, limits: {} }]
  const node = await LosingNode.with([SHARED + 1, SHARED + 2, SHARED + 3], { queues })
  Object.assign(node, { promotions: 1, promotedIndex, found: { ...PROMOTED, name, settings: { messageTtlMs: 1 } } })
  expect((await node.start()).live, 'the log keeps the shared messages').toBe(3)
  expect(await node.saved()).toMatchObject([{ runs, compared, promotion: 'oldSite' }])
})

test.each([
  [
    'may be decided by another node',
    { coordinator: 99 },
    [
      {
        commit: 'id',
        runs: [
          [0, 1],
          [2, 1],
        ],
      },
    ],
  ],
  ['is decided here', { coordinator: MADE, others: [99] }, [{ messages: 2 }]],
  ['has begun to enqueue them', { coordinator: 99, indexes: [SHARED + 1, 0, SHARED + 2] }, [{ runs: [[2, 1]] }]],
  ['has no decision on its coordinator', { coordinator: DELETED }, []],
])('after a promotion, the persistent messages of a prepared commit that %s', async (_, head, files) => {
  const records = [true, false, true].map((isPersistent) => {
    const message = new MessageRef()
    message.begin(Buffer.from('body'), 0, 4, isPersistent, 4, 0, NO_TTL)
    return headAndContent(message).toString('base64')
  })
  const notes = {
    'transaction commit id': JSON.stringify({ attempt: 1, chunks: 1, ...head }),
    'transaction chunk id 0': JSON.stringify({ records }),
  }
  const node = await LosingNode.with([SHARED + 1], { queues: [LOST_QUEUE, { ...LOST_QUEUE, uid: DELETED }] }, notes)
  Object.assign(node, { promotions: 1, promotedIndex: SHARED + 1 })
  await node.start()
  expect(await node.saved()).toMatchObject(files)
})

test.each([
  ['lowers a received index of a lost epoch (RECEIVED-1)', [SHARED + 1, LATER + 1], `${SHARED + 1}`],
  ['keeps a received index of a shared epoch', [SHARED + 1], '0 0'],
])('a standby replica %s', async (_, indexes, text) => {
  const node = await LosingNode.with(indexes, { wasStandby: true }, { standby: '0 0' })
  await node.start()
  expect(node.notes.get('standby')).toBe(text)
})

const COMMITS = { ...PROMOTED, name: 'amq.transactions.amq.commits' }
const WITH_TTL = { ...PROMOTED, settings: { messageTtlMs: 1 } }
const AFTER_PROMOTION = { promotions: 1, promotedIndex: SHARED + 1 }
const DAMAGED = { ...AFTER_PROMOTION, damaged: [[SHARED, 1]] }

test.each([
  ['a damaged one is saved (PLAN-7)', DAMAGED, [[SHARED, 1]]],
  ['none is saved from a commit queue without a later decision', { ...DAMAGED, found: COMMITS }, []],
  ['both are saved if the new site lacks the queue', { ...AFTER_PROMOTION, found: undefined }, [[SHARED, 2]]],
  ["none is saved for the new site's stricter limit", { ...AFTER_PROMOTION, found: WITH_TTL }, []],
  [
    'both are saved for a stricter limit on this node',
    { ...AFTER_PROMOTION, found: { settings: WITH_TTL.settings } },
    [[SHARED, 2]],
  ],
  ['both are saved for a stricter limit after a partition', { found: WITH_TTL }, [[SHARED, 2]]],
  ['a commit queue saves only the missing one after a partition', { found: COMMITS }, [[SHARED + 1, 1]]],
])('of two messages of the shared epoch, %s', async (_, winner, expected) => {
  const node = await LosingNode.with([SHARED, SHARED + 1], { queues: [{ ...LOST_QUEUE, limits: {} }] })

  await Object.assign(node, winner).start()

  expect((await node.saved()).flatMap(({ runs }) => runs)).toEqual(expected)
})

test.each([
  ['has deleted saves nothing', true, []],
  ['may have had saves the messages above the promoted index', false, [{ runs: [[SHARED + 2, 1]], lost: undefined }]],
])('after a promotion, a queue that the old site %s', async (_, isComplete, files) => {
  const node = await LosingNode.with([SHARED + 1, SHARED + 2], { queues: [], isComplete })

  await Object.assign(node, AFTER_PROMOTION).start()

  expect((await node.saved()).map(({ runs, lost }) => ({ runs, lost }))).toEqual(files)
})

test("a saved file records the queue's state at the end of the lost history", async () => {
  const node = await LosingNode.with([LATER], { appliedIndex: 70 })

  await node.start()

  expect(await node.saved()).toMatchObject([{ lost: { leader: SELF, epoch: 2, lineage: 4, appliedIndex: 70 } }])
})

/** Saves a queue with two messages, and a commit whose two messages have been given these indexes. */
async function saveCommit(indexes: number[], promotions: number) {
  const message = new MessageRef()
  message.begin(Buffer.of(7), 0, 1, true, 1, 0, NO_TTL)
  const notes = {
    'transaction commit id': JSON.stringify({ attempt: 1, chunks: 1, coordinator: 99, indexes }),
    'transaction chunk id 0': JSON.stringify({
      records: indexes.map(() => headAndContent(message).toString('base64')),
    }),
  }
  const node = Object.assign(await LosingNode.with([LATER + 1, LATER + 2], {}, notes), { promotions })
  await node.start()
  return node.saved()
}

test('a commit whose messages are all enqueued gets no file of its own (SAVED-5)', async () => {
  const enqueuedParts = [{ commit: 'id', firstIndex: LATER + 1, count: 2 }]

  expect(await saveCommit([LATER + 1, LATER + 2], 1)).toMatchObject([{ enqueuedParts }])
})

test('a commit with an index gap is no enqueued part, and its missing message is saved by ordinal', async () => {
  const [queue, commit] = await saveCommit([LATER + 1, LATER + 5], 1)

  expect(queue.enqueuedParts).toBeUndefined()
  expect(commit.contents).toEqual([[1, 7]])
})

test('without a promotion, nothing is saved about a prepared commit', async () => {
  const files = await saveCommit([LATER + 2, LATER + 3], 0)

  expect(files).toHaveLength(1)
  expect(files[0].enqueuedParts).toBeUndefined()
})

test.each([
  ['without a promotion', [SHARED], {}],
  ['for a queue without messages', [], AFTER_PROMOTION],
  ['for a queue that the new site lacks', [SHARED], { ...AFTER_PROMOTION, found: undefined }],
  ['for a queue that this node leads', [SHARED], { ...AFTER_PROMOTION, found: {} }],
])('the startup waits for no promoted index %s', async (_, indexes, winner) => {
  const node = Object.assign(await LosingNode.with(indexes), winner)

  await node.start()

  expect(node.ask).not.toHaveBeenCalled()
})
