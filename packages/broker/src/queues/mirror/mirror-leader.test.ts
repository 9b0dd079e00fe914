import { ManualTime } from '@warren/fakes'
import type { LogIndex, NodeId } from '@warren/kernel'
import { IndexRuns, ProducerTable } from '@warren/queue'
import { describe, expect, test } from 'vitest'
import { RecordedLane, trackerOf, type WireRecord } from '../../../test-support/wire-records.ts'
import * as wire from '../records/wire/mirror-codec.ts'
import { MirrorLeader } from './mirror-leader.ts'
import { SlowPeers } from './slow-peers/slow-peers.ts'

const [a, b, c, d, e] = ['a', 'b', 'c', 'd', 'e'] as NodeId[]
const AUTOMATIC = { settings: { type: 'classic', mirroring: { syncMode: 'automatic' } } }
const QUORUM = { settings: { type: 'quorum', mirroring: { mode: 'group', size: 3, syncMode: 'automatic' } } }
/** A mirror that confirms do not wait for gets two such messages in its first slice. */
const MESSAGE = Buffer.alloc(8192)

function shown({ kind, body }: WireRecord): string {
  const at = wire.MIRROR_HEADER_BYTES
  if (kind === wire.KIND_MIRROR_MESSAGE) return `${body[at + 8] === wire.MIRROR_FILL ? 'fill' : 'new'} ${body[at + 7]}`
  if (kind === wire.KIND_MIRROR_SETTLE) return `settle ${wire.readMirrorRuns(body, at).firsts}`
  if (kind === wire.KIND_MIRROR_SLICE_END) return body[at] === 1 ? 'filled' : 'slice'
  return kind === wire.KIND_MIRROR_OPEN ? 'open' : 'note'
}

/** The leader `a` of a queue with the messages 1 to `count`. It has started a replication session with each mirror. */
function open(record: object = {}, count = 0) {
  const time = new ManualTime()
  const events: string[] = []
  const stored = new Set(Array.from({ length: count }, (_, at) => at + 1))
  const lanes = new Map([b, c, d, e].map((node) => [node, new RecordedLane()]))
  const nodes = { down: [] as NodeId[], demoted: [] as NodeId[], incarnation: 1 }
  const member = (node: NodeId) => (nodes.demoted.includes(node) ? { demotion: 'slow' } : undefined)
  const queue = {
    uid: 7,
    epoch: 2,
    lastIndex: count,
    record: {
      mirrors: [b],
      syncSet: [a],
      parted: [],
      quorum: [],
      mirrorsChangedAt: 5,
      epochs: [],
      ...AUTOMATIC,
      ...record,
    },
    notes: { returnsCount: 0, producers: new ProducerTable(1), all: () => [], get: () => undefined },
    storedRuns: () => IndexRuns.of([...stored]),
    holds: (index: number) => stored.has(index),
    positionOf: (index: number) => (stored.has(index) ? index : undefined),
  }
  const located = { buffer: MESSAGE, recordStart: 0, contentEnd: MESSAGE.length }
  let isFlushScheduled = false
  const leader = new MirrorLeader(queue, {
    nodeId: a,
    messageLog: { isInMemory: () => true, locate() {}, located },
    clock: time,
    timers: time,
    slowPeers: new SlowPeers({
      clock: time,
      timers: time,
      turn: {},
      metadata: { current: { member }, health: () => ({}) },
    }),
    lane: (node) => (lanes.get(node).isOpen ? lanes.get(node) : undefined),
    isRunning: (node) => !nodes.down.includes(node),
    fence: { hasPassed: () => true },
    requeueNotesMax: () => Number.POSITIVE_INFINITY,
    incarnationOf: () => nodes.incarnation,
    scheduleFlush() {
      isFlushScheduled = true
    },
    propose: ({ kind, node }) => events.push(`${kind} ${node}`),
  })
  /** Ends the turn, and returns the records that have been sent to the mirror since the last call. */
  function sent(node = b): string[] {
    if (isFlushScheduled) {
      isFlushScheduled = false
      leader.flush()
    }
    return lanes.get(node).sent().map(shown)
  }
  for (const node of lanes.keys()) sent(node)

  /** Enqueues a message that wants a confirm. Returns the mirror for which publishers must wait. */
  function publish(): NodeId | undefined {
    const index = ++queue.lastIndex as LogIndex
    stored.add(index)
    const full = leader.append(index, MESSAGE, 0, 8, undefined, 0)
    leader.await(index, trackerOf(events), index)
    return full
  }
  function settle(index: number): void {
    stored.delete(index)
    leader.settled(index as LogIndex)
  }
  function update(changes: object): void {
    queue.record = { ...queue.record, ...changes }
    leader.update()
  }
  /** The mirror reports that it has every message. */
  function synchronise(node = b): void {
    leader.compared(node, queue.storedRuns())
    sent(node)
    leader.sliceAcknowledged(node)
  }
  function tick(afterMs = 0): void {
    time.advance(afterMs)
    leader.tick(time.nowMs())
  }
  const lane = lanes.get(b)
  const take = () => events.splice(0)
  const rest = { publish, settle, update, synchronise, tick, sent, take, isFlushScheduled: () => isFlushScheduled }
  return { leader, lane, nodes, time, ...rest }
}

/** `b` is in the sync set, and has acknowledged the messages 1 and 2. */
function inSync(record: object = {}) {
  const opened = open({ syncSet: [a, b], ...record }, 2)
  opened.synchronise()
  return opened
}

/** Confirms wait for `b`, which has not been proposed because it has not acknowledged message 1. */
function joining() {
  const opened = open()
  opened.leader.compared(b, IndexRuns.of([]))
  opened.sent()
  opened.publish()
  opened.leader.sliceAcknowledged(b)
  opened.publish()
  expect(opened.take()).toEqual(['ack 1'])
  return opened
}

describe('confirms', () => {
  test.each([
    [true, 'ack 3'],
    [false, 'nack 3'],
  ])(
    'that wait when the leader closes are answered (deleted: %s), and later ones fail (MIRROR-2)',
    (isDeleted, answer) => {
      const { leader, publish, take } = inSync()
      publish()
      leader.close(isDeleted)
      publish()
      expect(take()).toEqual([answer, 'nack 4'])
    },
  )

  test('follow a synchronisation that covers them', () => {
    const { leader, publish, synchronise, take } = open({ syncSet: [a, b] })
    publish()
    leader.opened(b)
    expect(take()).toEqual([])
    synchronise()
    expect(take()).toEqual(['ack 1'])
  })

  test.each([
    ['its lane closes', ({ leader }) => leader.closed(b)],
    ['it is no longer a mirror', ({ update }) => update({ mirrors: [], mirrorsChangedAt: 6 })],
    ['it has not answered for 3 s', ({ tick }) => tick(1)],
  ])('stop waiting for a joining mirror when %s', (_, act) => {
    const opened = joining()
    opened.tick()
    opened.tick(2999)
    expect(opened.take()).toEqual([])
    act(opened)
    expect(opened.take()).toEqual(['ack 2'])
  })

  test('do not wait again for a joining mirror that has timed out, until it answers', () => {
    const { leader, publish, tick, take } = joining()
    tick()
    tick(3000)
    publish()
    tick(1000)
    publish()
    expect(take()).toEqual(['ack 2', 'ack 3', 'ack 4'])
    leader.acknowledged(b, 3)
    tick(1000)
    publish()
    expect(take()).toEqual([])
    leader.acknowledged(b, 5)
    expect(take()).toEqual(['ack 5', 'growSyncSet b'])
  })

  test('stop waiting for a mirror that has joined the sync set and left it again', () => {
    const { leader, update, take } = joining()
    leader.acknowledged(b, 1)
    update({ syncSet: [a, b] })
    expect(take()).toEqual(['growSyncSet b'])
    update({ syncSet: [a] })
    expect(take()).toEqual(['ack 2'])
  })

  test('do not wait again for a mirror that has left the sync set, just because it acknowledges a message', () => {
    const { leader, publish, update, take } = inSync()
    update({ syncSet: [a] })
    leader.acknowledged(b, 2)
    publish()
    expect(take()).toEqual(['ack 3'])
  })

  test.each([
    ['the metadata changes', ({ update }) => update({})],
    ['the next tick', ({ tick }) => tick()],
  ])('of a queue that cannot form its group fail after %s (MIRROR-7)', (_, act) => {
    const opened = open({ ...QUORUM, mirrors: [b, c], isForming: true })
    opened.publish()
    act(opened)
    expect(opened.leader.cannotForm).toBe(false)
    expect(opened.take()).toEqual([])
    opened.nodes.down = [b, c]
    act(opened)
    expect(opened.leader.cannotForm).toBe(true)
    expect(opened.take()).toEqual(['nack 1'])
  })
})

test('a closed leader sends and proposes nothing, and its indexes stay', () => {
  const { leader, lane, publish, settle, sent, tick, take } = joining()
  publish()
  sent()
  settle(1)
  leader.close(false)
  take()
  leader.acknowledged(b, 3)
  leader.opened(b)
  tick()
  lane.scheduleFlush() // Another queue flushes the lane.
  expect(sent()).toEqual([])
  expect(take()).toEqual([])
  expect(leader.safe).toBe(0)
  expect(leader.known.value).toBe(0)
})

test('answers from a node that is not a mirror are ignored', () => {
  const { leader, publish, take } = inSync()
  publish()
  leader.compared(c, IndexRuns.of([]))
  leader.acknowledged(c, 3)
  leader.sliceAcknowledged(c)
  expect(take()).toEqual([])
  expect(leader.safe).toBe(2)
})

test('a member that does not answer the start of its session for 3 s is removed from the sync set', () => {
  const { tick, take } = open({ syncSet: [a, b] })
  tick()
  tick(2999)
  expect(take()).toEqual([])
  tick(1)
  expect(take()).toEqual(['shrinkSyncSet b'])
})

test('a mirror that was synchronised slowly gets the whole timeout once confirms wait for it', () => {
  const { leader, publish, sent, tick, take } = open()
  tick()
  leader.compared(b, IndexRuns.of([]))
  sent()
  publish()
  tick(5000)
  leader.sliceAcknowledged(b)
  publish()
  tick()
  expect(take()).toEqual(['ack 1'])
})

describe('a replication session', () => {
  test('carries messages, notes and settlements in order', () => {
    const { leader, publish, settle, sent } = inSync()
    leader.noted(['key', 'text'])
    expect(publish()).toBeUndefined()
    expect(sent()).toEqual(['note', 'new 3'])
    settle(1)
    expect(sent()).toEqual(['settle 1'])
  })

  test('does not repeat the settlements that precede its start', () => {
    const { leader, settle, sent } = inSync()
    leader.closed(b)
    settle(1)
    leader.opened(b)
    expect(sent()).toEqual(['open'])
  })

  test.each([
    ['has ended', ({ leader }) => leader.closed(b)],
    ['has lost its lane', ({ lane }) => Object.assign(lane, { isOpen: false })],
  ])('that %s carries nothing', (_, end) => {
    const opened = open({}, 2)
    opened.leader.compared(b, IndexRuns.of([]))
    end(opened)
    opened.publish()
    opened.leader.noted(['key', 'text'])
    opened.settle(1)
    expect(opened.sent()).toEqual([])
  })

  test('with an awaited mirror makes publishers wait while its lane is congested', () => {
    const { lane, publish, sent } = inSync()
    lane.isCongested = true
    expect(publish()).toEqual(b)
    expect(sent()).toEqual(['new 3'])
  })

  test('with any other mirror ends while its lane is congested, and starts again at a tick', () => {
    const { lane, publish, tick, sent } = open()
    lane.isCongested = true
    expect(publish()).toBeUndefined()
    tick()
    lane.isCongested = false
    publish()
    expect(sent()).toEqual([])
    tick()
    tick()
    expect(sent()).toEqual(['open'])
  })

  test('outside the sync set starts again when the mirrors change, and only then (MIRROR-4)', () => {
    const { leader, update, sent } = open()
    const sessionAfter = (mirrorsChangedAt: number) => {
      update({ mirrorsChangedAt })
      return [leader.sessionOf(b), ...sent()]
    }
    expect([5, 6, 6].map(sessionAfter)).toEqual([[1], [2, 'open'], [2]])
  })

  test('ignores a second report of a mirror that is being synchronised', () => {
    const { leader, sent } = open({}, 3)
    leader.compared(b, IndexRuns.of([]))
    sent()
    leader.compared(b, IndexRuns.of([]))
    expect(sent()).toEqual([])
  })
})

describe('synchronisation', () => {
  test('of a mirror that is not awaited waits for the acknowledgement of each full window (COPYWINDOW-1)', () => {
    const { leader, time, sent } = open({}, 3)
    leader.compared(b, IndexRuns.of([]))
    expect(sent()).toEqual(['fill 1', 'fill 2', 'slice'])
    expect(leader.syncedCount).toBe(2)
    time.advance(10)
    expect(sent()).toEqual([])
    leader.sliceAcknowledged(b)
    expect(sent()).toEqual(['fill 3', 'filled'])
    leader.sliceAcknowledged(b)
    expect(leader.syncedCount).toBeUndefined()
    expect(time.pendingTimers).toBe(0)
  })

  test('continues without a pause after a slice that took no time', () => {
    const { leader, sent } = open({}, 3)
    leader.compared(b, IndexRuns.of([]))
    sent()
    leader.sliceAcknowledged(b)
    expect(sent()).toEqual(['fill 3', 'filled'])
  })

  test('of an awaited mirror sends a slice in every turn, while its lane is not congested', () => {
    const { leader, lane, sent, isFlushScheduled } = open({ syncSet: [a, b] }, 70)
    leader.compared(b, IndexRuns.of([]))
    expect(sent().length).toBe(32)
    expect(sent().length).toBe(32)
    lane.isCongested = true
    expect(sent()).toEqual([])
    expect(isFlushScheduled()).toBe(false)
    lane.isCongested = false
    leader.writable(b)
    expect(sent().slice(-2)).toEqual(['fill 70', 'filled'])
  })

  test('reports the progress of the slowest mirror', () => {
    const { leader, sent } = open({ mirrors: [b, c] }, 30)
    for (const node of [b, c]) leader.compared(node, IndexRuns.of([]))
    sent()
    leader.sliceAcknowledged(b)
    expect(sent().length, 'the window of b has quadrupled').toBe(9)
    expect(leader.syncedCount).toBe(2)
  })

  test('that an operator has cancelled pauses the move to that mirror', () => {
    const { leader, update } = open({ settings: { type: 'classic' } }, 3)
    const isPaused: boolean[] = []
    const after = (act: () => unknown): void => {
      act()
      isPaused.push(leader.isMovePaused)
    }
    after(() => leader.compared(b, IndexRuns.of([])))
    after(() => update({ move: { to: b } }))
    after(() => leader.cancelSync())
    after(() => leader.opened(b))
    expect(isPaused).toEqual([false, false, true, false])
  })
})

test.each([
  [{ b: 'has', c: 'has' }, [b, c]],
  [{ b: 'has', c: 'has not answered' }, [b]],
  [{ b: 'lacks', c: 'has not answered' }, 'untold'],
  [{ b: 'lacks', c: 'lacks' }, []],
])('with the mirrors %j, the holders of a message are %j', (mirrors, holders) => {
  const { leader, synchronise } = open({ mirrors: [b, c], syncSet: [a, b, c] }, 1)
  for (const node of [b, c]) if (mirrors[node] === 'has') synchronise(node)
  for (const node of [b, c]) if (mirrors[node] === 'lacks') leader.compared(node, IndexRuns.of([]))
  expect(leader.holdersOf(1 as LogIndex)).toEqual(holders)
})

describe('a mirror that leaves the sync set', () => {
  function parted() {
    const opened = inSync({ mirrors: [b, c] })
    opened.nodes.incarnation = 2
    opened.update({})
    opened.update({ syncSet: [a], mirrorsChangedAt: 6 })
    return opened
  }

  test('is listed with the index that it had reached, and the incarnation in which it had joined', () => {
    expect(parted().leader.formerMembers).toEqual([{ node: b, index: 2, incarnation: 1 }])
  })

  test('is not listed once it has compared its messages again', () => {
    const { leader } = parted()
    leader.compared(b, IndexRuns.of([]))
    expect(leader.formerMembers).toEqual([])
  })

  test('is not listed while it is a member again, and then has its new incarnation', () => {
    const { leader, update } = parted()
    update({ syncSet: [a, b] })
    expect(leader.formerMembers).toEqual([])
    update({ syncSet: [a], mirrorsChangedAt: 7 })
    expect(leader.formerMembers).toEqual([{ node: b, index: 0, incarnation: 2 }])
  })
})

const MIN_IN_SYNC = { settings: { type: 'classic', mirroring: { minInSync: 2 } } }

test.each([
  ['it lacks only the former leader for its majority', {}, [], true],
  ['the former leader is down', {}, [c], false],
  ['its mirrors have changed since', { mirrorsChangedAt: 6 }, [], false],
  ['it has a majority', { syncSet: [a, b] }, [], false],
  ['it lacks more than one replica', { mirrors: [b, d, e, c], parted: [b, c, d, e] }, [], false],
  ['it is a classic queue that lacks its first leader, which `epochs` does not list', MIN_IN_SYNC, [], true],
  ['it is a classic queue whose first leader is down', MIN_IN_SYNC, [c], false],
  [
    'it is a classic queue that lacks it for min-in-sync',
    { ...MIN_IN_SYNC, epochs: [{ leader: c }, { begunAt: 5 }] },
    [],
    true,
  ],
])('whether a queue awaits its former leader if %s (MIRROR-6)', (_, record, down, isAwaited) => {
  const { leader, nodes, update } = open({ ...QUORUM, mirrors: [b, c], parted: [b, c], epochs: [{ begunAt: 5 }] })
  nodes.down = down
  update(record)
  expect(leader.awaitsFormerLeader).toBe(isAwaited)
})

test.each([
  ['one of two mirrors is running', { down: [c] }, true],
  ['no mirror is running', { down: [b, c] }, false],
  ['the running mirror is unreachable', { down: [c], isReachable: false }, false],
  ['the running mirror was never in sync', { down: [c], record: { parted: [c] } }, false],
  ['it woke a minute ago', { awakeMs: 60_000 }, false],
  ['it is a mirrored classic queue', { record: { settings: { type: 'classic', mirroring: { minInSync: 2 } } } }, false],
])('whether a woken queue expects its majority if %s (MIRROR-8)', (_, facts, isExpected) => {
  const { down = [], isReachable = true, awakeMs = 0, record } = facts
  const { leader, nodes, lane, time } = open({ ...QUORUM, mirrors: [b, c], parted: [b, c], ...record })
  nodes.down = down
  lane.isOpen = isReachable
  time.advance(awakeMs)
  expect(leader.expectsMajority).toBe(isExpected)
})

test('an open queue expects its majority again only after a mirror has restarted (MIRROR-8)', () => {
  const { leader, nodes, time, update } = open({ ...QUORUM, mirrors: [b, c], parted: [b, c] })
  time.advance(60_000)
  update({ mirrorsChangedAt: 6 })
  expect(leader.expectsMajority).toBe(false)

  nodes.incarnation = 2
  update({ mirrorsChangedAt: 7 })
  expect(leader.expectsMajority).toBe(true)
})

test.each([
  ['all mirrors had rejoined', { syncSet: [a, b, c], parted: [] }, [], false],
  ['the other mirror was down', { syncSet: [a, b], parted: [c] }, [c], false],
  ['the other mirror is still rejoining', { syncSet: [a, b], parted: [c] }, [], true],
])('whether a queue that loses its majority again expects it, if %s (MIRROR-8)', (_, regained, down, isExpected) => {
  const { leader, nodes, update } = open({ ...QUORUM, mirrors: [b, c], parted: [b, c] })
  nodes.down = down
  update(regained)
  update({ syncSet: [a], parted: [c, b], mirrorsChangedAt: 6 })
  expect(leader.expectsMajority).toBe(isExpected)
})

test('a queue that loses its majority waits once for a demoted mirror that has never joined (MIRROR-8, LATE-5)', () => {
  const { leader, nodes, time, update } = open({ ...QUORUM, mirrors: [b, c], syncSet: [a, b], parted: [c] })
  nodes.demoted = [c]
  time.advance(61_000)
  nodes.down = [b]
  update({ syncSet: [a], parted: [c, b], mirrorsChangedAt: 6 })
  expect(leader.expectsMajority).toBe(true)

  time.advance(60_000)
  update({})
  expect(leader.expectsMajority, 'a later change does not extend the time').toBe(false)
})
