import { describe, expect, test } from 'vitest'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import {
  addMember,
  allFlagsExcept,
  bind,
  currentCluster,
  declareExchange,
  declareQueue,
  hare,
  mole,
  toQueue,
  vhost,
} from '../metadata.arbitrary.ts'
import { definitionKey } from '../state/partition-rules.ts'
import { settle } from './partition.arbitrary.ts'

const addUser = (passwordHash, name = 'al') => ({ kind: 'addUser', name, passwordHash, tags: [] })
const deleteUser = (name = 'al') => ({ kind: 'deleteUser', name })
const setPassword = (passwordHash) => ({ kind: 'changePassword', name: 'al', passwordHash })
const merged = (command) => ({ kind: 'mergeDefinition', command, seen: ['lost 1'], isRecreated: false, side: [] })
const unbind = (source, queue) => ({ ...bind(source, toQueue(queue)), kind: 'unbind' })
const rename = (replica, from, name) => {
  return { kind: 'changeQueue', uid: replica.queue(from).uid, name, arguments: [], forgets: false }
}
const commandsOf = ({ metadata }) => metadata.recentDefinitions().map(({ command }) => command)

function clusterAfter(commands, featureFlags?) {
  const replica = currentCluster([hare, mole], featureFlags)
  for (const command of commands) replica.do(command)
  settle(replica)
  return replica
}

describe('a change is recorded for a merge', () => {
  const existing = [
    declareExchange('x'),
    declareExchange('transient', { durable: false }),
    declareQueue('q'),
    declareQueue('transient', { durable: false }),
    bind('x', toQueue('q')),
    bind('x', toQueue('transient')),
    addUser('one'),
  ]

  test.each([
    ['if it renames a durable queue', (replica) => rename(replica, 'q', 'r'), 1],
    ['unless it renames a transient queue', (replica) => rename(replica, 'transient', 'r'), 0],
    ['unless it binds a transient exchange', () => bind('transient', toQueue('q')), 0],
    ['if it removes a durable binding', () => unbind('x', 'q'), 1],
    ['unless it removes a transient binding', () => unbind('x', 'transient'), 0],
    ['if another side has removed a binding that never existed here', () => merged(unbind('x', 'missing')), 1],
    ['if another side has the same user (MERGE-6)', () => merged(addUser('one')), 1],
  ])('%s', (_, command, count) => {
    const replica = clusterAfter(existing)
    replica.do(command(replica))
    expect(replica.metadata.recentChanges.count).toBe(count)
  })

  test.each([
    [oldFlag('merged_definitions'), 0],
    [oldFlag('portable_queue_changes'), 1],
  ])('as older versions record it without the flag $name', (flag, count) => {
    const replica = clusterAfter(existing, allFlagsExcept(flag))
    replica.bind('x', toQueue('q'), 'new')
    replica.do(rename(replica, 'q', 'r'))
    expect(Array.from(replica.state.recent.values(), ({ command }) => command.destination?.name)).toEqual(
      Array(count).fill('q'),
    )
  })

  test.each([
    ['a deletion of an existing user', deleteUser(), false],
    ["another side's deletion of an unknown user", merged(deleteUser('bo')), true],
    ['new permissions', { kind: 'setPermissions', user: 'al', vhost, configure: '', write: '', read: '' }, false],
  ])('and may be dropped early only if the definition never existed here: %s', (_, command, isNew) => {
    const replica = clusterAfter(existing)
    replica.do(command)
    expect(replica.state.recent.get(definitionKey(command.command ?? command)).isNew).toBe(isNew)
  })
})

test('a change of arguments leaves the recorded bindings of the queue in their order', () => {
  const replica = clusterAfter([declareExchange('x'), declareQueue('q')])
  replica.bind('x', toQueue('q'))
  replica.do({ ...rename(replica, 'q', 'q'), arguments: [{ name: 'owner', value: { type: 'longstr', value: 'al' } }] })
  expect(commandsOf(replica).map(({ kind }) => kind)).toEqual(['bind', 'changeQueue'])
})

test('a cluster with one disc node records no definition, only the index of the last', () => {
  const replica = currentCluster([hare])
  replica.declareQueue('q')
  const declaredAt = replica.index
  replica.do(addMember(mole, 'ram'))
  replica.do({ kind: 'setFailureDomain', node: hare, zone: 'z', machine: undefined })
  replica.do({ kind: 'removeMember', id: mole })
  expect([replica.metadata.recentChanges.count, replica.metadata.forgottenUpTo]).toEqual([0, declaredAt])
})

test('settling changes nothing while nothing is recorded', () => {
  const replica = clusterAfter([addUser('one')])
  const { forgottenUpTo } = replica.metadata
  const settled = replica.do({ kind: 'settleDefinitions', upTo: 0, sharedUpTo: replica.index })
  expect([settled.changed, replica.metadata.forgottenUpTo]).toEqual([false, forgottenUpTo])
})

test('a change that all members have is not offered for a merge', () => {
  const replica = clusterAfter([])
  replica.do(addUser('one'))
  replica.do(addUser('one', 'bo'))
  replica.do({ kind: 'settleDefinitions', upTo: 0, sharedUpTo: replica.index - 1 })
  expect(commandsOf(replica)).toEqual([addUser('one', 'bo')])
})

test('a recreated vhost is offered without the deletion of a user of its name', () => {
  const addVhost = { kind: 'addVhost', name: 'al', description: '', tags: [] }
  const replica = clusterAfter([addVhost])
  replica.do({ kind: 'deleteVhost', name: 'al' })
  replica.do(addVhost)
  expect(replica.metadata.recentDefinitions()).toMatchObject([{ command: addVhost, isRecreated: true }])
})

test.each([
  ['new passwords', [setPassword('two'), setPassword('three')], ['one', 'two']],
  ['a deletion', [deleteUser()], ['one']],
  ['a merged user', [merged(addUser('two'))], ['one']],
  ['new tags', [{ kind: 'setUserTags', name: 'al', tags: ['monitoring'] }], undefined],
  ['a merged user with the same password', [merged({ ...addUser('one'), tags: ['monitoring'] })], undefined],
])('a side reports the password hashes that it has replaced by %s', (_, commands, hashes) => {
  const replica = clusterAfter([addUser('one')])
  for (const command of commands) replica.do(command)
  expect(replica.metadata.mergeOrigin().formerPasswords).toEqual(hashes === undefined ? [] : [['al', hashes]])
})
