import { ManualTime } from '@warren/fakes'
import { COMMIT_QUEUE } from '@warren/model'
import { MESSAGE_LOGGED, messageMeta } from '@warren/queue'
import { NodeMemory } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { dormantServices } from '../../../../test-support/dormant-fakes.ts'
import { A, B, recordWith } from '../../../../test-support/queue-fakes.ts'
import { RoleTable } from '../../directory/roles/role-table.ts'
import { DormantReplica } from '../../mirror/replica/dormant-replica.ts'
import { idBytesOf } from '../../records/notes/queue-notes.ts'
import { DormantQueues } from './dormant-queues.ts'

const MIRRORED = { mirrors: [B], syncSet: [A, B], epoch: 3, epochs: [2, 3].map((epoch) => ({ epoch, leader: A })) }
const ID_TEXT = '1 - a'
const NO_LATE_PEERS = { isLate: () => false, excludes: () => false }

function open({ dormantAfterMs = 1_000, isClaimed = false } = {}) {
  const services = dormantServices()
  const clock = new ManualTime()
  const woken = []
  const members = new Map([[B, { running: true }]])
  const local = {
    ...services,
    clock,
    timers: clock,
    account: new NodeMemory(clock).open(),
    table: new RoleTable(),
    departureListeners: [],
    messageLog: { ...services.messageLog, releaseFrom() {}, releaseQueue() {} },
    turn: { ...services.turn, scheduler: { units: 0, sliceUnits: 1, charge() {} } },
    times: { ...services.times, forget: (uid) => services.deadlines.delete(uid) },
    wake: ({ uid }) => woken.push(uid),
  }
  const metadata = { current: { member: (node) => members.get(node) } }
  const queues = new DormantQueues(
    local,
    {
      metadata,
      dormantAfterMs,
      links: { openLane: () => ({ isCongested: false }) },
      mirrors: { slowPeers: { lateness: NO_LATE_PEERS } },
      claims: { concernsPeers: () => isClaimed },
    },
    { flush() {} },
  )
  return {
    ...local,
    queues,
    members,
    /** The number of wakes since the previous call, including those of the next turn. */
    takeWakes() {
      clock.step()
      return woken.splice(0).length
    },
  }
}

/** One message. */
function recoveredWith(notes = {}) {
  const indexes = Float64Array.of(1)
  return { indexes, positions: indexes, bodies: Int32Array.of(10), lastIndex: 1, notes: new Map(Object.entries(notes)) }
}

describe('a new leader', () => {
  test.each([
    ['opens an internal queue', {}, { name: COMMIT_QUEUE }, false],
    ['opens every queue if dormancy is off', { dormantAfterMs: Number.POSITIVE_INFINITY }, {}, false],
    ['opens a queue whose messages may be claimed', { isClaimed: true }, {}, false],
    ['opens a queue above its length limit', {}, { settings: { messagesMax: 0 } }, false],
    ['opens a mirrored queue with a rate limit', {}, { ...MIRRORED, settings: { deliveryRate: {} } }, false],
    ['leaves a plain mirrored queue dormant', {}, MIRRORED, true],
  ])('%s', (_, options, changes, isDormant) => {
    const record = recordWith(changes)
    const replica = new DormantReplica(record, 1, 1)
    replica.add(1, 1, messageMeta(10, MESSAGE_LOGGED))
    const [restarted, promoted] = [open(options).queues, open(options).queues]

    restarted.begin(record, recoveredWith())
    promoted.promote(record, replica)

    expect(restarted.size, 'after a restart').toBe(isDormant ? 1 : 0)
    expect(promoted.counts.promotions, 'after a promotion').toBe(isDormant ? 1 : 0)
  })

  test('opens an empty mirrored queue that is new, but not an old one', () => {
    const { queues } = open({ isClaimed: true })

    expect(queues.begin(recordWith({ mirrors: [B] }))).toBeUndefined()
    expect(queues.begin(recordWith(MIRRORED))).toBeDefined()
  })
})

describe('VISIT-3', () => {
  test.each([
    [true, 1],
    [false, 0],
  ])('a new record wakes a queue for an in-sync mirror only if it is from a snapshot (%s)', (isRestored, count) => {
    const { queues, takeWakes } = open()
    const handle = queues.begin(recordWith(MIRRORED))
    expect(takeWakes(), 'after the start').toBe(1)

    queues.follow(handle, recordWith(MIRRORED), isRestored)
    expect(takeWakes()).toBe(count)
  })

  test.each([
    ['the mirror is down', ({ members }) => members.set(B, { running: false })],
    ['the node is removed', ({ members }) => members.delete(B)],
    [
      'the node is no longer a mirror',
      ({ queues }, handle) => queues.follow(handle, recordWith({ ...MIRRORED, mirrors: [] })),
    ],
    ['the queue is down', ({ queues }, handle) => queues.follow(handle, recordWith({ ...MIRRORED, state: 'down' }))],
    ['the application stops', ({ queues }) => queues.stop()],
  ])('a pending visit is cancelled once %s', (_, change) => {
    const node = open()
    const handle = node.queues.begin(recordWith(MIRRORED))

    change(node, handle)

    expect(node.takeWakes()).toBe(0)
  })
})

test.each([
  ['stays dormant if it is empty', undefined, { settings: { messagesMax: 1 } }, true, true],
  ['stays dormant with messages', recoveredWith(), {}, false, true],
  ['wakes to apply new settings', recoveredWith(), { settings: { messagesMax: 1 } }, false, false],
  ['wakes to pass its messages to a backup', recoveredWith(), {}, true, false],
])('VISIT-6: a former leader %s', (_, recovered, changes, hasBackup, isDormant) => {
  const { queues, departureListeners } = open()
  queues.begin(recordWith(), recovered)
  if (hasBackup) departureListeners.push(() => {})

  expect(queues.canStayDormant(recordWith({ ...changes, leader: B }))).toBe(isDormant)
})

describe('DORMANT-7', () => {
  function beginWithId(queues, uid) {
    return queues.begin(recordWith({ uid, settings: { deduplication: {} } }), recoveredWith({ 'id 0 ': ID_TEXT }))
  }

  test('the ids, backlogs and deadlines of dormant queues count until the queues leave', () => {
    const { queues, counts, deadlines } = open()
    beginWithId(queues, 1)
    const handle = beginWithId(queues, 2)
    queues.begin(recordWith({ uid: 3 }))
    expect(queues.idBytesByVhost.get('/')).toBe(2 * idBytesOf(ID_TEXT))
    expect([...counts.dormantBacklogs.queues]).toEqual([1, 2])

    for (const uid of [1, 3]) queues.deleted(uid)
    queues.stepDown(handle, handle.record)
    expect(handle.hasSteppedDown).toBe(true)
    expect(queues.idBytesByVhost.size).toBe(0)
    expect(counts.dormantBacklogs.queues.size).toBe(0)
    expect(deadlines.size).toBe(0)
  })

  test('a change of a deduplicating exchange wakes only the queues with ids', () => {
    const { queues, deadlines, clock } = open()
    beginWithId(queues, 1)
    queues.begin(recordWith({ uid: 2 }))

    queues.reviewIds()

    expect(deadlines.get(1)).toBe(clock.nowMs())
    expect(deadlines.get(2) ?? Number.POSITIVE_INFINITY).toBe(Number.POSITIVE_INFINITY)
  })
})
