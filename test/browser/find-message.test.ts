// A message is followed by its id in the console of a node that leads none of its queues.
import { chromiumPath } from '@warren/testkit/browser'
import { connect } from 'amqplib'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ConsoleTour } from './support/console-tour.ts'

const ID = '<b>x</b> order/4711'

describe.runIf(chromiumPath() !== undefined)('in a browser', () => {
  const tour = new ConsoleTour(2)

  test('a message is followed through a retry, a dead-letter queue and a refusal', async () => {
    const { page } = tour
    await tour.declare('parked')
    await tour.declare('archive', { 'x-max-length': 0, 'x-overflow': 'reject-publish' })
    await tour.declare('orders', {
      'x-delayed-retry-type': 'all',
      'x-delayed-retry-min': 600_000,
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': 'parked',
    })
    const { cluster } = tour.console
    const connection = await connect(cluster.node(2).uri)
    onTestFinished(() => connection.close())
    const channel = await connection.createConfirmChannel()
    for (const messageId of [ID, 'another']) channel.sendToQueue('orders', Buffer.from('two pears'), { messageId })
    await channel.waitForConfirms()
    const row = (table: string, name: RegExp) => page.getByRole('table', { name: table }).getByRole('row', { name })
    const findAgain = () => page.getByRole('button', { name: 'Find', exact: true }).click()

    const first = await channel.get('orders')
    await page.getByRole('banner').getByRole('button', { name: 'Search' }).click()
    await page.getByRole('dialog').getByRole('combobox').fill(ID)
    await page.getByRole('option', { name: /^Find by message ID/ }).click()
    await row('In queues', /^orders unacknowledged/).waitFor()

    await channel.purgeQueue('orders')
    channel.reject(first, true)
    await expect.poll(async () => (await tour.queue('orders')).messages_delayed).toBe(1)
    await findAgain()
    await row('In queues', /^orders waiting for a retry until/).waitFor()

    await cluster.node(2).mustCtl('end_retry_delays', 'orders')
    channel.reject(await channel.get('orders'), false)
    await tour.holds('parked', ['two pears'])
    await tour.holds('orders', [])
    await findAgain()
    await row('In queues', /^parked ready .*rejected in orders/)
      .getByRole('link', { name: 'parked' })
      .click()
    await page.getByRole('heading', { name: 'Dead-letter history' }).waitFor()

    for (let count = 1; count < 10; count += 1) {
      channel.sendToQueue('orders', Buffer.from('a further order'))
      await channel.waitForConfirms()
      channel.reject(await channel.get('orders'), false)
    }
    await tour.open(['queues', '/', 'parked'])
    await page.getByText(/dead-letter queue is growing: 10 messages received/i).waitFor()
    await tour.open(['queues', '/', 'orders'])
    await page.getByText('rejected: 10').waitFor()

    const parked = await channel.get('parked', { noAck: true })
    channel.sendToQueue('archive', parked.content, parked.properties)
    await expect(channel.waitForConfirms()).rejects.toThrow('nacked')
    await tour.open(['find-message'], `message_id=${encodeURIComponent(ID)}`)
    await row('Nacks and drops', /nacked maxLength .*archive/).waitFor()
    await page.getByText('No queue that was searched has the message.').waitFor()
    await tour.inspect('a refused message')
  })
})
