import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { QueueTimes } from './queue-times.ts'

test('leases that end together are spread over time, and delay no deadline', () => {
  const time = new ManualTime({ startMs: 0 })
  const [deadlines, leases] = [[], []]
  const times = new QueueTimes(
    time,
    time,
    { units: 0, sliceUnits: 1 },
    {
      deadlineCame: (uid) => deadlines.push(uid),
      leaseEnded: (uid) => leases.push(uid),
    },
  )
  for (let uid = 1; uid <= 1_200; uid += 1) {
    times.setLease(uid, 1_000)
    times.setDeadline(uid, 1_010)
  }

  time.advance(1_020)
  expect(leases, 'the first round').toHaveLength(200)
  expect(deadlines).toHaveLength(1_200)

  time.advance(500)
  expect(new Set(leases).size).toBe(1_200)
})

test.each([
  ['its queue is forgotten', (times) => times.forget(1)],
  ['the node has stopped', (times) => times.stop()],
])('no deadline, lease or idle check fires after %s', (_, end) => {
  const time = new ManualTime({ startMs: 0 })
  const due = []
  const came = (uid) => due.push(uid)
  const times = new QueueTimes(
    time,
    time,
    { units: 0, sliceUnits: 1 },
    { deadlineCame: came, leaseEnded: came, idleCheckCame: came },
  )
  times.setDeadline(1, 30)
  times.setLease(1, 20)
  times.setIdleCheck(1, 10)

  end(times)
  time.advance(100)

  expect(due).toEqual([])
})

test('a deadline that uses up the slice leaves the next one to a later timer', () => {
  const [pending, due] = [[], []]
  const scheduler = { units: 0, sliceUnits: 1 }
  const timers = { after: (_ms, act) => void pending.push(act) }
  const times = new QueueTimes({ nowMs: () => 0 }, timers, scheduler, {
    deadlineCame(uid) {
      due.push(uid)
      scheduler.units += 1
    },
  })
  for (const uid of [1, 2]) times.setDeadline(uid, 0)

  pending.pop()()
  expect(due).toHaveLength(1)

  pending.pop()()
  expect(due).toHaveLength(2)
})
