// The console works with ten thousand queues and with a million messages in one. Speed is not measured here.
import { once } from 'node:events'
import { chromiumPath } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

const QUEUES = 10_000
const MESSAGES = 1_000_000

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(1)

  test('the last of a million messages is found page by page, and directly in reverse order', async () => {
    const { page, console } = tour
    const client = await connect(console.cluster.node(1).uri)
    onTestFinished(() => client.close())
    const channel = await client.createChannel()
    await channel.assertQueue('million')
    const hay = Buffer.from('hay')
    for (let sent = 1; sent < MESSAGES; sent += 1)
      if (!channel.sendToQueue('million', hay)) await once(channel, 'drain')
    channel.sendToQueue('million', Buffer.from('needle'))
    await until('all are there', async () => (await channel.checkQueue('million')).messageCount === MESSAGES, 90_000)

    const needle = page.getByRole('row', { name: /needle/ })
    await tour.open(['queues', '/', 'million'], 'tab=messages&contains=needle')
    const [onward, end] = [page.getByRole('button', { name: 'Load more' }), page.getByText('End of queue.')]
    const summary = page.getByText(/ of 1,000,000 searched/)
    const scanned = async () => (await summary.textContent())?.split(' ')[0]
    await summary.waitFor()
    while (!(await end.isVisible())) {
      const before = await scanned()
      await onward.click()
      await until('it has gone on', async () => (await scanned()) !== before || (await end.isVisible()))
    }
    await page.getByText('1,000,000 of 1,000,000 searched, 1 found').waitFor()
    await needle.waitFor()

    await tour.open(['queues', '/', 'million'], 'tab=messages&order=desc')
    await page.getByText('50 of 1,000,000 messages').waitFor()
    await needle.waitFor()
    await tour.leave()
    await channel.deleteQueue('million')
  })

  test('ten thousand queues are paged, sorted, filtered and searched by the node', async () => {
    const { page, console } = tour
    await console.api('PUT', 'vhosts/many', {})
    const names = Array.from({ length: QUEUES }, (_, number) => `q${String(number).padStart(4, '0')}`)
    const queues = names.map((name) => ({ name, vhost: 'many', durable: true, auto_delete: false, arguments: {} }))
    await console.api('POST', 'definitions', { queues })
    await console.api('POST', 'exchanges/many/amq.default/messages', {
      messages: [{ routing_key: 'q7777', payload: 'x' }],
    })
    const firstIs = (name: string) => page.locator('tbody tr').first().getByRole('link', { name }).waitFor()

    const [answer] = await Promise.all([
      page.waitForResponse(/api\/queues\/many\?/),
      tour.open(['queues'], 'vhost=many'),
    ])
    await page.getByText('1 to 100 of 10,000').waitFor()
    expect(await page.locator('tbody tr').count()).toBe(100)
    expect((await answer.request().sizes()).responseBodySize).toBeLessThan(15_000)
    await page.getByRole('button', { name: 'Ready' }).click()
    await firstIs('q7777')
    await tour.open(['queues'], 'vhost=many&page=100')
    await firstIs('q9900')
    await page.getByLabel('Filter by name').fill('/^q.999$/')
    await page.getByText('10 of 10,000 queues').waitFor()

    await page.getByRole('banner').getByRole('button', { name: 'Search' }).click()
    await page.getByRole('dialog', { name: 'Search' }).getByRole('combobox').fill('q7777')
    await page.getByRole('option', { name: /q7777/ }).first().click()
    await page.getByText('No consumers, 1 message ready').waitFor()
  })
})
