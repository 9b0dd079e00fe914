import { expect, test, vi } from 'vitest'
import { openScripted, STREAM } from '../../test-support/scripted-node.ts'

/** The stream clients' hash puts these keys into the partitions 0 and 1 of two, and 2 and 1 of four. */
const [MOVING, STAYING] = ['größe', 'hello']

/** An open transaction with a message for the queue `q`, the stream `plain` and a super stream of two partitions. */
function start(key: string, alsoBound: readonly string[] = []) {
  const { node, client, channel } = openScripted()
  const { service } = node
  const addPartitions = (...orders: number[]) => {
    for (const order of orders) {
      node.declare(`s${order}`, STREAM)
      service.bind('s', `s${order}`, String(order), { 'x-stream-partition-order': order })
    }
  }
  service.addExchange('s', 'direct', { 'x-super-stream': true })
  addPartitions(0, 1)
  node.declare('plain', STREAM)
  for (const queue of ['q', 'plain', ...alsoBound]) service.bind('amq.fanout', queue)
  service.bind('amq.fanout', 's', '', {}, 'exchange')
  channel.enableTransactions(() => {})
  client.publish({ exchange: 'amq.fanout', headers: { 'x-stream-key': key } })

  const committedTargets = () => {
    const commit = vi.fn()
    node.context.committer = { commit }
    channel.endTransaction('commit', () => {})
    return commit.mock.calls[0][0].publishes[0].targets.map(({ record }) => record.name).sort()
  }
  return { service, addPartitions, committedTargets }
}

test.each([
  [MOVING, 's2'],
  [STAYING, 's1'],
])('after the super stream has grown, the key %s is committed to %s, and other targets stay', (key, partition) => {
  const { service, addPartitions, committedTargets } = start(key)
  const destination = { kind: 'queue', name: 'plain' }

  addPartitions(2, 3)
  service.commit({ kind: 'unbind', vhost: '/', source: 'amq.fanout', destination, routingKey: '', arguments: [] })

  expect(committedTargets()).toEqual(['plain', 'q', partition])
})

test('a partition that the message still reaches is not replaced by a newly bound one', () => {
  const { service, committedTargets } = start(STAYING)

  service.bind('amq.fanout', 's0')

  expect(committedTargets()).toEqual(['plain', 'q', 's1'])
})

test('a message that moves is not merged into a partition that it already reaches by another binding', () => {
  const { addPartitions, committedTargets } = start(MOVING, ['s1'])

  addPartitions(2, 3)

  expect(committedTargets()).toEqual(['plain', 'q', 's1', 's2'])
})
