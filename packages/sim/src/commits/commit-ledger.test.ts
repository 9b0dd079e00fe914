import { expect, test } from 'vitest'
import { CommitLedger } from './commit-ledger.ts'

function setUp() {
  const disk = { wasFull: false }
  const fail = (text) => {
    throw new Error(text)
  }
  const ledger = new CommitLedger({ note: () => {}, fail }, () => disk.wasFull)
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
  return { ledger, disk, deliver, acknowledge }
}

test('a commit that only acknowledges may be partial only after two failures', () => {
  const { ledger, deliver, acknowledge } = setUp()
  const kept = deliver()
  ledger.failures = 5
  acknowledge(kept, deliver())
  ledger.left(kept.id)

  ledger.failures += 1
  expect(() => ledger.checkAll()).toThrow('ATOMIC-3')
  ledger.failures += 1
  expect(() => ledger.checkAll()).not.toThrow()
})

test('a commit that only acknowledges may be undone on a full disk', () => {
  const { ledger, disk, deliver, acknowledge } = setUp()
  const message = deliver()
  disk.wasFull = true
  ledger.ended(acknowledge(message), 'committed')
  ledger.left(message.id)

  expect(() => ledger.checkAll()).not.toThrow()
})

test('a disk that fills up after a commit does not exempt it', () => {
  const { ledger, disk, deliver, acknowledge } = setUp()
  const message = deliver()
  ledger.ended(acknowledge(message), 'committed')
  disk.wasFull = true
  ledger.left(message.id)

  expect(() => ledger.checkAll()).toThrow('ATOMIC-2')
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
