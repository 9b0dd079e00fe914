import type { NodeId } from '@warren/kernel'
import { expect, test } from 'vitest'
import { addStandby, clusterAfter, nodeUnreachable, startLineage, wren } from '../builders.arbitrary.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import {
  allFlagsExcept,
  currentCluster,
  currentNodeUp,
  declareExchange,
  declareQueue,
  hare,
  mole,
  nodeDown,
  type Replica,
  setDraining,
  toQueue,
  vole,
} from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import { possibleSplitRecord, possibleSplits } from '../possible-splits.ts'
import { MQTT_NODE_PREFIX } from '../routing/mqtt/subscription-bindings.ts'
import type { Command } from '../schema/command.ts'
import { FEATURE_FLAG_NAMES } from '../upgrades/flag-table.ts'

const ofPeriod = (kind: string, node: NodeId, returns: number) => ({ kind, node, incarnation: 1, returns }) as Command
const unreachable = (node: NodeId, returns = 0) => ofPeriod('nodeUnreachable', node, returns)
const returned = (node: NodeId, returns = 0) => ofPeriod('nodeReturned', node, returns)

/** The node `hare` leads one queue of each kind. */
function cluster(featureFlags = FEATURE_FLAG_NAMES): Replica {
  const replica = currentCluster([hare, mole, vole], featureFlags)
  replica.do(declareQueue('auto-delete', { durable: false, autoDelete: true }))
  replica.do(declareQueue('durable'))
  replica.do(declareQueue('transient', { durable: false }))
  replica.do(declareQueue('exclusive', { exclusive: true }))
  replica.do(declareQueue('mirrored', { mirrors: [mole] }))
  return replica
}

const states = (replica: Replica) =>
  ['durable', 'transient', 'exclusive'].map((name) => replica.queue(name)?.state ?? 'deleted')

test('the queues of an unreachable node fail over or wait, except that of its clean MQTT sessions (ABSENCE-1)', () => {
  const replica = cluster()
  replica.do(declareQueue(`${MQTT_NODE_PREFIX}hare`, { exclusive: true, serverNamed: true }))
  replica.do(unreachable(hare))
  expect(states(replica)).toEqual(['down', 'down', 'down'])
  expect(replica.queue('mirrored')).toMatchObject({ leader: mole, state: 'running' })
  expect(replica.queue(`${MQTT_NODE_PREFIX}hare`)).toBeUndefined()
  expect(replica.metadata.member(hare)).toMatchObject({ running: false, mayReturn: true })
})

test('a node returns with its queues in a new epoch, and without the leaderships that have moved (ABSENCE-2)', () => {
  const replica = cluster()
  replica.do(setDraining(hare, 1))
  replica.do(unreachable(hare))
  replica.do(returned(hare))
  expect(states(replica)).toEqual(['running', 'running', 'running'])
  expect([replica.queue('durable')?.epoch, replica.queue('transient')?.epoch]).toEqual([2, 2])
  expect(replica.queue('mirrored')).toMatchObject({ leader: mole, syncSet: [mole] })
  expect(replica.metadata.member(hare)).toMatchObject({ running: true, mayReturn: false, returns: 1, isDraining: true })
})

test.each<[string, Command, string]>([
  ['nodeDown', nodeDown(hare, 1), 'down'],
  ['a restart', currentNodeUp(hare, 2), 'running'],
  ['its removal', { kind: 'removeMember', id: hare }, 'deleted'],
])('%s deletes the transient queues of an unreachable node (ABSENCE-3)', (_title, command, durable) => {
  const replica = cluster()
  replica.do(unreachable(hare))
  replica.do(command)
  replica.apply(returned(hare))
  expect(states(replica)).toEqual([durable, 'deleted', 'deleted'])
})

test.each([
  ['exclusive', FEATURE_FLAG_NAMES],
  ['auto-delete', FEATURE_FLAG_NAMES],
  ['transient', allFlagsExcept(oldFlag('warren_0.8.0'))],
])('a declaration replaces the %s queue of an unreachable node (ABSENCE-4)', (name, featureFlags) => {
  const replica = cluster(featureFlags)
  const before = replica.queue(name)?.uid
  replica.do(unreachable(hare))
  expect(replica.do(declareQueue(name, { leader: mole, connection: 'other' }))).toMatchObject({ changed: true })
  replica.do(returned(hare))
  expect(replica.queue(name)).toMatchObject({ leader: mole, state: 'running' })
  expect(replica.queue(name)?.uid).not.toBe(before)
})

test('a replaced queue loses its bindings, but its auto-delete exchange stays for the new one', () => {
  const replica = cluster()
  replica.do(declareExchange('events', { autoDelete: true }))
  replica.bind('events', toQueue('auto-delete'), 'old')
  replica.do(unreachable(hare))
  replica.do(declareQueue('auto-delete', { durable: false, autoDelete: true, leader: mole }))
  replica.bind('events', toQueue('auto-delete'), 'new')
  expect(replica.bindings()).toEqual([expect.stringContaining('new')])
})

test.each(['durable', 'transient'])('a declaration does not replace a %s queue (ABSENCE-4)', (name) => {
  const replica = cluster()
  replica.do(unreachable(hare))
  expect(replica.refuse(declareQueue(name, { durable: name === 'durable', leader: mole }))).toMatchObject({
    kind: 'homeNodeDown',
  })
})

test('a command about an earlier absence has no effect (ABSENCE-5)', () => {
  const replica = cluster()
  replica.do(unreachable(hare))
  replica.do(returned(hare))
  for (const late of [unreachable(hare), ofPeriod('nodeDown', hare, 0)]) expect(replica.apply(late).events).toEqual([])
  replica.do(unreachable(hare, 1))
  expect(replica.apply(returned(hare)).events).toEqual([])
})

test('each absence is a possible split of its own, which ends with the return', () => {
  const replica = cluster()
  const seen = [possibleSplits(replica.metadata)]
  for (const returns of [0, 1]) {
    const member = replica.metadata.member(hare)
    if (member !== undefined) replica.do(possibleSplitRecord(member))
    for (const command of [unreachable(hare, returns), returned(hare, returns)]) {
      replica.do(command)
      seen.push(possibleSplits(replica.metadata))
    }
  }
  replica.do(nodeDown(hare, 1))
  expect(seen.map(({ isOngoing }) => isOngoing)).toEqual([false, true, false, true, false])
  expect(new Set(seen.map(({ version }) => version)).size).toBe(seen.length)
  expect(possibleSplits(replica.metadata), 'a later stop is no split').toEqual(seen.at(-1))
})

test('an unknown node cannot be declared unreachable', () => {
  expect(clusterAfter().refuse(nodeUnreachable(wren)).kind).toBe('noSuchMember')
})

test('the end of an unreachable node deletes only its own transient queues, without a second failover (ABSENCE-3)', () => {
  const replica = clusterAfter([
    addStandby(wren),
    declareQueue('durable'),
    declareQueue('own', { durable: false }),
    declareQueue('other', { durable: false, leader: mole }),
    nodeUnreachable(hare),
  ])

  const { events } = replica.apply(nodeDown(hare, 1))

  expect(events).toMatchObject([{ kind: 'memberChanged' }, { kind: 'queueDeleted', queue: { name: 'own' } }])
})

test('removing an unreachable node deletes its transient queue, even with a lagging mirror (ABSENCE-3)', () => {
  const replica = clusterAfter([
    declareQueue('q', { durable: false }),
    setPolicy('p', '', { 'ha-mode': 'all' }),
    nodeUnreachable(hare),
  ])

  replica.do({ kind: 'removeMember', id: hare })

  expect(replica.queue('q')).toBeUndefined()
})

test('only its leader can revive a waiting transient queue, because a mirror may lose its copy (ABSENCE-1)', () => {
  const replica = currentCluster([hare, mole, vole])
  replica.do(declareQueue('q', { durable: false, mirrors: [mole] }))
  expect(replica.queue('q')?.syncSet).toEqual([hare, mole])

  replica.do(startLineage(vole, { apart: [hare, mole].map((node) => ({ node, incarnation: 1 })) }))

  expect(replica.queue('q')).toMatchObject({ state: 'down', syncSet: [hare] })
})
