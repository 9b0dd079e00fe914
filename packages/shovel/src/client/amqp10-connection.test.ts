import { Code } from '@warren/amqp10'
import { stringValue, symbolValue } from '@warren/amqp10-codec'
import { describe, expect, test, vi } from 'vitest'
import { amqpError, performativeFrame } from '../../test-support/peers/amqp10-peer.ts'
import { connectedAmqp10, PeerNetwork, track } from '../../test-support/peers/peer-network.ts'

const EMPTY_FRAME = Buffer.from([0, 0, 0, 8, 2, 0, 0, 0])

describe('opening', () => {
  test.each([
    ['amqp://ann:secret@broker', 'PLAIN', '\0ann\0secret'],
    ['amqp://', 'PLAIN', '\0\0'],
    ['amqp://broker', 'ANONYMOUS', ''],
    ['amqp://ann:secret@broker?sasl=anon', 'ANONYMOUS', ''],
    ['amqp://broker?sasl=external', 'EXTERNAL', ''],
    ['amqp://broker?auth_mechanism=external', 'EXTERNAL', ''],
  ])('%s logs in with %s', async (uri, mechanism, response) => {
    const { peer } = await connectedAmqp10({}, uri)
    expect(peer.received('saslInit')).toMatchObject([{ mechanism, response }])
  })

  test('a password may be as long as an access token', async () => {
    const token = 't'.repeat(2000)
    const { peer } = await connectedAmqp10({}, `amqp://ann:${token}@broker`)
    expect(peer.received('saslInit')[0].response).toContain(token)
  })

  test.each([
    ['amqp://', { hostname: 'vhost:/', idleTimeOut: undefined }],
    ['amqp://broker', { hostname: 'broker', idleTimeOut: 10_000 }],
    ['amqp://broker/shop?idle_time_out=700', { hostname: 'vhost:shop', idleTimeOut: 700 }],
    ['amqp://broker?container_id=mine&heartbeat=0', { containerId: 'mine', idleTimeOut: undefined }],
  ])('%s opens with %j', async (uri, fields) => {
    const { peer } = await connectedAmqp10({}, uri)
    expect(peer.received('open')).toMatchObject([fields])
  })

  test.each([
    [{ saslOutcome: { code: 1 } }, 'login refused with the SASL mechanism PLAIN'],
    [{ saslMechanisms: { mechanisms: symbolValue('GSSAPI') } }, 'does not offer the SASL mechanism PLAIN, only GSSAPI'],
  ])('the response %j fails the login', async (script, reason) => {
    await expect(connectedAmqp10(script)).rejects.toThrow(reason)
  })

  test.each(['saslOutcome', 'open', 'begin'])('the wait for %s ends at connection_timeout', async (kind) => {
    const network = new PeerNetwork({}, { [kind]: 'silent' })
    const opening = track(network.connections.connectAmqp10(['amqp://?connection_timeout=900']))

    await network.pass(899)
    expect(opening.state).toBe('pending')
    await network.pass(1)
    expect(opening.state).toBe('timed out waiting for the broker')
  })

  test('a broker that responds with another protocol header is reported', async () => {
    const network = new PeerNetwork()
    const opening = network.connections.connectAmqp10(['amqp://'])
    network.amqp10[0].socket.send(Buffer.from('AMQP\x00\x00\x09\x01'))

    await expect(network.complete(opening)).rejects.toThrow(/^the broker does not serve AMQP 1.0/)
  })

  test.each([
    ['RabbitMQ', true],
    ['ActiveMQ', false],
  ])('the product %s is RabbitMQ: %s', async (product, expected) => {
    const properties = { type: 'map', value: [[symbolValue('product'), stringValue(product)]] } as const
    const { connection } = await connectedAmqp10({ open: { properties } })
    expect(connection.isRabbitmq).toBe(expected)
  })
})

describe('heartbeats', () => {
  test.each([
    [0, 0, 0],
    [0, 1000, 4],
    [1000, 4000, 4],
    [4000, 2000, 2],
    [0, 1, 20],
  ])('idle time-outs of %i and %i ms give %i heartbeats in two seconds', async (ours, idleTimeOut, count) => {
    const { network, peer } = await connectedAmqp10({ open: { idleTimeOut } }, `amqp://broker?idle_time_out=${ours}`)
    network.time.advance(2000)
    expect(peer.heartbeats).toBe(count)
  })

  test('a connection without idle time-outs needs no timer', async () => {
    const { network } = await connectedAmqp10()
    expect(network.time.pendingTimers).toBe(0)
  })

  test('a broker is lost after more than twice the idle time-out without a frame', async () => {
    const { network, peer, owner } = await connectedAmqp10({}, 'amqp://broker?heartbeat=1')
    network.time.advance(1500)
    peer.socket.send(EMPTY_FRAME)

    network.time.advance(2000)
    expect(owner.lost).not.toHaveBeenCalled()
    network.time.advance(500)
    expect(owner.lost).toHaveBeenCalledWith('missed heartbeats from the broker')
  })

  test('the idle time-out is suspended during a pause, and starts again after it', async () => {
    const { network, connection, peer, owner } = await connectedAmqp10({}, 'amqp://broker?heartbeat=1')
    network.time.advance(1500)
    connection.pause()
    network.time.advance(10_000)
    expect(peer.socket.isPaused).toBe(true)

    connection.resume()
    network.time.advance(2000)
    expect(peer.socket.isPaused).toBe(false)
    expect(owner.lost).not.toHaveBeenCalled()

    connection.resume()
    network.time.advance(500)
    expect(owner.lost, 'resuming without a pause extends nothing').toHaveBeenCalled()
  })
})

describe('frames', () => {
  test.each([1, 7, 30, 45, 1000])('frames arrive intact in reads of %i bytes', async (readBytes) => {
    const { network, session, peer, deliveries, owner } = await connectedAmqp10()
    await network.complete(session.attach({ isReceiver: true, address: 'q' }))
    const payloads = ['first message', 'second', 'the third message']
    const frames = payloads.map((payload, deliveryId) =>
      performativeFrame('transfer', { handle: 0, deliveryId }, payload),
    )

    peer.socket.send(Buffer.concat([EMPTY_FRAME, ...frames]), readBytes)

    expect(deliveries.map(({ payload }) => payload)).toEqual(payloads)
    expect(owner.turnEnded).toHaveBeenCalled()
  })

  test.each([
    ['a size above max-frame-size', '0002000102000000', 'invalid frame header'],
    ['a data offset inside its header', '0000000801000000', 'invalid frame header'],
    ['a data offset beyond its end', '0000000803000000', 'invalid frame header'],
    ['a descriptor below open', '0000000c0200000000530f45', 'unexpected performative'],
    ['a descriptor above close', '0000000c0200000000531945', 'unexpected performative'],
  ])('a frame with %s is a protocol error', async (_, hex, reason) => {
    const { peer, owner } = await connectedAmqp10()
    peer.socket.send(Buffer.from(hex, 'hex'))
    expect(owner.lost).toHaveBeenCalledWith(`protocol error from the broker: ${reason}`)
  })

  test('a frame may have the announced max-frame-size', async () => {
    const { peer, owner } = await connectedAmqp10()
    const header = Buffer.from(EMPTY_FRAME)
    header.writeUInt32BE(Number(peer.received('open')[0].maxFrameSize))

    peer.socket.send(header)
    expect(owner.lost).not.toHaveBeenCalled()
  })

  test('unsent bytes include those of the socket and the frames that are not flushed', async () => {
    const { connection, session, peer } = await connectedAmqp10()
    peer.socket.unsentBytes = 100
    session.settle(0, 0, Code.accepted)
    const { unsentBytes } = connection

    connection.flush()
    expect(unsentBytes).toBe(100 + Number(peer.received('disposition')[0].frameBytes))
  })

  test('a condition that already holds is not waited for', async () => {
    const { network, connection } = await connectedAmqp10()
    await expect(network.complete(connection.until(() => true))).resolves.toBeUndefined()
  })
})

describe('ending', () => {
  test.each([
    ['end', undefined, 'the broker closed the session', false, false],
    ['close', undefined, 'the broker closed the connection', false, false],
    ['close', 'amqp:connection:forced', 'amqp:connection:forced: details', false, false],
    ['end', 'amqp:not-allowed', 'amqp:not-allowed: details', true, false],
    ['close', 'amqp:internal-error', 'amqp:internal-error: details', true, true],
  ] as const)(
    '%s with the condition %s is answered and reported',
    async (kind, condition, reason, wasRefused, wasInterrupted) => {
      const { connection, peer, owner } = await connectedAmqp10()
      peer.send(kind, { error: condition && amqpError(condition) })
      peer.socket.cut()

      expect(owner.lost).toHaveBeenCalledExactlyOnceWith(reason)
      expect(peer.received('close')).toHaveLength(1)
      expect(connection.wasRefused).toBe(wasRefused)
      expect(connection.wasInterrupted).toBe(wasInterrupted)
    },
  )

  test('a broken connection fails current and later waits, and leaves nothing behind', async () => {
    const { network, connection, session, peer } = await connectedAmqp10({}, 'amqp://broker')
    const current = track(connection.until(() => false, 1000))
    peer.socket.cut()
    const later = track(session.attach({ isReceiver: true, address: 'q' }))
    await network.pass()

    expect(current.state).toBe('connection reset')
    expect(later.state).toBe('connection reset')
    expect(peer.received('attach')).toEqual([])
    expect(peer.received('close')).toEqual([])
    expect(network.openCount).toBe(0)
    expect(network.time.pendingTimers).toBe(0)
  })

  test('an owner that listens after an interruption is informed at once', async () => {
    const { connection, peer, owner } = await connectedAmqp10()
    const lost = vi.fn()
    peer.socket.cut()

    connection.listen({ ...owner, delivered() {}, lost })
    expect(lost).toHaveBeenCalledWith('connection reset')
    expect(connection.wasInterrupted).toBe(true)
    expect(connection.wasRefused).toBe(false)
  })

  test('a close ends the session first, and is not reported as a loss', async () => {
    const { network, connection, peer, owner } = await connectedAmqp10({ end: 'silent' })
    connection.pause()
    connection.close()
    connection.close()
    peer.send('flow', { echo: true })
    await network.pass()
    expect(peer.socket.isPaused).toBe(false)
    expect(peer.received('end')).toHaveLength(1)
    expect(peer.received('close')).toEqual([])

    peer.send('end')
    await network.pass()
    expect(peer.received('close')).toHaveLength(1)
    expect(peer.received('flow'), 'no frame of the session follows its end').toEqual([])
    expect(network.openCount).toBe(0)
    expect(owner.lost).not.toHaveBeenCalled()
  })

  test('a close during the login does not wait for the broker', async () => {
    const network = new PeerNetwork({}, { saslOutcome: 'silent', end: 'silent' })
    const opening = track(network.connections.connectAmqp10(['amqp://']))
    network.connections.close()
    await network.pass()

    expect(opening.state).toBe('connection closed')
    expect(network.openCount).toBe(0)
  })
})
