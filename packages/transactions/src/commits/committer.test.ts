import { COMMIT_QUEUE } from '@warren/model'
import type { LimitOwner, LimitTable } from '@warren/resources'
import { GROUP_BYTES_MAX } from '@warren/storage'
import { expect, test } from 'vitest'
import { messageOf } from '../../../broker/test-support/fake-nodes/test-message.ts'
import { CommitNode, commitOf, publishOf, rolledBack } from '../../test-support/commit-node.ts'
import { COMMITTED, type Commit, type CommitOutcome } from './commit.ts'
import { Committer } from './committer.ts'

const UNCONFIRMED = { kind: 'unknown', reason: 'a queue did not confirm a message', cause: expect.any(String) }
const MIRRORED = { mirrors: ['b'] }
const BELOW_MINIMUM = { settings: { type: 'classic', overflow: 'drop-head', mirroring: { minInSync: 2 } } }
const TWO_PHASE_BYTES_MAX = 16 * 1024 ** 2
const transient = () => messageOf('t', { deliveryMode: 1 })

/** `limited` is the vhost or user that has a `max-length-bytes` limit. Queue 1 is local, and has message 5. */
function committing(limited?: string) {
  const node = new CommitNode()
  const queue = node.add(1)
  queue.held.add(5)
  node.add(49, 'remote', { name: COMMIT_QUEUE })
  const limits = { of: ({ name }: LimitOwner) => (name === limited && name ? { lengthBytes: 1e12 } : undefined) }
  const committer = new Committer(node.dependencies, limits as unknown as LimitTable, node.ask, 'a.1')
  const outcomes: CommitOutcome[] = []
  const commit = (each: Commit): void => committer.commit(each, (outcome) => outcomes.push(outcome))
  const method = (): string => {
    if (node.asked.length > 0) return 'two phases'
    if (node.published[0]?.uids[0] === 49) return 'staging'
    return node.messageLog.groups.length > 0 ? 'one block' : 'publishing'
  }
  return { node, queue, outcomes, commit, method }
}

/** A message whose record has exactly this size. */
function sized(recordBytes: number) {
  const message = messageOf(Buffer.alloc(recordBytes - 100))
  return messageOf(Buffer.alloc(message.bodyBytes + recordBytes - message.recordBytes))
}

test('a local commit is one group of the log, and its messages are withheld until that is synced (COMMIT-3)', () => {
  const { node, queue, outcomes, commit } = committing()
  const other = node.add(2)
  commit(commitOf([publishOf('abc', [queue, other]), publishOf('de', [queue])], { 1: [5] }))
  expect([queue.asked, other.asked]).toMatchObject([[{ count: 2, bodyBytes: 5 }], [{ count: 1, bodyBytes: 3 }]])
  node.confirm()
  expect(node.messageLog.groups, 'one block').toEqual([[1, 3]])
  expect(outcomes, 'no outcome before the sync').toEqual([])
  expect(queue.claims).toEqual({ withheld: [10] })

  node.messageLog.durableSequence = 3
  node.logWaiters[0]()
  expect(queue.effects).toEqual(['10 abc', '11 de', 'ack 5', 'safe 11'])
  expect(other.effects).toEqual(['10 abc', 'safe 10'])
  expect(outcomes).toEqual([COMMITTED])
  expect(queue.claims).toEqual({})
  expect(node.time.pendingTimers).toBe(0)
})

test.each([
  ['a message is not confirmed', false, 9, UNCONFIRMED],
  ['earlier writes are not synced', true, 8, COMMITTED],
])('the messages of a local commit do not count as safe if %s', (_, isSafe, durableSequence, outcome) => {
  const { node, queue, outcomes, commit } = committing()
  Object.assign(node.messageLog, { appendedSequence: 9, durableSequence })
  commit(commitOf([publishOf(transient(), [queue]), publishOf(transient(), [queue])]))
  node.confirm(isSafe)
  expect(outcomes).toEqual([outcome])
  expect(queue.effects).toEqual(['10 t', '11 t'])
  expect(queue.claims).toEqual({})
  expect(node.logWaiters).toEqual([])
})

test('a single message is delivered without waiting for the log', () => {
  const { queue, commit } = committing()
  commit(commitOf([publishOf('m', [queue])]))
  expect(queue.effects).toEqual(['10 m'])
  expect(queue.claims).toEqual({})
})

test('an empty commit succeeds at once', () => {
  const { outcomes, commit } = committing()
  commit(commitOf([]))
  expect(outcomes).toEqual([COMMITTED])
})

test('a commit that publishes is rolled back if a message that it acknowledges is gone (COMMIT-4)', () => {
  const { node, queue, outcomes, commit } = committing()
  commit(commitOf([publishOf('m', [queue])], { 1: [5, 6] }))
  expect(queue.effects).toEqual([])
  commit(commitOf([], { 1: [5, 6] }))
  node.logWaiters[0]()
  const reason = "queue 'q1' no longer has a message that the transaction acknowledges"
  expect(outcomes).toEqual([rolledBack(reason), COMMITTED])
  expect(queue.effects).toEqual(['ack 5 6'])
})

test('acknowledgements wait for the log only until the disk is full', () => {
  const { node, outcomes, commit } = committing()
  commit(commitOf([], { 1: [5] }))
  node.time.advance(1_000)
  node.messageLog.isDiskFull = true
  expect(outcomes).toEqual([])
  node.time.advance(500)
  commit(commitOf([], { 1: [5] }))
  expect(outcomes).toEqual([COMMITTED, COMMITTED])
  expect(node.logWaiters.length).toBe(1)
  expect(node.time.pendingTimers).toBe(0)
  node.logWaiters[0]()
  expect(outcomes).toHaveLength(2)
})

test('nothing is written if one queue refuses its messages (COMMIT-1)', () => {
  const { node, queue, outcomes, commit } = committing()
  const full = Object.assign(node.add(2), { refusal: 'refused' })
  commit(commitOf([publishOf('m', [queue, full])], { 1: [5] }))
  expect(outcomes).toEqual([rolledBack("queue 'q2' is full, or refuses a message")])
  expect(queue.effects).toEqual([])
})

test.each([
  ['persistent', 'durable', {}, 2, true],
  ['transient', 'durable', {}, 1, false],
  ['persistent', 'transient', { durable: false }, 2, false],
  ['transient', 'quorum', { settings: { type: 'quorum' } }, 1, true],
])(
  'a %s message for a %s queue needs a disk and a disc node only if it is logged',
  (_, __, fields, deliveryMode, isLogged) => {
    const { node, outcomes, commit } = committing()
    const publishing = commitOf([publishOf(messageOf('m', { deliveryMode }), [node.add(2, 'local', fields)])])
    node.messageLog.isDiskFull = true
    commit(publishing)
    node.dispatcher.refusesConfirms = true
    commit(publishing)
    const reasons = ["queue 'q2' is on a node whose disk is full", 'no disc node is reachable']
    expect([outcomes, node.published.length]).toEqual(isLogged ? [reasons.map(rolledBack), 0] : [[], 2])
  },
)

test("a remote queue needs a leader, but not this node's disk", () => {
  const { node, outcomes, commit } = committing()
  const remote = node.add(2, 'remote')
  node.messageLog.isDiskFull = true
  commit(commitOf([publishOf('m', [remote])]))
  node.confirm()
  remote.takesPublishes = false
  commit(commitOf([publishOf('m', [remote])]))
  expect(outcomes).toEqual([COMMITTED, rolledBack("queue 'q2' is unavailable")])
  expect(remote.asked).toEqual([])
})

test.each([
  ['remote', {}, undefined, 'publishing'],
  ['remote', { declaredBy: 'ann' }, 'bob', 'publishing'],
  ['remote', { declaredBy: 'ann' }, 'ann', 'two phases'],
  ['remote', {}, '/', 'two phases'],
  ['remote', { settings: { type: 'classic', overflow: 'reject-publish' } }, undefined, 'two phases'],
  ['remote', { name: 'amq.transactions.x' }, undefined, 'two phases'],
  ['remote', BELOW_MINIMUM, undefined, 'two phases'],
  ['local', MIRRORED, '/', 'publishing'],
  ['stream', {}, '/', 'publishing'],
] as const)(
  'one message for a %s queue with %j and a limit on %s is committed by %s (COMMIT-5)',
  (kind, fields, limited, expected) => {
    const { node, commit, method } = committing(limited)
    commit(commitOf([publishOf('m', [node.add(2, kind, fields)])]))
    expect(method()).toBe(expected)
  },
)

test.each([
  ['remote', {}, 'two phases'],
  ['local', MIRRORED, 'two phases'],
  ['stream', {}, 'staging'],
] as const)('a commit of several parts with a %s queue with %j is made by %s (COMMIT-5)', (kind, fields, expected) => {
  for (const shape of ['targets', 'publishes', 'acks']) {
    const { node, queue, commit, method } = committing()
    const other = node.add(2, kind, fields)
    const publishes = [publishOf('m', shape === 'targets' ? [other, queue] : [other])]
    commit(
      commitOf(shape === 'publishes' ? [...publishes, ...publishes] : publishes, shape === 'acks' ? { 1: [5] } : {}),
    )
    expect([shape, method()]).toEqual([shape, expected])
  }
})

test.each(['remote', 'mirrored', 'rejected', 'locked'])('a commit that removes a %s message has two phases', (kind) => {
  const { node, commit, method } = committing()
  const source = node.add(2, kind === 'remote' ? kind : 'local', kind === 'mirrored' ? MIRRORED : {})
  if (kind === 'locked') source.lock(5)
  const removals = new Map([[2, { acks: [5], discards: kind === 'rejected' ? [[6, '']] : [] }]])
  commit(commitOf([], {}, { removals }))
  commit(commitOf([], {}, { removals }))
  expect(method()).toBe('two phases')
  expect(node.asked.map(({ request }) => request.id)).toEqual(['a.1.1', 'a.1.2'])
})

test('a commit is rolled back if one of its streams has too few replicas in sync', () => {
  const { node, queue, outcomes, commit } = committing()
  commit(commitOf([publishOf('m', [queue, node.add(2, 'stream', BELOW_MINIMUM)])]))
  expect(outcomes).toEqual([rolledBack("queue 'q2' has too few replicas in sync")])
  expect(node.published).toEqual([])
})

test.each([
  ['is running', true, 2, []],
  ['has stopped', false, 2, [rolledBack("queue 'q2' has too few replicas in sync")]],
  ['is not enough', true, 3, [rolledBack("queue 'q2' has too few replicas in sync")]],
])('a commit to a stream that has just moved, and whose former leader %s', (_, running, minInSync, expected) => {
  const { node, queue, outcomes, commit } = committing()
  Object.assign(node.metadata, { member: () => ({ running }) })
  const settings = { ...BELOW_MINIMUM.settings, mirroring: { minInSync } }
  const moved = { settings, mirrors: ['c', 'b'], epochs: [{ begunAt: 7 }], mirrorsChangedAt: 7 }

  commit(commitOf([publishOf('m', [queue, node.add(2, 'stream', moved)])]))

  expect(outcomes).toEqual(expected)
})

test.each([
  [{}, true, 1],
  [{}, false, 0],
  [undefined, true, 0],
])('with the gate %j, a client that is open (%s) waits %i times', (gate, isOpen, count) => {
  const { node, queue, commit } = committing()
  const gates: unknown[] = []
  node.dispatcher.gate = gate
  commit(commitOf([publishOf('m', [queue])], {}, { client: { isOpen, host: { waitAtGate: gates.push.bind(gates) } } }))
  expect(gates).toEqual(new Array(count).fill(gate))
})

test.each([
  [0, 'one block'],
  [1, 'two phases'],
])('a local commit of %i bytes more than a group of the log holds is made by %s', (excess, expected) => {
  const { queue, commit, method } = committing()
  const message = sized(GROUP_BYTES_MAX / 256 - 32)
  const last = sized(message.recordBytes + excess)
  queue.write = () => {}
  commit(commitOf([...new Array(255).fill(publishOf(message, [queue])), publishOf(last, [queue])]))
  expect(method()).toBe(expected)
})

test.each([
  [0, []],
  [1, [rolledBack(expect.stringContaining('exceed 16 MiB'))]],
])('the rest of a staged commit may have 16 MiB, but not %i bytes more', (excess, expected) => {
  const { node, outcomes, commit } = committing()
  const [remote, message] = [node.add(2, 'remote'), messageOf('m')]
  const entries = [{ id: 'i'.repeat(TWO_PHASE_BYTES_MAX - 10 - message.recordBytes + excess), outcome: undefined }]
  const staged = new Map([[remote, { count: 1, bodyBytes: 1, entries }]])
  commit(commitOf([publishOf(message, [remote])], {}, { staged }))
  expect(outcomes).toEqual(expected)
  expect(node.asked.length).toEqual(1 - excess)
})

test("a queue admits its staged messages together with the commit's other ones (STAGED-2)", () => {
  const { node, commit } = committing()
  const exchange = node.add(2, 'local', { name: 'amq.transactions.x' })
  const demand = { count: 1, bodyBytes: 7, entries: [{ id: 's', outcome: undefined }] }
  const message = messageOf('m', { headers: { 'x-transaction-id': 't' } })
  commit(commitOf([publishOf(message, [exchange])], {}, { staged: new Map([[exchange, demand]]) }))
  expect(exchange.asked).toMatchObject([
    { count: 2, bodyBytes: 8, isStaged: true, entries: [{ id: 's' }, { id: 't' }] },
  ])
  expect(demand.entries.length).toBe(1)
  expect(exchange.claims).toEqual({ withheld: [10] })
})

test('a commit with both staged messages and removals is not a single publish', () => {
  const { node, commit, method } = committing()
  const remote = node.add(2, 'remote')
  commit(commitOf([publishOf('m', [remote])], { 1: [5] }, { staged: new Map([[remote, { count: 1, bodyBytes: 1 }]]) }))
  expect(method()).toBe('two phases')
})

test.each([
  ['remote', 16_384, 'two phases'],
  ['remote', 16_385, 'staging'],
  ['local', 65_537, 'staging'],
] as const)('a commit to a %s queue of %i small messages is made by %s (COMMIT-7)', (kind, count, expected) => {
  const { node, commit, method } = committing()
  commit(commitOf(new Array(count).fill(publishOf(transient(), [node.add(2, kind)]))))
  while (method() === 'publishing' && node.time.step());
  expect(method()).toBe(expected)
})

test('a commit of more than 500,000 messages, counted for each queue, is refused before anything is written', () => {
  const { node, queue, outcomes, commit } = committing()
  const wide = publishOf('m', new Array(1_000).fill(queue))
  commit(commitOf([...new Array(500).fill(wide), publishOf('m', [queue])]))
  expect(outcomes).toEqual([rolledBack(expect.stringContaining('more than 500000 messages'))])
  expect(node.published).toEqual([])
  expect(node.asked).toEqual([])
})

test.each([[{ acks: [5, 5], discards: [] }], [{ acks: [5], discards: [[5, '']] }]])(
  'settling one message twice with %j fails only a commit that publishes (COMMIT-4)',
  (removed) => {
    const { node, queue, outcomes, commit } = committing()
    const removals = new Map([[1, removed]])

    commit(commitOf([publishOf('m', [queue])], {}, { removals }))
    expect(outcomes.splice(0)).toMatchObject([{ kind: 'rolledBack' }])
    expect(node.published).toEqual([])

    commit(commitOf([], {}, { removals }))
    expect(outcomes, 'the commit without a publish is in progress').toEqual([])
  },
)

test('a single message that its mirrored queue refuses is rolled back (COMMIT-1)', () => {
  const { node, outcomes, commit } = committing()
  const queue = node.add(2, 'local', MIRRORED)
  queue.refusal = 'refused'

  commit(commitOf([publishOf('m', [queue])]))

  expect(outcomes).toMatchObject([{ kind: 'rolledBack' }])
  expect(node.published).toEqual([])
})

test.each([
  ['nothing else', false, () => commitOf([], { 2: [5] })],
  ['those of another queue', true, () => commitOf([], { 1: [5], 2: [5] })],
  ['a publish', true, (queue) => commitOf([publishOf('m', [queue])], { 2: [5] })],
  ['a rejection', true, () => commitOf([], {}, { removals: new Map([[2, { acks: [5], discards: [[6, '']] }]]) })],
])('acknowledgements of a remote queue with %s need two phases: %s (COMMIT-5)', (_, isTwoPhase, create) => {
  const { node, queue, commit } = committing()
  node.add(2, 'remote')

  commit(create(queue))

  expect(node.asked[0].request.kind === 'commit').toBe(isTwoPhase)
})

test.each([
  [1, 'publishing'],
  [2, 'staging'],
])('%i messages for a stream are committed by %s (COMMIT-5)', (count, expected) => {
  const { node, commit, method } = committing()
  const publish = publishOf('m', [node.add(2, 'stream')])

  commit(commitOf(new Array(count).fill(publish)))

  expect(method()).toBe(expected)
})

test('an empty map of consumer groups does not keep a commit from being one block (COMMIT-3)', () => {
  const { queue, commit, method } = committing()

  commit(commitOf([publishOf('m', [queue])], { 1: [5] }, { groups: new Map() }))

  expect(method()).toBe('one block')
})

test('a message with acknowledgements in a queue and a consumer group takes two phases (COMMIT-6)', () => {
  const { node, queue, commit, method } = committing()
  const groups = new Map([[node.add(2, 'stream').uid, []]])

  commit(commitOf([publishOf('m', [queue])], { 1: [5] }, { groups }))

  expect(method()).toBe('two phases')
})
