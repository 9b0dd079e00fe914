import { readContentHeader } from '@warren/codec'
import { MessageRef } from '@warren/kernel'
import { COMMIT_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { bodyOf, messageOf } from '../../../broker/test-support/fake-nodes/test-message.ts'
import { CommitNode, commitOf, publishOf } from '../../test-support/commit-node.ts'
import { isContinuation, withUnstaged } from '../transactional-exchange/staged-message.ts'
import {
  COMMITTED,
  type Commit,
  type CommitDone,
  type CommitOutcome,
  type CommitPublish,
  readPublish,
} from './commit.ts'
import { ADVANCING, DEADLINE_MS, DELETED, DONE, RETRY_MS, UNKNOWN } from './commit-protocol.ts'
import { StagedCommit } from './staged-commit.ts'

const UNRELEASED = {
  kind: 'unknown',
  reason: 'a queue or stream has yet to accept its messages',
  cause: 'leaderUnreachable',
}

/** Queue 1 is the commit queue, 2 a stream, and 3 an ordinary queue. Every queue but 4 may refuse messages. */
class Staging {
  readonly node = new CommitNode()
  readonly commitQueue = this.node.add(1, 'remote', { name: COMMIT_QUEUE })
  readonly stream = this.node.add(2, 'stream')
  readonly queue = this.node.add(3)
  readonly outcomes: CommitOutcome[] = []
  readonly rests: { commit: Commit; done: CommitDone }[] = []

  begin(publishes = [publishOf('m', [this.stream, this.queue])], isLarge = false): this {
    const host = {
      ...this.node.dependencies,
      ask: this.node.ask,
      commitRest: (commit: Commit, done: CommitDone) => this.rests.push({ commit, done }),
      mayRefuse: ({ uid }: { uid: number }) => uid !== 4,
    }
    new StagedCommit(host, 'c', commitOf(publishes, { 3: [5] }), isLarge, (each) => this.outcomes.push(each)).begin()
    return this
  }

  /** Stages the messages, and ends the atomic commit of the rest. */
  decide(outcome: CommitOutcome): this {
    this.node.confirm()
    this.rests[0].done(outcome)
    return this
  }

  /** Answers the entries for the commit queue, and describes them. */
  confirm(isSafe = true): string[] {
    return this.node.confirm(isSafe).map(({ message }) =>
      withUnstaged(this.node.dependencies.directory, message, (staged) => {
        if (staged === undefined) return textOf(message)
        return `${isContinuation(message) ? 'then ' : ''}${textOf(staged)} to ${staged.targets?.map(([name]) => name)}`
      }),
    )
  }

  /** The publishes of the atomic commit, and the demands on the targets of the staged messages. */
  get rest() {
    const { publishes, staged = new Map() } = this.rests[0].commit
    const describe = (publish: CommitPublish): string => {
      const message = new MessageRef()
      readPublish(publish, message)
      return `${textOf(message)} to ${publish.targets.map(({ record }) => record.uid)}`
    }
    return [publishes.map(describe), Array.from(staged, ([{ record }, demand]) => [record.uid, demand])]
  }
}

function textOf(message: Parameters<typeof bodyOf>[0]): string {
  const outcome = readContentHeader(message.source, message.contentStart, 'x-transaction-outcome')
  return String(outcome?.value ?? bodyOf(message).slice(0, 5))
}

test('messages for streams are staged first, and the rest is committed with their decision (STAGED-1, STAGED-3)', () => {
  const staging = new Staging()
  const { stream, queue, rests } = staging
  staging.begin([publishOf('a', [stream, queue]), publishOf('b', [queue]), publishOf('c', [stream])])
  expect(rests).toEqual([])
  expect(staging.confirm()).toEqual(['a to q2', 'then c to q2'])
  expect(staging.rest).toEqual([['a to 3', 'b to 3', 'commit to 1'], []])
  expect([...rests[0].commit.removals.keys()]).toEqual([3])
})

test('a large commit is staged in batches, and the queues that may refuse admit it with the decision (STAGED-2)', () => {
  const staging = new Staging()
  const targets = [staging.queue, staging.node.add(4)]
  const large = messageOf(Buffer.alloc(4 * 1024 ** 2, 'l'))
  staging.begin([publishOf('a', targets), publishOf(large, targets), publishOf('b', targets)], true)
  expect(staging.confirm()).toEqual(['a to q3,q4', 'then lllll to q3,q4'])
  expect(staging.rests).toEqual([])
  expect(staging.confirm()).toEqual(['then b to q3,q4'])
  expect(staging.rest).toMatchObject([['commit to 1'], [[3, { count: 3, bodyBytes: large.bodyBytes + 2 }]]])
})

test('a decision for a transactional exchange is both staged and part of the atomic commit (STAGED-6)', () => {
  const staging = new Staging()
  const exchange = staging.node.add(4, 'local', { name: 'amq.transactions.x' })
  const headers = { 'x-transaction-id': 't' }
  const decision = messageOf('', { headers: { ...headers, 'x-transaction-outcome': 'rollback' } })
  staging.begin(
    [publishOf(messageOf('a', { headers }), [exchange]), publishOf(decision, [exchange, staging.queue])],
    true,
  )
  expect(staging.confirm()).toEqual(['a to amq.transactions.x', 'then rollback to amq.transactions.x,q3'])
  expect(staging.rest[0]).toEqual(['rollback to 4', 'commit to 1'])
})

test('a queue that is deleted while messages are staged is left out of the commit', () => {
  const staging = new Staging().begin()
  staging.queue.delete()
  staging.confirm()
  expect(staging.rest[0]).toEqual(['m to ', 'commit to 1'])
})

test("nothing is staged if a stream's messages exceed the limit of its vhost", () => {
  const staging = new Staging()
  staging.node.freeBytes = 1
  staging.begin([publishOf('a', [staging.stream]), publishOf('b', [staging.stream])])
  const reason = "queue 'q2' is full, or refuses a message"
  expect([staging.outcomes, staging.confirm()]).toEqual([
    [{ kind: 'rolledBack', reason, cause: expect.any(String) }],
    [],
  ])
})

test('a commit without a message to stage is committed directly', () => {
  const staging = new Staging()
  staging.begin([publishOf('unroutable', [])], true).decide(COMMITTED)
  expect(staging.outcomes).toEqual([COMMITTED])
  expect(staging.rest).toEqual([['unrou to '], []])
  expect(staging.node.proposals).toEqual([])
})

test.each([
  [true, ['m to q2'], []],
  [false, [], [{ kind: 'rolledBack', reason: `queue '${COMMIT_QUEUE}' is unavailable`, cause: 'leaderUnreachable' }]],
])('the commit queue is declared on first use (succeeds: %s)', (isDeclared, entries, outcomes) => {
  const staging = new Staging()
  staging.commitQueue.delete()
  const [{ command, done }] = staging.begin().node.proposals
  expect(command).toMatchObject({ kind: 'declareQueue', vhost: '/', name: COMMIT_QUEUE, durable: true, leader: 'a' })
  if (isDeclared) staging.node.add(9, 'remote', { name: COMMIT_QUEUE })
  done()
  expect(staging.confirm()).toEqual(entries)
  expect(staging.outcomes).toEqual(outcomes)
})

test.each([
  [true, 'is full, or refuses a message'],
  [false, 'is unavailable'],
])(
  'a commit is rolled back without a decision if staging fails (queue takes publishes: %s)',
  (takesPublishes, text) => {
    const staging = new Staging().begin()
    staging.commitQueue.takesPublishes = takesPublishes
    staging.confirm(false)
    const outcome = { kind: 'rolledBack', reason: `queue '${COMMIT_QUEUE}' ${text}`, cause: expect.any(String) }
    expect(staging.confirm()).toEqual(['rollback'])
    expect(staging.outcomes).toEqual([outcome])
    expect(staging.rests).toEqual([])
  },
)

test.each([
  ['rolledBack', ['rollback']],
  ['unknown', []],
] as const)('after the outcome %s the commit queue gets %j (COMMIT-2)', (kind, entries) => {
  const staging = new Staging().begin().decide({ kind, reason: 'why' })
  expect(staging.confirm()).toEqual(entries)
  expect(staging.outcomes).toEqual([{ kind, reason: 'why' }])
  expect(staging.node.asked).toEqual([])
})

test.each([
  [DONE, COMMITTED],
  [DELETED, UNRELEASED],
])('the commit asks until its messages are released, and %j ends it with %j (STAGED-4)', (answer, outcome) => {
  const { node, outcomes } = new Staging().begin().decide(COMMITTED)
  node.answer(UNKNOWN)
  node.time.advance(RETRY_MS)
  expect([outcomes, node.asked]).toMatchObject([[], [{ uid: 1, request: { kind: 'awaitRelease', id: 'c' } }]])
  node.answer(answer)
  expect(outcomes).toEqual([outcome])
  expect(node.time.pendingTimers).toBe(0)
})

test.each([DONE, UNKNOWN])(
  'the wait for the release ends at the deadline, and ignores the late answer %j',
  (answer) => {
    const { node, outcomes } = new Staging().begin().decide(COMMITTED)
    node.time.advance(DEADLINE_MS)
    node.answer(answer)
    expect(outcomes).toEqual([UNRELEASED])
    expect(node.time.pendingTimers).toBe(0)
  },
)

test('messages are staged in slices, and decided only when all slices are confirmed (STAGED-1)', () => {
  const staging = new Staging()
  const { node, queue, rests } = staging
  node.turn.sliceMessages = 1
  staging.begin(
    ['a', 'b', 'c'].map((text) => publishOf(text, [queue])),
    true,
  )
  while (node.published.length === 0) node.time.step()
  expect(staging.confirm()).toEqual(['a to q3'])
  expect(rests).toEqual([])
  expect(staging.confirm()).toEqual(['then b to q3', 'then c to q3'])
  expect(staging.rest).toMatchObject([['commit to 1'], [[3, { count: 3, bodyBytes: 3 }]]])
})

test.each([
  ['a refusal', ['rollback']],
  ['a stop', []],
])('after %s no further slice is staged', (cause, entries) => {
  const staging = new Staging()
  const { node, queue, rests } = staging
  node.turn.sliceMessages = 1
  staging.begin([publishOf('a', [queue]), publishOf('b', [queue])], true)
  while (node.published.length === 0) node.time.step()
  if (cause === 'a stop') Object.assign(node.dependencies.directory, { isOpen: false })
  staging.confirm(cause === 'a stop')
  expect(staging.confirm()).toEqual(entries)
  expect(rests).toEqual([])
})

test('the deadline of the release starts again with each report of progress (STAGED-4)', () => {
  const { node, outcomes } = new Staging().begin().decide(COMMITTED)
  node.time.advance(DEADLINE_MS - 1)
  node.answer(ADVANCING)
  node.time.advance(DEADLINE_MS - 1)
  expect(outcomes).toEqual([])
  node.time.advance(1)
  expect(outcomes).toEqual([UNRELEASED])
})
