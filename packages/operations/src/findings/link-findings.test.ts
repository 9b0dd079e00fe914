import { expect, test } from 'vitest'
import { definedNode } from '../../test-support/defined-node.ts'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { listFindings } from './diagnosis.ts'
import { linkFindings, shovelFindings, upstreamFindings } from './link-findings.ts'
import { muteFinding } from './mute-finding.ts'

test.each([
  [{ isBlocked: false, nackedSinceMs: null }, []],
  [{ isBlocked: false, nackedSinceMs: 7 }, [{ since: 7, facts: { state: 'nacked' } }]],
  [{ isBlocked: true, nackedSinceMs: null }, [{ since: null, facts: { state: 'blocked' } }]],
])('the findings of a running shovel and link with %j', (flow, findings) => {
  const cluster = new OperatorCluster('a')
  const running = { vhost: '/', name: 'n', state: 'running', reason: null, sinceMs: 1 }
  cluster.app.shovels.list = () => [{ ...running, ...flow }]
  cluster.app.federationLinks.list = () => [{ ...running, kind: 'queue', upstream: 'u', traffic: flow }]
  expect(shovelFindings(cluster)).toMatchObject(findings)
  expect(linkFindings(cluster)).toMatchObject(findings)
})

const parameter = (component, name, value) => ({ vhost: '/', component, name, value })
const MAIN = parameter('federation-upstream', 'main', { uri: 'amqp://upstream' })
const setOf = (upstream) => parameter('federation-upstream-set', 'some', [{ upstream }])

test.each([
  [{ 'federation-upstream': 'main' }, [MAIN], 0],
  [{ 'federation-upstream': 'mian' }, [MAIN], 1],
  [{ 'federation-upstream': 'main' }, [{ ...MAIN, vhost: 'other' }], 1],
  [{ 'federation-upstream-set': 'all' }, [MAIN], 0],
  [{ 'federation-upstream-set': 'all' }, [], 1],
  [{ 'federation-upstream-set': 'some' }, [MAIN, setOf('main')], 0],
  [{ 'federation-upstream-set': 'some' }, [MAIN, setOf('gone')], 1],
  [{ 'federation-upstream-pattern': '^m' }, [MAIN], 0],
  [{ 'federation-upstream-pattern': '^x' }, [MAIN], 1],
  [{ 'max-length': 1 }, [], 0],
])('the findings of a policy with %j (%#)', (definition, parameters, count) => {
  const { app } = definedNode({ parameters, policies: [{ vhost: '/', name: 'p', pattern: '^x', definition }] })
  expect(upstreamFindings(app.metadata)).toHaveLength(count)
})

test('a policy without an upstream is listed only for the users of its vhost, and can be muted', async () => {
  const cluster = new OperatorCluster('a')
  cluster.mirror('^x', 1, { 'federation-upstream': 'mian' })
  const [finding] = await cluster.result(listFindings)
  expect(finding).toMatchObject({ type: 'upstream_missing', facts: { key: 'federation-upstream', value: 'mian' } })

  const listedFor = (sees) => cluster.result(listFindings, {}, { user: { isMonitor: false, seesVhost: () => sees } })
  expect(await listedFor(true)).toEqual([finding])
  expect(await listedFor(false)).toEqual([])

  await cluster.result(muteFinding, { code: 'upstream_missing', name: finding.object.name, muted: true })
  expect(await cluster.result(listFindings)).toEqual([])
})
