import { HEARTBEAT_FRAME } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { describe, expect, test, vi } from 'vitest'
import { refusal, tune } from '../../test-support/peers/basic-peer.ts'
import { connectedCarrier, FRAME_MAX, OVERSIZED, REDELIVERED } from '../../test-support/peers/carrier-setup.ts'
import { STREAM_OFFSET } from '../client/channel-calls.ts'
import type { CarrierOptions } from './carrier.ts'
import { StreamCursor } from './stream-cursor.ts'

const BLOCKED = { kind: 'connection.blocked', reason: 'memory' } as const

describe('without confirms', () => {
  test.each([
    ['on-publish', [1, 2]],
    ['no-ack', []],
  ] as const)('%s counts a message as moved once it is written, and acknowledges %j', async (ackMode, acked) => {
    const cursor = new StreamCursor(undefined, new ManualTime())
    const { source, tally, ended } = await connectedCarrier({ ackMode, limit: 2, cursor })
    source.deliver({ offset: 0 }, { offset: 1 })

    expect(source.acked).toEqual(acked)
    expect(tally).toMatchObject({ confirmed: 2, open: 0 })
    expect(tally.samples.list()).toHaveLength(2)
    expect(cursor.position).toMatchObject({ offset: 2 })
    expect(ended).toHaveBeenCalledWith(undefined)
  })

  test('a heartbeat acknowledges nothing again, and a stray nack pauses nothing', async () => {
    const { source, destination } = await connectedCarrier({ ackMode: 'on-publish' })
    source.deliver()
    source.socket.send(Buffer.from(HEARTBEAT_FRAME))
    destination.nack(1)

    expect(source.acked).toEqual([1])
    expect(source.socket.isPaused).toBe(false)
  })
})

describe('back pressure (SHOVEL-3)', () => {
  test('the source is not read while the destination is blocked', async () => {
    const { source, destination, carrier } = await connectedCarrier()
    destination.send(BLOCKED)
    expect(source.socket.isPaused).toBe(true)
    expect(carrier.isIdle).toBe(false)

    destination.send({ kind: 'connection.unblocked' })
    expect(source.socket.isPaused).toBe(false)
    expect(carrier.isIdle).toBe(true)
  })

  test('a carrier is not idle while a message is in flight or held by its source', async () => {
    const { source, destination, carrier, ends } = await connectedCarrier()
    source.deliver()
    expect(carrier.isIdle).toBe(false)

    destination.ack(1)
    Object.assign(ends.source, { isHolding: true })
    expect(carrier.isIdle).toBe(false)
  })

  test('a copy is charged until it is confirmed', async () => {
    const { source, destination, network } = await connectedCarrier({ limit: 9 })
    source.deliver({ body: 'x'.repeat(500) })
    expect([...network.leases.values()][0]).toBeGreaterThan(500)

    destination.ack(1)
    expect([...network.leases.values()]).toEqual([0])
  })
})

describe('stopping', () => {
  test('a stopped carrier ignores all events, and counts its open message once', async () => {
    const { source, destination, carrier, tally, ended, network } = await connectedCarrier()
    const done = vi.fn()
    source.deliver({}, {})
    destination.ack(1)
    carrier.stop()

    carrier.drain(done)
    source.deliver()
    destination.ack(2)
    source.socket.cut()
    destination.socket.cut()

    expect(done).toHaveBeenCalledOnce()
    expect(destination.bodies).toEqual(['m1', 'm2'])
    expect(tally).toMatchObject({ confirmed: 1, uncertain: 1, open: 0 })
    expect(ended).not.toHaveBeenCalled()
    expect(network.leases.size).toBe(0)
  })

  test('a draining carrier takes no delivery, and stops at the last confirm', async () => {
    const { source, destination, carrier, time } = await connectedCarrier()
    const done = vi.fn()
    source.deliver({}, {})
    carrier.drain(done)
    source.deliver()
    destination.ack(1)
    expect(done).not.toHaveBeenCalled()

    destination.ack(2)
    expect(done).toHaveBeenCalledOnce()
    expect(destination.bodies).toEqual(['m1', 'm2'])
    expect(time.pendingTimers).toBe(0)
  })

  test.each([
    [0, 5],
    [3, 3],
    [100, 5],
  ])('with the prefetch count %i, a lost source may deliver %i of five messages again', async (prefetch, uncertain) => {
    const { source, destination, tally } = await connectedCarrier({ prefetch })
    source.deliver({}, {}, {}, {}, {})
    destination.ack(4, true)
    source.socket.cut()
    expect(tally.uncertain).toBe(uncertain)
  })

  test.each([
    [{ offset: 3, timeMs: 0 }, 1],
    [undefined, 0],
  ])(
    'an oversized first message at the stream position %j ends the carrier %i times (SHOVEL-6)',
    async (start, times) => {
      const { source, ended } = await connectedCarrier({
        mayBeStream: true,
        cursor: new StreamCursor(start, new ManualTime()),
      })
      source.deliver(OVERSIZED)
      expect(ended).toHaveBeenCalledTimes(times)
    },
  )
})

describe('single-message mode (SHOVEL-5)', () => {
  async function singleMessageCarrier(options: Partial<CarrierOptions> = {}) {
    const owner = { stalled: vi.fn(), sourceLost: vi.fn(), passed: vi.fn() }
    return { owner, ...(await connectedCarrier({ singleMessage: owner, ...options }, { exchange: 'x' })) }
  }

  test.each([
    ['a first delivery', {}, [REDELIVERED, {}]],
    ['a first delivery without a prefetch limit', { prefetch: 0 }, [REDELIVERED, REDELIVERED, {}]],
    ['as many redeliveries as the prefetch count', { prefetch: 2 }, [REDELIVERED, REDELIVERED]],
    ['a skipped message', {}, [{ ...OVERSIZED, ...REDELIVERED }]],
  ])('the mode ends at the confirm of %s', async (_, options, deliveries) => {
    const { source, destination, owner } = await singleMessageCarrier(options)
    destination.socket.send(Buffer.from(HEARTBEAT_FRAME))
    for (const [index, delivery] of deliveries.entries()) {
      source.deliver(delivery)
      destination.socket.send(Buffer.from(HEARTBEAT_FRAME))
      expect(owner.passed).not.toHaveBeenCalled()
      destination.ack(index + 1)
    }
    expect(owner.passed).toHaveBeenCalledOnce()
  })

  test.each([
    [0, 0],
    [7, 7],
    [-1, undefined],
    [2 ** 53, undefined],
  ])('after the offset header %d, the end of the mode is reported once with %s', async (offset, reported) => {
    const { source, owner } = await singleMessageCarrier({ ackMode: 'on-publish' })
    source.deliver({
      properties: { headers: [{ name: STREAM_OFFSET, value: { type: 'long', value: BigInt(offset) } }] },
    })
    source.deliver()
    expect(owner.passed.mock.calls).toEqual([[reported]])
  })

  test('a carrier that has lost its source ends at the confirm of its message', async () => {
    const { source, destination, owner, ended, tally } = await singleMessageCarrier()
    source.deliver()
    source.socket.cut()
    expect(owner.sourceLost).toHaveBeenCalledWith('source: connection reset')

    destination.ack(1)
    expect(ended).toHaveBeenCalledWith('source: connection reset')
    expect(owner.passed).not.toHaveBeenCalled()
    expect(tally.uncertain).toBe(1)
  })

  test.each(['source', 'destination'] as const)(
    'without a message in flight, a refusal by the %s ends the carrier',
    async (side) => {
      const parts = await singleMessageCarrier()
      parts[side].send(refusal(406))
      expect(parts.ended).toHaveBeenCalledWith(`${side}: refused`)
    },
  )

  test.each(['source', 'destination'] as const)(
    'a refusal by the %s completes a drain, and is not reported',
    async (side) => {
      const parts = await singleMessageCarrier()
      const done = vi.fn()
      parts.source.deliver()
      parts.carrier.drain(done)
      parts[side].send(refusal(406))

      expect(done).toHaveBeenCalledOnce()
      expect(parts.ended).not.toHaveBeenCalled()
    },
  )

  test('a broken connection is not attributed to the message', async () => {
    const { source, destination, ended } = await singleMessageCarrier()
    source.deliver()
    destination.socket.cut()
    expect(ended).toHaveBeenCalledWith('destination: connection reset')
  })

  test('a stopped carrier asks for no new destination', async () => {
    const { source, destination, carrier, owner } = await singleMessageCarrier()
    source.deliver()
    carrier.stop()
    destination.send(refusal(406))
    expect(owner.stalled).not.toHaveBeenCalled()
  })

  test('a new destination inherits neither the alarm nor the retry delays of the old one', async () => {
    const { source, destination, carrier, connect, network, time } = await singleMessageCarrier()
    source.deliver()
    destination.nack(1)
    destination.send(BLOCKED)
    destination.send(refusal(406))
    time.advance(5000)

    carrier.resumeOn(await connect())
    const next = network.basic[2]
    expect(source.socket.isPaused).toBe(false)

    next.nack(1)
    time.advance(100)
    next.ack(2)
    source.deliver()
    expect(next.bodies).toEqual(['m1', 'm1', 'm2'])
    expect(source.acked).toEqual([1])
  })

  test('the copy is not sent to a destination with a lower frame_max', async () => {
    const { source, destination, carrier, connect, network, ended } = await singleMessageCarrier()
    source.deliver()
    destination.send(refusal(406))
    network.script['connection.start-ok'] = () => tune(FRAME_MAX - 1)

    carrier.resumeOn(await connect())
    expect(ended).toHaveBeenCalledWith(expect.stringContaining('lower than on the previous connection'))
    expect(network.basic[2].published).toEqual([])
  })
})
