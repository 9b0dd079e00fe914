import { RefusalHistory } from '@warren/kernel'
import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { clusterFindings, diagnoseQueue } from './diagnosis.ts'
import { workerFindings } from './worker-findings.ts'

const MINUTE_MS = 60_000

/** The findings at minute `now`, after a connection was closed at each of the minutes. */
function afterLosses(minutes, now, event = {}) {
  const cluster = new OperatorCluster('a')
  cluster.declare('jobs')
  let wallMs = 0
  const history = new RefusalHistory({ wallMs: () => wallMs })
  cluster.app.clients.refusalHistory = history
  for (const [i, minute] of minutes.entries()) {
    wallMs = minute * MINUTE_MS
    const client = { connection: `10.0.0.${i}:40000`, name: 'worker', user: 'amy', vhost: '/' }
    history.add({ cause: 'missedHeartbeats', outcome: 'close', queue: { vhost: '/', name: 'jobs' }, client, ...event })
  }
  return workerFindings(cluster, now * MINUTE_MS)
}

test('a worker that keeps losing its connection during a job is reported', () => {
  expect(afterLosses([10, 14, 18], 20)).toMatchObject([
    {
      type: 'missed_heartbeats',
      object: { kind: 'queue', name: 'jobs' },
      since: 10 * MINUTE_MS,
      facts: { connections_lost: 3, last_consumer: { user: 'amy', connection: '10.0.0.2:40000' } },
    },
  ])
})

test.each([
  ['two losses', [10, 14], 20, {}],
  ['one network failure that ends many connections', [10, 10.1, 10.2, 10.4], 20, {}],
  ['losses that have ended an hour ago', [10, 14, 18], 79, {}],
  ['one loss a day', [0, 1_440, 2_880], 2_881, {}],
  ['a client without a delivery', [10, 14, 18], 20, { queue: undefined }],
  ['a deleted queue', [10, 14, 18], 20, { queue: { vhost: '/', name: 'deleted' } }],
  ['another cause', [10, 14, 18], 20, { cause: 'stalledReader' }],
])('no finding reports %s', (_, minutes, now, event) => {
  expect(afterLosses(minutes, now, event)).toEqual([])
})

test("the list and the diagnosis report a queue's latest job on any node, but no consumer of another user", async () => {
  const cluster = new OperatorCluster('ab')
  const queue = cluster.declare('jobs')
  const late = { queue, setting: 'policy key consumer-timeout', user: 'amy', channelName: 'ch', timeoutMs: 100 }
  cluster.at('b').app.clients.listLateDeliveries = () => [
    { ...late, consumerTag: 'earlier', unackedMs: 80 },
    { ...late, consumerTag: 'latest', unackedMs: 95 },
  ]
  const facts = { unacked_ms: 95, timeout_ms: 100, setting: late.setting }

  const listed = await clusterFindings(cluster, { sees: () => true, isWhole: false })
  expect(listed).toMatchObject([
    { type: 'consumer_timeout_near', facts: { ...facts, last_consumer: { consumer_tag: 'latest' } } },
  ])
  const { value: diagnosis } = await diagnoseQueue(cluster, queue, () => false)
  expect(diagnosis).toMatchObject([{ type: 'consumer_timeout_near', facts: { ...facts, last_consumer: null } }])
  expect((await diagnoseQueue(cluster, cluster.declare('other'))).value).toEqual([])
})
