import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { failureDomains } from '../cluster/failure-domains.ts'
import { domainFindings, memberFindings, serviceFindings } from './local-findings.ts'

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
  [undefined, null],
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
