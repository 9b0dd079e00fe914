import { expect, test } from 'vitest'
import { append, commit, keyOf, readAll, settled, TestStore } from '../../../test-support/streams/test-store.ts'

const START_MS = 1.6e12
const YEAR_MS = 365 * 86_400_000

/** Each row is a message and the error of the clock when it is written. The messages are 10 s apart, and share a batch. */
async function written(rows, settings = {}) {
  const time = { nowMs: 0, errorMs: 0 }
  const clock = { nowMs: () => time.nowMs, wallMs: () => START_MS + time.nowMs + time.errorMs }
  const site = new TestStore()
  const open = async () => {
    const store = await site.open({ clock })
    return { store, log: await store.openLog('1', { segmentBytes: 100_000, ...settings }) }
  }
  const first = await open()
  for (const [message, errorMs] of rows) {
    time.errorMs = errorMs
    append(first.log, [message])
    time.nowMs += 10_000
  }
  time.errorMs = 0
  await first.store.close()

  const { log } = await open()
  await commit(log)
  const firstOffsetAt = async (nowMs) => {
    time.nowMs = nowMs
    log.maintain()
    await settled()
    return log.firstOffset
  }
  return { log, time, firstOffsetAt }
}

const around = (errorMs) => Object.entries({ 'a=1': 0, 'b=1': errorMs, 'c=1': 0, 'd=1': 0 })
const HOUR = { maxAgeMs: 3_600_000 }

test('CHUNKTIME-2: a message from a clock that was ahead expires with the next one', async () => {
  const { log, firstOffsetAt } = await written(around(YEAR_MS).slice(1), HOUR)
  expect(log.futureMs).toBe(YEAR_MS - 30_000)
  expect(await firstOffsetAt(3_500_000)).toBe(0)
  expect(await firstOffsetAt(3_615_000)).toBe(2)
  expect(log.futureMs).toBe(0)
})

test('older messages do not delay that', async () => {
  const { firstOffsetAt } = await written(around(YEAR_MS), HOUR)
  expect(await firstOffsetAt(3_625_000)).toBe(3)
})

test('CHUNKTIME-2: a message from a clock that was behind removes no other', async () => {
  const { firstOffsetAt } = await written(around(-YEAR_MS), HOUR)
  expect(await firstOffsetAt(3_500_000)).toBe(0)
  expect(await firstOffsetAt(3_615_000)).toBe(2)
})

test('a node whose own clock is briefly behind removes nothing', async () => {
  const { time, firstOffsetAt } = await written(around(-YEAR_MS), HOUR)
  expect(await firstOffsetAt(1_000_000)).toBe(0)
  time.errorMs = -7_200_000
  expect(await firstOffsetAt(1_100_000)).toBe(0)
  expect(await firstOffsetAt(1_200_000)).toBe(0)
})

test('messages expire after a check that ran while the clock was ahead', async () => {
  const { log, time, firstOffsetAt } = await written([['a', 0]], HOUR)
  time.errorMs = YEAR_MS
  await firstOffsetAt(20_000)
  time.errorMs = 0
  append(log, ['b'])
  await commit(log)
  expect(await firstOffsetAt(3_700_000)).toBe(2)
})

test.each([YEAR_MS, -YEAR_MS])(
  'CHUNKTIME-1: a compacted stream is searched around an error of %i ms',
  async (errorMs) => {
    const { log } = await written(around(errorMs), { compaction: { keyOf } })
    await log.compact()
    expect(await log.offsetAt(START_MS)).toBe(0)
    expect(await log.offsetAt(START_MS + 25_000)).toBe(3)
  },
)

test('a deletion from a clock that was behind is kept for the readers', async () => {
  const { log } = await written(Object.entries({ 'a=1': 0, 'a=': -YEAR_MS, 'b=1': 0 }), { compaction: { keyOf } })
  await log.compact()
  expect(await readAll(log)).toEqual(['1 a=', '2 b=1'])
})
