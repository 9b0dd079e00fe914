import { expect, test } from 'vitest'
import { contentOf } from '../../test-support/queue-fakes.ts'
import { QueueDeaths, SERIES_PAUSE_MS } from './queue-deaths.ts'

const METADATA = {
  queue: (_, name) => (name === 'q' ? { uid: 1 } : undefined),
  queueByUid: (uid) => uid === 1 || undefined,
}

function drop(deaths, event, atMs = 0) {
  const refusal = { cause: 'maxLength', outcome: 'drop', queue: { vhost: '/', name: 'q' }, ...event }
  deaths.refused(refusal, METADATA, { wallMs: () => atMs })
}

function receive(deaths, reason, ready = 0, atMs = 0) {
  const source = contentOf(reason === undefined ? {} : { 'x-last-death-reason': reason })
  deaths.received(1, { source, contentStart: 0 }, ready, atMs)
}

test('publishes that a length or storage limit drops are counted, and nacks and duplicates are not', () => {
  const deaths = new QueueDeaths()
  drop(deaths, { count: 2 })
  drop(deaths, { cause: 'storageLimit' })
  drop(deaths, { outcome: 'nack' })
  drop(deaths, { cause: 'duplicate' })

  expect(deaths.of(1).dropped.maxlen).toBe(3)
  expect(deaths.discards(0)).toMatchObject([
    { uid: 1, cause: 'maxLength', count: 2 },
    { uid: 1, cause: 'storageLimit', count: 1 },
  ])
})

test('a series of discards ends with a pause, but the counter continues', () => {
  const deaths = new QueueDeaths()
  drop(deaths, { count: 5 })
  expect(deaths.discards(SERIES_PAUSE_MS)).toHaveLength(1)
  const laterMs = SERIES_PAUSE_MS + 1
  expect(deaths.discards(laterMs)).toEqual([])

  drop(deaths, {}, laterMs)
  expect(deaths.discards(laterMs)).toMatchObject([{ count: 1, firstAtMs: laterMs }])
  expect(deaths.of(1).dropped.maxlen).toBe(6)
})

test('the drops of many other queues displace nothing, and deleted queues are forgotten', () => {
  const deaths = new QueueDeaths()
  drop(deaths, {})
  for (let uid = 2; uid < 5000; uid += 1) drop(deaths, { queue: { vhost: '/', name: 'deleted', uid } })

  expect(deaths.discards(0)[0]).toMatchObject({ uid: 1, count: 1 })
  expect(deaths.discards(0).length).toBeLessThanOrEqual(1024)
})

test.each([
  ['rejected', true],
  ['maxlen', true],
  ['delivery_limit', true],
  ['expired', false],
])('an arrival with the reason %s is a failure: %s', (reason, hasFailure) => {
  const deaths = new QueueDeaths()
  drop(deaths, { cause: 'consumerRejected' })
  receive(deaths, reason)

  expect(deaths.arrivalsOf(1)).toMatchObject({ count: 1, hasFailure })
  expect(deaths.discards(0)).toMatchObject([{ expiredArrivals: hasFailure ? 0 : 1 }])
})

test('a delayed message is no arrival, and growth is measured from the lowest length', () => {
  const deaths = new QueueDeaths()
  receive(deaths, undefined)
  expect(deaths.arrivalsOf(1)).toBeUndefined()

  for (const ready of [500, 0, 1]) receive(deaths, 'rejected', ready)
  expect(deaths.arrivalsOf(1)).toMatchObject({ count: 3, lowestReady: 0 })
})

function expireIn(deaths, queue, atMs) {
  const source = contentOf({ 'x-last-death-reason': 'expired', 'x-last-death-queue': queue })
  deaths.received(1, { source, contentStart: 0 }, 0, atMs)
}

test('a series of expired messages names their queues, until it has a failure or ends', () => {
  const deaths = new QueueDeaths()
  for (const [atMs, queue] of ['wait', 'work', 'work'].entries()) expireIn(deaths, queue, atMs)
  expect(deaths.expiredArrivals(SERIES_PAUSE_MS + 3)).toEqual([])
  const [series] = deaths.expiredArrivals(2)
  expect(series).toMatchObject({ uid: 1, count: 3, sources: ['wait', 'work'] })

  series.markAsFailure()
  expect(deaths.arrivalsOf(1).hasFailure).toBe(true)
  expect(deaths.expiredArrivals(2)).toEqual([])
})

test('a series keeps the names of its latest sixteen sources', () => {
  const deaths = new QueueDeaths()
  const names = Array.from({ length: 100 }, (_, at) => `q${at}`)
  for (const [atMs, queue] of names.entries()) expireIn(deaths, queue, atMs)
  expect(deaths.expiredArrivals(100)[0].sources).toEqual(names.slice(-16))
})
