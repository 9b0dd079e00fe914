import { ManualTime } from '@warren/testkit/fakes'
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
