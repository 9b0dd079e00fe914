import { IDLE_STATISTICS } from '@warren/broker'
import { ok } from '@warren/kernel'
import { NO_VHOST } from '@warren/shovel'
import { describe, expect, test } from 'vitest'
import {
  actingUser,
  countSlices,
  failure,
  OperatorCluster,
  STREAM,
  unwrap,
} from '../../test-support/operator-cluster.ts'
import { diagnosis, listFindings } from './diagnosis.ts'
import { healthReport } from './health-report.ts'
import { eachLedQueue } from './local-findings.ts'
import { muteFinding } from './mute-finding.ts'
import { keptFindingsOfCluster } from './standby-findings.ts'
import { listUnavailableQueues } from './unavailable-queues.ts'

function backlog(record: object, messagesReady = 1) {
  return { record, numbers: { ...IDLE_STATISTICS, messagesReady }, lost: [] }
}

/** Queues without consumers. `q1` has one message, `q2` two, and so on. */
function clusterWithBacklogs(count: number) {
  const cluster = new OperatorCluster('a')
  const states = Array.from({ length: count }, (_, at) => backlog(cluster.declare(`q${at + 1}`), at + 1))
  cluster.app.ledQueues = () => states
  cluster.app.ledQueue = (uid) => states.find(({ record }) => record.uid === uid)
  return { cluster, states }
}

function mute(cluster: OperatorCluster, code: string, name: string) {
  return cluster.result(muteFinding, { code, name, muted: true })
}

function pause(cluster: OperatorCluster, name: string, vhost = '/'): void {
  cluster.declare(name, {}, { vhost })
  cluster.apply({ kind: 'setQueuePaused', vhost, name, pausedAtMs: 1 })
}

describe('the findings of the cluster', () => {
  test.each([
    ['a management user', {}, actingUser('amy'), ['/', 'own']],
    ['a monitor', {}, actingUser('amy', 'monitoring'), ['/', 'static', 'own']],
    ['a request for one vhost', { vhost: 'v' }, {}, ['v', 'static', 'foreign']],
  ])('%s gets only the findings in its scope', async (_, input, context, names) => {
    const cluster = new OperatorCluster('a')
    cluster.addVhost('v')
    pause(cluster, 'own')
    pause(cluster, 'foreign', 'v')
    cluster.app.vhostAlarms = () => ['/', 'v'].map((vhost) => ({ vhost, resource: 'disk' }))
    cluster.app.shovels.list = () => [{ vhost: NO_VHOST, name: 'static', state: 'terminated' }]

    const findings = await cluster.result(listFindings, input, context)

    expect(findings.map(({ object }) => object.name)).toEqual(names)
  })

  test('a node reports its 100 longest unmuted queues, and only a monitor learns how many it omits', async () => {
    const { cluster } = clusterWithBacklogs(103)
    await mute(cluster, 'no_consumers', 'q103')

    const findings = await cluster.result(listFindings)
    const ofTenant = await cluster.result(listFindings, {}, actingUser('amy'))

    expect(findings).toHaveLength(100)
    expect(findings.at(-1)).toMatchObject({ object: { name: 'q3' }, facts: { omitted: 2 } })
    expect(ofTenant.at(-1).facts).not.toHaveProperty('omitted')
  })

  test('queues are listed before MQTT sessions', async () => {
    const cluster = new OperatorCluster('a')
    pause(cluster, 'mqtt-subscription-sensorqos1')
    pause(cluster, 'q')

    expect((await cluster.result(listFindings))[0].object.name).toBe('q')
  })

  test('an alarm counts the blocked connections', async () => {
    const cluster = new OperatorCluster('a')
    const usual = cluster.node.snapshot()
    cluster.node.snapshot = () => ({ ...usual, alarms: ['disk'] })
    cluster.app.clients.eachConnection = () => [{ state: 'blocked' }, { state: 'running' }]

    expect(await cluster.result(listFindings)).toMatchObject([{ type: 'alarm', facts: { connections_blocked: 1 } }])
  })

  test('a queue that receives dead-lettered messages by name needs no consumer', async () => {
    const { cluster } = clusterWithBacklogs(1)
    cluster.declare('source', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q1' })

    expect(await cluster.result(listFindings)).toEqual([])
  })

  test('many queues are checked over several turns', async () => {
    const { cluster, states } = clusterWithBacklogs(1)
    cluster.app.ledQueues = () => Array(2000).fill(states[0])

    const slices = await countSlices(() => eachLedQueue(cluster.app, () => {}))

    expect(slices).toBeGreaterThan(0)
    expect(slices).toBeLessThan(100)
  })
})

describe('the diagnosis of a queue', () => {
  test('a muted finding is marked', async () => {
    const { cluster } = clusterWithBacklogs(2)
    await mute(cluster, 'no_consumers', 'q1')

    expect(unwrap(await cluster.runOn('q1', diagnosis))[0]).toHaveProperty('muted', true)
    expect(unwrap(await cluster.runOn('q2', diagnosis))[0]).not.toHaveProperty('muted')
  })

  test('a diagnosis needs a response from the leader', async () => {
    const cluster = new OperatorCluster()
    cluster.declare('q', {}, { leader: 'b' })
    expect(await cluster.runOn('q', diagnosis)).toEqual(ok([]))

    cluster.unreachable.add('b')
    expect(await cluster.runOn('q', diagnosis)).toMatchObject(failure('unavailable'))
  })

  test('a stream shows the damage of its own replicas on any node', async () => {
    const cluster = new OperatorCluster()
    const records = [cluster.declare('s', STREAM), { vhost: '/', name: 'other' }, { vhost: 'v', name: 's' }]
    const ranges = [
      { firstOffset: 5, endOffset: 8, firstIndex: 5, endIndex: 9 },
      { firstOffset: 9, endOffset: 9 },
    ]
    cluster.at('c').app.streamDamage = () => records.map((record) => ({ record, ranges }))
    cluster.app.shovels.list = () => [{ vhost: '/', name: 's', state: 'terminated' }]

    expect(unwrap(await cluster.runOn('s', diagnosis))).toMatchObject([
      { facts: { messages: 3, nodes: ['rabbit@c'], offsets: [[5, 7]] } },
    ])
  })
})

describe('the health report', () => {
  async function countsOf(cluster: OperatorCluster, wanted: string) {
    return (await healthReport(cluster)).nodeFindings.filter(({ type }) => type === wanted)
  }

  test('a type without findings has a count of 0 for its usual severity', async () => {
    expect(await countsOf(new OperatorCluster('a'), 'no_consumers')).toMatchObject([{ severity: 'warning', count: 0 }])
  })

  test('alarms and the backlogs of dormant sessions are counted', async () => {
    const cluster = new OperatorCluster('a')
    const usual = cluster.node.snapshot()
    cluster.node.snapshot = () => ({ ...usual, alarms: ['disk', 'memory'] })
    cluster.app.queueActivity = () => ({ dormantSessionBacklogs: 3 })

    expect(await countsOf(cluster, 'alarm')).toMatchObject([{ count: 2 }])
    expect(await countsOf(cluster, 'no_consumers')).toContainEqual(
      expect.objectContaining({ severity: 'info', count: 3 }),
    )
  })

  test('at most 100 objects are named', async () => {
    const [{ count, examples }] = await countsOf(clusterWithBacklogs(101).cluster, 'no_consumers')

    expect(count).toBe(101)
    expect(examples).toHaveLength(100)
  })

  test.each([
    [undefined, 50],
    [1, 0],
  ])('a queue with a single active consumer and pausedAtMs = %s has the wait %i', async (pausedAtMs, waitMs) => {
    const cluster = new OperatorCluster('a')
    const state = backlog({ ...cluster.declare('q'), pausedAtMs })
    cluster.app.ledQueues = () => [{ ...state, numbers: { ...state.numbers, consumers: 2 }, isOneServed: true }]
    cluster.app.observedQueue = () => ({ waits: { oldestMs: () => 50 } })

    expect((await healthReport(cluster)).oldestWaitMs).toBe(waitMs)
  })

  test('a queue whose policy needs more in-sync replicas than the cluster has nodes is unavailable', async () => {
    const cluster = new OperatorCluster('a')
    cluster.mirror('q', 2, { 'min-in-sync': 2 })
    cluster.declare('q')

    expect((await healthReport(cluster)).queues.states.minority).toBe(1)
    expect(await cluster.result(listFindings)).toMatchObject([{ type: 'queue_unavailable', facts: { needed: 2 } }])
  })
})

test.each([
  ['rabbit@c', ok({ queues: [{ name: 'c', last_known_size: { messages: 7 } }] })],
  ['rabbit@a', ok({ queues: [] })],
  ['rabbit@z', failure('missing')],
])('the unavailable queues of %s are listed with their newest known sizes', async (node, outcome) => {
  const cluster = new OperatorCluster()
  for (const leader of 'ac') cluster.declare(leader, {}, { leader })
  cluster.at('a').app.lastSizes.record(cluster.queue('c').uid, { messages: 9, measured_at: 1 })
  cluster.at('b').app.lastSizes.record(cluster.queue('c').uid, { messages: 7, measured_at: 2 })
  cluster.stop('c')

  expect(await cluster.run(listUnavailableQueues, { node })).toMatchObject(outcome)
})

const KEPT = { node: 'rabbit@x', state: 'kept', messages: 2 }

test.each([
  [{ entries: [KEPT, KEPT] }, [{ facts: { messages: 4 } }]],
  [{ entries: [] }, []],
])('the kept messages %j give the findings %j', async (list, findings) => {
  const app = { metadata: { sites: { promotions: 1 } }, savedMessages: { list: async () => list } }

  expect(await keptFindingsOfCluster(app)).toMatchObject(findings)
})

test('ctl names a vhost only once in its finding', () => {
  const finding = { object: { kind: 'vhost', vhost: 'v', name: 'v' }, facts: {} }

  expect(listFindings.commands[0].output.rows([finding], { includesMuted: false }).rows).toMatchObject([
    { object: 'v' },
  ])
})

test('only the finding of a stuck queue lists its consumers', async () => {
  const { cluster, states } = clusterWithBacklogs(1)
  states[0].trend = { stuckMs: 60_000 }

  const findings = unwrap(await cluster.runOn('q1', diagnosis))

  expect(findings.filter(({ facts }) => 'unacked_by_consumer' in facts)).toMatchObject([{ type: 'stuck' }])
})

test('a mirror that cannot be placed is reported as out of sync', async () => {
  const cluster = new OperatorCluster('ab')
  cluster.stop('b')
  cluster.mirror('q', 2)
  cluster.declare('q')

  expect(unwrap(await cluster.runOn('q', diagnosis))).toMatchObject([{ type: 'replicas_out_of_sync' }])
})

test('a muted finding neither displaces one of the 500 that are listed, nor counts as omitted', async () => {
  const cluster = new OperatorCluster('a')
  for (let at = 0; at < 501; at += 1) pause(cluster, `q${at}`)
  await mute(cluster, 'paused', 'q0')

  const findings = await cluster.result(listFindings)

  expect(findings).toHaveLength(500)
  expect(findings.at(-1).facts).toEqual({})
})
