import { present } from '@warren/kernel'
import { expect, test } from 'vitest'
import {
  addStandby,
  addUser,
  addVhost,
  changeQueue,
  clusterAfter,
  exchangeWith,
  guest,
  merged,
  QUORUM_TYPE,
  setParameter,
  wren,
} from './builders.arbitrary.ts'
import { Partition } from './merge/partition.arbitrary.ts'
import { currentCluster, declareExchange, declareQueue, hare, mole, vhost } from './metadata.arbitrary.ts'

test('a merged conversion keeps the group size that the losing side chose', () => {
  const sides = Partition.after(declareQueue('q', { leader: mole }))
  sides.lost.do({ ...changeQueue(present(sides.lost.queue('q')), 'q', QUORUM_TYPE), quorumDefaults: { groupSize: 5 } })

  sides.merge()

  expect(sides.won.queue('q')?.quorumDefaults?.groupSize).toBe(5)
})

test('a merged queue needs its vhost', () => {
  expect(clusterAfter().refuse(merged(declareQueue('q', { vhost: 'gone' }))).kind).toBe('noSuchVhost')
})

test('a queue of dropped messages is merged only if its source exists', () => {
  const definition = merged(declareQueue('amq.dropped.q'))

  expect(clusterAfter().do(definition).changed).toBe(false)
  expect(clusterAfter([declareQueue('q')]).do(definition).changed).toBe(true)
})

test('the merged deletion of an unknown changed queue has no effect', () => {
  expect(clusterAfter().do(merged(changeQueue({ uid: 999 }, 'q'))).changed).toBe(false)
})

test('the pauses and parameters of a deleted vhost are not merged', () => {
  const { metadata } = clusterAfter([
    declareQueue('q'),
    { kind: 'setQueuePaused', vhost, name: 'q', pausedAtMs: 1 },
    setParameter('c', 'n'),
    { kind: 'deleteVhost', name: vhost },
  ])

  expect(metadata.recentDefinitions()).toMatchObject([{ command: { kind: 'deleteVhost' } }])
})

test('a single disc node records changes for a merge only once it has a standby site', () => {
  const replica = currentCluster([hare])
  replica.declareQueue('alone')
  expect(replica.metadata.recentDefinitions()).toEqual([])

  replica.do(addStandby(wren))
  replica.declareQueue('q')
  expect(replica.metadata.recentDefinitions()).toHaveLength(1)
})

test('a password that a merge has replaced is remembered', () => {
  const { metadata } = clusterAfter([merged({ ...addUser(guest), passwordHash: 'new' })])

  expect(metadata.mergeOrigin().formerPasswords).toEqual([[guest, ['hash']]])
})

test('a recreated exchange that this side refuses is merged as its deletion', () => {
  const { won } = Partition.after(declareExchange('x'))

  won.do(merged(exchangeWith('x', 'unknown'), true))

  expect(won.hasExchange('x')).toBe(false)
})

test('a recreated vhost is merged as one definition, without a separate deletion', () => {
  const { metadata } = clusterAfter([{ kind: 'deleteVhost', name: vhost }, addVhost(vhost)])

  expect(metadata.recentDefinitions()).toMatchObject([{ command: { kind: 'addVhost' }, isRecreated: true }])
})
