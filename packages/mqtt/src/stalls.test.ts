import { expect, test, vi } from 'vitest'
import { eventsOf, openStalling } from '../../amqp/test-support/stalling-cluster.ts'
import { bindOf } from '../../amqp/test-support/test-client.ts'
import { MqttWorld, PERSISTENT } from '../test-support/test-client.ts'

/** A client on node a, whose session's queue node c leads. */
async function openRemoteSession() {
  const opened = await openStalling()
  await opened.cluster.addUser('u', { configure: '.*', write: '.*', read: '.*' })
  const world = new MqttWorld(opened.cluster, 5)
  const options = { ...PERSISTENT, clientId: 'device', username: 'u', password: Buffer.from('u'), keepalive: 0 }
  await (await world.subscriber('t', 1, { ...options, node: 'c' })).disconnect()
  return { ...opened, world, device: await world.connect(options) }
}

test("a message with QoS 0 waits for its queue's stalled node", async () => {
  const { cluster, consumer, stall, resume } = await openStalling()
  const worker = await consumer('b')
  await worker.call(1, bindOf('q', 'amq.topic', 't'))

  await stall('c')
  await new MqttWorld(cluster, 5).publish('t', 'reading')
  await resume('c')

  expect(await eventsOf(worker)).toEqual(['reading'])
})

test('a session resumes when the replicas of its queue return (RESUME-1)', async () => {
  const { cluster, world, device, stall, resume } = await openRemoteSession()
  const metadata = cluster.node('a').metadata.current
  const sessionQueue = () => [...metadata.queues()].find(({ name }) => name.includes('device'))

  // The stepped cluster cannot freeze the control lanes.
  const unanswered = vi.spyOn(cluster.node('a').metadata, 'request')
  unanswered.mockImplementation((_node, _name, _payload, done) => {
    cluster.time.after(5000, () => done({ ok: false, error: { kind: 'unavailable', text: 'no response' } }))
  })
  for (const peer of ['a', 'b']) cluster.network.break('c', peer)
  for (const node of ['a', 'b'])
    await cluster.commit({ kind: 'shrinkSyncSet', uid: sessionQueue().uid, epoch: 1, node })
  await stall('b')
  await stall('c')
  expect(sessionQueue().state).toBe('down')
  await cluster.pass(40_000)
  unanswered.mockRestore()
  await resume('b')
  await resume('c')
  await world.publish('t', 'command', { qos: 1 })
  await cluster.pass(6000)

  expect(await device.messages()).toEqual(['t command'])
})

test('a session does not resume for a user whose permission was revoked (RESUME-2)', async () => {
  const { cluster, device } = await openRemoteSession()
  await cluster.commit({ kind: 'setPermissions', user: 'u', vhost: '/', configure: '', write: '', read: '' })

  cluster.network.connect('a', 'c')
  await cluster.quiet()
  await cluster.pass(100)

  expect(device.isClosed).toBe(true)
})

test('after DISCONNECT, the socket closes when the messages with QoS 0 have reached their queue (MQTTCONN-8)', async () => {
  const { cluster, consumer } = await openStalling()
  await (await consumer('b')).call(1, bindOf('q', 'amq.topic', 't'))
  const device = await new MqttWorld(cluster, 5).connect()

  cluster.node('a').lanes.hold('c')
  device.publish('t', 'reading')
  await device.disconnect()
  expect(device.isClosed).toBe(false)
  expect(device.transport.isPaused, "the client's own end is not read").toBe(true)

  cluster.node('a').lanes.release('c')
  await cluster.quiet()
  expect(device.isClosed).toBe(true)
})
