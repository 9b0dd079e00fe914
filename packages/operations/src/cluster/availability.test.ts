import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { observedMembers, showAvailability } from './availability.ts'

test('nodes that are down or do not respond are missing, and cost the quorum if they are the majority', async () => {
  const cluster = new OperatorCluster('abc')
  expect(await cluster.result(showAvailability)).toEqual({ has_quorum: true, missing_nodes: [] })
  cluster.stop('b')
  expect(await cluster.result(showAvailability)).toEqual({ has_quorum: true, missing_nodes: ['rabbit@b'] })
  cluster.unreachable.add('c')
  expect(await cluster.result(showAvailability)).toEqual({ has_quorum: false, missing_nodes: ['rabbit@b', 'rabbit@c'] })
})

test.each([
  [{}, [true, true, true]],
  [{ 'rabbit@b': 1 }, [true, true, true]],
  [{ 'rabbit@b': 1, 'rabbit@c': 1 }, [true, false, false]],
])('unreachable nodes count as not running only without a quorum: %j', (missed, running) => {
  const cluster = new OperatorCluster('abc')
  cluster.app.view = () => ({ misses_since: missed })
  expect(Array.from(observedMembers(cluster).values(), (member) => member.running)).toEqual(running)
})
