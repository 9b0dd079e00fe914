import { FEATURE_FLAG_NAMES } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { MessageRepair } from './message-repair.ts'

const POSITION = 4_096
const INTACT = Buffer.from('intact')

test('REPAIR-7: a repair names only the queues that still hold the message at its position', async () => {
  // Queue 1 asks for the repair. Queue 3 has settled the message, queue 4 has another one, and queue 5 has left the node.
  const positions = new Map([
    [1, POSITION],
    [2, POSITION],
    [3, undefined],
    [4, 2 * POSITION],
  ])
  const holderOf = (uid: number) =>
    positions.has(uid) ? { uid, epoch: 1, positionOf: () => positions.get(uid) } : undefined
  const { promise: repaired, resolve } = Promise.withResolvers<void>()
  const messageLog = { repair: vi.fn(), damage: { has: () => true, wakeReaders: resolve } }
  const repairs = new MessageRepair({
    metadata: {
      current: { featureFlags: new Set(FEATURE_FLAG_NAMES), member: () => ({ isStandby: true }) },
    },
    messageLog,
    turn: { logDirty() {} },
    clock: { nowMs: () => 0 },
    log: { warn() {} },
    client: {
      async fetch(_source, _queue, wanted, take) {
        take(7, INTACT)
        return wanted.without(wanted)
      },
    },
    holderOf,
    repaired() {},
  })
  const targets = [1, 2, 3, 4, 5].map((uid) => ({ uid, index: 7 }))

  const queue = { ...holderOf(1), record: { standby: 'west' } }
  expect(repairs.request(queue, 7, { position: POSITION, targets }), 'the standby replica is asked').toBe(true)
  await repaired

  const holders = [1, 2].map((uid) => ({ uid, index: 7, epoch: 1 }))
  expect(messageLog.repair).toHaveBeenCalledExactlyOnceWith(POSITION, holders, INTACT)
})
