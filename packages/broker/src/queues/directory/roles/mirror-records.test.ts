/** The replicas of a `MirrorRegistry`, and the records that it accepts for them and for its leaders. */

import type { MetadataAccess } from '@warren/cluster'
import { ByteWriter } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { type LogIndex, type NodeId, type Position, present } from '@warren/kernel'
import { NodeMemory } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import { describe, expect, test, vi } from 'vitest'
import { mirrorNode } from '../../../../test-support/mirror-node.ts'
import { A, B, C, LineLog, type RecordChanges, recordWith } from '../../../../test-support/queue-fakes.ts'
import { Turn } from '../../../turn.ts'
import type { LocalPublisher } from '../../leader/local-publisher.ts'
import type { LocalQueue } from '../../leader/local-queue.ts'
import {
  KIND_MIRROR_ACK,
  KIND_MIRROR_HAVE,
  KIND_MIRROR_MAY_LEAVE,
  KIND_MIRROR_NOTE,
  KIND_MIRROR_OPEN,
} from '../../records/wire/mirror-codec.ts'
import type { PeerConnection } from '../../remote/peers/peer-connection.ts'

const EPOCH = 2
const APPLIED_INDEX = 50
const MIRRORED = recordWith({ epoch: EPOCH, mirrors: [B], syncSet: [A, B] })
const REMOVED = recordWith({ mirrors: [], syncSet: [A] }, MIRRORED)
const { uid } = MIRRORED

/** The registry of `B`. `sent` has the kinds of the records that it writes to its lanes. */
function open(changes: RecordChanges = {}) {
  const [time, log] = [new ManualTime(), new LineLog()]
  const state = { record: recordWith(changes, MIRRORED), isStored: true, isLaneOpen: true }
  const sent: number[] = []
  const calls: string[] = []
  const writer = { buffer: Buffer.alloc(256), offset: 0, begin: (kind: number) => sent.push(kind), end() {} }
  const lane = { writer, scheduleFlush() {}, client: { consumerCount: 0 } }
  const messageLog = {
    appendedSequence: 0,
    durableSequence: 0,
    hasPagedOut: true,
    damage: new Set<number>(),
    located: 'content',
    isInMemory: () => false,
    appendNote() {},
    releaseQueue() {},
    release() {},
    locate() {},
    fetch() {},
    pauseCompaction: () => () => {},
  }
  const metadata = {
    appliedIndex: APPLIED_INDEX,
    queueByUid: () => state.record,
    member: () => undefined,
  }
  const turn = new Turn(time)
  const { table, registry, roles } = mirrorNode({
    nodeId: B,
    account: new NodeMemory(time).open(),
    metadata: { current: metadata, isStored: () => state.isStored, propose() {} } as unknown as MetadataAccess,
    messageLog: messageLog as unknown as MessageLog,
    turn,
    clock: time,
    timers: time,
    log,
    publisher: {
      setDemotion() {},
      considerMirrors: () => calls.push('wake publishers'),
      reviewDisk() {},
      mirrorWritable: (node: NodeId) => calls.push(`wake publishers of ${node}`),
    } as unknown as LocalPublisher,
    extensionHook: { mirrored() {} },
    ownPublishes: { releaseDeleted() {} },
    openLane: () => (state.isLaneOpen ? (lane as unknown as PeerConnection) : undefined),
  })

  function receive(kind: number, epoch: number, writeBody: (body: ByteWriter) => void = () => {}): boolean {
    const record = new ByteWriter()
    record.u64(uid)
    record.u32(epoch)
    writeBody(record)
    const isTaken = registry.record(A, kind, record.buffer, 0, record.length, 0)
    turn.run()
    return isTaken
  }

  return {
    time,
    log,
    state,
    sent,
    calls,
    lane,
    messageLog,
    table,
    registry,
    roles,
    receive,
    /** `A` starts a replication session for an empty queue. */
    openSession: (epoch = EPOCH, mirrorsChangedAt = APPLIED_INDEX) =>
      receive(KIND_MIRROR_OPEN, epoch, (body) => {
        for (const value of [mirrorsChangedAt, 1, time.wallMs()]) body.u64(value)
        for (const value of [0, 1, 0]) body.u32(value)
      }),
    note: (key: string, text: string, { epoch = EPOCH, index = 0 } = {}) =>
      receive(KIND_MIRROR_NOTE, epoch, (body) => {
        body.longstr(key)
        body.longstr(text)
        body.u64(index)
      }),
    /** Lets the time pass, and returns whether the replica is still there. */
    survives(ms: number): boolean {
      time.advance(ms)
      registry.tick()
      return registry.replicas.findOpen(uid) !== undefined
    },
  }
}

function inSession() {
  const opened = open()
  opened.openSession()
  opened.sent.length = 0
  return { ...opened, replica: present(opened.registry.replicas.findOpen(uid)) }
}

describe('the start of a replication session', () => {
  test('is answered with the stored messages, and is logged by the time the application stops', () => {
    const { registry, log, sent, openSession } = open()
    expect([openSession(), sent]).toEqual([true, [KIND_MIRROR_HAVE]])
    registry.stop()
    const fields = { vhost: '/', queue: 'q', epoch: EPOCH, alive: 0, held: 0 }
    expect(log.lines).toEqual([['info', 'mirror replication session started', fields]])
  })

  test('waits for the metadata that the leader has applied', () => {
    const { registry, openSession } = open()
    expect([openSession(EPOCH, APPLIED_INDEX + 1), registry.replicas.findOpen(uid)]).toEqual([false, undefined])
  })

  test.each([
    [EPOCH - 1, false],
    [EPOCH, true],
  ])('waits only while this node has the queue open in an earlier epoch (%i)', (epoch, isTaken) => {
    const { table, openSession } = open({ leader: B, mirrors: [A] })
    table.add(uid, { role: 'leader', record: { epoch } })
    expect(openSession()).toBe(isTaken)
  })

  test.each([
    ['from a replaced leader', { epoch: EPOCH + 1 }, true],
    ['on a node that is no longer a mirror', { mirrors: [C] }, true],
    ['whose lane has closed', {}, false],
  ])('%s creates no replica', (_name, changes, isLaneOpen) => {
    const { registry, state, sent, openSession } = open(changes)
    state.isLaneOpen = isLaneOpen
    expect([openSession(), registry.replicas.findOpen(uid), sent]).toEqual([true, undefined, []])
  })

  test('is ignored after one of a later epoch, although the metadata lags (REPLICA-2)', () => {
    const { registry, sent, openSession } = open()
    for (const epoch of [EPOCH + 1, EPOCH]) openSession(epoch)
    expect([registry.replicas.findOpen(uid)?.epoch, sent]).toEqual([EPOCH + 1, [KIND_MIRROR_HAVE]])
  })
})

describe('a replica', () => {
  test('takes the notes of its epoch only, and counts the memory of their ids', () => {
    const { registry, replica, note } = inSession()
    note('id 0 ', '1 - a')
    note('id 1 ', '2 - b', { epoch: EPOCH - 1 })
    expect([replica.notes.all(), registry.replicas.idBytes]).toEqual([[['id 0 ', '1 - a']], 370])
  })

  test('acknowledges once, at the first tick after the node has stored the queue (DRIVER-8)', () => {
    const { state, sent, replica, note, survives } = inSession()
    const durable = vi.spyOn(replica, 'durable')
    state.isStored = false
    for (const index of [1, 2]) note('delivered', '', { index })
    survives(1_000)
    expect(sent).toEqual([])
    state.isStored = true
    durable.mockClear()
    survives(1_000)
    survives(1_000)
    expect([sent, durable.mock.calls.length]).toEqual([[KIND_MIRROR_ACK], 1])
  })

  test.each([
    ['its lane has closed', ({ state }: ReturnType<typeof inSession>) => Object.assign(state, { isLaneOpen: false })],
    ['its session has ended', ({ replica }: ReturnType<typeof inSession>) => replica.sessionEnded()],
  ])('sends no answer once %s', (_name, end) => {
    const opened = inSession()
    end(opened)
    opened.registry.acknowledge(opened.replica, 1)
    opened.registry.reportStored(opened.replica, { size: 0 } as never)
    expect(opened.sent).toEqual([])
  })

  test('offers only the messages that it has undamaged', () => {
    const { registry, replica, messageLog } = inSession()
    for (const index of [1, 2]) replica.hold(index, index as Position, 0)
    messageLog.damage.add(2)
    const indexes = [1, 2, 3] as LogIndex[]
    expect(indexes.map((index) => registry.fetchIfPagedOut(uid, index, () => {}))).toEqual([true, false, false])
    expect(indexes.map((index) => registry.locate(uid, index))).toEqual(['content', undefined, undefined])
  })
})

describe('a removed mirror', () => {
  test('no longer reports its watermark, and keeps its replica for 5 s from the first removal', () => {
    const { roles, replica, note, survives } = inSession()
    note('delivered', '2 0:1')
    roles.transitions.apply(REMOVED, 'sameLeader')
    expect([replica.watermark, survives(4_999)]).toEqual([undefined, true])
    roles.transitions.apply(REMOVED, 'sameLeader')
    expect(survives(1)).toBe(false)
  })

  test.each([{ leader: C }, { epoch: EPOCH + 1 }])('drops its replica at once if the queue now has %j', (changes) => {
    const { registry, roles } = inSession()
    roles.transitions.apply(recordWith(changes, REMOVED), 'sameLeader')
    expect(registry.replicas.findOpen(uid)).toBeUndefined()
  })

  test('that is added again keeps its replica', () => {
    const { roles, survives } = inSession()
    roles.transitions.apply(REMOVED, 'sameLeader')
    roles.openReplica(MIRRORED)
    expect(survives(5_000)).toBe(true)
  })

  test('ends its session when the leader agrees, but only if it has asked', () => {
    const { registry, replica, receive } = inSession()
    receive(KIND_MIRROR_MAY_LEAVE, EPOCH)
    expect(replica.leader).toBe(A)
    registry.partedReplicas.consider(recordWith({ parted: [B] }, REMOVED))
    receive(KIND_MIRROR_MAY_LEAVE, EPOCH)
    expect(replica.leader).toBeUndefined()
  })
})

test.each([
  { consumerCount: 1, hasSession: true, survives: [true, false] },
  { consumerCount: 0, hasSession: true, survives: [false, false] },
  { consumerCount: 1, hasSession: false, survives: [false, false] },
])('the replica of a deleted queue stays for 5 s only if deliveries may be in transit: %j', (row) => {
  const { roles, replica, lane, survives } = inSession()
  lane.client.consumerCount = row.consumerCount
  if (!row.hasSession) replica.sessionEnded()
  roles.transitions.remove(uid, false)
  expect([survives(0), survives(5_000)]).toEqual(row.survives)
})

test('replicas and leaders forget the producers of the earlier incarnations of a node', () => {
  const { registry, replica, table } = inSession()
  const other = open().roles.openReplica(MIRRORED)
  table.openQueues.set(uid, { notes: other.notes } as LocalQueue)
  const tables = [replica.notes.producers, other.notes.producers]
  for (const each of tables) for (const incarnation of [1, 2]) each.admit(C, incarnation)
  registry.forgetProducers(C, 2)
  expect(tables.map((each) => Array.from(each.producers(), ({ incarnation }) => incarnation))).toEqual([[2], [2]])
})

test('the leaders and their publishers learn of each tick, and of a lane that closes or becomes writable', () => {
  const { registry, table, calls } = open()
  const mirrors = {
    tick: () => calls.push('tick'),
    closed: (node: NodeId) => calls.push(`${node} closed`),
    writable: (node: NodeId) => calls.push(`${node} writable`),
  }
  table.openQueues.set(uid, { mirrors } as unknown as LocalQueue)
  registry.tick()
  registry.closed(A)
  registry.writable(C)
  expect(calls).toEqual([
    'tick',
    'wake publishers',
    'a closed',
    'wake publishers of a',
    'c writable',
    'wake publishers of c',
  ])
})
