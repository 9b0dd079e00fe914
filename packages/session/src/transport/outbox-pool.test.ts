import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { OUTPUT_BYTES_LARGE as LARGE, OutboxPool, OUTPUT_BYTES_SMALL as SMALL } from './outbox-pool.ts'

function start() {
  const memory = new NodeMemory()
  memory.setLimit('output', 1_000)
  const pinned = new Set<ArrayBufferLike>()
  const buffers = {
    pin: (view: Buffer) => pinned.add(view.buffer),
    unpin: (view: Buffer) => pinned.delete(view.buffer),
  }
  const lease = memory.open().lease('output')
  return { pool: new OutboxPool(buffers, memory.open()), lease, share: memory.shares.output, pinned }
}

test.each([
  [999, 'none', 1],
  [1_000, 'full', 1],
  [1_999, 'full', 1],
  [2_000, 'overdrawn', 0],
])('%i bytes of a share of 1,000 are the pressure %s, and resume a waiter %i times', (bytes, pressure, count) => {
  const { pool } = start()
  let resumed = 0
  pool.account.take('output', bytes)
  pool.waiters.add({ resume: () => resumed++ })
  pool.resumeWaiters()
  expect([pool.pressure, resumed, pool.waiters.size]).toEqual([pressure, count, 1 - count])
})

test.each([
  [1, SMALL],
  [SMALL, SMALL],
  [SMALL + 1, LARGE],
  [LARGE, LARGE],
  [LARGE + 1, LARGE + 1],
])('a request for %i bytes gets and is charged %i, whatever was given back before', (bytes, length) => {
  const { pool, lease, share } = start()
  for (let round = 0; round < 2; round += 1) {
    const buffer = pool.take(bytes, lease)
    expect([buffer.length, share.bytes]).toEqual([length, length])
    for (const each of [buffer, pool.take(SMALL, lease), pool.take(LARGE, lease), pool.take(2 * LARGE, lease)])
      pool.giveBack(each, lease)
    expect(share.bytes).toBe(0)
  }
})

test.each([
  [SMALL, 1_024],
  [LARGE, 64],
])('of the free buffers of %i bytes, the pool keeps %i in memory', (bytes, count) => {
  const { pool, lease } = start()
  const takeAll = () => Array.from({ length: count + 1 }, () => pool.take(bytes, lease))
  const first = new Set(takeAll())
  for (const buffer of first) pool.giveBack(buffer, lease)
  expect(takeAll().filter((buffer) => first.has(buffer))).toHaveLength(count)
})

test('a body is pinned and charged once, until its last holder releases it', () => {
  const { pool, share, pinned } = start()
  const body = Buffer.alloc(100)
  const states = ['hold', 'hold', 'release', 'release', 'release', 'hold'].map((action) => {
    pool[`${action}Body`](body.subarray(10))
    return `${share.bytes} ${pinned.size}`
  })
  expect(states).toEqual(['100 1', '100 1', '100 1', '0 0', '0 0', '100 1'])
})

test('the first of the largest bodies does not count towards the pressure while it is held', () => {
  const { pool } = start()
  const [small, first, second] = [10, 100, 100].map((bytes) => Buffer.alloc(bytes))
  for (const body of [small, first, second]) pool.holdBody(body)
  const counted = [second, first, small].map((body) => {
    pool.releaseBody(body)
    return pool.countedBytes
  })
  expect(counted).toEqual([10, 10, 0])
})
