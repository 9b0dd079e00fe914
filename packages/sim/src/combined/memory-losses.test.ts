import { expect, test } from 'vitest'
import { MemoryLosses } from './memory-losses.ts'

function setUp(type = 'classic') {
  const world = { nowMs: 10 }
  const nodes = new Map(['a', 'b'].map((id) => [id, { application: {}, incarnation: 1 }]))
  const queue = { name: 'q', settings: { type }, syncSet: ['a', 'b'] }
  const losses = new MemoryLosses(world, nodes)
  const observe = () => losses.observe({ queues: () => [queue], member: () => ({ incarnation: 1 }) })
  const stop = (id) => {
    nodes.get(id).application = undefined
    observe()
  }
  return { nodes, queue, losses, observe, stop }
}

test('a queue loses its transient messages only with the last member of its sync set', () => {
  const { losses, stop } = setUp()
  stop('a')
  expect(losses.hasLostSince('q', 0), 'with a mirror left').toBe(false)
  stop('b')
  expect(losses.hasLostSince('q', 10), 'an earlier message').toBe(true)
  expect(losses.hasLostSince('q', 11), 'a later message').toBe(false)
})

test('a node that has restarted, or has left the sync set, keeps no message', () => {
  const { nodes, queue, losses, observe } = setUp()
  nodes.get('a').incarnation = 2
  queue.syncSet = ['a']
  observe()
  expect(losses.hasLostSince('q', 0)).toBe(true)
})

test('a quorum queue loses nothing', () => {
  const { losses, stop } = setUp('quorum')
  for (const id of ['a', 'b']) stop(id)
  expect(losses.hasLostSince('q', 0)).toBe(false)
})
