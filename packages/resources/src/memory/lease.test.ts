import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { NodeMemory } from './node-memory.ts'

function open(use) {
  const node = new NodeMemory(new ManualTime())
  node.setLimit(use, 100)
  return { account: node.open(), share: node.shares[use] }
}

test('a refused growth changes nothing (LEASE-1)', () => {
  const { account, share } = open('subscription')
  const lease = account.take('subscription', 60).value
  expect(lease.grow(41)).toMatchObject({ kind: 'memoryLimit', use: 'subscription', max: 100 })
  expect(lease.bytes).toBe(60)
  expect(lease.resize(100)).toBeUndefined()
  expect(share.bytes).toBe(100)
})

test('admitted memory may exceed the share, and shrinking is accepted above it (LEASE-1)', () => {
  const { account, share } = open('retained')
  const lease = account.lease('retained')
  lease.resizeAdmitted(300)
  expect(lease.resize(200)).toBeUndefined()
  expect(share.bytes).toBe(200)
})

test('a released lease stays empty (LEASE-2)', () => {
  const { account, share } = open('subscription')
  account.take('subscription', 5)
  const lease = account.take('subscription', 60).value
  lease.release()
  lease.release()
  lease.shrink(10)
  lease.grow(20)
  expect(share.bytes).toBe(5)
})

test('an account keeps its allowance while others have used up the share', () => {
  const { account } = open('subscription')
  account.node.open().take('subscription', 100)
  expect(account.take('subscription', 6, 10).ok).toBe(true)
  expect(account.take('subscription', 5, 10).ok).toBe(false)
})

test('a message of any size is accepted until the share is used up', () => {
  const lease = open('transaction').account.lease('transaction')
  expect(lease.growUnlessFull(99)).toBeUndefined()
  expect(lease.growUnlessFull(500)).toBeUndefined()
  expect(lease.growUnlessFull(1)).toMatchObject({ use: 'transaction' })
  expect(lease.bytes).toBe(599)
})

test('a paced use records what flow control has let through', () => {
  const { account } = open('input')
  expect(account.lease('input').grow(101)).toBeUndefined()
  expect(account.isFull('input')).toBe(true)
})
