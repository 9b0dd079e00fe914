/** A `QueueDirectory` by itself, with a real message log, and without lanes or consensus. */

import { crc32 } from 'node:zlib'
import type { MetadataAccess } from '@warren/cluster'
import { plainToTable } from '@warren/codec'
import { ManualTime, MemoryDisk } from '@warren/fakes'
import { type LogIndex, type NodeId, type QueueName, type QueueUid, SeededRandom, SILENT_LOG } from '@warren/kernel'
import type { MetadataEvent } from '@warren/model'
import { NodeMemory } from '@warren/resources'
import { MessageLog, type RecoveredQueue } from '@warren/storage'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { ledQueue } from '../../../test-support/led-queue.ts'
import { TestTracker } from '../../../test-support/queue-cluster.ts'
import { A, applyTo, B, metadataWithQueue, recordWith } from '../../../test-support/queue-fakes.ts'
import { Turn } from '../../turn.ts'
import { IdBudget } from '../deduplication/remembered-ids.ts'
import type { CommitService } from '../remote/peers/server/peer-server.ts'
import { ResendBuffers } from '../remote/resend/resend-buffers.ts'
import { QueueDirectory } from './queue-directory.ts'
import { MirrorRegistry } from './roles/mirror-registry.ts'
import { QueueRoles } from './roles/queue-roles.ts'
import { UnclaimedMessages } from './roles/unclaimed-messages.ts'
import { NO_STREAMS } from './stream-plugin.ts'

const [FUTURE_UID, DELETED_UID] = [900, 1] as [QueueUid, QueueUid]
const INDEX = 4 as LogIndex
const POSITION = 64

afterEach(() => {
  vi.restoreAllMocks()
})

/** `A` leads the queue `q`. With `hasRecovered`, the log has recovered the message `INDEX` of that queue. */
async function open({ nodeId = A as NodeId, incarnation = 1, hasRecovered = false } = {}) {
  const { metadata, record } = metadataWithQueue()
  const time = new ManualTime()
  const disk = new MemoryDisk()
  const { log: messageLog, recovered } = await MessageLog.open({ disk, crc32, log: SILENT_LOG, onFailure() {} })
  const columns = { indexes: Float64Array.of(INDEX), positions: Float64Array.of(POSITION) }
  if (hasRecovered) recovered.set(record.uid, { ...columns, notes: new Map() } as unknown as RecoveredQueue)
  const listeners = { events: new Set<(events: MetadataEvent[]) => void>(), restored: new Set<() => void>() }
  const subscribe =
    <Listener>(set: Set<Listener>) =>
    (listener: Listener) => {
      set.add(listener)
      return () => set.delete(listener)
    }
  const calls: string[] = []
  const call = (name: string) => () => void calls.push(name)
  /** Records the calls of a method of one of the directory's parts. */
  const watch = <Part extends object>(name: string, part: Part, method: keyof Part & string): void => {
    vi.spyOn(part as Record<string, () => void>, method).mockImplementation(call(`${name}.${method}`))
  }
  const access = {
    current: metadata,
    handle() {},
    health: () => ({ syncMs: 0 }),
    ownDisk: { storeLag: 'none', diskStall: 'none', checkpoints: { next: 1, stored: 0 } },
    onEvents: subscribe(listeners.events),
    onRestored: subscribe(listeners.restored),
  }
  const streams = Object.fromEntries(['reconcile', 'onEvents', 'tick', 'close'].map((n) => [n, call(`streams.${n}`)]))
  const directory = new QueueDirectory({
    account: new NodeMemory(time).open(),
    nodeId,
    incarnation,
    metadata: access as unknown as MetadataAccess,
    lanes: { listener: undefined, send: () => true, isUp: () => false },
    messageLog,
    recovered,
    turn: new Turn(time),
    clock: time,
    timers: time,
    random: new SeededRandom(1),
    log: SILENT_LOG,
    unsyncedBytesMax: 1_000_000,
    dormantAfterMs: Number.POSITIVE_INFINITY,
    transactions: { transactionAdmissionOf: () => undefined, tick: call('transactions.tick') },
    commits: { tick: call('commits.tick') } as unknown as CommitService,
    createStreams: () => ({ ...NO_STREAMS, ...streams }),
  })
  return { metadata, record, time, messageLog, listeners, calls, watch, directory }
}

test('a start reports the damaged messages before and after it opens the queues, and then opens the streams', async () => {
  const { messageLog, calls, watch, directory } = await open()
  watch('damage', messageLog.damage, 'reportAll')
  watch('roles', QueueRoles.prototype, 'reconcile')
  directory.open()
  expect(calls).toEqual(['damage.reportAll', 'roles.reconcile', 'damage.reportAll', 'streams.reconcile'])
})

test('events and snapshots reach the queues, the streams and the parked records, until the application stops', async () => {
  const { listeners, calls, watch, directory } = await open()
  directory.open()
  for (const method of ['onEvents', 'reconcile'] as const) watch('roles', QueueRoles.prototype, method)
  watch('links', directory.links, 'metadataAdvanced')
  const notify = (): string[] => {
    calls.length = 0
    for (const listener of [...listeners.events, ...listeners.restored]) listener([])
    return calls
  }
  expect(notify()).toEqual([
    ...['roles.onEvents', 'streams.onEvents', 'links.metadataAdvanced'],
    ...['streams.reconcile', 'roles.reconcile'],
  ])
  directory.close()
  expect(notify()).toEqual([])
})

test.each([
  [1, ['unclaimed.releaseStrays']],
  [2, []],
])(
  'each part is maintained every second, and strays only once the incarnation is announced (%i)',
  async (incarnation, strays) => {
    const { time, messageLog, calls, watch, directory } = await open({ incarnation })
    directory.open()
    watch('log', messageLog, 'maintain')
    watch('lag', messageLog.lag, 'maintain')
    watch('ids', IdBudget.prototype, 'update')
    watch('groups', directory.groupHolders, 'tick')
    watch('unclaimed', UnclaimedMessages.prototype, 'releaseStrays')
    calls.length = 0
    time.advance(2_000)
    const second = [
      ...['log.maintain', 'lag.maintain', 'ids.update', 'streams.tick', 'groups.tick'],
      ...['transactions.tick', 'commits.tick', ...strays],
    ]
    expect(calls).toEqual([...second, ...second])
  },
)

test('a closed directory has stopped its parts and its maintenance, and opens no queue', async () => {
  const { record, time, calls, watch, directory } = await open()
  directory.open()
  watch('roles', QueueRoles.prototype, 'stop')
  watch('mirrors', MirrorRegistry.prototype, 'stop')
  watch('claims', directory.claims, 'stop')
  watch('resend', ResendBuffers.prototype, 'close')
  calls.length = 0
  directory.close()
  time.advance(2_000)
  expect(calls).toEqual(['roles.stop', 'mirrors.stop', 'claims.stop', 'resend.close', 'streams.close'])
  expect(directory.localQueue(record.uid)).toBeUndefined()
})

test('a sync of the log is passed on to the mirrors, and its confirms are sent without waiting for the turn', async () => {
  const { messageLog, calls, watch, directory } = await open()
  directory.open()
  watch('mirrors', MirrorRegistry.prototype, 'durable')
  watch('turn', directory.turn, 'hurry')
  calls.length = 0
  messageLog.onDurable(0)
  expect(calls).toEqual(['mirrors.durable', 'turn.hurry'])
})

test('a queue that waits for its slice is opened for a client, and for a peer', async () => {
  const { record, calls, watch, directory } = await open({ nodeId: B })
  directory.open()
  watch('roles', QueueRoles.prototype, 'find')
  calls.length = 0
  directory.get(record)
  directory.localQueue(record.uid)
  expect(calls).toEqual(['roles.find', 'roles.find'])
})

test('a queue of another node has one handle, and can be neither opened nor restored here', async () => {
  const { record, directory } = await open({ nodeId: B })
  directory.open()
  expect(directory.get(record)).toBe(directory.get(record))
  expect([directory.localQueue(record.uid), directory.restoreSink(record.uid)]).toEqual([undefined, undefined])
})

test('a queue that this node leads can be restored, and a stream is not a local queue', async () => {
  const { metadata, record, directory } = await open()
  directory.open()
  const { vhost, durable, autoDelete, leader } = record
  const stream = applyTo(metadata, {
    kind: 'declareQueue',
    vhost,
    name: 's' as QueueName,
    durable,
    autoDelete,
    leader,
    mirrors: [],
    exclusive: false,
    serverNamed: false,
    arguments: plainToTable({ 'x-queue-type': 'stream' }),
  }) as QueueUid
  expect([directory.isKnown(stream), directory.localQueue(stream)]).toEqual([true, undefined])
  expect(directory.restoreSink(record.uid)).toBeDefined()
})

test('an unlisted queue has a handle until it is closed, and its late close leaves its successor open', async () => {
  const { directory } = await open()
  directory.open()
  const record = recordWith({ uid: FUTURE_UID, durable: false })
  const first = directory.openUnlisted(record)
  const { generation } = directory
  expect(directory.get(record)).toBe(first.handle)
  directory.closeUnlisted(first)
  expect([directory.localQueue(FUTURE_UID), directory.generation]).toEqual([undefined, generation + 1])
  const second = directory.openUnlisted(record)
  directory.closeUnlisted(first)
  expect(directory.localQueue(FUTURE_UID)).toBe(second)
})

describe('compaction may drop a message', () => {
  test('of a deleted queue, but not an unclaimed one, nor one of a queue that is not applied yet', async () => {
    const { record, messageLog, directory } = await open({ incarnation: 2, hasRecovered: true })
    directory.open()
    const uids = [DELETED_UID, record.uid, FUTURE_UID]
    expect(uids.map((uid) => messageLog.isSettled?.(uid, INDEX, POSITION))).toEqual([true, false, false])
    expect(messageLog.isSettled?.(record.uid, INDEX, POSITION + 1), 'a replaced copy').toBe(true)
    expect(uids.map((uid) => directory.holds(uid, INDEX))).toEqual([false, true, false])
  })

  test('on a leader and on a mirror only if they no longer hold it', async () => {
    const { cluster, uid, queue, publish } = await ledQueue({ mirrors: [B] })
    await publish('m')
    const indexes = [queue.lastIndex, queue.nextIndex]
    for (const { messageLog, directory } of [cluster.node(A), cluster.node(B)]) {
      const position = (directory.localQueue(uid) ?? directory.replica(uid)).positionOf(queue.lastIndex)
      expect(indexes.map((index) => messageLog.isSettled?.(uid, index, position))).toEqual([false, true])
      expect(messageLog.isSettled?.(uid, queue.lastIndex, position + 1), 'a replaced copy').toBe(true)
      expect(indexes.map((index) => directory.holds(uid, index))).toEqual([true, false])
    }
  })
})

test('a wait for the log starts its write', async () => {
  const { cluster, node, queue } = await ledQueue()
  const tracker = new TestTracker()
  queue.note('mqtt owner', 'text')
  tracker.expect(1, 1)
  node.directory.awaitLog(tracker, 1)
  await cluster.quiet()
  expect(tracker.state).toBe('a')
})
