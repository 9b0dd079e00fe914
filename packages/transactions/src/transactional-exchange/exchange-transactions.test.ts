import type { LogIndex, MessageRef } from '@warren/kernel'
import type { TransactionHeaders } from '@warren/model'
import { expect, test } from 'vitest'
import { messageOf } from '../../../broker/test-support/fake-nodes/test-message.ts'
import { decisionOf, TransactionNode, transactional } from '../../test-support/transaction-node.ts'
import { decisionEntry, entryMessage, stagedEntry } from './staged-message.ts'

/** The transaction `open` is pending, `yes` is committed, and `no` is rolled back. */
function withTransactions(settings = {}): TransactionNode {
  const node = new TransactionNode(settings)
  node.publish(...['open', 'yes', 'no'].map((id) => transactional(id, id)))
  node.publish(decisionOf('yes', 'commit'), decisionOf('no', 'rollback'))
  return node
}

function staged(node: TransactionNode, id: string, isFirst: boolean): MessageRef {
  const head = { id, isFirst, targets: [...node.queues.values()].slice(1) }
  return entryMessage(stagedEntry(node.dependencies, head, messageOf('m')))
}

test.each([
  ['a message without an id', () => messageOf('m'), 'refused', 'refused'],
  ['a message of a new transaction', () => transactional('new', 'm', 'continued'), 'taken', 'taken'],
  ['a message after its commit', () => transactional('yes', 'm'), 'taken', 'taken'],
  ['a message after its rollback', () => transactional('no', 'm'), 'refused', 'taken'],
  ['a decision', () => decisionOf('open', 'commit'), 'taken', 'taken'],
  ['a repeated decision', () => decisionOf('yes', 'commit'), 'duplicate', 'duplicate'],
  ['a contrary decision', () => decisionOf('yes', 'rollback'), 'refused', 'duplicate'],
  ['a decision for an unknown id', () => decisionOf('new', 'commit'), 'refused', 'duplicate'],
])(
  '%s is checked differently only if its source would retry a refusal indefinitely',
  (_, create, fromClient, fromBroker) => {
    const { transactions } = withTransactions()
    const [deadLetter, released] = [create(), create()]
    deadLetter.markAsDeadLetter()
    released.markAsCommitted()
    const admittances = [create(), deadLetter, released].map((message) => transactions.admit(message, false))
    expect(admittances).toEqual([fromClient, fromBroker, fromBroker])
  },
)

test('a dead-lettered message is refused like any other while too many transactions are pending', () => {
  const { transactions } = withTransactions()
  Object.defineProperty(transactions.table.pending, 'size', { value: 4_000_000 })
  const message = transactional('new', 'm')
  message.markAsDeadLetter()
  expect([transactions.admit(message, false), transactions.admit(message, true)]).toEqual(['refused', 'taken'])
})

test('only the broker decides through another exchange, or decides to dead-letter', () => {
  const node = withTransactions()
  const results: boolean[] = []
  node.transactions.decide('new', 'dead-letter', (isConfirmed) => results.push(isConfirmed))
  const decisions = [decisionOf('open', 'commit', 'other'), decisionOf('open', 'dead-letter')]
  expect(node.publish(...decisions)).toEqual(['refused', 'refused'])
  decisions[0].markAsDeadLetter()
  expect(node.transactions.admit(decisions[0], false)).toBe('taken')
  node.transactions.decide('open', 'dead-letter', (isConfirmed) => results.push(isConfirmed))
  expect([results, node.counts]).toEqual([
    [false, true],
    { committed: 1, rolledBack: 1, deadLettered: 1, checks: 0, unroutable: 0 },
  ])
})

test('only the message that was checked last is applied, and only once', () => {
  const { transactions, counts } = withTransactions()
  const decisions = [decisionOf('open', 'commit'), transactional('new', 'm'), messageOf('no id')].map((message) => {
    transactions.admit(message, false)
    return transactions.decision
  })
  expect(decisions).toEqual([{ id: 'open', outcome: 'commit' }, undefined, undefined])
  transactions.written(10 as LogIndex, 0)
  transactions.admit(transactional('open', 'm'), false)
  for (const index of [11, 12]) transactions.written(index as LogIndex, 0)
  expect([transactions.pendingIndexes(), counts.committed]).toEqual([[1, 11], 1])
})

test.each([
  ['new, new commit, new', true],
  ['new, new rollback, new rollback', true],
  ['open commit, open commit, yes, yes commit, no rollback', true],
  ['new, new, open', true],
  ['new commit', false],
  ['new, new rollback, new', false],
  ['open commit, open, open rollback', false],
  ['yes, yes rollback', false],
  ['new, no', false],
])('a commit with the entries "%s" is accepted: %s', (text, isAccepted) => {
  const entries = text.split(', ').map((entry) => ({ id: entry.split(' ')[0], outcome: entry.split(' ')[1] }))
  expect(withTransactions().transactions.acceptsAll(entries as TransactionHeaders[])).toBe(isAccepted)
})

test('the oldest pending transaction is overdue one interval after its first check was due', () => {
  const node = new TransactionNode({ checkAfterMs: 300, checkIntervalMs: 200 })
  const sinceMs = node.time.wallMs()
  expect(node.transactions.summary).toEqual({ pending: 0, backlog: 0, isOverdue: false, isBlocked: false })
  node.publish(transactional('t', 'm'))
  node.time.advance(500)
  node.publish(transactional('u', 'm'))
  expect(node.transactions.summary).toMatchObject({ pending: 2, oldestSinceMs: sinceMs, isOverdue: false })
  node.time.advance(1)
  expect(node.transactions.summary.isOverdue).toBe(true)
})

test('a new leader rebuilds the table, and removes a second decision', () => {
  const node = withTransactions()
  for (const message of [decisionOf('yes', 'rollback'), messageOf('no id'), transactional('open', 'more')])
    node.append(message)
  node.append(decisionOf('checked', 'dead-letter', 'other'))
  node.entries.set(20, undefined as never) // It vanishes before it is read.
  node.lead()
  node.stored()
  expect([node.confirm(), [...node.entries.keys()]]).toEqual([['q:yes'], [1, 4, 5, 7, 8, 9, 20]])
  expect([node.transactions.pendingIndexes(), [...node.transactions.table.decisions.keys()]]).toEqual([
    [1, 8],
    ['yes', 'no', 'checked'],
  ])
})

test.each([8_192, 8_193])('a queue of %i entries is loaded in two turns, and does nothing in between', (count) => {
  const node = new TransactionNode({ checkAfterMs: 0, checksMax: 1 })
  node.declare('checks', 3)
  const message = transactional('t', 'm')
  node.append(decisionOf('decided', 'commit')) // Its messages may be among the entries that are not loaded yet.
  for (let left = count - 1; left > 0; left -= 1) node.append(message)
  node.lead()
  const { transactions } = node
  const results: boolean[] = []
  transactions.tick()
  transactions.whenReleased('decided', (isReleased) => results.push(isReleased))
  expect([node.publish(message), transactions.acceptsAll([]), results, node.sent]).toEqual([
    ['unsafe'],
    false,
    [false],
    [],
  ])
  node.run()
  expect([transactions.acceptsAll([]), transactions.pendingIndexes().length]).toEqual([true, count - 1])
})

test('a restored entry is applied unless it has no effect, and its messages are released', () => {
  const node = new TransactionNode()
  node.stored()
  const restore = (message: MessageRef) => node.transactions.restore(message, node.append(message))
  expect([restore(messageOf('no id')), restore(transactional('t', 'm'))]).toEqual([false, true])
  node.run()
  expect(node.storing).toEqual([])
  expect([restore(decisionOf('t', 'commit', 'other')), restore(decisionOf('t', 'rollback'))]).toEqual([true, false])
  node.stored()
  expect(node.confirm()).toEqual(['q:m'])
})

test('a pending message causes no write beyond its own, and a decision is carried out without a tick', () => {
  const node = new TransactionNode()
  node.stored()
  node.publish(transactional('t', 'm'))
  node.run()
  expect(node.storing).toEqual([])
  node.publish(decisionOf('t', 'commit'))
  node.stored()
  expect(node.confirm()).toEqual(['q:m'])
})

test.each([
  [false, 1],
  [true, 0],
])('a transaction is dead-lettered after its last check, unless it is decided first (%s)', (isDecided, count) => {
  const node = new TransactionNode({ checksMax: 1, deadLetterExchange: 'dead' })
  node.declare('checks', 3)
  node.publish(transactional('t', 'm'))
  node.tick(6_000)
  expect(node.confirm()).toEqual(['checks:m'])
  node.time.advance(30_000)
  node.transactions.tick()
  if (isDecided) node.publish(decisionOf('t', 'commit'))
  node.run()
  expect([node.counts.deadLettered, node.warnings.length]).toEqual([count, count])
})

test('a closed leader starts no round, and ignores the outcome of its checks', () => {
  const node = withTransactions()
  node.declare('checks', 3)
  node.time.advance(6_000)
  node.transactions.tick()
  node.transactions.close()
  expect([node.confirm(), node.counts.checks, node.storing]).toEqual([['checks:open'], 0, []])
})

test.each([
  ['notFound', ['open'], [{ pending: 1, backlog: 0 }]],
  ['notFound', ['open', 'done'], [{ pending: 1, backlog: 1 }]],
  ['notFound', [], []],
  ['moved', ['open'], []],
])('a queue that closes as %s with the transactions %j logs the loss %j', (kind, ids, losses) => {
  const node = new TransactionNode()
  node.publish(...ids.map((id) => transactional(id, 'm')), decisionOf('done', 'commit'))
  node.queue.closedWith = { kind }
  node.transactions.close()
  expect(node.warnings.map(([, fields]) => fields)).toMatchObject(losses)
})

test('only the first staged message begins a commit, unless salvage republishes it (STAGED-3)', () => {
  const node = new TransactionNode({}, '')
  const salvaged = staged(node, 'other', false)
  salvaged.markAsDeadLetter()
  const messages = [false, true, false].map((isFirst) => staged(node, 'c', isFirst))
  expect(node.publish(...messages, salvaged)).toEqual(['refused', 'taken', 'taken', 'taken'])
})

test('an abandoned commit is rolled back without a check, but a restored one waits for its decision', () => {
  const node = new TransactionNode({}, '')
  node.declare('checks', 3)
  node.publish(staged(node, 'abandoned', true), staged(node, 'restored', true))
  node.notes.set('transaction targets 2', '["q"]')
  node.tick(6_000)
  const decisions = ['abandoned', 'restored'].map((id) => entryMessage(decisionEntry(id, 'commit')))
  expect([node.sent, node.publish(...decisions)]).toEqual([[], ['refused', 'taken']])
})

test('a new leader accepts nothing until it has read its queue', () => {
  const node = withTransactions()
  const peek = node.queue.peek()
  node.queue.peek = () => ({ ...peek, read() {} })

  node.lead()

  expect(node.publish(transactional('new', 'm'))).toEqual(['unsafe'])
  expect(node.transactions.acceptsAll([{ id: 'new' }])).toBe(false)
})

test('a new leader loads a long queue in several steps, each message once', () => {
  const node = new TransactionNode()
  const entry = node.entries.get(node.append(transactional('t', 'm')))
  const count = 8_200 // A leader loads up to 8,192 messages at once.
  for (let index = 2; index <= count; index += 1) node.entries.set(index, { ...entry, index })

  node.lead()
  expect(node.transactions.isLoaded).toBe(false)
  node.run()

  expect(node.transactions.pendingIndexes()).toHaveLength(count)
})
