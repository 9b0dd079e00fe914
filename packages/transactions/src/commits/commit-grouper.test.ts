import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { COMMITTED, UNANSWERED } from './commit.ts'
import { ALONE_MAX, CommitGrouper, MEMBERS_MAX, WAIT_MS_MAX } from './commit-grouper.ts'
import { DEADLINE_MS } from './commit-protocol.ts'

const ROLLED_BACK = { kind: 'rolledBack', reason: 'a reason', cause: 'maxLength' } as const
const TARGET = { uid: 2, settings: { overflow: 'drop-head' } }

/** A commit is named by the index that it acknowledges in queue 1. It publishes one message to `TARGET`. */
function grouping() {
  const time = new ManualTime()
  const started = []
  const outcomes = new Map()
  const start = (commit, terms, done) => started.push({ commit, terms, done })
  const dependencies = { clock: time, timers: time, start }
  const grouper = new CommitGrouper(dependencies)

  const add = (name: number, { targets = [TARGET], copies = 1, copiedBytes = 100, ...fields } = {}) => {
    const removals = new Map([[1, { acks: [name], discards: [] }]])
    const commit = { publishes: [{ name }], removals, client: { isOpen: true }, ...fields }
    grouper.add(commit, targets, { copies, copiedBytes }, (outcome) => {
      expect(outcomes.has(name), 'one outcome').toBe(false)
      outcomes.set(name, outcome)
    })
    return commit
  }
  /** The names in each commit that has started and not ended. */
  const running = () => started.map(({ commit }) => commit.publishes.map(({ name }) => name))
  const endAll = (outcome = COMMITTED) => {
    for (const { done } of started.splice(0)) done(outcome)
  }
  /** Starts as many commits as may run alone, so that the next ones wait. Returns a function that ends them. */
  const occupy = (options = {}) => {
    for (let name = -ALONE_MAX; name < 0; name += 1) add(name, options)
    const alone = started.splice(0)
    return () => {
      for (const { done } of alone) done(COMMITTED)
    }
  }
  const startGroup = (...names: number[]) => {
    occupy()
    for (const name of names) add(name)
    time.advance(WAIT_MS_MAX)
  }
  return { time, grouper, dependencies, started, outcomes, add, running, endAll, occupy, startGroup }
}

test.each([1, ALONE_MAX])('%i clients that commit without a pause never wait (GROUPED-1)', (clients) => {
  const { time, add, running, endAll } = grouping()
  for (let name = 0; name < 3 * clients;) {
    for (let left = clients; left > 0; left -= 1) add(name++)
    expect(running()).toHaveLength(clients)
    time.advance(8)
    endAll()
    expect(time.pendingTimers).toBe(0)
  }
})

test('the next group starts when the clients of the last commits have returned (GROUPED-2, GROUPED-8)', () => {
  const { time, outcomes, add, running, endAll, occupy } = grouping()
  const endAlone = occupy()
  add(1)
  time.advance(8)
  endAlone()
  for (const name of [2, 3, 4]) add(name)
  expect(running(), 'one client has yet to return').toEqual([])

  add(5)
  expect(running()).toEqual([[1, 2, 3, 4, 5]])
  expect(outcomes.has(1), 'no outcome before that of the group').toBe(false)
  endAll()
  expect([1, 2, 3, 4, 5].map((name) => outcomes.get(name))).toEqual(new Array(5).fill(COMMITTED))
})

test('a group waits for a client that does not return for half of the last commit (GROUPED-2)', () => {
  const { time, add, running, occupy } = grouping()
  const endAlone = occupy()
  add(1)
  time.advance(8)
  endAlone()
  time.advance(3)
  expect(running()).toEqual([])
  time.advance(1)
  expect(running()).toEqual([[1]])
})

test('the wait for returning clients does not extend the longest wait (GROUPED-2)', () => {
  const { time, add, running, occupy } = grouping()
  const endAlone = occupy()
  add(1)
  time.advance(WAIT_MS_MAX - 1)
  endAlone()
  time.advance(1)
  expect(running()).toEqual([[1]])
})

test('clients that all return late still form a group, whose wait begins with its first commit (GROUPED-2)', () => {
  const { time, add, running, endAll, startGroup } = grouping()
  startGroup(1, 2, 3, 4, 5)
  time.advance(8)
  endAll()
  time.advance(15)
  add(6)
  time.advance(3)
  add(7)
  expect(running()).toEqual([])
  time.advance(1)
  expect(running()).toEqual([[6, 7]])
})

test('a client that remains after a crowd no longer waits (GROUPED-1)', () => {
  const { time, add, running, endAll, startGroup } = grouping()
  startGroup(1, 2, 3, 4, 5)
  time.advance(8)
  endAll()
  time.advance(16)
  expect(time.pendingTimers).toBe(0)
  add(6)
  expect(running()).toEqual([[6]])
})

test('stalled commits delay one group only (GROUPED-2)', () => {
  const { add, running, endAll, startGroup } = grouping()
  startGroup(1, 2)
  expect(running()).toEqual([[1, 2]])
  endAll()
  add(3)
  expect(running()).toEqual([[3]])
})

test('the members of a group that is rolled back are made alone, in their remaining time (GROUPED-3)', () => {
  const { time, started, outcomes, running, endAll, startGroup } = grouping()
  startGroup(1, 2)
  expect(started[0].terms).toEqual({ timeoutMs: DEADLINE_MS - WAIT_MS_MAX, isGroup: true })
  time.advance(900)
  endAll(ROLLED_BACK)
  expect(running(), 'not in the same turn').toEqual([])

  time.step()
  expect(running()).toEqual([[1], [2]])
  expect(started[1].terms).toEqual({ timeoutMs: DEADLINE_MS - WAIT_MS_MAX - 900, isGroup: false })
  started[0].done(ROLLED_BACK)
  started[1].done(COMMITTED)
  expect([...outcomes]).toEqual([
    [1, ROLLED_BACK],
    [2, COMMITTED],
  ])
})

test('commits that have waited beyond their deadline in a stall start without a negative timeout', () => {
  const { time, dependencies, started, add, occupy } = grouping()
  occupy()
  add(1)
  add(2, { removals: new Map([[1, { acks: [1], discards: [] }]]) }) // The conflict makes it start alone.
  dependencies.clock = { nowMs: () => time.nowMs() + 2 * DEADLINE_MS }
  time.advance(WAIT_MS_MAX)
  expect(started.map(({ terms }) => terms.timeoutMs)).toEqual([0, 0])
})

test.each([
  ['is rolled back at its deadline (GROUPED-3)', DEADLINE_MS - WAIT_MS_MAX, ROLLED_BACK],
  ['has an unknown outcome (GROUPED-4)', 10, UNANSWERED],
])('no member is repeated if its group %s', (_, ms, outcome) => {
  const { time, outcomes, running, endAll, startGroup } = grouping()
  startGroup(1, 2)
  time.advance(ms)
  endAll(outcome)
  time.advance(DEADLINE_MS)
  expect(running()).toEqual([])
  expect([...outcomes.values()]).toEqual([outcome, outcome])
})

test.each([
  ['acknowledges', { acks: [1], discards: [] }, [[1, 3], [2]]],
  ['rejects', { acks: [], discards: [[1, '']] }, [[1, 3], [2]]],
])("a commit that %s another member's message is made alone (GROUPED-5)", (_, removed, expected) => {
  const { time, add, running, occupy } = grouping()
  occupy()
  add(1)
  add(2, { removals: new Map([[1, removed]]) })
  add(3)
  time.advance(WAIT_MS_MAX)
  expect(running()).toEqual(expected)
})

test('equal indexes in different queues are no conflict, and the order of the queues does not matter', () => {
  const { time, started, add, occupy } = grouping()
  const removals = (...acks) => new Map(acks.map(([uid, index]) => [uid, { acks: [index], discards: [] }]))
  occupy({ removals: removals([1, 0], [3, 0]) })
  const first = add(1, { removals: removals([1, 5], [3, 6]) })
  add(2, { removals: removals([3, 5], [1, 6]) })
  time.advance(WAIT_MS_MAX)
  expect(started.map(({ commit }) => commit.removals.get(1).acks)).toEqual([[5, 6]])
  expect(first.removals, 'a member can still be made alone').toEqual(removals([1, 5], [3, 6]))
})

test('a full group starts at once (GROUPED-6)', () => {
  const { add, running, occupy } = grouping()
  occupy()
  for (let name = 0; name <= MEMBERS_MAX; name += 1) add(name)
  expect(running().map((names) => names.length)).toEqual([MEMBERS_MAX])
})

const limited = (settings) => ({ targets: [{ uid: 2, settings: { overflow: 'drop-head', ...settings } }] })
const rejecting = (annotations) => ({ removals: new Map([[1, { acks: [], discards: [[1, annotations]] }]]) })

test.each([
  ['63 messages and an acknowledgement', { copies: 63 }, true],
  ['64 messages and an acknowledgement', { copies: 64 }, false],
  ['16 KiB', { copiedBytes: 16_384 }, true],
  ['more than 16 KiB', { copiedBytes: 16_385 }, false],
  ['a rejection', rejecting(''), true],
  ['large annotations', rejecting('x'.repeat(16_384)), false],
  ['a target that drops its head above 64 messages', limited({ messagesMax: 64 }), true],
  ['a target that drops its head above 63 messages', limited({ messagesMax: 63 }), false],
  ['a target that drops its head above 6,399 bytes', limited({ messageBytesMax: 6_399 }), false],
  ['a target that refuses a second message', limited({ messagesMax: 1, overflow: 'reject-publish' }), true],
  ['another target', { targets: [{ ...TARGET, uid: 3 }] }, false],
  ['no target', { targets: [] }, false],
  ['no source', { removals: new Map() }, false],
  ['a consumer group', { groups: new Map([[4, []]]) }, false],
  ['no consumer group', { groups: new Map() }, true],
  ['staged messages', { staged: new Map() }, false],
  ['a replacement', { publishes: [{ isReplacement: true }] }, false],
])('a commit with %s (GROUPED-6)', (_, options, waits) => {
  const { started, add, occupy } = grouping()
  occupy()
  add(1, options)
  expect(started.length, waits ? 'it waits for a group' : 'it starts alone').toBe(waits ? 0 : 1)
})

test("a closing channel starts the group of its commit, and no other client's (GROUPED-7)", () => {
  const { time, grouper, add, running, occupy } = grouping()
  occupy()
  add(1)
  const { client } = add(2)
  grouper.startWaitingOf({})
  expect(running()).toEqual([])

  grouper.startWaitingOf(client)
  grouper.startWaitingOf(client)
  expect(running()).toEqual([[1, 2]])
  expect(time.pendingTimers).toBe(0)
})

test('a closed member of a rolled-back group is repeated only if it removes no message (GROUPED-7)', () => {
  for (const [removals, repeated] of [
    [undefined, [[1]]],
    [new Map(), [[1], [2]]],
  ]) {
    const { time, outcomes, add, running, endAll, occupy } = grouping()
    const fields = removals && { removals }
    occupy(fields)
    add(1, fields)
    const { client } = add(2, fields)
    time.advance(WAIT_MS_MAX)
    client.isOpen = false
    endAll(ROLLED_BACK)
    time.step()
    expect(running()).toEqual(repeated)
    expect(outcomes.get(2)).toBe(removals === undefined ? ROLLED_BACK : undefined)
  }
})

test('no client receives its outcome during the call of another', () => {
  const { time, grouper, dependencies, outcomes, add, occupy } = grouping()
  occupy()
  add(1)
  dependencies.start = (_commit, _terms, done) => done(COMMITTED)
  grouper.startWaitingOf(add(2).client)
  expect(outcomes.size).toBe(0)
  time.step()
  expect([...outcomes.keys()]).toEqual([1, 2])
})
