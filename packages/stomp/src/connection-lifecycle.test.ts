import { InvariantError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { TestTransport } from '../../amqp/test-support/test-transport.ts'
import { singleNode } from '../test-support/single-node.ts'
import { StompClient } from '../test-support/stomp-client.ts'
import { DEFAULT_STOMP_CONFIG } from './commands/stomp-config.ts'
import { stompProtocol } from './index.ts'

test('the command STOMP logs in, and operators see the version and the traffic', async () => {
  const cluster = await BrokerCluster.open()
  const frame = 'STOMP\naccept-version:1.1\n\n\0'

  expect(await new StompClient(cluster).bytes(frame).summary()).toEqual(['CONNECTED'])
  expect(cluster.node().broker.listConnections()).toMatchObject([
    { protocol: 'STOMP 1.1', receivedBytes: frame.length },
  ])
})

test('an implicit login ignores the headers of the first frame', async () => {
  const client = new StompClient(await BrokerCluster.open(), { config: { implicitConnect: true } })

  expect(await client.send('SEND', { destination: 'q', host: 'own', receipt: 1 }).summary()).toEqual(['RECEIPT 1'])
})

test('a missing default vhost is refused even if its name is an address', async () => {
  const client = new StompClient(await BrokerCluster.open(), { config: { defaultVhost: 'localhost' } })

  expect(await client.send('CONNECT').summary()).toEqual(['ERROR Bad CONNECT'])
})

test('a forced close sends no frame to a client that has not logged in', async () => {
  const cluster = await BrokerCluster.open()
  const client = new StompClient(cluster)

  cluster.node().broker.closeConnections('maintenance', 'closedByOperator')

  expect(await client.summary()).toEqual([])
  expect(cluster.node().broker.connectionCount).toBe(0)
})

test.each([
  ['login or close timed out', ''],
  ['missed heartbeats', 'CONNECT\nheart-beat:1000,0\n\n\0'],
])('a silent client that asked for no heartbeats gets none, and the log reports: %s', async (reason, input) => {
  const cluster = await BrokerCluster.open()
  const client = new StompClient(cluster, { config: { loginTimeoutMs: 1_000 } }).bytes(input)

  await cluster.pass(4_000)
  await client.frames()

  expect(client.heartbeats).toBe(0)
  expect(cluster.node().logLines.join('\n')).toContain(reason)
})

test('a client that keeps its socket open after DISCONNECT is closed without an error in the log', async () => {
  const { cluster, client, log } = await singleNode()
  client.transport.end = () => {}

  await client.send('DISCONNECT').frames()
  await cluster.pass(4_500)

  expect(log()).toContain('STOMP connection closed')
  expect(log()).not.toMatch(/connection error|before the login/)
})

test('a refused login is logged with the reason that the client is not told', async () => {
  const cluster = await BrokerCluster.open()

  const [{ body }] = await new StompClient(cluster).send('CONNECT', { passcode: 'wrong' }).frames()

  expect(body).not.toContain('invalid credentials')
  expect(cluster.node().logLines.join('\n')).toContain('invalid credentials')
})

function connectWithBug(cluster, error) {
  const defaultLogin = {
    get user() {
      throw error
    },
  }
  return new StompClient(cluster, { config: { defaultLogin } }).send('CONNECT')
}

test('a bug closes the connection with an internal error', async () => {
  const client = connectWithBug(await BrokerCluster.open(), new TypeError('details'))

  expect(await client.summary()).toEqual(['ERROR internal_error'])
  expect(client.isClosed).toBe(true)
})

test('a failed assertion is not caught', async () => {
  const cluster = await BrokerCluster.open()

  expect(() => connectWithBug(cluster, new InvariantError('broken'))).toThrow('broken')
})

test.each([
  [false, 10_000],
  [true, 66_000],
])('a client has its own time to log in over WebSocket: %s', async (isWebSocket, timeoutMs) => {
  const cluster = await BrokerCluster.open()
  const transport = new TestTransport(cluster.time)
  transport.facts.isWebSocket = isWebSocket
  stompProtocol(DEFAULT_STOMP_CONFIG).accept(transport, cluster.node().broker)

  await cluster.pass(timeoutMs - 1_000)
  expect(transport.isDestroyed).toBe(false)
  await cluster.pass(2_000)
  expect(transport.isDestroyed).toBe(true)
})
