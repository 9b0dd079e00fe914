import { ManualTime } from '@warren/testkit/fakes'
import { expect, test } from 'vitest'
import { NodeMemory } from './account.ts'

function open() {
  const time = new ManualTime({ soonIsTimer: true })
  return { time, node: new NodeMemory(time) }
}

test('a share is common to all accounts, and a refused charge takes nothing (MEMORY-1)', () => {
  const { node } = open()
  node.setLimit('subscription', 100)
  const [first, second] = [node.open(), node.open()]
  expect(first.take('subscription', 70)).toBeUndefined()
  expect(second.take('subscription', 31)).toEqual({ kind: 'memoryLimit', use: 'subscription', max: 100 })
  expect(second.take('subscription', 30)).toBeUndefined()
  expect(node.shares.subscription.bytes).toBe(100)
})

test('once all uses together are large, each keeps only a quarter of its share', () => {
  const { node } = open()
  const MIB = 2 ** 20
  node.setWatermark(1000 * MIB)
  const account = node.open()
  expect(account.take('subscription', 200 * MIB)).toBeUndefined()
  expect(account.take('deduplication', 200 * MIB)).toBeUndefined()
  expect(account.take('retained', 26 * MIB)).toMatchObject({ max: 25 * MIB })
  account.release('subscription', 1)
  expect(account.take('retained', 26 * MIB)).toBeUndefined()
})

test('closing an account frees its part, and reports what its owner has not released (MEMORY-2)', () => {
  const { node } = open()
  const account = node.open()
  account.charge('output', 10)
  account.close()
  expect([node.shares.output.bytes, node.leakedBytes]).toEqual([0, 10])
  account.release('output', 10)
  expect([node.shares.output.bytes, node.leakedBytes]).toEqual([0, 0])
})

test('the gate of a full share opens in the turn after a release (MEMORY-3)', () => {
  const { node, time } = open()
  node.setLimit('input', 10)
  const account = node.open()
  expect(account.gateIfFull('input')).toBeUndefined()
  account.charge('input', 10)
  const gate = account.gateIfFull('input')
  account.release('input', 1)
  expect(gate.isShut).toBe(true)
  time.advance(0)
  expect(gate.isShut).toBe(false)
})

test('caches are reclaimed oldest first, except the four most recent', () => {
  const { node, time } = open()
  node.setLimit('cache', 55)
  const account = node.open()
  const reclaimed = []
  const holders = [0, 1, 2, 3, 4, 5, 6].map((number) => ({ reclaim: () => reclaimed.push(number) }))
  for (const holder of [...holders, holders[0]]) account.hold(holder, 10)
  time.advance(0)
  expect(reclaimed).toEqual([1, 2])
  node.setLimit('cache', 1)
  time.advance(0)
  expect([reclaimed, node.shares.cache.bytes]).toEqual([[1, 2, 3], 40])
})

test('a watermark of zero leaves the shares as they are, so that consumers can drain the node', () => {
  const { node } = open()
  node.setWatermark(1000 * 2 ** 20)
  const before = node.facts()
  node.setWatermark(0)
  expect(node.facts()).toEqual(before)
})
