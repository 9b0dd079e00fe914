import { DiskFullError, SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { DiskWatch } from './disk-watch.ts'

function watched(disk = {}) {
  const time = { ms: 0 }
  return { time, watch: new DiskWatch(disk, { nowMs: () => time.ms }, SILENT_LOG) }
}

test('neither the size of a write nor a stall of the event loop counts against the disk', () => {
  const { time, watch } = watched()
  const done = vi.fn()
  const finish = watch.begin('write', 100_000_000, done)
  time.ms = 5_000
  expect(watch.sample(2_500).pendingMs).toBe(500)

  const error = new Error('EIO')
  finish(error)
  expect(done).toHaveBeenCalledExactlyOnceWith(error)
  expect(watch.sample(0)).toMatchObject({ pendingMs: undefined, finishedMs: 500, syncMs: 5_000 })
})

test('a probe on a full disk is neither a hang nor a finished write, and does not fail the stop', async () => {
  const { time, watch } = watched({ open: () => Promise.reject(new DiskFullError('full')) })
  time.ms = 100
  watch.probe()
  await watch.close()
  expect(watch.sample(0)).toMatchObject({ pendingMs: undefined, writtenAtMs: 0 })
})

test('a hung disk gets only one probe', () => {
  const open = vi.fn(() => new Promise(() => {}))
  const { watch } = watched({ open })
  watch.probe()
  watch.probe()
  expect(open).toHaveBeenCalledOnce()
})

test.each([
  ['EROFS', 'probe: EROFS'],
  ['ENOSPC', undefined],
  ['EMFILE', undefined],
])('after a probe has failed with %s, the write failure is %s until a write succeeds', async (code, expected) => {
  const error = new Error(`probe: ${code}`, { cause: Object.assign(new Error(code), { code }) })
  const { watch } = watched({ open: () => Promise.reject(error) })
  watch.probe()
  await watch.close()
  expect(watch.sample(0).writeFailure).toBe(expected)

  watch.begin('write', 1, () => {})(undefined)
  expect(watch.sample(0).writeFailure).toBeUndefined()
})
