/** A leader that is cut off accepts publishes from its own clients until it notices that. */
import { expect, test, vi } from 'vitest'
import { bodies, QUEUES, Scenario, TYPES } from '../../test-support/site-scenario.ts'
import { AmqpClient } from '../clients/amqp-client.ts'
import { DEFAULT_SETTINGS } from '../cluster/sim-cluster.ts'
import { SNAPSHOT_LOG_BYTES } from '../cluster/sim-node.ts'

const TEXTS = bodies('message', 5)

test.each([
  [2_000, 'the log'],
  [10_000, 'the log'],
  [100_000, 'the log'],
  [2_000, 'a snapshot'],
  [10_000, 'a snapshot'],
])('publishes without confirms arrive once after a partition of %i ms, and a catch-up from %s', async (ms, source) => {
  const scenario = new Scenario(DEFAULT_SETTINGS)
  const { world } = scenario
  const pick = world.pick.bind(world)
  vi.spyOn(world, 'pick').mockImplementation((from) => (from === SNAPSHOT_LOG_BYTES ? from[0] : pick(from)))
  const { cluster } = scenario
  await cluster.form(scenario.mqtt.hooks, 3)
  const [leader, ...others] = cluster.nodes.values()
  const policy = { vhost: '/', name: 'ha', pattern: '^classic$', applyTo: 'queues', priority: 0 }
  await scenario.propose(leader, { kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all"}' })
  for (const queue of QUEUES) await scenario.declare(leader, queue, TYPES[queue])
  await cluster.settle('the queues run')
  const client = new AmqpClient(leader.application, {
    opened: () => client.send(1, { kind: 'channel.open' }),
    received: () => {},
    closed: () => {},
  })
  await cluster.pass(1_000)

  scenario.link([leader], others, false)
  for (const routingKey of QUEUES) {
    const publish = { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false }
    for (const text of TEXTS) client.send(1, publish, { properties: { deliveryMode: 2 }, body: Buffer.from(text) })
  }
  await cluster.pass(ms)
  const users = source === 'a snapshot' ? bodies('user', 1_200) : []
  for (const names of Map.groupBy(users, (_, at) => Math.floor(at / 100)).values()) {
    const add = (name) => ({ kind: 'addUser', name, passwordHash: name, tags: [] })
    const propose = (name) => new Promise((resolve) => others[0].service.propose(add(name), resolve))
    await scenario.await(Promise.all(names.map(propose)))
  }
  const restored = vi.fn()
  leader.service.onRestored(restored)
  scenario.link([leader], others, true)
  await scenario.serving([leader])
  await cluster.pass(10_000)

  expect(restored.mock.calls.length > 0, 'a snapshot was installed').toBe(source === 'a snapshot')
  for (const queue of QUEUES) expect.soft(await scenario.consume(others[0], queue), queue).toEqual(TEXTS)
})
