import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { failureDomains } from '../cluster/failure-domains.ts'
import { healthReport } from './health-report.ts'
import { busyFindings, certificateFindings, domainFindings, memberFindings, serviceFindings } from './local-findings.ts'

test.each([
  [{ isBlocked: true }, 'blocked', null],
  [{ state: 'terminated' }, 'terminated', 5],
])('a shovel with %j is reported as %s', (status, state, since) => {
  const cluster = new OperatorCluster('a')
  cluster.app.shovels.list = () => [{ vhost: '/', name: 's', sinceMs: 5, ...status }]

  expect(serviceFindings(cluster)).toMatchObject([{ type: 'shovel_down', since, facts: { state } }])
})

test.each([
  ['memory', 1],
  ['disk', 2],
])("a vhost's %s alarm shows its use of that resource", (resource, bytes) => {
  const cluster = new OperatorCluster('a')
  cluster.app.vhostAlarms = () => [{ vhost: '/', resource }]
  cluster.app.clients.listVhostUse = () => [{ vhost: '/', memoryBytes: 1, diskBytes: 2 }]

  expect(serviceFindings(cluster)).toMatchObject([{ type: 'vhost_alarm', facts: { bytes } }])
})

test.each([
  [{ 'rabbit@b': 9, 'rabbit@c': 5 }, 5],
  [{}, null],
])('a partition with the times %j began at %s', (times, since) => {
  const { app } = new OperatorCluster()
  app.partitions = () => [{ node: 'rabbit@a', cannotReach: ['rabbit@b', 'rabbit@c'] }]
  app.view = () => ({ misses_since: times })

  expect(memberFindings(app)).toMatchObject([{ type: 'partition', since }])
})

test('a lost quorum is reported with its advice', () => {
  expect(memberFindings({ ...new OperatorCluster().app, quorumAdvice: 'start a node' })).toMatchObject([
    { type: 'no_quorum', facts: { advice: 'start a node' } },
  ])
})

test('a zone that contains the whole cluster is not reported', async () => {
  const cluster = new OperatorCluster('a')
  cluster.label('a', 'east')

  expect(domainFindings(cluster.metadata, await failureDomains(cluster.metadata))).toEqual([])
})

async function namesOf(type, { snapshot, streams = [] }) {
  const cluster = new OperatorCluster('a')
  const usual = cluster.node.snapshot()
  cluster.node.snapshot = () => ({ ...usual, ...snapshot })
  cluster.app.futureStreams = () => streams
  const { clusterFindings, nodeFindings } = await healthReport(cluster)
  const counts = [...clusterFindings, ...nodeFindings].filter((count) => count.type === type)
  return counts.flatMap(({ examples }) => examples.map(({ name }) => name))
}

test.each([
  [5_000, []],
  [5_001, ['rabbit@a']],
  [-5_001, ['rabbit@a']],
])('a clock that is %i ms ahead names the nodes %j', async (clockAheadMs, names) => {
  expect(await namesOf('clock_skew', { snapshot: { clockAheadMs } })).toEqual(names)
})

test.each([
  [[{ name: 'main', load: 1 }], []],
  [[{ name: 'main', load: 1, minuteLoad: 0.89 }], []],
  [[{ name: 'main', load: 0, minuteLoad: 0.9 }], ['main']],
  [
    [
      { name: 'main', load: 1, minuteLoad: 0.92 },
      { name: 'io-1', load: 1, minuteLoad: 0.99 },
    ],
    ['io-1'],
  ],
])('with the threads %j, the finding about a busy node names %j', async (threads, names) => {
  expect(busyFindings({ name: 'rabbit@a', threads }).map(({ facts }) => facts.thread)).toEqual(names)
  expect(await namesOf('node_busy', { snapshot: { threads } })).toHaveLength(names.length)
})

test('each certificate that expires within two weeks has one finding, which is an error after the expiry', async () => {
  const listener = (port, expiringSubject, days) => ({ port, expiringSubject, expiresAtMs: nowMs + days * 86_400_000 })
  const nowMs = Date.now()
  const listeners = [{ port: 1 }, listener(2, 'CN=a', 13), listener(3, 'CN=a', 13), listener(4, 'CN=b', -1)]

  expect(certificateFindings({ name: 'rabbit@a', listeners: [...listeners, listener(5, 'CN=c', 15)] })).toMatchObject([
    { severity: 'warning', facts: { subject: 'CN=a', ports: [2, 3] } },
    { severity: 'error', facts: { subject: 'CN=b', ports: [4] } },
  ])
  expect(await namesOf('certificate_expiring', { snapshot: { listeners: listeners.slice(0, 2) } })).toEqual([
    'rabbit@a',
  ])
})

test('only a stream that is far ahead is named', async () => {
  const streams = [2_000, 60_000].map((aheadMs) => ({ record: { vhost: '/', name: `s${aheadMs}` }, aheadMs }))
  expect(await namesOf('future_timestamps', { streams })).toEqual(['s60000'])
})

test('a setting that differs is named', async () => {
  const differingSettings = [{ setting: 'net_ticktime', values: {} }]
  expect(await namesOf('setting_differs', { snapshot: { differingSettings } })).toEqual(['net_ticktime'])
})
