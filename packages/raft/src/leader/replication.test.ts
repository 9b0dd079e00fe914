import { expect, test } from 'vitest'
import { RaftGroup } from '../../test-support/raft-group.ts'

function elected(...names: readonly string[]): RaftGroup {
  const group = new RaftGroup(names)
  group.elect('a')
  group.propose('a', 'first')
  group.deliverAll()
  return group
}

/** Of appends with entries that are under way: to whom, and how many entries. */
function appends(group: RaftGroup): readonly string[] {
  return group.mail.flatMap((message) => {
    if (message.kind !== 'appendEntries' || message.entries.length === 0) return []
    return [`${message.to} ${message.entries.length}`]
  })
}

function lastApplied(group: RaftGroup, ...names: readonly string[]): readonly (string | undefined)[] {
  return names.map((name) => group.applied(name).at(-1))
}

test('all followers get a proposal at once, and the news of its commit', () => {
  const group = elected('a', 'b', 'c')
  group.propose('a', 'x')
  expect(appends(group)).toEqual(['b 1', 'c 1'])
  group.deliverAll()
  expect(lastApplied(group, 'a', 'b', 'c')).toEqual(['x', 'x', 'x'])
})

test("what is proposed while the leader's disk writes shares the next append, and its acceptance waits for that disk", () => {
  const group = elected('a', 'b', 'c')
  group.hold('a')
  for (const text of ['x', 'y', 'z']) group.propose('a', text)
  expect(appends(group)).toEqual(['b 1', 'c 1'])
  group.deliverAll() // Nobody says anything: the leader could do nothing with it.
  expect(lastApplied(group, 'a', 'b', 'c')).toEqual(['first', 'first', 'first'])
  group.sync('a')
  expect(appends(group)).toEqual(['b 2', 'c 2'])
  group.deliverAll()
  expect(lastApplied(group, 'a', 'b', 'c')).toEqual(['z', 'z', 'z'])
})

test("two followers commit without the leader's disk, a heartbeat later", () => {
  const group = elected('a', 'b', 'c')
  group.hold('a')
  group.propose('a', 'x')
  group.deliverAll()
  group.tick('a', 1)
  group.deliverAll()
  group.tick('a', 1)
  group.deliverAll()
  expect(lastApplied(group, 'b', 'c')).toEqual(['x', 'x'])
})

test('where a commit takes more than one follower, what is proposed shares the append after its answer', () => {
  const group = elected('a', 'b', 'c', 'd')
  for (const text of ['x', 'y', 'z']) group.propose('a', text)
  expect(appends(group)).toEqual(['b 1', 'c 1', 'd 1'])
  group.deliverAll()
  expect(lastApplied(group, 'a', 'b', 'c', 'd')).toEqual(['z', 'z', 'z', 'z'])
})

test('a follower whose answer was lost gets the rest all the same', () => {
  const group = elected('a', 'b', 'c', 'd')
  group.propose('a', 'x')
  group.mail.length = 0
  group.propose('a', 'y')
  for (let i = 0; i < 3; i += 1) {
    group.tick('a', 1)
    group.deliverAll()
  }
  expect(group.applied('c').slice(-2)).toEqual(['x', 'y'])
})

test('entries that wait for the disk of the leader tell all of a commit: one message to each follower, one back', () => {
  const group = elected('a', 'b', 'c')
  group.call('a', (node) => node.setDiskFirst(true))
  group.hold('a')
  group.propose('a', 'x')
  expect(group.mail).toEqual([])
  group.sync('a')
  expect(appends(group)).toEqual(['b 1', 'c 1'])
  const before = group.lines.length
  group.deliverAll()
  expect(lastApplied(group, 'a', 'b', 'c')).toEqual(['x', 'x', 'x'])
  expect(group.lines.slice(before).filter((line) => line.includes('>'))).toHaveLength(4)
})

test('when the disk of the leader is found to hang, its entries leave without it', () => {
  const group = elected('a', 'b', 'c')
  group.call('a', (node) => node.setDiskFirst(true))
  group.hold('a')
  group.propose('a', 'x')
  group.call('a', (node) => node.setDiskFirst(false))
  expect(appends(group)).toEqual(['b 1', 'c 1'])
})

test('learners, and followers that do not decide alone with the leader, do not wait for its disk', () => {
  const group = elected('a', 'b', 'c', 'd')
  group.call('a', (node) => node.setDiskFirst(true))
  group.hold('a')
  group.propose('a', 'x')
  expect(appends(group)).toEqual(['b 1', 'c 1', 'd 1'])
})
