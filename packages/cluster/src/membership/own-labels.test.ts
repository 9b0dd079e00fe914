import { expect, test } from 'vitest'
import { ScriptedNode, UNAVAILABLE } from '../../test-support/scripted-node.ts'
import { OwnLabels } from './own-labels.ts'

function publishedTwice(...changes) {
  const node = new ScriptedNode(...changes)
  const labels = new OwnLabels(node.host)
  labels.publish()
  labels.publish()
  return { node, labels }
}

test.each([{ zone: 'z' }, { machine: 'm' }])('the label %j is proposed once, and again after a failure', (self) => {
  const { node, labels } = publishedTwice({ self })
  expect(node.commands).toEqual([{ kind: 'setFailureDomain', node: 'a', ...self }])

  node.proposals[0].done(UNAVAILABLE)
  labels.publish()
  expect(node.commands).toHaveLength(2)
})

test.each([
  ['they are unchanged', { members: { a: { zone: 'z' } } }, 0],
  ['the node is no member', { members: { a: null } }, 0],
])('labels are not proposed if %s', (_, change, warnings) => {
  const { node } = publishedTwice({ self: { zone: 'z' } }, change)

  expect(node.commands).toEqual([])
  expect(node.log.lines).toHaveLength(warnings)
})

test('tags are proposed when they are configured, and are removed with their configuration', () => {
  const tags = [{ name: 'rack', value: '1' }]
  const command = { kind: 'setFailureDomain', node: 'a' }
  expect(publishedTwice({ self: { tags } }).node.commands).toEqual([{ ...command, tags }])
  expect(publishedTwice({ self: { tags }, members: { a: { tags } } }).node.commands).toEqual([])
  expect(publishedTwice({ self: { tags: [] }, members: { a: { tags } } }).node.commands).toEqual([command])
})
