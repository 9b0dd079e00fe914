import { ManualTime } from '@warren/fakes'
import { describe, expect, test } from 'vitest'
import { connectedCarrier, REDELIVERED } from '../../test-support/peers/carrier-setup.ts'
import { StreamCursor } from './stream-cursor.ts'

const EXCHANGE = { exchange: 'x' }
/** With a limit, every delivery has a copy. */
const COPYING = { limit: 99 }
const FIRST_AGAIN = { ...REDELIVERED, body: 'm1' }

describe('a queue that nacks (SHOVEL-4)', () => {
  test('the first nack requeues the message and briefly pauses the source', async () => {
    const { source, destination, time } = await connectedCarrier()
    source.deliver(REDELIVERED)
    destination.nack(1)
    expect(source.received('basic.nack')).toMatchObject([{ deliveryTag: 1, requeue: true }])
    expect(source.socket.isPaused).toBe(true)

    time.advance(100)
    expect(source.socket.isPaused).toBe(false)
  })

  test.each([
    [{}, 59_999, 1],
    [{}, 60_000, 2],
    [REDELIVERED, 60_000, 1],
  ])('a second nack, of %j after %i ms, makes %i requeues in all', async (delivery, laterMs, requeues) => {
    const { source, destination, time } = await connectedCarrier()
    source.deliver()
    destination.nack(1)
    time.advance(laterMs)

    source.deliver(delivery)
    destination.nack(2)
    expect(source.received('basic.nack')).toHaveLength(requeues)
  })

  test('the messages of a stream are republished together, and later ones do not wait', async () => {
    const { source, destination, time } = await connectedCarrier({
      cursor: new StreamCursor(undefined, new ManualTime()),
    })
    source.deliver({ offset: 0 }, { offset: 1 })
    destination.nack(2, true)
    source.deliver({ offset: 2 })
    destination.ack(3)
    expect(destination.bodies).toEqual(['m1', 'm2', 'm3'])

    time.advance(100)
    expect(destination.bodies.slice(3)).toEqual(['m1', 'm2'])
    destination.ack(5, true)
    expect(source.acked).toEqual([3, 1, 2])
  })

  test('after a republished message, a cumulative confirm is again one acknowledgement', async () => {
    const { source, destination, time } = await connectedCarrier()
    source.deliver({}, {})
    destination.nack(1)
    source.deliver(FIRST_AGAIN)
    destination.nack(3, true)
    time.advance(60_000)
    destination.ack(4)

    source.deliver({}, {})
    destination.ack(6, true)
    destination.ack(6)
    expect(source.received('basic.nack')).toMatchObject([{ deliveryTag: 1 }, { deliveryTag: 2 }])
    expect(source.received('basic.ack')).toMatchObject([{ deliveryTag: 3 }, { deliveryTag: 5, multiple: true }])
  })

  test('a single confirm acknowledges no earlier message', async () => {
    const { source, destination } = await connectedCarrier(COPYING)
    source.deliver({}, {})
    destination.ack(2)
    expect(source.acked).toEqual([2])
  })

  test('a draining carrier republishes nothing', async () => {
    const { source, destination, carrier, time } = await connectedCarrier(COPYING)
    source.deliver({}, {})
    destination.nack(1)
    carrier.drain(() => {})
    time.advance(500)
    expect(destination.bodies).toEqual(['m1', 'm2'])
  })

  test('a stop cancels the retries', async () => {
    const { source, destination, carrier, time } = await connectedCarrier(COPYING)
    source.deliver()
    destination.nack(1)
    carrier.stop()
    expect(time.pendingTimers).toBe(0)
  })
})

describe('an exchange that nacks (SHOVEL-15)', () => {
  test('only later messages with the same routing key are held, until the nacked one has passed', async () => {
    const { source, destination, time, network } = await connectedCarrier(COPYING, EXCHANGE)
    source.deliver({ routingKey: 'key-a' })
    destination.nack(1)
    source.deliver({ routingKey: 'key-a' }, { routingKey: 'key-b' })
    expect(destination.bodies).toEqual(['m1', 'm3'])

    time.advance(100)
    destination.ack(3, true)
    source.deliver({ routingKey: 'key-a', redelivered: true })
    destination.ack(5, true)

    expect(destination.bodies.slice(2)).toEqual(['m1', 'm2', 'm4'])
    expect(source.acked).toEqual([3, 1, 2, 4])
    expect([...network.leases.values()]).toEqual([0])
    expect(time.pendingTimers).toBe(0)
  })

  test('other routing keys move again as soon as the requeued message has returned', async () => {
    const { source, destination } = await connectedCarrier({}, EXCHANGE)
    source.deliver({}, {})
    destination.nack(1)
    source.deliver(FIRST_AGAIN, { routingKey: 'other' })
    destination.ack(2)

    expect(destination.bodies).toEqual(['m1', 'm2', 'm4'])
    expect(source.acked).toEqual([2])
  })

  test('a requeued message that another consumer has taken is not waited for', async () => {
    const { source, destination, time } = await connectedCarrier({}, EXCHANGE)
    source.deliver()
    destination.nack(1)
    source.deliver()
    time.advance(100)

    source.deliver()
    expect(destination.bodies).toEqual(['m1', 'm2', 'm3'])
  })

  test('a message that the carrier has not requeued keeps its place although it is redelivered', async () => {
    const { source, destination, time } = await connectedCarrier(COPYING, EXCHANGE)
    source.deliver()
    destination.nack(1)
    source.deliver(REDELIVERED)
    time.advance(100)
    expect(destination.bodies).toEqual(['m1', 'm1'])
  })

  test('later messages are held as long as copies wait, however old the nack is', async () => {
    const { source, destination, time } = await connectedCarrier({}, EXCHANGE)
    source.deliver()
    destination.nack(1)
    source.deliver(FIRST_AGAIN, {})
    time.advance(120_000)

    source.deliver()
    expect(destination.bodies).toEqual(['m1', 'm1'])
  })

  test('a confirm releases two copies, and the probe intervals start over', async () => {
    const { source, destination, time } = await connectedCarrier(COPYING, EXCHANGE)
    source.deliver({}, {}, {}, {})
    destination.nack(4, true)
    time.advance(100)
    destination.ack(5)
    expect(destination.bodies.slice(4)).toEqual(['m1', 'm2', 'm3'])

    time.advance(100)
    expect(destination.bodies.at(-1)).toBe('m4')
  })

  test('a confirm for another routing key does not shorten the probe interval', async () => {
    const { source, destination, time } = await connectedCarrier(COPYING, EXCHANGE)
    source.deliver({}, { routingKey: 'other' })
    destination.nack(1)
    time.advance(100)
    destination.nack(3)
    destination.ack(2)

    time.advance(199)
    expect(destination.bodies).toHaveLength(3)
    time.advance(1)
    expect(destination.bodies).toHaveLength(4)
  })

  test('a later series of nacks begins with the shortest probe interval', async () => {
    const { source, destination, time } = await connectedCarrier({}, EXCHANGE)
    for (const published of [2, 4]) {
      source.deliver()
      destination.nack(published - 1)
      source.deliver(REDELIVERED)
      time.advance(100)
      expect(destination.published).toHaveLength(published)

      destination.ack(published)
      time.advance(60_000)
    }
  })
})
