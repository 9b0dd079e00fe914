import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { recordHeartbeat } from './former-heartbeat.ts'

test('MIXED-3: a lowered interval is reported to every start until its leases have ended', async () => {
  const timers = new ManualTime()
  const startRecord = { storeHeartbeat: async (storedHeartbeatMs) => Object.assign(startRecord, { storedHeartbeatMs }) }
  const run = async (heartbeatMs, ms) => {
    const stops = []
    const formerMs = await recordHeartbeat({ heartbeatMs, startRecord, timers }, (_, stop) => stops.push(stop))
    timers.advance(ms)
    for (const stop of stops) stop()
    return formerMs
  }
  expect(await run(15_000, 0)).toBeUndefined()
  expect(await run(1_250, 29_000)).toBe(15_000)
  expect(await run(1_250, 30_000)).toBe(15_000)
  expect(await run(1_250, 0)).toBeUndefined()
})
