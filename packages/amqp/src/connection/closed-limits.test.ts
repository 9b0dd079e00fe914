import { LIMITS_NAME, USER_LIMITS, VHOST_LIMITS } from '@warren/model'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../test-support/broker-cluster.ts'
import { eventsOf } from '../../test-support/stalling-cluster.ts'
import { consumeOf } from '../../test-support/test-client.ts'

const OF_VHOST = { component: VHOST_LIMITS, vhost: '/', name: LIMITS_NAME }
const OF_USER = { component: USER_LIMITS, vhost: '', name: 'guest' }

test.each([
  ["the vhost's connections", {}, { ...OF_VHOST, value: '{"max-connections":1}' }],
  ["the user's connections", {}, { ...OF_USER, value: '{"max-connections":1}' }],
  ["the user's channels", {}, { ...OF_USER, value: '{"max-channels":1}' }],
  ["the node's connections", { connectionsMax: 1 }, undefined],
  ["the node's channels", { channelsPerNodeMax: 1 }, undefined],
])('FINISH-4: a closed connection that waits for an alarm does not count towards %s', async (_, config, limit) => {
  const cluster = await BrokerCluster.open(['a'], config)
  const { broker } = cluster.node('a')
  if (limit !== undefined) await cluster.commit({ kind: 'setParameter', ...limit })
  const job = await cluster.open('a')
  await job.channel(1)
  await job.declareQueue(1, 'q')
  broker.setAlarm('memory', true)
  job.publish(1, 'q', 'job')
  job.send(0, { kind: 'connection.close', replyCode: 200, replyText: '', classId: 0, methodId: 0 })
  job.vanish()
  await cluster.quiet()

  const worker = await cluster.open('a')
  await worker.channel(1)
  await worker.call(1, consumeOf('q'))
  broker.setAlarm('memory', false)

  expect(await eventsOf(worker)).toEqual(['job'])
  expect(broker.counters).toMatchObject({ limitedConnections: 1, limitedChannels: 1 })
})
