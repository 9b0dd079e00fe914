import { historyQueueName } from '@warren/model'
import { expect, test } from 'vitest'
import { PublishingNode } from '../../test-support/fake-nodes/publishing-node.ts'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { headAndContent } from '../../test-support/wire-records.ts'
import { BindingHistory } from './binding-history.ts'

const HISTORY = historyQueueName('x')

/** The history of the exchange `x` has the messages at `positions`, with the routing key `r`. */
function open(positions = [1, 2, 3]) {
  const node = new PublishingNode()
  const [record] = [HISTORY, 'q', 'r'].map((name, at) => node.declare(name, at + 1))
  node.metadata.exchange = () => ({ type: 'x-recent-history' })
  const [retained, pagedOut, damage] = [new Set(), new Set(), new Set()]
  const messageLog = Object.assign(node.dependencies.messageLog, {
    damage,
    retain: (position) => retained.add(position),
    release: (position) => retained.delete(position),
    isInMemory: (position) => !pagedOut.has(position) && !damage.has(position),
    fetch(position, done) {
      pagedOut.delete(position)
      node.time.after(1, done)
    },
    locate(position) {
      const message = messageOf(`m${position}`, { routingKey: 'r' })
      const buffer = headAndContent(message)
      messageLog.located = {
        buffer,
        recordStart: 0,
        contentStart: buffer.length - message.contentEnd,
        contentEnd: buffer.length,
      }
    },
  })
  const queue = {
    record,
    deliverNow() {},
    forEachStored(_, take) {
      for (const position of positions) take(position, position)
    },
  }
  const history = new BindingHistory(node.dependencies, () => queue)
  const bind = (name, kind = 'queue') => history.bound({ vhost: '/', source: 'x', destination: { kind, name } })
  return { node, retained, pagedOut, damage, bind }
}

test('a replay retains its messages while it waits for the disk, and skips damaged ones', () => {
  const { node, retained, pagedOut, damage, bind } = open()
  damage.add(1)
  pagedOut.add(3)

  bind('q')
  expect(node.confirm()).toEqual(['q:m2'])
  expect([...retained]).toEqual([3])

  node.time.advance(1)
  expect(node.confirm()).toEqual(['q:m3'])
  expect([...retained]).toEqual([])
})

test('a bound exchange routes the history by the original routing keys', () => {
  const { node, bind } = open([1])

  bind('other', 'exchange')

  expect(node.routed[0]).toContain('other')
  expect(node.confirm()).toEqual(['r:m1'])
})

test.each([
  ['from an empty history', [], 'q'],
  ['to the history queue itself', [1], HISTORY],
])('nothing is replayed %s', (_, positions, name) => {
  const { node, bind } = open(positions)

  bind(name)

  expect(node.confirm()).toEqual([])
})

test('nothing is replayed without a history queue', () => {
  const { node, bind } = open()
  node.queues.delete(HISTORY)

  bind('q')

  expect(node.confirm()).toEqual([])
})
