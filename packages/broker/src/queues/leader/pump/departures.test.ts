import { type NodeId, present } from '@warren/kernel'
import { transactionQueueName } from '@warren/model'
import { expect, test } from 'vitest'
import { QueueCluster } from '../../../../test-support/queue-cluster.ts'
import { NOTES } from '../../records/notes/note-kinds.ts'

const PLAN = [`${NOTES.releasePlan}1 0`, '[]']

test("a backup learns of a transactional exchange's messages in slices, with the plans of their leader", async () => {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-queue-type': 'quorum' } })
  for (let count = 0; count < 64; count += 1) cluster.publish('a', [cluster.handle('a', uid)], 'm')
  await cluster.quiet()

  const { directory, turn } = cluster.node('a')
  const queue = present(directory.localQueue(uid))
  const { record } = queue
  queue.notes.set(...PLAN)
  Object.defineProperty(queue, 'record', { value: { ...record, name: transactionQueueName('tx') } })
  const plans = []
  directory.departureListeners.push(({ notes }) => plans.push(notes.startingWith(NOTES.releasePlan)))
  turn.sliceMessages = 16

  cluster.shared.commit({ kind: 'transferLeader', uid, to: 'b' as NodeId })
  while (!queue.isClosed) await cluster.step()
  expect(plans.length, 'messages in the first turn').toBeLessThan(64)

  await cluster.quiet()
  expect(directory.replica(uid)?.notes.get(PLAN[0]), 'the next leader has no such plan').toBeUndefined()
  expect(plans).toEqual(new Array(64).fill([PLAN]))
})
