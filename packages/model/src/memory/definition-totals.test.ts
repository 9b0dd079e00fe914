import { present } from '@warren/kernel'
import { expect, test } from 'vitest'
import {
  addVhost,
  changeQueue,
  clearParameter,
  clusterAfter,
  deleteExchange,
  deleteQueue,
  guest,
  nodeUnreachable,
  queueWith,
  setParameter,
  setTopicPermissions,
  unbind,
} from '../builders.arbitrary.ts'
import { bind, declareExchange, declareQueue, hare, type Replica, toExchange, toQueue } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { clearPolicy, setPolicy } from '../policies/policy.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import { SHOVEL_PROGRESS, UNREACHABLE_MEMBER, USER_LIMITS, VHOST_LIMITS } from '../schema/parameters.ts'
import { CLUSTER_WIDE } from './definition-totals.ts'

const BINDING = bind('x', toQueue('q'), 'k')
const POLICY = setPolicy('p', '^none', { 'max-length': 1 })
const NEW_BINDING = bind('x', toQueue('q'), 'n')

function populated(): Replica {
  return clusterAfter([
    declareQueue('q'),
    declareExchange('x'),
    BINDING,
    POLICY,
    setParameter('c', 'n'),
    setTopicPermissions(guest),
  ])
}

function expectRestoredTotals({ metadata }: Replica): void {
  expect(metadata.definitionTotals.byOwner).toEqual(Metadata.restore(metadata.snapshot()).definitionTotals.byOwner)
}

test.each<Command>([
  deleteQueue('q'),
  deleteExchange('x'),
  clearPolicy('p'),
  clearParameter('c', 'n'),
  setParameter('c', 'n', 'longer'),
  { kind: 'deleteUser', name: guest },
  setPolicy('groups', '^q', { 'message-group-key': 'customer' }),
])('the totals after $kind equal those of a restored snapshot (DEFINITIONS-1)', (command) => {
  const replica = populated()

  replica.do(command)

  expectRestoredTotals(replica)
})

test('the totals follow the rename of a queue (DEFINITIONS-1)', () => {
  const replica = populated()

  replica.do(changeQueue(present(replica.queue('q')), 'renamed'))

  expectRestoredTotals(replica)
})

test.each<[string, Command]>([
  ['a new exchange', declareExchange('y')],
  ['a parameter that is only named like the limits', setParameter('c', 'limits')],
  ['another parameter of the limits component', setParameter(VHOST_LIMITS, 'other')],
  ['a new binding beside an existing one', { kind: 'changeBindings', changes: [NEW_BINDING, BINDING] }],
  [
    'a new binding beside the removal of a missing one',
    { kind: 'changeBindings', changes: [NEW_BINDING, unbind('x', toQueue('q'), 'm')] },
  ],
])('the predicted growth for %s is the actual growth', (_, command) => {
  const replica = populated()
  const before = replica.metadata.definitionTotals.bytes
  const predicted = replica.metadata.growthOf(command)?.bytes

  replica.do(command)

  expect(predicted).toBe(replica.metadata.definitionTotals.bytes - before)
})

test.each<[string, Command]>([
  ['an existing exchange', declareExchange('x')],
  ['an existing vhost', addVhost('/')],
  ['an existing queue', queueWith('q', { a: 1 })],
  ['an internal queue', declareQueue('amq.dropped.q')],
  ['a missing queue', changeQueue({ uid: 999 }, 'r')],
  ['a missing user', { kind: 'setUserTags', name: 'nobody', tags: ['a'] }],
  ['an invalid policy', setPolicy('other', '', {})],
  ['the progress of a shovel', setParameter(SHOVEL_PROGRESS, 's')],
  ['an unreachable member', setParameter(UNREACHABLE_MEMBER, hare)],
  ['the limits of a user', setParameter(USER_LIMITS, guest)],
  ['removed bindings', { kind: 'changeBindings', changes: [{ ...BINDING, kind: 'unbind' }] }],
  ['a replaced binding', { kind: 'changeBindings', changes: [NEW_BINDING, { ...BINDING, kind: 'unbind' }] }],
])('a command for %s is never refused for memory', (_, command) => {
  expect(populated().metadata.growthOf(command)).toBeUndefined()
})

test('repeating a binding to an exchange needs no memory', () => {
  const command = bind('amq.topic', toExchange('amq.direct'))

  expect(clusterAfter([command]).metadata.growthOf(command)).toBeUndefined()
})

test('a new vhost counts towards the total of the cluster', () => {
  expect(populated().metadata.growthOf(addVhost('v'))?.owner).toBe(CLUSTER_WIDE)
})

test('a rename needs memory unless the queue forgets its former name', () => {
  const replica = clusterAfter()
  const command = changeQueue(replica.declareQueue('q'), 'r')

  expect(replica.metadata.growthOf(command)?.bytes).toBeGreaterThan(0)
  expect(replica.metadata.growthOf({ ...command, forgets: true })).toBeUndefined()
})

test('replacing a queue of an unreachable node with a larger one needs memory (ABSENCE-4)', () => {
  const { metadata } = clusterAfter([declareQueue('q', { durable: false, autoDelete: true }), nodeUnreachable(hare)])

  expect(metadata.growthOf(queueWith('q', { a: 1 }))?.bytes).toBeGreaterThan(0)
})
