import { expect, test } from 'vitest'
import { diskJson } from './node-json.ts'
import { Rates } from './rates.ts'

const NONE = { count: 0, bytes: 0, tookMs: 0 }

test('a write takes its mean since the start, and in the details that between the last two looks', () => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  const query = new URLSearchParams('unknown_rates=null')
  const look = (writes: typeof NONE) =>
    diskJson({ reads: NONE, writes, syncs: NONE }, 'a', (key, counters) => rates.of(key, counters, query))
  expect(look({ count: 10, bytes: 100, tookMs: 10 })).toMatchObject({
    io_write_count: 10,
    io_write_count_details: { rate: null },
    io_write_avg_time: 1,
    io_write_avg_time_details: { rate: null },
  })
  nowMs = 5_000
  expect(look({ count: 20, bytes: 600, tookMs: 60 })).toMatchObject({
    io_write_count_details: { rate: 2 },
    io_write_bytes: 600,
    io_write_bytes_details: { rate: 100 },
    io_write_avg_time: 3,
    io_write_avg_time_details: { rate: 5 },
    io_read_avg_time: 0,
    io_sync_count: 0,
    io_sync_avg_time_details: { rate: 0 },
  })
})
