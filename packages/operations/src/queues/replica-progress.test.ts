import { fail, ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import {
  countSlices,
  failure,
  NO_QUORUM,
  OperatorCluster,
  QUORUM,
  STREAM,
} from '../../test-support/operator-cluster.ts'
import { syncMirrors } from './mirror-sync.ts'
import { caughtUp, forEachQueue, moveEnded, synchronise } from './replica-progress.ts'

/** The replica on `c` lags behind the leader on `b`. */
function laggingQueue(table = QUORUM) {
  const cluster = new OperatorCluster()
  const { uid } = cluster.declare('q', table, { leader: 'b' })
  cluster.fallBehind('q', 'c')
  return { cluster, uid }
}

function stopApplication({ node }: OperatorCluster): void {
  node.app = () => undefined
}

test('the work for many queues is done completely, over several turns', async () => {
  const queues = Array.from({ length: 100 }, (_, uid) => ({ uid }))
  const done = []

  const slices = await countSlices(() => forEachQueue(queues, async (queue) => ok(done.push(queue))))

  expect(done).toEqual(queues)
  expect(slices).toBeGreaterThan(0)
})

test.each([ok([{}]), fail(NO_QUORUM)])('the wait for a move continues after the response %j', async (response) => {
  const { cluster, uid } = laggingQueue()
  cluster.apply({ kind: 'moveQueue', uid, node: 'c' })
  cluster.app.askPeer = async () => {
    setImmediate(() => cluster.synchronise('q'))
    return response
  }

  expect(await moveEnded(cluster, uid, 'move_queue')).toEqual(ok(undefined))
  expect(cluster.queue('q').leader).toBe('c')
})

test('the waits end when the application stops', async () => {
  const { cluster, uid } = laggingQueue()
  stopApplication(cluster)

  expect(await moveEnded(cluster, uid, 'move_queue')).toMatchObject(failure('unavailable'))
  await expect(caughtUp(cluster, () => expect.unreachable())).resolves.toBeUndefined()
})

test.each([
  ['the application has stopped', stopApplication, Infinity],
  ['the queue is deleted', (cluster) => cluster.delete('q'), Infinity],
  ['the queue is down', (cluster) => ['a', 'b'].map((id) => cluster.stop(id)), Infinity],
  ['the time is up', () => {}, 0],
])('no synchronisation is requested if %s', async (_, arrange, timeoutMs) => {
  const { cluster, uid } = laggingQueue()
  arrange(cluster)
  cluster.app.askPeer = () => expect.unreachable()

  await expect(synchronise(cluster, uid, timeoutMs)).resolves.toBeUndefined()
})

test.each([
  ['is repeated if a mirror could not start', 0, false, 'mirrorSync'],
  ['is repeated if the mirrors have changed', 1, true, 'mirrorSync'],
  ['is not repeated otherwise, which would undo a cancellation', 1, false, 'queueStatistics'],
])('the request to synchronise %s', async (_, startedCount, changesMirrors, nextQuery) => {
  const { cluster, uid } = laggingQueue()
  const start = async () => {
    if (changesMirrors) cluster.fallBehind('q', 'c')
    return ok(startedCount)
  }
  // The second query ends the wait.
  cluster.app.askPeer = vi.fn((_id, { kind }) => Promise.reject(new Error(kind))).mockImplementationOnce(start)

  await expect(synchronise(cluster, uid, Infinity)).rejects.toThrow(nextQuery)
})

test.each([
  ['sync', 1],
  ['cancel', 0],
])('%s affects %i mirrors of a queue that is not synchronising', async (action, count) => {
  expect(await laggingQueue().cluster.runOn('q', syncMirrors, { action })).toEqual(ok(count))
})

test('an operator cannot synchronise a stream', async () => {
  expect(await laggingQueue(STREAM).cluster.runOn('q', syncMirrors, { action: 'sync' })).toMatchObject(
    failure('rejected'),
  )
})

test("the wait for a stream's replica sends no request to the leader", async () => {
  const { cluster, uid } = laggingQueue(STREAM)
  cluster.app.askPeer = () => expect.unreachable()

  setImmediate(() => cluster.synchronise('q'))

  await synchronise(cluster, uid, Infinity)

  expect(cluster.queue('q').syncSet).toContain('c')
})
