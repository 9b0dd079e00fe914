/** Leader changes of queues whose requeues or claims take many slices, with other events between the slices. */

import type { PlainTable } from '@warren/codec'
import { type NodeId, present, type QueueName } from '@warren/kernel'
import type { Command } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { consume, get, QueueCluster, TestSink, VHOST } from '../../../test-support/queue-cluster.ts'
import { returnsNote } from '../records/notes/return-notes.ts'

const TEXTS = Array.from({ length: 12 }, (_, i) => `m${i}`)
const DELAY_MS = 60_000
const RETRY = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': DELAY_MS }

/** A quorum queue that is led by `a`, and has delivered `TEXTS`. A slice recalls or claims one message. */
async function delivered(declared: PlainTable) {
  const cluster = await QueueCluster.open('a', 'b', 'c')
  const uid = await cluster.declare('q', 'a', { arguments: { 'x-queue-type': 'quorum', ...declared } })
  const sink = new TestSink(TEXTS.length)
  consume(cluster.handle('a', uid), sink)
  for (const text of TEXTS) cluster.publish('a', [cluster.handle('a', uid)], text)
  await cluster.quiet()
  for (const { turn } of cluster.nodes) turn.sliceMessages = 16

  /** All nodes apply the command, and no later turn runs. */
  const apply = async (command: Command): Promise<void> => {
    cluster.shared.commit(command)
    await cluster.shared.step()
  }
  const queueOn = (node: string) => present(cluster.node(node).directory.localQueue(uid))
  return {
    cluster,
    uid,
    queueOn,
    indexes: sink.indexes,
    last: present(sink.indexes.at(-1)),
    move: (to: string) => apply({ kind: 'transferLeader', uid, to: to as NodeId }),
    remove: () => apply({ kind: 'deleteQueue', vhost: VHOST, name: 'q' as QueueName, uid, force: false }),
    live: () => cluster.nodes.map(({ messageLog }) => messageLog.liveMessages),
    /** Runs the cluster until it is quiet, and returns the largest growth of `count` in one turn. */
    async largestStep(count: () => number): Promise<number> {
      let largest = 0
      for (let before = count(), isBusy = true; isBusy; before = count()) {
        isBusy = await cluster.step()
        largest = Math.max(largest, count() - before)
      }
      await cluster.quiet()
      return largest
    },
  }
}

describe('a new leader with many delayed messages', () => {
  async function recalling() {
    const scene = await delivered(RETRY)
    for (const index of scene.indexes) scene.queueOn('a').settle(index, 'requeue')
    await scene.cluster.quiet()
    await scene.move('b')
    const queue = scene.queueOn('b')
    expect(queue.machine.delayed.size, 'the first slice').toBe(1)
    return { ...scene, queue }
  }

  test('recalls a slice per turn, and delivers no message before its delay has ended (RECALL-1)', async () => {
    const { cluster, queue, indexes, largestStep } = await recalling()
    const got = get(queue)
    const largest = await largestStep(() => queue.machine.delayed.size)
    expect(largest, 'input may cause a second run of the turn').toBeLessThanOrEqual(2)
    expect(got.text).toBe('')
    expect(indexes.map((index) => queue.machine.returns.of(index))).toEqual(TEXTS.map(() => 1))

    cluster.time.advance(DELAY_MS)
    expect(await cluster.texts(queue, 12)).toEqual(TEXTS.map((text) => `${text}*`))
  })

  test('continues the count of a message that is requeued before its slice (RECALL-2)', async () => {
    const { cluster, queue, last } = await recalling()
    expect(queue.machine.claim(last)).toBe(true)
    queue.settle(last, 'requeue')
    await cluster.quiet()
    expect(queue.machine.returns.of(last)).toBe(2)
    expect(queue.machine.delayed.size).toBe(12)
  })

  test('deletes the note of a message that is removed before its slice, also on the mirrors', async () => {
    const { cluster, uid, queue, last } = await recalling()
    queue.remove(last)
    await cluster.quiet()
    expect(queue.notes.returnsCount).toBe(11)
    expect(cluster.node('c').directory.replica(uid)?.notes.returnsCount).toBe(11)
  })

  test('does not apply a note without a message to a new message with that index (RECALL-3)', async () => {
    const { cluster, uid, queue } = await recalling()
    const index = queue.nextIndex
    queue.note(returnsNote(index), '5')
    cluster.publish('b', [queue], 'new')
    await cluster.quiet()
    expect(queue.machine.returns.of(index)).toBe(0)
    expect(cluster.node('c').directory.replica(uid)?.notes.get(returnsNote(index))).toBeUndefined()
    expect((await cluster.take(queue)).text).toBe('new')
  })

  test('ends the delays of the messages that it has not recalled yet', async () => {
    const { cluster, queue } = await recalling()
    expect(queue.operator.endRetryDelays()).toBe(12)
    expect(await cluster.texts(queue, 12)).toEqual(TEXTS.map((text) => `${text}*`))
  })

  test('passes all delays on if the leader changes between two slices', async () => {
    const { cluster, uid, queueOn, move } = await recalling()
    await move('c')
    await cluster.quiet()
    expect(queueOn('c').machine.delayed.size).toBe(12)
    expect(cluster.node('b').directory.replica(uid)?.notes.returnsCount).toBe(12)
  })

  test('releases every message if the queue is deleted between two slices', async () => {
    const { cluster, remove, live } = await recalling()
    await remove()
    await cluster.quiet()
    expect(live()).toEqual([0, 0, 0])
  })
})

describe.each(['b', 'c'])('a new leader whose client on node %s holds many messages', (node) => {
  /** Returns when the new leader `b` has received the claim, and has begun to apply it. */
  async function claiming(declared: PlainTable = {}) {
    const scene = await delivered({ 'x-single-active-consumer': true, ...declared })
    const { cluster, indexes } = scene
    const claim = { connectionId: 'connection', channelName: 'channel', consumerTag: 'tag', indexes }
    const holder = { claim: (_queue, claims) => claims.push(claim), unackedSources: () => [], groupsLost() {} }
    cluster.node(node).directory.claims.holders.add(holder)
    await scene.move('b')
    const queue = scene.queueOn('b')
    while (queue.machine.unackedCount === 0) await cluster.step()
    expect(queue.machine.unackedCount, 'the first slices').toBeLessThanOrEqual(2)
    return { ...scene, queue }
  }

  test('claims a slice per turn, and the holder continues afterwards (CLAIMED-1, CLAIMED-3)', async () => {
    const { cluster, queue, largestStep } = await claiming()
    const sink = new TestSink()
    consume(queue, sink)
    cluster.publish('b', [queue], 'new')
    const largest = await largestStep(() => queue.machine.unackedCount - sink.seen.length)
    expect(largest, 'input may cause a second run of the turn').toBeLessThanOrEqual(2)
    expect(sink.seen).toEqual(['new'])
    expect(queue.machine.unackedCount).toBe(13)
  })

  test('applies an acknowledgement that arrives before the slice of its message (CLAIMED-2)', async () => {
    const { cluster, uid, queue, last } = await claiming()
    cluster.handle(node, uid).settle(last, 'ack')
    await cluster.quiet()
    expect(queue.holds(last)).toBe(false)
    expect(queue.machine.unackedCount).toBe(11)
  })

  test.each([
    { requeuedCount: 1, readyCount: 1 },
    { requeuedCount: 3, readyCount: 2 },
  ])('does not count deferred claims towards max-length when $requeuedCount are requeued', async (expected) => {
    const { cluster, uid, queue, indexes } = await claiming({ 'x-max-length': 2 })
    for (const index of indexes.slice(0, expected.requeuedCount)) cluster.handle(node, uid).settle(index, 'requeue')
    await cluster.quiet()
    expect(queue.machine.unackedCount).toBe(TEXTS.length - expected.requeuedCount)
    expect(queue.readyCount).toBe(expected.readyCount)
  })

  // The commit of a client on another node follows its whole answer on the lane (CLAIM-7).
  if (node === 'b')
    test('leaves a message with its holder if a commit locks it before its slice and aborts (CLAIMED-2)', async () => {
      const { cluster, queue, last } = await claiming()
      queue.handle.commits.lock(last)
      await cluster.quiet()
      queue.handle.commits.unlock(last)
      expect(queue.machine.unackedCount).toBe(12)
    })

  test('leaves all messages with their holder if the leader changes between two slices', async () => {
    const { cluster, queueOn, move } = await claiming()
    await move('c')
    await cluster.quiet()
    expect(queueOn('c').machine.unackedCount).toBe(12)
  })

  test('releases every message if the queue is deleted between two slices', async () => {
    const { cluster, remove, live } = await claiming()
    await remove()
    await cluster.quiet()
    expect(live()).toEqual([0, 0, 0])
  })
})
