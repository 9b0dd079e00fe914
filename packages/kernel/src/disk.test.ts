import { expect, test } from 'vitest'
import { DiskFullError, retryWhileFull } from './disk.ts'

test('a change is retried after the wait for disk space', async () => {
  const events: string[] = []
  async function change() {
    events.push('change')
    if (events.length === 1) throw new DiskFullError()
  }

  await retryWhileFull({ waitForSpace: async () => void events.push('wait') }, change)

  expect(events).toEqual(['change', 'wait', 'change'])
})

test('any other disk error is not retried', async () => {
  const disk = { waitForSpace: () => Promise.reject(new Error('waited for space')) }

  await expect(retryWhileFull(disk, () => Promise.reject(new Error('EIO')))).rejects.toThrow('EIO')
})
