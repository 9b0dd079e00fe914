import { expect, test } from 'vitest'
import { FakeNode } from '../../test-support/fake-node.ts'
import { hasRunEnded, ownRun } from './node-run.ts'

test.each([
  [1, 3],
  [2, 0],
])('a node counts only the returns of its own incarnation (%i)', (incarnation, returns) => {
  const node = new FakeNode()
  node.member('a').returns = 3

  expect(ownRun({ ...node.broker, incarnation })).toEqual({ id: 'a', incarnation, returns })
})

test('the run of a node that has left the cluster has ended', () => {
  expect(hasRunEnded(new FakeNode().broker, { id: 'b', incarnation: 1 })).toBe(true)
})
