import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { IndexRuns } from '../mirror/index-runs.ts'
import { OrderSource } from '../order/order-source.ts'
import { PriorityOrder } from '../order/priority-order.ts'
import { mergeFeeds } from './merged-feeds.ts'
import { MessageFeed } from './message-feed.ts'
import { messageMeta } from './message-meta.ts'
import { MessageTable } from './message-table.ts'
import { TableSource } from './table-source.ts'

/** The position of a message is twice its index, and its body has 10 bytes. */
function feedOf(indexes: number[], kind: string): MessageFeed {
  if (kind === 'merged') {
    const third = (rest: number) => indexes.filter((index) => (index > 6000 ? 0 : index % 3) === rest)
    return mergeFeeds([mergeFeeds([feedOf(third(0), 'order'), feedOf(third(1), 'table')]), feedOf(third(2), 'moved')])
  }
  const [table, order] = [new MessageTable(), new PriorityOrder(2)]
  for (const index of indexes) {
    table.set(index, index * 2, messageMeta(10, 0))
    order.push(index, index * 2, messageMeta(10, 0), index % 3, Number.POSITIVE_INFINITY)
  }
  if (kind === 'moved') return new MessageFeed(new TableSource(table, 0))
  return new MessageFeed(kind === 'table' ? table : new OrderSource(order))
}

test.each(['table', 'order', 'merged'])(
  'a feed (%s) reports each message until it has passed it on, once and in order (FEED-1, FEED-2)',
  async (kind) => {
    const steps = fc.array(fc.record({ pass: fc.integer({ min: 1, max: 3000 }), remove: fc.nat(9000) }), {
      maxLength: 5,
    })
    const property = fc.property(fc.integer({ min: 2, max: 900 }), steps, (gap, drawn) => {
      let left = Array.from({ length: 9000 }, (_, i) => i + 1).filter((index) => index % gap !== 0)
      const feed = feedOf(left, kind)
      for (const { pass, remove } of [...drawn, { pass: Number.POSITIVE_INFINITY, remove: 0 }]) {
        expect(feed.remove(remove)).toBe(left.includes(remove))
        left = left.filter((index) => index !== remove)
        const passed: number[] = []
        feed.pass(pass, ({ indexes }) => passed.push(...indexes))
        expect(passed.join()).toBe(left.splice(0, pass).join())
        expect([feed.size, feed.bytes, feed.find(passed.at(-1) ?? 0)]).toEqual([left.length, left.length * 10, false])
        expect(left.every((index) => feed.find(index) && feed.takenPosition === index * 2)).toBe(true)
        const { firsts, counts } = feed.runs()
        expect([firsts.join(), counts.join()]).toEqual([
          IndexRuns.of(left).firsts.join(),
          IndexRuns.of(left).counts.join(),
        ])
      }
    })
    await fc.assert(property, { numRuns: 4 })
  },
)
