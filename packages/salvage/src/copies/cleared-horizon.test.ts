import { ok } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { askClearedHorizon } from './cleared-horizon.ts'

test.each([
  ['synchronised clocks have no offset', 1_090, undefined, 0],
  ['an offset is measured', 6_090, undefined, 5_040],
  ['a possible offset stays', 6_010, 5_000, 5_000],
  ['an impossible offset is replaced', 50, 5_000, -1_000],
])('with a round trip of 100 ms, %s (RETAINED-4)', async (_, wallMs, knownAheadMs, aheadMs) => {
  const clock = { wallMs: () => 1_000 }
  const request = (_node, _name, _payload, done) => {
    clock.wallMs = () => 1_100
    done(ok(Buffer.from(JSON.stringify({ wallMs }))))
  }
  const metadata = { request }

  const times = await askClearedHorizon({ metadata, clock }, { name: MQTT_RETAINED_QUEUE, uid: 1 }, knownAheadMs)

  expect(times.aheadMs).toBe(aheadMs)
})
