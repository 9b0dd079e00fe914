/** The requests with which `B` asks the leader `A` whether it may drop its parted replica. */
import { expect, test, vi } from 'vitest'
import { A, B, recordWith } from '../../../test-support/queue-fakes.ts'
import { RecordedLane } from '../../../test-support/wire-records.ts'
import { PartedReplicas } from './parted-replicas.ts'

const QUEUE = recordWith({ parted: [B], epoch: 2 })

function node(nodeId = B, leads = false) {
  const lane = new RecordedLane()
  const propose = vi.fn()
  const metadata = { queueByUid: () => QUEUE }
  const parted = new PartedReplicas({ nodeId, metadata: () => metadata, lane: () => lane, leads: () => leads, propose })
  parted.consider(QUEUE)
  return { parted, lane, propose, metadata }
}

test('the leader is asked at once, and then at each tick', () => {
  const { parted, lane } = node()
  parted.consider(QUEUE)
  expect(lane.sent()).toHaveLength(1)

  parted.tick()
  expect(lane.sent()).toHaveLength(1)
})

test('nothing is repeated while the proposal is pending', () => {
  const { parted, lane, propose } = node()
  lane.sent()
  parted.allowed(QUEUE.uid, 2)
  parted.allowed(QUEUE.uid, 2)
  parted.tick()

  expect(propose).toHaveBeenCalledOnce()
  expect(lane.sent()).toEqual([])
})

test.each([
  ['is deleted', undefined, false],
  ['no longer lists the replica', recordWith(), false],
  ['is down', recordWith({ state: 'down' }, QUEUE), true],
])('no request is sent for a queue that %s', (_, queue, takesAnswer) => {
  const { parted, lane, metadata } = node()
  lane.sent()
  metadata.queueByUid = () => queue
  parted.tick()

  expect(lane.sent()).toEqual([])
  expect(parted.allowed(QUEUE.uid, 2)).toBe(takesAnswer)
})

test.each([{ mirrors: [B] }, { leader: B }])('the answer is ignored once the queue has %j', (changes) => {
  const { parted } = node()
  parted.consider(recordWith(changes, QUEUE))

  expect(parted.allowed(QUEUE.uid, 2)).toBe(false)
})

test.each([
  [true, 2, 1],
  [false, 2, 0],
  [true, 1, 0],
])('only the leader (%s) of the named epoch (%i) answers', (leads, epoch, count) => {
  const { parted, lane } = node(A, leads)
  parted.asked(B, QUEUE.uid, epoch)

  expect(lane.sent()).toHaveLength(count)
})

test.each([
  [[A], 0],
  [[A, 'c'], 1],
])('after a switchover, a replica may leave only once the mirrors are in sync: %j (SITE-7)', (syncSet, answers) => {
  const { parted, lane, metadata } = node(A, true)
  metadata.queueByUid = () => ({ ...QUEUE, mirrors: ['c'], syncSet, extraStandbys: { nodes: [], diskCount: 4 } })
  parted.asked(B, QUEUE.uid, 2)

  expect(lane.sent()).toHaveLength(answers)
})
