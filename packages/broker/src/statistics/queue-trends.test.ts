import type { QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import type { ConsumerFacts, QueueStatistics } from '../queue-operations.ts'
import { IDLE_STATISTICS } from '../queues/leader/pump/queue-statistics.ts'
import { QueueTrends } from './queue-trends.ts'

const UID = 7 as QueueUid

const watched = (numbersAt: (second: number) => Partial<QueueStatistics>, seconds: number) =>
  watchedQueue(numbersAt, seconds).trend

function watchedQueue(numbersAt: (second: number) => Partial<QueueStatistics>, seconds: number) {
  const trends = new QueueTrends()
  for (let second = 0; second < seconds; second += 1) {
    const numbers = { ...IDLE_STATISTICS, ...numbersAt(second) }
    const consumer = { channelName: 'c (1)', user: 'anna' } as ConsumerFacts // The only fields that are looked at.
    const queue = {
      uid: UID,
      numbers: () => numbers,
      consumers: (done: (result: { ok: boolean; value: readonly ConsumerFacts[] }) => void) =>
        done({ ok: true, value: [consumer] }),
    }
    trends.sample([queue], second * 1000)
  }
  return { trend: trends.of(UID), recent: trends.recent(UID) }
}

test('rates are those of the last minutes', () => {
  const trend = watched(
    (second) => ({ published: second * 50, acknowledged: second * 20, messagesReady: second * 30 }),
    600,
  )
  expect(trend?.published).toBeCloseTo(50, 1)
  expect(trend?.acknowledged).toBeCloseTo(20, 1)
  expect(trend?.growth).toBeCloseTo(30, 1)
  expect(trend?.publishedHourly).toBeCloseTo(50, 1)
  expect(trend?.burstMs).toBeUndefined()
})

test('a queue is stuck for as long as nothing comes back that is out', () => {
  const trend = watched(
    (second) => ({ acknowledged: Math.min(second, 100), messagesUnacknowledged: 5, consumers: 1 }),
    400,
  )
  expect(Math.abs((trend?.stuckMs ?? 0) - 295_000)).toBeLessThanOrEqual(10_000)
  expect(watched(() => ({ consumers: 1 }), 400)?.stuckMs).toBe(0)
})

test('a burst lasts from the last look before it until the mean of a minute is down again', () => {
  const published = (second: number): number => second + 100 * Math.min(Math.max(0, second - 7_200), 120)
  expect(watched((second) => ({ published: published(second) }), 7_200)?.burstMs).toBeUndefined()
  const during = watched((second) => ({ published: published(second) }), 7_340)
  expect(Math.abs((during?.burstMs ?? 0) - 144_000)).toBeLessThanOrEqual(5_000)
  expect(watched((second) => ({ published: published(second) }), 7_800)?.burstMs).toBeUndefined()
})

test('who consumed last is remembered', () => {
  const trend = watched((second) => ({ consumers: second < 100 ? 1 : 0, messagesReady: 1 }), 200)
  expect(trend?.deserted).toMatchObject({ channelName: 'c (1)', user: 'anna' })
  expect(Math.abs((trend?.deserted?.forMs ?? 0) - 105_000)).toBeLessThanOrEqual(10_000)
})

test('a queue that nobody uses takes no room', () => {
  expect(watched(() => ({}), 100)).toBeUndefined()
})

test('the rates of a queue that has been watched for a short while are not taken for those of a minute', () => {
  const { recent } = watchedQueue((second) => ({ published: second * 50 }), 25)
  expect(recent).toEqual({ publish: 50, deliver_get: 0, ack: 0, redeliver: 0 })
  expect(watchedQueue((second) => ({ published: second * 50 }), 9).recent).toBeUndefined()
})

test('the latest rates follow a change at once, while the means lag behind', () => {
  const trend = watched((second) => ({ published: second * 50, acknowledged: Math.max(0, second - 280) * 80 }), 300)
  expect(trend?.latest).toMatchObject({ published: 50, acknowledged: 80 })
  expect(trend?.acknowledged).toBeLessThan(50)
})

/** A queue that was first sampled at second 100 with the given numbers. */
function sampledQueue(first: Partial<QueueStatistics>) {
  const trends = new QueueTrends()
  const numbers = { ...IDLE_STATISTICS, ...first }
  const value = [{ channelName: 'c (1)', user: 'anna' }]
  const queue = { uid: 1, numbers: () => ({ ...numbers }), consumers: (done) => done({ ok: true, value }) }
  let nowMs = 99_000
  const pass = (seconds: number, awake = [queue]) => {
    for (let second = 0; second < seconds; second += 1) {
      nowMs += 1_000
      trends.sample(awake, nowMs)
    }
  }
  pass(1)
  return { trends, numbers, queue, pass }
}

test('deliveries include gets, and growth includes unacknowledged and delayed messages', () => {
  const { trends, numbers, pass } = sampledQueue({
    consumers: 1,
    delivered: 10,
    got: 10,
    redelivered: 10,
    messagesReady: 10,
  })

  Object.assign(numbers, { delivered: 30, got: 40, redelivered: 20, messagesUnacknowledged: 20, messagesDelayed: 40 })
  pass(10)

  expect(trends.of(1).latest).toMatchObject({ delivered: 5, redelivered: 1, growth: 6 })
  expect(trends.of(1)).toMatchObject({ watchedMs: 10_000, stuckMs: 0, burstMs: undefined, deserted: undefined })
})

test('a queue is sampled when it becomes dormant', () => {
  const { trends, numbers, queue, pass } = sampledQueue({ consumers: 1 })
  Object.assign(numbers, { consumers: 0, published: 10 })
  pass(5)

  trends.suspend(queue)

  expect(trends.of(1)).toMatchObject({
    latest: { published: 2 },
    watchedMs: 5_000,
    burstMs: undefined,
    deserted: { user: 'anna' },
  })
})

test('a dormant queue is sampled every ten seconds, and its bursts are detected', () => {
  const { trends, queue, pass } = sampledQueue({ published: 5 })
  trends.suspend(queue)
  pass(9, [])
  expect(trends.of(1).latest).toBeUndefined()
  pass(591, [])

  for (let count = 0; count < 20; count += 1) trends.appended(1)
  pass(10, [])

  expect(trends.of(1)).toMatchObject({ latest: { published: 2, growth: 2 }, burstMs: 10_000 })
})

test('the first sample after waking includes the messages that arrived while the queue was dormant', () => {
  const { trends, numbers, queue, pass } = sampledQueue({ published: 5 })
  trends.suspend(queue)
  for (let count = 0; count < 20; count += 1) trends.appended(1)
  Object.assign(numbers, { published: 25, messagesReady: 20 })

  trends.resume(queue)
  Object.assign(numbers, { published: 35, messagesReady: 30 })
  pass(10)

  expect(trends.of(1).latest).toMatchObject({ published: 3, growth: 3 })
})

test('the first message of a dormant queue starts its trend', () => {
  const { trends } = sampledQueue({})

  trends.appended(1)

  expect(trends.of(1)?.watchedMs).toBe(0)
})

test.each(['awake', 'dormant'])('a queue that is forgotten while %s has no trend', (state) => {
  const { trends, queue } = sampledQueue({ published: 5 })
  if (state === 'dormant') trends.suspend(queue)

  trends.forget(1)

  expect(trends.of(1)).toBeUndefined()
})
