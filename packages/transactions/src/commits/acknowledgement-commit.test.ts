import { expect, test } from 'vitest'
import { CommitNode, refused, rolledBack } from '../../test-support/commit-node.ts'
import { AcknowledgementCommit } from './acknowledgement-commit.ts'
import { COMMITTED, UNANSWERED } from './commit.ts'
import { DEADLINE_MS, DELETED, DONE, RETRY_MS, UNKNOWN, UNSENT } from './commit-protocol.ts'

function afterAnswers(answers) {
  const node = new CommitNode()
  const queue = node.add(1, 'remote')
  const outcomes = []
  const acknowledgements = { id: 'c', uid: queue.uid, indexes: [5] }
  new AcknowledgementCommit(node.dependencies, node.ask, acknowledgements, (outcome) => outcomes.push(outcome)).send()
  for (const answer of answers) {
    node.answer(answer)
    node.time.advance(RETRY_MS)
  }
  return { node, queue, outcomes }
}

test.each([[[DONE]], [[DELETED]], [[refused(1, 'diskFull')]], [[UNKNOWN, UNSENT, refused(1, 'busy'), DONE]]])(
  'the answers %j end in a success, and leave nothing to forget',
  (answers) => {
    const { node, outcomes } = afterAnswers(answers)
    expect(outcomes).toEqual([COMMITTED])
    expect(node.asked).toEqual([])
    expect(node.time.pendingTimers).toBe(0)
  },
)

test.each([
  [[UNSENT], rolledBack("queue 'q1' is unavailable")],
  [[UNKNOWN, refused(1, 'busy')], UNANSWERED],
])('after the answers %j, a queue that is down ends the commit with %j (ACKS-1)', (answers, outcome) => {
  const { node, outcomes } = afterAnswers(answers)
  node.add(1, 'remote', { state: 'down' })
  node.answer(UNSENT)
  expect(outcomes).toEqual([outcome])
})

test('an unanswered request makes the outcome unknown at the deadline, and is not repeated (ACKS-1)', () => {
  const { node, outcomes } = afterAnswers([])
  node.time.advance(DEADLINE_MS)
  node.answer(UNSENT)
  node.time.advance(RETRY_MS)
  expect(outcomes).toEqual([UNANSWERED])
  expect(node.asked).toEqual([])
})
