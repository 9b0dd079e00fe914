import { ok } from '@warren/kernel'
import { afterEach, expect, test, vi } from 'vitest'
import { groupLags } from './group-actions.ts'

afterEach(() => void vi.useRealTimers())

test('a stream that does not respond is left out of the lags of all streams', async () => {
  vi.useFakeTimers()
  const groups = [{ name: 'g', position: 1, lag: 0, missed: 0, members: [] }]
  const request = ({ record }, _request, done) => record.name === 'healthy' && done(ok({ groups }))
  const streams = { queue: (record) => ({ kind: 'stream', record }), streamGroups: { request } }
  const records = ['stalled', 'healthy'].map((name) => ({ vhost: '/', name }))
  const lags = groupLags({ app: { metadata: { exchanges: () => [] }, streams } }, records)
  await vi.advanceTimersByTimeAsync(5_000)
  expect(await lags).toMatchObject([{ stream: 'healthy', group: 'g' }])
})
