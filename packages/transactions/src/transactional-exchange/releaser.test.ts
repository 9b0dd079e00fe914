import { EPOCH_INDEXES } from '@warren/kernel'
import { expect, test } from 'vitest'
import { decisionOf, TransactionNode, transactional } from '../../test-support/transaction-node.ts'

const UNROUTABLE = 'transactional message is unroutable'

/** The transaction `t` has the entries 1 and 2, and its commit is entry 3. */
function committed(routingKey = 'q', settings = {}): TransactionNode {
  const node = new TransactionNode(settings)
  node.declare('r', 3)
  node.publish(transactional('t', 'a', routingKey), transactional('t', 'b', routingKey), decisionOf('t', 'commit'))
  node.run()
  return node
}

const indexes = (node: TransactionNode) => [...node.entries.keys()]
const numbers = (node: TransactionNode) => node.sent.map(({ headers }) => headers['x-transaction-sequence'])
const state = ({ transactions: { summary } }: TransactionNode) => [summary.backlog, summary.isBlocked]

test('messages are sent once their plan is safe, and removed once all targets have them (RELEASE-1)', () => {
  const node = committed('q,r')
  expect([node.plans, node.sent, state(node)]).toEqual([
    {
      '1 3': [
        [1, 2, 3],
        [2, 2, 3],
      ],
    },
    [],
    [2, false],
  ])
  node.stored()
  expect(numbers(node)).toEqual(['1.3 1 1', '1.3 2 1', '1.3 1 1', '1.3 2 1'])
  expect(node.confirm('r:b')).toEqual(['q:a', 'q:b', 'r:a', 'r:b'])
  expect([indexes(node), state(node), node.storing]).toEqual([[2, 3], [1, true], []])
  node.tick()
  expect([node.confirm(), indexes(node), state(node)]).toEqual([['r:b'], [3], [0, false]])
})

test('a plan that is not safe is not carried out until a later round is safe (RELEASE-1)', () => {
  const node = committed()
  node.stored(false)
  expect([node.sent, node.storing]).toEqual([[], []])
  node.tick()
  node.stored()
  expect([node.confirm(), Object.keys(node.plans)]).toEqual([['q:a', 'q:b'], ['1 3']])
})

test('a plan and a decision are deleted only after the removal of all their messages is safe (RELEASE-3)', () => {
  const node = committed('q', { decisionTtlMs: 0 })
  const kept = () => [Object.keys(node.plans), indexes(node)]
  node.stored()
  node.confirm('q:b')
  node.tick()
  node.stored()
  expect(kept()).toEqual([['1 3'], [2, 3]])
  node.confirm()
  node.tick()
  node.stored(false)
  node.tick()
  expect(kept()).toEqual([['1 3'], [3]])
  node.stored()
  expect(kept()).toEqual([[], []])
  node.tick()
  expect(node.storing).toEqual([])
})

test('a removal is made safe although its plan has other messages left', () => {
  const node = new TransactionNode({ decisionTtlMs: 0 })
  node.publish(...['t', 'u'].flatMap((id) => [transactional(id, id), decisionOf(id, 'commit')]))
  node.stored()
  node.confirm('q:u')
  node.tick()
  node.stored()
  expect(indexes(node)).toEqual([3, 4])
})

test('a decision is forgotten at the first tick after its time', () => {
  const node = committed('q', { decisionTtlMs: 5_000 })
  node.stored()
  node.confirm()
  node.tick()
  node.stored()
  node.tick(4_999)
  expect(indexes(node)).toEqual([3])
  node.tick(1)
  expect(indexes(node)).toEqual([])
})

test('one round runs at a time, and the next one continues its sequences', () => {
  const node = committed()
  node.publish(transactional('t', 'c', 'r'))
  node.tick()
  expect([node.storing.length, state(node)]).toEqual([1, [3, false]])
  node.stored()
  expect(node.storing).toHaveLength(1)
  node.stored()
  expect([numbers(node), node.storing]).toEqual([['1.3 1 1', '1.3 2 1', '1.3 3 3'], []])
})

test("a new leader repeats the plans in order, and numbers its own above its predecessor's (RELEASE-2, RELEASE-4)", () => {
  const node = committed()
  node.stored()
  node.publish(transactional('t', 'c'))
  node.stored()
  node.sent.shift()?.answer(true)
  node.confirm('q:b')
  node.publish(transactional('t', 'd'))
  const notes = [...node.notes].reverse()
  node.notes.clear()
  for (const [key, text] of notes) node.notes.set(key, text)
  node.queue.record = { ...node.queue.record, epoch: 2 }
  node.metadata.lineage = 4
  node.lead()
  expect(state(node)).toEqual([3, false])
  node.stored()
  expect(numbers(node)).toEqual(['1.3 2 2', '1.3 3 2', `1.4 ${2 * EPOCH_INDEXES} 2`])
  expect([node.confirm(), state(node)]).toEqual([
    ['q:b', 'q:c', 'q:d'],
    [0, false],
  ])
})

test('a new leader takes a message whose decision it lacks out of the plan, and deletes an empty plan', () => {
  const node = committed()
  node.entries.delete(3)
  node.lead()
  expect(node.plans).toEqual({ '1 3': [[0], [0]] })
  node.stored(false)
  node.tick()
  node.stored()
  expect([node.plans, node.sent, indexes(node)]).toEqual([{}, [], [1, 2]])
})

test('nothing is planned while the queue has too few replicas in sync', () => {
  const node = new TransactionNode()
  node.run()
  node.stored()
  Object.assign(node.queue.record.settings, { mirroring: { minInSync: 2 } })
  node.publish(transactional('t', 'a'), decisionOf('t', 'commit'))
  node.tick()
  expect([node.storing, state(node)]).toEqual([[], [1, false]])
  Object.assign(node.queue.record, { syncSet: ['a', 'b'] })
  node.tick()
  node.stored()
  expect(node.confirm()).toEqual(['q:a'])
})

test('rolled-back and vanished messages are removed without a barrier, once that plan is safe', () => {
  const node = new TransactionNode({ deadLetterExchange: 'dead' })
  node.publish(transactional('t', 'a'), decisionOf('t', 'rollback'), transactional('u', 'b'), decisionOf('u', 'commit'))
  node.entries.delete(3)
  node.run()
  expect([node.plans, indexes(node), node.barriers]).toEqual([{ '1 3': [[1], [3]] }, [1, 2, 4], []])
  node.stored()
  expect([indexes(node), node.sent, state(node), node.warnings]).toEqual([[2, 4], [], [0, false], []])
})

test('a message is routed again after a barrier, and after a failed barrier at the next tick', () => {
  const node = committed('late')
  node.endBarrier({ kind: 'unavailable' })
  expect([node.plans, node.barriers]).toEqual([{}, []])
  node.tick()
  node.declare('late', 4)
  node.endBarrier()
  node.stored()
  expect([node.confirm(), node.counts.unroutable]).toEqual([['late:a', 'late:b'], 0])
})

test('unroutable committed messages are counted and dropped, with one warning', () => {
  const node = committed('nowhere')
  node.declare('amq.dropped.amq.transactions.x', 4) // Left from an earlier policy.
  node.endBarrier()
  node.stored()
  expect([indexes(node), node.sent, node.counts.unroutable]).toEqual([[3], [], 2])
  expect(node.warnings).toEqual([[UNROUTABLE, { vhost: '/', exchange: 'x', outcome: 'commit', action: 'drop' }]])
})

test('with retain-dropped, unroutable messages wait for the retention queue, and get its TTL', () => {
  const node = committed('nowhere')
  node.policy = { 'retain-dropped': 700 }
  node.endBarrier()
  node.stored()
  expect([state(node), node.plans, node.counts.unroutable, node.storing]).toEqual([[2, true], {}, 0, []])
  node.declare('amq.dropped.amq.transactions.x', 4)
  node.tick()
  node.endBarrier()
  node.stored()
  expect(node.sent.map(({ message }) => message.ttlMs)).toEqual([700, 700])
  expect([node.confirm().length, state(node), node.counts.unroutable]).toEqual([2, [0, false], 2])
  expect(node.warnings).toMatchObject([[UNROUTABLE, { action: 'keep' }]])
})

test('a dead-lettered message without a target is kept', () => {
  const node = new TransactionNode({ deadLetterExchange: 'dead' })
  node.publish(transactional('t', 'a', 'nowhere'))
  node.transactions.decide('t', 'dead-letter', () => {})
  node.run()
  node.endBarrier()
  node.stored()
  expect([indexes(node), state(node), node.counts.unroutable]).toEqual([[1, 2], [1, true], 0])
  expect(node.warnings).toMatchObject([[UNROUTABLE, { outcome: 'dead-letter', action: 'keep' }]])
})

test('a round ends with the message that brings it to 8,192 targets', () => {
  const node = new TransactionNode()
  const targets = new Array(4_096).fill(node.queues.get('q'))
  Object.assign(node.metadata.router, { routeCommitted: (...given: unknown[][]) => given[4].push(...targets) })
  node.publish(...['a', 'b', 'c'].map((body) => transactional('t', body)), decisionOf('t', 'commit'))
  node.run()
  expect([(node.plans['1 3'] as []).length, state(node)]).toEqual([2, [3, false]])
})

test('each waiter is called once, when the last message of its decision is confirmed', () => {
  const node = committed()
  const results: boolean[] = []
  const wait = (id: string) => node.transactions.whenReleased(id, (isReleased) => results.push(isReleased))
  wait('t')
  wait('t')
  node.stored()
  node.confirm('q:b')
  expect(results).toEqual([])
  node.tick()
  expect(results.splice(0), 'the first message was progress').toEqual([false, false])
  wait('t')
  wait('t')
  node.confirm()
  wait('t')
  wait('forgotten')
  node.transactions.close()
  expect(results).toEqual([true, true, true, true])
})

test('the release of an earlier decision is progress for a waiter, and that of a later one is not', () => {
  const node = committed()
  node.publish(transactional('u', 'c', 'r'), decisionOf('u', 'commit'))
  node.publish(transactional('v', 'd', 'q'), decisionOf('v', 'commit'))
  node.stored()
  node.confirm('q:a', 'q:b')
  node.stored()
  const results: unknown[] = []
  for (const id of ['t', 'v']) node.transactions.whenReleased(id, (...result) => results.push([id, ...result]))
  expect(node.confirm()).toEqual(['r:c'])
  node.tick()
  expect(results).toEqual([['v', false, true]])
})

test('a waiter must ask again if the leader closes', () => {
  const node = committed()
  const results: boolean[] = []
  node.transactions.whenReleased('t', (isReleased) => results.push(isReleased))
  node.transactions.close()
  node.transactions.close()
  expect(results).toEqual([false])
})
