import { ManualTime } from '@warren/fakes'
import { headArrival, type NodeId, present } from '@warren/kernel'
import { IndexRuns, ProducerTable } from '@warren/queue'
import { describe, expect, test, vi } from 'vitest'
import { QueueCluster } from '../../../../test-support/queue-cluster.ts'
import { messageOf } from '../../../../test-support/wire-records.ts'
import { Turn } from '../../../turn.ts'
import type { Note } from '../../records/notes/note-kinds.ts'
import { QueueNotes } from '../../records/notes/queue-notes.ts'
import { recoveredFeed } from './recover-messages.ts'
import { Replica } from './replica.ts'

// The new leader may store the same publish under another index. If only that copy survived a crash next to the old one,
// the message would be in the queue twice.
test('a replica logs the removal of a message that its leader lacks before it reads the next record', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-queue-type': 'quorum' } })
  cluster.publish('a', [cluster.handle('a', uid)], 'm1')
  await cluster.quiet()
  const { directory, messageLog } = cluster.node('b')
  const replica = present(directory.replica(uid))
  expect(replica.size).toBe(1)
  const appendSettle = vi.spyOn(messageLog, 'appendSettle')
  const wallMs = cluster.time.wallMs()
  replica.open('a' as NodeId, replica.epoch, {
    session: 9,
    wallMs,
    alive: IndexRuns.of([]),
    producersSince: 0,
    notes: [],
  })
  expect(replica.size).toBe(0)
  expect(appendSettle).toHaveBeenCalledOnce()
})

test('an MQTT note is safe only when the mirror has synced it', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-queue-type': 'quorum' } })
  const { directory } = cluster.node('a')
  const done = vi.fn()
  cluster.node('b').disk.hold()
  directory.noteSafely(present(directory.localQueue(uid)), ['mqtt owner', '1 0 c'], done)
  await cluster.quiet()
  expect(done).not.toHaveBeenCalled()
  cluster.node('b').disk.proceed()
  await cluster.quiet()
  expect(done).toHaveBeenCalledExactlyOnceWith(true)
})

const LEADER = 'a' as NodeId
const WALL_MS = 1_000_000
const IN_SYNC = { settings: { type: 'classic' }, epoch: 2, syncSet: ['a', 'b'] }
/** The note of producer 1, which is the first incarnation of `c`, with the accepted sequences 1 to `last`. */
const producer = (last: number): Note => ['producer 1 c', last === 0 ? '1 0' : `1 ${last} 1 ${last}`]
const id = (index: number): Note => [`id ${index}`, `${index} - order-${index}`]
const listed = ({ firsts, counts }: IndexRuns) =>
  Array.from(firsts).flatMap((first, run) => Array.from({ length: counts[run] }, (_, at) => first + at))

/** A message log that lists its entries as text. */
class ListedLog {
  readonly entries: string[] = []
  /** The records that have a reference, by position. */
  readonly records = new Map<number, Buffer>()
  readonly damaged = new Set<number>()
  readonly damage = { hasAny: false, has: (position: number) => this.damaged.has(position) }
  readonly recordOffset = 0
  recordBuffer = Buffer.alloc(0)
  appendedSequence = 0
  durableSequence = 0
  isReleased = false
  #lastPosition = 100
  #open: string | undefined = undefined

  beginMessage(toDisk: boolean, targets: number, bytes: number, isNumbered: boolean): number {
    expect(targets).toBe(toDisk ? 1 : 0)
    this.#open = toDisk ? (isNumbered ? 'numbered message' : 'message') : undefined
    this.recordBuffer = Buffer.alloc(bytes)
    this.records.set(++this.#lastPosition, this.recordBuffer)
    return this.#lastPosition
  }
  setTarget(_: number, _uid: number, _epoch: number, index: number): void {
    this.#open += ` ${index}`
  }
  endMessage = () => (this.#open === undefined ? 0 : this.#append(this.#open))
  appendSettle(_uid: number, _epoch: number, _last: number, firsts: Float64Array, counts: Float64Array, size: number) {
    return this.#append(`settle ${listed(new IndexRuns(firsts.slice(0, size), counts.slice(0, size)))}`)
  }
  /** Each change of the note `partial`, with the number of entries before it. */
  readonly partial: [string, number][] = []
  appendNote = (_uid, _epoch, _index, key: string, text: string) =>
    key === 'partial' ? this.partial.push([text, this.entries.length]) : this.#append(`${key}=${text}`)
  lastEntryOf = () => ({ epoch: 3, index: 1 })
  countFor(): void {}
  releaseFrom = (_uid: number, position: number) => expect(this.records.delete(position)).toBe(true)
  beginGroup = () => this.entries.push('begin group')
  endGroup = () => this.entries.push('end group')
  pauses = 0
  pauseCompaction(): () => void {
    this.pauses += 1
    return () => void this.pauses--
  }
  mayHaveAdded(): boolean {
    return false
  }
  releaseQueue(): void {
    this.isReleased = true
  }
  #append(entry: string): number {
    this.entries.push(entry)
    return ++this.appendedSequence
  }
}

/** The replica on `b` of a queue in epoch 2. The test plays the leader. */
function scripted(record: object = {}) {
  const time = new ManualTime()
  const turn = new Turn(time)
  const log = new ListedLog()
  const answers: string[] = []
  const metadata = { isStored: true }
  let writtenSequence = 0
  let isListed = false
  turn.setLogStart(() => {
    writtenSequence = log.appendedSequence
  })
  const host = {
    nodeId: 'b',
    messageLog: log,
    turn,
    isStored: () => metadata.isStored,
    acknowledge: (_, index) => answers.push(`ack ${index}`),
    acknowledgeFill: () => answers.push('fill ack'),
    reportStored: (_, stored) => answers.push(`have ${listed(stored)}`),
    awaitSync() {
      isListed = true
    },
  }
  const replica = new Replica({ uid: 7, epoch: 2, durable: true, settings: { type: 'classic' }, ...record }, host)

  /** Returns the indexes that the replica reports. */
  function open(alive: number[] = [], notes: Note[] = [], { epoch = 2, aheadMs = 0 } = {}): number[] {
    const opened = { session: 1, wallMs: WALL_MS, alive: IndexRuns.of(alive), producersSince: 1, notes }
    replica.aheadMs = aheadMs
    return listed(replica.open(LEADER, epoch, opened))
  }
  /** Returns the record, which arrived at the leader at `WALL_MS`. */
  function receive(index: number, { isFill = false, isPersistent = true, sequence = 0 } = {}): Buffer {
    const message = messageOf(`m${index}`, isPersistent)
    const source = Buffer.alloc(5 + message.recordBytes)
    message.writeArrived(source, 5, WALL_MS)
    if (sequence > 0) replica.numbered(1, sequence)
    replica.message(index, isFill, source, 5, source.length)
    return source.subarray(5)
  }
  /** Ends the turn, and returns the answers to the leader since the last call. */
  function answered(): string[] {
    time.step()
    return answers.splice(0)
  }
  /** As `answered`, but the disk completes the write that has been started. */
  function synced(): string[] {
    time.step()
    log.durableSequence = writtenSequence
    if (isListed) replica.durable(writtenSequence)
    isListed &&= replica.isAwaitingSync
    return answered()
  }
  /** Ends the turn, and returns the log entries since the last call. */
  function logged(): string[] {
    time.step()
    return log.entries.splice(0)
  }
  /** The messages with these indexes, at the positions of the same numbers. */
  function recovered(indexes: number[], lastIndex = 0, notes: Note[] = []) {
    for (const index of indexes) log.records.set(index, Buffer.alloc(0))
    const numbers = Float64Array.from(indexes)
    return { indexes: numbers, positions: numbers, bodies: Int32Array.from(indexes), lastIndex, notes: new Map(notes) }
  }
  const fates = (...sequences: number[]) => sequences.map((each) => replica.notes.producers.find('c', 1)?.fateOf(each))
  return { replica, host, log, time, turn, metadata, open, receive, answered, synced, logged, recovered, fates }
}

/** The replica has acknowledged the persistent messages 1 to 3. */
function holding(notes: Note[] = []) {
  const opened = scripted()
  opened.open([], notes)
  opened.replica.sliceEnded(true)
  for (const index of [1, 2, 3]) opened.receive(index)
  opened.synced()
  opened.logged()
  return opened
}

describe('acknowledgements (REPLICA-1)', () => {
  test('a transient message is acknowledged with the persistent ones before it', () => {
    const { replica, log, receive, answered, synced, logged } = holding()
    const record = receive(4)
    receive(5, { isPersistent: false })
    expect(answered()).toEqual([])
    expect(replica.isAwaitingSync).toBe(true)
    expect(logged()).toEqual(['message 4'])
    expect(synced()).toEqual(['ack 5'])
    expect(replica.isAwaitingSync).toBe(false)
    expect(log.records.get(replica.positionOf(4))).toEqual(record)
  })

  test.each([{ durable: false }, { exclusiveOwner: 'connection' }])('a queue with %j needs no disk', (record) => {
    const { replica, metadata, open, receive, answered, logged } = scripted(record)
    metadata.isStored = false
    open()
    receive(1)
    expect(answered()).toEqual(['ack 1'])
    replica.discard(false)
    expect(logged()).toEqual([])
  })

  test('a durable queue waits until its declaration is on this disk (DRIVER-8)', () => {
    const { metadata, receive, synced } = holding()
    metadata.isStored = false
    receive(4)
    expect(synced()).toEqual([])
    metadata.isStored = true
    expect(synced()).toEqual(['ack 4'])
  })

  test('a new session gets no answer that the previous one was owed', () => {
    const { replica, open, receive, answered, synced } = holding()
    receive(4)
    replica.sliceEnded(false)
    answered()
    open([1, 2, 3, 4])
    expect(synced()).toEqual([])
  })

  test('a new session acknowledges an index that the previous one has not', () => {
    const { open, receive, answered, synced } = holding()
    receive(9)
    answered()
    open([1, 2, 3])
    receive(5)
    expect(synced()).toEqual(['ack 5'])
  })

  test('the messages of a former leader count only once the log has synced them', () => {
    const { replica, log, turn, open, answered, synced } = scripted()
    log.appendedSequence = 5
    turn.logDirty()
    open()
    replica.sliceEnded(true)
    expect(answered()).toEqual([])
    expect(synced()).toEqual(['fill ack'])
  })

  test('a synced note is acknowledged once the disk has it and the earlier settlements', () => {
    const { replica, answered, synced, logged } = holding()
    replica.settleRun(1, 1)
    replica.note(['mqtt owner', 'x'], 4)
    expect(logged()).toEqual(['mqtt owner=x', 'settle 1'])
    expect(answered()).toEqual([])
    expect(synced()).toEqual(['ack 4'])
  })

  test('the next sync covers the settlements before a synced note that repeats its text', () => {
    const { replica, answered, synced } = holding([['mqtt owner', 'x']])
    replica.settleRun(1, 1)
    replica.note(['mqtt owner', 'x'], 4)
    expect(answered()).toEqual([])
    expect(synced()).toEqual(['ack 4'])
  })

  test('no other note makes an acknowledgement wait for the disk', () => {
    const { replica, answered } = holding()
    replica.note(['mqtt owner', 'x'], 0)
    replica.note(['ttl', 'x'], 4)
    expect(answered()).toEqual(['ack 4'])
  })

  test.each([
    ['mqtt owner', [[], ['fill ack']]],
    ['ttl', [['fill ack'], []]],
  ])(
    'a session that starts with the note "%s" waits for its settlements only if the note is synced',
    (key, expected) => {
      const { replica, open, answered, synced } = holding([[key, 'x']])
      open([1, 2], [[key, 'x']])
      replica.sliceEnded(true)
      expect([answered(), synced()]).toEqual(expected)
    },
  )
})

describe('settlements', () => {
  test('of persistent messages are logged once, and written within 10 ms', () => {
    const { replica, log, time, receive, synced, logged } = holding()
    receive(4, { isPersistent: false })
    synced()
    replica.settle(IndexRuns.of([1, 3, 4, 5]))
    expect(logged()).toEqual(['settle 1,3'])
    expect(replica.size).toBe(1)
    expect(log.records.size).toBe(1)
    time.advance(10)
    synced()
    expect(log.durableSequence).toBe(log.appendedSequence)
    replica.settleRun(2, 1)
    expect(logged()).toEqual(['settle 2'])
  })

  test('of a huge run drop only the messages in that run', () => {
    const { replica, logged } = holding()
    replica.settleRun(2, 2 ** 32 - 1)
    expect(logged()).toEqual(['settle 2,3'])
    expect(replica.size).toBe(1)
  })
})

describe('the delivery watermark (REPLICA-4)', () => {
  test('is known only while the replica is in sync, and is not logged', () => {
    const { replica, open, logged } = scripted()
    const after = (act: () => unknown) => {
      act()
      return replica.watermark
    }
    expect(
      after(() =>
        open(
          [],
          [
            ['ttl', 'x'],
            ['delivered', '2 5'],
          ],
        ),
      ),
    ).toBeUndefined()
    expect(after(() => replica.follow(IN_SYNC))).toBe('2 5')
    expect(after(() => replica.note(['delivered', ''], 0))).toBeUndefined()
    expect(after(() => replica.note(['delivered', '2 9'], 0))).toBe('2 9')
    expect(after(() => replica.markPossiblyOutOfSync())).toBeUndefined()
    expect(logged()).toEqual(['ttl=x'])
  })
})

test('a replica follows only a newer epoch, and reports damage only within a session (REPLICA-2)', () => {
  const { replica, open, answered } = scripted()
  const after = (act: () => unknown) => {
    act()
    replica.reportDamaged()
    return [replica.epoch, replica.leader, answered().length]
  }
  expect(after(() => {})).toEqual([2, undefined, 0])
  expect(after(() => open([], [], { epoch: 3 }))).toEqual([3, 'a', 1])
  expect(after(() => replica.follow({ ...IN_SYNC, epoch: 3 }))).toEqual([3, 'a', 1])
  expect(after(() => replica.follow({ ...IN_SYNC, epoch: 4 }))).toEqual([4, undefined, 0])
  open([], [], { epoch: 4 })
  expect(after(() => replica.sessionEnded())).toEqual([4, undefined, 0])
})

test.each([0, 20, -500])(
  "a clock that is %d ms ahead of the leader's shifts arrival times and retry delays",
  (aheadMs) => {
    const { replica, log, open, receive } = scripted()
    open([], [['returns 1', '1 9000 0']], { aheadMs })
    replica.note(['returns 2', '1 9000 0'], 0)
    receive(1)
    expect(headArrival(log.recordBuffer, 0)).toBe(WALL_MS + aheadMs)
    expect(replica.notes.all()).toEqual([1, 2].map((index) => [`returns ${index}`, `1 ${9000 + aheadMs} 0`]))
  },
)

describe('producers (REPLICA-3)', () => {
  test('a publish that may be missing is unknown until the replica is synchronised', () => {
    const { replica, open, receive, logged, fates } = scripted()
    open([1], [producer(1)])
    receive(2, { sequence: 2 })
    replica.sliceEnded(false)
    expect(fates(1, 2, 3)).toEqual(['unknown', 'taken', 'new'])
    expect(logged()).toEqual(['numbered message 2', 'producer 1 c=1 2 2 2'])
    receive(1, { isFill: true })
    replica.sliceEnded(true)
    expect(fates(1, 2, 3)).toEqual(['taken', 'taken', 'new'])
    expect(logged()).toEqual(['message 1'])
  })

  test('a publish of a producer that the leader announces during the synchronisation is unknown until its end', () => {
    const { replica, open, logged, fates } = scripted()
    open([1])
    replica.note(producer(1), 0)
    expect(fates(1, 2)).toEqual(['unknown', 'new'])
    expect(logged()).toEqual([])
    replica.sliceEnded(true)
    expect(fates(1, 2)).toEqual(['taken', 'new'])
  })

  test.each([
    [2, [2, 3, 4, 5], 'taken', []],
    [3, [2, 3, 4, 5], 'unknown', ['producer 1 c=']],
    [3, [2, 3, 4], 'taken', ['producer 1 c=']],
  ])('a publish from epoch 2 is, in a session of epoch %i with the messages %j, %s', (epoch, alive, fate, entries) => {
    const { open, receive, logged, fates } = holding([producer(0)])
    receive(4, { sequence: 1 })
    logged()
    open(alive, [producer(1)], { epoch })
    expect(fates(1)).toEqual([fate])
    expect(logged()).toEqual([...entries, 'settle 1'])
  })

  test('a producer whose node has restarted does not return with the end of the synchronisation', () => {
    const { replica, open, logged, fates } = scripted()
    open([1], [producer(1)])
    replica.forgetProducers(() => true)
    replica.sliceEnded(true)
    expect(fates(1)).toEqual([undefined])
    expect(logged()).toEqual(['producer 1 c='])
  })
})

describe('deduplication ids (REPLICA-5)', () => {
  test('an id is stored when its message arrives or is settled, or when the replica is synchronised', () => {
    const { replica, open, receive, logged } = scripted()
    open([1, 2, 3, 4], [1, 2, 3, 4].map(id))
    replica.note(['id 4', ''], 0)
    replica.sliceEnded(false)
    expect(logged()).toEqual([])
    receive(1, { isFill: true })
    replica.settleRun(2, 1)
    expect(logged()).toEqual(['message 1', id(1).join('='), id(2).join('=')])
    replica.sliceEnded(true)
    expect(logged()).toEqual([id(3).join('=')])
  })

  test('a new session keeps the id of a settled message, but not that of a message that never arrived', () => {
    const { replica, open, receive } = scripted()
    open([], [])
    replica.note(id(1), 0)
    receive(1)
    replica.settleRun(1, 1)
    replica.note(id(2), 0)
    open([1, 2], [1, 2].map(id))
    expect(replica.notes.startingWith('id ')).toEqual([id(1)])
  })

  test('the acknowledgement of a persistent message waits for its id', () => {
    const { replica, open, receive, answered } = scripted()
    open([1], [id(1)])
    receive(1, { isFill: true })
    replica.sliceEnded(true)
    answered()
    replica.durable(1)
    expect(answered()).toEqual([])
    replica.durable(2)
    expect(answered()).toEqual(['fill ack'])
  })

  test('the acknowledgement of a transient message does not wait for its id', () => {
    const { replica, open, receive, answered } = scripted()
    open([1], [id(1)])
    receive(1, { isFill: true, isPersistent: false })
    replica.sliceEnded(true)
    expect(answered()).toEqual(['fill ack'])
  })
})

describe('recovery and stepping down', () => {
  test('a recovered replica has its notes, but no watermark and no ids of transient messages', () => {
    const { replica, recovered } = scripted()
    replica.recover(recovered([1], 1, [id(1), ['id 2', '~2 - order-2'], ['delivered', '2 5']]))
    expect(replica.notes.all()).toEqual([id(1)])
  })

  test.each([
    [[3], 9, 9],
    [[3], 0, 3],
  ])('a replica that recovers the messages %j and the index %i hands over the index %i', (indexes, last, expected) => {
    const { replica, recovered } = scripted()
    replica.recover(recovered(indexes, last))
    expect(replica.handOver().lastIndex).toBe(expected)
  })

  /** Only message 1 has entered the table. */
  function loading() {
    const opened = scripted()
    opened.turn.sliceMessages = 1
    opened.replica.recover(opened.recovered([1, 2, 3, 4]))
    return opened
  }

  test('messages that are still being loaded are present (REPLICA-6)', () => {
    const { replica, log, open, receive, logged } = loading()
    expect(replica.holds(4)).toBe(true)
    expect(replica.positionOf(4)).toBe(4)
    expect(replica.holds(5)).toBe(false)
    expect(replica.positionOf(5)).toBeUndefined()
    expect(open([1, 2, 4])).toEqual([1, 2, 4])
    receive(4, { isFill: true })
    expect(logged()).toEqual(['settle 3'])
    expect([...log.records.keys()]).toEqual([1, 2, 4])
  })

  /** The leader has only message 3. Message 1 has been released, and 2, 4 and 5 have not. */
  function returning() {
    const opened = scripted()
    opened.turn.sliceMessages = 1
    opened.replica.recover(opened.recovered([1, 2, 3, 4, 5]))
    expect(opened.open([3])).toEqual([3])
    const finish = (): number[] => {
      while (opened.time.step());
      return [...opened.log.records.keys()]
    }
    return { ...opened, finish }
  }

  test('the messages that the leader lacks are settled at once, and released in slices (REPLICA-7)', () => {
    const { replica, log, finish } = returning()
    expect(log.entries).toEqual(['settle 1,2,4,5'])
    expect([...log.records.keys()]).toEqual([2, 3, 4, 5])
    expect(replica.size).toBe(1)
    expect(replica.holds(3)).toBe(true)
    expect(replica.holds(4)).toBe(false)
    expect(log.pauses, 'compaction would copy them behind their settlement').toBe(1)
    replica.settleRun(4, 1)
    expect(finish()).toEqual([3])
    expect(log.entries).toEqual(['settle 1,2,4,5'])
    expect(log.pauses).toBe(0)
  })

  test('a later leader can resend a message that has yet to be released (REPLICA-7)', () => {
    const { replica, log, open, receive, finish } = returning()
    expect(open([3, 5], [], { epoch: 3 })).toEqual([3])
    receive(5, { isFill: true })
    expect(finish()).toEqual([3, replica.positionOf(5)])
    expect(log.entries).toEqual(['settle 1,2,4,5', 'message 5'])
  })

  test('a later leader can lack further messages (REPLICA-7)', () => {
    const { log, open, receive, finish } = returning()
    receive(6)
    expect(open([], [], { epoch: 3 })).toEqual([])
    expect(finish()).toEqual([])
    expect(log.pauses).toBe(0)
    expect(log.entries).toEqual(['settle 1,2,4,5', 'message 6', 'settle 3,6'])
  })

  test('a promotion omits the messages that have yet to be released (REPLICA-7)', () => {
    const { replica, log, finish } = returning()
    expect(listed(replica.handOver().messages.runs())).toEqual([3])
    expect(finish()).toEqual([3])
    expect(log.pauses).toBe(0)
  })

  test('a discarded replica releases each message once (REPLICA-7)', () => {
    const { replica, log, finish } = returning()
    replica.discard(false)
    expect(finish()).toEqual([])
    expect(log.pauses).toBe(0)
  })

  test('a promotion takes the messages that are still being loaded', () => {
    const { replica } = loading()
    expect(replica.handOver().messages.size).toBe(4)
    expect(replica.size).toBe(0)
  })

  test('a damaged message is reported as missing, and replaced by the next copy', () => {
    const { replica, log, open, receive, logged } = loading()
    log.damaged.add(3)
    log.damage.hasAny = true
    expect(open([1, 2, 3, 4])).toEqual([1, 2, 4])
    receive(3, { isFill: true })
    expect(logged()).toEqual(['message 3'])
    expect(replica.size).toBe(4)
    expect([...log.records.keys()]).toEqual([1, 2, 4, 101])
  })

  test('a former leader adds its messages and notes, without its watermark and the producers of a past session', () => {
    const { replica, host, open, recovered } = loading()
    open([1, 2, 3, 4], [producer(1)])
    const notes = new QueueNotes(7, true, host, new ProducerTable(2))
    for (const key of ['ttl', 'delivered']) notes.set(key, 'x')
    replica.inherit(notes, 9, recoveredFeed(recovered([6])))
    replica.hold(5, 5, 0)
    replica.sliceEnded(true)
    const { messages, lastIndex } = replica.handOver()
    expect(messages.size).toBe(6)
    expect(lastIndex).toBe(9)
    expect(replica.notes.all()).toEqual([['ttl', 'x']])
    expect(replica.notes.producers.inherited).toEqual([])
  })
})

describe('the end of a replica', () => {
  test.each([
    ['is synchronised', () => {}, { epoch: 2, lastIndex: 3 }],
    ['is being synchronised', ({ open }) => open([1, 2, 3, 4]), undefined],
    ['lacks no message of a new session', ({ open }) => open([1, 2, 3]), { epoch: 2, lastIndex: 3 }],
    ['has missed an epoch', ({ replica }) => replica.follow({ ...IN_SYNC, epoch: 3 }), { epoch: 2, lastIndex: 3 }],
  ])("whether a promoted replica that %s knows its part of the last leader's messages", (_, act, inherited) => {
    const opened = holding()
    act(opened)
    opened.replica.handOver()
    expect(opened.replica.notes.producers.inherited.at(-1)).toEqual(inherited)
  })

  test('a promotion logs the settlements, and nothing is acknowledged after it', () => {
    const { replica, log, receive, synced } = holding()
    receive(4)
    replica.settleRun(1, 1)
    replica.handOver()
    expect([log.entries, replica.isAwaitingSync, synced()]).toEqual([['message 4', 'settle 1'], false, []])
  })

  test.each([
    [true, []],
    [false, ['ttl=']],
  ])('a discarded replica (queue deleted: %s) leaves nothing to recover', (isDeleted, notes) => {
    const { replica, log } = holding([['ttl', 'x']])
    replica.settleRun(3, 1)
    replica.discard(isDeleted)
    expect(log.entries).toEqual([...notes, 'settle 3', 'settle 1,2'])
    expect(log.records.size).toBe(0)
    expect(log.isReleased).toBe(true)
  })
})

test("a commit that the new leader lacks leaves the log in one block with the commit's messages (REPLICA-8)", () => {
  const head = JSON.stringify({ attempt: 1, coordinator: 7, others: [], chunks: 1, indexes: [2, 3] })
  const { open, logged } = holding([
    ['transaction chunk c 0', 'text'],
    ['transaction commit c', head],
  ])
  logged()
  open([1])
  expect(logged()).toEqual([
    'begin group',
    'transaction commit c=',
    'transaction chunk c 0=',
    'settle 2,3',
    'end group',
  ])
})

describe('a commit that both this replica and the new leader have written', () => {
  const written = (attempt: number, indexes: number[]): Note[] => [
    ['transaction chunk c 0', 'text'],
    ['transaction commit c', JSON.stringify({ attempt, coordinator: 7, others: [], chunks: 1, indexes })],
  ]

  test("changes to the leader's attempt in the block that settles its messages (REPLICA-8)", () => {
    const { open, logged } = holding(written(1, [2, 3]))
    const notes = written(2, [8, 9])
    open([1, 8, 9], notes)
    expect(logged()).toEqual(['begin group', notes[1].join('='), 'settle 2,3', 'end group'])
  })

  test('does not keep the decision of another commit, which the leader lacks', () => {
    const decision = JSON.stringify({ attempt: 1, coordinator: 7, others: [8], chunks: 1 })
    const rolledBack: Note[] = [
      ['transaction chunk d 0', 'text'],
      ['transaction commit d', decision],
    ]
    const { replica, open } = holding([...written(1, [2, 3]), ...rolledBack])
    open([1, 2, 3], written(1, [2, 3]))
    expect(replica.notes.startingWith('transaction ')).toEqual(written(1, [2, 3]))
  })
})

describe('a replica with messages beyond the range of their epoch', () => {
  const [VALID, REUSED] = [2 * 2 ** 32 - 1, 2 * 2 ** 32 + 1]

  function returning(epoch: number, extraRanges?: number) {
    const opened = scripted()
    opened.replica.recover({ ...opened.recovered([VALID, REUSED]), bodies: Int32Array.of(1, 1), lastEpoch: 1 })
    opened.replica.checkReuse({ epoch, epochs: [{ epoch, extraRanges }], extraRanges }, epoch)
    return { ...opened, reported: opened.open([VALID, REUSED], [], { epoch }) }
  }

  test.each([
    ['an older version may have led meanwhile', 3, undefined, [VALID]],
    ['the next leader has kept its distance', 2, undefined, [VALID, REUSED]],
    ['the range was reserved', 3, 1, [VALID, REUSED]],
  ])('reports only those that it can trust when %s (REUSE-1)', (_, epoch, extraRanges, expected) => {
    const { replica, reported } = returning(epoch, extraRanges)

    expect(reported).toEqual(expected)
    expect(replica.size, 'it keeps both').toBe(2)
  })

  test.each([
    [true, [`message ${REUSED}`]],
    [false, [`settle ${REUSED}`]],
  ])("takes the leader's copy (persistent: %s), also in its log (REUSE-1)", (isPersistent, entries) => {
    const { replica, log, receive, logged } = returning(3)
    logged()

    const record = receive(REUSED, { isFill: true, isPersistent })

    expect(log.records.get(replica.positionOf(REUSED))).toEqual(record)
    expect(logged()).toEqual(entries)
  })

  test('logs the earlier epoch until all are replaced (REUSE-2)', () => {
    const { replica, log, receive } = returning(3)
    const setTarget = vi.spyOn(log, 'setTarget')

    receive(REUSED, { isFill: true })
    replica.sliceEnded(true)
    receive(REUSED + 1)

    expect(setTarget.mock.calls.map(([, , epoch]) => epoch)).toEqual([1, 3])
  })
})

test('a log is marked as partial before a new message leaves a hole in it, until the hole is filled (POSITION-2)', () => {
  const { replica, log, open, receive } = scripted()
  open([1])
  receive(2)
  expect(log.partial, 'with the position at which it was whole (POSITION-8)').toEqual([['0 3 1 0 0', 0]])

  receive(1, { isFill: true })
  replica.sliceEnded(true)
  expect(log.partial.at(-1)).toEqual(['', 2])
})

test('a released replica does not look like one whose messages were consumed (POSITION-2)', () => {
  const { replica, log } = holding()
  replica.discard(false)
  expect(log.partial.at(-1)).toEqual(['0', 0])
})

test("the former leader's last settlements do not move the log into the next epoch (POSITION-1)", () => {
  const { replica, log, answered } = holding()
  const appendSettle = vi.spyOn(log, 'appendSettle')
  replica.settleRun(1, 1)
  replica.follow({ epoch: 3, syncSet: [], settings: { type: 'classic' } })
  answered()
  expect(appendSettle.mock.calls.map(([, epoch]) => epoch)).toEqual([2])
})
