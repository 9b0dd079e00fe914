import { expect, test } from 'vitest'
import { FailureHistory } from '../checkers/failure-history.ts'
import { CommitLedger } from './commit-ledger.ts'

function setUp() {
  const fail = (text) => {
    throw new Error(text)
  }
  const world = { nowMs: 0, note: () => {}, fail }
  const conditions = []
  const failures = new FailureHistory(world, () => conditions.splice(0))
  const ledger = new CommitLedger(world, failures)
  /** The condition holds for a moment, and time passes before and after it. */
  const happen = (condition, afterMs = 1) => {
    world.nowMs += afterMs
    conditions.push(condition)
    failures.observe()
    failures.observe()
    world.nowMs += 1
  }
  const deliver = () => {
    const origin = ledger.begin()
    const { id } = ledger.publish(origin, 'q')
    ledger.ended(origin, 'committed')
    return ledger.delivered(id)
  }
  const acknowledge = (...messages) => {
    const commit = ledger.begin()
    for (const message of messages) ledger.acknowledge(commit, message)
    ledger.sent(commit)
    return commit
  }
  return { ledger, happen, deliver, acknowledge }
}

/** Node c fails before a commit that takes effect in part, and node a after it. Returns the check. */
function partialCommitWith(condition, afterMs) {
  const { ledger, happen, deliver, acknowledge } = setUp()
  const kept = deliver()
  happen('down c')
  acknowledge(kept, deliver())
  happen('down a')
  happen(condition, afterMs)
  ledger.left(kept.id)
  return () => ledger.checkAll()
}

test('a commit that only acknowledges may be partial if two nodes fail in quick succession', () => {
  expect(partialCommitWith('down b', 100)).not.toThrow()
})

test.each([
  ['a broken lane', 'failure', 100],
  ['another failure of the same node', 'down a', 100],
  ['a much later failure', 'down b', 60_000],
])('%s does not count as the second failure', (_, condition, afterMs) => {
  expect(partialCommitWith(condition, afterMs)).toThrow('ATOMIC-3')
})

test('a commit that only acknowledges may be undone on a full disk', () => {
  const { ledger, happen, deliver, acknowledge } = setUp()
  const message = deliver()
  const commit = acknowledge(message)
  happen('fullDisk')
  ledger.ended(commit, 'committed')
  ledger.left(message.id)

  expect(() => ledger.checkAll()).not.toThrow()
})

test('a disk that is full before and after a commit does not exempt it', () => {
  const { ledger, happen, deliver, acknowledge } = setUp()
  const message = deliver()
  happen('fullDisk')
  ledger.ended(acknowledge(message), 'committed')
  happen('fullDisk')
  ledger.left(message.id)

  expect(() => ledger.checkAll()).toThrow('ATOMIC-2')
})

test('after a successful commit, only an earlier subscription or a former leader may deliver its messages', () => {
  const { ledger, happen, deliver, acknowledge } = setUp()
  const message = deliver()
  ledger.ended(acknowledge(message), 'committed')
  happen('leaderChange q', 5)

  expect(() => ledger.checkDelivery(message, 0)).not.toThrow()
  expect(() => ledger.checkDelivery(message, 5)).not.toThrow()
  expect(() => ledger.checkDelivery(message, 6)).toThrow('ATOMIC-6')
})

test('a split may repeat only the messages from before the merge', () => {
  const { ledger, deliver } = setUp()
  ledger.hasSplit = true
  const earlier = deliver()
  ledger.hasMerged = true
  const later = deliver()
  for (const { id } of [earlier, later]) ledger.left(id)

  expect(() => ledger.left(earlier.id)).not.toThrow()
  expect(() => ledger.left(later.id)).toThrow('ATOMIC-4')
})

test('a split may not repeat a message that was removed before the cut', () => {
  const { ledger, deliver } = setUp()
  const [message, commit] = [deliver(), ledger.begin()]
  ledger.acknowledge(commit, message)
  ledger.ended(commit, 'committed')
  ledger.hasSplit = true
  ledger.left(message.id)

  ledger.cutAtMs = 0
  expect(() => ledger.checkAll()).not.toThrow()
  ledger.cutAtMs = 1
  expect(() => ledger.checkAll()).toThrow('ATOMIC-2')
})

test.each([
  ['ATOMIC-2', (ledger, message) => ledger.left(message.id)],
  ['ATOMIC-6', (ledger, message) => ledger.checkDelivery(message, 1)],
])("a split may not undo a successful commit in the winner's own queue (%s)", (rule, repeat) => {
  const { ledger, deliver, acknowledge } = setUp()
  Object.assign(ledger, { hasSplit: true, cutAtMs: 0 })
  const message = deliver()
  ledger.ended(acknowledge(message), 'committed')
  repeat(ledger, message)

  expect(() => ledger.checkAll()).not.toThrow()
  ledger.winnerQueues = ['q']
  expect(() => ledger.checkAll()).toThrow(rule)
})
