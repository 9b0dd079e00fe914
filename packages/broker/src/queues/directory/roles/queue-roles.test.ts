/** The calls that `QueueRoles` makes on node `A` for each change of the metadata. All parts but the table are fakes. */

import { ManualTime } from '@warren/fakes'
import type { NodeId } from '@warren/kernel'
import { livesAlone, type MetadataEvent, type QueueRecord } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { A, B, LineLog, type RecordChanges, recordWith } from '../../../../test-support/queue-fakes.ts'
import { QueueRoles } from './queue-roles.ts'
import { RoleTable, UNCLAIMED } from './role-table.ts'
import type { RoleDependencies } from './role-transitions.ts'

const STREAM = { settings: { stream: {} } } as RecordChanges
const MIRRORED = { mirrors: [B] }
const MIRRORED_HERE = { leader: B, mirrors: [A] }
const EXPIRING = { settings: { expiresMs: 500 } }
/** A slice opens two empty queues. */
const SLICE_MESSAGES = 1024

/** The uids for which a part has state. */
type Holdings = { [Part in 'local' | 'replica' | 'remote' | 'unclaimed' | 'lease']?: readonly number[] }

function queue(changes: RecordChanges = {}, uid = 1): QueueRecord {
  return recordWith({ uid, ...changes })
}

function open(holdings: Holdings = {}, ...records: QueueRecord[]) {
  const [time, log] = [new ManualTime(), new LineLog()]
  const calls: string[] = []
  const call =
    (name: string) =>
    (subject: number | string | { uid: number }, ...details: unknown[]) =>
      calls.push([name, typeof subject === 'object' ? subject.uid : subject, ...details].join(' '))
  const known = new Map<number, QueueRecord>(records.map((record) => [record.uid, record]))
  const members = new Map([A, B].map((id) => [id, { id, incarnation: 3 }]))
  const table = new RoleTable()
  table.changed = () => calls.push('changed')
  function openQueue(uid: number) {
    const record = queue({}, uid)
    const opened = {
      uid,
      record,
      handle: { role: 'leader', isDormant: false, uid, record },
      update: call('update'),
      stepDown: call('stepDown'),
      /** Only the forwarding of unsafe messages reads the mirrors. */
      get mirrors() {
        calls.push(`forward ${uid}`)
        return undefined
      },
    }
    table.add(uid, Object.assign(opened.handle, { queue: opened }))
    table.openQueues.set(uid, opened)
    return opened
  }
  const release = ({ uid, handle }) => table.openQueues.delete(uid) && table.remove(uid, handle)
  const replicas = new Map()
  function createReplica(uid: number) {
    const replica = {
      role: 'replica',
      isDormant: false,
      uid,
      size: 512,
      notes: { returnsCount: 0 },
      /** Only the transition `followLeader` passes the node. */
      follow: ({ syncSet }: QueueRecord, node?: NodeId) => node === A && calls.push(`follow ${uid} ${syncSet}`),
      markPossiblyOutOfSync: () => calls.push(`out of sync ${uid}`),
      discard: () => calls.push(`drop replica ${uid}`),
    }
    table.add(uid, replica)
    return replicas.set(uid, replica).get(uid)
  }
  const { remote = [], unclaimed = [] } = holdings
  for (const uid of holdings.local ?? []) openQueue(uid)
  for (const uid of holdings.replica ?? []) createReplica(uid)
  for (const uid of unclaimed) table.add(uid, UNCLAIMED)
  for (const uid of remote) table.addRemote(uid, { role: 'remote' })
  const leadership = {
    isAnnounced: true,
    covers: ({ leader }: QueueRecord): boolean => leader === A && leadership.isAnnounced,
  }
  const metadata = {
    queueByUid: (uid: number) => known.get(uid),
    queuesAlone: (isWanted: (record: QueueRecord) => boolean) =>
      [...known.values()].filter(livesAlone).filter(isWanted),
    queuesNotAlone: () => [...known.values()].filter(({ mirrors }) => mirrors.length > 0),
    member: (id: NodeId) => members.get(id),
    mayBeDeclaredLater: (uid: number) => uid >= 100,
  }
  const access = { current: metadata }
  const roles = new QueueRoles({
    nodeId: A,
    metadata: access,
    leadership,
    log,
    turn: { sliceMessages: SLICE_MESSAGES },
    timers: time,
    table,
    links: {
      queueClosed: call('notify peers'),
      forget: call('unlink'),
      metadataAdvanced: () => calls.push('advanced'),
    },
    resendBuffers: { find() {}, uids: () => [], update: call('resend'), forget: call('end resend') },
    mirrors: {
      replicas: {
        findOpen: (uid: number) => replicas.get(uid),
        awake: (uid: number) => replicas.get(uid),
        create: ({ uid }: QueueRecord) => createReplica(uid),
        uids: () => replicas.keys(),
        remove(uid: number) {
          table.remove(uid, replicas.get(uid))
          replicas.delete(uid)
        },
      },
      deferred: { finish() {}, drop() {} },
      forgetProducers: call('forget producers'),
      partedReplicas: { consider: ({ uid, parted }: QueueRecord) => parted.includes(A) && calls.push(`parted ${uid}`) },
    },
    local: {
      time: { wallMs: 0 },
      publisher: { queueMoved() {} },
      open: ({ uid, epoch }: QueueRecord) => calls.push(`open ${uid} in ${epoch}`) && openQueue(uid),
      release,
      close(closed, reason) {
        release(closed)
        call('close')(closed, reason)
      },
      renew: call('renew'),
      times: { hasLease: (uid: number) => holdings.lease?.includes(uid) === true },
      history: { bound: call('bound') },
    },
    dormant: { find() {}, begin() {}, deleted() {}, canStayDormant: () => false },
    remote: {
      update: call('remote'),
      promoted: call('take consumers'),
      forget: call('end remote'),
    },
    unclaimed: {
      find: (uid: number) => (unclaimed.includes(uid) ? { indexes: [] } : undefined),
      uids: () => unclaimed,
      claim() {},
      release: call('release'),
      releaseIfStray: ({ uid }: QueueRecord) => calls.push(`strays ${uid}`),
    },
  } as unknown as RoleDependencies)
  /** Returns the calls that the events of one command cause. */
  const apply = (...events: object[]): string[] => {
    roles.onEvents(events as MetadataEvent[])
    return calls.splice(0)
  }
  const change = (record: QueueRecord, before = record, cause = 'sameLeader'): string[] => {
    known.set(record.uid, record)
    return apply({ kind: 'queueChanged', queue: record, before, cause })
  }
  return { time, log, calls, access, members, leadership, roles, apply, change }
}

const OPENED = ['open 1 in 1', 'resend 1', 'changed']
const UPDATED = ['remote 1 false', 'strays 1', 'changed', 'resend 1']

function removed(uid: number, isLost: boolean): string[] {
  return [`end remote ${uid}`, `end resend ${uid} ${isLost} false`, `release ${uid}`, 'changed']
}

test('a stream is never idle, and a plain queue is until it is used', () => {
  const { roles } = open({ remote: [2] })
  expect([queue(STREAM), queue(), queue({}, 2)].map((record) => roles.isIdle(record))).toEqual([false, true, false])
})

test.each([
  ['without mirrors only starts its lease', {}, ['renew 1']],
  ['with mirrors is opened', MIRRORED, ['renew 1', ...OPENED]],
  ['of another node is left alone', MIRRORED_HERE, []],
  ['that is a stream is left alone', STREAM, []],
])('a declared queue %s', (_name, changes, expected) => {
  const { roles, log, apply } = open()
  expect(apply({ kind: 'queueDeclared', queue: queue(changes) })).toEqual(expected)
  roles.stop()
  expect(log.lines).toEqual([])
})

test('a queue is opened once', () => {
  const { roles, calls } = open({ local: [1] })
  expect([roles.transitions.lead(queue()).uid, calls]).toEqual([1, []])
})

describe('a changed queue', () => {
  const LOST = ['forward 1', 'stepDown 1', 'notify peers 1', ...UPDATED]

  test.each([
    ['that is idle stays idle', {}, {}, ['renew 1']],
    ['that is a stream is left to the streams', {}, { ...STREAM, leader: B }, []],
    ['that is open gets its record', { local: [1] }, {}, ['renew 1', 'update 1', 'resend 1']],
    ['that another node leads now becomes a mirror', { local: [1] }, MIRRORED_HERE, LOST],
    ['that may be the last copy becomes a replica', { local: [1] }, { leader: B, parted: [A] }, ['parted 1', ...LOST]],
    ['that has left this node is closed', { local: [1] }, { leader: B }, LOST.with(1, 'close 1 leaderDown')],
    ['that is mirrored here is followed', { replica: [1] }, MIRRORED_HERE, ['follow 1 a', ...UPDATED]],
    [
      'that is no longer mirrored here is left',
      { replica: [1] },
      { leader: B },
      ['out of sync 1', 'drop replica 1', ...UPDATED],
    ],
    ['that is led here now is opened', { replica: [1] }, {}, ['renew 1', 'take consumers 1', ...OPENED, ...UPDATED]],
  ])('%s', (_name, holdings, changes, expected) => {
    expect(open(holdings).change(queue(changes))).toEqual(expected)
  })

  test.each([
    ['is kept if only the replicas change', [1], MIRRORED, false],
    ['starts if the queue has none yet', [], MIRRORED, true],
    ['starts again in a new epoch', [1], { epoch: 2 }, true],
    ['starts again with other settings', [1], { settings: queue({ settings: { expiresMs: 600 } }).settings }, true],
  ])('has a lease that %s', (_name, lease, changes, isRenewed) => {
    const before = queue(EXPIRING)
    const { change } = open({ local: [1], lease }, before)
    expect(change({ ...before, ...changes } as QueueRecord, before).includes('renew 1')).toBe(isRenewed)
  })

  test('loses the lease of its old settings although it was opened with the new ones before its event', () => {
    const changed = queue()
    const { change } = open({ local: [1], lease: [1] }, changed)
    expect(change(changed, queue(EXPIRING))).toContain('renew 1')
  })

  test('is neither opened nor released before this incarnation is announced', () => {
    const { leadership, change } = open({ unclaimed: [1] })
    leadership.isAnnounced = false
    expect([change(queue()), change(queue({ leader: B }))]).toEqual([
      ['resend 1'],
      ['remote 1 false', 'changed', 'resend 1'],
    ])
  })

  test('logs its change of leader by the time the application stops', () => {
    const { roles, log, change } = open({ replica: [1] })
    change(queue())
    change(queue(MIRRORED_HERE))
    roles.stop()
    expect(log.lines).toEqual([
      ['info', 'replica promoted to queue leader', { vhost: '/', queue: 'q', epoch: 1 }],
      ['warn', 'queue leader changed', { vhost: '/', queue: 'q', to: B }],
    ])
  })
})

test.each([
  ['move', A, true],
  ['move', B, false],
  ['promotion', A, false],
  ['outOfSyncPromotion', A, false],
])('after a %s to %s, a replica outside the sync set counts as in sync: %s', (cause, leader, isInSync) => {
  const before = queue({ leader: 'c', mirrors: [A, B], syncSet: ['c'] } as RecordChanges)
  const calls = open({ replica: [1] }).change(queue({ leader }), before, cause)
  expect(calls.includes('follow 1 a')).toBe(isInSync)
})

test.each([
  ['outOfSyncPromotion', A, 1],
  ['outOfSyncPromotion', B, 0],
  ['promotion', A, 0],
])('after a %s to %s, this node logs %i losses of messages', (cause, leader, count) => {
  const { roles, log, change } = open({ replica: [1] })
  change(queue({ leader }), queue({ leader: 'c', mirrors: [A, B], syncSet: ['c'] } as RecordChanges), cause)
  roles.stop()
  expect(log.lines.filter(([, text]) => text.startsWith('unsynchronised mirror promoted'))).toHaveLength(count)
})

test('the replica of a deleted queue is dropped before the other parts forget the queue', () => {
  const calls = open({ replica: [1] }).apply({ kind: 'queueDeleted', queue: queue(), reason: 'deleted' })
  expect(calls).toEqual(['drop replica 1', ...removed(1, false)])
})

test.each([
  ['requested', false],
  ['nodeDown', true],
  ['memberRemoved', true],
])('a deleted queue (%s) ends in every part, and counts as lost: %s', (reason, isLost) => {
  expect(open({ local: [1] }).apply({ kind: 'queueDeleted', queue: queue(), reason })).toEqual([
    'close 1 queueDeleted',
    'notify peers 1',
    ...removed(1, isLost),
  ])
})

test('a new binding reaches the history of its exchange', () => {
  expect(open().apply({ kind: 'bound', binding: 'x' })).toEqual(['bound x'])
})

describe('a change of a node', () => {
  /** Only the first queue is in use here, and lives on `B` alone. */
  const opened = () =>
    open(
      { remote: [1, 2] },
      queue({ leader: B }),
      queue({ leader: B, durable: false }, 2),
      queue(EXPIRING, 3),
      queue({}, 4),
      queue({ ...EXPIRING, leader: B }, 5),
    )

  test.each([
    ['nodeUp', A, ['forget producers a 3', 'renew 3']],
    ['nodeUp', B, ['forget producers b 3', ...UPDATED]],
    ['nodeDown', B, [...UPDATED]],
    ['memberRemoved', B, ['unlink b', 'forget producers b Infinity']],
  ])('%s of %s', (kind, node, expected) => {
    const { members, apply } = opened()
    expect(apply({ kind, member: members.get(node) })).toEqual(expected)
  })

  test('that went down and has started again since is skipped', () => {
    expect(opened().apply({ kind: 'nodeDown', member: { id: B, incarnation: 2 } })).toEqual([])
  })
})

describe('a restored snapshot of another lineage', () => {
  test.each([
    [
      'marks a replica as possibly out of sync',
      { replica: [1] },
      MIRRORED_HERE,
      ['out of sync 1', 'follow 1 a', ...UPDATED],
    ],
    [
      'forwards nothing to another lineage',
      { local: [1] },
      { leader: B },
      ['close 1 leaderDown', 'notify peers 1', ...UPDATED],
    ],
    ['starts the leases again', {}, EXPIRING, ['renew 1']],
    ['removes a lost queue, but not a future one', { unclaimed: [2, 100] }, {}, removed(2, true)],
  ])('%s', (_name, holdings, changes, expected) => {
    const { roles, calls, access } = open(holdings, queue(changes))
    access.current = { ...access.current, lineage: 2 }
    roles.reconcile()
    expect(calls).toEqual([...expected, 'changed', 'advanced'])
  })
})

describe('before this incarnation is announced', () => {
  function reconciled(holdings: Holdings, record: QueueRecord): string[] {
    const { roles, leadership, calls } = open(holdings, record)
    leadership.isAnnounced = false
    roles.reconcile()
    return calls
  }

  test('a start considers only the parted replicas', () => {
    const record = queue({ leader: B, mirrors: ['c' as NodeId], parted: [A] })
    expect(reconciled({ unclaimed: [1] }, record)).toEqual(['parted 1', 'changed', 'advanced'])
  })

  test('a restored snapshot still marks a replica as possibly out of sync', () => {
    expect(reconciled({ replica: [1] }, queue(MIRRORED_HERE))).toContain('out of sync 1')
  })
})

describe('queues that this node gains at once', () => {
  const opens = (calls: readonly string[]) => calls.filter((text) => text.startsWith('open'))

  /** The queues 1 and 2 have used up the slice, and queue 3 waits. */
  function waiting(holdings: Holdings = {}) {
    const opened = open(holdings)
    const calls = [1, 2, 3].flatMap((uid) => opened.change(queue(MIRRORED, uid)))
    expect(opens(calls)).toEqual(['open 1 in 1', 'open 2 in 1'])
    return opened
  }

  test('are opened a slice in each turn, in which their messages count', () => {
    const { time, calls, change } = waiting({ replica: [5] })
    for (const uid of [4, 5, 6]) change(queue(MIRRORED, uid))
    const slices = [1, 2, 3].map(() => time.step() && opens(calls.splice(0)))
    expect(slices).toEqual([['open 3 in 1', 'open 4 in 1'], ['open 5 in 1'], ['open 6 in 1']])
  })

  test.each([
    [2047, ['open 1 in 1']],
    [2048, []],
  ])('wait for the next turn after a long command (%i events)', (count, expected) => {
    const { apply, change } = open()
    apply(...Array.from({ length: count }, () => ({ kind: 'unbound' })))
    expect(opens(change(queue(MIRRORED)))).toEqual(expected)
  })

  test.each([
    ['that is idle', queue({}, 9), 'renew 9'],
    ['that is open', queue(MIRRORED), 'update 1'],
    ['of another node', queue(MIRRORED_HERE, 9), 'remote 9 false'],
    ['that is a stream', queue(STREAM, 9), 'renew 9'],
  ])('do not delay the change of a queue %s', (_name, record, call) => {
    expect(waiting().change(record)).toContain(call)
  })

  test('are not delayed by changes that open nothing', () => {
    const { change } = open({ local: [2] })
    for (let i = 0; i < 3; i += 1) change(queue({}, 2))
    expect(opens(change(queue(MIRRORED)))).toEqual(['open 1 in 1'])
  })

  test('are opened with their first record before their next change applies', () => {
    const calls = waiting().change(queue({ ...MIRRORED, epoch: 2 }, 3))
    expect([opens(calls), calls.includes('update 3')]).toEqual([['open 3 in 1'], true])
  })

  test('are opened before their deletion, and before a snapshot applies', () => {
    const deleted = waiting().apply({ kind: 'queueDeleted', queue: queue({}, 3) })
    expect(deleted).toContain('close 3 queueDeleted')
    const { roles, calls } = waiting()
    roles.reconcile()
    expect(calls).toContain('update 3')
  })

  test('are not opened after the application has stopped', () => {
    const { roles, time, calls } = waiting()
    roles.stop()
    time.step()
    expect(calls).toEqual([])
  })
})
