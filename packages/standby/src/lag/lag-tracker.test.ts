import { expect, test } from 'vitest'
import { ScriptedSites } from '../../test-support/scripted-sites.ts'
import { LAG_FILE } from './lag-file.ts'

const HOUR_MS = 3_600_000

test('every node knows a lag below two seconds with 80 ms of round trip, whatever its clock says', async () => {
  const sites = await ScriptedSites.start()
  Object.assign(sites.s, { delayMs: 80, wallOffsetMs: -HOUR_MS })
  Object.assign(sites.b.queues, { delayMs: 90, pendingBytes: 300 })
  sites.a.streams.pendingBytes = 20
  await sites.run(1_000)

  for (let sample = 0; sample < 20; sample += 1) {
    await sites.run(35)
    for (const { lag } of [sites.a, sites.b, sites.s]) {
      expect(lag.ageMs).toBeLessThan(1_200)
      expect(lag).toMatchObject({ pendingBytes: 320, obstacle: undefined })
    }
  }
})

test('a delayed report does not shorten the lag (AGE-1)', async () => {
  const sites = await ScriptedSites.start()
  sites.s.delayMs = 3_000
  await sites.run(7_000)

  const { ageMs, confirmedBeforeMs } = sites.s.lag
  expect(ageMs).toBeGreaterThanOrEqual(sites.time.wallMs() - confirmedBeforeMs)
})

test('a standby member that restarts without the primary site still knows its lag', async () => {
  const sites = await ScriptedSites.start()
  sites.s.wallOffsetMs = HOUR_MS
  await sites.run(3_000)
  sites.s.isCutOff = true
  await sites.run(100)
  const before = sites.s.lag

  await sites.s.start()
  await sites.run(1_000)

  const { confirmedBeforeMs, ageMs } = before
  expect(sites.s.lag).toMatchObject({ confirmedBeforeMs, ageMs: ageMs + 1_000, obstacle: { kind: 'noReport' } })
  expect(sites.a.disk.files.has(LAG_FILE), 'a primary node stores none').toBe(false)
})

/** The standby member has stored its lag while its clock was an hour ahead, and has then lost the primary site. */
async function cutOffWithClockAhead() {
  const sites = await ScriptedSites.start()
  sites.s.wallOffsetMs = HOUR_MS
  await sites.run(3_000)
  sites.s.isCutOff = true
  await sites.run(2_000)
  return sites
}

test('a lag that was stored before the clock was set back is unknown after a restart (AGE-3)', async () => {
  const sites = await cutOffWithClockAhead()
  const { confirmedBeforeMs } = sites.s.lag
  sites.s.wallOffsetMs = 0
  await sites.s.start()
  expect(sites.s.lag).toMatchObject({ confirmedBeforeMs, ageMs: undefined })

  sites.s.isCutOff = false
  await sites.run(1_000)
  expect(sites.s.lag.ageMs).toBeLessThan(1_000)
})

test('a running standby member stores its lag again when its clock is set back (AGE-3)', async () => {
  const sites = await cutOffWithClockAhead()
  sites.s.wallOffsetMs = 0
  await sites.run(2_000)
  const { ageMs } = sites.s.lag

  await sites.s.start()
  expect(sites.s.lag.ageMs).toBe(ageMs)
})

test('the lag is unknown while queues need a first copy, also after a restart (AGE-2)', async () => {
  const sites = await ScriptedSites.start()
  sites.commit({ kind: 'setStandbyVhosts', vhosts: [] })
  await sites.run(2_000)
  expect(sites.s.lag.ageMs).toBeDefined()

  sites.b.queues.behindCount = 1
  sites.commit({ kind: 'setStandbyVhosts', vhosts: undefined })
  await sites.run(1_000)
  expect(sites.s.lag).toMatchObject({ ageMs: undefined, obstacle: { kind: 'firstCopy', queues: 1 } })

  sites.s.isCutOff = true
  await sites.s.start()
  expect(sites.s.lag.confirmedBeforeMs).toBeUndefined()
})

test.each(['{"version":1,"assig', '{"version":2}', 'null'])('the damaged file %s counts as none', async (text) => {
  const sites = await ScriptedSites.start()
  sites.s.disk.files.set(LAG_FILE, Buffer.from(text))
  await sites.s.start()

  expect(sites.s.lag.ageMs).toBeUndefined()
})

test('a full disk delays only the file', async () => {
  const sites = await ScriptedSites.start()
  sites.s.disk.bytesMax = 0
  await sites.run(2_000)
  expect(sites.s.lag.ageMs).toBeLessThan(2_000)

  sites.s.disk.bytesMax = 1_000
  await sites.run(2_000)
  expect(sites.s.disk.files.has(LAG_FILE)).toBe(true)
})
