import { expect, test } from 'vitest'
import { connectedCarrier } from '../../test-support/peers/carrier-setup.ts'

/** The destination nacks one message, and five seconds later the retry. */
async function nackedTwice() {
  const setup = await connectedCarrier({ limit: 99 })
  const { source, destination, time, carrier } = setup
  const firstMs = time.wallMs()
  source.deliver()
  destination.nack(1)
  time.advance(5_000)
  expect(carrier.nackedSinceMs, 'one nack is no streak').toBeUndefined()
  destination.nack(2)
  return { ...setup, firstMs }
}

test('a destination that keeps nacking is reported until it confirms a message', async () => {
  const { destination, time, carrier, tally, firstMs } = await nackedTwice()
  expect(carrier.nackedSinceMs).toBe(firstMs)
  expect(tally.nacked).toBe(2)

  time.advance(100)
  destination.ack(3)
  expect(carrier.nackedSinceMs).toBeUndefined()
})

test('the report ends a minute after the last nack', async () => {
  const { time, carrier } = await nackedTwice()
  time.advance(60_001)
  expect(carrier.nackedSinceMs).toBeUndefined()
})

test('a full queue that accepts a message between its nacks is not reported', async () => {
  const { source, destination, time, carrier } = await connectedCarrier({ limit: 99 })
  for (let publish = 1; publish < 8; publish += 2) {
    source.deliver()
    destination.nack(publish)
    expect(carrier.nackedSinceMs).toBeUndefined()
    time.advance(5_000)
    destination.ack(publish + 1)
  }
})
