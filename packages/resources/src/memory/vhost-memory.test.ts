import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { memoryRefusalText } from '../memory-uses.ts'
import { NodeMemory } from './node-memory.ts'

function open(...vhosts) {
  const time = new ManualTime({ soonIsTimer: true })
  const node = new NodeMemory(time)
  node.setLimit('subscription', 1600)
  return { time, node, accounts: vhosts.map((name) => node.open(name)) }
}

/** Takes one byte at a time, and returns the account's size at the first refusal. */
function fill(account) {
  while (account.take('subscription', 1).ok);
  return account.bytesOf('subscription')
}

test('a vhost that is alone has the whole share and no more, also beside idle vhosts (VHOST-MEMORY-1)', () => {
  expect(fill(open('only').accounts[0])).toBe(1600)
  expect(fill(open('busy', 'idle').accounts[0])).toBe(1600)
})

test('the vhost with the greatest use is refused first (VHOST-MEMORY-1)', () => {
  const { node, accounts } = open('large', 'medium', 'small')
  const [large, medium, small] = accounts
  const accepted = () => accounts.map((account) => account.check('subscription', 1) === undefined)
  large.take('subscription', 1000)
  medium.take('subscription', 600)

  fill(large)
  expect(accepted()).toEqual([false, true, true])
  fill(medium)
  expect(accepted()).toEqual([false, false, true])
  fill(small)
  expect(node.shares.subscription.bytes).toBeLessThanOrEqual(1600 * 1.25)
})

test('a vhost has its reserved minimum although others hold far more than the share (VHOST-MEMORY-2)', () => {
  const [busy, quiet] = open('busy', 'quiet').accounts
  busy.lease('subscription').resizeAdmitted(10_000)
  expect(fill(quiet)).toBe(100)
})

test('the reserved minimums of many vhosts add up to half of the share (VHOST-MEMORY-2)', () => {
  const { node, accounts } = open(...Array.from({ length: 100 }, (_, number) => `vhost-${number}`))
  node.open().lease('subscription').resizeAdmitted(10_000)
  expect(accounts.reduce((sum, account) => sum + fill(account), 0)).toBe(800)
})

test('a refusal names the vhost', () => {
  const [busy] = open('busy', 'quiet').accounts
  expect(memoryRefusalText(busy.check('subscription', 1601))).toContain("(1600 bytes) is used up for vhost 'busy'")
})

test("a vhost's total has its own account and its connections, from before their login until they close", () => {
  const { node } = open()
  const connection = node.open()
  connection.lease('input').resize(7)
  connection.enter('shop')
  connection.ofVhost('shop').take('subscription', 30)
  expect(node.vhost('shop').totalBytes).toBe(37)
  expect(node.totalBytes).toBe(37)

  connection.close()
  expect(node.vhost('shop').totalBytes).toBe(30)
})

test('the leases of a deleted vhost do not count against a new vhost of the same name', () => {
  const { node } = open()
  const lease = node.vhost('shop').account.take('subscription', 30).value
  node.forgetDeletedVhosts(() => false)
  expect(node.vhost('shop').totalBytes).toBe(0)

  lease.release()
  expect(node.vhost('shop').totalBytes).toBe(0)
  expect(node.totalBytes).toBe(0)
})

test('a gate opens for a vhost that has room again, although the share stays used up', () => {
  const { time, accounts } = open('busy', 'quiet')
  const [busy, quiet] = accounts
  busy.lease('subscription').resizeAdmitted(10_000)
  const lease = quiet.take('subscription', 100).value
  const gate = quiet.gateIfFull('subscription')

  lease.shrink(1)
  time.advance(0)
  expect(gate.isShut).toBe(false)
})

test('input that waits in a transport is not traffic, because blocking its publishers does not free it (PRESSURE-5)', () => {
  const { node, accounts } = open('busy', 'idle')
  accounts[0].take('waitingInput', 1000)
  accounts[0].take('transit', 20)

  expect(node.bytesOfVhost('busy')).toBe(1020)
  expect(node.trafficBytesOfVhost('busy')).toBe(20)
})
