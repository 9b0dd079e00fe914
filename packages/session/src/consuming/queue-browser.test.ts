import { expect, test, vi } from 'vitest'
import { openScripted } from '../../test-support/scripted-node.ts'
import { contentOf } from '../../test-support/scripted-queue.ts'

const MESSAGES = [1, 2, 3].map((index) => ({
  index,
  content: contentOf({ headers: { n: index, note: 'x'.repeat(10_000) } }),
}))

function start(selector?: string) {
  const opened = openScripted()
  const { node, queue, channel } = opened
  const created = vi.fn()
  queue.value = { messages: MESSAGES, next: 4, isLast: false }
  channel.openBrowser('q', selector, created)
  node.run()
  queue.respondsAtOnce = true
  const pages: number[][] = []
  const nextPage = () => created.mock.calls[0][0].nextPage((messages) => pages.push(messages.map(({ index }) => index)))
  return { ...opened, pages, nextPage, scheduler: node.context.turn.scheduler }
}

test.each([
  [undefined, [1, 2, 3]],
  ['n <> 2', [1, 3]],
])('with the selector %s, a page has the messages %j', (selector, indexes) => {
  const { pages, nextPage } = start(selector)

  nextPage()

  expect(pages).toEqual([indexes])
})

test('a page begins where the previous one has ended', () => {
  const { node, nextPage } = start()

  nextPage()
  nextPage()

  expect(node.run().at(-1)).toMatch(/^q: browse 4 /)
})

test.each([
  [undefined, [1, 2, 3]],
  ['n = 3', [3]],
])('with the selector %s, an expensive page takes several turns and is charged meanwhile', (selector, indexes) => {
  const { node, account, pages, nextPage, scheduler } = start(selector)
  scheduler.sliceUnits = 30

  nextPage()
  expect(pages).toEqual([])
  expect(account.bytesOf('input')).toBeGreaterThan(10_000)

  node.run()
  expect(pages).toEqual([indexes])
})

test('a selector adds to the memory of a browser', () => {
  expect(start('n = 1').account.bytesOf('subscription')).toBeGreaterThan(start().account.bytesOf('subscription'))
})

test('a browser is refused when the memory for subscriptions is used up', () => {
  const { node, channel, client, done } = start()
  client.session.takeSubscription(100_000)
  node.memory.setLimit('subscription', 1)

  channel.openBrowser('q', undefined, done)

  expect(node.run().at(-1)).toMatchObject({ kind: 'memoryLimit' })
})

test('a page advances by one message in each turn, however busy the node is', () => {
  const { node, pages, nextPage, scheduler } = start()
  scheduler.mayRun = () => false
  scheduler.defer = (_source, task) => node.time.soon(task)

  nextPage()
  node.run()

  expect(pages).toEqual([[1, 2, 3]])
})
