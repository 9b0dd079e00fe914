import { NOTES } from '@warren/broker'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { connect, PERSISTENT, SESSION } from '../test-support/fake-connection.ts'
import { mqttContent } from '../test-support/fake-node.ts'
import { DisconnectHistory } from './disconnect-history.ts'
import { MqttOperations } from './mqtt-operations.ts'

const ALL = () => true
const NONE = () => false
const NOTHING_RETAINED = { total: 0, messages: [] }

function open(options = {}) {
  const connection = connect(options)
  const { node, services, client } = connection
  node.broker.directory.localQueue = () => ({ notes: new Map([[NOTES.mqttOwner, '1 0 owner']]) })
  node.account.node.shares.cache = { limitBytes: 2 ** 20 }
  services.disconnects = new DisconnectHistory(node.account, () => 0)
  const operations = new MqttOperations(services, new Map([[client.key, client]]), (_key, done) => done())
  function disconnect() {
    client.disconnected('timeout')
    client.close(false)
    node.settle()
  }
  return { ...connection, operations, disconnect, done: vi.fn() }
}

test.each([
  [0, { queue: undefined, expirySeconds: 0 }],
  [Infinity, { queue: SESSION, expirySeconds: undefined }],
])('a connected client with the session expiry %d is listed if it is selected', (expirySeconds, facts) => {
  const { operations } = open({ expirySeconds })

  expect([...operations.connected()]).toMatchObject([{ clientId: 'device', ...facts }])
  expect([...operations.connected(NONE)]).toEqual([])
})

test('a clean session is listed as ended after its disconnect', () => {
  const { operations, disconnect } = open()

  disconnect()

  expect([...operations.connected()]).toEqual([])
  expect([...operations.ended(ALL)]).toMatchObject([{ clientId: 'device', user: 'guest' }])
  expect([...operations.ended(NONE)]).toEqual([])
  expect(operations.client('/', 'device')).toEqual({ lastDisconnect: expect.objectContaining({ reason: 'timeout' }) })
})

test('a persistent session keeps its filters and its owner after its disconnect', () => {
  const { operations, subscribe, disconnect } = open({ expirySeconds: Infinity })
  subscribe('a/+')

  disconnect()

  expect([...operations.ended(ALL)]).toEqual([])
  expect([...operations.persistent()]).toMatchObject([{ queue: SESSION, expirySeconds: undefined }])
  expect([...operations.persistent(NONE)]).toEqual([])
  expect(operations.stored('/', 'device').filters).toMatchObject([{ filter: 'a/+' }])
  expect(operations.client('/', 'device').owner).toBe('owner')
})

test('an unknown client id has no facts', () => {
  expect(open().operations.client('/', 'other')).toStrictEqual({})
})

test('the deletion of a session removes its queue and reports success', () => {
  const { node, operations, done } = open(PERSISTENT)

  operations.deleteSession('/', 'device', done)
  node.settle()

  expect(done.mock.calls).toMatchObject([[{ ok: true }]])
  expect(operations.stored('/', 'device')).toBeUndefined()
})

test.each([
  [true, 'a/b'],
  [false, null],
])('a waiting message shows its topic only while it is in memory (%s)', (isInMemory, topic) => {
  const { node, session, operations, deliver } = open(PERSISTENT)
  const { messageLog } = node.broker.directory
  const buffer = mqttContent('a/b')
  messageLog.isInMemory = () => isInMemory
  messageLog.locate = () => Object.assign(messageLog.located, { buffer, contentStart: 0, contentEnd: buffer.length })
  session.output.hasCapacity = () => false

  deliver(SESSION, 1, buffer)

  expect(operations.client('/', 'device').connected.waiting).toMatchObject([{ topic, qos: 1 }])
})

test('a vhost without a retained queue has no retained messages', () => {
  const { operations, done } = open()

  operations.retained('/', { limit: 10 }, done)

  expect(done).toHaveBeenCalledWith({ ok: true, value: NOTHING_RETAINED })
})

test('the request for retained messages is repeated until the leader answers', () => {
  const { node, services, operations, done } = open()
  const answers = [undefined, NOTHING_RETAINED]
  services.retained.manage = { askLeader: (_question, answered) => answered(answers.shift()) }
  node.declare(MQTT_RETAINED_QUEUE)

  operations.retained('/', { limit: 10 }, done)
  node.pass(1_000)

  expect(done.mock.calls).toEqual([[{ ok: true, value: NOTHING_RETAINED }]])
})
