import { describe, expect, test, vi } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { TestTracker } from '../../../../test-support/queue-cluster.ts'
import { A, B } from '../../../../test-support/queue-fakes.ts'
import { ClaimsView } from '../views/cluster-views.ts'

const AFTER_INTERIM_LEADER = {
  epoch: 3,
  epochs: [
    { epoch: 2, leader: B },
    { epoch: 3, leader: A },
  ],
}

test('a mirrored queue that has had another leader refuses publishes without an epoch', async () => {
  const { queue, change } = await ledQueue({ mirrors: [B] })
  expect(queue.takesUnfenced).toBe(true)

  change(AFTER_INTERIM_LEADER)
  expect(queue.takesUnfenced).toBe(false)

  change({ mirrors: [], syncSet: [A] })
  expect(queue.takesUnfenced, 'without mirrors').toBe(true)
})

test.each([
  ['acked', 'queueDeleted', 'a'],
  ['nacked', 'leaderDown', 'n'],
])('a publish that waits for a mirror is %s when the queue closes with %s', async (_, reason, state) => {
  const { queue, cluster } = await ledQueue({ mirrors: [B] })
  const tracker = new TestTracker()
  cluster.publish(A, [queue], 'm', { tracker, persistent: false })

  queue.close(reason)

  expect(tracker.state).toBe(state)
})

test('a move leaves the notes on the new leader and on the former one', async () => {
  const { queue, cluster, uid, publish, node } = await ledQueue({ mirrors: [B] })
  queue.note('key', 'text')
  await publish('m')

  await cluster.commit({ kind: 'moveQueue', uid, node: B })
  await cluster.pass(200)

  expect(queue.closedWith).toEqual({ kind: 'leaderDown' })
  expect(cluster.node(B).directory.localQueue(uid).notes.get('key')).toBe('text')
  expect(node.messageLog.notesOf(uid).get('key')).toBe('text')
  expect(await cluster.texts(cluster.handle(B, uid), 1)).toEqual(['m'])
})

test('a queue is not idle while a commit waits for the log', async () => {
  const { queue, cluster } = await ledQueue()
  queue.note('key', 'text')

  queue.handle.commits.whenStored(vi.fn())
  expect(queue.isAtRest).toBe(false)

  await cluster.quiet()
  expect(queue.isAtRest).toBe(true)
})

describe('a claim from an earlier leader', () => {
  const HOLDER = { consumerTag: 'tag', connectionId: 'connection', channelName: 'channel' }

  test.each([
    ['its holder subscribes again', ({ subscribe }) => subscribe(1)],
    ['its message is settled', ({ queue }) => queue.settle(queue.lastIndex, 'ack')],
  ])('ends when %s', async (_, end) => {
    const led = await ledQueue()
    const { queue } = led
    const claims = new ClaimsView(queue)
    await led.publish('m')
    claims.claim(queue.lastIndex)
    claims.add({ ...HOLDER, indexes: [queue.lastIndex] })
    expect(queue.consumerRegistry.hasHolders).toBe(true)

    end(led)
    expect(queue.consumerRegistry.hasHolders).toBe(false)
  })
})
