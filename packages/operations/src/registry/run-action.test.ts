import { expect, test } from 'vitest'
import { failure, namesOf, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { nodeView } from '../cluster/cluster-view.ts'
import { queueStatistics } from '../queues/queue-view.ts'
import { actionErrorText } from './action.ts'
import { runningMembers, runningNodeNamed, runOnAllNodes, runOnNode } from './run-action.ts'

test('invalid input is refused before it is forwarded', async () => {
  expect(await runOnNode(new OperatorCluster(), queueStatistics, 'b', { uids: 1 })).toMatchObject(
    failure('invalid', 'uids'),
  )
})

test('a standby node can run actions on itself, although it never counts as running', async () => {
  const cluster = new OperatorCluster('a')
  for (const id of 'xy') cluster.join(id, { site: 'west' })

  const { answers } = await runOnAllNodes(cluster.at('x'), nodeView, {})

  expect(answers.map(({ member }) => member.id)).toEqual(['a', 'x'])
  expect(runningNodeNamed(cluster.at('x'), 'rabbit@x')).toBe('x')
})

test.each([
  [false, ['rabbit@a', 'rabbit@b']],
  [true, ['rabbit@b']],
])('with isStandby = %s, a node that reaches only rabbit@b takes %j as running', (isStandby, names) => {
  const app = { ...new OperatorCluster('ab').app, isStandby, view: () => ({ reaches: ['rabbit@b'] }) }

  expect(namesOf(runningMembers({ app }))).toEqual(names)
})

test('an error of the metadata has a text', () => {
  expect(actionErrorText({ kind: 'noSuchVhost', vhost: 'orders' })).toContain('orders')
})
