import { Turn } from '@warren/broker'
import { ManualTime } from '@warren/fakes'
import type { FlowGate } from '@warren/resources'
import { expect, test } from 'vitest'
import { ConfirmTracker } from './confirm-tracker.ts'

const SPAN_MAX = 500_000

function start(count = 0) {
  const turn = new Turn(new ManualTime())
  const announced: string[] = []
  const gates: FlowGate[] = []
  const sink = {
    confirmed: (seqNo: number, isMultiple: boolean) => announced.push(`ack ${isMultiple ? 'up to ' : ''}${seqNo}`),
    rejected: (seqNo: number, limit?: string) => announced.push(`nack ${seqNo}${limit ? `: ${limit}` : ''}`),
  }
  const tracker = new ConfirmTracker(turn, sink, { waitAtGate: (gate) => gates.push(gate), record() {} })
  let seqNo = 0
  const publish = (more: number) => {
    for (let n = 0; n < more; n += 1) tracker.expect(++seqNo, 1)
  }
  const endTurn = () => {
    turn.run()
    return announced.splice(0)
  }
  publish(count)
  return { tracker, gates, publish, endTurn }
}

test('a publish counts as unconfirmed until it is announced', () => {
  const { tracker, endTurn } = start(4)
  const counts = () => [tracker.publishedCount, tracker.confirmedCount, tracker.unconfirmedCount]
  for (const seqNo of [1, 3]) tracker.partDone(seqNo)
  expect(counts()).toEqual([4, 0, 4])
  expect([endTurn(), counts()]).toEqual([
    ['ack 1', 'ack 3'],
    [4, 2, 2],
  ])
})

test('a nacked publish does not count as confirmed', () => {
  const { tracker, endTurn } = start(3)
  tracker.partDone(1)
  tracker.partFailed(2, { cause: 'leaderUnreachable' })
  tracker.partDone(3)
  endTurn()
  expect(tracker.confirmedCount).toBe(2)
  expect(tracker.nackedCount).toBe(1)
})

test('a failure is not attributed to a later publish (CONFIRM-1)', () => {
  const { tracker, publish, endTurn } = start(1)
  tracker.partFailed(1, { cause: 'leaderUnreachable' })
  for (let seqNo = 2; seqNo <= 40; seqNo += 1) {
    publish(1)
    tracker.partDone(seqNo)
  }
  expect(endTurn()).toEqual(['nack 1', 'ack up to 40'])
})

test('publishes that were announced early are not announced again after many more (CONFIRM-2)', () => {
  const { tracker, publish, endTurn } = start(3)
  tracker.partFailed(2, { cause: 'leaderUnreachable' })
  tracker.partDone(3)
  expect(endTurn()).toEqual(['nack 2', 'ack 3'])
  publish(100)
  tracker.partDone(1)
  expect([endTurn(), tracker.unconfirmedCount]).toEqual([['ack 1'], 100])
  for (let seqNo = 4; seqNo < 103; seqNo += 1) tracker.partDone(seqNo)
  tracker.partFailed(103, { cause: 'leaderUnreachable' })
  expect(endTurn()).toEqual(['nack 103', 'ack up to 102'])
})

test('any number of publishes can be outstanding, however many have settled before', () => {
  const { tracker, publish, endTurn } = start(10)
  for (let seqNo = 1; seqNo <= 10; seqNo += 1) tracker.partDone(seqNo)
  publish(100)
  for (let seqNo = 11; seqNo <= 110; seqNo += 1) tracker.partDone(seqNo)
  expect(endTurn()).toEqual(['ack up to 110'])
})

test('closing announces what has settled, and nothing after that', () => {
  const { tracker, endTurn } = start(3)
  tracker.partDone(1)
  tracker.close()
  tracker.partDone(2)
  tracker.partFailed(3, { cause: 'leaderUnreachable' })
  expect([endTurn(), tracker.confirmedCount]).toEqual([['ack 1'], 1])
})

test('the publisher waits while 500,000 publishes follow the oldest unsettled one, each time that happens', () => {
  const { tracker, gates, publish, endTurn } = start(SPAN_MAX - 1)
  const shut = () => gates.map(({ isShut }) => isShut)
  const settle = (seqNo: number) => {
    tracker.partDone(seqNo)
    endTurn()
    return shut()
  }
  expect(shut()).toEqual([])
  publish(2)
  expect([shut(), settle(1), settle(2)]).toEqual([[true], [true], [false]])
  publish(1)
  expect(shut()).toEqual([false, true])
  tracker.close()
  expect(shut()).toEqual([false, false])
})

test('publishes that settle out of order leave the publisher waiting for the oldest one', () => {
  const { tracker, gates, endTurn } = start(SPAN_MAX)

  for (const seqNo of [2, 3]) tracker.partDone(seqNo)
  expect(endTurn()).toEqual(['ack 2', 'ack 3'])
  expect(gates.map(({ isShut }) => isShut)).toEqual([true])

  tracker.partDone(1)
  endTurn()
  expect(gates.map(({ isShut }) => isShut)).toEqual([false])
})

test('publishes are announced up to the oldest unsettled one', () => {
  const { tracker, endTurn, gates } = start(4)

  for (const seqNo of [1, 2, 4]) tracker.partDone(seqNo)
  endTurn()

  expect(tracker.announcedUpTo).toBe(2)
  expect(gates).toEqual([])
})

test.each([
  [
    'in any order',
    [[[3, 'quota'], [2, 'quota'], [4, 'quota'], [1], [5]]],
    [undefined, 'quota', 'quota', 'quota', undefined],
  ],
  ['in separate turns', [[[1, 'quota']], [[3, 'quota'], [2]]], ['quota', undefined, 'quota']],
])('a nack names a limit only if its publish has exceeded it, for failures %s', (_, turns, expected) => {
  const limits: unknown[] = []
  const rejected = (seqNo: number, limit?: string) => {
    limits[seqNo - 1] = limit
  }
  const tracker = new ConfirmTracker(new Turn(new ManualTime()), { rejected }, { record() {} })
  for (let seqNo = 1; seqNo <= 5; seqNo += 1) tracker.expect(seqNo, 1)

  for (const failures of turns) {
    for (const [seqNo, limit] of failures) tracker.partFailed(seqNo, { cause: 'storageLimit', limit })
    tracker.flush()
  }

  expect(limits).toEqual(expected)
})

test('each nack of a turn has the limit that its queue has named, or else the predicted one', () => {
  const { tracker, endTurn } = start(4)
  for (const seqNo of [3, 4]) tracker.explain(seqNo, 'predicted')

  tracker.partFailed(1, { cause: 'storageLimit', limit: 'vhost' })
  tracker.partFailed(2, { cause: 'leaderUnreachable' })
  tracker.partFailed(3, { cause: 'storageLimit', limit: 'user' })
  tracker.partFailed(4, { cause: 'leaderUnreachable' })

  expect(endTurn()).toEqual(['nack 1: vhost', 'nack 2', 'nack 3: user', 'nack 4: predicted'])
})
