import type { MetadataAccess } from '@warren/cluster'
import type { ExchangeName, VhostName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { ExchangeCounts } from '../node/exchange-counts.ts'
import { ExchangeTally } from './exchange-tally.ts'

test('a confirm that arrives after the channel has turned to another exchange counts for the first one', () => {
  const counts = new ExchangeCounts({ current: { exchange: () => ({}) } } as unknown as MetadataAccess)
  const tally = new ExchangeTally()
  const report = (exchange: string, published: number, confirmedCount: number, dropped: number): void => {
    const totals = {
      published,
      returned: 0,
      dropped,
      confirms: { publishedCount: published, confirmedCount, announcedUpTo: confirmedCount },
    }
    tally.report(counts, '/' as VhostName, exchange as ExchangeName, totals, 2, 0)
  }
  report('a', 5, 1, 0)
  report('b', 8, 6, 3)
  expect(counts.list()).toMatchObject([
    { exchange: 'a', published: 5, routed: 10, confirmed: 5, dropped: 0 },
    { exchange: 'b', published: 3, confirmed: 1, dropped: 3 },
  ])
  report('b', 8, 8, 3)
  expect(counts.list()).toMatchObject([{ confirmed: 5 }, { published: 3, confirmed: 3, dropped: 3 }])
})

test('a nack counts for the exchange of its publish, even after later publishes were confirmed', () => {
  const counts = new ExchangeCounts({ current: { exchange: () => ({}) } } as unknown as MetadataAccess)
  const tally = new ExchangeTally()
  const report = (exchange: string, published: number, confirmedCount: number, announcedUpTo: number): void => {
    const confirms = { publishedCount: published, confirmedCount, announcedUpTo }
    tally.report(counts, '/', exchange, { published, returned: 0, dropped: 0, confirms }, 1, 0)
  }
  report('a', 1, 0, 0)
  report('b', 3, 2, 0)
  tally.nacked(counts, '/', 1)
  report('b', 3, 2, 3)
  expect(counts.list()).toMatchObject([
    { confirmed: 0, nacked: 1 },
    { confirmed: 2, nacked: 0 },
  ])

  report('c', 5, 2, 3)
  tally.nacked(counts, '/', 4)
  report('d', 6, 4, 6)
  expect(counts.list().slice(2)).toMatchObject([
    { exchange: 'c', confirmed: 1, nacked: 1 },
    { exchange: 'd', confirmed: 1, nacked: 0 },
  ])
})
