import { InvariantError } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { connect, connectRaw } from '../../test-support/connect.ts'
import { attached, fieldList, lastFields, Q, singleNode, UNATTACHED_HANDLE } from '../../test-support/single-node.ts'
import { described, symbol, symbolMap, symbols, typed } from '../../test-support/test-client.ts'
import { withTokenUser } from '../../test-support/token-user.ts'

const BEGIN = [null, 0, 100, 100]
const PADDING = { 13: symbolMap({ padding: 'x'.repeat(100_000) }) }
const throwing = (error) => () => {
  throw error
}

describe('a bug', () => {
  test('closes only its connection, and reveals no details', async () => {
    const { cluster, broker, admin } = await singleNode()
    vi.spyOn(broker, 'clusterName', 'get').mockImplementationOnce(throwing(new TypeError('details')))

    const client = await connect(cluster)

    expect(lastFields(client, 'close')).toEqual([{ error: ['amqp:internal-error', 'internal error'] }])
    expect(await admin.events()).toEqual([])
  })

  test('that fails an assertion is not caught', async () => {
    const { cluster, broker } = await singleNode()
    vi.spyOn(broker, 'clusterName', 'get').mockImplementationOnce(throwing(new InvariantError('broken')))

    await expect(connect(cluster)).rejects.toThrow('broken')
  })
})

describe('a user with a token', () => {
  async function start() {
    const renewals = []
    const node = await withTokenUser((_secret, renewed) => renewals.push(renewed))
    return { ...node, renewals }
  }

  test('is disconnected when the token has expired', async () => {
    const { cluster, client, permissions } = await start()

    permissions.hasExpired = true
    await cluster.pass(1_000)

    expect(await client.events()).toEqual(['closed amqp:unauthorized-access'])
  })

  test('has no later request of its session executed while a new token is checked', async () => {
    const { client, renewals } = await start()
    await client.manage('GET', Q)
    const request = (path, value) => client.send(client.management, { properties: ['id', null, path, 'PUT'], value })

    request(Q, {})
    request('/auth/tokens', 'token')
    request(Q, {})
    await client.read()
    expect(client.messages).toHaveLength(1)

    renewals[0](undefined)
    await client.read()
    expect(client.messages.map(({ properties }) => properties[3])).toEqual(['201', '204', '200'])
  })

  test('can complete a forced close while a new token is checked', async () => {
    const { cluster, client } = await start()
    await client.manage('PUT', '/auth/tokens', 'token')

    cluster.node().broker.closeConnections('maintenance', 'closedByOperator')
    client.frame('close', [])

    expect(client.transport.isEnded).toBe(true)
  })
})

test("the node awaits a client's close behind a small WebSocket message, but not behind a large one", async () => {
  const { client, broker } = await singleNode()
  broker.closeConnections('maintenance', 'closedByOperator')

  client.transport.pendingInputBytes = 100_000
  client.flow()
  expect(client.transport.isEnded).toBe(false)

  client.transport.pendingInputBytes = 1_000_000
  client.flow()
  expect(client.transport.isEnded).toBe(true)
  await client.events()
  expect(client.frames.at(-1)).toMatchObject({ name: 'close' })
})

test("a begin without memory gets a begin and an end, and its channel's frames are ignored until the client's end", async () => {
  const { client, broker } = await singleNode()
  await attached(client, client.sender(Q, PADDING))
  broker.memory.setLimit('subscription', 0)
  client.channel = 3

  client.frame('begin', BEGIN)
  client.sender(Q)
  client.frame('end', [])
  expect(await client.events()).toEqual(['ended amqp:resource-limit-exceeded'])
  expect(client.frames.slice(-2)).toMatchObject([
    { name: 'begin', channel: 3 },
    { name: 'end', channel: 3 },
  ])

  client.flow()
  expect(await client.events()).toEqual(['closed amqp:illegal-state'])
})

test('a forced close discards the frames that wait for the cluster', async () => {
  const { client, broker, readyCount } = await singleNode()
  const { bytes } = broker.memory.shares.input
  client.sender('new')
  client.send(client.sender(Q), 'm')
  client.frame('close', [])

  broker.closeConnection(broker.listConnections()[0].serial, 'maintenance')

  expect(broker.memory.shares.input.bytes).toBe(bytes)
  expect(await client.events()).toEqual(['closed amqp:connection:forced'])
  expect(await readyCount()).toBe(0)
})

test('an invalid frame that is processed after the socket has closed removes the connection at once', async () => {
  const { client, broker } = await singleNode()
  for (const name of ['first', 'second']) client.sender(name)

  client.frame('open', ['container'])
  client.disconnect()
  await client.read()

  expect(broker.connectionCount, "only the admin's connection").toBe(1)
})

test('a link that fails returns its messages without waiting for the client, and counts them as failed', async () => {
  const { client, admin, fill } = await singleNode({ queueArguments: { 'x-queue-type': 'quorum' } })
  await fill('small', 'x'.repeat(500))

  client.flow(client.receiver(Q, { 10: typed('ulong', 200) }), 5)
  await client.read()
  admin.flow(admin.receiver(Q), 5)
  await admin.read()

  expect(admin.messages).toHaveLength(2)
  expect(admin.messages.find(({ data }) => data === 'small').header[4], 'delivery-count').toBe(1)
})

test('a detach is answered without an error although the dynamic node cannot be deleted', async () => {
  const { cluster, client } = await singleNode()
  const sender = await attached(client, client.sender(fieldList({ 4: true })))
  await cluster.commit({ kind: 'setPermissions', user: 'guest', vhost: '/', configure: '', write: '.*', read: '.*' })

  client.detach(sender)

  expect(await client.events()).toEqual(['detached'])
})

test.each([
  ['an end', (client) => client.frame('end', [])],
  ['an end with an error', (client) => client.frame('end', [described('error', [symbol('amqp:internal-error')])])],
  ['a session error', (client) => client.flow(UNATTACHED_HANDLE, 1)],
  ['a close', (client) => client.frame('close', [])],
])('after %s, no link receives the messages that another link returns', async (_, act) => {
  const { client, fill, readyCount } = await singleNode()
  await fill('m')
  for (const handle of [client.receiver(Q), client.receiver(Q)]) client.flow(handle, 5)
  await client.events()

  act(client)

  expect(await client.events()).not.toContain('message m')
  expect(await readyCount()).toBe(1)
})

test('a browser ends if its queue is deleted, whichever link was attached last', async () => {
  const { client, admin } = await singleNode()
  const browser = client.receiver(fieldList({ 0: Q, 6: symbol('copy') }))
  await attached(client, client.sender(null))
  await admin.manage('DELETE', Q)

  client.flow(browser, 1)
  await client.read()

  expect(lastFields(client, 'detach')[0]).toBe(browser)
})

test('a browser ends if its waiting messages exceed the buffer of the connection', async () => {
  const { client, broker, fill } = await singleNode()
  await fill('x'.repeat(300_000))
  broker.memory.setLimit('backlog', 0)
  client.window = 0
  const browse = () => client.flow(client.receiver(fieldList({ 0: Q, 6: symbol('copy') })), 1)

  browse()
  browse()

  expect(await client.events()).toEqual(['attached', 'attached', 'detached amqp:resource-limit-exceeded'])
})

test('a management link ends if too many responses wait for credit', async () => {
  const { client, broker } = await singleNode()
  broker.memory.setLimit('backlog', 0)
  client.receiver('/management', { 0: 'pair' })
  const sender = await attached(client, client.sender('/management', { 0: 'pair' }))

  for (let count = 0; count < 4; count += 1) client.send(sender, { properties: ['i'.repeat(90_000), null, Q, 'GET'] })

  expect((await client.events()).at(-1)).toBe('detached amqp:resource-limit-exceeded')
})

test('a handshake that times out is logged as such', async () => {
  const cluster = await BrokerCluster.open(['a'], { handshakeTimeoutMs: 1_000 })
  connectRaw(cluster)

  await cluster.pass(2_000)

  expect(cluster.node().logLines.join('\n')).toContain('handshake timeout')
})

test('a client that names its vhost is told that its container id is in use', async () => {
  const cluster = await BrokerCluster.open()
  const login = { vhost: '/', open: { 8: symbols('sole-connection-for-container') } }
  await connect(cluster, 'a', login)

  expect(await (await connect(cluster, 'a', login)).events()).toEqual(['closed amqp:invalid-field'])
})
