import { arbiterRecord, dueArbiter, FEATURE_FLAG_NAMES } from '@warren/model'
import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { setTieBreaker } from '../cluster/cluster-settings.ts'
import { guaranteeFindings } from './local-findings.ts'
import { muteFinding } from './mute-finding.ts'
import { mutedTest } from './mutes.ts'

const FLAG = 'warren_0.9.0'
const factsOf = ({ metadata }) => guaranteeFindings(metadata).map(({ facts }) => facts)

test('an upgrade is unfinished until its flag is enabled, and names the older nodes of either site', () => {
  const cluster = new OperatorCluster('abc', { disabledFlag: FLAG })
  cluster.join('x', { site: 'west', featureFlags: FEATURE_FLAG_NAMES.filter((name) => name !== FLAG) })
  expect(factsOf(cluster)).toEqual([{ disabled_flags: [FLAG], older_nodes: ['rabbit@x'] }])

  cluster.apply({ kind: 'removeMember', id: 'x' })
  expect(factsOf(cluster)).toEqual([{ disabled_flags: [FLAG], older_nodes: [] }])

  cluster.apply({ kind: 'enableFeatureFlag', name: FLAG })
  expect(factsOf(cluster)).toEqual([])
})

test.each([
  ['ab', 'r', {}, [{ disc_nodes: 2, ram_nodes: ['rabbit@r'] }]],
  ['a', 'rs', {}, [{ disc_nodes: 1, ram_nodes: ['rabbit@r', 'rabbit@s'] }]],
  ['abc', 'r', {}, []],
  ['ab', '', {}, []],
  ['ab', 'r', { firstNode: 'rabbit@a' }, []],
  ['ab', 'x', { site: 'west', role: 'disc' }, []],
])('the disc nodes %s beside the nodes "%s" with %j', (discNodes, others, options, expected) => {
  const cluster = new OperatorCluster(discNodes)
  for (const id of others) cluster.join(id, { role: 'ram', ...options })
  expect(factsOf(cluster)).toEqual(expected)
})

test("a finding about the cluster is muted by the cluster's name", async () => {
  const cluster = new OperatorCluster('abc', { disabledFlag: FLAG })
  const mute = (name) => cluster.run(muteFinding, { code: 'upgrade_unfinished', name, vhost: '/', muted: true })
  expect((await mute('other')).ok).toBe(false)

  await mute('test')
  expect(guaranteeFindings(cluster.metadata).map(mutedTest(cluster.metadata))).toEqual([true])
})

test('a pair has a finding that names its tie-breaker until it has a witness', async () => {
  const cluster = new OperatorCluster('ab')
  const recordArbiter = () => cluster.apply(arbiterRecord(dueArbiter(cluster.metadata)))
  await cluster.run(setTieBreaker, { node: 'rabbit@b' })
  recordArbiter()
  expect(guaranteeFindings(cluster.metadata)).toMatchObject([
    { type: 'no_witness', facts: { tie_breaker: 'rabbit@b' } },
  ])

  cluster.join('r', { role: 'ram' })
  recordArbiter()
  expect(factsOf(cluster)).toEqual([])
})

test.each(['rabbit@r', 'rabbit@unknown'])('%s cannot become the tie-breaker', async (node) => {
  const cluster = new OperatorCluster('ab')
  cluster.join('r', { role: 'ram' })
  expect((await cluster.run(setTieBreaker, { node })).error).toMatchObject({ kind: 'invalid' })
})
