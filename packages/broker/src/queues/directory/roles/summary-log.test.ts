import { ManualTime } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { SummaryLog } from './summary-log.ts'

test('a burst of events is one line, and a later single event has its own', () => {
  const time = new ManualTime()
  const info = vi.fn()
  const log = new SummaryLog({ ...SILENT_LOG, info }, 'info', 'moved', time)
  for (let i = 0; i < 20; i += 1) {
    log.add({ queue: `q${i}` })
    time.advance(100)
  }
  time.advance(1000)
  log.add({ queue: 'single' })
  time.advance(1000)
  expect(info.mock.calls).toEqual([
    ['moved', { queue: 'q0', andOthers: 19 }],
    ['moved', { queue: 'single' }],
  ])
})

test('a flush logs the unfinished burst at once, and only once', () => {
  const time = new ManualTime()
  const info = vi.fn()
  const log = new SummaryLog({ ...SILENT_LOG, info }, 'info', 'moved', time)
  log.flush()
  for (const queue of ['a', 'b', 'c']) log.add({ queue })
  log.flush()
  expect(info.mock.calls).toEqual([['moved', { queue: 'a', andOthers: 2 }]])
  time.advance(20_000)
  expect(info).toHaveBeenCalledOnce()
})

test('a burst that does not end is logged after ten seconds, and flushing leaves no timer', () => {
  const time = new ManualTime()
  const info = vi.fn()
  const log = new SummaryLog({ ...SILENT_LOG, info }, 'info', 'moved', time)
  for (let i = 0; i < 102; i += 1) {
    if (i === 99) expect(info, 'after 9.9 seconds').not.toHaveBeenCalled()
    log.add({ queue: `q${i}` })
    time.advance(100)
  }
  expect(info).toHaveBeenCalledOnce()

  log.flush()
  expect(time.pendingTimers).toBe(0)
})
