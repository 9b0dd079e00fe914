import { contentExchange } from '@warren/codec'
import { headHiddenKeys, type MessageRef, NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import { decisionOf, TransactionNode, transactional } from '../../test-support/transaction-node.ts'

function released(messages: readonly MessageRef[], before: (node: TransactionNode) => unknown = () => {}) {
  const node = new TransactionNode()
  node.declare('r', 3)
  node.publish(...messages, decisionOf('t', 'commit'))
  node.run()
  before(node)
  node.stored()
  return node
}

const messages = (bodies: string, routingKey = 'q') => [...bodies].map((body) => transactional('t', body, routingKey))

test('one batch is in flight, and the next begins with the oldest unconfirmed message (TARGET-1)', () => {
  const node = released(messages('abc'))
  node.publish(...messages('d'))
  node.stored()
  node.tick()
  expect(node.confirm('q:b')).toEqual(['q:a', 'q:b', 'q:c'])
  node.publish(...messages('e'))
  node.stored()
  expect(node.sent).toEqual([])
  node.tick()
  expect(node.sent.map(({ headers }) => headers['x-transaction-sequence'])).toEqual(['1.3 2 2', '1.3 4 2', '1.3 5 2'])
  expect([node.confirm(), node.transactions.summary.backlog]).toEqual([['q:b', 'q:d', 'q:e'], 0])
})

test('a batch ends at its first refusal, which delays no other target (TARGET-2)', () => {
  const node = released(messages('ab', 'q,r'), ({ refusing }) => refusing.add('q'))
  expect([node.confirm(), node.transactions.summary.isBlocked]).toEqual([['q:a', 'r:a', 'r:b'], true])
  node.refusing.clear()
  node.tick()
  expect([node.confirm(), node.transactions.summary.isBlocked]).toEqual([['q:a', 'q:b'], false])
})

test('a batch ends with the message that brings it to 2 MiB, and the next one follows at once', () => {
  const size = ({ contentStart, contentEnd }: MessageRef) => contentEnd - contentStart
  const overhead = size(transactional('t', Buffer.alloc(1024 ** 2 - 1_000))) - (1024 ** 2 - 1_000)
  const half = transactional('t', Buffer.alloc(1024 ** 2 - overhead))
  const less = transactional('t', Buffer.alloc(half.bodyBytes - 1))
  expect(released([half, less, ...messages('a')]).sent).toHaveLength(3)
  const node = released([half, half, ...messages('a')])
  expect([size(half), node.confirm().length, node.confirm()]).toEqual([1024 ** 2, 2, ['q:a']])
})

test('a message that has vanished from the queue is skipped', () => {
  const node = released(messages('ab'), ({ entries }) => entries.delete(1))
  expect([node.confirm(), node.transactions.summary.backlog]).toEqual([['q:b'], 0])
})

test.each([
  ['deleted', 50, 0],
  ['not known yet', 1, 2],
])('if the target is %s, %i is the applied index and %i messages wait', (_, appliedIndex, backlog) => {
  const node = released(messages('ab'), (each) => Object.assign(each, { appliedIndex }).queues.delete('q'))
  expect([node.sent, node.transactions.summary.backlog]).toEqual([[], backlog])
  node.declare('q', 2)
  node.tick()
  expect(node.confirm()).toHaveLength(backlog)
})

test('a target that is deleted after a refusal no longer counts as blocked', () => {
  const node = released(messages('a'))
  node.confirm('q:a')
  node.queues.delete('q')
  node.tick()
  node.tick()
  expect(node.transactions.summary).toMatchObject({ backlog: 0, isBlocked: false })
})

test('a released message keeps its hidden keys and replacement flag, and gets no TTL or death record', () => {
  const [plain, marked] = messages('ab')
  marked.hideKeys(['secret'])
  marked.markAsReplacement()
  const node = released([plain, marked], (each) => Object.assign(each, { policy: { 'retain-dropped': 700 } }))
  const heads = node.sent.map(({ message, headers }) => [
    headHiddenKeys(message.source, 0),
    message.isReplacement,
    message.ttlMs,
    headers['x-death'],
  ])
  expect(heads).toEqual([
    [[], false, NO_TTL, undefined],
    [['secret'], true, NO_TTL, undefined],
  ])
})

test('each message of a dead-lettered transaction has expired at the time of the decision', () => {
  const node = new TransactionNode({ deadLetterExchange: 'dead', deadLetterRoutingKey: 'q' })
  node.publish(...messages('ab', 'key'))
  node.transactions.decide('t', 'dead-letter', () => {})
  node.stored()
  const death = { queue: 'amq.transactions.x', reason: 'expired', exchange: 'x', 'routing-keys': ['key'], count: 1 }
  expect(
    node.sent.map(({ text, message, headers }) => [
      text,
      contentExchange(message.source, message.contentStart),
      headers,
    ]),
  ).toMatchObject(['q:a', 'q:b'].map((text) => [text, 'dead', { 'x-death': [death] }]))
})
