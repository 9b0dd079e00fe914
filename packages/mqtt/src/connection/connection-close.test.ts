/** The ways in which a connection ends, and the records that it leaves for operators. */
import { InvariantError } from '@warren/kernel'
import { MqttService } from '@warren/mqtt-state'
import { expect, onTestFinished, test, vi } from 'vitest'
import { MqttWorld } from '../../test-support/test-client.ts'

/** `sink` is the connection as the broker sees it. The client has sent nothing yet. */
async function dial(config = {}, options = {}) {
  const world = await MqttWorld.open(5, config)
  const { cluster } = world
  const { broker } = cluster.node()
  const registered = vi.spyOn(broker, 'connect')
  const client = world.dial(options)
  const [, transport, sink] = registered.mock.lastCall
  const logged = []
  for (const level of ['warn', 'error']) {
    const spy = vi
      .spyOn(broker.services.log, level)
      .mockImplementation((text, fields) => logged.push({ level, text, ...fields }))
    onTestFinished(() => spy.mockRestore())
  }
  const tickAfter = (ms: number) => sink.tick(cluster.time.nowMs() + ms, 0)
  const lastReason = () => broker.extension(MqttService).operations.client('/', 'device').lastDisconnect?.reason
  function logIn(more = {}) {
    client.connect({ clientId: 'device', ...more })
    return client.next()
  }
  return { world, cluster, broker, client, transport, sink, logged, tickAfter, lastReason, logIn }
}

async function connect(config = {}, options = {}) {
  const connection = await dial(config, options)
  await connection.logIn(options)
  return connection
}

test.each([
  ['the client sent DISCONNECT', ({ client }) => client.disconnect()],
  ['the client sent DISCONNECT with reason code 0x04', ({ client }) => client.disconnect({ reasonCode: 4 })],
  ['closed by the broker: maintenance', ({ sink }) => sink.forceClose('maintenance')],
  ['the network connection closed without DISCONNECT: reset', ({ sink }) => sink.transportClosed(new Error('reset'))],
])('the history keeps the first reason for the end of a connection: %s', async (reason, end) => {
  const connection = await connect()

  await end(connection)
  connection.sink.failed(new Error('later'))
  await connection.cluster.quiet()

  expect(connection.lastReason()).toBe(reason)
  expect(connection.sink.facts().state).toBe('closed')
})

test('a network error is logged with its reason', async () => {
  const { sink, logged } = await connect()

  sink.transportClosed(new Error('reset'))

  expect(logged).toMatchObject([{ level: 'warn', reason: 'reset', client_id: 'device' }])
})

test('an accepted connection publishes one event when it opens and one when it closes', async () => {
  const { broker, client, logIn } = await dial()
  const announced = vi.spyOn(broker.extension(MqttService).broker.events, 'connection')

  await logIn()
  await client.disconnect()

  expect(announced.mock.calls.map(([kind]) => kind)).toEqual(['created', 'closed'])
})

test('an unexpected exception is logged as an error, and closes the connection (MQTTCONN-1)', async () => {
  const { client, sink, logged } = await connect()
  const error = new Error('bug')

  sink.failed(error)

  await client.expectClosed(0x80)
  expect(logged).toMatchObject([{ level: 'error', error }])
})

test('a failed assertion is not handled as an error of the connection', async () => {
  const { sink } = await dial()

  expect(() => sink.failed(new InvariantError('broken'))).toThrow(InvariantError)
})

test('a client that accepts no packet of the size of CONNACK is refused, with a warning', async () => {
  const { logIn, logged } = await dial()

  expect(await logIn({ properties: { maximumPacketSize: 5 } })).toMatchObject({ cmd: 'connack', code: 0x95 })
  expect(logged).toMatchObject([{ level: 'warn', text: 'connection refused' }])
})

test('a first packet of another type is refused, even with the body of a CONNECT', async () => {
  const { client } = await dial()
  const packet = client.encode({ cmd: 'connect', protocolVersion: 5, clientId: 'device' })

  client.bytes([0x30, ...packet.subarray(1)])

  expect(await client.all()).toEqual([])
  expect(client.isClosed).toBe(true)
})

test('the size limit for unauthenticated clients ends with the login', async () => {
  const { client } = await connect({ packetBytesMaxUnauthenticated: 100 })

  client.publish('t', 'x'.repeat(200), { qos: 1 })

  expect(await client.messages()).toEqual(['puback'])
})

test('a client is disconnected one and a half keep-alive periods after its last packet', async () => {
  const { client, tickAfter } = await connect({}, { keepalive: 10 })
  tickAfter(0)
  tickAfter(9_000)

  client.send({ cmd: 'pingreq' })
  await client.all()
  tickAfter(10_000) // A packet counts from the tick that follows it.

  tickAfter(24_000)
  expect(await client.all()).toEqual([])
  expect(client.isClosed).toBe(false)

  tickAfter(26_000)
  await client.expectClosed(0x8d)
})

test('a connection without CONNECT is dropped at the login timeout', async () => {
  const { transport, sink, logged, tickAfter } = await dial()

  tickAfter(11_000)

  expect(transport.isDestroyed).toBe(true)
  expect(sink.facts().state).toBe('closing')
  expect(logged).toMatchObject([{ text: 'handshake timeout' }])
})

test('a forced close before CONNECT drops the connection without a packet', async () => {
  const { client, transport, sink } = await dial()

  sink.forceClose('maintenance')

  expect(transport.isDestroyed).toBe(true)
  expect(await client.all()).toEqual([])
})

test('a forced close before CONNACK reports that the server is unavailable', async () => {
  const { client, sink } = await dial()
  client.connect({ clientId: 'device' })

  sink.forceClose('maintenance')

  await client.expectClosed(0x88, 'connack')
})

test.each([
  ['after some seconds', ({ tickAfter }) => tickAfter(5_000)],
  ['by a forced close', ({ sink }) => sink.forceClose('maintenance')],
])('a client that keeps its socket open after DISCONNECT is dropped %s', async (_, end) => {
  const connection = await connect()
  connection.client.send({ cmd: 'disconnect' })

  end(connection)

  expect(connection.transport.isDestroyed).toBe(true)
  expect(connection.logged).toEqual([])
})

test('no packet is processed after DISCONNECT (MQTTCONN-2)', async () => {
  const { client, lastReason } = await connect()

  client.send({ cmd: 'disconnect' }, { cmd: 'disconnect', reasonCode: 4 })

  expect(lastReason()).toBe('the client sent DISCONNECT')
})

test('held packets are processed after the transport has closed (MQTTCONN-3)', async () => {
  const { cluster, client, sink, lastReason } = await connect()
  const subscribe = { cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 't', qos: 0 }] }
  sink.holdInput()
  client.send(subscribe, { cmd: 'disconnect' })
  await client.vanish()

  sink.resumeInput()
  await cluster.quiet()

  expect(lastReason()).toBe('the client sent DISCONNECT')
})

test.each([
  ['its input resumes', ({ sink }) => sink.resumeInput()],
  ['the close timeout passes', ({ broker, tickAfter }) => tickAfter(broker.services.config.closeTimeoutMs + 1)],
  ['an operator closes it', ({ sink }) => sink.forceClose('maintenance')],
])('a connection with held input and a closed transport is removed when %s (MQTTCONN-3)', async (_, end) => {
  const connection = await connect()
  connection.sink.holdInput()
  await connection.client.vanish()

  end(connection)
  await connection.cluster.quiet()

  expect(connection.broker.connectionCount).toBe(0)
})

test.each([
  ['drops a TCP client that has not read for longer', false, 5_001, true],
  ['spares a TCP client until it has passed', false, 5_000, false],
  ['spares a WebSocket client', true, 5_001, false],
])('the send timeout %s', async (_, isWebSocket, stalledMs, isDropped) => {
  const { transport, sink, tickAfter, lastReason } = await connect({ sendTimeoutMs: 5_000 }, { facts: { isWebSocket } })
  vi.spyOn(sink.output, 'stalledMs').mockReturnValue(stalledMs)

  tickAfter(0)

  expect(transport.isDestroyed).toBe(isDropped)
  expect(lastReason()).toEqual(isDropped ? expect.stringContaining('send_timeout') : undefined)
})

test('a client with too many unread responses is paused instead of closed', async () => {
  const { client, transport, sink } = await connect()
  vi.spyOn(sink.output, 'mayRespond').mockReturnValue(false)

  client.send({ cmd: 'pingreq' })

  expect(transport.isPaused).toBe(true)
  expect(client.isClosed).toBe(false)
})

test('a delivery is sent before DISCONNECT, but not after it (MQTTCONN-2)', async () => {
  const { world, client, sink } = await connect({}, { properties: { topicAliasMaximum: 1 } })
  await client.subscribe('t')

  await world.publish('t', 'before')
  sink.forceClose('maintenance')
  await world.publish('t', 'after')

  expect(await client.all()).toMatchObject([
    { payload: 'before', properties: { topicAlias: 1 } },
    { cmd: 'disconnect' },
  ])
})

test('a session that opens after a forced close does not revive the connection', async () => {
  const { client, sink } = await dial()
  client.connect({ clientId: 'device' })
  sink.forceClose('maintenance')

  sink.accepted(false)

  expect(sink.facts().state).toBe('closing')
})

test('a connection that the broker has closed is removed with its transport, even if its input is held', async () => {
  const { cluster, broker, sink } = await connect()
  sink.holdInput()

  sink.forceClose('maintenance')
  await cluster.quiet()

  expect(broker.connectionCount).toBe(0)
})

test('a login to an unknown vhost is refused with one warning', async () => {
  const { logIn, logged } = await dial({ vhost: 'unknown' })

  expect(await logIn()).toMatchObject({ cmd: 'connack', code: 0x86 })
  expect(logged).toMatchObject([{ level: 'warn', text: 'connection refused' }])
})
