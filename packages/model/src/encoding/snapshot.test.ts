import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import {
  addStandby,
  addUser,
  clusterAfter,
  guest,
  nodeUnreachable,
  setTopicPermissions,
  wren,
} from '../builders.arbitrary.ts'
import { warren } from '../generated/metadata.js'
import {
  addMember,
  bind,
  bootstrapped,
  declareQueue,
  hare,
  mole,
  setDraining,
  toExchange,
  vhost,
  vole,
} from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import { INITIAL_SITES } from '../schema/sites/site.ts'
import { placedQueue, QUORUM } from '../state/placement.arbitrary.ts'
import { writeSites } from './site-encoding.ts'
import { beginRestore } from './snapshot-reading.ts'
import { tableToBytes, type Written } from './wire.ts'

/** Returns the first error or the restored state, and the number of steps before it. */
function restoreInSteps(bytes: Uint8Array) {
  const restoring = beginRestore(bytes)
  for (let steps = 0; ; steps += 1) {
    const result = restoring.step()
    if (!result.ok || result.value !== undefined) return { result, steps }
  }
}

/** Protobuf merges consecutive messages. */
function snapshotWith(part: Written<'Snapshot'>): Uint8Array {
  return Buffer.concat([bootstrapped().metadata.snapshot(), warren.metadata.Snapshot.encode(part).finish()])
}

test.each([
  ['unsupported snapshot format 99', { format: 99 }],
  ['an exchange type is unknown', { exchanges: [{ vhost, name: 'x', type: 'other' }] }],
  [
    'an alternate exchange is not a string',
    { exchanges: [{ vhost, type: 'direct', arguments: tableToBytes(plainToTable({ 'alternate-exchange': 1 })) }] },
  ],
  ['a policy is malformed', { policies: [{ vhost, definition: '[' }] }],
  ['a record names an unknown policy', { queues: [{ vhost, policy: 'p' }] }],
  ['a record names an unknown policy', { queues: [{ vhost, operatorPolicy: 'p' }] }],
  ['a record names an unknown vhost', { queues: [{ vhost: 'v' }] }],
  ['a binding has no source or destination', { bindings: [{ vhost, source: 'amq.topic', destination: 'q' }] }],
  [
    'a binding has no source or destination',
    { bindings: [{ vhost, source: 'x', destination: 'amq.topic', toExchange: true }] },
  ],
])('a damaged snapshot is refused: %s (%#)', (text, part) => {
  expect(restoreInSteps(snapshotWith(part)).result).toEqual({ ok: false, error: { kind: 'malformed', text } })
})

test('a large snapshot is restored in several steps of many records', () => {
  const users = Array.from({ length: 2000 }, (_, i) => ({ name: `u${i}` }))

  const { result, steps } = restoreInSteps(snapshotWith({ users }))

  expect(result.ok).toBe(true)
  expect(steps).toBeGreaterThan(3)
  expect(steps).toBeLessThan(100)
})

test('a small state is collected at once', () => {
  expect(clusterAfter([declareQueue('q')]).metadata.beginSnapshot().isCollecting).toBe(false)
})

test('a snapshot preserves members, queues, exchange bindings and topic permissions', () => {
  const { metadata } = clusterAfter([
    declareQueue('q'),
    bind('amq.topic', toExchange('amq.direct')),
    setTopicPermissions(guest),
    addStandby(wren),
    addMember('lark-id'),
    setDraining(mole, 1),
    nodeUnreachable(vole),
    nodeUnreachable(hare),
    { ...nodeUnreachable(hare), kind: 'nodeReturned' },
  ])

  const restored = Metadata.restore(metadata.snapshot())

  expect([...restored.allMembers()]).toEqual([...metadata.allMembers()])
  expect([...restored.queues()]).toEqual([...metadata.queues()])
  expect([...restored.bindings(vhost)]).toEqual([...metadata.bindings(vhost)])
  expect([...restored.topicPermissions()]).toEqual([...metadata.topicPermissions()])
  expect(restored.permissionGeneration).toBeGreaterThanOrEqual(metadata.permissionGeneration)
})

test('a restored node merges the same definitions', () => {
  const { metadata } = clusterAfter([addUser('ann')])

  const { result } = restoreInSteps(metadata.snapshot())
  const restored = new Metadata(result.value)

  expect(restored.recentDefinitions()).not.toEqual([])
  expect(restored.recentDefinitions()).toEqual(metadata.recentDefinitions())
  expect(restored.mergeOrigin()).toEqual(metadata.mergeOrigin())
})

test('a snapshot preserves a move that no operator has requested', () => {
  const { replica, queue } = placedQueue({ ...QUORUM, mirrors: 'bc', move: { from: 'b', to: 'c' } })

  expect(Metadata.restore(replica.metadata.snapshot()).queueByUid(queue.uid)?.move).toEqual(queue.move)
})

test.each([
  { switchover: { begunAt: 3, phase: 'paused', isForced: true } },
  { cancelled: { begunAt: 3, reason: 'timeout' } },
  { lastChange: { begunAt: 3, isPlanned: true, isPromoted: true } },
])('a snapshot preserves the sites with %j', (facts) => {
  const sites = { ...INITIAL_SITES, ...facts }

  expect(Metadata.restore(snapshotWith({ sites: writeSites(sites) })).sites).toEqual(sites)
})
