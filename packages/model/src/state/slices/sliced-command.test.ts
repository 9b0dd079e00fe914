import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { nodeUnreachable, QUORUM_TYPE, queueWith } from '../../builders.arbitrary.ts'
import { awaitsReturn } from '../../history/node-life.ts'
import {
  currentCluster,
  currentNodeUp,
  hare,
  mole,
  nodeDown,
  setDraining,
  toQueue,
  vhost,
  vole,
} from '../../metadata.arbitrary.ts'
import { hasAppliedMirrors } from './sliced-command.ts'

const NODES = [hare, mole, vole]

/** Each node leads two queues of each kind. */
function populated() {
  const replica = currentCluster(NODES)
  const definition = JSON.stringify({ 'ha-mode': 'exactly', 'ha-params': 2 })
  replica.do({ kind: 'setPolicy', vhost, name: 'two', pattern: '^two', applyTo: 'queues', priority: 0, definition })
  for (const [i, leader] of [...NODES, ...NODES].entries()) {
    replica.do({ ...queueWith(`quorum-${i}`, QUORUM_TYPE), leader })
    replica.declareQueue(`two-${i}`, { leader, durable: true })
    replica.declareQueue(`alone-${i}`, { leader, durable: true })
    replica.declareQueue(`transient-${i}`, { leader, durable: false })
    replica.declareExchange(`auto-${i}`, { autoDelete: true })
    replica.bind(`auto-${i}`, toQueue(`transient-${i}`))
  }
  return replica
}

/** Yields the events of each slice. */
function* slicesOf(replica, command, sliceQueues) {
  replica.index += 1
  const { metadata, index, name: proposer } = replica
  yield metadata.apply(index, { proposer, sequence: index, floor: index - 1, command }, sliceQueues).events
  while (metadata.unfinished !== undefined) yield metadata.applySlice(sliceQueues)
}

const COMMANDS = [
  ({ id, incarnation }) => nodeDown(id, incarnation),
  ({ id, incarnation }) => currentNodeUp(id, incarnation + 1),
  ({ id, incarnation, isDraining }) => setDraining(id, incarnation, !isDraining),
  ({ id, incarnation }) => ({ kind: 'nodeUnreachable', node: id, incarnation }),
  ({ id, incarnation }) => ({ kind: 'nodeReturned', node: id, incarnation }),
  ({ id, incarnation }) => ({ kind: 'reportLogLoss', node: id, incarnation: incarnation + 1, lacksFiles: true }),
  ({ id, incarnation, demotion }) => ({
    kind: 'setDemotion',
    node: id,
    incarnation,
    demotion: demotion === undefined ? 'hung' : undefined,
  }),
  ({ id }) => ({ kind: 'removeMember', id }),
  ({ id }) => ({ kind: 'removeMember', id, isReplaced: true }),
  ({ id, incarnation }) => ({ kind: 'startLineage', lineage: 100 + incarnation, node: id, forgotten: [] }),
  ({ incarnation }) => lengthPolicy('setPolicy', incarnation),
  ({ incarnation }) => lengthPolicy('setOperatorPolicy', incarnation),
  () => ({ kind: 'clearPolicy', vhost, name: 'two' }),
  () => ({ kind: 'clearOperatorPolicy', vhost, name: 'length' }),
]

function lengthPolicy(kind, length) {
  const definition = JSON.stringify({ 'max-length': length })
  return { kind, vhost, name: 'length', pattern: '[135]', applyTo: 'queues', priority: 1, definition }
}

test('SLICED-1: bounded slices give the events and the state of the whole command', async () => {
  const anyStep = fc.tuple(fc.constantFrom(...COMMANDS), fc.constantFrom(...NODES), fc.integer({ min: 1, max: 9 }))
  const property = fc.property(fc.array(anyStep, { minLength: 8 }), (steps) => {
    const [whole, sliced] = [populated(), populated()]
    for (const [commandFor, node, sliceQueues] of steps) {
      const command = commandFor(whole.metadata.member(node) ?? { id: node, incarnation: 1 })
      const slices = [...slicesOf(sliced, command, sliceQueues)]

      const counts = slices.map((events) => new Set(events.flatMap(({ queue }) => queue?.uid ?? [])).size)
      expect(Math.max(...counts), 'the queues of one slice').toBeLessThanOrEqual(sliceQueues)
      expect(JSON.stringify(slices.flat())).toBe(JSON.stringify(whole.apply(command).events))
      expect(sliced.metadata.hash()).toBe(whole.metadata.hash())
    }
  })
  await fc.assert(property, { numRuns: 25 })
})

test('SLICED-3: only the last slice advances the applied index', () => {
  const replica = populated()
  const { metadata, index } = replica
  const indexes = Array.from(slicesOf(replica, nodeDown(hare, 1), 10), () => metadata.appliedIndex)
  expect(indexes).toEqual([index, index, index + 1])
})

test('SLICED-3: a repeated policy is not reported as applied before it has reached every queue', () => {
  const replica = populated()
  const command = lengthPolicy('setPolicy', 1)
  const outcomes = Array.from(slicesOf(replica, command, 10), () => replica.metadata.evaluate(command)?.ok)
  expect(outcomes).toEqual([undefined, undefined, true])
})

test('SLICED-5: a queue waits for its node until the return has reached the queue', () => {
  const replica = populated()
  replica.do(nodeUnreachable(hare))
  const stateOf = (queue) => (awaitsReturn(replica.metadata, queue) ? 'waiting' : queue.state)
  const slices = slicesOf(replica, { kind: 'nodeReturned', node: hare, incarnation: 1 }, 10)
  expect(Array.from(slices, () => stateOf(replica.queue('transient-3')))).toEqual(['waiting', 'running', 'running'])
})

test('SLICED-6: each slice has its own generation of routes', () => {
  const replica = populated()
  const before = replica.metadata.generation
  const generations = Array.from(slicesOf(replica, nodeDown(hare, 1), 10), () => replica.metadata.generation)
  expect(new Set([before, ...generations]).size).toBe(4)
})

test('a mirror accepts a replication session as soon as its own queue has had its slice', () => {
  const replica = populated()
  slicesOf(replica, nodeDown(hare, 1), 10).next()
  const accepts = (node, name) =>
    hasAppliedMirrors(replica.metadata, replica.queue(name), { node, mirrorsChangedAt: replica.index })

  expect(accepts(vole, 'quorum-1')).toBe(true)
  expect(accepts(vole, 'quorum-4'), 'a queue of a later slice').toBe(false)
  expect(accepts('other-id', 'quorum-1'), 'a node that the command may still add').toBe(false)
})
