import { expect, test } from 'vitest'
import { MqttSites } from '../clients/mqtt-link.ts'
import { AUTOHEAL_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'
import { Device } from './device.ts'

/** As with the default `net_ticktime`, which is longer than a mirror's acknowledgement timeout. */
const HEARTBEAT_MS = 1_250

test('a QoS 2 client loses nothing on a side that has not noticed the partition yet (SESSION-6)', async () => {
  const world = new World(1)
  const cluster = new SimCluster(world, { ...AUTOHEAL_SETTINGS, heartbeatMs: HEARTBEAT_MS })
  const sites = new MqttSites(world, 'classic')
  await cluster.form(sites.hooks, 3)
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  const policy = { vhost: '/', name: 'all', pattern: '', applyTo: 'queues', priority: 0, definition }
  cluster.metadata.propose({ kind: 'setPolicy', ...policy })
  await cluster.settle('the policy exists')
  const [a, b, c] = cluster.nodes.keys()
  const delivered: string[] = []
  const options = { isClean: false, filters: [], delivered: () => {}, acknowledged: () => {} }
  let subscriberNode = a
  const moveTo = (node): void => {
    if (subscriberNode === node) return
    subscriberNode = node
    subscriber.reconnect()
  }
  const subscriber = new Device(world, {
    ...options,
    clientId: 'subscriber',
    filters: ['t'],
    site: () => sites.of(subscriberNode),
    delivered: ({ payload }) => delivered.push(payload),
    exchanging: () => moveTo(a), // The exchange stays open, so the client holds its packet id.
  })
  const publisherAt = (node) =>
    new Device(world, { ...options, isClean: true, clientId: node, site: () => sites.of(node) })
  const [majority, minority] = [publisherAt(a), publisherAt(c)]
  await cluster.settle('the session exists', () => subscriber.isIdle)

  // First c stops receiving. It is cut off completely just before its heartbeats would tell the others about that.
  for (const node of [a, b]) cluster.network.cut(node, c)
  await cluster.pass(2.9 * HEARTBEAT_MS)
  cluster.isolate([c])
  await cluster.poll('c continues alone', 5_000, () => cluster.nodes.get(c).metadata.member(a).running === false)
  moveTo(c)
  await cluster.poll('the subscriber is on c', 5_000, () => subscriber.isIdle)
  minority.publish({ topic: 't', payload: 'minority', qos: 2, retain: false })
  await cluster.poll('the subscriber leaves c', 5_000, () => subscriberNode === a)
  expect(sites.of(a).host.service.suspectsSplit).toBe(false)
  const { connections } = subscriber
  await cluster.poll('the subscriber is on a', 10_000, () => subscriber.connections > connections)
  majority.publish({ topic: 't', payload: 'majority', qos: 2, retain: false })
  await cluster.pass(10_000)
  expect(delivered).toEqual(['minority', 'majority'])
})
