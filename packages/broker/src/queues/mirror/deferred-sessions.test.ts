import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { expect, test, vi } from 'vitest'
import { KIND_MIRROR_MESSAGE } from '../records/wire/mirror-codec.ts'
import { DeferredSessions } from './deferred-sessions.ts'

const [UID, LEADER, EPOCH] = [7, 'a', 2]

test.each([
  ['small records', 100, 16_384],
  ['large records', 1_048_576, 16],
])('a session of %s is applied before it is too large for one step (DEFERRED-2)', (_, bytes, countMax) => {
  const clock = new ManualTime()
  const applyRecord = vi.fn()
  const sessions = new DeferredSessions({ account: new NodeMemory(clock).open(), clock, applyRecord })
  const replica = { uid: UID, vhost: '/', epoch: EPOCH, leader: LEADER, open() {} }
  sessions.begin({ replica, leader: LEADER, epoch: EPOCH, opened: {}, aheadMs: 0 }, true)
  const body = Buffer.alloc(bytes)
  for (let count = 1; count < countMax; count += 1) sessions.add(UID, KIND_MIRROR_MESSAGE, body, 0)
  expect(applyRecord).not.toHaveBeenCalled()

  sessions.add(UID, KIND_MIRROR_MESSAGE, body, 0)
  expect(applyRecord).toHaveBeenCalledTimes(countMax)
  expect(sessions.has(UID, LEADER, EPOCH)).toBe(false)
})
