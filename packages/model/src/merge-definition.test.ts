import {
  type Incarnation,
  type Lineage,
  type NodeId,
  type PolicyName,
  present,
  type QueueName,
  type UserName,
  type VhostName,
} from '@warren/kernel'
import * as fc from 'fast-check'
import { beforeEach, describe, expect, test } from 'vitest'
import { warren } from './generated/metadata.js'
import { Partition, settle } from './merge/partition.arbitrary.ts'
import {
  addMember,
  bind,
  currentCluster,
  declareExchange,
  declareQueue,
  exchangeName,
  hare,
  mole,
  nodeDown,
  queueName,
  Replica,
  toQueue,
  currentNodeUp as up,
  vhost,
} from './metadata.arbitrary.ts'
import { Metadata } from './metadata.ts'
import { clearPolicy, setPolicy } from './policies/policy.arbitrary.ts'
import type { Command, MergeDefinition } from './schema/command.ts'
import { definitionKey } from './state/partition-rules.ts'
import { FEATURE_FLAG_NAMES } from './upgrades/flag-table.ts'

/** Both have hare and mole; `lost` is mole's side, on which hare is down, and `won` hare's. */
let lost: Replica
let won: Replica

const founded = (featureFlags?: readonly string[]): Replica => currentCluster([hare, mole], featureFlags)

function part(whole: Replica): void {
  ;({ won, lost } = new Partition(whole))
}
/** As a node of the losing side does before it is up. */
function merge(definitions: Iterable<MergeDefinition> = lost.metadata.recentDefinitions()): void {
  for (const command of won.metadata.prepareMerge([...definitions], lost.metadata.mergeOrigin()).proposed)
    won.apply(command)
}
const remove = (name: string): Command => ({ kind: 'deleteQueue', vhost, name: queueName(name), force: false })
const user = 'al' as UserName

beforeEach(() => {
  const whole = founded()
  whole.declareQueue('old', { leader: mole })
  whole.declareExchange('x')
  whole.do({ kind: 'addUser', name: user, passwordHash: 'one', tags: [] })
  part(whole)
})

test('what only the losing side has defined is made again; its queues wait for their nodes', () => {
  const shop = 'shop' as VhostName
  lost.do({ kind: 'addVhost', name: shop, description: 'd', tags: ['t'] })
  lost.do({ ...declareQueue('q', { leader: mole }), vhost: shop })
  lost.declareExchange('y')
  lost.declareQueue('orders', { leader: mole })
  lost.bind('y', toQueue('orders'), 'key')
  lost.do({ kind: 'setPermissions', user, vhost: shop, configure: 'c', write: 'w', read: 'r' })
  lost.do(setPolicy('ha', '^o', { 'ha-mode': 'all' }))
  merge()
  expect(won.metadata.vhost(shop)).toMatchObject({ description: 'd', tags: ['t'] })
  expect(won.metadata.queue(shop, queueName('q'))).toBeDefined()
  expect(won.queue('orders')).toMatchObject({ leader: mole, state: 'down', policy: 'ha' })
  expect(won.metadata.permission(user, shop)).toMatchObject({ configure: 'c', write: 'w', read: 'r' })
  won.do(up(mole, 2, [hare]))
  expect(won.queue('orders')).toMatchObject({ leader: mole, state: 'running', mirrors: [hare] })
  expect(won.bindings()).toEqual(['y -key-> orders'])
})

test('bindings that were changed together are all or nothing, and are merged one by one', () => {
  const [one, two, orphan] = [
    bind('x', toQueue('old'), '1'),
    bind('x', toQueue('old'), '2'),
    bind('x', toQueue('none')),
  ]
  expect(lost.apply({ kind: 'changeBindings', changes: [one, orphan] }).outcome).toMatchObject({ ok: false })
  expect(lost.bindings()).toEqual([])
  lost.do({ kind: 'changeBindings', changes: [one] })
  lost.do({ kind: 'changeBindings', changes: [{ ...one, kind: 'unbind' }, two] })
  merge()
  won.do(up(mole, 2, [hare]))
  expect(won.bindings()).toEqual(['x -2-> old'])
})

test('what it has changed or deleted is so here too, unless it was changed here as well', () => {
  lost.do({ kind: 'changePassword', name: user, passwordHash: 'two' })
  lost.do({ kind: 'setUserTags', name: user, tags: ['monitoring'] })
  lost.do({ kind: 'deleteExchange', vhost, name: exchangeName('x'), ifUnused: false })
  lost.do({ kind: 'setClusterName', name: 'theirs' })
  won.do({ kind: 'setClusterName', name: 'ours' })
  merge()
  expect(won.metadata.user(user)).toMatchObject({ passwordHash: 'two', tags: ['monitoring'] })
  expect(won.hasExchange('x')).toBe(false)
  expect(won.metadata.clusterName).toBe('ours')
})

describe.each(['recorded', 'announced as shared', 'discarded by the winning side'])(
  'with earlier changes %s',
  (stage) => {
    const addUser = { kind: 'addUser', name: user, passwordHash: 'one', tags: [] }
    const recreate = [{ kind: 'deleteUser', name: user }, addUser]
    const permit = { kind: 'setPermissions', user, vhost, configure: 'c', write: 'w', read: 'r' }

    function partAfter(commands) {
      const whole = founded()
      for (const command of commands) whole.do(command)
      const upTo = whole.index
      if (stage !== 'recorded') whole.do({ kind: 'settleDefinitions', upTo: 0, sharedUpTo: upTo })
      part(whole)
      if (stage === 'discarded by the winning side') won.do({ kind: 'settleDefinitions', upTo })
    }

    test('a user that was recreated before the partition keeps its permissions when its password is merged', () => {
      partAfter([addUser, ...recreate, permit])
      lost.do({ kind: 'changePassword', name: user, passwordHash: 'two' })
      merge()
      expect(won.metadata.user(user)?.passwordHash).toBe('two')
      expect(won.metadata.permission(user, vhost)).toBeDefined()
    })

    test("such a user also keeps its limits, and the winning side's new permissions", () => {
      const limits = { component: 'user-limits', vhost: '', name: user }
      partAfter([addUser, ...recreate, { kind: 'setParameter', ...limits, value: '{"max-connections":1}' }])
      lost.do({ kind: 'changePassword', name: user, passwordHash: 'two' })
      lost.do({ kind: 'setUserTags', name: user, tags: ['monitoring'] })
      won.do(permit)
      merge()
      expect(won.metadata.user(user)).toMatchObject({ passwordHash: 'two', tags: ['monitoring'] })
      expect(won.metadata.permission(user, vhost)).toBeDefined()
      expect(won.metadata.parameter(limits)).toBeDefined()
    })

    test('other definitions that were recreated before the partition keep what depends on them', () => {
      const shop = { kind: 'addVhost', name: 'shop', description: '', tags: [] }
      const parameter = { component: 'global', vhost: '', name: 'p' }
      const setParameter = (value) => ({ kind: 'setParameter', ...parameter, value })
      const created = [shop, declareExchange('x'), declareQueue('q', { leader: mole })]
      const set = [setPolicy('p', '^q', { 'max-length': 1 }), setParameter('1')]
      const deleted = [
        { kind: 'deleteVhost', name: 'shop' },
        { kind: 'deleteExchange', vhost, name: 'x', ifUnused: false },
        remove('q'),
        clearPolicy('p'),
        { kind: 'clearParameter', ...parameter },
      ]
      partAfter([addUser, ...created, ...set, ...deleted, ...created, ...set, bind('x', toQueue('q'), 'old')])
      const { uid } = won.queue('q')
      won.do({ ...permit, vhost: 'shop' })
      for (const command of [setPolicy('p', '^q', { 'max-length': 2 }), setParameter('2')]) lost.do(command)
      lost.bind('x', toQueue('q'), 'new')
      merge()
      won.do(up(mole, 2, [hare]))
      expect(won.metadata.permission(user, 'shop')).toBeDefined()
      expect(won.queue('q')).toMatchObject({ uid, settings: { messagesMax: 2 } })
      expect(won.metadata.parameter(parameter)?.value).toBe('2')
      expect(won.bindings().toSorted()).toEqual(['x -new-> q', 'x -old-> q'])
    })

    test.each([1, 2])(
      'a user whose recreation number %i is on the losing side has only its new permissions',
      (count) => {
        partAfter([addUser, ...(count === 2 ? recreate : []), permit])
        for (const command of [...recreate, { kind: 'addVhost', name: 'shop', description: '', tags: [] }])
          lost.do(command)
        lost.do({ ...permit, vhost: 'shop' })
        merge()
        expect([...won.metadata.permissions()].filter((each) => each.user === user)).toMatchObject([{ vhost: 'shop' }])
      },
    )
  },
)

test('a record from an older node, which does not name the deletion, has the same hash and is merged too', () => {
  const whole = founded()
  const addUser = { kind: 'addUser', name: user, passwordHash: 'one', tags: [] }
  for (const command of [addUser, { kind: 'deleteUser', name: user }, addUser]) whole.do(command)
  whole.do({ kind: 'setPermissions', user, vhost, configure: 'c', write: 'w', read: 'r' })
  part(whole)
  lost.do({ kind: 'changePassword', name: user, passwordHash: 'two' })
  const { Snapshot } = warren.metadata
  const snapshot = Snapshot.decode(lost.metadata.snapshot())
  for (const record of snapshot.recent) Object.assign(record, { deletionId: null, deletedAt: null })
  const older = Metadata.restore(Snapshot.encode(snapshot).finish())
  expect(older.hash()).toBe(lost.metadata.hash())
  expect(older.recentDefinitions()).toHaveLength(lost.metadata.recentDefinitions().length - 1)
  merge(older.recentDefinitions())
  expect(won.metadata.user(user)?.passwordHash).toBe('two')
  expect(won.metadata.permission(user, vhost)).toBeDefined()
})

test('a recreated user is deleted only once if two nodes of the losing side merge it', () => {
  lost.do({ kind: 'deleteUser', name: user })
  lost.do({ kind: 'addUser', name: user, passwordHash: 'two', tags: [] })
  const earlier = lost.metadata.recentDefinitions()
  lost.do({ kind: 'changePassword', name: user, passwordHash: 'three' })
  merge(earlier)
  won.do({ kind: 'setPermissions', user, vhost, configure: 'c', write: 'w', read: 'r' })
  merge()
  expect(won.metadata.user(user)?.passwordHash).toBe('three')
  expect(won.metadata.permission(user, vhost)).toBeDefined()
})

test('a queue that was deleted there is gone, and does not come back with its node', () => {
  lost.do(remove('old'))
  merge()
  won.do(up(mole, 2, [hare]))
  expect(won.queue('old')).toBeUndefined()
})

test('nor does anything with a node that left that side before', () => {
  const brief = 'bo' as UserName
  lost.do({ kind: 'addUser', name: brief, passwordHash: 'one', tags: [] })
  lost.declareQueue('brief', { leader: mole })
  lost.declareExchange('y')
  lost.bind('y', toQueue('brief'), 'key')
  lost.do(setPolicy('brief', '^b', { 'ha-mode': 'all' }))
  const before = [...lost.metadata.recentDefinitions()]
  lost.do({ kind: 'deleteUser', name: brief })
  lost.do(remove('brief'))
  lost.do({ kind: 'deleteExchange', vhost, name: exchangeName('y'), ifUnused: false })
  lost.do(clearPolicy('brief'))
  merge()
  merge(before)
  expect(won.metadata.user(brief)).toBeUndefined()
  expect(won.queue('brief')).toBeUndefined()
  expect(won.hasExchange('y')).toBe(false)
  expect([...won.metadata.policies()]).toEqual([])
})

test('nor with a node that has crashed there meanwhile, if this side has gone on without it', () => {
  const whole = founded()
  const vole = 'vole-id' as NodeId
  whole.do({ ...addMember(vole), featureFlags: FEATURE_FLAG_NAMES } as Command)
  whole.do(up(vole, 1, [hare, mole]))
  whole.declareQueue('old', { leader: vole })
  part(whole)
  lost = new Replica()
  lost.metadata = Metadata.restore(whole.metadata.snapshot())
  lost.index = whole.index
  const apart = [mole, vole].map((node) => ({ node, incarnation: 1 as Incarnation }))
  won.do({ kind: 'startLineage', lineage: 8 as Lineage, node: hare, forgotten: [], apart })
  lost.do(nodeDown(vole, 1))
  lost.do({ ...remove('old'), force: true } as Command)
  merge()
  expect(won.queue('old')).toBeUndefined()
})

test('a queue that this side could use meanwhile is not taken from it, nor an exchange that it has bound', () => {
  const whole = founded()
  whole.declareQueue('ours', { leader: hare })
  whole.declareExchange('x')
  part(whole)
  lost.do({ ...remove('ours'), force: true } as Command)
  lost.do({ kind: 'deleteExchange', vhost, name: exchangeName('x'), ifUnused: false })
  won.bind('x', toQueue('ours'))
  merge()
  expect(won.queue('ours')).toMatchObject({ state: 'running' })
  expect(won.hasExchange('x')).toBe(true)
})

test('nor one whose node has gone down since, of this side or of theirs', () => {
  const whole = founded()
  whole.declareQueue('ours', { leader: hare })
  part(whole)
  lost.do({ ...remove('ours'), force: true } as Command)
  lost.do(remove('old'))
  const told = [...lost.metadata.recentDefinitions()]
  won.do(nodeDown(hare, 1))
  merge(told)
  expect(won.queue('ours')).toMatchObject({ state: 'down' })
  won.do(up(mole, 2, [hare]))
  won.declareQueue('old', { leader: mole })
  won.do(nodeDown(mole, 2))
  merge(told)
  expect(won.queue('old')).toMatchObject({ state: 'down' })
})

test('a deletion here is not undone by the second node of that side, nor one from before they parted by the first', () => {
  lost.declareQueue('orders', { leader: mole })
  const told = [...lost.metadata.recentDefinitions()]
  merge(told)
  won.do(up(mole, 2, [hare]))
  won.do(remove('orders'))
  merge(told)
  expect(won.queue('orders')).toBeUndefined()
  won.do(remove('old'))
  merge(told)
  expect(won.queue('old')).toBeUndefined()
})

test('what was deleted there and made again is another one, without what belonged to the first', () => {
  lost.do({ kind: 'deleteExchange', vhost, name: exchangeName('x'), ifUnused: false })
  lost.declareExchange('x', { type: 'fanout' })
  lost.do({ kind: 'deleteUser', name: user })
  lost.do({ kind: 'addUser', name: user, passwordHash: 'two', tags: [] })
  won.do({ kind: 'setPermissions', user, vhost, configure: '', write: '', read: '' })
  merge()
  expect(won.metadata.exchange(vhost, exchangeName('x'))).toMatchObject({ type: 'fanout' })
  expect(won.metadata.permission(user, vhost)).toBeUndefined()
})

test('what was under way when they parted counts as theirs', () => {
  const whole = founded()
  whole.declareQueue('late', { leader: mole })
  part(whole)
  won.metadata = Metadata.restore(founded().metadata.snapshot())
  won.index = won.metadata.appliedIndex
  merge()
  expect(won.queue('late')).toMatchObject({ leader: mole })
})

test('only what lasts is remembered, and that until all members have it', () => {
  lost.declareQueue('fleeting', { durable: false, leader: mole })
  lost.declareQueue('own', { exclusive: true, leader: mole })
  lost.bind('x', toQueue('fleeting'))
  for (let i = 0; i < 3; i += 1) {
    lost.declareQueue('again', { leader: mole })
    lost.bind('x', toQueue('again'))
    lost.do(remove('again'))
  }
  const told = () => Array.from(lost.metadata.recentDefinitions(), ({ command }) => definitionKey(command))
  const before = told()
  expect(before).toHaveLength(4) // Three from before they parted.
  lost.declareQueue('stays', { leader: mole })
  lost.do({ kind: 'settleDefinitions', upTo: lost.index - 1 })
  expect(told()).toEqual([definitionKey(declareQueue('stays'))])
  const restored = Metadata.restore(lost.metadata.snapshot())
  expect([...restored.recentDefinitions()]).toEqual([...lost.metadata.recentDefinitions()])
  expect(restored.hash()).toBe(lost.metadata.hash())
})

test('nothing is remembered before all members know it, nor where one disc node decides', () => {
  const old = founded(FEATURE_FLAG_NAMES.filter((name) => name !== 'merged_definitions'))
  old.declareQueue('q', { leader: mole })
  expect([...old.metadata.recentDefinitions()]).toEqual([])
  old.do({ kind: 'enableFeatureFlag', name: 'merged_definitions' })
  old.do({ kind: 'setMemberRole', id: mole, role: 'ram' })
  old.declareQueue('r', { leader: mole })
  expect([...old.metadata.recentDefinitions()]).toEqual([])
})

const names = fc.constantFrom('a', 'b', 'c')
const changes: fc.Arbitrary<Command> = fc.oneof(
  names.map((name) => declareExchange(name)),
  names.map((name): Command => ({ kind: 'deleteExchange', vhost, name: exchangeName(name), ifUnused: false })),
  names.map((name) => declareQueue(name, { leader: mole })),
  names.map(remove),
  fc.tuple(names, names).map(([source, target]) => bind(source, toQueue(target))),
  fc.tuple(names, names).map(([source, target]): Command => ({ ...bind(source, toQueue(target)), kind: 'unbind' })),
  names.map((name): Command => ({ kind: 'addUser', name: name as UserName, passwordHash: 'h', tags: [] })),
  names.map((name): Command => ({ kind: 'deleteUser', name: name as UserName })),
  fc.tuple(names, names).map(([name, write]): Command => {
    return { kind: 'setPermissions', user: name as UserName, vhost, configure: '', write, read: '' }
  }),
  fc.tuple(names, fc.nat(3)).map(([name, max]) => setPolicy(name, '^a', { 'max-length': max })),
  names.map((name) => clearPolicy(name)),
)

/** Names of all there is, with what can change. */
function shown({ metadata }: Replica): object {
  return {
    exchanges: Array.from(metadata.exchanges(vhost), ({ name }) => name).sort(),
    queues: Array.from(metadata.queues(), ({ name }) => name).sort(),
    users: Array.from(metadata.users(), ({ name }) => name).sort(),
    permissions: Array.from(metadata.permissions(), ({ user: who, write }) => `${who} ${write}`).sort(),
    policies: Array.from(metadata.policies(), ({ name, definition }) => `${name} ${definition['max-length']}`).sort(),
  }
}

test('a side that has done nothing since takes over all that the other has done; a side that was idle changes nothing', async () => {
  await fc.assert(
    fc.property(
      fc.array(changes, { maxLength: 15 }),
      fc.array(changes, { minLength: 5, maxLength: 40 }),
      (first, then) => {
        const whole = founded()
        for (const command of first) whole.apply(command)
        part(whole)
        for (const command of then) lost.apply(command)
        merge()
        won.do(up(mole, 2, [hare]))
        expect(shown(won)).toEqual(shown(lost))
        const before = won.metadata.hash()
        merge()
        const idle = founded()
        for (const command of first) idle.apply(command)
        part(idle)
        for (const command of then) won.apply(command)
        const own = shown(won)
        merge()
        expect(shown(won)).toEqual(own)
        expect(before).toBeDefined()
      },
    ),
    { numRuns: 100 },
  )
})

test('names are parts of keys, whatever is in them', () => {
  const one = { kind: 'clearPolicy', vhost: 'a","b' as VhostName, name: 'c' as PolicyName } as const
  const other = { kind: 'clearPolicy', vhost: 'a' as VhostName, name: 'b","c' as PolicyName } as const
  expect(definitionKey(one)).not.toBe(definitionKey(other))
  expect(definitionKey({ kind: 'nodeDown', node: hare, incarnation: 1 as never })).toBeUndefined()
  expect(definitionKey({ kind: 'deleteQueue', vhost, name: 'q' as QueueName, force: true })).toBeDefined()
})

test('queues that rotate their names are merged in any order, and only once', () => {
  const whole = founded()
  for (const name of ['a', 'b', 'c']) whole.declareQueue(name, { leader: mole })
  part(whole)
  for (const [from, to] of [
    ['a', 'spare'],
    ['b', 'a'],
    ['c', 'b'],
    ['spare', 'c'],
  ] as const) {
    const { uid } = present(lost.queue(from))
    lost.do({ kind: 'changeQueue', uid, name: queueName(to), arguments: [], forgets: true })
  }
  const changes = [...lost.metadata.recentDefinitions()].filter(({ command }) => command.kind === 'changeQueue')
  const uids = (side: Replica) => ['a', 'b', 'c'].map((name) => side.queue(name)?.uid)
  for (const order of [changes.toReversed(), changes]) {
    merge(order)
    expect(uids(won)).toEqual(uids(lost))
  }
})

test('replica changes of a majority that loses are merged', () => {
  const whole = founded()
  const vole = 'vole' as NodeId
  const quorum = [{ name: 'x-queue-type', value: { type: 'longstr', value: 'quorum' } } as const]
  whole.declareQueue('grown', { leader: mole, arguments: quorum })
  whole.do({ ...addMember(vole), featureFlags: FEATURE_FLAG_NAMES } as Command)
  whole.do(up(vole, 1, [hare, mole]))
  whole.declareQueue('shrunk', { leader: mole, arguments: quorum })
  part(whole)
  // The sides change roles: mole's wins, and the majority does not know that it runs alone.
  won = lost
  lost = whole
  lost.do(up(mole, 2, [hare, vole]))
  lost.do({ kind: 'addReplica', uid: present(lost.queue('grown')).uid, node: vole })
  lost.do({ kind: 'removeReplica', uid: present(lost.queue('shrunk')).uid, node: vole })
  merge()
  expect([won.queue('grown')?.mirrors, won.queue('shrunk')?.mirrors]).toEqual([[hare, vole], [hare]])
})

describe('a merge restores no access (MERGE-2)', () => {
  const setPassword = (passwordHash: string): Command => ({ kind: 'changePassword', name: user, passwordHash })
  const setTags: Command = { kind: 'setUserTags', name: user, tags: ['monitoring'] }
  const deleteUser: Command = { kind: 'deleteUser', name: user }
  const addUser = (passwordHash: string): Command => ({ kind: 'addUser', name: user, passwordHash, tags: [] })

  test.each([
    ['a deletion beats new tags', [deleteUser], [setTags], undefined],
    ['a deletion beats a new password', [deleteUser], [setPassword('won')], undefined],
    ["the winning side's deletion stays", [setPassword('lost')], [deleteUser], undefined],
    ['a replaced password is replaced', [setPassword('lost'), setTags], [setTags], 'lost'],
    ["the winning side's new password stays", [setTags], [setPassword('won')], 'won'],
    ['of two new passwords the winning one stays', [setPassword('lost')], [setPassword('won')], 'won'],
    ['a recreated user replaces the deleted one', [deleteUser, addUser('lost')], [setPassword('won')], 'lost'],
    ['a user that the winning side recreated stays', [deleteUser], [deleteUser, addUser('won')], 'won'],
  ])('%s', (_, onLost, onWon, passwordHash) => {
    for (const command of onLost) lost.do(command)
    for (const command of onWon) won.do(command)
    lost.metadata = Metadata.restore(lost.metadata.snapshot())
    for (let node = 0; node < 2; node += 1) {
      merge()
      expect(won.metadata.user(user)?.passwordHash).toBe(passwordHash)
    }
  })

  test('a late node restores no user or exchange that the winning side has removed and forgotten (MERGE-1)', () => {
    lost.do(setTags)
    won.do(deleteUser)
    won.do({ kind: 'deleteExchange', vhost, name: exchangeName('x'), ifUnused: false })
    settle(won)
    const { skipped } = won.metadata.prepareMerge(lost.metadata.recentDefinitions(), lost.metadata.mergeOrigin())
    expect(skipped.map(({ command }) => command.kind)).toContain('addUser')
    merge()
    expect([won.metadata.user(user), won.metadata.exchange(vhost, exchangeName('x'))]).toEqual([undefined, undefined])
  })

  test.each([
    [deleteUser, [], undefined],
    [setPassword('lost'), [], 'lost'],
    [setPassword('lost'), [setPassword('won')], 'won'],
  ])('a late node still revokes access: %j, %j', (onLost, onWon, passwordHash) => {
    lost.do(onLost)
    for (const command of onWon) won.do(command)
    settle(won)
    merge()
    expect(won.metadata.user(user)?.passwordHash).toBe(passwordHash)
  })

  describe.each([false, true])('with tags and permissions (the node is late: %s)', (isLate) => {
    const tag = (...tags: string[]) => ({ kind: 'setUserTags', name: user, tags })
    const permit = (write: string, read = '.*') => ({ kind: 'setPermissions', user, vhost, configure: '', write, read })
    const clear = { kind: 'clearPermissions', user, vhost }
    const topics = (write: string) => ({ kind: 'setTopicPermissions', user, vhost, exchange: 'x', write, read: '' })
    const clearTopics = { kind: 'clearTopicPermissions', user, vhost }
    const NAMES = ['a', 'ab', 'b']

    /** Merges as two nodes of the losing side do. The second changes nothing. */
    function mergeAfter(onLost, onWon): void {
      const whole = founded()
      for (const command of [addUser('one'), tag('administrator'), permit('.*'), topics('.')]) whole.do(command)
      part(whole)
      lost.do(onLost)
      won.do(onWon)
      if (isLate) settle(won)
      merge()
      if (isLate) settle(won)
      const { revocations } = won.metadata.prepareMerge(lost.metadata.recentDefinitions(), lost.metadata.mergeOrigin())
      expect(revocations).toEqual([])
    }

    test.each([
      [tag(), setPassword('won'), { passwordHash: 'won', tags: [] }],
      [setPassword('lost'), tag(), { passwordHash: 'lost', tags: [] }],
      [tag('monitoring', 'management'), tag('management', 'policymaker'), { tags: ['management'] }],
    ])('a user keeps the tags that both sides allow: %j, %j', (onLost, onWon, expected) => {
      mergeAfter(onLost, onWon)
      expect(won.metadata.user(user)).toMatchObject(expected)
    })

    test.each([
      [clear, permit('a'), []],
      [permit('a'), clear, []],
      [permit('^a'), permit('.*', ''), ['a', 'ab']],
      [permit('^a'), permit('b$|c'), ['ab']],
      [permit(''), permit('b'), []],
      [permit(`a|${'x'.repeat(1500)}`), permit(`a|${'y'.repeat(1500)}`), []],
    ])('a user may write where both sides allow it (%#)', (onLost, onWon, expected) => {
      mergeAfter(onLost, onWon)
      expect(NAMES.filter((name) => won.metadata.access.mayAccess(user, vhost, 'write', name))).toEqual(expected)
    })

    test.each([
      [topics('^a'), topics('b$'), ['ab']],
      [topics('^a|{username}'), topics('(?i)B'), ['ab']],
      [topics('^a'), { ...clearTopics, exchange: 'x' }, ['a', 'ab']],
      [{ ...clearTopics, exchange: 'x' }, topics('^b'), ['b']],
      [clearTopics, topics('^b'), ['b']],
    ])('the topic restrictions of both sides apply: %j, %j', (onLost, onWon, expected) => {
      mergeAfter(onLost, onWon)
      expect(NAMES.filter((key) => won.metadata.access.mayAccessTopic(user, vhost, 'x', 'write', key))).toEqual(
        expected,
      )
    })
  })

  test.each([
    ['winning', false],
    ['losing', true],
  ])('a user that the %s side has deleted and added again gets only the permissions of that side', (_, isGranted) => {
    for (const command of [deleteUser, addUser('new')]) (isGranted ? lost : won).do(command)
    lost.do({ kind: 'setPermissions', user, vhost, configure: '', write: '', read: '.*' })
    merge()
    expect(won.metadata.access.mayAccess(user, vhost, 'read', 'old')).toBe(isGranted)
  })

  test.each([
    ['winning', false],
    ['losing', true],
    ['common', true],
  ])('a vhost that the %s history has deleted and added again gets only its permissions', (history, isGranted) => {
    const add = { kind: 'addVhost', name: vhost, description: '', tags: [] } as const
    for (const command of [{ kind: 'deleteVhost', name: vhost } as const, add])
      (history === 'losing' ? lost : won).do(command)
    if (history === 'common') {
      won.do(up(mole, 2, [hare]))
      part(won)
    }
    lost.do({ kind: 'setPermissions', user, vhost, configure: '', write: '', read: '.*' })
    merge()
    expect(won.metadata.access.mayAccess(user, vhost, 'read', 'old')).toBe(isGranted)
  })

  test('a node that was only behind restores nothing', () => {
    lost.metadata = Metadata.restore(won.metadata.snapshot())
    won.do(deleteUser)
    settle(won)
    merge()
    expect(won.metadata.user(user)).toBeUndefined()
  })
})

test('a rename of a merged copy reaches the original queue, also while its leader is absent', () => {
  const whole = founded()
  const copyHolder = new Replica()
  copyHolder.metadata = Metadata.restore(whole.metadata.snapshot())
  copyHolder.index = whole.index
  copyHolder.name = 'copy'
  copyHolder.do({ kind: 'startLineage', lineage: 7 as Lineage, node: mole, forgotten: [] })
  const { uid } = whole.declareQueue('q', { leader: mole })
  ;[won, lost] = [copyHolder, whole]
  merge()
  const copy = present(copyHolder.queue('q'))
  copyHolder.do({ kind: 'changeQueue', uid: copy.uid, name: queueName('renamed'), arguments: [], forgets: false })
  // A third node still has the first history, and wins against the side that has the copy.
  whole.do(nodeDown(mole, 1))
  copyHolder.do(nodeDown(mole, 1))
  ;[won, lost] = [whole, copyHolder]
  merge()
  merge()
  expect([...won.metadata.queues()].map((queue) => [queue.uid, queue.name])).toEqual([[uid, 'renamed']])
})
