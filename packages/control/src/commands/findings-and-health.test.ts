// The list of findings and the counts behind the metrics, on real metadata.
import { plainToTable } from '@warren/codec'
import { clusterFacts, healthReport, lastBackupMs, type Place, recordBackup } from '@warren/operations'
import { beforeEach, expect, test } from 'vitest'
import { IDLE, IDS } from '../../test-support/fake-app.ts'
import { declared, declareQueue, foundCluster, mirrorAll } from '../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../test-support/fake-node.ts'

let node: FakeNode
let place: Place
/** The state of each queue in use, by name. */
let led = new Map()

beforeEach(() => {
  node = new FakeNode('a')
  foundCluster(node)
  const app = node.running
  place = { node, app }
  led = new Map()
  app.ledQueues = () => Array.from(led, ([name, state]) => ({ ...state, record: declared(app, name) }))
  app.observedQueue = (uid) => {
    const { ageMs, hasTtl } = led.get(app.metadata.queueByUid(uid).name)
    return { waits: { oldestMs: () => ageMs, hasExpiringHead: () => hasTtl } }
  }
})

function use(name, { table = {}, ready = 1, consumers = 0, ageMs = 1000, hasTtl = false, trend, ...flags } = {}) {
  const declaration = { vhost: '/', name, durable: true, autoDelete: false, exclusive: false, leader: IDS.a }
  const outcome = node.running.do({
    kind: 'declareQueue',
    ...declaration,
    serverNamed: name.startsWith('amq.'),
    arguments: plainToTable(table),
    mirrors: [],
    ...flags,
  })
  expect(outcome).toMatchObject({ ok: true })
  led.set(name, { numbers: { ...IDLE, messagesReady: ready, consumers }, trend, lost: [], ageMs, hasTtl })
}

async function counts() {
  const { clusterFindings, nodeFindings } = await healthReport(place)
  const found = [...clusterFindings, ...nodeFindings].filter(({ count }) => count > 0)
  return Object.fromEntries(found.map(({ type, severity, count }) => [`${type} ${severity}`, count]))
}

const listed = async () => (await run(node, 'attention', [])).rows.map(({ code, object }) => `${code} ${object}`)
const oldestWaitMs = async () => (await healthReport(place)).oldestWaitMs
const deadLettersTo = (queue) => ({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue })

test('sleeping and stalled devices raise no warning, and do not hide an abandoned queue', async () => {
  for (let number = 0; number < 120; number += 1) use(`mqtt-subscription-${number}qos1`, { ready: 20, ageMs: 9000 })
  use('mqtt-subscription-tunnelqos1', { consumers: 1, ageMs: 9000, trend: { stuckMs: 90_000 } })
  use('mqtt-shared-workers/jobs')
  use('payments')
  expect(await listed()).toEqual(['no_consumers /: mqtt-shared-workers/jobs', 'no_consumers /: payments'])
  expect(await counts()).toEqual({ 'no_consumers info': 120, 'stuck info': 1, 'no_consumers warning': 2 })
  expect(await oldestWaitMs()).toBe(1000)
})

test('retained, dead-lettered and waiting messages are no backlog', async () => {
  use('amq.mqtt.retained')
  use('orders', { table: { 'x-dead-letter-exchange': 'amq.direct' }, ready: 0 })
  use('dead')
  const bind = (source, kind, name) =>
    node.running.do({ kind: 'bind', vhost: '/', source, destination: { kind, name }, routingKey: '', arguments: [] })
  bind('amq.direct', 'exchange', 'amq.fanout')
  bind('amq.fanout', 'queue', 'dead')
  use('wait', { table: { ...deadLettersTo('orders'), 'x-message-ttl': 86_400_000 } })
  use('wait.expiration', { table: deadLettersTo('orders'), hasTtl: true })
  expect(await counts()).toEqual({ 'no_consumers info': 3 })
  expect(await oldestWaitMs()).toBe(0)
})

test('a queue with a TTL is abandoned if it has had a consumer', async () => {
  const trend = { stuckMs: 0, deserted: { forMs: 1, channelName: 'c', user: 'u' } }
  use('orders', { table: { ...deadLettersTo('dead'), 'x-message-ttl': 60_000 }, trend })
  expect(await counts()).toEqual({ 'no_consumers warning': 1 })
})

test('a muted queue is counted apart, and its age hides no other backlog', async () => {
  use('parked', { ageMs: 9000 })
  use('orders', { consumers: 1 })
  expect(await oldestWaitMs()).toBe(9000)
  await run(node, 'mute_finding', ['no_consumers', 'parked'])
  expect(await counts()).toEqual({ 'no_consumers muted': 1 })
  expect(await oldestWaitMs()).toBe(1000)
})

test('a paused queue has only the finding that it is paused', async () => {
  use('orders')
  node.running.do({ kind: 'setQueuePaused', vhost: '/', name: 'orders', pausedAtMs: 5 })
  expect(await listed()).toEqual(['paused /: orders'])
  expect(await counts()).toEqual({ 'paused warning': 1 })
})

test('a list that is cut says by how much, and the counts are complete', async () => {
  for (let number = 0; number < 130; number += 1) use(`abandoned-${number}`)
  mirrorAll(node, '^mirrored')
  for (let number = 0; number < 510; number += 1) declareQueue(node, `mirrored-${number}`)
  node.running.do({ kind: 'nodeDown', node: IDS.b, incarnation: 1 })
  const { rows, reply } = await run(node, 'attention', [])
  expect(rows).toHaveLength(500)
  expect(JSON.stringify(reply)).toContain('141 more findings are not shown')
  expect(await counts()).toEqual({
    'node_down warning': 1,
    'replicas_out_of_sync warning': 510,
    'no_consumers warning': 130,
  })
})

test('every node counts the queues of a node that is down', async () => {
  mirrorAll(node, '^mirrored')
  declareQueue(node, 'mirrored')
  declareQueue(node, 'single', { leader: 'b' })
  const healthy = { states: { running: 2, minority: 0, down: 0 }, atRisk: 0, replicasInSync: 2, replicasWanted: 2 }
  expect((await healthReport(place)).queues).toEqual(healthy)
  node.running.do({ kind: 'nodeDown', node: IDS.b, incarnation: 1 })
  const states = { running: 1, minority: 0, down: 1 }
  expect((await healthReport(place)).queues).toEqual({ states, atRisk: 1, replicasInSync: 1, replicasWanted: 2 })
})

test('the metrics count weaker guarantees', async () => {
  const member = { id: 'r', name: 'rabbit@r', role: 'ram', host: 'r', clusterPort: 25672 }
  node.running.do({ kind: 'addMember', ...member, featureFlags: [...node.running.metadata.featureFlags, 'newer'] })
  expect(await counts()).toMatchObject({ 'too_few_disc_nodes warning': 1, 'upgrade_unfinished warning': 1 })
})

test('stopped shovels and federation links are findings, and can be muted', async () => {
  const common = { vhost: '/', reason: 'refused', sinceMs: 5, isBlocked: false, nackedSinceMs: null }
  node.running.shovelStatuses = [
    { ...common, name: 'fine', state: 'running' },
    { ...common, name: 'stopped', state: 'terminated' },
    { ...common, name: 'blocked', state: 'running', isBlocked: true },
  ]
  node.running.federationLinks.list = () => [
    { ...common, name: 'events', kind: 'exchange', upstream: 'u', state: 'error' },
  ]
  expect(await listed()).toEqual(['shovel_down /: stopped', 'shovel_down /: blocked', 'link_down /: events'])
  await run(node, 'mute_finding', ['shovel_down', 'stopped'])
  await run(node, 'mute_finding', ['link_down', 'events'])
  expect(await counts()).toEqual({ 'shovel_down error': 1, 'shovel_down muted': 1, 'link_down muted': 1 })
  expect((await run(node, 'mute_finding', ['shovel_down', 'absent'])).reply).toMatchObject({ kind: 'error' })
})

test("the queue of a node's clean MQTT sessions does not make the node unsafe to stop", async () => {
  const stopping = async () => (await clusterFacts(place)).members[0].queues_stopping
  use('amq.mqtt.node.1', { durable: false, exclusive: true, connection: `${IDS.a}:1:1` })
  expect(await stopping()).toBe(0)
  use('orders')
  expect(await stopping()).toBe(1)
})

test('the time of a backup is in the metadata, for each scope', async () => {
  expect(await recordBackup(node.running, 'full', 5000)).toEqual([])
  const { metadata } = node.running
  const restored = metadata.constructor.restore(metadata.snapshot())
  expect([lastBackupMs(restored, 'full'), lastBackupMs(restored, 'selection')]).toEqual([5000, 0])
  node.running.unavailable = { kind: 'unavailable', text: 'no quorum' }
  expect(await recordBackup(node.running, 'full', 6000)).toEqual([expect.stringContaining('could not be recorded')])
})
