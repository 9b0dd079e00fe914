import { fail, type NodeId, ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { ackTimeoutMs, keepsProgress, proposeWith, SyncSetChanges } from './sync-set-changes.ts'

const [a, b, c] = ['a', 'b', 'c'] as NodeId[]
const STAY_OR_JOIN = { mayStay: true, mayJoin: true }
const inSyncAt = (acknowledged: number) => ({ isInSync: true, acknowledged })

/** The leader is `a`, and its last index is 10. */
function open(syncSet = [a]) {
  const queue = { uid: 7, epoch: 2, lastIndex: 10, record: { syncSet, mirrorsChangedAt: 5 } }
  const commands: object[] = []
  const answers: ((outcome: string) => void)[] = []
  /** The awaited mirrors, as the leader saw them when it was last notified. */
  let notified = syncSet.slice(1)
  const awaited = () => [b, c].filter((node) => changes.isAwaited(node))
  const changes = new SyncSetChanges(
    queue,
    (command, done) => {
      commands.push(command)
      answers.push(done)
    },
    () => {
      notified = awaited()
    },
    { excludes: () => false },
  )
  const answer = (outcome: string) => answers.shift()(outcome)
  return { queue, changes, answer, awaited, notified: () => notified, proposed: () => commands.splice(0) }
}

const grow = (node: NodeId, mirrorsChangedAt = 5) => ({ kind: 'growSyncSet', uid: 7, epoch: 2, node, mirrorsChangedAt })
const shrink = (node: NodeId) => ({ kind: 'shrinkSyncSet', uid: 7, epoch: 2, node })

describe('adding a mirror', () => {
  test('confirms wait for the mirror before it is proposed, once, with all earlier confirms (MIRROR-3)', () => {
    const { queue, changes, notified, proposed } = open()
    changes.review(b, { isInSync: false, acknowledged: 10 }, STAY_OR_JOIN)
    expect(notified()).toEqual([])
    changes.review(b, inSyncAt(9), STAY_OR_JOIN)
    expect(notified()).toEqual([b])
    expect(changes.isJoining(b)).toBe(true)
    expect(proposed()).toEqual([])
    expect(changes.lowestIndex({ reachedBy: (node) => (node === a ? 12 : 9) })).toBe(9)
    queue.lastIndex = 20
    changes.review(b, inSyncAt(10), STAY_OR_JOIN)
    changes.review(b, inSyncAt(20), STAY_OR_JOIN)
    expect(notified()).toEqual([b])
    expect(changes.isJoining(b)).toBe(false)
    expect(proposed()).toEqual([grow(b)])
  })

  test('several mirrors join at once, and other queues do not wait for them', () => {
    const { changes, awaited } = open()
    for (const node of [b, c]) changes.grow(node, inSyncAt(9))
    expect(awaited()).toEqual([b, c])
    expect(open().awaited()).toEqual([])
    changes.end(b)
    expect(awaited()).toEqual([c])
  })

  test('a mirror that may no longer join is still awaited if it has been proposed (MIRROR-1)', () => {
    const { changes, notified } = open()
    changes.grow(b, inSyncAt(9))
    changes.grow(c, inSyncAt(10))
    for (const node of [b, c]) changes.review(node, inSyncAt(10), { mayStay: true, mayJoin: false })
    expect(notified()).toEqual([c])
  })

  test.each([
    ['done', [b], []],
    ['refused', [], [grow(b)]],
    ['unknown', [b], [shrink(b)]],
  ])('after the outcome %s, confirms wait for %j, and the next review proposes %j', (outcome, awaited, next) => {
    const { changes, answer, notified, proposed } = open()
    changes.grow(b, inSyncAt(10))
    proposed()
    answer(outcome)
    expect(notified()).toEqual(awaited)
    changes.review(b, inSyncAt(10), STAY_OR_JOIN)
    expect(proposed()).toEqual(next)
  })

  test.each(['refused', 'unknown'])('the outcome %s does not affect a later attempt for a new replica', (outcome) => {
    const { queue, changes, answer, notified, proposed } = open()
    changes.grow(b, inSyncAt(10))
    queue.record = { ...queue.record, mirrorsChangedAt: 6 }
    changes.end(b)
    changes.grow(b, inSyncAt(10))
    answer(outcome)
    changes.review(b, inSyncAt(10), STAY_OR_JOIN)
    expect(notified()).toEqual([b])
    expect(proposed()).toEqual([grow(b), grow(b, 6)])
  })

  test('an unknown outcome is ignored once the metadata has settled it', () => {
    const { queue, changes, answer, proposed } = open()
    changes.grow(b, inSyncAt(10))
    queue.record = { ...queue.record, syncSet: [a, b] }
    changes.end(b)
    answer('unknown')
    changes.review(b, inSyncAt(10), STAY_OR_JOIN)
    expect(proposed()).toEqual([grow(b)])
  })

  test.each([
    ['done', []],
    ['refused', []],
    ['unknown', [b]],
  ])('after an unknown addition and a removal with the outcome %s, confirms wait for %j', (outcome, awaited) => {
    const { changes, answer, notified } = open()
    changes.grow(b, inSyncAt(10))
    answer('unknown')
    changes.review(b, inSyncAt(10), STAY_OR_JOIN)
    answer(outcome)
    expect(notified()).toEqual(awaited)
  })
})

test('a member that may not stay has one removal in flight at a time, and is awaited until it is committed', () => {
  const { changes, answer, awaited, proposed } = open([a, b])
  const review = (mayStay: boolean) => {
    changes.review(b, inSyncAt(10), { mayStay, mayJoin: true })
    return proposed()
  }
  expect([true, false, false].map(review)).toEqual([[], [shrink(b)], []])
  answer('unknown')
  expect(awaited()).toEqual([b])
  expect(review(false)).toEqual([shrink(b)])
})

test('a replaced leader proposes nothing', () => {
  const { changes, proposed } = open([a, b])
  changes.close()
  for (const node of [b, c]) changes.review(node, inSyncAt(10), { mayStay: false, mayJoin: true })
  expect(proposed()).toEqual([])
})

test.each([
  [ok({}), 'done'],
  [fail({ kind: 'unavailable' }), 'unknown'],
  [fail({ kind: 'outcomeUnknown' }), 'unknown'],
  [fail({ kind: 'queueNotFound' }), 'refused'],
])('a proposal that ends with %j counts as %s', (outcome, expected) => {
  const done = vi.fn()
  proposeWith({ propose: (_, answer) => answer(outcome) })(shrink(b), done)
  expect(done.mock.calls).toEqual([[expected]])
})

test.each([
  [{ mirrors: [b], syncSet: [a], mirrorsChangedAt: 5 }, true],
  [{ mirrors: [b, c], syncSet: [a, b], mirrorsChangedAt: 6 }, true],
  [{ mirrors: [b, c], syncSet: [a], mirrorsChangedAt: 6 }, false],
  [{ mirrors: [c], syncSet: [a], mirrorsChangedAt: 5 }, false],
])('with the record %j, the acknowledgements of a mirror still count: %s (MIRROR-4)', (record, isKept) => {
  expect(keepsProgress(record, 5, b)).toBe(isKept)
})

test.each([
  ['classic', [a, b, c], 3000],
  ['quorum', [a, b, c], 1000],
  ['quorum', [a, c], 3000],
  ['quorum', [a, b], Number.POSITIVE_INFINITY],
])('a mirror of a %s queue with the sync set %j may owe an answer for %d ms', (type, syncSet, timeoutMs) => {
  expect(ackTimeoutMs({ settings: { type }, mirrors: [b, c], parted: [b, c], syncSet }, b)).toBe(timeoutMs)
})
