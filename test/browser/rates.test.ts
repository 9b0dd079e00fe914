// Rates and trends on a page's first visit, and rates of consumers and disks.

import { setTimeout } from 'node:timers/promises'
import { chromiumPath } from '@warren/testkit/browser'
import { until } from '@warren/testkit/nodes'
import { type ConfirmChannel, connect } from 'amqplib'
import type { Locator } from 'playwright-core'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'
import { holdRepeatedRequests } from './support/repeated-requests.ts'

const NOT_YET = 'Not available yet: a rate needs two samples.'
const ABOVE_ZERO = /^(?!0(?: B)?\/s$)\d.*\/s$/

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(2)
  beforeAll(async () => {
    // With refresh off, a page shows only what it loads when it is opened.
    await tour.page.locator('.bar summary').click()
    await tour.page.getByLabel('Refresh').selectOption('off')
    await tour.page.locator('.bar summary').click()
    await tour.open(['policies'])
  })

  /** Opens a channel that has not been sampled yet, on a different node than the browser's. */
  async function channelOf(name: string): Promise<ConfirmChannel> {
    const client = await connect(tour.console.cluster.node(1).uri, { clientProperties: { connection_name: name } })
    onTestFinished(async () => {
      await tour.leave()
      await client.close()
    })
    return client.createConfirmChannel()
  }

  /** Publishes one message after another until the test ends. */
  function keepPublishing(channel: ConfirmChannel, exchange: string, routingKey: string): void {
    let isOver = false
    const publishing = (async () => {
      while (!isOver) {
        channel.publish(exchange, routingKey, Buffer.from('x'))
        await Promise.all([channel.waitForConfirms(), setTimeout(20)])
      }
    })()
    onTestFinished(() => {
      isOver = true
      return publishing
    })
  }

  /** Reloads until the page has `wanted`, waiting for `anchor` each time. */
  function lookUntil(anchor: Locator, wanted: Locator): Promise<void> {
    return until(
      `the page has ${String(wanted)}`,
      async () => {
        await tour.page.reload()
        await anchor.waitFor()
        return (await wanted.count()) > 0
      },
      60_000,
    )
  }

  test.each(['exchanges', 'channels', 'connections', 'applications'])(
    'the list of %s shows a dash with a tooltip, and then a rate without a refresh',
    async (list) => {
      const name = `new-${list}`
      const channel = await channelOf(name)
      await channel.assertExchange(name, 'fanout')
      keepPublishing(channel, name, '')
      await channel.waitForConfirms()
      const release = await holdRepeatedRequests(tour.page)
      await tour.open([list], list === 'channels' ? '' : `name=${name}`)
      await tour.page.getByRole('heading', { level: 1, name: list }).waitFor()
      const row = tour.page.locator('tbody tr')
      await row.getByTitle(NOT_YET).first().getByText('–').waitFor()
      expect(await row.getByText(/\/s$/).count()).toBe(0)
      release()
      await row.getByText(ABOVE_ZERO).first().waitFor()
    },
  )

  test('the page of an exchange has a rate before its chart has samples', async () => {
    const channel = await channelOf('charted')
    await channel.assertExchange('charted', 'fanout')
    keepPublishing(channel, 'charted', '')
    await channel.waitForConfirms()
    await tour.open(['exchanges', '/', 'charted'])
    await tour.page.getByRole('figure').getByText(ABOVE_ZERO).first().waitFor()
  })

  test('the list of queues has a trend as soon as it is loaded', async () => {
    const { page } = tour
    const channel = await channelOf('backlog')
    await channel.assertQueue('backlog')
    keepPublishing(channel, '', 'backlog')
    await tour.open(['queues'], 'name=backlog')
    // A reload clears the page's memory, so the trend can only come from the node's history.
    await lookUntil(page.getByRole('link', { name: 'backlog' }), page.getByRole('img', { name: 'growing' }))
  })

  test('each consumer of one channel has its own counts and rates', async () => {
    const { page } = tour
    const channel = await channelOf('workers')
    await Promise.all(['jobs', 'others'].map((name) => channel.assertQueue(name)))
    await channel.prefetch(1)
    await channel.consume('others', () => undefined, { consumerTag: 'elsewhere' })
    await channel.consume('jobs', () => undefined, { consumerTag: 'hangs' })
    await tour.publish('jobs', ['held'])
    await channel.consume('jobs', (message) => message !== null && channel.ack(message), { consumerTag: 'works' })
    await tour.publish('jobs', ['1', '2', '3'])
    await until('all are counted', async () => {
      const columns = 'consumer_tag,message_stats.deliver,message_stats.ack'
      expect(await tour.console.api('GET', `consumers/%2F?queue=jobs&sort=consumer_tag&columns=${columns}`)).toEqual([
        { consumer_tag: 'hangs', message_stats: { deliver: 1, ack: 0 } },
        { consumer_tag: 'works', message_stats: { deliver: 3, ack: 3 } },
      ])
      return true
    })
    const listed = await tour.console.cluster
      .node(2)
      .mustCtl('list_consumers', 'consumer_tag', 'delivered', 'acknowledged')
    expect(listed).toMatch(/^hangs\t1\t0$/m)

    await tour.open(['queues', '/', 'jobs'], 'tab=clients')
    const ratesOf = (name: RegExp) => page.getByRole('row', { name }).getByTitle('Rates are averages')
    const told = page
      .getByRole('row', { name: /works/ })
      .getByTitle(/Rates are averages|two samples/)
      .first()
    await until(
      'one of them has rates',
      async () => {
        await tour.publish('jobs', Array.from({ length: 20 }, String))
        await page.reload()
        await told.waitFor()
        const working = await ratesOf(/works/).allTextContents()
        expect(await ratesOf(/hangs/).allTextContents()).toEqual(['0/s', '0/s'])
        return working.length === 2 && !working.includes('0/s')
      },
      60_000,
    )
    await tour.inspect('consumers with rates')
  })

  test('disk writes are shown for another node too', async () => {
    const { page, console } = tour
    const { name } = console.cluster.node(1)
    const written = async () => (await console.api('GET', `nodes/${name}`)) as Readonly<Record<string, number>>
    const before = await written()
    const channel = await channelOf('writer')
    await channel.assertQueue('kept', { durable: true })
    channel.sendToQueue('kept', Buffer.alloc(100_000), { persistent: true })
    await channel.waitForConfirms()
    const after = await written()
    expect(Number(after['io_write_bytes']) - Number(before['io_write_bytes'])).toBeGreaterThanOrEqual(100_000)
    expect(after['io_sync_count']).toBeGreaterThan(Number(before['io_sync_count']))

    await tour.open(['nodes', name])
    await page.getByRole('row', { name: /^Writes .* [KM]iB [\d.]+ ms$/ }).waitFor()
    await tour.inspect('node with its disk')
  })
})
