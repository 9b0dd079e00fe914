import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { MEMORY_USES } from '../memory-uses.ts'
import { NodeMemory } from './node-memory.ts'

function open() {
  const time = new ManualTime({ soonIsTimer: true })
  return { time, node: new NodeMemory(time) }
}

test('a share is common to all accounts, and a refused charge takes nothing (MEMORY-1)', () => {
  const { node } = open()
  node.setLimit('subscription', 100)
  const [first, second] = [node.open(), node.open()]
  expect(first.take('subscription', 70).ok).toBe(true)
  expect(second.take('subscription', 31).error).toEqual({ kind: 'memoryLimit', use: 'subscription', max: 100 })
  expect(second.take('subscription', 30).ok).toBe(true)
  expect(node.shares.subscription.bytes).toBe(100)
})

test('once all uses together are large, each keeps only a quarter of its share', () => {
  const { node } = open()
  const MIB = 2 ** 20
  node.setWatermark(1000 * MIB)
  const account = node.open()
  const lease = account.take('subscription', 200 * MIB).value
  expect(account.take('deduplication', 200 * MIB).ok).toBe(true)
  expect(account.take('retained', 26 * MIB).error).toMatchObject({ max: 25 * MIB })
  lease.shrink(1)
  expect(account.take('retained', 26 * MIB).ok).toBe(true)
})

test('closing an account frees its part, and reports what its owner has not released (MEMORY-2)', () => {
  const { node } = open()
  const account = node.open()
  const lease = account.take('output', 10).value
  account.close()
  expect([node.shares.output.bytes, node.leakedBytes]).toEqual([0, 10])
  lease.release()
  expect([node.shares.output.bytes, node.leakedBytes]).toEqual([0, 0])
})

test('the gate of a full share opens in the turn after a release (MEMORY-3)', () => {
  const { node, time } = open()
  node.setLimit('input', 10)
  const account = node.open()
  expect(account.gateIfFull('input')).toBeUndefined()
  const lease = account.take('input', 10).value
  const gate = account.gateIfFull('input')
  lease.shrink(1)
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

test('the watermark sizes every share, unless it is below 64 MiB', () => {
  const { node } = open()
  const MIB = 2 ** 20
  const state = () => [node.onlyBlocksPublishers, node.shares.input.limitBytes]
  expect(state()).toEqual([false, Math.floor(409.6 * MIB)])
  node.setWatermark(64 * MIB - 1)
  expect(state()).toEqual([true, Math.floor(409.6 * MIB)])
  node.setWatermark(64 * MIB)
  node.open().take('http', 7)
  expect(node.onlyBlocksPublishers).toBe(false)
  expect(node.facts()).toEqual(
    Object.entries(MEMORY_USES).map(([use, { share }]) => {
      return { use, bytes: use === 'http' ? 7 : 0, limitBytes: Math.floor(64 * MIB * share) }
    }),
  )
})

test.each([
  [39, 20, { isFull: false, hasFairShare: false }],
  [40, 20, { isFull: false, hasFairShare: true }],
  [0, 99, { isFull: false, hasFairShare: false }],
  [0, 100, { isFull: true, hasFairShare: true }],
])('an owner of %i bytes beside %i bytes of others, in a share of 100, finds %j', (own, others, expected) => {
  const { node } = open()
  node.setLimit('output', 100)
  const account = node.open()
  account.take('output', own)
  node.open().take('output', others)
  expect({ isFull: account.isFull('output'), hasFairShare: account.hasFairShare('output') }).toEqual(expected)
  expect([account.bytesOf('output'), node.totalBytes]).toEqual([own, own + others])
})

test('a gate stays shut while its share is full, and opens when the limit is raised or the owner closes', () => {
  const { node, time } = open()
  const account = node.open()
  const leases = []
  const gates = ['input', 'output'].map((use) => {
    node.setLimit(use, 10)
    leases.push(account.take(use, 11).value)
    return account.gateIfFull(use)
  })
  const areShut = () => {
    time.advance(0)
    return gates.map(({ isShut }) => isShut)
  }
  leases[0].shrink(1)
  expect(areShut()).toEqual([true, true])
  node.setLimit('input', 11)
  expect(areShut()).toEqual([false, true])
  account.close()
  account.close()
  expect([areShut(), node.hasWaiters, node.totalBytes, node.leakedBytes]).toEqual([[false, false], false, 0, 21])
})

test('memory without waiters sets no timer, and many releases share one', () => {
  const { node, time } = open()
  const account = node.open()
  account.hold({ reclaim: () => {} }, 10)
  const lease = account.take('input', 10).value
  lease.shrink(1)
  node.setLimit('cache', 10)
  node.setLimit('input', 5)
  expect(time.pendingTimers).toBe(0)
  account.gateIfFull('input')
  for (let i = 0; i < 3; i += 1) lease.shrink(1)
  expect(time.pendingTimers).toBe(1)
})

test('a cache is reclaimed only above the share, and not if its holder has dropped it already', () => {
  const { node, time } = open()
  node.setLimit('cache', 80)
  const [account, other] = [node.open(), node.open()]
  const reclaimed = []
  const holders = Array.from({ length: 9 }, (_, number) => ({
    reclaim: () => {
      reclaimed.push(number)
      account.hold(holders[2], 0)
    },
  }))
  for (const holder of holders) account.hold(holder, 10)
  account.hold(holders[0], 0)
  other.hold(holders[8], 10)
  time.advance(0)
  expect([reclaimed, account.bytesOf('cache'), other.bytesOf('cache')]).toEqual([[], 70, 10])
  node.setLimit('cache', 50)
  time.advance(0)
  expect([reclaimed, node.shares.cache.bytes]).toEqual([[1, 3], 50])
  for (const holder of holders.slice(0, 4)) account.hold(holder, 0)
  node.setLimit('cache', 1)
  time.advance(0)
  expect(reclaimed).toEqual([1, 3, 4])
})
