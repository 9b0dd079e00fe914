/** How the leader `A` begins and ends its replication sessions with `B`, which the test plays. */

import { ManualTime } from '@warren/fakes'
import { IndexRuns, ProducerTable } from '@warren/queue'
import { describe, expect, test, vi } from 'vitest'
import { A, B, recordWith } from '../../../test-support/queue-fakes.ts'
import { RecordedLane, trackerOf } from '../../../test-support/wire-records.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import * as wire from '../records/wire/mirror-codec.ts'
import { MirrorLeader } from './mirror-leader.ts'
import { SlowPeers } from './slow-peers/slow-peers.ts'

const { KIND_MIRROR_OPEN: OPEN, KIND_MIRROR_REQUEUES: REQUEUES, KIND_MIRROR_MESSAGE: MESSAGE } = wire

/** The queue has the messages 1 and 2, and is synchronised manually. One requeue note fits a record. */
function lead({ syncSet = [A], returnsCount = 0, history = undefined, notes = new Map() } = {}) {
  const time = new ManualTime()
  const lane = new RecordedLane()
  const stored = new Set([1, 2])
  const returns = Array.from({ length: returnsCount }, (_, i) => [`${NOTES.returns}${i}`, '1'])
  const queue = {
    uid: 7,
    epoch: 2,
    lastIndex: 2,
    record: recordWith({ mirrors: [B], syncSet }),
    notes: {
      returnsCount,
      returns: () => returns.values(),
      producers: new ProducerTable(1),
      all: () => [],
      get: (key) => notes.get(key),
    },
    storedRuns: () => IndexRuns.of([...stored]),
    holds: (index) => stored.has(index),
    positionOf: (index) => index,
  }
  const due = new Set()
  const host = {
    nodeId: A,
    clock: time,
    timers: time,
    slowPeers: new SlowPeers({
      clock: time,
      timers: time,
      turn: {},
      metadata: { current: { member() {} }, health: () => ({}) },
    }),
    messageLog: {
      isInMemory: () => true,
      locate() {},
      located: { buffer: Buffer.alloc(8), recordStart: 0, contentEnd: 8 },
    },
    lane: () => (lane.isOpen ? lane : undefined),
    isRunning: () => true,
    fence: { hasPassed: () => true },
    requeueNotesMax: () => 1,
    incarnationOf: () => 1,
    scheduleFlush: () => due.add(queue),
    propose: vi.fn(),
  }
  const leader = new MirrorLeader(queue, host, history)

  function endTurn() {
    if (due.delete(queue)) leader.flush()
    return lane.sent()
  }
  function synchronise() {
    leader.compared(B, queue.storedRuns())
    endTurn()
    leader.sliceAcknowledged(B)
  }
  return { leader, queue, host, lane, stored, endTurn, synchronise, sent: () => endTurn().map(({ kind }) => kind) }
}

describe('requeue notes', () => {
  test('that fit a record are part of the opening', () => {
    expect(lead({ returnsCount: 1 }).sent()).toEqual([OPEN])
  })

  test('precede the opening, one slice per turn (REQUEUES-1)', () => {
    const { leader, sent } = lead({ returnsCount: 2 })
    expect(sent()).toEqual([REQUEUES])

    leader.tick(0)
    expect(sent()).toEqual([REQUEUES, OPEN])
  })

  test('that change are sent again (REQUEUES-2)', () => {
    const { leader, endTurn } = lead({ returnsCount: 2 })
    endTurn()
    leader.noted([`${NOTES.returns}0`, '2'])
    leader.noted(['other', 'text'])

    const [{ body }] = endTurn()
    expect(wire.readMirrorRequeues(body, wire.MIRROR_HEADER_BYTES + 8, body.length).notes).toEqual([
      [`${NOTES.returns}0`, '2'],
      [`${NOTES.returns}1`, '1'],
    ])
  })

  test('wait for a congested lane', () => {
    const { leader, lane, sent } = lead({ returnsCount: 2 })
    lane.isCongested = true
    expect(sent()).toEqual([])

    lane.isCongested = false
    leader.writable(B)
    expect(sent()).toEqual([REQUEUES])
  })

  test('are all sent again in a new epoch', () => {
    const { queue, sent } = lead({ returnsCount: 2 })
    sent()
    queue.epoch += 1

    expect([...sent(), ...sent(), ...sent()]).toEqual([REQUEUES, REQUEUES, OPEN])
  })

  test.each([
    ['the session closes', ({ leader }) => leader.closed(B)],
    ['the lane is gone', ({ lane }) => Object.assign(lane, { isOpen: false })],
    ['the mirror is removed', ({ queue }) => Object.assign(queue, { record: recordWith() })],
  ])('are no longer sent when %s', (_, change) => {
    const led = lead({ returnsCount: 2 })
    change(led)
    led.leader.update()

    expect(led.sent()).toEqual([])
  })
})

describe('manual synchronisation', () => {
  test.each([
    ['a new mirror', {}, [], false],
    ['a returning mirror', {}, [1], true],
    ['a member of the sync set', { syncSet: [A, B] }, [], true],
    ['a new mirror after a site change', { notes: new Map([[NOTES.siteChange, '9 2 2']]) }, [], true],
  ])('decides whether %s is filled without a command', (_, options, have, isFilled) => {
    const { leader, sent } = lead(options)
    leader.compared(B, IndexRuns.of(have))

    expect(sent().includes(MESSAGE)).toBe(isFilled)
  })

  test('begins with the command', () => {
    const { leader, sent } = lead()
    leader.compared(B, IndexRuns.of([]))
    sent()

    expect(leader.cancelSync()).toBe(0)
    expect(leader.sync()).toBe(1)
    expect(sent()).toContain(MESSAGE)
  })

  test('cannot be cancelled for a member of the sync set', () => {
    const { leader } = lead({ syncSet: [A, B] })
    leader.compared(B, IndexRuns.of([]))

    expect(leader.cancelSync()).toBe(0)
  })

  test('is not needed once the missing messages have been consumed', () => {
    const { leader, stored, sent } = lead()
    leader.compared(B, IndexRuns.of([]))
    sent()
    stored.clear()
    leader.tick(0)

    expect(sent()).toEqual([wire.KIND_MIRROR_SLICE_END])
  })
})

describe('dormancy (VISIT-1)', () => {
  test('waits until the sync set has acknowledged the last index', () => {
    const { leader, queue, synchronise } = lead({ syncSet: [A, B] })
    expect(leader.hasLaggingMirror).toBe(false)
    synchronise()
    queue.lastIndex = 3
    expect(leader.isAtRest).toBe(false)

    leader.acknowledged(B, 3)
    expect(leader.isAtRest).toBe(true)
    expect(leader.known.value).toBe(3)
    expect(leader.sync(), 'no mirror lags').toBe(0)
  })

  test.each([
    ['a confirm', (leader) => leader.await(3, trackerOf([]), 1)],
    ['a watermark', (leader) => leader.known.await(3, trackerOf([]), 1)],
    ['a new comparison', (leader) => leader.opened(B)],
  ])('waits for %s', (_, begin) => {
    const { leader, synchronise } = lead({ syncSet: [A, B] })
    synchronise()
    begin(leader)

    expect(leader.isAtRest).toBe(false)
  })

  test('waits for the outcome of a proposal', () => {
    const { leader, host, lane, synchronise } = lead()
    synchronise()
    lane.isOpen = false
    expect(leader.isAtRest).toBe(false)

    host.propose.mock.calls[0][1]('refused')
    expect(leader.isAtRest).toBe(true)
    expect(leader.safe).toBe(Number.POSITIVE_INFINITY)
  })

  test.each([
    [{}, true],
    [{ isRunning: false }, false],
    [{ isOpen: false }, false],
    [{ isOpen: false, isCommanded: true }, true],
  ])('waits for a lagging mirror with %j: %s', ({ isRunning = true, isOpen = true, isCommanded }, waits) => {
    const { leader, host, lane } = lead()
    host.isRunning = () => isRunning
    lane.isOpen = isOpen
    if (isCommanded) leader.sync()

    expect(leader.hasLaggingMirror).toBe(waits)
  })

  test('is announced after the last settlements, and no session number is used again (MIRROR-4)', () => {
    const { leader, synchronise, sent } = lead({ syncSet: [A, B] })
    synchronise()
    leader.settled(1)
    const history = leader.fallAsleep()
    leader.opened(B)
    expect(sent()).toEqual([wire.KIND_MIRROR_SETTLE, wire.KIND_MIRROR_SLEEP])

    const woken = lead({ syncSet: [A, B], history }).leader
    expect(woken.sessionOf(B)).toBeGreaterThan(leader.sessionOf(B))
    expect(woken.dormantIndex).toBe(2)
  })
})

test('the removal of an unresponsive mirror is proposed again only after an outcome', () => {
  const { leader, host } = lead({ syncSet: [A, B] })
  for (const nowMs of [1_000, 10_000, 20_000]) leader.tick(nowMs)
  expect(host.propose).toHaveBeenCalledOnce()

  host.propose.mock.calls[0][1]('refused')
  leader.tick(30_000)
  expect(host.propose).toHaveBeenCalledTimes(2)
})
