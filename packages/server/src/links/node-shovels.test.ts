import { ManualTime } from '@warren/fakes'
import { fail, SILENT_LOG } from '@warren/kernel'
import { SHOVEL_PROGRESS } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { progressSaver } from './node-shovels.ts'

test('failed writes of progress are logged once a minute, and each is reported to its shovel', () => {
  const [time, warn, done] = [new ManualTime(), vi.fn(), vi.fn()]
  const save = progressSaver(
    { propose: (_, settled) => settled(fail({ kind: 'unavailable', text: 'no quorum' })) },
    Object.create(SILENT_LOG, { warn: { value: warn } }),
    time,
  )
  for (let second = 0; second < 100; second += 1) {
    save({ component: SHOVEL_PROGRESS, vhost: '/', name: `s${second}`, value: '{}' }, done)
    time.advance(1000)
  }
  expect(warn.mock.calls.map(([, { name }]) => name)).toEqual(['s0', 's60'])
  expect(done).toHaveBeenCalledTimes(100)
})
