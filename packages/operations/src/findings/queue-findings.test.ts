import { IDLE_STATISTICS, type LostMessages, type QueueStatistics, type QueueTrend } from '@warren/broker'
import type { LogIndex } from '@warren/kernel'
import { COMMIT_QUEUE, type QueueRecord } from '@warren/model'
import { expect, test } from 'vitest'
import { flowFindings } from './queue-findings.ts'

const TREND: Omit<QueueTrend, 'latest'> = {
  published: 0,
  acknowledged: 0,
  delivered: 0,
  redelivered: 0,
  growth: 0,
  publishedHourly: 0,
  burstMs: undefined,
  watchedMs: 3_600_000,
  stuckMs: 0,
  deserted: undefined,
}

function findings(
  numbers: Partial<QueueStatistics>,
  trend: Partial<QueueTrend>,
  {
    lacksConsumerCredit = false,
    isOneServed = false,
    messagesMax,
    lost = [],
    name = 'q',
    blockingQueues = [],
  }: {
    blockingQueues?: readonly string[]
    name?: string
    lacksConsumerCredit?: boolean
    isOneServed?: boolean
    messagesMax?: number
    lost?: readonly LostMessages[]
  } = {},
) {
  const record = { vhost: '/', name, settings: { messagesMax } } as unknown as QueueRecord // All that is looked at.
  const state = {
    record,
    numbers: { ...IDLE_STATISTICS, ...numbers },
    trend: { ...TREND, latest: { ...TREND, ...trend }, ...trend },
    lacksConsumerCredit,
    isOneServed,
    lost,
    blockingQueues,
  }
  return flowFindings(state, { wallMs: 1_000_000, isDeadLetterTarget: () => false, hasExpiringHead: () => false }).map(
    ({ type, since, facts }) => ({ type, since, facts }),
  )
}

test('nobody consumes: since when, and who was the last', () => {
  const deserted = { forMs: 60_000, channelName: 'c (1)', user: 'anna' }
  expect(findings({ messagesReady: 5 }, { deserted })).toEqual([
    {
      type: 'no_consumers',
      since: 940_000,
      facts: { messages_ready: 5, last_consumer: { channel: 'c (1)', user: 'anna' } },
    },
  ])
})

test('messages that a disk has lost are told first, until somebody forgets them', () => {
  const lost = [
    { first: 7 as LogIndex, count: 2, node: 'rabbit@a', file: 'f', offset: 1, foundMs: 500 },
    { first: 9 as LogIndex, count: 1, node: 'rabbit@a', file: 'f', offset: 9, foundMs: 400 },
  ]
  const damaged = { type: 'damaged', since: 400, facts: { messages: 3, nodes: ['rabbit@a'] } }
  expect(findings({ messagesReady: 5 }, {}, { lost })).toMatchObject([damaged, { type: 'no_consumers' }])
})

test('consumers that acknowledge nothing for a minute are stuck', () => {
  const numbers = { consumers: 1, messagesUnacknowledged: 10 }
  expect(findings(numbers, { stuckMs: 59_000 })).toMatchObject([{ type: 'steady' }])
  expect(findings(numbers, { stuckMs: 61_000 })).toMatchObject([{ type: 'stuck', since: 939_000 }])
})

test('messages that come back as often as they go out run in circles', () => {
  expect(findings({ consumers: 1 }, { delivered: 10, redelivered: 5 })).toMatchObject([{ type: 'redelivery_loop' }])
  expect(findings({ consumers: 1 }, { delivered: 10, redelivered: 4 })).toMatchObject([{ type: 'steady' }])
})

test('dead-lettered messages that wait for their target are reported', () => {
  expect(findings({ messagesDeadLettered: 3 }, {}, { blockingQueues: ['full', 'down'] })).toMatchObject([
    { type: 'dead_letters_blocked', facts: { messages: 3, blocked_by: ['down', 'full'], blocked_by_count: 2 } },
  ])
})

test('a burst says since when', () => {
  const trend = { published: 30, publishedHourly: 5, growth: 10 }
  const sinceOf = (burstMs: number) => Number(findings({ consumers: 1 }, { ...trend, burstMs })[0]?.since)
  expect(sinceOf(0) - sinceOf(40_000)).toBe(40_000)
})

test('consumers with full hands that acknowledge less than comes are too slow, and it is told how many would do', () => {
  const numbers = { consumers: 2, messagesReady: 100 }
  const trend = { published: 30, publishedHourly: 30, acknowledged: 20, growth: 10 }
  expect(findings(numbers, trend, { lacksConsumerCredit: true })).toMatchObject([
    { type: 'slow_consumers', facts: { consumers_needed: 3, ms_per_message: 100 } },
  ])
  expect(findings(numbers, { ...trend, publishedHourly: 5 }, { lacksConsumerCredit: true })).toMatchObject([
    { type: 'burst' },
    { type: 'slow_consumers' },
  ])
})

test('jobs of 700 ms that run ten at a time are acknowledged 700 ms after their delivery', () => {
  const numbers = { consumers: 1, messagesReady: 100, messagesUnacknowledged: 10 }
  const trend = { published: 30, publishedHourly: 30, acknowledged: 10 / 0.7, growth: 15 }
  expect(findings(numbers, trend, { lacksConsumerCredit: true })).toMatchObject([
    { type: 'slow_consumers', facts: { ms_until_ack: 700, messages_unacknowledged: 10, ms_per_message: 70 } },
  ])
})

test('slow consumers with a prefetch of 1 are distinguished from those with a larger prefetch', () => {
  const trend = { published: 30, publishedHourly: 30, acknowledged: 20, growth: 10 }
  const factsWith = (messagesUnacknowledged: number, isOneServed = false) =>
    findings({ consumers: 2, messagesReady: 100, messagesUnacknowledged }, trend, {
      lacksConsumerCredit: true,
      isOneServed,
    }).find(({ type }) => type === 'slow_consumers')?.facts
  const expected = [true, false].map((isOne) => ({ prefetch_is_one: isOne, one_at_a_time: isOne }))
  expect([factsWith(2), factsWith(20)]).toMatchObject(expected)
  expect([factsWith(1, true), factsWith(2, true)]).toMatchObject(expected)
})

test('of a queue with nothing wrong it is told when it will be empty, or full', () => {
  expect(findings({ consumers: 1, messagesReady: 600 }, { growth: -10 })).toMatchObject([
    { type: 'steady', facts: { empty_in_seconds: 60, full_in_seconds: null } },
  ])
  expect(findings({ consumers: 1, messagesReady: 600 }, { growth: 10 }, { messagesMax: 1000 })).toMatchObject([
    { type: 'steady', facts: { full_in_seconds: 40 } },
  ])
  expect(findings({ consumers: 3, messagesReady: 1 }, {}, { isOneServed: true })).toMatchObject([
    { type: 'single_active_consumer', facts: { waiting: 2 } },
  ])
})

test('what an exchange keeps for itself waits for its time, not for consumers', () => {
  expect(findings({ messagesReady: 5 }, {}, { name: 'amq.delayed.later' })).toMatchObject([{ type: 'steady' }])
})

test('findings report the latest rates, and end as soon as those contradict the mean', () => {
  const numbers = { consumers: 2, messagesReady: 600 }
  const mean = { published: 12, publishedHourly: 30, acknowledged: 8, growth: 4 }
  const latest = { published: 30, acknowledged: 20, delivered: 20, redelivered: 0, growth: 10 }
  expect(findings(numbers, { ...mean, latest }, { lacksConsumerCredit: true })).toMatchObject([
    { type: 'slow_consumers', facts: { published_per_second: 30, acknowledged_per_second: 20, ms_per_message: 100 } },
  ])
  expect(
    findings(numbers, { ...mean, latest: { ...latest, published: 0, growth: -20 } }, { lacksConsumerCredit: true }),
  ).toMatchObject([{ type: 'steady', facts: { empty_in_seconds: 30 } }])
  expect(findings(numbers, { latest }, { messagesMax: 1000 })).toMatchObject([{ facts: { full_in_seconds: null } }])
  expect(findings(numbers, { latest: undefined })).toMatchObject([{ type: 'steady', facts: { measured: false } }])
})

test('consumers on standby do not count towards the time per message', () => {
  const trend = { published: 30, publishedHourly: 30, acknowledged: 20, growth: 10 }
  expect(
    findings({ consumers: 4, messagesReady: 9 }, trend, { lacksConsumerCredit: true, isOneServed: true }),
  ).toMatchObject([
    { type: 'single_active_consumer' },
    { type: 'slow_consumers', facts: { consumers: 1, ms_per_message: 50 } },
  ])
})

test.each([0, 2])('the rate limit alone explains the backlog of a queue with %i consumers', (consumers) => {
  const findingsAt = (published) => {
    const rates = { ...TREND, published, acknowledged: 2, growth: published - 2 }
    const record = { vhost: '/', name: 'q', settings: { deliveryRate: { perSecond: 2, burst: 1 } } }
    const numbers = { ...IDLE_STATISTICS, messagesReady: 30, consumers }
    const trend = { ...rates, publishedHourly: published, latest: rates }
    return flowFindings({ record, numbers, trend, lost: [], lacksConsumerCredit: true, isRateLimited: true }, {})
  }
  expect(findingsAt(1)).toMatchObject([{ type: 'rate_limited', facts: { limit_per_second: 2, empty_in_seconds: 30 } }])
  expect(findingsAt(5)).toMatchObject([{ type: 'rate_limited', facts: { empty_in_seconds: null } }])
})

/** The findings of a queue with 30 ready messages, no consumers and no trend, unless `state` has one. */
function findingsOfBacklog(record: object, state: object = {}) {
  const numbers = { ...IDLE_STATISTICS, messagesReady: 30 }
  const context = { wallMs: 0, isDeadLetterTarget: () => false, hasExpiringHead: () => false }
  return flowFindings(
    { record: { vhost: '/', name: 'q', settings: {}, ...record }, numbers, lost: [], ...state },
    context,
  )
}

test.each([
  ['amq.transactions.x', { isBlocked: true }, 'commits_blocked'],
  ['amq.transactions.x', { isOverdue: true }, 'old_transaction'],
  [COMMIT_QUEUE, { isOverdue: true }, 'steady'],
])('%s with the transactions %j is diagnosed as %s', (name, transactions, type) => {
  expect(findingsOfBacklog({ name }, { transactions })).toMatchObject([{ type }])
})

test.each([{ deliveryRate: { perSecond: 2 } }, { deadLetterExchange: 'dlx' }])(
  'the setting %j alone does not explain a backlog',
  (settings) => {
    expect(findingsOfBacklog({ settings })).toMatchObject([{ type: 'no_consumers', severity: 'warning' }])
  },
)

test.each([
  [{ published_per_second: null, empty_in_seconds: 15 }, undefined],
  [
    { published_per_second: 2, empty_in_seconds: null },
    { ...TREND, published: 2 },
  ],
])('a queue that is limited to 2 messages a second reports %j', (facts, trend) => {
  expect(
    findingsOfBacklog({ settings: { deliveryRate: { perSecond: 2 } } }, { isRateLimited: true, trend }),
  ).toMatchObject([{ facts }])
})

const LOOPING = { delivered: 0.1, redelivered: 0.1 }
const BURST = { published: 30, publishedHourly: 10, growth: 1 }

test.each([
  [{ stuckMs: 60_000 }, 'stuck'],
  [LOOPING, 'redelivery_loop'],
  [{ ...LOOPING, latest: { delivered: 0 } }, 'steady'],
  [{ latest: LOOPING }, 'steady'],
  [{ ...BURST, watchedMs: 600_000 }, 'burst'],
  [{ ...BURST, watchedMs: 599_999 }, 'slow_consumers'],
  [{ ...BURST, latest: { ...BURST, published: 29 } }, 'slow_consumers'],
  [{ growth: 1, watchedMs: 30_000 }, 'slow_consumers'],
  [{ growth: 1, watchedMs: 29_999 }, 'steady'],
  [{ growth: 0.1 }, 'steady'],
  [{ growth: 1, latest: { ...TREND, growth: 0 } }, 'steady'],
])('the main finding for the trend %j is %s', (trend, type) => {
  expect(findings({ consumers: 1 }, trend, { lacksConsumerCredit: true })[0].type).toBe(type)
})

test.each([
  [2, 1, 'single_active_consumer'],
  [1, 1, 'steady'],
  [2, 0, 'steady'],
])('one active of %i consumers with %i ready messages is diagnosed as %s', (consumers, messagesReady, type) => {
  expect(findings({ consumers, messagesReady }, {}, { isOneServed: true })).toMatchObject([{ type }])
})

test('figures that cannot be estimated are null', () => {
  expect(findings({ consumers: 1 }, BURST, { lacksConsumerCredit: true })).toMatchObject([
    { type: 'burst', since: null },
    { facts: { consumers_needed: null, ms_per_message: null, ms_until_ack: null } },
  ])
})

test('a queue without consumers has no slow consumers', () => {
  expect(findings({ messagesReady: 1 }, { growth: 1 }, { lacksConsumerCredit: true })).toMatchObject([
    { type: 'no_consumers' },
  ])
})

test.each([
  [0, { growth: -1 }, 10],
  [5, { growth: -0.1 }, 10],
  [5, { growth: 1 }, undefined],
  [5, { growth: 0.1, latest: { ...TREND, growth: 5 } }, 10],
  [5, { growth: 1, latest: { ...TREND, growth: 0.1 } }, 10],
])('%i messages with the trend %j and the limit %s give no forecast', (messagesReady, trend, messagesMax) => {
  expect(findings({ consumers: 1, messagesReady }, trend, { messagesMax })).toMatchObject([
    { facts: { empty_in_seconds: null, full_in_seconds: null } },
  ])
})

test.each([
  ['jms.subscription.Shovel eu%2eorders 17-420.Shovel eu%2eorders receiver 1', true],
  ['jms.subscription.bridge.Shovel orders receiver 1', undefined],
  ['jms.subscription.Shovel orders 1-2.Shovel orders 1-2 receiver 1', undefined],
])('the unused subscription %s was abandoned by a shovel: %s', (name, expected) => {
  const [{ type, facts }] = findings({ messagesReady: 5 }, {}, { name })
  expect(type).toBe('no_consumers')
  expect(facts.abandoned_by_shovel).toBe(expected)
})

const OWN_EXCHANGE = { deadLetterExchange: 'dlx' }
const EXPIRED = { hasFailure: false }

test.each([
  ['ten failures', true, {}],
  ['nine failures', false, { arrivals: { count: 9 } }],
  ['failures that ended five minutes ago', false, { arrivals: { lastAtMs: -300_001 } }],
  ['failures that a job takes as fast', false, { arrivals: { count: 500, lowestReady: 95 } }],
  ['failures and a consumer', false, { numbers: { consumers: 1 } }],
  ['failures after an earlier delivery', true, { numbers: { delivered: 1, acknowledged: 1 }, settings: OWN_EXCHANGE }],
  ['failures in a wait queue', false, { settings: { ...OWN_EXCHANGE, messageTtlMs: 1 }, passesOn: true }],
  ['the messages of a delay queue', false, { arrivals: EXPIRED }],
  ['the retries of a work queue', false, { arrivals: EXPIRED, settings: OWN_EXCHANGE, passesOn: true }],
  ['expired messages at the end of a dead-letter route', true, { arrivals: EXPIRED, settings: OWN_EXCHANGE }],
])('a queue that has received %s is a growing dead-letter queue: %s', (_, isGrowing, queue) => {
  const state = {
    record: { vhost: '/', name: 'q', settings: { ...queue.settings } },
    numbers: { ...IDLE_STATISTICS, messagesReady: 100, ...queue.numbers },
    lost: [],
    deadLetterArrivals: { firstAtMs: 0, lastAtMs: 0, count: 10, hasFailure: true, lowestReady: 90, ...queue.arrivals },
  }
  const leadsToQueue = () => queue.passesOn === true
  const context = { wallMs: 0, leadsToQueue, isDeadLetterTarget: () => true, hasExpiringHead: () => false }
  expect(flowFindings(state, context).some(({ type }) => type === 'dead_letters_growing')).toBe(isGrowing)
})
