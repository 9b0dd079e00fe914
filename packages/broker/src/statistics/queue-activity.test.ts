import { expect, test } from 'vitest'
import { QueueCluster } from '../../test-support/queue-cluster.ts'
import { A, B } from '../../test-support/queue-fakes.ts'
import { sleepingQueue } from '../../test-support/sleeping-queue.ts'
import { QueueActivity } from './queue-activity.ts'

const HOUR_MS = 3_600_000
const PAUSE_MS = 10_000

test('a queue keeps its times while it is dormant, and a report does not wake it', async () => {
  const { cluster, directory, uid, handle, publish, idle, isDormant } = await sleepingQueue()
  expect(directory.activityOf(uid)).toMatchObject({ lastPublishAt: null, lastDeliveryAt: null })

  await publish('m')
  const { lastPublishAt } = directory.activityOf(uid)
  expect(isDormant(), 'a dormant queue has taken the message').toBe(true)
  await cluster.pass(PAUSE_MS)
  expect(directory.activityOf(uid).idleMs).toBeGreaterThanOrEqual(PAUSE_MS - 1)

  await cluster.take(handle, true)
  await idle()
  const report = directory.activityOf(uid)
  expect(report.lastPublishAt).toBe(lastPublishAt)
  expect(report.lastDeliveryAt - lastPublishAt).toBeGreaterThanOrEqual(PAUSE_MS - 1)
  expect(report.idleMs).toBeLessThan(PAUSE_MS)
  expect(isDormant()).toBe(true)
})

test('a refused publish is activity, and an empty get is not', async () => {
  const { cluster, directory, uid, handle, publish } = await sleepingQueue({
    'x-max-length': 0,
    'x-overflow': 'reject-publish',
  })
  await publish('m')
  await cluster.take(handle)

  expect(directory.activityOf(uid)).toMatchObject({ lastPublishAt: expect.any(Number), lastDeliveryAt: null })
})

test('ACTIVITY-1: a queue is not idle from before its declaration', async () => {
  const cluster = await QueueCluster.open(A)
  await cluster.pass(PAUSE_MS)

  const uid = await cluster.declare('q', A)

  expect(cluster.node(A).directory.activityOf(uid).idleMs).toBeLessThan(PAUSE_MS)
})

test('ACTIVITY-1: a leader knows nothing of the time in which another node has led the queue', async () => {
  const cluster = await QueueCluster.open(A, B)
  const uid = await cluster.declare('q', A, { arguments: { 'x-queue-type': 'quorum' } })
  cluster.publish(B, [cluster.handle(B, uid)], 'm')
  await cluster.pass(PAUSE_MS)
  expect(cluster.node(A).directory.activityOf(uid).lastPublishAt).not.toBeNull()

  for (const to of [B, A]) {
    await cluster.commit({ kind: 'moveQueue', uid, node: to })
    expect(cluster.record(to, uid).leader).toBe(to)
    const report = cluster.node(to).directory.activityOf(uid)
    expect(report.lastPublishAt).toBeNull()
    expect(report.idleMs).toBeLessThan(PAUSE_MS / 2)
    await cluster.pass(PAUSE_MS)
  }
})

test('ACTIVITY-2: a step of the wall clock adds no idle time', () => {
  const activity = new QueueActivity()
  const clockAt = (nowMs: number, wallMs: number) => ({ nowMs: () => nowMs, wallMs: () => wallMs })
  activity.published(1, 1_000)
  expect(activity.report(activity.timesOf(1), clockAt(3_000, 53_000))).toMatchObject({ lastPublishAt: 51_000 })

  const report = activity.report(activity.timesOf(1), clockAt(3_000, 53_000 + HOUR_MS))

  expect(report).toMatchObject({ idleMs: 2_000, lastPublishAt: 51_000 + HOUR_MS })
})

test.each([
  ['a restart', (activity) => activity.restart(0)],
  ['a deletion', (activity) => activity.onEvents([{ kind: 'queueDeleted', queue: { uid: 7 } }], A)],
])('the first use after %s is recorded, although the same queue was used last', (_, forget) => {
  const activity = new QueueActivity()
  activity.published(7, 100)
  forget(activity)

  activity.delivered(7, 200)
  activity.published(8, 300)

  expect(activity.timesOf(7)).toEqual({ sinceMs: 0, publishedMs: -1, deliveredMs: 200 })
})
