import { expect, test } from 'vitest'
import { ManualTime } from './manual-time.ts'

test('timers fire by due time, then in the order in which they were set, unless they are cancelled', () => {
  const time = new ManualTime({ startMs: 0 })
  const fired: string[] = []
  const set = (name: string, delayMs: number) => time.after(delayMs, () => fired.push(`${name} ${time.nowMs()}`))
  set('late', 30)
  set('first', 10)
  set('cancelled', 10).cancel()
  set('second', 10)
  time.advance(20)
  expect(fired).toEqual(['first 10', 'second 10'])
  expect([time.nowMs(), time.pendingTimers]).toEqual([20, 1])
  time.skip(100)
  time.advance(0)
  expect(fired.at(-1)).toBe('late 120')
})

test.each([false, true])('advance runs a callback of soon only if soonIsTimer (%s)', (soonIsTimer) => {
  const time = new ManualTime({ soonIsTimer })
  let calls = 0
  time.soon(() => (calls += 1))
  time.advance(1)
  expect(calls).toBe(soonIsTimer ? 1 : 0)
  time.step()
  expect(calls).toBe(1)
})

test('until fires timers for a promise, and fails for one that no timer settles', async () => {
  const time = new ManualTime({ startMs: 0 })
  await time.until(new Promise<void>((resolve) => time.after(5_000, resolve)))
  expect(time.nowMs()).toBe(5_000)
  await expect(time.until(new Promise(() => {}))).rejects.toThrow('no timer is left')
})
