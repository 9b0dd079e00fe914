import { FRAME_HEARTBEAT, HEARTBEAT_FRAME, plainToTable } from '@warren/codec'
import { describe, expect, test, vi } from 'vitest'
import {
  type BasicScript,
  contentFrames,
  methodFrame,
  queueDeclared,
  refusal,
  tune,
} from '../../test-support/peers/basic-peer.ts'
import { connectedCarrier } from '../../test-support/peers/carrier-setup.ts'
import { PeerNetwork, track } from '../../test-support/peers/peer-network.ts'
import { bodyStart } from '../carrying/tally.ts'
import { countConsumers, ensureQueue, isExchange } from './channel-calls.ts'
import { CARRYING, ConnectionLost } from './client-connection.ts'

const SELECT = { kind: 'confirm.select', noWait: false } as const

async function connected(script: BasicScript = {}, uri = 'amqp://') {
  const network = new PeerNetwork(script)
  const connection = await network.complete(network.connections.connect([uri]))
  const deliveries: object[] = []
  const owner = {
    settled: vi.fn(),
    returned: vi.fn(),
    blocked: vi.fn(),
    foundEmpty: vi.fn(),
    lost: vi.fn(),
    turnEnded() {},
    drained() {},
    delivered(tag: number, buffer: Buffer, start: number, addressEnd: number, header: number, end: number) {
      const body = buffer.toString('utf8', bodyStart(buffer, header) + 7, end - 1)
      deliveries.push({
        tag,
        address: buffer.toString('utf8', start, addressEnd),
        body,
        isRedelivered: connection.isRedelivered,
      })
    },
  }
  connection.listen(owner)
  return { network, connection, peer: network.basic[0], owner, deliveries }
}

describe('opening', () => {
  test('the client opens its virtual host and a channel, and reads the cluster name', async () => {
    const { connection, peer, network } = await connected({}, 'amqp:///shop')

    expect(peer.received('connection.open')).toMatchObject([{ virtualHost: 'shop' }])
    expect(peer.received('channel.open')).toMatchObject([{ channel: CARRYING }])
    expect(connection.clusterName).toBe('remote')
    expect(network.time.pendingTimers).toBe(0)
  })

  test.each([
    ['amqp://', '\0\0'],
    ['amqp://broker', '\0guest\0guest'],
    ['amqp://:token@broker', '\0\0token'],
    ['amqp://a:b@broker?auth_mechanism=external', ''],
    ['amqp://a:b@broker?auth_mechanism=amqplain', '\x05LOGINS\0\0\0\x01a\x08PASSWORDS\0\0\0\x01b'],
  ])('%s logs in with %j', async (uri, response) => {
    const { peer } = await connected({}, uri)
    expect(Buffer.from(peer.received('connection.start-ok')[0].response).toString()).toBe(response)
  })

  test.each([
    [0, 131_072],
    [4096, 4096],
    [1_000_000, 131_072],
  ])('an offered frame_max of %i becomes %i', async (offered, frameMax) => {
    const { connection, peer } = await connected({ 'connection.start-ok': () => tune(offered) })
    expect(peer.received('connection.tune-ok')).toMatchObject([{ frameMax }])
    expect(connection.frameBytesMax).toBe(frameMax)
  })

  test.each([
    ['amqp://', 60, 0],
    ['amqp://broker', 60, 10],
    ['amqp://broker', 3, 3],
    ['amqp://broker', 0, 10],
    ['amqp://broker?heartbeat=0', 60, 60],
  ])('%s answers a heartbeat of %i with %i', async (uri, offered, heartbeat) => {
    const { peer } = await connected({ 'connection.start-ok': () => tune(0, offered) }, uri)
    expect(peer.received('connection.tune-ok')).toMatchObject([{ heartbeat }])
  })
})

describe('heartbeats', () => {
  test('a heartbeat is sent after half an interval without other frames', async () => {
    const { network, peer } = await connected({}, 'amqp://broker?heartbeat=1')
    network.time.advance(1500) // The first half interval has the handshake.
    expect(peer.frames.filter(({ type }) => type === FRAME_HEARTBEAT)).toHaveLength(2)
  })

  test('a broker is lost after more than two intervals without a frame', async () => {
    const { network, peer, owner } = await connected({}, 'amqp://broker?heartbeat=1')
    network.time.advance(1500)
    peer.socket.send(Buffer.from(HEARTBEAT_FRAME))

    network.time.advance(2000)
    expect(owner.lost).not.toHaveBeenCalled()
    network.time.advance(500)
    expect(owner.lost).toHaveBeenCalledWith('missed heartbeats from the broker')
  })

  test('no heartbeat is missed during a pause, and the count starts again after it', async () => {
    const { network, connection, owner } = await connected({}, 'amqp://broker?heartbeat=1')
    network.time.advance(1500)
    connection.pause()
    network.time.advance(10_000)
    connection.resume()
    network.time.advance(2000)
    expect(owner.lost).not.toHaveBeenCalled()

    connection.resume()
    network.time.advance(500)
    expect(owner.lost, 'resuming without a pause extends nothing').toHaveBeenCalled()
  })
})

describe('calls', () => {
  test('a call waits for the response to the previous one, which no other method replaces', async () => {
    const { network, connection, peer } = await connected({ 'confirm.select': () => 'hold' })
    const first = track(connection.call(SELECT, 'confirm.select-ok'))
    track(connection.call(SELECT, 'confirm.select-ok'))
    peer.send({ kind: 'basic.qos-ok' })
    await network.pass()
    expect(peer.received('confirm.select')).toHaveLength(1)

    peer.release()
    await network.pass()
    expect(first.state).toBe('resolved')
    expect(peer.received('confirm.select')).toHaveLength(2)
  })

  test('a refused query closes only its own channel, which the next query reopens', async () => {
    const { network, connection, peer, owner } = await connected({
      'queue.declare': ({ queue }) => (queue === 'missing' ? refusal(404) : queueDeclared(7, 2)),
    })

    expect(await network.complete(countConsumers(connection, 'missing'))).toBe(0)
    expect(await network.complete(countConsumers(connection, 'q'))).toBe(2)
    expect(await network.complete(ensureQueue(connection, 'q', []))).toBe(7)
    expect(peer.received('channel.close-ok')).toHaveLength(1)
    expect(peer.received('channel.open')).toHaveLength(3)
    expect(owner.lost).not.toHaveBeenCalled()
  })

  test.each(Object.entries({ countConsumers, ensureQueue, isExchange }))(
    '%s does not treat missing permissions as a missing resource',
    async (_, query) => {
      const deny = ({ passive }: { passive: boolean }) => (passive ? refusal(403, 'ACCESS_REFUSED') : undefined)
      const { network, connection } = await connected({ 'queue.declare': deny, 'exchange.declare': deny })
      await expect(network.complete(query(connection, 'name', []))).rejects.toThrow('ACCESS_REFUSED')
    },
  )

  test('a refused call on the message channel ends the connection', async () => {
    const { network, connection, owner } = await connected({ 'confirm.select': () => refusal(406) })
    await expect(network.complete(connection.call(SELECT, 'confirm.select-ok'))).rejects.toThrow('refused')
    expect(owner.lost).toHaveBeenCalledWith('refused')
  })
})

describe('messages', () => {
  test.each([1, 20, 1000])('deliveries arrive intact in reads of %i bytes', async (readBytes) => {
    const { connection, peer, deliveries } = await connected()
    peer.socket.send(Buffer.concat([peer.deliveryFrames({ redelivered: true }), peer.deliveryFrames()]), readBytes)

    const address = '\x06origin\x03key'
    expect(deliveries).toEqual([
      { tag: 1, address, body: 'm1', isRedelivered: true },
      { tag: 2, address, body: 'm2', isRedelivered: false },
    ])
    expect(connection.heldBytes).toBe(0)
  })

  test('each basic.get is answered with a delivery or an empty queue', async () => {
    const { connection, peer, owner, deliveries } = await connected()
    connection.get('q', 2)
    peer.send({
      kind: 'basic.get-ok',
      deliveryTag: 9,
      redelivered: false,
      exchange: '',
      routingKey: 'q',
      messageCount: 0,
    })
    peer.socket.send(contentFrames())
    peer.send({ kind: 'basic.get-empty' })

    expect(peer.received('basic.get')).toMatchObject(Array(2).fill({ queue: 'q', noAck: false }))
    expect(deliveries).toMatchObject([{ tag: 9, address: '\0\x01q', body: 'body' }])
    expect(owner.foundEmpty).toHaveBeenCalledOnce()
  })

  test('a returned message is reported, and only its content is skipped', async () => {
    const { peer, owner, deliveries } = await connected()
    peer.send({ kind: 'basic.return', replyCode: 312, replyText: 'NO_ROUTE', exchange: '', routingKey: 'q' })
    peer.socket.send(Buffer.concat([contentFrames(), peer.deliveryFrames()]), 5)

    expect(owner.returned).toHaveBeenCalledOnce()
    expect(deliveries).toMatchObject([{ body: 'm1' }])
  })

  test.each([true, false])('a negative settlement requeues, with multiple %s', async (multiple) => {
    const { connection, peer } = await connected()
    connection.settle(3, multiple, false)
    const { unsentBytes } = connection
    connection.flush()

    expect(peer.received('basic.nack')).toMatchObject([{ deliveryTag: 3, multiple, requeue: true }])
    expect(unsentBytes).toBe(peer.frames.at(-1)?.bytes)
  })

  test('an alarm and its end are reported', async () => {
    const { peer, owner } = await connected()
    peer.send({ kind: 'connection.blocked', reason: 'memory' })
    peer.send({ kind: 'connection.unblocked' })
    expect(owner.blocked.mock.calls).toEqual([[true], [false]])
  })
})

describe('ending', () => {
  test.each([
    [320, false, false],
    [530, true, false],
    [541, true, true],
  ])('connection.close %i is a refusal: %s, and an interruption: %s', async (code, wasRefused, wasInterrupted) => {
    const { connection, peer, owner, deliveries } = await connected()
    peer.socket.send(Buffer.concat([methodFrame(refusal(code, 'reason', 'connection')), peer.deliveryFrames()]))
    peer.socket.cut()

    expect(peer.received('connection.close-ok')).toHaveLength(1)
    expect(owner.lost).toHaveBeenCalledExactlyOnceWith('reason')
    expect(deliveries).toEqual([])
    expect(connection.wasRefused).toBe(wasRefused)
    expect(connection.wasInterrupted).toBe(wasInterrupted)
  })

  test.each([
    ['consumer cancelled by the broker', methodFrame({ kind: 'basic.cancel', consumerTag: 'c', noWait: true })],
    ['unrequested close', methodFrame(refusal(406, 'unrequested close'), 2)],
    ['protocol error from the broker', Buffer.from('0100010000000400ff00ffce', 'hex')],
  ])('the connection is lost with: %s', async (reason, frame) => {
    const { peer, owner } = await connected()
    peer.socket.send(frame)
    expect(owner.lost).toHaveBeenCalledWith(expect.stringContaining(reason))
  })

  test('a broken connection fails current and later calls, and leaves nothing behind', async () => {
    const { network, connection, peer } = await connected({ 'confirm.select': () => 'cut' }, 'amqp://broker')
    const calls = [1, 2].map(() => track(connection.call(SELECT, 'confirm.select-ok')))
    await network.pass()
    connection.get('q', 1)

    expect(calls).toEqual(Array(2).fill({ state: 'connection reset' }))
    expect(peer.received('basic.get')).toEqual([])
    expect(network.openCount).toBe(0)
    expect(network.time.pendingTimers).toBe(0)
  })

  test('an owner that listens after an interruption is informed at once', async () => {
    const { connection, peer, owner } = await connected()
    const lost = vi.fn()
    peer.socket.cut()

    connection.listen({ ...owner, lost })
    expect(lost).toHaveBeenCalledWith('connection reset')
    expect(connection.wasInterrupted).toBe(true)
    expect(connection.wasRefused).toBe(false)
  })

  test.each([
    [undefined, 0],
    ['hold', 5000],
  ] as const)('a close with the response %s ends within %i ms and reports no events', async (response, ms) => {
    const { network, connection, peer, owner, deliveries } = await connected({ 'connection.close': () => response })
    connection.pause()
    connection.close()
    connection.close()
    peer.deliver()
    await network.pass(ms)

    expect(peer.received('connection.close')).toMatchObject([{ replyCode: 200 }])
    expect(peer.socket).toMatchObject({ isPaused: false, isDestroyed: true })
    expect(deliveries).toEqual([])
    expect(owner.lost).not.toHaveBeenCalled()
    await expect(network.complete(connection.call(SELECT, 'confirm.select-ok'))).rejects.toThrow(ConnectionLost)
  })
})

test.each([7, 1000])('a malformed table in a header is forwarded as bytes, in reads of %i bytes', async (readBytes) => {
  const { source, destination } = await connectedCarrier()
  const frames = source.deliveryFrames({ properties: { headers: plainToTable({ outer: { inner: 'text' } }) } })
  frames.write('inner?', frames.indexOf('innerS')) // No field type has this tag.

  source.socket.send(frames, readBytes)
  expect(destination.published[0].properties.headers).toMatchObject([{ name: 'outer', value: { type: 'binary' } }])
})

test.each([
  ['ack', true],
  ['nack', false],
] as const)('basic.%s is reported as a publisher confirm', async (kind, isPositive) => {
  const { peer, owner } = await connected()
  peer[kind](3, true)
  expect(owner.settled).toHaveBeenCalledWith(3, true, isPositive)
})

test('a body that is longer than its header declares is a protocol error', async () => {
  const { peer, owner } = await connected()
  const frames = peer.deliveryFrames({ body: 'four' })
  frames.writeBigUInt64BE(3n, frames.indexOf(Buffer.from('0000000000000004', 'hex')))

  peer.socket.send(frames)
  expect(owner.lost).toHaveBeenCalledWith(expect.stringContaining('protocol error'))
})
