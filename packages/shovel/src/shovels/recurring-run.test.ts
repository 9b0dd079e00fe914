import { ManualTime } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { RecurringRun, type RunEvents } from './recurring-run.ts'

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

test('the time of a failure stays until a retry has run for a while, or an operator restarts the run', () => {
  const time = new ManualTime()
  let events: RunEvents<string>
  const recurring = new RecurringRun({
    timers: time,
    clock: time,
    pauseMs: 5000,
    failed: () => undefined,
    begin(next) {
      events = next
      return { stop() {} }
    },
  })
  const retry = (runningMs?: number) => {
    time.advance(5000)
    if (runningMs !== undefined) events.running('addresses')
    time.advance(runningMs ?? 0)
    events.interrupted('refused')
  }
  const firstMs = time.wallMs()
  events.interrupted('refused')

  retry()
  expect(recurring.sinceMs, 'after a retry that did not connect').toBe(firstMs)
  retry(100)
  expect(recurring.sinceMs, 'after a retry that failed at once').toBe(firstMs)
  retry(60_000)
  expect(recurring.sinceMs, 'after a recovery').toBe(time.wallMs())

  time.advance(1000)
  recurring.restart()
  events.interrupted('refused')
  expect(recurring.sinceMs, 'after a restart').toBe(time.wallMs())
})

test('a restart by an operator restores the usual reconnect delay (RECONNECT-3)', () => {
  const time = new ManualTime()
  const attempts: RunEvents<string>[] = []
  const failed = vi.fn()
  const begin = (events: RunEvents<string>) => {
    attempts.push(events)
    return { stop() {} }
  }
  const recurring = new RecurringRun({ timers: time, clock: time, pauseMs: 5000, failed, begin })
  attempts[0].recovery.failedAttempts = 2
  attempts[0].interrupted('lost')
  expect(failed).toHaveBeenLastCalledWith(expect.stringContaining('retries in 20 s'), 20_000)

  recurring.restart()
  attempts[1].interrupted('lost')
  expect(failed).toHaveBeenLastCalledWith('lost', 5000)
})
