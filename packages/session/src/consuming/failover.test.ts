import { expect, test } from 'vitest'
import { openScripted } from '../../test-support/scripted-node.ts'

/** A consumer of the queue `far`, which node b leads. */
function start(table = {}, queueTable = {}) {
  const opened = openScripted()
  const { node, consume } = opened
  node.service.addNode('b')
  const queue = node.declare('far', queueTable, { leader: 'b' })
  consume('far', { arguments: table })
  return { ...opened, queue, next: node.replace(queue, 'next'), loseLeader: () => queue.sink().cancelled('leaderDown') }
}

test('a consumer with x-cancel-on-ha-failover set to false follows its queue', () => {
  const { node, loseLeader } = start({ 'x-cancel-on-ha-failover': false })

  loseLeader()

  expect(node.run()).toEqual(['next: consume t'])
})

test('the connection is closed after 60 seconds without a leader (RESUME-3)', () => {
  const { node, next, loseLeader } = start()
  next.isDown = true

  loseLeader()

  expect(node.run(59_990)).toEqual([])
  expect(node.run(10)).toEqual(["closed: the consumer of queue 'far' cannot resume: the queue's leader is unavailable"])
})

test('the connection is closed if the leader has given the queue to an exclusive consumer', () => {
  const { node, next, loseLeader } = start()
  next.consume = (_options, done) => done({ ok: false, error: { kind: 'exclusiveUse' } })

  loseLeader()

  expect(node.run(500)).toEqual([expect.stringMatching(/^closed: .* another consumer has taken the queue/)])
})

test('the connection is closed if the leader has let the queue expire', () => {
  const { node, loseLeader } = start({}, { 'x-expires': 1000 })
  node.service.commit({ kind: 'deleteQueue', vhost: '/', name: 'far' })

  loseLeader()

  expect(node.run()).toEqual([expect.stringMatching(/^closed: .* the queue was deleted meanwhile/)])
})

test.each([
  ['deleted', { kind: 'deleteQueue', vhost: '/', name: 'far' }],
  ['marked down', { kind: 'nodeDown', node: 'b', incarnation: 1 }],
])('a consumer is cancelled at once if its queue is %s', (_, command) => {
  const { node, loseLeader } = start()
  node.service.commit(command)

  loseLeader()

  expect(node.run()).toEqual(['cancelled t'])
})

test("settling a delivery of the former leader does not release the consumer's memory", () => {
  const { node, queue, channel, account, loseLeader } = start()
  const bytes = account.bytesOf('subscription')
  queue.deliver(1)
  loseLeader()
  node.run()

  channel.settle(1, false, 'ack')

  expect(account.bytesOf('subscription')).toBe(bytes)
})
