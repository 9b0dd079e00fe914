import { FRAME_BODY, FRAME_METHOD, HEARTBEAT_FRAME, PROTOCOL_HEADER, plainToTable } from '@warren/codec'
import { InvariantError } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import {
  CLOSE_FIELDS,
  connectScripted,
  openScriptedChannel,
  QOS,
  rawFrame,
} from '../../test-support/scripted-connection.ts'
import {
  closeText,
  consumeOf,
  methodFrame,
  publishFrames,
  queueDeclare,
  startOk,
} from '../../test-support/test-client.ts'

const TUNE_OK = { kind: 'connection.tune-ok', channelMax: 10, frameMax: 131_072, heartbeat: 0 }
const OPEN = { kind: 'connection.open', virtualHost: '/' }
const CLOSE = { kind: 'connection.close', ...CLOSE_FIELDS }
const CLOSE_OK = { kind: 'connection.close-ok' }
const BODY_FRAME_BYTES = rawFrame(FRAME_BODY, 1, [...Buffer.from('body')]).length
const HANDSHAKE = [PROTOCOL_HEADER, ...[startOk(), TUNE_OK, OPEN].map((method) => methodFrame(0, method))]

async function afterHandshakeSteps(count: number) {
  const connected = await connectScripted()
  for (const bytes of HANDSHAKE.slice(0, count)) connected.client.bytes(bytes)
  await connected.client.all()
  return connected
}

describe('the handshake', () => {
  test.each([
    [0, 'starting'],
    [1, 'starting'],
    [2, 'tuning'],
    [3, 'opening'],
    [4, 'running'],
  ])('after %i steps the connection is listed as %s', async (steps, state) => {
    const { broker } = await afterHandshakeSteps(steps)

    expect(broker.listConnections()).toMatchObject([{ state }])
  })

  test.each([
    [0, true],
    [3, true],
    [4, false],
  ])('a client that stops after %i steps times out: %s', async (steps, timesOut) => {
    const { run, transport, logged } = await afterHandshakeSteps(steps)

    run(12_000)

    expect(transport.isDestroyed).toBe(timesOut)
    expect(logged('handshake timeout')).toHaveLength(timesOut ? 1 : 0)
  })

  test.each([
    ['tune-ok before start-ok', 1, 0, TUNE_OK],
    ['start-ok on another channel', 1, 1, startOk()],
    ['a second start-ok', 2, 0, startOk()],
    ['open before tune-ok', 2, 0, OPEN],
  ])('%s ends the handshake without a response', async (_, steps, channel, method) => {
    const { client, logged } = await afterHandshakeSteps(steps)

    client.send(channel, method)
    for (const bytes of HANDSHAKE.slice(steps)) client.bytes(bytes)

    expect(await client.kinds()).toEqual([])
    expect(logged('handshake failed')).toHaveLength(1)
    expect(logged('connection crashed')).toEqual([])
  })

  test('a forced close during the handshake drops the socket at once', async () => {
    const { broker, transport } = await afterHandshakeSteps(1)

    broker.closeConnections('maintenance', 'closedByOperator')

    expect(transport.isDestroyed).toBe(true)
  })

  test('the bytes that follow a foreign protocol header are not parsed as frames', async () => {
    const { client, logged } = await connectScripted()

    client.bytes(Buffer.from('GET / HTTP/1.1\r\nHost: example\r\n\r\n'))

    expect(client.connection.facts().state).toBe('closed')
    expect(logged('handshake failed')).toEqual([])
  })

  test('an unknown vhost is reported to a client without capabilities', async () => {
    const { client } = await afterHandshakeSteps(1)

    client.send(0, startOk({ capabilities: [] }), TUNE_OK, { ...OPEN, virtualHost: 'absent' })

    expect(closeText((await client.all()).at(-1))).toMatch(/^connection 10\/40: 530/)
  })

  test.each([[{}], [{ capabilities: { 'connection.blocked': false } }]])(
    'a client with the properties %j gets no connection.blocked',
    async (properties) => {
      const { client, broker } = await afterHandshakeSteps(1)
      client.send(0, { ...startOk(), clientProperties: plainToTable(properties) }, TUNE_OK, OPEN)
      await client.all()
      await client.channel()

      broker.setAlarm('disk', true)
      client.publish(1, 'q', 'm')

      expect(await client.kinds()).toEqual([])
    },
  )

  test('limits of zero allow channels and large frames', async () => {
    const unlimited = { frameMax: 0, channelMax: 0 }
    const { client } = await openScriptedChannel(unlimited, unlimited)

    client.publish(1, 'q', Buffer.alloc(20_000))

    expect((await client.call(1, QOS)).method.kind).toBe('basic.qos-ok')
  })

  test('a frame above the negotiated size is one frame error, however much follows', async () => {
    const { client } = await openScriptedChannel({}, { frameMax: 8_192 })

    client.publish(1, 'q', Buffer.alloc(20_000))
    client.bytes(HEARTBEAT_FRAME)

    expect((await client.all()).map(closeText)).toEqual([expect.stringContaining('501 FRAME_ERROR')])
  })
})

test.each([
  [0, 'connection closed before a byte was sent'],
  [1, 'connection closed during the handshake'],
  [4, 'client closed the TCP connection unexpectedly'],
])('a reset after %i steps of the handshake is logged as "%s"', async (steps, text) => {
  const { client, logged } = await afterHandshakeSteps(steps)

  client.connection.transportClosed(new Error('reset'))

  expect(logged(text)).toMatchObject([{ reason: 'reset' }])
  expect(client.connection.facts().state).toBe('closed')
})

describe('after the broker has sent connection.close (AMQP-2)', () => {
  test.each([
    ['close-ok on another channel', methodFrame(1, CLOSE_OK)],
    ['a body frame with the bytes of close-ok', rawFrame(FRAME_BODY, 0, [0, 10, 0, 51])],
    ['an unknown method', rawFrame(FRAME_METHOD, 0, [9, 9, 9, 9])],
    ['another method', methodFrame(0, OPEN)],
  ])('%s is ignored', async (_, bytes) => {
    const { client, broker } = await openScriptedChannel()
    broker.closeConnections('maintenance', 'closedByOperator')

    client.bytes(bytes)

    expect(await client.kinds()).toEqual(['connection.close'])
    expect(broker.listConnections()).toMatchObject([{ state: 'closing', channels: 0 }])
  })

  test('a client without heartbeats has the close timeout for its close-ok', async () => {
    const { broker, run, transport, logged } = await openScriptedChannel({ closeTimeoutMs: 5_000 }, { heartbeat: 0 })
    broker.closeConnections('maintenance', 'closedByOperator')

    run(4_000)
    expect(transport.isDestroyed).toBe(false)

    run(2_000)
    expect(transport.isDestroyed).toBe(true)
    expect(logged('handshake timeout')).toEqual([])
  })

  test('the close-ok of a blocked publisher is read', async () => {
    const { client, broker, transport, inputBytes } = await openScriptedChannel()
    broker.setAlarm('disk', true)
    client.publish(1, 'q', 'first')
    client.publish(1, 'q', 'second')

    broker.closeConnections('maintenance', 'closedByOperator')
    expect(transport.isPaused).toBe(false)
    expect(inputBytes()).toBe(0)

    client.send(0, CLOSE_OK)
    expect(transport.isEnded).toBe(true)
  })

  test('incomplete messages and waiting frames are freed at once', async () => {
    const { client, broker, inputBytes } = await openScriptedChannel()
    await client.channel(2)
    client.bytes(publishFrames(1, 'q', 'body').subarray(0, -BODY_FRAME_BYTES))
    client.send(2, queueDeclare('new'), QOS)

    broker.closeConnections('maintenance', 'closedByOperator')

    expect(inputBytes()).toBe(0)
  })
})

describe('a close by the client (AMQP-3)', () => {
  test('a repeated close does not overtake the earlier requests', async () => {
    const { client } = await openScriptedChannel()

    client.send(1, queueDeclare('new'), { kind: 'channel.close', ...CLOSE_FIELDS })
    client.send(0, CLOSE, CLOSE)

    expect(await client.kinds()).toEqual(['queue.declare-ok', 'channel.close-ok', 'connection.close-ok'])
  })

  test('earlier requests take effect although the socket closes first', async () => {
    const { client, broker, service, run } = await openScriptedChannel()
    client.send(1, queueDeclare('first'), queueDeclare('second'))
    client.send(0, CLOSE)

    client.connection.transportClosed()
    run()

    expect(service.current.queue('/', 'second')).toBeDefined()
    expect(broker.connectionCount).toBe(0)
  })

  test('the connection is removed if its socket closes while its exclusive queue is deleted', async () => {
    const { client, broker, run } = await openScriptedChannel()
    await client.declareQueue(1, 'own', { exclusive: true })
    client.send(0, CLOSE)

    client.connection.transportClosed()
    run()

    expect(broker.connectionCount).toBe(0)
  })

  test('the connection is removed if a waiting frame fails after its socket has closed', async () => {
    const { client, broker, run } = await openScriptedChannel()
    client.send(1, queueDeclare('new'), { kind: 'channel.open' })

    client.connection.transportClosed()
    run()

    expect(broker.connectionCount).toBe(0)
  })

  test('the socket is dropped at the close timeout if the exclusive queue cannot be deleted', async () => {
    const { client, service, transport, run } = await openScriptedChannel({ closeTimeoutMs: 2_000 })
    await client.declareQueue(1, 'own', { exclusive: true })
    service.propose = () => {}

    client.send(0, CLOSE)
    run(3_000)

    expect(transport.isDestroyed).toBe(true)
  })

  test('the close of a blocked consumer waits for the end of the alarm', async () => {
    const { client, broker, transport } = await openScriptedChannel()
    await client.call(1, consumeOf('q'))
    broker.setAlarm('disk', true)
    client.publish(1, 'q', 'm')

    client.send(0, CLOSE)
    expect(transport.isPaused, 'the end of the socket is noticed (FINISH-3)').toBe(false)

    broker.setAlarm('disk', false)
    expect(await client.kinds()).toContain('connection.close-ok')
  })
})

test('a blocked publisher that disconnects leaks no input', async () => {
  const { client, broker, run } = await openScriptedChannel()
  await client.channel(2)
  client.bytes(publishFrames(2, 'q', 'body').subarray(0, -BODY_FRAME_BYTES))
  broker.setAlarm('disk', true)
  client.publish(1, 'q', 'first')
  client.bytes(publishFrames(1, 'q', 'second').subarray(0, -3))

  client.vanish()
  run()

  expect(broker.connectionCount).toBe(0)
  expect(broker.memory.leakedBytes).toBe(0)
})

test('a large frame that waits during an alarm is processed afterwards', async () => {
  const { client, broker } = await openScriptedChannel()
  broker.setAlarm('disk', true)
  client.publish(1, 'q', 'first')
  client.publish(1, 'q', Buffer.alloc(20_000))

  broker.setAlarm('disk', false)
  await client.all()

  expect(broker.listChannels()).toMatchObject([{ published: 2 }])
})

test('an incomplete frame is charged as input', async () => {
  const { client, inputBytes } = await openScriptedChannel()

  client.bytes(methodFrame(1, QOS).subarray(0, 12))

  expect(inputBytes()).toBeGreaterThanOrEqual(12)
})

describe('unexpected exceptions', () => {
  const cause = new TypeError('bug')

  test('one in a request closes the connection with INTERNAL_ERROR, and is logged', async () => {
    const { client, service, logged } = await openScriptedChannel()
    service.propose = () => {
      throw cause
    }

    expect(await client.refusal(1, queueDeclare('new'))).toMatch(/^connection .*541 INTERNAL_ERROR/)
    expect(logged('connection crashed')).toMatchObject([{ error: cause }])
  })

  test('one that the session reports for the connection is logged', async () => {
    const { client, logged } = await openScriptedChannel()

    client.connection.refused({ kind: 'internal', cause })

    expect(logged('connection crashed')).toMatchObject([{ error: cause }])
  })

  test('a failed assertion is not caught', async () => {
    const { client, service } = await openScriptedChannel()
    service.propose = () => {
      throw new InvariantError('broken')
    }

    expect(() => client.send(1, queueDeclare('new'))).toThrow(InvariantError)
  })
})

test('a refusal after the handshake does not name connection.open', async () => {
  const { client } = await openScriptedChannel({ channelsPerNodeMax: 1 })

  expect(await client.refusal(2, { kind: 'channel.open' })).toMatch(/^connection (?!10\/40).* 530 /)
})

test('a heavy publisher is not read again in the same turn', async () => {
  const { client, broker, transport, run } = await openScriptedChannel()
  broker.turn.scheduler.sliceUnits = 100

  client.publish(1, 'q', Buffer.alloc(50_000))
  expect(transport.isPaused).toBe(true)

  run()
  expect(transport.isPaused).toBe(false)
})

test('a framing error after close-ok gets no response', async () => {
  const { client } = await openScriptedChannel()

  client.bytes(Buffer.concat([methodFrame(0, CLOSE), Buffer.alloc(8, 0xff)]))

  expect(await client.kinds()).toEqual(['connection.close-ok'])
})

test('a heartbeat timeout does not apply to a connection whose socket has closed', async () => {
  const { client, service, run, logged } = await openScriptedChannel({}, { heartbeat: 1 })
  service.propose = () => {}
  client.send(1, queueDeclare('new'))

  client.connection.transportClosed()
  run(5_000)

  expect(logged('missed heartbeats')).toEqual([])
})

test('the close of a channel with many consumers is answered before that of its connection', async () => {
  const { client, broker } = await openScriptedChannel()
  for (let n = 0; n < 20; n += 1) await client.call(1, consumeOf('q'))
  broker.turn.scheduler.sliceUnits = 16

  client.send(1, { kind: 'channel.close', ...CLOSE_FIELDS }, QOS, { kind: 'channel.close', ...CLOSE_FIELDS })
  client.send(0, CLOSE)

  expect(await client.kinds()).toEqual(['channel.close-ok', 'connection.close-ok'])
})
