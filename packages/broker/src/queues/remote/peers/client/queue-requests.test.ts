import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { QueueRequests } from './queue-requests.ts'

test('requests time out after a closed session and after an idle period, and leave no timer (PEERCLIENT-2)', () => {
  const time = new ManualTime()
  const requests = new QueueRequests(time, time)
  const errors = []
  const request = { failed: ({ kind }) => errors.push(kind) }
  requests.add(request, 2_000)
  requests.failAll({ kind: 'leaderDown' })

  for (let i = 0; i < 2; i += 1) {
    requests.add(request, 2_000)
    time.advance(5_000)
  }

  expect(errors).toEqual(['leaderDown', 'timeout', 'timeout'])
  expect(time.pendingTimers).toBe(0)
})

test('the stall of a supervised peer postpones only the requests that outlast it (SUPERVISED-1)', () => {
  const time = new ManualTime()
  const peer = { isStalled: true }
  const requests = new QueueRequests(time, time, 0, () => peer.isStalled)
  const failed = []
  requests.add({ failed: () => failed.push('get') }, 2_000)
  requests.add({ failed: () => failed.push('cancel') }, 2_000, false)

  time.advance(30_000)
  expect(failed).toEqual(['cancel'])
  peer.isStalled = false
  time.advance(2_000)
  expect(failed).toEqual(['cancel', 'get'])
})

test("this node's own stall does not count against a request", () => {
  const time = new ManualTime()
  let stalledMs = 0
  const requests = new QueueRequests({ nowMs: () => time.nowMs() + stalledMs }, time)
  const id = requests.add({ failed: () => {} }, 2_000)

  stalledMs = 30_000
  time.advance(1_000)
  expect(requests.take(id)).toBeDefined()
})
