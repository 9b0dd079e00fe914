/**
 * Node c applies metadata that its Raft log cannot store, while its other logs still have space. After a restart without
 * the other nodes it would not know the queues that it has gained since, so no confirm may depend on them (DRIVER-8).
 */
import { ByteWriter, contentBodyBytes, encodeContent, plainToTable } from '@warren/codec'
import { DiskFullError, MessageRef, NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import { TestTracker } from '../../../broker/test-support/queue-cluster.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'

const WAIT_MS = 60_000

class Scenario {
  readonly cluster = new SimCluster(new World(1))

  async start() {
    await this.cluster.form({ onServing: () => {} }, 3)
    await this.setPolicy('^mirrored$')
    await this.declare('stored', 'c')
    return this
  }

  node(id) {
    return this.cluster.nodes.get(id)
  }

  queue(name, id = 'a') {
    return this.node(id).metadata.queue('/', name)
  }

  /** The messages in a queue that is not a stream. */
  length(name) {
    const { leader, uid } = this.queue(name)
    return this.node(leader).application.directory.localQueue(uid).storedRuns().total
  }

  /** Uses up the reserve of c's Raft log. */
  async fill() {
    this.node('c').disk.fault = (operation, file) =>
      file.startsWith('raft/') && (operation === 'grow' || operation === 'make') ? new DiskFullError('full') : undefined
    for (let i = 0; i < 30; i += 1)
      this.cluster.metadata.propose({ kind: 'addVhost', name: `v${i}`, description: 'x'.repeat(1000), tags: [] })
    await this.cluster.settle('the reserve is used up', () => this.node('c').service.vitals('c').alarms.length > 0)
  }

  async setPolicy(pattern) {
    const policy = { vhost: '/', name: 'ha', pattern, applyTo: 'queues', priority: 0 }
    this.cluster.metadata.propose({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all"}' })
    await this.cluster.pass(1_000)
  }

  async declare(name, leader, table = {}) {
    this.cluster.metadata.declareQueue({ vhost: '/', name, durable: true, arguments: plainToTable(table), leader })
    await this.cluster.poll(`${name} exists`, WAIT_MS, () => [...'abc'].every((id) => this.queue(name, id)))
  }

  /** Returns `a` for an ack and `n` for a nack, as soon as either arrives. */
  async publish(name, id) {
    const writer = new ByteWriter()
    encodeContent({ exchange: '', routingKey: name, properties: { deliveryMode: 2 }, body: Buffer.from('m') }, writer)
    const [content, message, tracker] = [writer.toBuffer(), new MessageRef(), new TestTracker()]
    message.begin(content, 0, content.length, true, contentBodyBytes(content, 0), 0, NO_TTL)
    const { directory } = this.node(id).application
    directory.dispatcher.publish([directory.get(this.queue(name, id))], 1, message, tracker, tracker.next())
    await this.cluster.until('the publish is answered', WAIT_MS, () => tracker.state !== 'w')
    return tracker.state
  }
}

test('a dead-lettered message stays in its queue until the node of the target has stored the declaration', async () => {
  const scenario = await new Scenario().start()
  await scenario.fill()
  await scenario.declare('target', 'c')
  const deadLetters = { 'x-message-ttl': 1, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'target' }
  await scenario.declare('source', 'a', deadLetters)
  expect(await scenario.publish('source', 'a')).toBe('a')
  await scenario.cluster.pass(3_000)
  expect([scenario.length('source'), scenario.length('target')]).toEqual([1, 0])
  expect([await scenario.publish('target', 'c'), await scenario.publish('stored', 'c')]).toEqual(['n', 'a'])
  scenario.node('c').repairDisk()
  await scenario.cluster.poll('the message has left', WAIT_MS, () => scenario.length('source') === 0)
  expect(scenario.length('target')).toBe(1)
})

test('a node that restarts on its full disk still confirms for the queues that it has stored', async () => {
  const scenario = await new Scenario().start()
  await scenario.fill()
  await scenario.declare('later', 'c')
  const { cluster } = scenario
  const node = scenario.node('c')
  node.stopApp(async () => {})
  await cluster.poll('c has stopped', WAIT_MS, () => node.service === undefined)
  node.startApp()
  await cluster.settle('c has returned')
  expect([await scenario.publish('later', 'c'), await scenario.publish('stored', 'c')]).toEqual(['n', 'a'])
})

test.each([
  ['a new mirrored queue', (scenario) => scenario.declare('mirrored', 'a'), 'mirrored'],
  ['a new quorum queue', (scenario) => scenario.declare('quorum', 'a', { 'x-queue-type': 'quorum' }), 'quorum'],
  ['a new stream', (scenario) => scenario.declare('stream', 'a', { 'x-queue-type': 'stream' }), 'stream'],
  ['a stored queue that becomes mirrored', (scenario) => scenario.setPolicy('^plain$'), 'plain'],
])('a replica of %s is in sync at a confirm only once its node has stored that change', async (_, change, name) => {
  const scenario = await new Scenario().start()
  await scenario.declare('plain', 'a')
  await scenario.fill()
  await change(scenario)
  expect(scenario.queue(name).mirrors).toContain('c')
  let outcome = 'n'
  for (let attempt = 0; attempt < 3 && outcome === 'n'; attempt += 1) outcome = await scenario.publish(name, 'a')
  expect([outcome, scenario.queue(name).syncSet]).toEqual(['a', ['a', 'b']])
  scenario.node('c').repairDisk()
  await scenario.cluster.poll('c is in sync', WAIT_MS, () => scenario.queue(name).syncSet.includes('c'))
})
