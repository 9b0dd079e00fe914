/** Machines with two nodes each: a and aa, b and bb, and so on. */
import { tieBreakerRecord } from '@warren/model'
import { expect, test } from 'vitest'
import { AmqpClient } from '../clients/amqp-client.ts'
import { MqttSites } from '../clients/mqtt-link.ts'
import { DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { Device } from '../mqtt/device.ts'
import { World } from '../world/world.ts'

const AUTO = { ...DEFAULT_SETTINGS, partitionHandling: { kind: 'auto' }, hasOneHistory: false }
const FLAGS = { vhost: '/', durable: true, autoDelete: false, arguments: [] }

class Machines {
  readonly world = new World(1)
  readonly cluster = new SimCluster(this.world, AUTO)
  readonly mqtt = new MqttSites(this.world, 'classic')
  /** The options of a forced start, by node. */
  readonly forced = new Map()

  async form(size: number) {
    const { cluster } = this
    await cluster.form({ ...this.mqtt.hooks, prepare: async ({ now }) => this.forced.get(now.id) }, size)
    for (const node of [...cluster.nodes.values()]) cluster.growGroup(node, 2)
    await cluster.settle('the groups have formed')
    return this
  }

  node(id: string) {
    return this.cluster.nodes.get(id)
  }

  until(what: string, isDone: () => boolean) {
    return this.cluster.poll(what, 60_000, isDone)
  }

  async declare(name: string, leader: string, others = {}) {
    this.cluster.metadata.declareQueue({ ...FLAGS, name, leader, ...others })
    await this.cluster.settle('the queue is declared')
  }

  /** Resolves with a function that publishes a persistent message on one connection, and waits for its confirm. */
  async publisher(id: string) {
    const events: string[] = []
    const client = new AmqpClient(this.node(id).application, {
      opened: () => {
        client.send(1, { kind: 'channel.open' })
        client.send(1, { kind: 'confirm.select', noWait: false })
      },
      received: (_channel, { kind }) => events.push(kind),
      closed: (reason) => events.push(reason),
    })
    await this.until('confirms are enabled', () => events.splice(0).includes('confirm.select-ok'))
    return async (routingKey: string, exchange = '') => {
      const content = { properties: { deliveryMode: 2 }, body: Buffer.from('body') }
      client.send(1, { kind: 'basic.publish', exchange, routingKey, mandatory: true, immediate: false }, content)
      await this.until('the publish is answered', () => events.length > 0)
      expect(events.splice(0)).toEqual(['basic.ack'])
    }
  }

  readyIn(name: string) {
    const { uid, leader } = this.cluster.newestMetadata.queue('/', name)
    return this.cluster.hosts.find(({ id }) => id === leader)?.directory.localQueue(uid)?.machine.readyCount
  }

  get memberIds() {
    return Array.from(this.node('a').metadata?.members() ?? [], ({ id }) => id).sort()
  }
}

test.each([
  ['a', 'b', 'crashes'],
  ['b', 'a', 'crashes'],
  ['a', 'b', 'stalls'],
  ['b', 'a', 'stalls'],
])('LINEAGE-3: machine %s of a pair keeps its clients and transient queues when %s %s', async (own, other, fault) => {
  const machines = await new Machines().form(2)
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  const policy = { vhost: '/', name: 'ha', pattern: '^ha', applyTo: 'queues', priority: 0, definition }
  await machines.cluster.commit([{ kind: 'setPolicy', ...policy }, tieBreakerRecord(machines.node(own).identity.name)])
  for (const name of ['ha1', 'ha2']) await machines.declare(name, other)
  await machines.declare('transient', own.repeat(2), { durable: false })
  const publish = await machines.publisher(own.repeat(2))
  const names = ['transient', 'ha1', 'ha2']
  for (const name of names) await publish(name)

  const { group } = machines.node(other)
  for (const node of group) fault === 'crashes' ? node.crash() : node.process.stop()
  await machines.until('the group continues alone', () => machines.node(own.repeat(2)).metadata?.lineage > 0)
  for (const name of names) await publish(name)
  for (const node of group) fault === 'crashes' ? node.start() : node.process.resume()
  await machines.cluster.settle('the other machine has returned')

  for (const name of names) await publish(name)
  expect(names.map((name) => machines.readyIn(name))).toEqual([3, 3, 3])
})

test('a machine has one vote, and is forgotten as a whole once it has stopped', async () => {
  const machines = await new Machines().form(3)
  const { service } = machines.node('a')
  expect(service.status().voters.toSorted()).toEqual(['a', 'b', 'c'])
  const forget = async () => {
    const outcomes = []
    service.forget('c', (outcome) => outcomes.push(outcome))
    await machines.until('the removal is answered', () => outcomes.length > 0)
    return outcomes[0]
  }
  for (const [id, outcome] of [
    ['c', { error: { kind: 'running', node: 'rabbit@cc' } }],
    ['cc', { ok: true }],
  ]) {
    machines.node(id).stopApp(async () => {})
    await machines.until(`${id} is down`, () => !service.current.member(id).running)
    expect(await forget()).toMatchObject(outcome)
  }
  await machines.until('both nodes are gone', () => machines.memberIds.join() === 'a,aa,b,bb')
})

test('an offline removal of the first node removes its group', async () => {
  const machines = await new Machines().form(2)
  for (const id of 'ab') machines.node(id).crash()
  machines.forced.set('a', { forget: ['b'] })
  machines.node('a').start()
  await machines.until('both nodes are gone', () => machines.memberIds.join() === 'a,aa')
  await machines.until('the additional node serves', () => machines.node('aa').isServing)
})

test('WIPED-5: a wiped machine replaces its group, and its old volume returns with the messages', async () => {
  const machines = await new Machines().form(3)
  await machines.declare('q', 'cc')
  await (await machines.publisher('a'))('q')
  const { group } = machines.node('c')
  const restartWith = async (disks) => {
    group[0].crash()
    const former = group.map(({ disk }) => disk)
    for (const [i, node] of group.entries()) node.mount(disks[i])
    group[0].start()
    await machines.until('the machine serves', () => group.every(({ isServing }) => isServing))
    return former
  }
  const volume = await restartWith([])
  expect(machines.readyIn('q')).toBe(0)
  await restartWith(volume)
  await machines.until('the message is republished', () => machines.readyIn('q') === 1)
  expect(machines.memberIds).toEqual(['a', 'aa', 'b', 'bb', 'c', 'cc'])
})

test('x-local-random routes to the queues of the whole group, and of no other', async () => {
  const machines = await new Machines().form(2)
  const { cluster } = machines
  await cluster.commit([{ kind: 'declareExchange', ...FLAGS, name: 'x', type: 'x-local-random', internal: false }])
  for (const name of ['aa', 'b']) {
    await machines.declare(name, name)
    await cluster.commit([
      { kind: 'bind', ...FLAGS, source: 'x', destination: { kind: 'queue', name }, routingKey: '' },
    ])
  }
  const publish = await machines.publisher('a')
  for (let i = 0; i < 8; i += 1) await publish('', 'x')
  expect(machines.readyIn('aa')).toBe(8)
})

test.each([
  [3, 'a', 'crashes', 'c'],
  [1, 'a', 'restarts', 'aa'],
  [1, 'aa', 'restarts', 'aa'],
  [3, 'aa', 'stalls', 'a'],
])('WILL-9: with %i machines, a will is published when node %s %s', async (size, id, fault, subscriberNode) => {
  const machines = await new Machines().form(size)
  const { cluster, world, mqtt } = machines
  const wills: string[] = []
  const options = { delivered: ({ payload }) => wills.push(payload), acknowledged: () => {} }
  const site = () => mqtt.of(subscriberNode)
  const subscriber = new Device(world, { ...options, clientId: 's', isClean: false, filters: ['t'], site })
  await cluster.settle('the session exists', () => subscriber.isIdle)
  const sites = [mqtt.of(id)] // The device connects only once.
  const will = () => ({ topic: 't', payload: 'gone', registered: () => {} })
  new Device(world, { ...options, clientId: 'd', isClean: true, filters: [], will, site: () => sites.pop() })
  await cluster.pass(1_000)

  const node = machines.node(id)
  if (fault === 'stalls') {
    node.process.stop()
    await machines.until('the node is unreachable', () => !machines.node('a').metadata.member(id).running)
    node.process.resume()
  } else node.crash()
  if (fault === 'restarts') {
    node.start()
    // The additional node has the session, and starts after the retries of a publish would have ended.
    machines.node('aa').process.stop()
    await cluster.pass(40_000)
    machines.node('aa').process.resume()
  }
  await machines.until('the will arrives', () => wills.includes('gone'))
})

test.each([
  ['aa', 'a'],
  ['a', 'aa'],
])('SUPERVISED-1: on the only machine, a stall of node %s only delays the clients of %s', async (stalled, other) => {
  const machines = await new Machines().form(1)
  await machines.declare('filler', 'a') // The next queue goes to the node that leads the fewest.
  await machines.declare('transient', 'aa', { durable: false })
  const publish = await machines.publisher(other)
  const { service } = machines.node(other)
  const events = []
  service.onIsolated(() => events.push('isolated'))
  service.onPartition((event) => events.push(event))
  service.onReachable((node) => events.push(node))

  machines.node(stalled).process.stop()
  const confirmed = publish(stalled === 'a' ? 'filler' : 'transient')
  service.barrier((error) => events.push(error?.text ?? 'barrier passed'))
  await machines.cluster.pass(40_000)
  expect(service.servesAlone).toBe(false)
  expect(service.mayServe(machines.node(other).process.nowMs()), 'only the first node needs no lease').toBe(
    other === 'a',
  )
  expect(service.status().members.find(({ record }) => record.id === stalled)).toMatchObject({
    record: { running: true },
    reachable: false,
  })

  machines.node(stalled).process.resume()
  await confirmed
  await machines.cluster.pass(1_000)
  expect(events).toEqual(['barrier passed'])
})

test('SUPERVISED-2: beside another machine, a stalled additional node is declared unreachable', async () => {
  const machines = await new Machines().form(2)
  machines.node('aa').process.stop()
  await machines.cluster.pass(10_000)
  expect(machines.node('a').metadata.member('aa').running).toBe(false)
})
