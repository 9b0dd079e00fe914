import { expect, test } from 'vitest'
import { StoreProgress } from './store-progress.ts'

function aheadOfStore() {
  const state = { nowMs: 0, queues: [1] }
  const clock = { nowMs: () => state.nowMs }
  const progress = new StoreProgress({ clock, store: {}, ownQueues: () => new Set(state.queues) })
  progress.setAhead(true)
  const tick = (nowMs, begun, ended) => {
    state.nowMs = nowMs
    progress.tick(nowMs, { begun, ended })
  }
  return { state, progress, tick, stored: () => state.queues.filter((uid) => progress.isStored(uid)) }
}

test('a queue is stored once the writes before a checkpoint that has it have ended (STOREPROGRESS-1)', () => {
  const { state, progress, tick, stored } = aheadOfStore()
  state.queues.push(2)
  const second = progress.next
  tick(500, 2, 0)
  state.queues.push(3)
  const third = progress.next

  tick(11_900, 3, 1)
  expect(stored()).toEqual([1])
  expect(progress.stored).toBeLessThan(second)

  tick(12_000, 4, 2)
  expect(stored()).toEqual([1, 2])
  expect(progress.stored).toBe(second)
  expect(progress.lag).toBe('brief')

  tick(12_100, 5, 4)
  expect(stored()).toEqual([1, 2, 3])
  expect(progress.stored).toBe(third)
})

test('a store that has caught up completes the next checkpoint, even if it falls behind again at once', () => {
  const { progress, tick } = aheadOfStore()
  tick(500, 1, 0)
  const awaited = progress.next
  tick(12_000, 1, 0)
  expect(progress.lag).toBe('overdue')

  progress.setAhead(false)
  progress.setAhead(true)
  expect([progress.stored, progress.next, progress.lag]).toEqual([awaited, awaited + 1, 'brief'])
})
