import type { ShovelStatus } from '@warren/shovel'
import { expect, test } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

const STATUS: ShovelStatus = {
  vhost: '/',
  name: 'mine',
  state: 'running',
  sinceMs: Date.UTC(2026, 0, 2, 3, 4, 5),
  reason: null,
  isBlocked: false,
  source: 'amqp://',
  destination: 'amqp://there',
  sourceQueue: 'a',
  sourceExchange: null,
  sourceExchangeKey: null,
  destinationQueue: null,
  destinationExchange: 'x',
  destinationExchangeKey: 'k',
}

test('a shovel is made as a parameter, listed with its ends, restarted and deleted', async () => {
  const node = new FakeNode()
  foundCluster(node)
  const value = JSON.stringify({ 'src-uri': 'amqp://', 'src-queue': 'a', 'dest-uri': 'amqp://there' })
  expect((await run(node, 'set_parameter', ['shovel', 'mine', value])).reply.kind).toBe('ok')
  node.running.shovelStatuses = [STATUS]
  const { rows } = await run(node, 'shovel_status')
  expect(rows).toEqual([
    expect.objectContaining({
      name: 'mine',
      type: 'dynamic',
      source: 'amqp://',
      source_queue: 'a',
      destination_exchange_key: 'k',
      destination_queue: '',
      termination_reason: '',
      last_changed: '2026-01-02 03:04:05',
      node: node.name,
    }),
  ])
  expect((await run(node, 'restart_shovel', ['mine'])).reply.kind).toBe('ok')
  expect(node.running.restartedShovels).toEqual(['mine'])
  expect((await run(node, 'delete_shovel', ['mine'])).reply.kind).toBe('ok')
  expect((await run(node, 'delete_shovel', ['mine'])).reply).toMatchObject({
    exitCode: 69,
    text: `Error:\nShovel with the given name was not found on the target node '${node.name}' and / or virtual host '/'`,
  })
})

test("what is wrong with one is said in RabbitMQ's words, and nothing is kept", async () => {
  const node = new FakeNode()
  foundCluster(node)
  const { reply } = await run(node, 'set_parameter', ['shovel', 'mine', '{"src-uri":"amqp://","dest-uri":"amqp://"}'])
  expect(reply).toMatchObject({
    text: "Error:\nValidation failed\n\nMust specify 'src-exchange' or 'src-queue'\n",
  })
  expect([...node.running.metadata.parameters()]).toEqual([])
})
