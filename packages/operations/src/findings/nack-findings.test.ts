import { RefusalHistory } from '@warren/kernel'
import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { diagnosis, listFindings } from './diagnosis.ts'
import { muteFinding } from './mute-finding.ts'
import { nackFindings } from './nack-findings.ts'

const NACK = { cause: 'maxLength', outcome: 'nack', queue: { vhost: '/', name: 'jobs' } }

function record(place, events, atMs = Date.now()) {
  const history = new RefusalHistory({ wallMs: () => atMs })
  place.app.clients.refusalHistory = history
  for (const [i, event] of events.entries())
    history.add({ ...NACK, client: { connection: `10.0.0.${i}:40000`, user: 'amy', vhost: '/' }, ...event })
}

test('the nacks of all publishers and nodes are one finding, which replaces “steady” and can be muted', async () => {
  const cluster = new OperatorCluster('ab')
  cluster.declare('jobs')
  const firstMs = Date.now() - 1_000
  record(cluster.at('a'), [{ count: 2 }, { count: 3 }])
  record(cluster.at('b'), [{ count: 4, cause: 'storageLimit' }], firstMs)

  const finding = {
    type: 'publishes_nacked',
    severity: 'warning',
    since: firstMs,
    facts: { nacked: 9, cause: 'maxLength' },
  }
  expect(await cluster.runOn('jobs', diagnosis)).toMatchObject({ value: [finding] })
  expect(await cluster.result(listFindings)).toMatchObject([finding])

  await cluster.result(muteFinding, { code: 'publishes_nacked', name: 'jobs', muted: true })
  expect(await cluster.result(listFindings)).toEqual([])
})

test.each([
  ['a nack a minute ago', {}, 60_000, 1],
  ['an earlier nack', {}, 60_001, 0],
  ['a queue that drops its oldest message', { outcome: 'drop' }, 0, 0],
  ['a nack during a failover', { cause: 'leaderChanged' }, 0, 0],
  ['a nack of a queue that was deleted', { queue: { vhost: '/', name: 'deleted' } }, 0, 0],
  ['a nack of an earlier queue with the same name', { cause: 'queueDeleted' }, 0, 0],
  ['a nack that names no queue', { queue: undefined }, 0, 0],
])('the findings after %s', (_, event, nowMs, count) => {
  const cluster = new OperatorCluster('a')
  cluster.declare('jobs')
  record(cluster, [event], 0)
  expect(nackFindings(cluster, nowMs)).toHaveLength(count)
})
