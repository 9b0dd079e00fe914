import { expect, test } from 'vitest'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

test.each([
  ['change_password', ['guest', 'secret'], 'the changed password of user guest'],
  ['set_permissions', ['guest', '', '.*', '.*'], 'the changed permissions of user guest'],
  ['set_topic_permissions', ['guest', 'amq.topic', '^a', '^a'], 'the changed permissions of user guest'],
])('join_cluster on a running node refuses to discard the effect of %s', async (command, words, text) => {
  const node = new FakeNode()
  node.running.do({ kind: 'bootstrap', clusterName: 'c1', guestPasswordHash: 'hash of guest' })
  await run(node, command, words)
  const { reply } = await run(node, 'join_cluster', ['rabbit@b'])
  expect(reply).toMatchObject({ kind: 'error', text: expect.stringContaining(`: ${text}. To discard it`) })
})
