import { expect, test } from 'vitest'
import { connectedCarrier, OVERSIZED, REDELIVERED } from '../../test-support/peers/carrier-setup.ts'
import { nextSampleAfter, type Tally } from './tally.ts'

const sampledSizes = (tally: Tally) => tally.samples.list().map(({ bytes }) => bytes)

test('a sample has the size and FNV-1a hash of the body, and the time of the delivery', async () => {
  const { source, destination, tally, time } = await connectedCarrier()
  source.deliver({ body: 'foobar' })
  destination.ack(1)
  expect(tally.samples.list()).toEqual([{ bytes: 6, hash: 0xbf9cf968, atMs: time.wallMs() }])
})

test('a sample counts only once its message is confirmed', async () => {
  const { source, destination, tally } = await connectedCarrier()
  for (const bytes of [1, 2, 3, 4, 5]) source.deliver({ body: 'x'.repeat(bytes) })
  destination.ack(2)
  expect(sampledSizes(tally)).toEqual([2])

  destination.nack(3)
  destination.ack(4, true)
  expect(sampledSizes(tally)).toEqual([2, 1, 4])
})

test('samples become rarer, but continue', async () => {
  const { source, destination, tally } = await connectedCarrier()
  source.deliver(...Array.from({ length: 60 }, (_, bytes) => ({ body: 'x'.repeat(bytes) })))
  destination.ack(60, true)

  const recentCount = sampledSizes(tally).filter((bytes) => bytes >= 40).length
  expect(recentCount).toBeGreaterThan(0)
  expect(recentCount).toBeLessThan(10)
})

test('a skipped message is not sampled', async () => {
  const { source, tally } = await connectedCarrier({ ackMode: 'on-publish' })
  source.deliver(OVERSIZED)
  expect(sampledSizes(tally)).toEqual([])
})

test.each([
  [undefined, false],
  ['1000', true],
])('the expiration %s shows that messages can expire: %s', async (expiration, expected) => {
  const { source, tally } = await connectedCarrier()
  source.deliver({ properties: { expiration } }, {})
  expect(tally.samples.hasExpiration).toBe(expected)
})

test('redeliveries are counted', async () => {
  const { source, tally } = await connectedCarrier()
  source.deliver({}, REDELIVERED, {})
  expect(tally.again).toBe(1)
})

test('samples continue after 2^31 messages', () => {
  expect(nextSampleAfter(2 ** 31)).toBe(2 ** 31 + 1 + 2 ** 28)
})
