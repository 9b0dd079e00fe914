import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { connect, connectRaw } from '../../test-support/connect.ts'
import { fieldList, framesNamed, lastFields } from '../../test-support/single-node.ts'
import { AMQP_HEADER, frameOf, SASL_HEADER, symbol, symbolMap } from '../../test-support/test-client.ts'

const RESPONSE = Buffer.from('\0guest\0guest')
const INIT = frameOf('saslInit', [symbol('PLAIN'), RESPONSE])
const EMPTY_INIT = frameOf('saslInit', [symbol('PLAIN')])
const OPEN = frameOf('open', ['container'])
const withType = (frame, type) => Buffer.from(frame).fill(type, 5, 6)

async function afterInput(frames, config = undefined) {
  const cluster = await BrokerCluster.open()
  const client = connectRaw(cluster, 'a', config)
  client.bytes(Buffer.concat([SASL_HEADER, ...frames]))
  await client.read()
  return { cluster, client }
}

test.each([
  [{}, true],
  [{ anonymousLogin: undefined }, false],
])('with %o, ANONYMOUS is offered: %s', async (config, isOffered) => {
  const { client } = await afterInput([], config)

  expect(lastFields(client, 'saslMechanisms')[0].includes('ANONYMOUS')).toBe(isOffered)
})

test.each([
  ['an open', [OPEN]],
  ['a sasl-init in an AMQP frame', [withType(INIT, 0)]],
  ['a second sasl-init', [EMPTY_INIT, INIT]],
  ['a response without a challenge', [frameOf('saslResponse', [RESPONSE])]],
  ['a response in an AMQP frame', [EMPTY_INIT, withType(frameOf('saslResponse', [RESPONSE]), 0)]],
])('%s ends the SASL exchange without an outcome', async (_, frames) => {
  const { cluster, client } = await afterInput(frames)

  expect(framesNamed(client, 'saslOutcome')).toEqual([])
  expect(client.transport.isEnded).toBe(true)
  expect(cluster.node().logLines.join('\n')).toContain('unexpected frame during the handshake')
})

test.each([
  ['a sasl-init', INIT],
  ['a begin', frameOf('begin', [null, 0, 1, 1])],
  ['an open in a SASL frame', withType(OPEN, 1)],
])('%s after the login gets a failed open and a close', async (_, frame) => {
  const { client } = await afterInput([INIT, AMQP_HEADER, frame])

  expect(lastFields(client, 'open')[9]).toEqual({ 'amqp:connection-establishment-failed': true })
  expect(await client.events()).toEqual(['closed amqp:illegal-state'])
})

test('a first wrong password is refused at once', async () => {
  const { client } = await afterInput([frameOf('saslInit', [symbol('PLAIN'), Buffer.from('\0guest\0wrong')])])

  expect(await client.events()).toEqual(['login refused 1'])
})

test.each([
  [{ frameMax: 20_000, heartbeatSeconds: 10 }, 20_000, 5_000],
  [{ frameMax: 0, heartbeatSeconds: 0 }, 1_048_576, null],
])('the open states the limits of %j', async (config, frameMax, idleMs) => {
  const fields = lastFields(await connect(await BrokerCluster.open(['a'], config)), 'open')

  expect(fields[2], 'max-frame-size').toBe(frameMax)
  expect(fields[3], 'channel-max').toBe(63)
  expect(fields[4], 'idle-time-out').toBe(idleMs)
  expect(fields[7]).toContain('sole-connection-for-container')
})

test.each([
  ['a named vhost closes the socket, as in RabbitMQ', '/', [], true],
  ['the default vhost is a close frame', undefined, ['closed amqp:unauthorized-access'], false],
])('the refusal of %s', async (_, vhost, events, isSocketClosed) => {
  const cluster = await BrokerCluster.open()
  await cluster.addUser('ann')

  const client = await connect(cluster, 'a', { user: 'ann', vhost })

  expect(await client.events()).toEqual(events)
  expect(client.transport.isEnded || client.transport.isDestroyed).toBe(isSocketClosed)
})

test('an operator disconnects a client that has not logged in', async () => {
  const { cluster, client } = await afterInput([])

  cluster.node().broker.closeConnections('maintenance', 'closedByOperator')

  expect(client.transport.isDestroyed).toBe(true)
})

test.each([
  [0, 0],
  [8_000, 1],
])('an idle time-out of %i ms gets %i empty frames in four seconds', async (idleMs, count) => {
  const cluster = await BrokerCluster.open()
  await cluster.pass(3_000)
  const client = await connect(cluster, 'a', { open: { 4: idleMs } })

  await cluster.pass(4_000)
  await client.read()

  expect(client.emptyFrames).toBe(count)
})

test("operators see a connection's properties and traffic", async () => {
  const frames = [INIT, AMQP_HEADER, frameOf('open', fieldList({ 0: 'container', 9: symbolMap({ product: 'p' }) }))]
  const { cluster } = await afterInput(frames)

  expect(cluster.node().broker.listConnections()).toMatchObject([
    {
      state: 'running',
      channelMax: 63,
      clientProperties: [{ name: 'product' }],
      receivedBytes: Buffer.concat([SASL_HEADER, ...frames]).length,
    },
  ])
})
