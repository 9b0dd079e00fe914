import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { A, B, recordWith } from '../../../../test-support/queue-fakes.ts'
import { SyncSetChanges } from '../sync-set-changes.ts'
import { DROPPED_MAX, SyncSetProposals, UNDER_WAY_MAX } from './sync-set-proposals.ts'

/** A mirror has timed out in `waitingCount` more queues than may propose its removal at once. */
function timedOut(waitingCount = 3) {
  const time = new ManualTime()
  const sent = []
  const { propose } = new SyncSetProposals(({ uid }, done) => sent.push({ uid, done }), time)
  const record = recordWith({ mirrors: [B], syncSet: [A, B] })
  const changesOf = (_, uid) => new SyncSetChanges({ uid, record }, propose, () => {})
  const queues = Array.from({ length: UNDER_WAY_MAX + waitingCount }, changesOf)
  for (const queue of queues) queue.review(B, {}, { mayStay: false })
  const sentLater = () => sent.slice(UNDER_WAY_MAX).map(({ uid }) => uid - UNDER_WAY_MAX)
  return { time, sent, sentLater, waiting: queues.slice(UNDER_WAY_MAX) }
}

test('SYNCLIMIT-1: each outcome lets the next change proceed', () => {
  const { sent, sentLater } = timedOut()
  expect(sentLater()).toEqual([])

  sent[0].done('done')
  sent[1].done('unknown')
  expect(sentLater()).toEqual([0, 1])
})

test('SYNCLIMIT-2: a removal is dropped once its mirror has recovered, or its queue has closed', () => {
  const { sent, sentLater, waiting } = timedOut()
  waiting[0].review(B, {}, { mayStay: true })
  waiting[1].close()
  sent[0].done('done')

  expect(sentLater()).toEqual([2])
  expect(waiting[0].isPending).toBe(false)
})

test('SYNCLIMIT-2: many removals are dropped over several turns', () => {
  const { time, sent, sentLater, waiting } = timedOut(DROPPED_MAX + 2)
  for (const queue of waiting.slice(0, -1)) queue.close()
  sent[0].done('done')
  sent[1].done('done')
  expect(waiting.filter(({ isPending }) => isPending)).toHaveLength(2)

  time.step()
  expect(sentLater()).toEqual([DROPPED_MAX + 1])
})
