import { describe, expect, test } from 'vitest'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { withoutKnownDeletions, withoutUndoneDeletions } from '../history/recreated-users.ts'
import { allFlagsExcept, currentCluster, declareExchange, hare, mole, vhost } from '../metadata.arbitrary.ts'
import { Partition, settle } from './partition.arbitrary.ts'
import { grantsToReplacement, liftsRestriction } from './revoked-access.ts'

const addUser = (passwordHash, tags = [], name = 'al') => ({ kind: 'addUser', name, passwordHash, tags })
const deleteUser = { kind: 'deleteUser', name: 'al' }
const setPassword = (passwordHash) => ({ kind: 'changePassword', name: 'al', passwordHash })
const setTags = (...tags) => ({ kind: 'setUserTags', name: 'al', tags })
const addShop = { kind: 'addVhost', name: 'shop', description: '', tags: [] }
const deleteShop = { kind: 'deleteVhost', name: 'shop' }
const ofUser = { user: 'al', vhost: 'shop' }
const permit = (patterns = {}) => {
  return { kind: 'setPermissions', ...ofUser, configure: '.*', write: '.*', read: '.*', ...patterns }
}
const topics = (facts = {}) => ({
  kind: 'setTopicPermissions',
  ...ofUser,
  exchange: 'x',
  write: 'w',
  read: '.*',
  ...facts,
})
const clearTopics = { kind: 'clearTopicPermissions', ...ofUser }
const commandsOf = (definitions) => definitions.map(({ command }) => command)
const both = (own, lost) => `^(?=[\\s\\S]*(?:${own}))(?=[\\s\\S]*(?:${lost}))`

function partitionWith(onLost, onWon, before = []) {
  const partition = Partition.after(addUser('one', ['administrator']), addShop, ...before)
  for (const command of onLost) partition.lost.do(command)
  for (const command of onWon) partition.won.do(command)
  return partition
}

describe('conflicting permissions (MERGE-2)', () => {
  const own = permit({ write: 'w' })

  test.each([
    ['configure', own, permit({ configure: 'c' }), permit({ configure: 'c', write: 'w' })],
    ['read', own, permit({ read: 'r' }), permit({ write: 'w', read: 'r' })],
    ['topic read', topics(), topics({ read: 'r' }), topics({ read: 'r' })],
    ['write, by both patterns', own, permit({ write: 'v' }), permit({ write: both('w', 'v') })],
    [
      'write, by a third pattern',
      permit({ write: both('w', 'v') }),
      permit({ write: 'u' }),
      permit({ write: both(both('w', 'v'), 'u') }),
    ],
    [
      'write, although an alternative of the own pattern ends with the other one',
      permit({ write: 'w|(?=[\\s\\S]*(?:v))' }),
      permit({ write: 'v' }),
      permit({ write: both('w|(?=[\\s\\S]*(?:v))', 'v') }),
    ],
    ['everything', own, { kind: 'clearPermissions', ...ofUser }, { kind: 'clearPermissions', ...ofUser }],
  ])('restrict %s', (_, onWon, onLost, expected) => {
    const { proposed, revocations, skipped } = partitionWith([onLost], [onWon], [permit({ read: 'old' })]).prepare()
    expect([commandsOf(revocations), proposed, skipped]).toEqual([[expected], revocations, []])
  })

  test('revoke nothing if the losing side allows everything', () => {
    expect(partitionWith([permit()], [own]).prepare().revocations).toEqual([])
  })

  test('allow no name if the cluster cannot combine the patterns', () => {
    const whole = currentCluster([hare, mole], allFlagsExcept(oldFlag('look_around')))
    for (const command of [addUser('one'), addShop]) whole.do(command)
    const partition = new Partition(whole)
    partition.won.do(own)
    partition.lost.do(permit({ write: 'v' }))
    expect(commandsOf(partition.prepare().revocations)).toEqual([permit({ write: '' })])
  })

  test.each([
    ['is proposed', [], [topics()]],
    ['is not proposed for a deleted user', [deleteUser], []],
    ['is not proposed for a deleted vhost', [deleteShop], []],
  ])("a late node's topic restriction %s", (_, onWon, expected) => {
    const partition = partitionWith([topics()], [declareExchange('x'), ...onWon])
    settle(partition.won)
    expect(commandsOf(partition.prepare().proposed)).toEqual(expected)
  })
})

describe('conflicting changes of a user (MERGE-2)', () => {
  const recreate = (...facts) => [deleteUser, addUser(...facts)]

  test.each([
    ['both sides have recreated it', recreate('lost'), recreate('won', ['monitoring']), 'won', ['monitoring']],
    ['the winning side has recreated it', [setTags()], recreate('won', ['monitoring']), 'won', ['monitoring']],
    [
      'the winning side has replaced the new password of the losing side',
      [setPassword('two')],
      [setPassword('two'), setPassword('one')],
      'one',
      ['administrator'],
    ],
  ])("leave the winning side's user if %s", (_, onLost, onWon, passwordHash, tags) => {
    const partition = partitionWith(onLost, onWon)
    partition.merge()
    expect(partition.won.metadata.user('al')).toEqual({ name: 'al', passwordHash, tags })
  })

  test.each([
    ['the losing side has returned to an earlier one', ['two'], ['one'], [], 'one'],
    ['the losing side has replaced one that was set again', ['two', 'one'], ['two'], [], 'two'],
    ['the winning side has returned to an earlier one', ['two'], [], ['one'], 'one'],
    ['both sides still have one that was set again', ['two', 'one'], [], [], 'one'],
  ])('leave the latest password if %s', (_, before, onLost, onWon, passwordHash) => {
    const whole = currentCluster([hare, mole])
    for (const command of [addUser('one'), ...before.map(setPassword)]) whole.do(command)
    const partition = new Partition(whole)
    for (const command of [...onLost.map(setPassword), setTags('a')]) partition.lost.do(command)
    for (const command of [...onWon.map(setPassword), setTags('b')]) partition.won.do(command)
    partition.merge()
    expect(partition.won.metadata.user('al').passwordHash).toBe(passwordHash)
  })

  test("keep the winning side's new tag if a file of 0.7.0 has only a new password", () => {
    const partition = partitionWith([setPassword('two')], [setTags('monitoring')])
    const definitions = partition.lost.metadata.recentDefinitions()
    partition.merge(definitions.map(({ hasSameTags: _tags, passwordChangeId: _id, ...old }) => old))
    expect(partition.won.metadata.user('al')).toMatchObject({ passwordHash: 'two', tags: ['monitoring'] })
  })

  test('delete a user that was recreated before the partition', () => {
    const whole = currentCluster([hare, mole])
    for (const command of [addUser('one'), ...recreate('two')]) whole.do(command)
    const partition = new Partition(whole)
    partition.won.do(setTags('monitoring'))
    partition.lost.do(deleteUser)
    partition.merge()
    expect(partition.won.metadata.user('al')).toBeUndefined()
  })

  test("do not let a late node's recreated user replace a newer password (MERGE-1)", () => {
    const partition = partitionWith(recreate('lost', ['administrator']), [setPassword('won')])
    settle(partition.won)
    expect([partition.merge(), partition.won.metadata.user('al').passwordHash]).toEqual([false, 'won'])
  })

  test("do not let a late node's password replace a newer one whose change is forgotten (MERGE-1)", () => {
    const partition = partitionWith([setTags()], [setPassword('won')])
    settle(partition.won)
    partition.merge()
    partition.won.do(setTags('monitoring'))
    partition.lost.do(setTags('management'))
    partition.merge()
    expect(partition.won.metadata.user('al').passwordHash).toBe('won')
  })
})

describe('a user that reaches the winning side through a third side, which never had it (MERGE-2)', () => {
  /** The third side splits off before the user is added, wins against the losing side, and then loses too. */
  function mergeThroughThirdSide(onLost, onWon) {
    const { won, lost: third } = Partition.after()
    third.name = 'third'
    won.do(addUser('one'))
    const { lost } = new Partition(won)
    for (const command of onLost) lost.do(command)
    for (const command of onWon) won.do(command)
    const merge = ({ metadata }, winner) => {
      const { proposed } = winner.metadata.prepareMerge(metadata.recentDefinitions(), metadata.mergeOrigin())
      for (const command of proposed) winner.apply(command)
    }
    merge(lost, third)
    merge(third, won)
    return won.metadata.user('al')
  }

  test.each([
    ['gets its new password if the winning side has set its tags', [setPassword('two')], [setTags('a')], 'two'],
    ["keeps the winning side's new password", [setTags('a')], [setPassword('two')], 'two'],
    ['keeps a new password that precedes a change of tags', [setTags('a')], [setPassword('two'), setTags('b')], 'two'],
  ])('%s', (_, onLost, onWon, passwordHash) => {
    expect(mergeThroughThirdSide(onLost, onWon).passwordHash).toBe(passwordHash)
  })
})

test.each([
  ['user', deleteUser, addUser('two')],
  ['vhost', deleteShop, addShop],
])('permissions are granted after each step of the recreation of their %s was merged', (_, ...steps) => {
  const partition = partitionWith([], [])
  for (const command of [...steps, permit()]) {
    partition.lost.do(command)
    partition.merge()
  }
  expect(partition.won.metadata.permission('al', 'shop')).toBeDefined()
})

test.each([
  ['all topics of the user', clearTopics, 0, true],
  ['all topics, with a restriction from before the fork', clearTopics, 1, false],
  ['one exchange, which is a conflict instead', { ...clearTopics, exchange: 'x' }, 0, false],
  ['all topics of another user', { ...clearTopics, user: 'bo' }, 0, false],
  ['all topics in another vhost', { ...clearTopics, vhost }, 0, false],
  ['the other permissions', { ...clearTopics, kind: 'clearPermissions' }, 0, false],
])("clearing %s lifts the winning side's restriction (%#)", (_, command, forkOffset, expected) => {
  const { won } = partitionWith([], [topics()])
  expect(liftsRestriction(won.state, command, won.index + forkOffset)).toBe(expected)
})

test.each([
  ['permissions, if it was deleted at the fork', permit(), 0, true],
  ['permissions, if it was deleted before the fork', permit(), 1, false],
  ['a topic restriction', topics(), 0, false],
])('a recreated user would gain access by %s (%#)', (_, command, forkOffset, expected) => {
  const { won } = partitionWith([], [deleteUser, addUser('two')])
  expect(grantsToReplacement(won.state, command, won.index - 1 + forkOffset, new Set())).toBe(expected)
})

describe('a winning side that has forgotten changes (MERGE-1)', () => {
  const FORK = 100
  const exchange = { kind: 'mergeDefinition', command: declareExchange('x'), seen: ['lost 1'], isRecreated: false }

  test.each([
    ['merges if it remembers all changes since the fork', FORK - 1, FORK + 5, 'proposed'],
    ['skips if it has forgotten the change at the fork', FORK, FORK + 5, 'skipped'],
    ['skips for a node that has only just forked', FORK + 1, FORK, 'skipped'],
    ['ignores a node that was behind the forgotten changes', FORK - 1, FORK - 2, undefined],
    ['merges for a node that has exactly the forgotten changes', FORK - 1, FORK - 1, 'proposed'],
  ])('%s', (_, sharedUpTo, appliedIndex, list) => {
    const { won } = partitionWith([], [setTags()])
    won.do({ kind: 'settleDefinitions', upTo: 0, sharedUpTo })
    const origin = { lineages: [{ lineage: 7, since: FORK }], appliedIndex, formerPasswords: [] }
    const expected = { proposed: [], revocations: [], records: [], skipped: [], ...(list && { [list]: [exchange] }) }
    expect(won.metadata.prepareMerge([exchange], origin)).toEqual(expected)
  })

  test('does not report a definition as skipped that another node has merged', () => {
    const partition = partitionWith([declareExchange('x')], [])
    const fork = partition.won.index
    partition.merge()
    partition.won.do({ kind: 'settleDefinitions', upTo: 0, sharedUpTo: fork })
    expect(partition.prepare()).toEqual({ proposed: [], revocations: [], records: [], skipped: [] })
  })
})

describe('a user that was deleted and added again', () => {
  const recreated = (command) => ({ kind: 'mergeDefinition', command, seen: [], isRecreated: true, side: [] })
  const namesake = { ...addShop, name: 'al' }

  test.each([
    [deleteUser, false],
    [permit(), false],
    [topics(), false],
    [permit({ user: 'bo' }), true],
    [namesake, true],
  ])('is deleted again unless the winning side has a change that follows the deletion (%#)', (known, isRecreated) => {
    const definitions = withoutKnownDeletions([addUser('one'), namesake].map(recreated), [recreated(known)])
    expect(definitions.map((definition) => definition.isRecreated)).toEqual([isRecreated, true])
  })

  test.each([
    [addUser('one'), []],
    [addUser('one', [], 'bo'), [deleteUser]],
    [namesake, [deleteUser]],
  ])('needs no separate deletion (%#)', (added, deletions) => {
    expect(commandsOf(withoutUndoneDeletions([deleteUser, added].map(recreated)))).toEqual([...deletions, added])
  })
})
