import { ManualTime } from '@warren/testkit/fakes'
import { expect, test } from 'vitest'
import { RecurringRun } from './recurring-run.ts'

test('a failure stays visible during automatic retries, until one succeeds or an operator restarts the run', () => {
  const time = new ManualTime()
  const attempts = []
  const recurring = new RecurringRun({
    timers: time,
    clock: time,
    pauseMs: 5000,
    failed: () => undefined,
    begin(events) {
      attempts.push(events)
      return { stop() {} }
    },
  })
  expect(recurring.life).toEqual({ kind: 'starting' })
  expect(recurring.sinceMs).toBe(time.wallMs())

  attempts[0].interrupted('login refused')
  time.advance(5000)
  expect(attempts).toHaveLength(2)
  expect(recurring.life).toEqual({ kind: 'terminated', reason: 'login refused' })
  attempts[1].running('addresses')
  expect(recurring.life).toEqual({ kind: 'running', facts: 'addresses' })

  attempts[1].interrupted('connection lost')
  recurring.restart()
  expect(recurring.life).toEqual({ kind: 'starting' })
})
