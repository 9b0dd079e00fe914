import { expect, test } from 'vitest'
import { range } from '../../test-support/test-queue.ts'
import { IndexRuns } from '../mirror/index-runs.ts'
import { ArrivalOrder } from '../order/arrival-order.ts'
import { OrderSource } from '../order/order-source.ts'
import { mergeFeeds } from './merged-feeds.ts'
import { MessageFeed } from './message-feed.ts'
import { messageMeta } from './message-meta.ts'
import { MessageTable } from './message-table.ts'
import { TableSource } from './table-source.ts'

/** The index of a message is also its position and the size of its body. */
function tableOf(indexes: number[]): MessageTable {
  const table = new MessageTable()
  const metas = Uint32Array.from(indexes, (index) => messageMeta(index, 0))
  table.setAll({ indexes: Float64Array.from(indexes), positions: Float64Array.from(indexes), metas })
  return table
}

function feedsOf(inOrder: number[], inTable: number[]): MessageFeed[] {
  const order = new ArrivalOrder()
  for (const index of inOrder) order.push(index, index, messageMeta(index, 0), 0, Infinity)
  return [new MessageFeed(new OrderSource(order)), new MessageFeed(new TableSource(tableOf(inTable), 0))]
}

function pass(feed: MessageFeed, max: number): number[] {
  const passed: number[] = []
  feed.pass(max, ({ indexes }) => passed.push(...indexes))
  return passed
}

test('a merged feed reports each message until it has left (FEED-1)', () => {
  const feed = mergeFeeds(feedsOf([1, 3, 5], [2, 4, 6, 7]))
  expect(feed.runs()).toEqual(IndexRuns.of(range(1, 7)))
  expect(feed.bytes).toBe(28)
  expect(feed.find(8)).toBe(false)

  feed.remove(3)
  expect(pass(feed, 5)).toEqual([1, 2, 4, 5, 6])

  expect(feed.runs()).toEqual(IndexRuns.of([7]))
  expect(feed.bytes).toBe(7)
})

test('the watcher of a feed sees a message that is removed after a merge', () => {
  const feeds = feedsOf([1], [2])
  const watched: number[] = []
  feeds[1].watch((index) => watched.push(index))

  mergeFeeds(feeds).remove(2)

  expect(watched).toEqual([2])
})

test('messages leave in order if one feed has several batches (FEED-2)', () => {
  const feed = mergeFeeds(feedsOf(range(2, 5000), [1, 5001]))

  expect(pass(feed, Infinity).join()).toBe(range(1, 5001).join())
})

test('the runs of a feed omit the messages that its source still has, but has passed', () => {
  const [feed] = feedsOf([1, 3, 4], [])

  pass(feed, 2)

  expect(feed.runs()).toEqual(IndexRuns.of([4]))
})

test.each([
  ['a source', (table) => new TableSource(table, 0)],
  ['a feed', (table) => new MessageFeed(table)],
])('the bytes of a table move to %s', (_, move) => {
  const table = tableOf([2, 3])

  expect(move(table).bytes).toBe(5)
  expect(table.bytes).toBe(0)
})

test('a feed that has passed all messages reports none (FEED-1)', () => {
  const [feed] = feedsOf([1, 2], [])

  pass(feed, 2)

  expect(feed.find(2)).toBe(false)
  expect(feed.runs().size).toBe(0)
})
