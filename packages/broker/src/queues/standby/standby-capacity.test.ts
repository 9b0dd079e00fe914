import { expect, test } from 'vitest'
import { StandbyCapacity } from './standby-capacity.ts'

/** The member withholds 100 bytes, and has 500 bytes of spare disk space. */
function capacityWith(logState, hasDiskAlarm) {
  const log = { isDiskFull: false, unsyncedBytes: 0, liveBytes: 1_000, ...logState }
  const capacity = new StandbyCapacity(log)
  capacity.resources = () => ({ hasMemoryAlarm: false, hasDiskAlarm, spareDiskBytes: 500 })
  capacity.sample(100)
  return { capacity, log }
}

test.each([{ isDiskFull: true }, { unsyncedBytes: 2 ** 30 }])(
  'a log with %j accepts no messages (CAPACITY-1)',
  (state) => {
    expect(capacityWith(state, false).capacity.acceptsMessages).toBe(false)
  },
)

test.each([
  [true, 99, true],
  [true, 100, false],
  [false, 100, true],
])('only a disk alarm (%s) limits the growth (%i) to the withheld bytes (CAPACITY-2)', (hasAlarm, bytes, accepts) => {
  const { capacity, log } = capacityWith({}, hasAlarm)
  log.liveBytes += bytes
  capacity.sample(100)

  expect(capacity.acceptsMessages).toBe(accepts)
})

test.each([
  [false, false, (500 + 100) / 2],
  [true, false, 0],
  [false, true, 0],
])('with a full disk (%s) and a disk alarm (%s), %i bytes may be withheld', (isDiskFull, hasAlarm, bytes) => {
  expect(capacityWith({ isDiskFull }, hasAlarm).capacity.withheldBytesMax).toBe(bytes)
})
