import type { ProposeOutcome } from '@warren/cluster'
import { ManualTime } from '@warren/fakes'
import { fail, ok, present, type Result } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { LineLog, recordWith } from '../../../test-support/queue-fakes.ts'
import type { QueueError } from '../../queue-operations.ts'
import { conditionsOf, deletionResult, QueueDeletion } from './queue-deletion.ts'

type Outcome = Result<void, QueueError>

const DELETED: Outcome = ok(undefined)
const NOT_FOUND: Outcome = fail({ kind: 'notFound' })
const REFUSED: Outcome = fail({ kind: 'leaderDown' })
const UNANSWERED: Outcome = fail({ kind: 'unavailable', text: 'no majority' })

function open(isSwitchingOver = () => false) {
  const queue = { record: recordWith(), isClosed: false, consumerRegistry: { userCount: 0 } }
  const [time, log] = [new ManualTime(), new LineLog()]
  const proposals: ((outcome: Outcome) => void)[] = []
  const calls: unknown[] = []
  const deletion = new QueueDeletion(queue, {
    timers: time,
    log,
    isSwitchingOver,
    refresh: (done) => done(),
    deleteRecord: (_record, _cause, done) => proposals.push(done),
  })
  return {
    queue,
    time,
    log,
    deletion,
    proposals,
    calls,
    /** A callback that records its name and its arguments in `calls`. */
    callback:
      (name: string) =>
      (...results: unknown[]) =>
        calls.push([name, ...results]),
    answer: (outcome: Outcome) => present(proposals.shift())(outcome),
  }
}

describe('a deletion (DELETE-2)', () => {
  test.each([
    ['is refused', 'unused', REFUSED, false],
    ['is unconditional and unanswered', 'wanted', UNANSWERED, false],
    ['is unanswered after the queue has closed', 'unused', UNANSWERED, true],
  ] as const)('that %s ends with its first attempt', (_name, cause, outcome, isClosed) => {
    const { queue, time, deletion, calls, callback, answer } = open()
    deletion.begin(cause, callback('answered'), callback('ended'))
    queue.isClosed = isClosed
    answer(outcome)
    expect(calls).toEqual([
      ['answered', outcome],
      ['ended', outcome],
    ])
    expect([deletion.isUnderWay, time.pendingTimers]).toEqual([false, 0])
  })

  test('that is conditional and unanswered is repeated, and resumes a waiting request once', () => {
    const { time, deletion, calls, callback, answer } = open()
    deletion.begin('unused', callback('answered'), callback('ended'))
    expect(deletion.delays(callback('first again'), callback('first failed'))).toBe(true)
    answer(UNANSWERED)
    expect(deletion.delays(callback('second again'), callback('second failed'))).toBe(true)
    time.advance(1000)
    answer(DELETED)
    expect(calls).toEqual([
      ['answered', UNANSWERED],
      ['first again'],
      ['second failed', fail({ kind: 'unavailable', text: 'the queue is being deleted' })],
      ['ended', DELETED],
    ])
  })

  test('is neither repeated nor delays a request once the queue has closed', () => {
    const { queue, time, deletion, proposals, callback, answer } = open()
    deletion.begin('unused', () => {})
    answer(UNANSWERED)
    queue.isClosed = true
    time.advance(1000)
    expect([proposals.length, deletion.delays(callback('again'), callback('failed'))]).toEqual([0, false])
  })
})

test.each([
  ['is logged', DELETED, true, [['info', 'queue expired', { vhost: '/', queue: 'q' }]], []],
  ['that is refused is reported to the queue', REFUSED, false, [], [['failed']]],
  ['that is refused after the queue has closed is ignored', REFUSED, true, [], []],
])('an expiry %s, and is proposed once', (_name, outcome, isClosed, lines, expected) => {
  const { queue, log, deletion, proposals, calls, callback, answer } = open()
  deletion.expired(callback('failed'))
  deletion.expired(callback('repeated'))
  queue.isClosed = isClosed
  answer(outcome)
  expect([log.lines, calls, proposals]).toEqual([lines, expected, []])
})

describe('an auto-delete queue without consumers', () => {
  test('proposes its deletion once, and answers each cancel', () => {
    const { deletion, proposals, calls, callback, answer, time } = open()
    deletion.abandoned(callback('first'))
    deletion.abandoned(callback('second'))
    answer(DELETED)
    expect([calls, proposals, time.pendingTimers]).toEqual([[['second'], ['first']], [], 0])
  })

  test('is neither deleted nor tried again once a switchover disconnects the clients (SITE-8)', () => {
    let isPaused = false
    const { deletion, proposals, answer, time } = open(() => isPaused)
    deletion.abandoned(() => {})
    isPaused = true
    answer(NOT_FOUND)
    deletion.abandoned(() => {})

    expect(proposals).toEqual([])
    expect(time.pendingTimers).toBe(0)
  })

  test('retries a refused deletion every 5 s until it has closed', () => {
    const { queue, time, log, deletion, proposals, calls, callback, answer } = open()
    deletion.abandoned(() => {})
    answer(REFUSED)
    time.advance(5000)
    queue.isClosed = true
    answer(REFUSED)
    deletion.abandoned(callback('cancelled'))
    expect([calls, proposals, time.pendingTimers]).toEqual([[['cancelled']], [], 0])
    const fields = { vhost: '/', queue: 'q', reason: 'leaderDown' }
    expect(log.lines).toEqual([['warn', 'cannot delete auto-delete queue: retrying', fields]])
  })
})

test.each([
  [ok({ kind: 'queueDeleted', changed: true }), true, DELETED],
  [ok({ kind: 'queueDeleted', changed: false }), true, NOT_FOUND],
  [fail({ kind: 'notFound' }), false, NOT_FOUND],
  [fail({ kind: 'noSuchVhost' }), false, NOT_FOUND],
  [fail({ kind: 'outcomeUnknown' }), true, DELETED],
  [fail({ kind: 'outcomeUnknown' }), false, REFUSED],
  [fail({ kind: 'staleEpoch' }), true, REFUSED],
  [UNANSWERED, true, UNANSWERED],
])('the outcome %j (queue closed here: %s) is answered with %j', (outcome, isGone, result) => {
  expect(deletionResult(outcome as ProposeOutcome, isGone)).toEqual(result)
})

test.each([
  ['wanted', 500, {}],
  ['unused', 500, { epoch: 3 }],
  ['expired', 500, { epoch: 3, unusedMs: 500 }],
  ['expired', undefined, { epoch: 3 }],
] as const)(
  'a deletion that is %s, with x-expires %s, has the conditions %j (DELETE-1)',
  (cause, expiresMs, expected) => {
    expect(conditionsOf(recordWith({ epoch: 3, settings: { expiresMs } }), cause)).toStrictEqual(expected)
  },
)
