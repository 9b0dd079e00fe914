import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { entryAt, membersOf, NO_DATA, SingleServer } from '../test-support/single-server.ts'

test('a vote in the current term is synced before it is sent (RAFT-2)', () => {
  const server = new SingleServer()
  server.step('requestVote')

  expect(server.node.ready()).toMatchObject({ hardState: { votedFor: 'b' }, mustSync: true, messagesNow: [] })
  expect(server.node.ready(), 'one Ready at a time').toBeUndefined()
})

test('a vote of an earlier term does not bind after a torn write', () => {
  const server = new SingleServer({ hardState: { term: 1, votedFor: 'c', commitIndex: 0 }, entries: [entryAt(1, 2)] })

  expect(server.receive('requestVote').messages).toMatchObject([{ term: 2, granted: true }])
})

test('the commit index of a snapshot is stored only after the snapshot (RAFT-9)', () => {
  const server = new SingleServer()
  server.step('installSnapshot')
  const ready = server.node.ready()
  expect(ready.hardState).toBeUndefined()

  server.node.advance(ready)
  expect(server.node.ready().hardState.commitIndex).toBe(9)
  expect(server.node.snapshotAt(2, NO_DATA)).toBeUndefined()
})

test('committed entries are replayed after a restart without any input', () => {
  expect(new SingleServer({ hardState: { term: 2, commitIndex: 2 } }).node.ready().committed).toHaveLength(2)
})

test('a learner reports the loss of its leader', () => {
  const { node } = SingleServer.follower({ configuration: membersOf('b', 'a') })
  node.leaderGone()

  expect(node.ready().roleChange).toEqual({ role: 'learner', term: 2, leader: undefined })
})

test('a follower refers changes and transfers to its leader', () => {
  const { node } = SingleServer.follower()
  const refusal = fail({ kind: 'notLeader', leader: 'b' })

  expect(node.proposeConfiguration({ kind: 'remove', peer: 'c' }, NO_DATA)).toEqual(refusal)
  expect(node.transferLeadership('c')).toEqual(refusal)
})
