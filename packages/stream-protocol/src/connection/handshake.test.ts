import { sized, streamFrame, u8, u16, u32, u64 } from '@warren/testkit/streams'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { MemoryClient, open } from '../../test-support/stream-cluster.ts'
import { Code } from '../wire/commands.ts'

const GUEST = sized('\0guest\0guest')

async function inState(state, config = {}) {
  const cluster = await BrokerCluster.open(['a'], config)
  const client = new MemoryClient(cluster)
  if (state !== 'starting') await client.authenticate('guest', 'guest')
  if (state === 'opening' || state === 'running') client.send('tune', u32(0), u32(0))
  if (state === 'running') await client.request('open', '/')
  await client.drain()
  const { broker, logLines } = cluster.node()
  return { cluster, client, broker, log: () => logLines.join('\n') }
}

test.each([
  ['starting', 'unexpected command 20', streamFrame('tune', [u32(0), u32(0)])],
  ['tuning', 'unexpected command 17', streamFrame('peerProperties', [u32(1), {}])],
  ['tuning', 'unexpected command 18', streamFrame('saslHandshake', [u32(1)])],
  ['tuning', 'unexpected command 19', streamFrame('saslAuthenticate', [u32(1), 'PLAIN', GUEST])],
  ['opening', 'unexpected command 14', streamFrame('delete', [u32(1), '/'])],
  ['running', 'no version 0', streamFrame('publish', [u8(0), [u64(1)]], 0)],
  ['running', 'no version 2', streamFrame('heartbeat', [], 2)],
  ['running', 'unknown command 99', streamFrame(99, [u32(1)])],
  ['running', 'no item count', streamFrame('publish', [u8(0)], 2)],
  ['running', 'Subscribe has no offset', streamFrame('subscribe', [u32(1), u8(0), 's', u16(0), u16(1)])],
  ['running', 'no offset type 6', streamFrame('subscribe', [u32(1), u8(0), 's', u16(6), u16(1)])],
])('a connection that is %s is closed, logged and counted for: %s', async (state, reason, frame) => {
  const { client, broker, log } = await inState(state)

  client.write(Buffer.concat([frame, streamFrame('close', [u32(2)])]))

  expect(await client.drain()).toEqual([
    ['close', { code: Code.unknownFrame, reason: expect.stringContaining(reason) }],
  ])
  expect(log()).toContain(reason)
  expect([...broker.counters.streamErrors]).toEqual([[Code.unknownFrame, 1]])
})

test.each([
  ['starting', 'unsupported SASL mechanism', ['saslAuthenticate', 'OTHER', GUEST], Code.saslMechanismNotSupported],
  [
    'starting',
    'invalid credentials',
    ['saslAuthenticate', 'PLAIN', sized('\0guest\0wrong')],
    Code.authenticationFailure,
  ],
  ['opening', 'not found', ['open', 'missing'], Code.virtualHostAccessFailure],
  ['running', 'another mechanism', ['saslAuthenticate', 'EXTERNAL', GUEST], Code.saslCannotChangeMechanism],
  ['running', 'another user', ['saslAuthenticate', 'PLAIN', sized('\0ann\0ann')], Code.saslCannotChangeUsername],
])('a connection that is %s is refused for: %s', async (state, reason, request, code) => {
  const { cluster, client, log } = await inState(state)
  await cluster.addUser('ann')

  expect(await client.request(...request)).toEqual({ code })
  expect(client.isClosed).toBe(true)
  expect(log()).toContain(reason)
})

test('Tune proposes the configured values', async () => {
  const client = new MemoryClient(await BrokerCluster.open(), 'a', { frameMax: 9_000, heartbeatSeconds: 7 })

  await client.authenticate('guest', 'guest')

  expect(await client.next('tune')).toEqual({ frameMax: 9_000, heartbeat: 7 })
})

test.each([
  [0, 9_000],
  [5_000, 5_000],
  [20_000, 9_000],
])(
  'a client that asks for frames of %i bytes is listed with %i, and may still exceed that',
  async (asked, frameMax) => {
    const cluster = await BrokerCluster.open()
    const client = await open(cluster, 'a', { frameMax: asked, heartbeat: 5 }, { frameMax: 9_000 })

    client.send('heartbeat', Buffer.alloc(30_000))

    expect(cluster.node().broker.listConnections()).toMatchObject([
      {
        state: 'running',
        frameMax,
        heartbeatSeconds: 5,
        clientProperties: [{ name: 'product' }, { name: 'connection_name' }],
      },
    ])
  },
)

test('a response to Close is ignored, and a client without heartbeats gets none', async () => {
  const { cluster, client } = await inState('running')

  client.send(0x8016, u32(1), u16(Code.ok)) // The key of Close, with the response bit.
  await cluster.pass(1_000)

  expect(await client.drain()).toEqual([])
})

test('a handshake that times out is logged as such', async () => {
  const { cluster, log } = await inState('tuning', { handshakeTimeoutMs: 1_000 })

  await cluster.pass(2_000)

  expect(log()).toContain('handshake timeout')
})

test.each([
  ['starting', false],
  ['running', true],
])('the loss of a connection that is %s is logged as unexpected: %s', async (state, isWarned) => {
  const { client, log } = await inState(state)

  client.destroy()
  await client.drain()

  expect(log().includes('unexpectedly')).toBe(isWarned)
})

test('a client that keeps its socket open after Close is disconnected without an error in the log', async () => {
  const { cluster, client, broker, log } = await inState('running')
  client.transport.end = () => {}

  await client.request('close', u16(Code.ok), 'done')
  broker.closeConnections('maintenance', 'closedByOperator')
  await cluster.pass(4_000)

  expect(log()).toMatch(/connection opened.*connection closed/s)
  expect(log()).not.toMatch(/handshake|unexpectedly|connection error/)
})

test.each([
  ['starting', 'isDestroyed'],
  ['running', 'isEnded'],
])('a forced close sends no frame to a connection that is %s', async (state, flag) => {
  const { client, broker } = await inState(state)

  broker.closeConnections('maintenance', 'closedByOperator')

  expect(await client.drain()).toEqual([])
  expect(client.transport[flag]).toBe(true)
})

test('after many failed logins, a refusal is a delayed close without a response', async () => {
  const { cluster, client, log } = await inState('starting')
  const fail = (each) => each.send('saslAuthenticate', u32(1), 'PLAIN', sized('\0guest\0wrong'))
  for (let attempt = 0; attempt < 50; attempt += 1) fail(new MemoryClient(cluster))

  fail(client)
  expect(await client.drain()).toEqual([])
  expect(client.isClosed).toBe(false)

  await cluster.pass(4_000)
  expect(client.isClosed).toBe(true)
  expect(await client.drain()).toEqual([])
  expect(log()).toContain('handshake failed')
})
