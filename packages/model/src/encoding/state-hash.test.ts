import { present } from '@warren/kernel'
import { expect, test } from 'vitest'
import {
  addUser,
  addVhost,
  clusterAfter,
  deleteQueue,
  guest,
  setParameter,
  setPermissions,
  setTopicPermissions,
  startLineage,
} from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import {
  allFlagsExcept,
  bind,
  bootstrapped,
  clusterOf,
  currentCluster,
  declareExchange,
  declareQueue,
  hare,
  toExchange,
} from '../metadata.arbitrary.ts'
import { ofOperator, setPolicy } from '../policies/policy.arbitrary.ts'
import type { Command } from '../schema/command.ts'
import { writeMember } from './record-encoding.ts'

const POLICY = setPolicy('p', '^none', { 'max-length': 1 })

/** A cluster of one node records no recent definitions, which would make any two hashes differ. */
function hashAfter(command: Command): string {
  const replica = currentCluster(
    [hare],
    allFlagsExcept(oldFlag('federation')).filter((flag) => flag !== 'shovels'),
  )
  replica.do(command)
  return replica.metadata.hash()
}

test.each<[string, (name: string) => Command]>([
  ['the cluster name', (name) => ({ kind: 'setClusterName', name })],
  ['a feature flag', (name) => ({ kind: 'enableFeatureFlag', name })],
  ['the lineage', (name) => startLineage(hare, { lineage: name.length })],
  ['the standby vhosts', (name) => ({ kind: 'setStandbyVhosts', vhosts: [name] })],
  ['a member', (name) => ({ kind: 'renameMember', id: hare, name })],
  ['a vhost', (description) => ({ ...addVhost('v'), description })],
  ['an exchange', declareExchange],
  ['a queue', declareQueue],
  ['a user', addUser],
  ['a binding', (key) => bind('amq.topic', toExchange('amq.direct'), key)],
  ['a policy', (name) => ({ ...POLICY, name })],
  ['an operator policy', (name) => ofOperator({ ...POLICY, name })],
  ['a parameter', (name) => setParameter('c', name)],
  ['a permission', (name) => setPermissions(guest, name)],
  ['a topic permission', (name) => setTopicPermissions(guest, name)],
])('states that differ only in %s have different hashes', (_, command) => {
  expect(hashAfter(command('federation'))).not.toBe(hashAfter(command('shovels')))
})

test('a policy and an equal operator policy have different hashes', () => {
  expect(hashAfter(POLICY)).not.toBe(hashAfter(ofOperator(POLICY)))
})

test('a difference reaches both halves of the hash', () => {
  const [one, other] = [hashAfter(addUser('a')), hashAfter(addUser('b'))]

  expect(one.slice(0, 8)).not.toBe(other.slice(0, 8))
  expect(one.slice(8)).not.toBe(other.slice(8))
})

test('the hash covers the proposer sessions', () => {
  const replica = bootstrapped()
  const before = replica.metadata.hash()

  replica.refuse(addVhost('/'))

  expect(replica.metadata.hash()).not.toBe(before)
})

test('the hash covers the definitions that are recorded for a merge', () => {
  const hashOf = (name: string) => clusterAfter([declareQueue(name), deleteQueue(name)]).metadata.hash()

  expect(hashOf('a')).not.toBe(hashOf('b'))
})

test.each(['isDraining', 'mayReturn', 'returns', 'site', 'isStandby'])(
  'the default of %s is omitted, so that older versions hash a member alike',
  (field) => {
    expect(writeMember(present(clusterOf(hare).metadata.member(hare)))).not.toHaveProperty(field)
  },
)
