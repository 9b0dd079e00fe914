import { expect, test } from 'vitest'
import { decisionOf, TransactionNode, transactional } from '../../test-support/transaction-node.ts'

function withPending(count: number) {
  const node = new TransactionNode({ checkAfterMs: 100, checkIntervalMs: 100 })
  node.declare('checks', 3)
  for (let at = 0; at < count; at += 1) node.publish(transactional(`t${at}`, 'm'))
  return node
}

test('refused checks do not count, and each outage is logged once', () => {
  const node = withPending(1)

  for (const isAccepted of [false, false, true, false]) {
    node.tick(100)
    node.sent.shift().answer(isAccepted)
  }

  expect(node.counts.checks).toBe(1)
  expect(node.warnings).toHaveLength(2)
})

test('one tick checks all due transactions, except those whose first message is gone', () => {
  const node = withPending(150) // More first checks than one batch takes.
  node.entries.delete(1)

  node.tick(100)

  expect(node.confirm()).toHaveLength(149)
})

test.each([
  ['pending', 1],
  ['decided', 0],
])('a transaction that is %s after a slow read gets %i checks', (state, count) => {
  const node = withPending(1)
  const peek = node.queue.peek()
  node.queue.peek = () => ({ ...peek, read: (index, take) => node.time.after(150, () => peek.read(index, take)) })
  node.tick(100)
  node.queue.peek = () => peek
  node.tick(100)

  if (state === 'decided') node.publish(decisionOf('t0', 'rollback'))
  node.time.advance(50)

  expect(node.sent).toHaveLength(count)
})
