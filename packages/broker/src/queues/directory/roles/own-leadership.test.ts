import type { MetadataAccess } from '@warren/cluster'
import type { QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { A, B, metadataWithQueue, recordWith } from '../../../../test-support/queue-fakes.ts'
import { OwnLeadership } from './own-leadership.ts'

const { metadata, record } = metadataWithQueue()
const access = { current: metadata } as MetadataAccess

test.each([
  ['that it leads', 1, {}, true],
  ['of another node', 1, { leader: B }, false],
  ['that is down', 1, { state: 'down' }, false],
  ['of its previous incarnation', 2, {}, false],
])('whether a node covers a queue %s', (_name, incarnation, changes, covers) => {
  expect(new OwnLeadership(A, incarnation, access).covers(recordWith(changes, record))).toBe(covers)
})

test.each([
  ['of a queue that is not applied yet', B, 1, 0, 'toCome'],
  ['of a deleted queue', B, -1, 0, 'deleted'],
  ['that is not applied yet', B, 0, 1, 'toCome'],
  ['that this node leads, and whose event is still to arrive', A, 0, 0, 'toCome'],
  ['that another node leads', B, 0, 0, 'over'],
  ['that has ended', A, 0, -1, 'over'],
])('the state of an epoch %s', (_name, node, uidOffset, epochOffset, state) => {
  const uid = (record.uid + uidOffset) as QueueUid
  expect(new OwnLeadership(node, 1, access).epochState(uid, record.epoch + epochOffset)).toBe(state)
})

test('SLICED-4: a starting node leads only the queues that its announcement has reached', () => {
  const unfinished = { index: record.mirrorsChangedAt + 1, startingNode: A }
  const leadership = new OwnLeadership(A, 1, { current: { unfinished, member: (id) => metadata.member(id) } })
  expect(leadership.covers(record), "the previous incarnation's epoch").toBe(false)
  expect(leadership.covers(recordWith({ mirrorsChangedAt: unfinished.index }, record))).toBe(true)
  expect(leadership.isAnnounced).toBe(false)
})
