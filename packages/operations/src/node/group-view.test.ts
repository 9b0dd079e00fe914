import { expect, test } from 'vitest'
import { groupPartitions, groupStates, nodeFields, shownNodes } from './group-view.ts'

/** Two machines. `a2` is listed before its first node, as after that node's replacement. */
function cluster(changes = {}) {
  const records = [
    { id: 'a2', name: 'r-2@a', firstNode: 'r@a' },
    { id: 'a', name: 'r@a' },
    { id: 'b', name: 'r@b' },
    { id: 'b2', name: 'r-2@b', firstNode: 'r@b' },
  ].map((record) => ({ ...record, running: true, ...changes[record.id] }))
  return { records, members: new Map(records.map((record) => [record.id, record])) }
}

test('a queue that moves within a group has one replica there (PROJECTION-1)', () => {
  expect(shownNodes(cluster().members, ['a2', 'b2', 'a', 'removed'])).toEqual(['r@a', 'r@b', 'removed'])
})

test('only an additional node has the field process (PROJECTION-2)', () => {
  const { members } = cluster()
  expect(nodeFields(members.get('a'))).toStrictEqual({ node: 'r@a' })
  expect(nodeFields(members.get('a2'))).toStrictEqual({ node: 'r@a', process: 'r-2@a' })
})

test.each([
  ['its first node is down', { a: { running: false } }, 'stopped'],
  ['an additional node is unreachable', { a2: { running: false, mayReturn: true } }, 'stopped'],
  ['a surplus node is down', { a2: { running: false } }, 'running'],
])('the state of a group if %s', (_, changes, state) => {
  expect(groupStates(cluster(changes).records)).toEqual([
    ['r@a', state],
    ['r@b', 'running'],
  ])
})

test.each([
  [['r-2@a'], []],
  [['r-2@a', 'r@b', 'r-2@b'], [['r@a', ['r@b']]]],
])('the unreachable nodes %j are the partitions %j', (cannotReach, partitions) => {
  const app = { metadata: { allMembers: () => cluster().records }, partitions: () => [{ node: 'r@a', cannotReach }] }
  expect([...groupPartitions({ app })]).toEqual(partitions)
})
