import { Turn } from '@warren/broker'
import { expect, test } from 'vitest'
import { decisionOf, TransactionNode, transactional } from '../../test-support/transaction-node.ts'
import { NodeTransactions } from './node-transactions.ts'

/** The internal queue has the pending transactions `a` and `b`. */
function open(exchange = 'x') {
  const node = new TransactionNode({}, exchange)
  for (const id of ['a', 'b']) node.append(transactional(id, 'm'))
  node.metadata.exchange = () => ({ arguments: [] })
  const { queue, dependencies } = node
  const directory = {
    publishing: dependencies,
    turn: new Turn(node.time),
    localHandle: () => ({ queue }),
    localQueues: () => [queue],
  }
  return { node, all: new NodeTransactions({ ...dependencies, directory }) }
}

test('a tick finds the pending transactions of an unused exchange', () => {
  const { node, all } = open()
  node.time.advance(50)

  all.tick()

  expect(all.totals).toMatchObject({ pending: 2, oldestAgeMs: 50 })
})

test.each([
  ['an exchange', 1, 'x'],
  ['the commit queue', 0, ''],
])('a transaction of %s adds %i to the totals', (_, count, exchange) => {
  const { node, all } = open(exchange)
  const decision = decisionOf('a', 'commit', exchange)

  all.of(1).admit(decision, false)
  all.of(1).written(node.append(decision), node.time.wallMs())

  expect(all.totals).toMatchObject({ pending: count, committed: count, backlog: count })
})

test('a closed queue leaves the totals', () => {
  const { node, all } = open()
  all.tick()

  node.queue.isClosed = true

  expect(all.of(1)).toBeUndefined()
  expect(all.totals.pending).toBe(0)
})

test.each([
  ['an ordinary queue', (node) => Object.assign(node.queue.record, { name: 'plain' })],
  ['the queue of a deleted exchange', (node) => Object.assign(node.metadata, { exchange() {} })],
])('%s has no transactions', (_, change) => {
  const { node, all } = open()

  change(node)

  expect(all.of(1)).toBeUndefined()
})

test('closing stops all exchanges', () => {
  const { all } = open()
  const { stored } = all.of(1)

  all.close()

  expect(stored.isClosed).toBe(true)
  expect(all.totals.pending).toBe(0)
})
