import { expect, test, vi } from 'vitest'
import { TakenMessages } from './taken-messages.ts'

const ANSWER = { ack: [1], requeue: [], reject: [] }

function takenBatch(settle: () => Promise<number | string>) {
  const timers = new Set<() => void>()
  const after = (_delayMs: number, callback: () => void) => {
    timers.add(callback)
    return { cancel: () => timers.delete(callback) }
  }
  const taken = new TakenMessages({ after })
  const release = vi.fn()
  return { taken, timers, release, token: taken.add('rabbit@a', { user: 'amy', settle, release }, 1000) }
}

test('only its own user can settle a batch', async () => {
  const { taken, token } = takenBatch(async () => 0)

  expect(await taken.settle(token, 'bob', ANSWER)).toBeNull()
})

test.each([
  [2, { left: 2 }],
  ['unknown tag', { refusal: 'unknown tag' }],
])('a batch stays open after the result %j', async (result, settled) => {
  const { taken, token, release } = takenBatch(async () => result)

  expect(await taken.settle(token, 'amy', ANSWER)).toEqual(settled)
  expect(release).not.toHaveBeenCalled()
})

test.each([
  ['is settled completely', async () => 0],
  ['has lost its session', () => Promise.reject(new Error('closed'))],
])('a batch that %s ends', async (_, settle) => {
  const { taken, token, release, timers } = takenBatch(settle)

  await taken.settle(token, 'amy', ANSWER)

  expect(release).toHaveBeenCalledOnce()
  expect(timers.size).toBe(0)
  expect(await taken.settle(token, 'amy', ANSWER)).toBeNull()
})

test('a batch that expires during its settlement is released once', async () => {
  const { taken, token, release, timers } = takenBatch(async () => 0)

  const settled = taken.settle(token, 'amy', ANSWER)
  for (const expire of timers) expire()

  expect(await settled).toEqual({ left: 0 })
  expect(release).toHaveBeenCalledOnce()
})

test('at most 1,000 batches can be unsettled', () => {
  const { taken } = takenBatch(async () => 0)

  for (let count = 1; count < 999; count += 1) taken.add('rabbit@a', {}, 1000)
  expect(taken.hasCapacity).toBe(true)

  taken.add('rabbit@a', {}, 1000)
  expect(taken.hasCapacity).toBe(false)
})
