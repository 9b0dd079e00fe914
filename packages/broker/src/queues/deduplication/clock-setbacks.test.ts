/** DEDUP-5, long after the clock of node a was set back. */
import { expect, test } from 'vitest'
import { QueueCluster } from '../../../test-support/queue-cluster.ts'
import { A, B } from '../../../test-support/queue-fakes.ts'
import { WITH_ID } from '../../../test-support/sleeping-queue.ts'

const STEP_MS = 200_000
const LIFETIME_MS = 10_000
const DECLARED = { 'x-message-deduplication': true, 'x-cache-ttl': LIFETIME_MS }
const NEVER_MS = 100 * STEP_MS

async function open({ dormantAfterMs = NEVER_MS, leader = A, table = {} } = {}) {
  const cluster = await QueueCluster.sleeping(dormantAfterMs, [...new Set([A, leader])])
  const uid = await cluster.declare('q', leader, { arguments: { ...DECLARED, ...table } })
  const properties = { ...WITH_ID.properties, deliveryMode: 2 }
  return {
    cluster,
    uid,
    /** The clock stays like this for a moment. */
    async setClock(aheadMs: number): Promise<void> {
      cluster.clocksAheadMs.set(A, aheadMs)
      await cluster.pass(1_000)
    },
    /** Publishes the same id again, and consumes its message. */
    async isAdmitted(node = A): Promise<boolean> {
      cluster.publish(node, [cluster.handle(node, uid)], 'body', { properties })
      await cluster.quiet()
      return (await cluster.take(cluster.handle(node, uid), true)).text !== ''
    },
  }
}

test.each([
  ['an open queue', NEVER_MS],
  ['a dormant queue', 100],
])('an id of %s does not count again when the clock has made up for the step', async (_, dormantAfterMs) => {
  const { cluster, uid, setClock, isAdmitted } = await open({ dormantAfterMs })
  await setClock(STEP_MS)
  expect(await isAdmitted()).toBe(true)
  await cluster.pass(1_000)
  expect(cluster.node(A).directory.dormant.find(uid) !== undefined).toBe(dormantAfterMs < NEVER_MS)

  await setClock(0)
  await cluster.pass(STEP_MS)
  expect(await isAdmitted(), 'long after the lifetime').toBe(true)
  await cluster.pass(1_000)
  expect(await isAdmitted(), 'the id from after the correction').toBe(false)
})

test('an id that a mirror has received does not count again after a change of the leader', async () => {
  const { cluster, uid, setClock, isAdmitted } = await open({ leader: B, table: { 'x-queue-type': 'quorum' } })
  await setClock(STEP_MS)
  expect(await isAdmitted(B)).toBe(true)
  await setClock(0)
  await cluster.commit({ kind: 'transferLeader', uid, to: A })
  await cluster.pass(1_000)
  expect(cluster.node(A).directory.localQueue(uid), 'node a leads').toBeDefined()
  expect(await isAdmitted(), 'within the lifetime').toBe(false)

  await cluster.pass(STEP_MS)
  expect(await isAdmitted(), 'long after the lifetime').toBe(true)
})

test('an id from before the clock was ahead keeps its lifetime', async () => {
  const { setClock, isAdmitted } = await open()
  expect(await isAdmitted()).toBe(true)
  await setClock(STEP_MS)
  await setClock(0)

  expect(await isAdmitted()).toBe(false)
})

test('an id from between two steps is judged by the second', async () => {
  const { cluster, setClock, isAdmitted } = await open()
  await setClock(10 * STEP_MS)
  await setClock(STEP_MS)
  expect(await isAdmitted()).toBe(true)
  await setClock(0)
  expect(await isAdmitted(), 'within the lifetime').toBe(false)

  await cluster.pass(STEP_MS)
  expect(await isAdmitted(), 'long after the lifetime').toBe(true)
})
