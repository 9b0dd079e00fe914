import { MessageRef, NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import { messageOf } from '../../../broker/test-support/fake-nodes/test-message.ts'
import { CommitNode, commitOf, partText, publishOf, refused, rolledBack } from '../../test-support/commit-node.ts'
import { COMMITTED, type Commit, type CommitOutcome } from './commit.ts'
import {
  type Answer,
  type CommitRequest,
  DEADLINE_MS,
  DELETED,
  DONE,
  RETRY_MS,
  UNKNOWN,
  UNSENT,
} from './commit-protocol.ts'
import { TwoPhaseCommit } from './two-phase-commit.ts'

const IN_DOUBT = { kind: 'unknown', reason: 'the leader of a queue did not respond', cause: 'leaderUnreachable' }

function send(node: CommitNode, commit: Commit) {
  const outcomes: CommitOutcome[] = []
  new TwoPhaseCommit(node.dependencies, node.ask, 'c', commit, (outcome) => outcomes.push(outcome)).send()
  const request = () => node.asked[0]?.request as CommitRequest
  /** The parts of the current request by uid, the coordinator's first. */
  const parts = () =>
    [[node.asked[0]?.uid, request().own], ...request().others].map(([uid, text]) => [uid, JSON.parse(text)])
  const answerAndWait = (answer: Answer): void => {
    node.answer(answer)
    node.time.advance(RETRY_MS)
  }
  return { node, outcomes, request, parts, answerAndWait }
}

/** One message goes to the queues 1 and 2. */
function sent() {
  const node = new CommitNode()
  const queues = [node.add(1, 'remote', { epoch: 4 }), node.add(2, 'remote')]
  return { ...send(node, commitOf([publishOf('m', queues)])), queues }
}

test('the coordinator gets the whole commit, and may forget it once the outcome has arrived', () => {
  const { node, outcomes, request, parts } = sent()
  const part = JSON.parse(partText(['m']))
  expect(request()).toMatchObject({ kind: 'commit', id: 'c', attempt: 1, epoch: 4, isRepeated: false })
  expect(parts()).toEqual([1, 2].map((uid) => [uid, part]))
  expect(node.chargedBytes).toEqual(2 * partText(['m']).length)
  node.answer(DONE)
  expect(outcomes).toEqual([COMMITTED])
  expect(node.chargedBytes).toBe(0)
  expect(node.time.pendingTimers).toBe(0)
  expect(node.asked).toMatchObject([{ uid: 1, request: { kind: 'forget', id: 'c', attempt: 1 } }])
})

test('the queues are ranked: permanent ones first, then durable ones, then mirrored ones', () => {
  const node = new CommitNode()
  const mirrors = ['b']
  const kinds = [
    { autoDelete: true, durable: false },
    { exclusiveOwner: {} },
    { autoDelete: true, mirrors },
    { durable: false },
    { durable: false, mirrors },
    {},
    { mirrors },
  ]
  const queues = kinds.map((fields, at) => node.add(at + 1, 'local', fields))
  const { parts } = send(node, commitOf([publishOf('m', queues)], { 40: [1] }))
  expect(parts().map(([uid]) => uid)).toEqual([7, 6, 5, 4, 3, 2, 1])
})

test('among equal queues, one with messages is the coordinator', () => {
  const node = new CommitNode()
  const target = [1, 2, 3].map((uid) => node.add(uid))[2]
  const removals = new Map([
    [1, { acks: [5], discards: [] }],
    [2, { acks: [5], discards: [] }],
  ])
  expect(send(node, commitOf([publishOf('m', [target])], {}, { removals })).parts()[0][0]).toBe(3)
})

test('one part has the removals, staged demand and messages of its queue', () => {
  const node = new CommitNode()
  const [queue, demand] = [node.add(1), { count: 2, bodyBytes: 9 }]
  const commit = commitOf(
    [publishOf('a', [queue]), publishOf('b', [queue])],
    { 1: [5] },
    { staged: new Map([[queue, demand]]) },
  )
  expect(send(node, commit).parts()).toEqual([[1, JSON.parse(partText(['a', 'b'], { acks: [5], staged: demand }))]])
})

test.each([
  ['classic', NO_TTL, false, 60],
  ['quorum', 20, true, 20],
])(
  'a message for a %s queue and with the delay %i has the right head in each part',
  (type, delayMs, isPersistent, ttlMs) => {
    const node = new CommitNode()
    const queues = [node.add(1, 'local', { name: 'amq.delayed.x' }), node.add(2, 'local', { settings: { type } })]
    const message = messageOf('m', { deliveryMode: 1, expiration: '60' })
    const { parts } = send(node, commitOf([publishOf(message, queues, { delayMs, isReplacement: true })]))
    const heads = parts().map(([, { records }]) => {
      const [record, read] = [Buffer.from(records[0], 'base64'), new MessageRef()]
      read.read(record, 0, record.length)
      return [read.isPersistent, read.isReplacement, read.ttlMs]
    })
    expect(heads).toEqual([ttlMs, 60].map((ms) => [isPersistent, true, ms]))
  },
)

test.each([
  [[UNSENT], false],
  [[DELETED], false],
  [[refused(2, 'busy')], false],
  [[UNKNOWN], true],
  [[UNKNOWN, UNSENT], true],
  [[UNKNOWN, refused(2, 'unavailable')], false],
])('after the answers %j the commit is sent again, as a repeated one: %s', (answers, isRepeated) => {
  const { outcomes, request, answerAndWait } = sent()
  for (const answer of answers) answerAndWait(answer)
  expect([outcomes, request()]).toMatchObject([[], { attempt: answers.length + 1, isRepeated }])
})

test.each([
  [[refused(2, 'refused')], rolledBack("queue 'q2' is full, or refuses a message")],
  [[UNKNOWN, refused(2, 'diskFull')], rolledBack("queue 'q2' is on a node whose disk is full")],
  [[refused(9, 'unsafe')], rolledBack('a queue was deleted')],
  [[UNKNOWN, DELETED], IN_DOUBT],
])('the answers %j end the commit with %j (COMMIT-2)', (answers, outcome) => {
  const { node, outcomes, answerAndWait } = sent()
  for (const answer of answers) answerAndWait(answer)
  expect(outcomes).toEqual([outcome])
  expect(node.asked).toEqual([])
  expect(node.chargedBytes).toBe(0)
})

test.each([
  [UNSENT, rolledBack("queue 'q1' is unavailable")],
  [UNKNOWN, IN_DOUBT],
])('a commit does not wait for a queue that is down: %j', (answer, outcome) => {
  const { node, outcomes } = sent()
  node.add(1, 'remote', { state: 'down' })
  node.answer(answer)
  expect(outcomes).toEqual([outcome])
})

test('a refusal does not prove a rollback if another side of a partition may have decided (COMMIT-2)', () => {
  const { node, outcomes, answerAndWait } = sent()
  answerAndWait(UNKNOWN)
  node.metadata.lineage = 7
  answerAndWait(refused(2, 'refused'))
  expect(outcomes).toEqual([IN_DOUBT])
})

test('the outcome is unknown if an attempt is unanswered at the deadline, and a late answer changes nothing', () => {
  const { node, outcomes } = sent()
  node.time.advance(DEADLINE_MS)
  node.answer(DONE)
  expect(outcomes).toEqual([IN_DOUBT])
  expect(node.chargedBytes).toBe(0)
})

test('a commit that is rolled back at the deadline is not sent again (COMMIT-2)', () => {
  const { node, outcomes, answerAndWait } = sent()
  node.time.advance(DEADLINE_MS - 1)
  answerAndWait(refused(2, 'busy'))
  const reason = "queue 'q2' has a message of this transaction locked for another one"
  expect(outcomes).toEqual([rolledBack(reason)])
  expect(node.asked).toEqual([])
})

test.each([
  [UNSENT, [2]],
  [UNKNOWN, [1, 2]],
])('after %j a deleted coordinator is replaced only if it cannot have decided', (answer, uids) => {
  const { queues, parts, answerAndWait } = sent()
  queues[0].delete()
  answerAndWait(answer)
  expect(parts().map(([uid]) => uid)).toEqual(uids)
})

test('a commit succeeds at once if all its queues are deleted or discard their publishes', () => {
  const { node, queues, outcomes, answerAndWait } = sent()
  queues[0].delete()
  queues[1].resendBuffer = { discardsPublishes: true }
  answerAndWait(UNSENT)
  expect(outcomes).toEqual([COMMITTED])
  expect(node.asked).toEqual([])
})

test.each([
  ['diskFull', COMMITTED],
  ['unsafe', rolledBack("queue 'q1' has too few replicas in sync")],
] as const)('a commit that only acknowledges is not strict, and ends after %s with %j', (obstacle, outcome) => {
  const node = new CommitNode()
  node.add(1, 'remote')
  const { outcomes, parts } = send(node, commitOf([publishOf('unroutable', [])], { 1: [5] }))
  expect(parts()).toEqual([[1, { acks: [5], discards: [], records: [], isStrict: false }]])
  node.answer(refused(1, obstacle))
  expect(outcomes).toEqual([outcome])
})

/** This node leads the sources 1 and 2, and another node the target 3. */
function sentFromSources() {
  const node = new CommitNode()
  for (const uid of [1, 2]) node.add(uid, 'local', { leader: 'a' })
  const target = node.add(3, 'remote', { leader: 'b', epoch: 4 })
  const asked = () => node.asked.map(({ uid, request }) => `${request.kind} ${uid}`)
  return { ...send(node, commitOf([publishOf('m', [target])], { 1: [5], 2: [5] })), asked }
}

test("the client's node prepares the parts of its own queues before it sends the commit (DECIDE-1)", () => {
  const { node, outcomes, request, asked } = sentFromSources()
  expect(request()).toMatchObject({ kind: 'prepare', coordinator: 3, epoch: 4 })
  node.answer(DONE)
  expect(asked()).toEqual(['prepare 2'])

  node.answer(DONE)
  expect(request()).toMatchObject({
    kind: 'commit',
    epoch: 4,
    isPrepared: true,
    others: [1, 2].map((uid) => [uid, '']),
  })
  node.answer(DONE)
  expect(outcomes).toEqual([COMMITTED])
})

test.each([
  [[DONE, refused(2, 'removed')], ['abort 1']],
  [
    [DONE, DONE, refused(3, 'refused')],
    ['abort 1', 'abort 2'],
  ],
])("after the answers %j the client's node aborts its parts, and then reports a rollback", (answers, aborts) => {
  const { node, outcomes, asked } = sentFromSources()
  for (const answer of answers) node.answer(answer)
  expect(asked()).toEqual(aborts)
  expect(outcomes).toEqual([])

  for (const _ of aborts) node.answer(DONE)
  expect(outcomes).toEqual([rolledBack(expect.any(String))])
})

test('prepared parts stay if the commit may be decided, and the coordinator prepares the next attempt (SERVE-1)', () => {
  const { request, asked, answerAndWait } = sentFromSources()
  for (const answer of [DONE, DONE, UNKNOWN]) answerAndWait(answer)
  expect(asked()).toEqual(['commit 3'])
  expect(request()).toMatchObject({ attempt: 2, isRepeated: true })
  expect(request().isPrepared).toBeUndefined()
})

test('a commit whose prepares end after the deadline is rolled back, and never sent (COMMIT-2)', () => {
  const { node, outcomes, asked } = sentFromSources()
  node.time.advance(DEADLINE_MS)
  for (const answer of [DONE, DONE]) node.answer(answer)
  expect(outcomes).toEqual([rolledBack("queue 'q3' is unavailable")])
  expect(asked()).toEqual(['abort 1', 'abort 2'])
})

test.each([
  ['two copies of a large message', 40_000, 2, 'rolledBack'],
  ['two copies of a small message', 100, 2, undefined],
  ['one copy of a large message', 80_000, 1, undefined],
])('while the memory for transactions is used up, only further copies are refused: %s', (_, bytes, copies, kind) => {
  const node = new CommitNode()
  const queues = [node.add(1, 'remote'), node.add(2, 'remote')]
  node.memory.setLimit('transaction', 0)
  const { outcomes } = send(node, commitOf([publishOf('m'.repeat(bytes), queues.slice(0, copies))]))
  expect(outcomes[0]?.kind).toBe(kind)
  if (kind === undefined) return
  expect(outcomes[0].reason).toContain('memory for open transactions')
  expect(node.asked, 'no queue has seen the commit').toEqual([])
  expect(node.chargedBytes).toBe(0)
})

/** One message goes to a queue on each of these nodes. This node is `a`. */
function sentToLeaders(...leaders: string[]) {
  const node = new CommitNode()
  const queues = leaders.map((leader, at) => node.add(at + 1, leader === 'a' ? 'local' : 'remote', { leader }))
  return send(node, commitOf([publishOf('m', queues)]))
}

test.each([[['b']], [['a', 'a']], [['b', 'a', 'c']]])(
  'the coordinator prepares all parts if the leaders are %j',
  (leaders) => {
    const { request } = sentToLeaders(...leaders)

    expect(request()).toMatchObject({ kind: 'commit', id: 'c' })
    expect(request().isPrepared).toBeUndefined()
  },
)

test.each([
  ['no answer', 'unknown', []],
  ['a refusal', 'rolledBack', [refused(1, 'busy')]],
])('after %s from the coordinator, a commit that was prepared here times out as %s (COMMIT-2)', (_, kind, answers) => {
  const { node, outcomes } = sentToLeaders('b', 'a')
  for (const answer of [DONE, ...answers]) node.answer(answer)

  node.time.advance(DEADLINE_MS)

  expect(outcomes).toMatchObject([{ kind }])
})

test.each([
  [{ ...UNKNOWN, isIncomplete: true }, 'unknown'],
  [refused(1, 'reassigned'), 'unknown'],
  [refused(2, 'reassigned'), 'rolledBack'],
])('the answer %j ends the commit as %s', (answer, kind) => {
  const { node, outcomes } = sent()

  node.answer(answer)

  expect(outcomes).toMatchObject([{ kind }])
})

test('a small commit is charged to its vhost, and is sent although the memory is used up', () => {
  const node = new CommitNode()
  node.memory.setLimit('transaction', 0)

  const { outcomes } = send(node, commitOf([publishOf('m', [node.add(1), node.add(2)])]))

  expect(outcomes).toEqual([])
  expect(node.memory.bytesOfVhost('/')).toBeGreaterThan(0)
})

test('a commit for several streams is rolled back if its only queue was deleted (COMMIT-6)', () => {
  const node = new CommitNode()
  const groups = new Map([1, 2].map((uid) => [node.add(uid, 'stream', { settings: { stream: {} } }).uid, []]))

  const { outcomes } = send(node, commitOf([], { 40: [1] }, { groups })) // Queue 40 has been deleted.

  expect(outcomes).toEqual([rolledBack('its queues were deleted')])
})

test('a transient message for classic queues stays transient', () => {
  const node = new CommitNode()
  const message = messageOf('m', { deliveryMode: 1 })
  const expected = partText([message])

  expect(send(node, commitOf([publishOf(message, [node.add(1)])])).request().own).toBe(expected)
})
