import { SCHEDULE_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { startBroker } from '../../test-support/scripted-broker.ts'
import { queueDeclaration, ScriptedNode } from '../../test-support/scripted-node.ts'
import { BrokerCounters, countsChurn } from './broker-counters.ts'

test('each protocol has its own counters, and HTTP shares those of AMQP 0-9-1', () => {
  const counters = new BrokerCounters()

  expect(counters.of('http')).toBe(counters.of('amqp091'))
  expect(counters.of('mqtt')).toBe(counters.of('mqtt'))
  expect(counters.of('mqtt')).not.toBe(counters.of('amqp091'))
})

test('the login and the traffic of a closed connection stay in the counters', async () => {
  const { broker, connect, time } = await startBroker()

  connect().open().connection.release()

  expect(broker.counters.connections).toEqual({ receivedBytes: 30, receivedCount: 3, sentBytes: 20, sentCount: 2 })
  expect(broker.counters.logins.test.succeeded).toBe(1)
  expect(broker.counters.lastLogins.get('guest')).toBe(time.wallMs())
})

test("a queue's creation and deletion are counted only by its leader", async () => {
  const { broker, service } = await startBroker()
  service.addNode('b')
  service.commit(queueDeclaration('far', {}, { leader: 'b' }))

  for (const name of ['q', 'far']) service.commit({ kind: 'deleteQueue', vhost: '/', name, force: true })

  expect(broker.counters).toMatchObject({ queuesCreated: 1, queuesDeleted: 1 })
})

test.each([
  ['an internal queue', SCHEDULE_QUEUE, 1],
  ['a change that a starting node applies again', 'q', 2],
])('%s is no churn', (_, name, incarnation) => {
  const metadata = new ScriptedNode().service.current

  expect(countsChurn(metadata, { name, leader: 'a' }, { nodeId: 'a', incarnation })).toBe(false)
})
