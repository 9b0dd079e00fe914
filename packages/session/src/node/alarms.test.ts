import { expect, test } from 'vitest'
import { Alarms } from './alarms.ts'

test.each([
  ['disk', false],
  ['memory', true],
])('one of four members may pass more than a quarter of the limit in a %s alarm: %s (FINISH-3)', (kind, passes) => {
  const alarms = new Alarms()
  alarms.set(kind, true)

  expect(alarms.takeExemption('one', 8 * 1024 ** 2, 4)).toBe(true)
  expect(alarms.takeExemption('other', 1, 4)).toBe(passes)
})
