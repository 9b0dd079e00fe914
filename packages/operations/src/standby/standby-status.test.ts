import { fail } from '@warren/kernel'
import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { clusterFacts } from '../cluster/cluster-view.ts'
import { standbyFindings } from '../findings/standby-findings.ts'
import { checkStandbyLag, showStandby } from './standby-status.ts'

const PRIMARY = { name: 'rabbit@a', site: 'east', isStandby: false, isReachable: true }
const STANDBY = { name: 'rabbit@x', site: 'west', isStandby: true, isReachable: true }
const CATCHING_UP = { ageMs: 61_000, confirmedBeforeMs: 5.5, obstacle: { kind: 'catchingUp', queues: 3 } }

function clusterWith(status = {}) {
  const cluster = new OperatorCluster('a')
  cluster.join('x', { site: 'west' })
  const members = [STANDBY, PRIMARY, { ...STANDBY, name: 'rabbit@y', isReachable: false }]
  const lag = { ageMs: 1500, pendingBytes: 7 }
  cluster.app.standby = {
    status: () => ({ primarySite: 'east', standbySite: 'west', isStandby: false, members, lag, alarms: [], ...status }),
  }
  return cluster
}

test('the status shows the sites, the lag and the nodes by name', async () => {
  const { message } = await clusterWith().result(showStandby)

  expect(message.split('\n')).toEqual([
    'Primary site: east',
    'Standby site: west',
    'This node: primary',
    'Covered virtual hosts: all',
    'Lag: 1.5 seconds, 7 bytes',
    'Node: rabbit@a, site: east, role: primary, reachable',
    'Node: rabbit@x, site: west, role: standby, reachable',
    'Node: rabbit@y, site: west, role: standby, unreachable',
  ])
})

test.each([
  ['The cluster has no standby site', { standbySite: undefined }],
  ['standby, serves no clients', { isStandby: true }],
  ['bytes unknown', { isStandby: true, members: [{ ...PRIMARY, isReachable: false }, STANDBY] }],
  ['bytes unknown\nAlarm: disk, on standby node rabbit@x', { alarms: [{ node: 'rabbit@x', resource: 'disk' }] }],
  ['hosts: v, w', { vhosts: ['v', 'w'] }],
  ['hosts: (none)', { vhosts: [] }],
  ['unknown until the first copy is complete', { lag: {} }],
  ['Cause of the lag: the standby site is catching up', { lag: CATCHING_UP }],
  ['Cause of the delay', { lag: CATCHING_UP, switchover: { phase: 'copying' } }],
  ['in progress: clients are disconnected', { switchover: { phase: 'paused' } }],
  ['Last switchover was cancelled', { cancelled: { reason: 'operator' } }],
])('the status says "%s" when that applies', async (text, status) => {
  expect((await clusterWith(status).result(showStandby)).message).toContain(text)
})

test.each([
  [CATCHING_UP, { queues_behind: 3, confirmed_before: 5 }],
  [{}, { queues_behind: 0, confirmed_before: null }],
])('the cluster view shows the lag %j as %j', async (lag, facts) => {
  expect((await clusterFacts(clusterWith({ lag }))).standby).toMatchObject(facts)
})

test.each([
  [{ standbySite: undefined }, /no standby site$/],
  [{ lag: {} }, /no complete copy yet$/],
  [{ lag: CATCHING_UP }, /61 seconds behind, which is more than 60: .*catching up/],
])('the lag check fails for %j', async (status, text) => {
  expect(await clusterWith(status).run(checkStandbyLag)).toEqual(
    fail({ kind: 'conflict', text: expect.stringMatching(text) }),
  )
})

test('the lag check accepts a lag at its limit', async () => {
  expect(await clusterWith().result(checkStandbyLag, { max_seconds: 1.5 })).toMatchObject({ status: 'ok' })
})

test('sites that have not changed for long are no stuck switchover', () => {
  expect(standbyFindings({ ...clusterWith().app, sitesChangedAtMs: 0 })).toEqual([])
})
