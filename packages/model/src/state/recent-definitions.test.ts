import { beforeEach, describe, expect, test } from 'vitest'
import { bind, declareExchange, declareQueue, toQueue, vhost } from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { definitionKey, endsOf } from './partition-rules.ts'
import { RecentDefinitions } from './recent-definitions.ts'

const binding = (queue, key = '') => bind('x', toQueue(queue), key)
const unbinding = (queue, key = '') => ({ ...binding(queue, key), kind: 'unbind' })
const deleteQueue = (name) => ({ kind: 'deleteQueue', vhost, name, force: false })
const addUser = { kind: 'addUser', name: 'al', passwordHash: '', tags: [] }
const deleteUser = { kind: 'deleteUser', name: 'al' }

let recent: RecentDefinitions
let index: number

beforeEach(() => {
  recent = new RecentDefinitions()
  index = 0
})

/** Each change is identified by its index. */
function note(...commands): void {
  for (const command of commands) {
    index += 1
    recent.note(command, index, [String(index)])
  }
}
const recordOf = (command) => recent.get(definitionKey(command))
const commands = () => Array.from(recent.values(), ({ command }) => command)
const lastChanges = (command, upTo?) => [...recent.lastChanges(definitionKey(command), upTo)]

test('definitions are ordered by their last changes, and settled in that order', () => {
  note(addUser, declareQueue('q'), deleteUser)
  expect([commands(), recent.since]).toEqual([[declareQueue('q'), deleteUser], 2])
  recent.settle(2)
  expect([commands(), recent.since]).toEqual([[deleteUser], 3])
})

test('the last changes of a queue include those of its bindings, up to and including an index', () => {
  note(declareQueue('q'), binding('q', 'one'), unbinding('q', 'two'), binding('other'))
  expect(lastChanges(declareQueue('q'))).toEqual(['1', '2', '3'])
  expect(lastChanges(declareQueue('q'), 2)).toEqual(['1', '2'])
  recent.settle(2)
  expect(lastChanges(declareExchange('x'))).toEqual(['3', '4'])
})

test('shared changes that the losing side lacks are added before its own', () => {
  note(declareQueue('q'), binding('q', 'one'), binding('q', 'two'))
  recent.sharedUpTo = 2
  const merged = { kind: 'mergeDefinition', command: deleteQueue('q'), seen: ['1', 'lost'] }
  expect(recent.withSharedChanges(merged)).toEqual({ ...merged, seen: ['2', '1', 'lost'] })
})

test('a deletion replaces the records of its bindings, and knows their changes; a declaration does not', () => {
  note(binding('q', 'one'), binding('q', 'two'), declareQueue('q'))
  expect(commands()).toEqual([binding('q', 'one'), binding('q', 'two'), declareQueue('q')])
  note(deleteQueue('q'))
  expect([commands(), recordOf(deleteQueue('q')).seen]).toEqual([[deleteQueue('q')], ['1', '2', '3', '4']])
})

test.each([
  [declareQueue('q'), true],
  [declareExchange('x'), true],
  [binding('q'), true],
  [addUser, true],
  [deleteUser, false],
  [setPolicy('p', '', {}), false],
])('a first change shows whether the definition is new (%#)', (command, isNew) => {
  note(command)
  expect(recordOf(command).isNew).toBe(isNew)
})

test('a binding that is removed and added again is recreated', () => {
  note(unbinding('q'), binding('q'))
  expect(recordOf(binding('q'))).toMatchObject({ isNew: false, isRecreated: true })
})

describe('the last deletion of a user', () => {
  const changePassword = { kind: 'changePassword', name: 'al', passwordHash: 'two' }
  const deletion = { id: '1', changedAt: 1 }

  test.each([
    ['is recorded when it is added again', [deleteUser, addUser], true, deletion],
    ['survives later changes', [deleteUser, addUser, changePassword], true, deletion],
    ['survives a merge that only changes the user', [deleteUser, addUser, addUser], true, deletion],
    ['is not recorded while it is deleted', [deleteUser, deleteUser], false, undefined],
    ['is not recorded if it was never deleted', [addUser, addUser], false, undefined],
  ])('%s', (_, changes, isRecreated, expected) => {
    note(...changes)
    const record = recordOf(addUser)
    expect([record.isRecreated, record.deletion]).toEqual([isRecreated, expected])
  })

  test('is unknown after a merge has recreated the user without naming its deletion', () => {
    note(deleteUser, addUser)
    recent.note(addUser, index + 1, ['merged'], false, { isRecreated: true })
    expect(recordOf(addUser)).toMatchObject({ isRecreated: true, deletion: undefined })
  })
})

test('the bindings of a renamed queue get its new name and become the newest changes', () => {
  note(binding('new', 'one'), binding('old', 'one'), unbinding('old', 'two'), addUser)
  recent.renameDestination(vhost, 'old', 'new', 9)
  expect(Array.from(recent.values(), ({ command, changedAt, seen }) => [command, changedAt, seen])).toEqual([
    [addUser, 4, ['4']],
    [binding('new', 'one'), 9, ['2']],
    [unbinding('new', 'two'), 9, ['3']],
  ])
  expect([lastChanges(declareQueue('old')), lastChanges(declareQueue('new'))]).toEqual([[], ['2', '3']])
})

test('only the newest 10,000 definitions that were created and deleted again are remembered', () => {
  const lasting = [declareQueue('created'), deleteQueue('deleted'), declareQueue('recreated')]
  const noteFleeting = (name) => recent.note(deleteQueue(name), index, [name], true)
  note(declareQueue('recreated'), deleteQueue('recreated'), ...lasting, declareQueue('oldest'), deleteQueue('oldest'))
  for (let i = 1; i < 10_000; i += 1) noteFleeting(`q${i}`)
  expect([recent.size, commands().slice(0, 4)]).toEqual([10_003, [...lasting, deleteQueue('oldest')]])
  noteFleeting('newest')
  expect([recent.size, commands().slice(0, 4)]).toEqual([10_003, [...lasting, deleteQueue('q1')]])
})

test('an unbind has the same ends as its bind', () => {
  const ends = [declareExchange('x'), declareQueue('q')].map(definitionKey)
  expect([binding('q'), unbinding('q'), addUser].map(endsOf)).toEqual([ends, ends, []])
})
