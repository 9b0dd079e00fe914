import { fail, ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { actingUser, failure, OperatorCluster } from '../../test-support/operator-cluster.ts'
import { findingOf, MUTE_PREFIX } from './finding.ts'
import { muteFinding } from './mute-finding.ts'
import { mutedTest, mutesIn } from './mutes.ts'

const STUCK = { code: 'stuck', name: 'q', muted: true }
const NODE_DOWN = { code: 'node_down', name: 'rabbit@b', muted: true }

function populated() {
  const cluster = new OperatorCluster()
  cluster.addVhost('v')
  for (const vhost of ['/', 'v']) cluster.declare('q', {}, { vhost })
  cluster.label('a', 'east')
  cluster.app.shovels.list = () => [{ vhost: 'v', name: 's' }]
  return cluster
}

test.each([
  ['policymaker', STUCK],
  ['administrator', { ...NODE_DOWN, vhost: 'v' }],
  ['administrator', { code: 'zone_critical', name: 'east', muted: true }],
])('a user with the tag %s can set %j', async (tag, input) => {
  expect(await populated().run(muteFinding, input, actingUser('amy', tag))).toEqual(ok(undefined))
})

test.each([
  ['policymaker', "no queue 'q' in vhost 'v'", { ...STUCK, vhost: 'v' }],
  ['policymaker', "no node 'rabbit@b'", NODE_DOWN],
  ['administrator', "no zone 'west'", { code: 'zone_critical', name: 'west', muted: true }],
  ['administrator', "no shovel 's' in vhost '/'", { code: 'shovel_down', name: 's', muted: true }],
])('for a user with the tag %s there is %s to mute', async (tag, text, input) => {
  expect(await populated().run(muteFinding, input, actingUser('amy', tag))).toEqual(fail({ kind: 'missing', text }))
})

test.each([
  ['deleted', (cluster) => cluster.delete('q')],
  [
    'renamed',
    (cluster) =>
      cluster.apply({ kind: 'changeQueue', uid: cluster.queue('q').uid, name: 'r', arguments: [], forgets: false }),
  ],
])('the mute of a %s queue can be removed', async (_, change) => {
  const cluster = populated()
  await cluster.result(muteFinding, STUCK)
  change(cluster)

  await cluster.result(muteFinding, { ...STUCK, muted: false })

  expect(mutesIn(cluster.metadata)).toEqual([])
})

test('1,000 findings can be muted, whatever other parameters exist', async () => {
  const cluster = populated()
  const set = (name: string, component = '', vhost = '') =>
    cluster.apply({ kind: 'setParameter', component, vhost, name, value: '"stuck"' })
  for (let at = 0; at < 999; at += 1) set(MUTE_PREFIX + at)
  set('other')
  set(MUTE_PREFIX, 'shovel', '/')

  expect(await cluster.run(muteFinding, STUCK)).toEqual(ok(undefined))
  expect(await cluster.run(muteFinding, STUCK), 'repeated').toEqual(ok(undefined))
  expect(await cluster.run(muteFinding, NODE_DOWN)).toMatchObject(failure('rejected', 'at most 1000'))
})

test.each([
  [['rabbit@b'], true],
  [['rabbit@b', 'rabbit@c'], false],
  [[], false],
])('muting rabbit@b mutes the replicas that are missing on %j: %s', async (missing, isMuted) => {
  const cluster = populated()
  await cluster.result(muteFinding, NODE_DOWN)

  expect(mutedTest(cluster.metadata)(findingOf('replicas_out_of_sync', { vhost: '/', name: 'q' }, { missing }))).toBe(
    isMuted,
  )
})
