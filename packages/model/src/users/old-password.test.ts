import { describe, expect, test } from 'vitest'
import { Partition, settle } from '../merge/partition.arbitrary.ts'
import { currentCluster, hare, mole } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { validPasswordHashes } from './old-password.ts'

const add = (passwordHash) => ({ kind: 'addUser', name: 'al', passwordHash, tags: ['management'] })
const remove = { kind: 'deleteUser', name: 'al' }
const set = (passwordHash) => ({ kind: 'changePassword', name: 'al', passwordHash })
const rotate = (passwordHash, keepOldUntilMs = 100) => ({ ...set(passwordHash), keepOldUntilMs })
const end = { kind: 'endPasswordOverlap', name: 'al' }
const setTags = { kind: 'setUserTags', name: 'al', tags: [] }

/** Such as `b, a until 100`. */
function passwordsOf(metadata) {
  const { passwordHash, oldPassword: old } = metadata.user('al')
  return old === undefined ? passwordHash : `${passwordHash}, ${old.hash} until ${old.expiresAtMs}`
}

function after(...commands) {
  const replica = currentCluster([hare, mole])
  for (const command of [add('a'), ...commands]) replica.do(command)
  return replica.metadata
}

test.each([
  ['a rotation keeps the replaced password', [rotate('b')], 'b, a until 100'],
  ['a second rotation displaces the first password', [rotate('b'), rotate('c', 200)], 'c, b until 200'],
  ['a plain change ends the overlap', [rotate('b'), set('c')], 'c'],
  ['the removal of the password ends the overlap', [rotate('b'), set('')], ''],
  ['the removal of the password begins no overlap', [rotate('')], ''],
  ['a user without a password has none to keep', [set(''), rotate('b')], 'b'],
  ['the overlap can be ended', [rotate('b'), end], 'b'],
  ['a change of tags keeps the overlap', [rotate('b'), setTags], 'b, a until 100'],
  ['a recreated user has no old password', [rotate('b'), remove, add('b')], 'b'],
  ['the same hash keeps the overlap', [rotate('b'), set('b')], 'b, a until 100'],
  ['a repeated rotation moves the end of the overlap', [rotate('b'), rotate('b', 200)], 'b, a until 200'],
  ['a repeated rotation does not revive an overlap', [rotate('b'), end, rotate('b')], 'b'],
])('%s (ROTATE-1, ROTATE-2)', (_, commands, expected) => {
  expect(passwordsOf(after(...commands))).toBe(expected)
})

test('the old password is valid until it expires', () => {
  const user = after(rotate('b')).user('al')
  expect(validPasswordHashes(user, 99)).toEqual(['b', 'a'])
  expect(validPasswordHashes(user, 100)).toEqual(['b'])
})

test('a snapshot and the state hash include the old password', () => {
  const metadata = after(rotate('b'))
  expect(passwordsOf(Metadata.restore(metadata.snapshot()))).toBe('b, a until 100')
  expect(metadata.hash()).not.toEqual(after(rotate('b', 101)).hash())
})

describe('the merge after a partition (MERGE-2)', () => {
  function partitionWith(before, onLost, onWon) {
    const partition = Partition.after(add('a'), ...before)
    for (const command of onLost) partition.lost.do(command)
    for (const command of onWon) partition.won.do(command)
    return partition
  }

  test.each([
    ["takes the losing side's rotation", [], [rotate('b')], [], 'b, a until 100'],
    ['takes it despite new tags', [], [rotate('b')], [setTags], 'b, a until 100'],
    ["keeps the winning side's rotation despite new tags", [], [setTags], [rotate('b')], 'b, a until 100'],
    ["takes the losing side's end of the overlap", [rotate('b')], [end], [], 'b'],
    ['takes that end despite new tags', [rotate('b')], [end], [setTags], 'b'],
    ['takes that end despite an extension', [rotate('b')], [end], [rotate('b', 200)], 'b'],
    ["keeps the winning side's end despite new tags", [rotate('b')], [setTags], [end], 'b'],
    ['keeps that end despite an extension', [rotate('b')], [rotate('b', 200)], [end], 'b'],
    ['leaves no password if the losing side returned to that hash', [rotate('b')], [set('a')], [end], ''],
    ['takes the shorter overlap', [rotate('b')], [rotate('b', 50)], [rotate('b', 200)], 'b, a until 50'],
    ['drops a password that the losing side replaced at once', [], [set('c')], [rotate('b')], 'b'],
    ['drops a password that the winning side replaced at once', [], [rotate('b')], [set('c')], 'c'],
    ['leaves no password if the winning side removed it', [], [rotate('b')], [set('')], ''],
    ['leaves no password if the losing side removed it', [rotate('b')], [set('')], [setTags], ''],
    ['keeps the common old password of two rotations', [], [rotate('c', 50)], [rotate('b')], 'b, a until 50'],
    ['follows a further rotation of the losing side', [rotate('b')], [rotate('c')], [end], 'c, b until 100'],
    ['keeps the overlap of a recreated user', [], [setTags], [remove, add('x'), rotate('y')], 'y, x until 100'],
  ])('%s', (_, before, onLost, onWon, expected) => {
    const partition = partitionWith(before, onLost, onWon)
    partition.merge()
    expect(passwordsOf(partition.won.metadata)).toBe(expected)
    expect(partition.merge(), 'a second node of the losing side changes nothing').toBe(false)
  })

  test("the end of an overlap removes none of the winning side's new tags", () => {
    const partition = partitionWith([rotate('b')], [end], [{ ...setTags, tags: ['monitoring'] }])
    partition.merge()
    expect(partition.won.metadata.user('al').tags).toEqual(['monitoring'])
  })

  test('a late node does not revive an overlap whose end is forgotten', () => {
    const partition = partitionWith([rotate('b')], [setTags], [end])
    settle(partition.won)
    partition.merge()
    expect(passwordsOf(partition.won.metadata)).toBe('b')
  })
})
