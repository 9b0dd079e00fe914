import { CachedPermissions } from '@warren/auth'
import { publishFrame, sized, streamFrame, u8, u16, u32, u64 } from '@warren/testkit/streams'
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { entries, MemoryClient, open, withStream } from '../../test-support/stream-cluster.ts'
import { Code } from '../wire/commands.ts'

test.each([
  ['a frame above the limit before login', u32(8_193), Code.frameTooLarge],
  ['an HTTP request', Buffer.from('GET / HTTP/1.1\r\n\r\n'), Code.frameTooLarge],
  ['Open before authentication', streamFrame('open', [u32(1), '/']), Code.unknownFrame],
  ['Publish before authentication', streamFrame('publish', [u8(0), []]), Code.unknownFrame],
  ['Create before authentication', streamFrame('create', [u32(1), 's', {}]), Code.unknownFrame],
])('%s closes the connection', async (_, bytes, code) => {
  const client = new MemoryClient(await BrokerCluster.open())
  client.write(bytes)
  expect(await client.drain()).toMatchObject([['close', { code }]])
  expect(client.isClosed).toBe(true)
})

test('a client that does not finish the handshake is disconnected', async () => {
  const cluster = await BrokerCluster.open()
  const client = new MemoryClient(cluster)
  await client.authenticate('guest', 'guest')
  await cluster.pass(9_000)
  expect(client.isClosed).toBe(false)
  await cluster.pass(2_000)
  expect([client.isClosed, cluster.node().broker.connectionCount]).toEqual([true, 0])
})

test('each step of the handshake has the whole timeout, but a repeated step does not', async () => {
  const cluster = await BrokerCluster.open()
  const client = new MemoryClient(cluster)
  const steps = [streamFrame('peerProperties', [u32(1), {}]), streamFrame('saslHandshake', [u32(2)])]
  for (const step of [...steps, ...steps.slice(1)]) {
    await cluster.pass(8_000)
    expect(client.isClosed).toBe(false)
    client.write(step)
  }
  await cluster.pass(3_000)
  expect(client.isClosed).toBe(true)
})

test('after an error, a client has ten seconds to close its socket', async () => {
  const cluster = await BrokerCluster.open()
  const client = await open(cluster, 'a')
  client.transport.end = () => {}
  client.write(streamFrame('open', [u32(1), '/']))
  await cluster.pass(9_000)
  expect(client.transport.isDestroyed).toBe(false)
  await cluster.pass(2_000)
  expect(client.transport.isDestroyed).toBe(true)
})

test('heartbeats keep an idle connection open, and their absence closes it', async () => {
  const cluster = await BrokerCluster.open()
  const client = await open(cluster, 'a', { heartbeat: 2 })
  for (let i = 0; i < 4; i += 1) {
    await cluster.pass(2_000)
    client.send('heartbeat')
    expect(await client.drain()).toContainEqual(['heartbeat', {}])
  }
  await cluster.pass(5_900)
  expect(client.isClosed, 'within three timeouts').toBe(false)
  await cluster.pass(1_100)
  expect(client.isClosed).toBe(true)
  expect(cluster.node().logLines.join('\n')).toContain('missed heartbeats from client')
})

test.each([2_000, 5_000_000])(
  'a client that asks for frames of %i bytes may send requests of 1 MiB',
  async (frameMax) => {
    const limit = 1_048_576
    const client = await open(await BrokerCluster.open(), 'a', { frameMax })
    client.write(streamFrame('heartbeat', [Buffer.alloc(limit - 4)]))
    expect(await client.drain()).toEqual([])
    client.write(streamFrame('heartbeat', [Buffer.alloc(limit - 3)]).subarray(0, 20))
    expect(await client.next('close')).toMatchObject({ code: Code.frameTooLarge })
  },
)

const TLS = { tls: { serverName: 'streams.example' } }
test.each([
  [{}, {}, '127.0.0.1:5672'],
  [{}, TLS, 'streams.example:5672'],
  [{ advertisedHost: 'h', advertisedPort: 1, advertisedTlsPort: 2 }, {}, 'h:1'],
  [{ advertisedHost: 'h', advertisedPort: 1, advertisedTlsPort: 2 }, TLS, 'h:2'],
  [{ advertisedHost: 'h', advertisedTlsHost: 't' }, TLS, 't:5672'],
])('with %j and %j, Open and Metadata name %s', async (config, facts, address) => {
  const cluster = await BrokerCluster.open(['a', 'b'])
  await (await open(cluster, 'a')).request('create', 's', { 'initial-cluster-size': '1' })
  const client = new MemoryClient(cluster, 'b', config, facts)
  const { properties } = await client.logIn()
  expect(`${properties.advertised_host}:${properties.advertised_port}`).toBe(address)
  expect(await client.request('metadata', ['s'])).toEqual({
    streams: [{ name: 's', code: Code.ok, leader: address, replicas: [address] }],
  })
})

/** A user of an external backend, which accepts every secret but `bad`, with a publisher of the stream `s`. */
async function withBackend() {
  const service = { allows: (_question) => true, secrets: [] }
  const logIn = (_attempt, done) => {
    const ask = (question, answer) => queueMicrotask(() => answer(service.allows(question)))
    const permissions = new CachedPermissions({ ask, clock: cluster.time, holdsMs: 4_000, changed() {} })
    permissions.renew = (secret, renewed) => renewed(secret === 'bad' ? 'expired' : void service.secrets.push(secret))
    done({ kind: 'accepted', name: 'ann', tags: [], permissions })
  }
  const cluster = await BrokerCluster.open(['a'], {}, [{ authn: { logIn }, authz: [] }])
  const client = await open(cluster, 'a', { user: '', password: 'token' })
  await client.request('create', 's', {})
  await client.request('declarePublisher', u8(0), '', 's')
  return { cluster, client, service }
}

test("a new token goes to the user's backend, and a refused one closes the connection", async () => {
  const { client, service } = await withBackend()
  expect(await client.authenticate('', 'next')).toEqual({ code: Code.ok })
  expect(service.secrets).toEqual(['next'])
  expect(await client.request('saslAuthenticate', 'PLAIN', sized('\0\0bad'))).toEqual({
    code: Code.authenticationFailure,
  })
  await client.closed()
})

test('a backend is asked again for a publisher, and its refusal ends the publisher', async () => {
  const { cluster, client, service } = await withBackend()
  await cluster.pass(10_000)
  expect(await client.publish(0, entries(1))).toEqual([1])
  service.allows = ({ kind }) => kind === 'vhost'
  await cluster.pass(10_000)
  expect(await client.publish(0, entries(2))).toEqual([[2, Code.accessRefused]])
})

test("a publisher's permission is checked when its frame follows another publisher's in one read", async () => {
  const { cluster, client, service } = await withBackend()
  await client.request('create', 't', {})
  await client.request('declarePublisher', u8(1), '', 't')
  service.allows = ({ name }) => name !== 't'
  await cluster.pass(10_000)
  client.write(Buffer.concat([publishFrame(0, entries(1)), publishFrame(1, entries(2))]))
  expect(await client.next('publishError')).toMatchObject({ errors: [[2, Code.accessRefused]] })
  expect(await client.next('confirm')).toMatchObject({ ids: [1] })
})

test('a subscription whose permission is revoked ends with a metadata update', async () => {
  const { cluster, client, service } = await withBackend()
  await client.subscribe(0, 's', 'first')
  service.allows = ({ kind }) => kind === 'vhost'
  await cluster.pass(15_000)
  expect(await client.next('metadataUpdate')).toEqual({ code: Code.streamNotAvailable, stream: 's' })
})

test.each([
  ['guest', Code.authenticationFailureLoopback],
  ['wrong', Code.authenticationFailure],
])('a loopback user from another host with the password %s gets code %i', async (password, code) => {
  const client = new MemoryClient(await BrokerCluster.open(), 'a', {}, { peerHost: '192.0.2.1' })
  expect(await client.logIn({ password })).toEqual({ code })
})

test('a closed connection is not listed while the client keeps its socket open', async () => {
  const cluster = await BrokerCluster.open()
  const client = await open(cluster)
  client.transport.end = () => {}
  await client.request('close', u16(1), 'bye')
  expect([client.isClosed, cluster.node().broker.listConnections()]).toEqual([false, []])
})

test.each([
  ['messages', publishFrame(0, entries(1))],
  ['offsets', streamFrame('storeOffset', ['reader', 's', u64(1)])],
])("Close is answered when the %s have reached the stream's leader (CLOSE-1)", async (_, frame) => {
  const { cluster } = await withStream({ nodes: ['a', 'b'] })
  const client = await open(cluster, 'b')
  await client.request('declarePublisher', u8(0), '', 's')

  cluster.node('b').lanes.hold('a')
  client.write(frame)
  client.send('close', u32(99), u16(1), 'bye')
  expect(await client.drain()).toEqual([])

  cluster.node('b').lanes.release('a')
  expect(await client.drain()).toMatchObject([['close', { code: Code.ok }]])
  expect(client.isClosed).toBe(true)
})
