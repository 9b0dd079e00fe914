import { IMPORTED_DEFINITIONS } from '@warren/model'
import { definitionSections, recordBackup } from '@warren/operations'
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
  expect(reply.text).toContain('The data is kept because the definitions have changed.')
})

test('the time of a backup and the hash of an import are not data: they are not exported and do not prevent a join', async () => {
  const node = new FakeNode()
  const app = node.running
  app.do({ kind: 'bootstrap', clusterName: 'c1', guestPasswordHash: 'hash of guest' })
  const exported = () => definitionSections(app.metadata).map(({ items }) => [...items])
  const before = exported()
  await recordBackup(app, 'full', 5000)
  app.do({ kind: 'setParameter', component: IMPORTED_DEFINITIONS, vhost: '', name: 'sha256', value: '"0"' })
  expect([...app.metadata.parameters()]).toHaveLength(2)
  expect(exported()).toEqual(before)
  await run(node, 'join_cluster', ['rabbit@b'])
  expect(node.calls).toContain('join rabbit@b disc')
})
